{{- /*
`ottla backup` on a schedule. It runs beside the operator: in the Cluster's namespace, whoever can create a pod could use its account
to read the Secrets of the granted namespaces.
*/ -}}
{{- with $backup := include "ottla.backup" . | fromYaml }}
{{- $cluster := $.Values.cluster }}
{{- $name := include "ottla.backupName" $ }}
{{- $globalName := printf "%s-backup" (include "ottla.globalName" $) }}
{{- $namespaces := list $cluster.namespace }}
{{- range $cluster.topicNamespaces }}{{ $namespaces = append $namespaces .namespace | uniq }}{{ end }}
{{- $identity := $backup.serviceAccountAnnotations | default $cluster.serviceAccountAnnotations | default dict }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "ottla.labels" $ | nindent 4 }}
  {{- with $identity }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $globalName }}
  labels: {{- include "ottla.labels" $ | nindent 4 }}
rules:
  - apiGroups: [ottla.dev]
    resources: [clusters, brokers, topics, users, clientquotas, groupconfigs, connectclusters, connectors, mirrors]
    verbs: [list]
  - apiGroups: [ottla.dev]
    resources: [clusterstates]
    verbs: [get]
  - apiGroups: ['']
    resources: [secrets]
    verbs: [get]
{{- range $namespaces }}
{{- /* A granted namespace need not exist yet. Lookups find nothing where Helm only renders. */}}
{{- if or (eq . $cluster.namespace) (lookup "v1" "Namespace" "" .) (not (lookup "v1" "Namespace" "" "kube-system")) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $globalName }}
  namespace: {{ . | quote }}
  labels: {{- include "ottla.labels" $ | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $globalName }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}, namespace: {{ $.Release.Namespace | quote }} }
{{- end }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $globalName }}-namespaces
  labels: {{- include "ottla.labels" $ | nindent 4 }}
rules:
  # Not by name: a grant that was added with kubectl must not fail the whole backup.
  - apiGroups: ['']
    resources: [namespaces]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $globalName }}-namespaces
  labels: {{- include "ottla.labels" $ | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $globalName }}-namespaces }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}, namespace: {{ $.Release.Namespace | quote }} }
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-values
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "ottla.labels" $ | nindent 4 }}
data:
  values.json: {{ toJson $.Values | b64enc }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "ottla.labels" $ | nindent 4 }}
spec:
  schedule: {{ $backup.schedule | quote }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 4
      # 3: a partial backup was written. Another try would only write the same again.
      podFailurePolicy:
        rules:
          - action: FailJob
            onExitCodes: { containerName: backup, operator: In, values: [3] }
      activeDeadlineSeconds: 1800
      template:
        metadata:
          {{- $labels := dict "app.kubernetes.io/name" "ottla" "app.kubernetes.io/component" "backup" }}
          {{- if hasKey $identity "azure.workload.identity/client-id" }}
          {{- $_ := set $labels "azure.workload.identity/use" "true" }}
          {{- end }}
          labels: {{- merge $labels ($backup.podLabels | default dict) | toYaml | nindent 12 }}
          {{- with $backup.podAnnotations }}
          annotations: {{- toYaml . | nindent 12 }}
          {{- end }}
        spec:
          {{- include "ottla.jobPod" (dict "root" $ "account" $name) | nindent 10 }}
          containers:
            - name: backup
              image: {{ include "ottla.image" $ }}
              imagePullPolicy: {{ include "ottla.pullPolicy" $ }}
              args:
                - backup
                - --namespace={{ $cluster.namespace }}
                - --cluster-bucket
                - --values=/etc/ottla-backup/values.json
                - --keep={{ int $backup.keep }}
                {{- range $backup.recipients }}
                - --recipient={{ trim . }}
                {{- end }}
              {{- with $backup.env }}
              env: {{- toYaml . | nindent 16 }}
              {{- end }}
              {{- $resources := fromYaml "{ requests: { cpu: 50m, memory: 256Mi }, limits: { memory: 1Gi } }" }}
              resources: {{- mergeOverwrite $resources ($backup.resources | default dict) | toYaml | nindent 16 }}
              securityContext: {{- include "ottla.containerSecurity" $ | nindent 16 }}
              volumeMounts:
                - { name: values, mountPath: /etc/ottla-backup, readOnly: true }
                - { name: tmp, mountPath: /tmp }
          volumes:
            - { name: values, secret: { secretName: {{ $name }}-values } }
            # Holds the bucket's credentials.
            - { name: tmp, emptyDir: { medium: Memory } }
{{- end }}
