{{- if .Values.metadataGuard.enabled }}
{{- $name := include "ottla.globalName" . -}}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [ottla.dev]
        apiVersions: ['*']
        resources: [partitionslices, clusterstates, brokers, topics]
        operations: [DELETE]
  matchConditions:
    - name: metadata-or-internal-topic
      expression: >-
        request.resource.resource != 'topics' ||
        oldObject.?spec.?topicName.orValue('') in ['__consumer_offsets', '__transaction_state']
    - name: by-people
      expression: >-
        !request.userInfo.username.startsWith('system:serviceaccount:kube-system:') &&
        request.userInfo.username != 'system:kube-controller-manager' &&
        request.userInfo.username != 'system:serviceaccount:{{ .Release.Namespace }}:{{ include "ottla.name" . }}-operator'
  validations:
    # A namespace that is deleted goes with all that is in it.
    - expression: >-
        namespaceObject.status.phase == 'Terminating' ||
        oldObject.metadata.?annotations[?'ottla.dev/allow-deletion'].orValue('') == 'true'
      message: >-
        This object holds the cluster's metadata or an internal topic. To delete it anyway, annotate it first with
        ottla.dev/allow-deletion=true.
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
  {{- with include "ottla.watchNamespaces" . }}
  matchResources:
    namespaceSelector:
      matchExpressions:
        - { key: kubernetes.io/metadata.name, operator: In, values: {{ splitList "," . | toJson }} }
  {{- end }}
{{- end }}
