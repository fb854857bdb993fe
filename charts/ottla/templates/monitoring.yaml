{{- $monitoring := .Values.monitoring }}
{{- $name := include "ottla.name" . }}
{{- $namespaces := include "ottla.watchNamespaces" . }}
{{- if $monitoring.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}-brokers
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- merge (include "ottla.labels" . | fromYaml) $monitoring.podMonitor.labels | toYaml | nindent 4 }}
spec:
  namespaceSelector: {{ if $namespaces }}{ matchNames: {{ splitList "," $namespaces | toJson }} }{{ else }}{ any: true }{{ end }}
  selector:
    matchLabels:
      app.kubernetes.io/name: ottla
      app.kubernetes.io/component: broker
  podMetricsEndpoints:
    - port: http
      interval: {{ $monitoring.podMonitor.interval }}
      relabelings:
        # The name of the Cluster: alerts and dashboards go by it.
        - sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_instance]
          targetLabel: ottla_cluster
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}-operator
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- merge (include "ottla.labels" . | fromYaml) $monitoring.podMonitor.labels | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "ottla.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      interval: {{ $monitoring.podMonitor.interval }}
      # Some metrics tell of the namespaces of Clusters and Topics.
      honorLabels: true
{{- end }}
{{- if $monitoring.alerts.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- merge (include "ottla.labels" . | fromYaml) $monitoring.alerts.labels | toYaml | nindent 4 }}
{{- $alerts := .Files.Get "monitoring/alerts.yaml" | fromYaml }}
{{- with $url := $monitoring.alerts.runbookUrl }}
{{- range $alerts.groups }}
{{- range .rules }}
{{- $_ := set .annotations "runbook_url" (printf "%s#%s" $url (lower .alert)) }}
{{- end }}
{{- end }}
{{- end }}
spec: {{- toYaml $alerts | nindent 2 }}
{{- end }}
{{- if $monitoring.dashboards.enabled }}
{{- range $path, $_ := .Files.Glob "monitoring/dashboards/*.json" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboard-{{ base $path | trimSuffix ".json" }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- merge (include "ottla.labels" $ | fromYaml) $monitoring.dashboards.labels | toYaml | nindent 4 }}
  {{- with $monitoring.dashboards.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  ottla-{{ base $path }}: {{ $.Files.Get $path | toJson }}
{{- end }}
{{- end }}
