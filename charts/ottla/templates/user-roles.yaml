{{- /*
Extends the built-in roles view, edit and admin. None of them may write a Cluster: its `topicNamespaces` reach into other namespaces.
*/ -}}
{{- if dig "enabled" true (.Values.aggregatedRoles | default dict) }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "ottla.globalName" . }}-view
  labels: {{- include "ottla.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-view: 'true'
rules:
  - apiGroups: [ottla.dev]
    resources: [clusters, topics, brokers, partitionslices, clusterstates, volumereports, loadreports, clusterbalances, clientquotas, groupconfigs, users, connectclusters, connectors, mirrors]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "ottla.globalName" . }}-edit
  labels: {{- include "ottla.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-edit: 'true'
rules:
  - apiGroups: [ottla.dev]
    resources: [topics, clientquotas, groupconfigs, users, connectclusters, connectclusters/scale, connectors, mirrors]
    verbs: [create, update, patch, delete]
{{- end }}
