{{- $name := include "ottla.name" . -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-operator
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-operator
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
    app.kubernetes.io/component: operator
spec:
  replicas: {{ .Values.operator.replicas }}
  selector:
    matchLabels: {{- include "ottla.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "ottla.selector" . | nindent 8 }}
        {{- with omit .Values.operator.podLabels "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/component" }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.operator.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ $name }}-operator
      securityContext: {{- include "ottla.podSecurity" . | nindent 8 }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.operator.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.operator.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      affinity: {{- mergeOverwrite (include "ottla.operatorAffinity" . | fromYaml) (.Values.operator.affinity | default dict) | toYaml | nindent 8 }}
      tolerations:
        # A standby on a dead node is replaced after ten seconds rather than five minutes.
        - { key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 10 }
        - { key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 10 }
        {{- with .Values.operator.tolerations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "ottla.selector" . | nindent 14 }}
      containers:
        - name: operator
          image: {{ include "ottla.image" . }}
          imagePullPolicy: {{ include "ottla.pullPolicy" . }}
          args: [operator]
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: OTTLA_IMAGE
              value: {{ include "ottla.image" . }}
            {{- with .Values.imagePullSecrets }}
            - name: OTTLA_PULL_SECRETS
              value: "{{ range . }}{{ .name }},{{ end }}"
            {{- end }}
            - name: OTTLA_USER_IDS
              value: {{ include "ottla.userIds" . }}
            - name: OTTLA_WATCH_NAMESPACES
              value: {{ include "ottla.watchNamespaces" . | quote }}
            # There may be other releases in this namespace.
            - { name: OTTLA_LEASE, value: {{ $name }}-operator }
            {{- with .Values.operator.apiWriteTimeoutMs }}
            - { name: OTTLA_API_WRITE_TIMEOUT_MS, value: {{ . | int | quote }} }
            {{- end }}
            {{- with .Values.apiServer }}
            - { name: OTTLA_BROKER_API_SERVER, value: {{ . | quote }} }
            - { name: KUBERNETES_SERVICE_HOST, value: {{ regexReplaceAll ":[0-9]+$" . "" | trimAll "[]" | quote }} }
            - { name: KUBERNETES_SERVICE_PORT, value: {{ regexFind "[0-9]+$" . | quote }} }
            {{- end }}
            # Long lists are garbage soon: little room for it keeps the process small.
            - { name: NODE_OPTIONS, value: --max-semi-space-size=2 }
          ports:
            - { name: http, containerPort: 8080 }
          startupProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /livez, port: http }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 5
            timeoutSeconds: 5
          {{- /* Values that lower only the memory limit must not end up below the default request. */}}
          {{- $resources := deepCopy (.Values.operator.resources | default dict) }}
          {{- $limit := toString ($resources.limits).memory }}
          {{- $isSmall := and (regexMatch "^[0-9]+Mi?$" $limit) (lt (atoi (regexFind "[0-9]+" $limit)) 269) }}
          {{- if and $isSmall (eq (toString ($resources.requests).memory) "256Mi") }}
          {{- $_ := set $resources.requests "memory" $limit }}
          {{- end }}
          resources: {{- toYaml $resources | nindent 12 }}
          securityContext: {{- include "ottla.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: tmp
          emptyDir: {}
{{- if gt (int .Values.operator.replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}-operator
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "ottla.selector" . | nindent 6 }}
{{- end }}
