{{- /*
Brokers of 0.1.0 rely on the Topic CRD to validate configs: they treat a misspelt key as unset, and fail to start on a bad value.
Today's CRD leaves that to the operator, so this policy refuses such changes while the Topic's cluster has one of those brokers.

- It is a hook, so that it is in force before the Job replaces the CRD. Like the CRD it stays, and so also covers a rollback.
- Kubernetes lets only those who may read all Brokers create it, which the installer needs for nothing else. So it is left out, and
  no Broker is read, if the Topic CRD and the operator's role are newer than 0.1.0.
- It is also left out if Helm sees Brokers and all are newer. Where Helm only renders, it sees nothing.
- Its failurePolicy is Ignore: without the Broker CRD it cannot be evaluated, and must not block Topics then.
*/ -}}
{{- /* A refused lookup cannot be caught, but Helm's error quotes the template's name. */ -}}
{{- define "An upgrade from 0.1.0 needs get and list on all brokers.ottla.dev, or metadataGuard.enabled=false" }}
{{- (lookup "ottla.dev/v1alpha1" "Broker" "" "").items | default list | toJson }}
{{- end }}
{{- $isNeeded := .Values.metadataGuard.enabled }}
{{- if $isNeeded }}
{{- $crd := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" "topics.ottla.dev" }}
{{- $fields := dig "spec" "versions" (list dict) $crd | first | dig "schema" "openAPIV3Schema" "properties" "spec" "properties" dict }}
{{- $role := lookup "rbac.authorization.k8s.io/v1" "ClusterRole" "" (printf "%s-operator" (include "ottla.globalName" .)) }}
{{- $isOldOperator := and $role (not (contains "\"users\"" (toJson $role.rules))) }}
{{- $isNeeded = or $isOldOperator (not (hasKey $fields "replicationFactor")) }}
{{- end }}
{{- if $isNeeded }}
{{- $brokers := list }}
{{- if lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" "brokers.ottla.dev" }}
{{- $brokers = include "An upgrade from 0.1.0 needs get and list on all brokers.ottla.dev, or metadataGuard.enabled=false" . | fromJsonArray }}
{{- end }}
{{- $namespaces := list }}
{{- range $brokers }}
{{- if and (dig "status" "version" "" .) (not (dig "status" "topicSpecVersion" 0 .)) }}
{{- $namespaces = append $namespaces .metadata.namespace }}
{{- end }}
{{- end }}
{{- $events := "pre-install,pre-upgrade" }}
{{- if not $brokers }}
{{- $events = "pre-upgrade" }}
{{- /* Empty stands for the Topic's own namespace. */}}
{{- $namespaces = list "" .Values.cluster.namespace }}
{{- range .Values.apiPriority.clusters }}
{{- $namespaces = append $namespaces .namespace }}
{{- end }}
{{- end }}
{{- if $namespaces }}
{{- $name := printf "%s-topic-guard" (include "ottla.globalName" .) }}
{{- $annotations := dict "helm.sh/hook" $events "helm.sh/hook-weight" "-10" "helm.sh/hook-delete-policy" "before-hook-creation" }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
    app.kubernetes.io/component: topic-guard
  annotations: {{- toYaml $annotations | nindent 4 }}
spec:
  failurePolicy: Ignore
  paramKind: { apiVersion: ottla.dev/v1alpha1, kind: Broker }
  matchConstraints:
    resourceRules:
      - { apiGroups: [ottla.dev], apiVersions: ['*'], resources: [topics], operations: [CREATE, UPDATE] }
  matchConditions:
    - name: outdated-broker
      expression: has(params.status) && has(params.status.version) && !has(params.status.topicSpecVersion)
    - name: of-the-topics-cluster
      expression: params.metadata.namespace == object.spec.?clusterNamespace.orValue(request.namespace)
  variables:
    - name: patterns
      expression: >-
        {
        'cleanup.policy': '((compact|delete)( *, *(compact|delete))*)?',
        'compression.gzip.level': '-1|[1-9]',
        'compression.type': 'uncompressed|zstd|lz4|snappy|gzip|producer',
        'errors.deadletterqueue.group.enable': '(?i)false',
        'follower.replication.throttled.replicas': '[*]|([0-9]+:[0-9]+( *, *[0-9]+:[0-9]+)*)?',
        'leader.replication.throttled.replicas': '[*]|([0-9]+:[0-9]+( *, *[0-9]+:[0-9]+)*)?',
        'message.timestamp.type': 'CreateTime|LogAppendTime',
        'min.cleanable.dirty.ratio': '0|0?[.][0-9]+|1([.]0*)?',
        'preallocate': '(?i)true|false',
        'remote.log.copy.disable': '(?i)false',
        'remote.log.delete.on.disable': '(?i)false',
        'remote.storage.enable': '(?i)false',
        'unclean.leader.election.enable': '(?i)true|false'
        }
    - name: ranges
      expression: >-
        {
        'compression.lz4.level': [1, 17],
        'compression.zstd.level': [-131072, 22],
        'delete.retention.ms': [0],
        'file.delete.delay.ms': [0],
        'flush.messages': [1],
        'flush.ms': [0],
        'index.interval.bytes': [0, 2147483647],
        'local.retention.bytes': [-2],
        'local.retention.ms': [-2],
        'max.compaction.lag.ms': [1],
        'max.message.bytes': [0, 2147483647],
        'message.timestamp.after.max.ms': [0],
        'message.timestamp.before.max.ms': [0],
        'min.compaction.lag.ms': [0],
        'min.insync.replicas': [1, 2147483647],
        'retention.bytes': [-9223372036854775807],
        'retention.ms': [-1],
        'segment.bytes': [1048576, 2147483647],
        'segment.index.bytes': [4, 2147483647],
        'segment.jitter.ms': [0],
        'segment.ms': [1]
        }
    - name: config
      expression: object.spec.?config.orValue({})
    - name: before
      expression: 'oldObject == null ? {} : oldObject.spec.?config.orValue({})'
    # A value that is already stored passes, so that finalizers can be removed. kubectl apply rounds the largest long to a double.
    - name: invalid
      expression: >-
        variables.config.filter(name, [variables.config[name]].all(value,
        !(name in variables.before && variables.before[name] == value) &&
        (type(value) == list || type(value) == map ||
        [type(value) == double && value == 9223372036854775807.0 ? '9223372036854775807' : string(value).trim()].all(text,
        !(name in variables.patterns && text.matches('^(' + variables.patterns[name] + ')$')) &&
        !(name in variables.ranges && text.matches('^([+-]?[0-9]{1,18}|[0-9]{19})$') &&
        (size(text) < 19 || text <= '9223372036854775807') && int(text) >= variables.ranges[name][0] &&
        (size(variables.ranges[name]) == 1 || int(text) <= variables.ranges[name][1]))))))
  validations:
    - expression: size(variables.invalid) == 0
      messageExpression: >-
        'spec.config: ' + string(variables.invalid[0]) + ' is not a topic config, or its value is invalid. ' +
        string(params.metadata.name) + ' runs Ottla 0.1.0, which could delete records or fail to start'
{{- range uniq $namespaces }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}{{ with . }}.{{ . }}{{ end }}
  labels: {{- include "ottla.labels" $ | nindent 4 }}
    app.kubernetes.io/component: topic-guard
  annotations: {{- toYaml $annotations | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
  paramRef:
    {{- with . }}
    namespace: {{ . | quote }}
    {{- end }}
    selector: {}
    parameterNotFoundAction: Allow
{{- end }}
{{- end }}
{{- end }}
