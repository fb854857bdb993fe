{{- define "ottla.priorityAccounts" -}}
- kind: ServiceAccount
  serviceAccount: { name: {{ include "ottla.name" . }}-operator, namespace: {{ .Release.Namespace | quote }} }
{{- if .Values.cluster.enabled }}
- kind: ServiceAccount
  serviceAccount: { name: {{ .Values.cluster.name }}-broker, namespace: {{ .Values.cluster.namespace | quote }} }
{{- end }}
{{- range .Values.apiPriority.clusters }}
- kind: ServiceAccount
  serviceAccount: { name: {{ .name }}-broker, namespace: {{ .namespace | quote }} }
{{- end }}
{{- end }}
{{- if .Values.apiPriority.enabled }}
{{- $name := include "ottla.globalName" . -}}
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: PriorityLevelConfiguration
metadata:
  name: {{ $name }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
spec:
  type: Limited
  limited:
    nominalConcurrencyShares: {{ .Values.apiPriority.concurrencyShares }}
    lendablePercent: 50
    limitResponse:
      type: Queue
      queuing: { queues: 16, handSize: 4, queueLengthLimit: 100 }
---
# A flow for each account, so that a hundred brokers can't hold up the operator, which elects leaders.
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: {{ $name }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
spec:
  priorityLevelConfiguration: { name: {{ $name }} }
  matchingPrecedence: 500
  distinguisherMethod: { type: ByUser }
  rules:
    # For the brokers of any Cluster, whose accounts the chart does not know.
    - subjects:
        - kind: Group
          group: { name: system:serviceaccounts }
      resourceRules:
        - apiGroups: [ottla.dev]
          {{- if .Values.apiPriority.strict }}
          resources: [partitionslices, brokers, brokers/status, clusterstates]
          {{- else }}
          resources: ['*']
          {{- end }}
          verbs: ['*']
          namespaces: ['*']
    - subjects: {{- include "ottla.priorityAccounts" . | nindent 8 }}
      # clusterScope matches lists and watches across all namespaces.
      resourceRules:
        - apiGroups: [ottla.dev]
          resources: ['*']
          verbs: ['*']
          namespaces: ['*']
          clusterScope: true
---
# The brokers of a Cluster share an account, so without flows of their own, renewals would queue behind all of their lists.
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: {{ $name }}-leases
  labels: {{- include "ottla.labels" . | nindent 4 }}
spec:
  priorityLevelConfiguration: { name: {{ $name }} }
  matchingPrecedence: 500
  distinguisherMethod: { type: ByUser }
  rules:
    - subjects: {{- include "ottla.priorityAccounts" . | nindent 8 }}
      resourceRules:
        - apiGroups: [coordination.k8s.io]
          resources: [leases]
          verbs: ['*']
          namespaces: ['*']
          clusterScope: true
{{- end }}
