{{- /*
What Helm can't do by itself, done by `ottla hook`: CRDs are brought up to date before an upgrade, and before an installation where
an earlier one has left others; before an uninstall the operator
stops and lets go of all Topics, which otherwise could never be deleted again.
*/ -}}
{{- $name := printf "%s-hook" (include "ottla.name" .) -}}
{{- $globalName := printf "%s-hook" (include "ottla.globalName" .) -}}
{{- $crds := dict -}}
{{- $crdEvents := "pre-upgrade" -}}
{{- range $path, $_ := .Files.Glob "crds/*.yaml" -}}
{{- $text := $.Files.Get $path -}}
{{- $metadata := (fromYaml $text).metadata -}}
{{- $_ := set $crds $metadata.name $text -}}
{{- /* Nothing is found where helm only renders. */ -}}
{{- $live := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" $metadata.name -}}
{{- if and $live (ne (dig "metadata" "annotations" "ottla.dev/definition" "" $live) (get $metadata.annotations "ottla.dev/definition")) -}}
{{- $crdEvents = "pre-install,pre-upgrade" -}}
{{- end -}}
{{- end -}}
{{- /* Each job has its own account: some Argo CD versions leave an object out of a sync if it is also a delete hook. */ -}}
{{- $eventsBySuffix := dict "" "pre-delete" -}}
{{- if .Values.crds.upgrade -}}
{{- $_ := set $eventsBySuffix "-crds" $crdEvents -}}
{{- end -}}
{{- range $suffix, $events := $eventsBySuffix }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}{{ $suffix }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "ottla.labels" $ | nindent 4 }}
  annotations: {{- include "ottla.hook" (list $events -10) | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $globalName }}{{ $suffix }}
  labels: {{- include "ottla.labels" $ | nindent 4 }}
  annotations: {{- include "ottla.hook" (list $events -10) | nindent 4 }}
rules:
  {{- if eq $events "pre-delete" }}
  - apiGroups: [ottla.dev]
    resources: [topics]
    verbs: [list, patch]
  {{- else }}
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [create]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames: {{- keys $crds | sortAlpha | toYaml | nindent 6 }}
    verbs: [get, patch]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $globalName }}{{ $suffix }}
  labels: {{- include "ottla.labels" $ | nindent 4 }}
  annotations: {{- include "ottla.hook" (list $events -9) | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $globalName }}{{ $suffix }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}{{ $suffix }}, namespace: {{ $.Release.Namespace | quote }} }
---
{{- end }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
  annotations: {{- include "ottla.hook" (list "pre-delete" -10) | nindent 4 }}
rules:
  - apiGroups: [apps]
    resources: [deployments/scale]
    resourceNames: [{{ include "ottla.name" . }}-operator]
    verbs: [patch]
  - apiGroups: ['']
    resources: [pods]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
  annotations: {{- include "ottla.hook" (list "pre-delete" -9) | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace | quote }} }
---
{{- if .Values.crds.upgrade }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-crds
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
  annotations: {{- include "ottla.hook" (list $crdEvents -10) | nindent 4 }}
data:
  {{- range $crd, $text := $crds }}
  {{ $crd }}.yaml: {{ $text | toJson }}
  {{- end }}
---
{{- include "ottla.hookJob" (dict "root" . "event" "pre-upgrade" "events" $crdEvents "name" $name "account" (print $name "-crds")) }}
---
{{- end }}
{{- include "ottla.hookJob" (dict "root" . "event" "pre-delete" "events" "pre-delete" "name" $name "account" $name) }}
