# Generated from crds/schemas by `npm run generate`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: groupconfigs.ottla.dev
  annotations:
    helm.sh/resource-policy: keep
    ottla.dev/definition: 33bc53a9dfb70bf4
spec:
  group: ottla.dev
  scope: Namespaced
  names:
    kind: GroupConfig
    listKind: GroupConfigList
    plural: groupconfigs
    singular: groupconfig
    categories:
      - ottla
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          description: The configs of one consumer group.
          type: object
          required:
            - spec
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              description: Set by Kafka's tools.
              type: object
              required:
                - groupId
                - config
              properties:
                groupId:
                  description: The consumer group id. Immutable.
                  type: string
                  minLength: 1
                  maxLength: 1000
                config:
                  description: Kafka group configs. Values are strings.
                  type: object
                  maxProperties: 200
                  additionalProperties:
                    type: string
                    maxLength: 10000
                  x-kubernetes-validations:
                    - rule: self.all(name, name in ['consumer.assignment.interval.ms', 'consumer.assignor.offload.enable', 'consumer.heartbeat.interval.ms', 'consumer.session.timeout.ms', 'errors.deadletterqueue.copy.record.enable', 'errors.deadletterqueue.topic.name', 'share.assignment.interval.ms', 'share.assignor.offload.enable', 'share.auto.offset.reset', 'share.delivery.count.limit', 'share.heartbeat.interval.ms', 'share.isolation.level', 'share.partition.max.record.locks', 'share.record.lock.duration.ms', 'share.renew.acknowledge.enable', 'share.session.timeout.ms', 'streams.acceptable.recovery.lag', 'streams.assignment.interval.ms', 'streams.assignor.name', 'streams.assignor.offload.enable', 'streams.heartbeat.interval.ms', 'streams.initial.rebalance.delay.ms', 'streams.num.standby.replicas', 'streams.num.warmup.replicas', 'streams.rack.aware.assignment.tags', 'streams.session.timeout.ms', 'streams.task.offset.interval.ms'])
                      message: no such config
                      messageExpression: "self.filter(name, !(name in ['consumer.assignment.interval.ms', 'consumer.assignor.offload.enable', 'consumer.heartbeat.interval.ms', 'consumer.session.timeout.ms', 'errors.deadletterqueue.copy.record.enable', 'errors.deadletterqueue.topic.name', 'share.assignment.interval.ms', 'share.assignor.offload.enable', 'share.auto.offset.reset', 'share.delivery.count.limit', 'share.heartbeat.interval.ms', 'share.isolation.level', 'share.partition.max.record.locks', 'share.record.lock.duration.ms', 'share.renew.acknowledge.enable', 'share.session.timeout.ms', 'streams.acceptable.recovery.lag', 'streams.assignment.interval.ms', 'streams.assignor.name', 'streams.assignor.offload.enable', 'streams.heartbeat.interval.ms', 'streams.initial.rebalance.delay.ms', 'streams.num.standby.replicas', 'streams.num.warmup.replicas', 'streams.rack.aware.assignment.tags', 'streams.session.timeout.ms', 'streams.task.offset.interval.ms']))[0] + ': no such config'"
                    - rule: self.all(name, !(name in ['consumer.assignment.interval.ms', 'consumer.heartbeat.interval.ms', 'consumer.session.timeout.ms', 'share.assignment.interval.ms', 'share.delivery.count.limit', 'share.heartbeat.interval.ms', 'share.partition.max.record.locks', 'share.record.lock.duration.ms', 'share.session.timeout.ms', 'streams.acceptable.recovery.lag', 'streams.assignment.interval.ms', 'streams.heartbeat.interval.ms', 'streams.initial.rebalance.delay.ms', 'streams.num.standby.replicas', 'streams.num.warmup.replicas', 'streams.session.timeout.ms', 'streams.task.offset.interval.ms']) || self[name].matches('^\\s*[+-]?[0-9.]+([eE][+-]?[0-9]+)?\\s*$'))
                      message: must be a number
                      messageExpression: "self.filter(name, !(!(name in ['consumer.assignment.interval.ms', 'consumer.heartbeat.interval.ms', 'consumer.session.timeout.ms', 'share.assignment.interval.ms', 'share.delivery.count.limit', 'share.heartbeat.interval.ms', 'share.partition.max.record.locks', 'share.record.lock.duration.ms', 'share.session.timeout.ms', 'streams.acceptable.recovery.lag', 'streams.assignment.interval.ms', 'streams.heartbeat.interval.ms', 'streams.initial.rebalance.delay.ms', 'streams.num.standby.replicas', 'streams.num.warmup.replicas', 'streams.session.timeout.ms', 'streams.task.offset.interval.ms']) || self[name].matches('^\\\\s*[+-]?[0-9.]+([eE][+-]?[0-9]+)?\\\\s*$')))[0] + ': must be a number'"
                    - rule: self.all(name, !(name in ['consumer.assignor.offload.enable', 'errors.deadletterqueue.copy.record.enable', 'share.assignor.offload.enable', 'share.renew.acknowledge.enable', 'streams.assignor.offload.enable']) || self[name].matches('^\\s*([tT][rR][uU][eE]|[fF][aA][lL][sS][eE])\\s*$'))
                      message: must be true or false
                      messageExpression: "self.filter(name, !(!(name in ['consumer.assignor.offload.enable', 'errors.deadletterqueue.copy.record.enable', 'share.assignor.offload.enable', 'share.renew.acknowledge.enable', 'streams.assignor.offload.enable']) || self[name].matches('^\\\\s*([tT][rR][uU][eE]|[fF][aA][lL][sS][eE])\\\\s*$')))[0] + ': must be true or false'"
              x-kubernetes-validations:
                - rule: has(self.groupId) == has(oldSelf.groupId) && (!has(self.groupId) || self.groupId == oldSelf.groupId)
                  message: groupId is immutable
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^group-[0-9a-f]{32}$')
              message: "metadata.name must follow from the groupId: set configs of groups with Kafka's tools"
      additionalPrinterColumns:
        - name: Group
          type: string
          jsonPath: .spec.groupId
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
