{{- /*
The operator grants brokers a part of what it may do itself, so it needs neither `escalate` nor `bind`.
*/ -}}
{{- $name := include "ottla.name" . -}}
{{- $globalName := include "ottla.globalName" . -}}
{{- $namespaces := include "ottla.watchNamespaces" . -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $globalName }}-operator
  labels: {{- include "ottla.labels" . | nindent 4 }}
rules:
  - apiGroups: [ottla.dev]
    resources: [clusters, connectclusters, connectors, mirrors]
    verbs: [get, list, watch]
  - apiGroups: [ottla.dev]
    resources: [clusters/finalizers, connectclusters/finalizers]
    verbs: [update]
  - apiGroups: [ottla.dev]
    resources: [topics, brokers, partitionslices, clusterstates, clientquotas, groupconfigs, volumereports, loadreports, clusterbalances, users]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [ottla.dev]
    resources: [clusters/status, topics/status, brokers/status, users/status, connectclusters/status, connectors, connectors/status, mirrors/status, clusterbalances/status]
    verbs: [patch]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list, watch, create, patch, delete]
  # With OwnerReferencesPermissionEnforcement, adopting a restored object takes the right to delete it.
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [get, create, patch, delete]
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: ['']
    resources: [services, configmaps, serviceaccounts]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [roles, rolebindings]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: ['']
    resources: [persistentvolumeclaims]
    verbs: [get, list, watch, patch, delete]
  - apiGroups: ['']
    resources: [limitranges]
    verbs: [list]
  - apiGroups: ['']
    resources: [pods]
    verbs: [get, list, watch, patch, delete]
  - apiGroups: ['']
    resources: [pods/status]
    verbs: [patch]
  - apiGroups: ['']
    resources: [pods/eviction]
    verbs: [create]
  - apiGroups: ['', events.k8s.io]
    resources: [events]
    verbs: [create, patch]
{{- $types := list }}
{{- /* The operator must still delete the routes of a listener that this upgrade removes. */}}
{{- if and .Release.IsUpgrade .Values.cluster.enabled }}
{{- $types = lookup "ottla.dev/v1alpha1" "Cluster" .Values.cluster.namespace .Values.cluster.name | dig "status" "routeKinds" list }}
{{- end }}
{{- range .Values.cluster.listeners }}{{ $types = append $types .type }}{{ end }}
{{- if or .Values.operator.manageRoutes (has "TLSRoute" $types) }}
  - apiGroups: [gateway.networking.k8s.io]
    resources: [tlsroutes]
    verbs: [get, list, create, patch, delete]
{{- end }}
{{- if or .Values.operator.manageRoutes (has "Ingress" $types) }}
  - apiGroups: [networking.k8s.io]
    resources: [ingresses]
    verbs: [get, list, create, patch, delete]
{{- end }}
{{- if or .Values.operator.manageRoutes (has "Route" $types) }}
  - apiGroups: [route.openshift.io]
    resources: [routes]
    verbs: [get, list, create, patch, delete]
  # OpenShift requires these to set and to change a Route's host.
  - apiGroups: [route.openshift.io]
    resources: [routes/custom-host]
    verbs: [create, update]
{{- end }}
{{- if or .Values.operator.manageSecrets (kindIs "map" .Values.cluster.security) .Values.cluster.mirrorHosts }}
  - apiGroups: ['']
    resources: [secrets]
    verbs: [get, create, patch, delete]
{{- end }}
{{- if $namespaces }}
{{- /* Helm would fail halfway, at the RoleBinding. Lookups find nothing where it only renders, and a parent chart may create namespaces. */}}
{{- $missing := list }}
{{- range splitList "," $namespaces }}
{{- $isCreated := or (eq . $.Release.Namespace) (and $.Values.cluster.enabled (eq . $.Values.cluster.namespace)) }}
{{- if not (or $isCreated (lookup "v1" "Namespace" "" .)) }}
{{- $missing = append $missing . }}
{{- end }}
{{- end }}
{{- if and $missing .Chart.IsRoot (lookup "v1" "Namespace" "" "kube-system") }}
{{- fail (printf "watchNamespaces or cluster.topicNamespaces names namespaces that do not exist: %s. Create them with 'kubectl create namespace' or 'ottla restore', and repeat this command. Nothing was changed." (join ", " $missing)) }}
{{- end }}
{{- range splitList "," $namespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $globalName }}-operator
  namespace: {{ . | quote }}
  labels: {{- include "ottla.labels" $ | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $globalName }}-operator }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}-operator, namespace: {{ $.Release.Namespace | quote }} }
{{- end }}
---
# With a namespace goes the binding above, in no order: this is what lets the operator take its finalizer from the Topics there.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $globalName }}-operator-topics
  labels: {{- include "ottla.labels" . | nindent 4 }}
rules:
  - apiGroups: [ottla.dev]
    resources: [clusters, topics]
    verbs: [get, list, watch]
  - apiGroups: [ottla.dev]
    resources: [topics]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $globalName }}-operator-topics
  labels: {{- include "ottla.labels" . | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $globalName }}-operator-topics }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}-operator, namespace: {{ .Release.Namespace | quote }} }
---
# A role can't name namespaces: this keeps the operator from writing to Topics in others.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $globalName }}-operator-topics
  labels: {{- include "ottla.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [ottla.dev], apiVersions: ['*'], resources: [topics], operations: ['*'] }
    namespaceSelector:
      matchExpressions:
        - { key: kubernetes.io/metadata.name, operator: NotIn, values: {{ splitList "," $namespaces | toJson }} }
  matchConditions:
    - name: by-the-operator
      expression: request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:{{ $name }}-operator'
  validations:
    - expression: 'false'
      message: This operator does not watch this namespace (watchNamespaces).
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $globalName }}-operator-topics
  labels: {{- include "ottla.labels" . | nindent 4 }}
spec:
  policyName: {{ $globalName }}-operator-topics
  validationActions: [Deny]
{{- else }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $globalName }}-operator
  labels: {{- include "ottla.labels" . | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $globalName }}-operator }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}-operator, namespace: {{ .Release.Namespace | quote }} }
{{- end }}
---
# Zones of nodes, and whether a namespace is being deleted.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $globalName }}-operator-nodes
  labels: {{- include "ottla.labels" . | nindent 4 }}
rules:
  - apiGroups: ['']
    resources: [nodes, namespaces]
    verbs: [get, list, watch]
  # Topics that are deleted with their CRD keep their data, and Users their credentials.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames: [topics.ottla.dev, users.ottla.dev, connectclusters.ottla.dev]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $globalName }}-operator-nodes
  labels: {{- include "ottla.labels" . | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $globalName }}-operator-nodes }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}-operator, namespace: {{ .Release.Namespace | quote }} }
---
# Which replica of the operator leads.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-operator
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list, watch, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-operator
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-operator }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}-operator, namespace: {{ .Release.Namespace | quote }} }
