{{- $isNeeded := or .Values.operator.manageVolumes .Values.cluster.healing (dig "storage" "replaceVolumes" false .Values.cluster) }}
{{- /* The operator must still finish, or take back, a replacement that this upgrade cancels. */}}
{{- if and (not $isNeeded) .Release.IsUpgrade .Values.cluster.enabled }}
{{- $live := lookup "ottla.dev/v1alpha1" "Cluster" .Values.cluster.namespace .Values.cluster.name }}
{{- $isNeeded = or (dig "status" "volumeReplacement" false $live) (dig "spec" "storage" "replaceVolumes" false $live) }}
{{- end }}
{{- if $isNeeded }}
{{- $name := printf "%s-operator-volumes" (include "ottla.globalName" .) }}
{{- $account := printf "%s-operator" (include "ottla.name" .) }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
rules:
  - apiGroups: ['']
    resources: [persistentvolumes]
    verbs: [get, patch]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }} }
subjects:
  - { kind: ServiceAccount, name: {{ $account }}, namespace: {{ .Release.Namespace | quote }} }
---
# PersistentVolumes have no namespace, so a role cannot confine the operator to those of its brokers.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [''], apiVersions: [v1], resources: [persistentvolumes], operations: [UPDATE] }
  matchConditions:
    - name: by-the-operator
      expression: request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:{{ $account }}'
  validations:
    - expression: >-
        has(oldObject.spec.claimRef) && has(object.spec.claimRef) &&
        object.spec.claimRef.name == oldObject.spec.claimRef.name &&
        dyn(object.spec.claimRef)['namespace'] == dyn(oldObject.spec.claimRef)['namespace'] &&
        {{- with include "ottla.watchNamespaces" . }}
        dyn(object.spec.claimRef)['namespace'] in {{ splitList "," . | toJson }} &&
        {{- end }}
        object.spec.claimRef.name.matches('^data-.+-[0-9]+$')
      message: The operator may change only the volumes of brokers, and may not give them to another PVC.
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
{{- end }}
