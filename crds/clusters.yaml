# Generated from crds/schemas by `npm run generate`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusters.ottla.dev
  annotations:
    helm.sh/resource-policy: keep
    ottla.dev/definition: f0fd390f882bac86
spec:
  group: ottla.dev
  scope: Namespaced
  names:
    kind: Cluster
    listKind: ClusterList
    plural: clusters
    singular: cluster
    shortNames:
      - olc
    categories:
      - ottla
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          description: A cluster of brokers. A namespace has at most one.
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
              description: What you want of the cluster.
              type: object
              required:
                - storage
              properties:
                brokers:
                  description: How many brokers there are. With fewer, the last ones first give what they have to the others.
                  type: integer
                  format: int64
                  default: 3
                  minimum: 1
                  maximum: 1000
                image:
                  description: 'The image of the brokers. Default: that of the operator.'
                  type: string
                  minLength: 1
                  maxLength: 1000
                storage:
                  description: The volume of each broker.
                  type: object
                  required:
                    - size
                  properties:
                    size:
                      description: Such as 100Gi. Volumes grow with it, if their storage class can do that, and never shrink.
                      type: string
                      maxLength: 32
                      x-kubernetes-validations:
                        - rule: isQuantity(self) && quantity(self).isGreaterThan(quantity('0'))
                          message: must be a quantity, such as 100Gi
                    storageClassName:
                      description: 'Default: that of the Kubernetes cluster. Immutable.'
                      type: string
                      maxLength: 253
                    deletionPolicy:
                      description: What becomes of the volumes when the Cluster is deleted.
                      type: string
                      default: Retain
                      enum:
                        - Retain
                        - Delete
                  x-kubernetes-validations:
                    - rule: has(self.storageClassName) == has(oldSelf.storageClassName) && (!has(self.storageClassName) || self.storageClassName == oldSelf.storageClassName)
                      message: storageClassName is immutable
                listeners:
                  description: For clients outside of Kubernetes.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  maxItems: 8
                  items:
                    type: object
                    required:
                      - name
                      - type
                    properties:
                      name:
                        description: The name that Kafka's tools show, such as EXTERNAL; in lower case a part of the Services' names.
                        type: string
                        pattern: ^[A-Za-z]([-A-Za-z0-9]*[A-Za-z0-9])?$
                        minLength: 1
                        maxLength: 15
                        x-kubernetes-validations:
                          - rule: "!(self.upperAscii() in ['PLAINTEXT', 'HTTP'])"
                            message: the brokers have a port of this name
                      type:
                        description: "How clients get in: by the nodes' addresses, or by a load balancer for each broker and one more."
                        type: string
                        enum:
                          - NodePort
                          - LoadBalancer
                      port:
                        description: 'The port in the pods. Default: 9094 and on, in the order of the list.'
                        type: integer
                        format: int64
                        minimum: 1024
                        maximum: 65535
                        x-kubernetes-validations:
                          - rule: '!(self in [8080, 9092])'
                            message: the brokers use this port themselves
                      advertisedHost:
                        description: 'The name or address that clients are told, with {ordinal} for the number of the broker and {node} for the name of its node. Default: the address of the node or load balancer.'
                        type: string
                        pattern: ^([-A-Za-z0-9.:]|\{ordinal\}|\{node\})+$
                        minLength: 1
                        maxLength: 253
                      advertisedPort:
                        description: "The port that clients are told. A number is that of broker 0, and the others count on from it; a text is the same for all but for {ordinal}. Default: the Service's."
                        x-kubernetes-int-or-string: true
                        maxLength: 32
                      annotations:
                        description: Of the listener's Services; load balancers are often set up by these.
                        type: object
                        maxProperties: 100
                        additionalProperties:
                          type: string
                          maxLength: 10000
                      bootstrap:
                        description: Settings for the bootstrap Service.
                        type: object
                        properties:
                          annotations:
                            description: Merged over the listener's annotations, such as a DNS name or a fixed address.
                            type: object
                            maxProperties: 100
                            additionalProperties:
                              type: string
                              maxLength: 10000
                          nodePort:
                            description: 'A fixed node port. Default: Kubernetes assigns one.'
                            type: integer
                            format: int64
                            minimum: 1
                            maximum: 65535
                      brokers:
                        description: Settings for the Services of single brokers.
                        type: array
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys:
                          - broker
                        maxItems: 1000
                        items:
                          type: object
                          required:
                            - broker
                          properties:
                            broker:
                              description: The broker id.
                              type: integer
                              format: int64
                              minimum: 0
                              maximum: 999
                            annotations:
                              description: Merged over the listener's annotations, such as a DNS name or a fixed address.
                              type: object
                              maxProperties: 100
                              additionalProperties:
                                type: string
                                maxLength: 10000
                            nodePort:
                              description: 'A fixed node port. Default: Kubernetes assigns one.'
                              type: integer
                              format: int64
                              minimum: 1
                              maximum: 65535
                      externalTrafficPolicy:
                        description: As in a Service. Local preserves the client's address.
                        type: string
                        enum:
                          - Cluster
                          - Local
                      loadBalancerClass:
                        description: As in a Service, where it is immutable. LoadBalancer only.
                        type: string
                        minLength: 1
                        maxLength: 317
                      loadBalancerSourceRanges:
                        description: The client address ranges that load balancers admit. LoadBalancer only.
                        type: array
                        maxItems: 100
                        items:
                          type: string
                          minLength: 1
                          maxLength: 49
                      networkPolicyPeers:
                        description: "Who may reach this listener's port, besides brokers. Unset: every source. Empty: none."
                        type: array
                        maxItems: 100
                        items:
                          type: object
                          properties:
                            podSelector:
                              description: Pods; in the Cluster's namespace unless namespaceSelector is set.
                              type: object
                              properties:
                                matchLabels:
                                  description: Labels that must all match.
                                  type: object
                                  maxProperties: 100
                                  additionalProperties:
                                    type: string
                                    maxLength: 63
                                matchExpressions:
                                  description: Requirements that must all hold.
                                  type: array
                                  maxItems: 100
                                  items:
                                    type: object
                                    required:
                                      - key
                                      - operator
                                    properties:
                                      key:
                                        description: The label.
                                        type: string
                                        maxLength: 317
                                      operator:
                                        description: How the label is compared.
                                        type: string
                                        enum:
                                          - In
                                          - NotIn
                                          - Exists
                                          - DoesNotExist
                                      values:
                                        description: For In and NotIn.
                                        type: array
                                        maxItems: 100
                                        items:
                                          type: string
                                          maxLength: 63
                            namespaceSelector:
                              description: Namespaces.
                              type: object
                              properties:
                                matchLabels:
                                  description: Labels that must all match.
                                  type: object
                                  maxProperties: 100
                                  additionalProperties:
                                    type: string
                                    maxLength: 63
                                matchExpressions:
                                  description: Requirements that must all hold.
                                  type: array
                                  maxItems: 100
                                  items:
                                    type: object
                                    required:
                                      - key
                                      - operator
                                    properties:
                                      key:
                                        description: The label.
                                        type: string
                                        maxLength: 317
                                      operator:
                                        description: How the label is compared.
                                        type: string
                                        enum:
                                          - In
                                          - NotIn
                                          - Exists
                                          - DoesNotExist
                                      values:
                                        description: For In and NotIn.
                                        type: array
                                        maxItems: 100
                                        items:
                                          type: string
                                          maxLength: 63
                            ipBlock:
                              description: An address range.
                              type: object
                              required:
                                - cidr
                              properties:
                                cidr:
                                  description: Such as 10.0.0.0/8.
                                  type: string
                                  minLength: 1
                                  maxLength: 49
                                except:
                                  description: Ranges to leave out.
                                  type: array
                                  maxItems: 100
                                  items:
                                    type: string
                                    minLength: 1
                                    maxLength: 49
                  x-kubernetes-validations:
                    - rule: self.all(a, self.exists_one(b, a.name.lowerAscii() == b.name.lowerAscii()))
                      message: the names must differ by more than upper and lower case
                    - rule: self.all(a, !has(a.port) || self.exists_one(b, has(b.port) && a.port == b.port))
                      message: each listener needs a port of its own
                config:
                  description: "Kafka's broker configs by their names; values are texts: `log.retention.hours: '72'`. Those that can change while brokers run do; others restart the brokers, one at a time."
                  type: object
                  maxProperties: 200
                  additionalProperties:
                    type: string
                    maxLength: 10000
                  x-kubernetes-validations:
                    - rule: self.all(name, name in ['auto.create.topics.enable', 'auto.leader.rebalance.enable', 'broker.heartbeat.interval.ms', 'broker.rack', 'broker.session.timeout.ms', 'compression.gzip.level', 'compression.lz4.level', 'compression.type', 'compression.zstd.level', 'connections.max.idle.ms', 'controlled.shutdown.enable', 'default.replication.factor', 'delete.topic.enable', 'fetch.max.bytes', 'follower.replication.throttled.rate', 'group.consumer.assignors', 'group.consumer.heartbeat.interval.ms', 'group.consumer.max.heartbeat.interval.ms', 'group.consumer.max.session.timeout.ms', 'group.consumer.max.size', 'group.consumer.migration.policy', 'group.consumer.min.heartbeat.interval.ms', 'group.consumer.min.session.timeout.ms', 'group.consumer.regex.refresh.interval.ms', 'group.consumer.session.timeout.ms', 'group.initial.rebalance.delay.ms', 'group.max.session.timeout.ms', 'group.max.size', 'group.min.session.timeout.ms', 'leader.imbalance.check.interval.seconds', 'leader.replication.throttled.rate', 'log.cleaner.backoff.ms', 'log.cleaner.dedupe.buffer.size', 'log.cleaner.delete.retention.ms', 'log.cleaner.enable', 'log.cleaner.io.buffer.load.factor', 'log.cleaner.io.buffer.size', 'log.cleaner.io.max.bytes.per.second', 'log.cleaner.max.compaction.lag.ms', 'log.cleaner.min.cleanable.ratio', 'log.cleaner.min.compaction.lag.ms', 'log.cleanup.policy', 'log.flush.interval.messages', 'log.flush.interval.ms', 'log.flush.offset.checkpoint.interval.ms', 'log.flush.scheduler.interval.ms', 'log.flush.start.offset.checkpoint.interval.ms', 'log.index.interval.bytes', 'log.index.size.max.bytes', 'log.local.retention.bytes', 'log.local.retention.ms', 'log.message.timestamp.after.max.ms', 'log.message.timestamp.before.max.ms', 'log.message.timestamp.type', 'log.preallocate', 'log.retention.bytes', 'log.retention.check.interval.ms', 'log.retention.hours', 'log.retention.minutes', 'log.retention.ms', 'log.roll.hours', 'log.roll.jitter.hours', 'log.roll.jitter.ms', 'log.roll.ms', 'log.segment.bytes', 'log.segment.delete.delay.ms', 'max.connections', 'max.connections.per.ip', 'max.incremental.fetch.session.cache.slots', 'max.request.partition.size.limit', 'message.max.bytes', 'min.insync.replicas', 'num.partitions', 'offset.metadata.max.bytes', 'offsets.commit.timeout.ms', 'offsets.retention.check.interval.ms', 'offsets.retention.minutes', 'offsets.topic.num.partitions', 'offsets.topic.replication.factor', 'offsets.topic.segment.bytes', 'ottla.connection.max.requests', 'ottla.controlled.shutdown.timeout.ms', 'ottla.disk.free.bytes.min', 'ottla.metrics.group.series.max', 'ottla.partitions.max', 'ottla.topics.max', 'ottla.unreplicated.bytes.max', 'ottla.web.hosts', 'ottla.web.records.enable', 'producer.id.expiration.ms', 'queued.max.request.bytes', 'quota.window.num', 'quota.window.size.seconds', 'replica.alter.log.dirs.io.max.bytes.per.second', 'replica.fetch.backoff.ms', 'replica.fetch.max.bytes', 'replica.fetch.min.bytes', 'replica.fetch.response.max.bytes', 'replica.fetch.wait.max.ms', 'replica.lag.time.max.ms', 'replica.selector.class', 'replica.socket.timeout.ms', 'socket.request.max.bytes', 'unclean.leader.election.enable'])
                      message: no such config
                      messageExpression: "self.filter(name, !(name in ['auto.create.topics.enable', 'auto.leader.rebalance.enable', 'broker.heartbeat.interval.ms', 'broker.rack', 'broker.session.timeout.ms', 'compression.gzip.level', 'compression.lz4.level', 'compression.type', 'compression.zstd.level', 'connections.max.idle.ms', 'controlled.shutdown.enable', 'default.replication.factor', 'delete.topic.enable', 'fetch.max.bytes', 'follower.replication.throttled.rate', 'group.consumer.assignors', 'group.consumer.heartbeat.interval.ms', 'group.consumer.max.heartbeat.interval.ms', 'group.consumer.max.session.timeout.ms', 'group.consumer.max.size', 'group.consumer.migration.policy', 'group.consumer.min.heartbeat.interval.ms', 'group.consumer.min.session.timeout.ms', 'group.consumer.regex.refresh.interval.ms', 'group.consumer.session.timeout.ms', 'group.initial.rebalance.delay.ms', 'group.max.session.timeout.ms', 'group.max.size', 'group.min.session.timeout.ms', 'leader.imbalance.check.interval.seconds', 'leader.replication.throttled.rate', 'log.cleaner.backoff.ms', 'log.cleaner.dedupe.buffer.size', 'log.cleaner.delete.retention.ms', 'log.cleaner.enable', 'log.cleaner.io.buffer.load.factor', 'log.cleaner.io.buffer.size', 'log.cleaner.io.max.bytes.per.second', 'log.cleaner.max.compaction.lag.ms', 'log.cleaner.min.cleanable.ratio', 'log.cleaner.min.compaction.lag.ms', 'log.cleanup.policy', 'log.flush.interval.messages', 'log.flush.interval.ms', 'log.flush.offset.checkpoint.interval.ms', 'log.flush.scheduler.interval.ms', 'log.flush.start.offset.checkpoint.interval.ms', 'log.index.interval.bytes', 'log.index.size.max.bytes', 'log.local.retention.bytes', 'log.local.retention.ms', 'log.message.timestamp.after.max.ms', 'log.message.timestamp.before.max.ms', 'log.message.timestamp.type', 'log.preallocate', 'log.retention.bytes', 'log.retention.check.interval.ms', 'log.retention.hours', 'log.retention.minutes', 'log.retention.ms', 'log.roll.hours', 'log.roll.jitter.hours', 'log.roll.jitter.ms', 'log.roll.ms', 'log.segment.bytes', 'log.segment.delete.delay.ms', 'max.connections', 'max.connections.per.ip', 'max.incremental.fetch.session.cache.slots', 'max.request.partition.size.limit', 'message.max.bytes', 'min.insync.replicas', 'num.partitions', 'offset.metadata.max.bytes', 'offsets.commit.timeout.ms', 'offsets.retention.check.interval.ms', 'offsets.retention.minutes', 'offsets.topic.num.partitions', 'offsets.topic.replication.factor', 'offsets.topic.segment.bytes', 'ottla.connection.max.requests', 'ottla.controlled.shutdown.timeout.ms', 'ottla.disk.free.bytes.min', 'ottla.metrics.group.series.max', 'ottla.partitions.max', 'ottla.topics.max', 'ottla.unreplicated.bytes.max', 'ottla.web.hosts', 'ottla.web.records.enable', 'producer.id.expiration.ms', 'queued.max.request.bytes', 'quota.window.num', 'quota.window.size.seconds', 'replica.alter.log.dirs.io.max.bytes.per.second', 'replica.fetch.backoff.ms', 'replica.fetch.max.bytes', 'replica.fetch.min.bytes', 'replica.fetch.response.max.bytes', 'replica.fetch.wait.max.ms', 'replica.lag.time.max.ms', 'replica.selector.class', 'replica.socket.timeout.ms', 'socket.request.max.bytes', 'unclean.leader.election.enable']))[0] + ': no such config'"
                    - rule: self.all(name, !(name in ['broker.heartbeat.interval.ms', 'broker.session.timeout.ms', 'compression.gzip.level', 'compression.lz4.level', 'compression.zstd.level', 'connections.max.idle.ms', 'default.replication.factor', 'fetch.max.bytes', 'follower.replication.throttled.rate', 'group.consumer.heartbeat.interval.ms', 'group.consumer.max.heartbeat.interval.ms', 'group.consumer.max.session.timeout.ms', 'group.consumer.max.size', 'group.consumer.min.heartbeat.interval.ms', 'group.consumer.min.session.timeout.ms', 'group.consumer.regex.refresh.interval.ms', 'group.consumer.session.timeout.ms', 'group.initial.rebalance.delay.ms', 'group.max.session.timeout.ms', 'group.max.size', 'group.min.session.timeout.ms', 'leader.imbalance.check.interval.seconds', 'leader.replication.throttled.rate', 'log.cleaner.backoff.ms', 'log.cleaner.dedupe.buffer.size', 'log.cleaner.delete.retention.ms', 'log.cleaner.io.buffer.load.factor', 'log.cleaner.io.buffer.size', 'log.cleaner.io.max.bytes.per.second', 'log.cleaner.max.compaction.lag.ms', 'log.cleaner.min.cleanable.ratio', 'log.cleaner.min.compaction.lag.ms', 'log.flush.interval.messages', 'log.flush.interval.ms', 'log.flush.offset.checkpoint.interval.ms', 'log.flush.scheduler.interval.ms', 'log.flush.start.offset.checkpoint.interval.ms', 'log.index.interval.bytes', 'log.index.size.max.bytes', 'log.local.retention.bytes', 'log.local.retention.ms', 'log.message.timestamp.after.max.ms', 'log.message.timestamp.before.max.ms', 'log.retention.bytes', 'log.retention.check.interval.ms', 'log.retention.hours', 'log.retention.minutes', 'log.retention.ms', 'log.roll.hours', 'log.roll.jitter.hours', 'log.roll.jitter.ms', 'log.roll.ms', 'log.segment.bytes', 'log.segment.delete.delay.ms', 'max.connections', 'max.connections.per.ip', 'max.incremental.fetch.session.cache.slots', 'max.request.partition.size.limit', 'message.max.bytes', 'min.insync.replicas', 'num.partitions', 'offset.metadata.max.bytes', 'offsets.commit.timeout.ms', 'offsets.retention.check.interval.ms', 'offsets.retention.minutes', 'offsets.topic.num.partitions', 'offsets.topic.replication.factor', 'offsets.topic.segment.bytes', 'ottla.connection.max.requests', 'ottla.controlled.shutdown.timeout.ms', 'ottla.disk.free.bytes.min', 'ottla.metrics.group.series.max', 'ottla.partitions.max', 'ottla.topics.max', 'ottla.unreplicated.bytes.max', 'producer.id.expiration.ms', 'queued.max.request.bytes', 'quota.window.num', 'quota.window.size.seconds', 'replica.alter.log.dirs.io.max.bytes.per.second', 'replica.fetch.backoff.ms', 'replica.fetch.max.bytes', 'replica.fetch.min.bytes', 'replica.fetch.response.max.bytes', 'replica.fetch.wait.max.ms', 'replica.lag.time.max.ms', 'replica.socket.timeout.ms', 'socket.request.max.bytes']) || self[name].matches('^\\s*[+-]?[0-9.]+([eE][+-]?[0-9]+)?\\s*$'))
                      message: must be a number
                      messageExpression: "self.filter(name, !(!(name in ['broker.heartbeat.interval.ms', 'broker.session.timeout.ms', 'compression.gzip.level', 'compression.lz4.level', 'compression.zstd.level', 'connections.max.idle.ms', 'default.replication.factor', 'fetch.max.bytes', 'follower.replication.throttled.rate', 'group.consumer.heartbeat.interval.ms', 'group.consumer.max.heartbeat.interval.ms', 'group.consumer.max.session.timeout.ms', 'group.consumer.max.size', 'group.consumer.min.heartbeat.interval.ms', 'group.consumer.min.session.timeout.ms', 'group.consumer.regex.refresh.interval.ms', 'group.consumer.session.timeout.ms', 'group.initial.rebalance.delay.ms', 'group.max.session.timeout.ms', 'group.max.size', 'group.min.session.timeout.ms', 'leader.imbalance.check.interval.seconds', 'leader.replication.throttled.rate', 'log.cleaner.backoff.ms', 'log.cleaner.dedupe.buffer.size', 'log.cleaner.delete.retention.ms', 'log.cleaner.io.buffer.load.factor', 'log.cleaner.io.buffer.size', 'log.cleaner.io.max.bytes.per.second', 'log.cleaner.max.compaction.lag.ms', 'log.cleaner.min.cleanable.ratio', 'log.cleaner.min.compaction.lag.ms', 'log.flush.interval.messages', 'log.flush.interval.ms', 'log.flush.offset.checkpoint.interval.ms', 'log.flush.scheduler.interval.ms', 'log.flush.start.offset.checkpoint.interval.ms', 'log.index.interval.bytes', 'log.index.size.max.bytes', 'log.local.retention.bytes', 'log.local.retention.ms', 'log.message.timestamp.after.max.ms', 'log.message.timestamp.before.max.ms', 'log.retention.bytes', 'log.retention.check.interval.ms', 'log.retention.hours', 'log.retention.minutes', 'log.retention.ms', 'log.roll.hours', 'log.roll.jitter.hours', 'log.roll.jitter.ms', 'log.roll.ms', 'log.segment.bytes', 'log.segment.delete.delay.ms', 'max.connections', 'max.connections.per.ip', 'max.incremental.fetch.session.cache.slots', 'max.request.partition.size.limit', 'message.max.bytes', 'min.insync.replicas', 'num.partitions', 'offset.metadata.max.bytes', 'offsets.commit.timeout.ms', 'offsets.retention.check.interval.ms', 'offsets.retention.minutes', 'offsets.topic.num.partitions', 'offsets.topic.replication.factor', 'offsets.topic.segment.bytes', 'ottla.connection.max.requests', 'ottla.controlled.shutdown.timeout.ms', 'ottla.disk.free.bytes.min', 'ottla.metrics.group.series.max', 'ottla.partitions.max', 'ottla.topics.max', 'ottla.unreplicated.bytes.max', 'producer.id.expiration.ms', 'queued.max.request.bytes', 'quota.window.num', 'quota.window.size.seconds', 'replica.alter.log.dirs.io.max.bytes.per.second', 'replica.fetch.backoff.ms', 'replica.fetch.max.bytes', 'replica.fetch.min.bytes', 'replica.fetch.response.max.bytes', 'replica.fetch.wait.max.ms', 'replica.lag.time.max.ms', 'replica.socket.timeout.ms', 'socket.request.max.bytes']) || self[name].matches('^\\\\s*[+-]?[0-9.]+([eE][+-]?[0-9]+)?\\\\s*$')))[0] + ': must be a number'"
                    - rule: self.all(name, !(name in ['auto.create.topics.enable', 'auto.leader.rebalance.enable', 'controlled.shutdown.enable', 'delete.topic.enable', 'log.cleaner.enable', 'log.preallocate', 'ottla.web.records.enable', 'unclean.leader.election.enable']) || self[name].matches('^\\s*([tT][rR][uU][eE]|[fF][aA][lL][sS][eE])\\s*$'))
                      message: must be true or false
                      messageExpression: "self.filter(name, !(!(name in ['auto.create.topics.enable', 'auto.leader.rebalance.enable', 'controlled.shutdown.enable', 'delete.topic.enable', 'log.cleaner.enable', 'log.preallocate', 'ottla.web.records.enable', 'unclean.leader.election.enable']) || self[name].matches('^\\\\s*([tT][rR][uU][eE]|[fF][aA][lL][sS][eE])\\\\s*$')))[0] + ': must be true or false'"
                rack:
                  description: How replicas are spread.
                  type: object
                  required:
                    - topologyKey
                  properties:
                    topologyKey:
                      description: The label of the nodes that tells where they are.
                      type: string
                      minLength: 1
                      maxLength: 317
                resources:
                  description: Of the broker's container, as in a Pod.
                  type: object
                  properties:
                    requests:
                      description: What it gets in any case.
                      type: object
                      maxProperties: 20
                      additionalProperties:
                        x-kubernetes-int-or-string: true
                        maxLength: 32
                    limits:
                      description: What it gets at most.
                      type: object
                      maxProperties: 20
                      additionalProperties:
                        x-kubernetes-int-or-string: true
                        maxLength: 32
                template:
                  description: Merged into the pods of the brokers.
                  type: object
                  properties:
                    metadata:
                      description: Of the pods.
                      type: object
                      properties:
                        labels:
                          description: More labels.
                          type: object
                          maxProperties: 100
                          additionalProperties:
                            type: string
                            maxLength: 10000
                        annotations:
                          description: More annotations.
                          type: object
                          maxProperties: 100
                          additionalProperties:
                            type: string
                            maxLength: 10000
                    spec:
                      description: Part of the spec of a Pod, such as `nodeSelector` or `tolerations`.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                topicNamespaces:
                  description: Other namespaces whose Topics may belong to the cluster.
                  type: array
                  maxItems: 100
                  items:
                    type: object
                    required:
                      - namespace
                      - topicPrefix
                    properties:
                      namespace:
                        description: Where the Topics are.
                        type: string
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        minLength: 1
                        maxLength: 63
                      topicPrefix:
                        description: How the names of its topics begin; no other namespace may use them.
                        type: string
                        pattern: ^[a-zA-Z0-9.-][a-zA-Z0-9._-]*$
                        minLength: 1
                        maxLength: 248
                  x-kubernetes-validations:
                    - rule: self.all(a, self.exists_one(b, a.topicPrefix.startsWith(b.topicPrefix)))
                      message: no prefix may begin with another
                clusterDomain:
                  description: The DNS domain of the Kubernetes cluster, such as cluster.local. With it, brokers advertise fully qualified names, for clients without a pod's DNS search list.
                  type: string
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                  maxLength: 120
                networkPolicy:
                  description: Who can reach the brokers.
                  type: object
                  properties:
                    enabled:
                      description: 'Whether the operator creates a NetworkPolicy. Default: true.'
                      type: boolean
                    kafkaPeers:
                      description: 'Who may reach port 9092, besides brokers and the operator. Unset: every source. Empty: none.'
                      type: array
                      maxItems: 100
                      items:
                        type: object
                        properties:
                          podSelector:
                            description: Pods; in the Cluster's namespace unless namespaceSelector is set.
                            type: object
                            properties:
                              matchLabels:
                                description: Labels that must all match.
                                type: object
                                maxProperties: 100
                                additionalProperties:
                                  type: string
                                  maxLength: 63
                              matchExpressions:
                                description: Requirements that must all hold.
                                type: array
                                maxItems: 100
                                items:
                                  type: object
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      description: The label.
                                      type: string
                                      maxLength: 317
                                    operator:
                                      description: How the label is compared.
                                      type: string
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                    values:
                                      description: For In and NotIn.
                                      type: array
                                      maxItems: 100
                                      items:
                                        type: string
                                        maxLength: 63
                          namespaceSelector:
                            description: Namespaces.
                            type: object
                            properties:
                              matchLabels:
                                description: Labels that must all match.
                                type: object
                                maxProperties: 100
                                additionalProperties:
                                  type: string
                                  maxLength: 63
                              matchExpressions:
                                description: Requirements that must all hold.
                                type: array
                                maxItems: 100
                                items:
                                  type: object
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      description: The label.
                                      type: string
                                      maxLength: 317
                                    operator:
                                      description: How the label is compared.
                                      type: string
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                    values:
                                      description: For In and NotIn.
                                      type: array
                                      maxItems: 100
                                      items:
                                        type: string
                                        maxLength: 63
                          ipBlock:
                            description: An address range.
                            type: object
                            required:
                              - cidr
                            properties:
                              cidr:
                                description: Such as 10.0.0.0/8.
                                type: string
                                minLength: 1
                                maxLength: 49
                              except:
                                description: Ranges to leave out.
                                type: array
                                maxItems: 100
                                items:
                                  type: string
                                  minLength: 1
                                  maxLength: 49
                    httpPeers:
                      description: 'Who may reach port 8080 (metrics and the console), besides brokers. Unset: every source. Empty: none.'
                      type: array
                      maxItems: 100
                      items:
                        type: object
                        properties:
                          podSelector:
                            description: Pods; in the Cluster's namespace unless namespaceSelector is set.
                            type: object
                            properties:
                              matchLabels:
                                description: Labels that must all match.
                                type: object
                                maxProperties: 100
                                additionalProperties:
                                  type: string
                                  maxLength: 63
                              matchExpressions:
                                description: Requirements that must all hold.
                                type: array
                                maxItems: 100
                                items:
                                  type: object
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      description: The label.
                                      type: string
                                      maxLength: 317
                                    operator:
                                      description: How the label is compared.
                                      type: string
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                    values:
                                      description: For In and NotIn.
                                      type: array
                                      maxItems: 100
                                      items:
                                        type: string
                                        maxLength: 63
                          namespaceSelector:
                            description: Namespaces.
                            type: object
                            properties:
                              matchLabels:
                                description: Labels that must all match.
                                type: object
                                maxProperties: 100
                                additionalProperties:
                                  type: string
                                  maxLength: 63
                              matchExpressions:
                                description: Requirements that must all hold.
                                type: array
                                maxItems: 100
                                items:
                                  type: object
                                  required:
                                    - key
                                    - operator
                                  properties:
                                    key:
                                      description: The label.
                                      type: string
                                      maxLength: 317
                                    operator:
                                      description: How the label is compared.
                                      type: string
                                      enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                    values:
                                      description: For In and NotIn.
                                      type: array
                                      maxItems: 100
                                      items:
                                        type: string
                                        maxLength: 63
                          ipBlock:
                            description: An address range.
                            type: object
                            required:
                              - cidr
                            properties:
                              cidr:
                                description: Such as 10.0.0.0/8.
                                type: string
                                minLength: 1
                                maxLength: 49
                              except:
                                description: Ranges to leave out.
                                type: array
                                maxItems: 100
                                items:
                                  type: string
                                  minLength: 1
                                  maxLength: 49
            status:
              description: What the operator has made of it.
              type: object
              properties:
                observedGeneration:
                  description: The metadata.generation that this is about.
                  type: integer
                  format: int64
                conditions:
                  description: What is so at present.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  items:
                    type: object
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                    properties:
                      type:
                        description: What the condition is about.
                        type: string
                      status:
                        description: Whether it is so.
                        type: string
                        enum:
                          - 'True'
                          - 'False'
                          - Unknown
                      reason:
                        description: Why, in one word, for programs.
                        type: string
                      message:
                        description: Why, and what to do.
                        type: string
                      observedGeneration:
                        description: The metadata.generation that this is about.
                        type: integer
                        format: int64
                      lastTransitionTime:
                        description: When `status` last changed.
                        type: string
                brokers:
                  description: Those that exist, ready or not.
                  type: integer
                  format: int64
                readyBrokers:
                  description: Those that serve clients.
                  type: integer
                  format: int64
                selector:
                  description: The labels of the pods.
                  type: string
                version:
                  description: Of Ottla, once all brokers run it.
                  type: string
                clusterId:
                  description: Kafka's id of the cluster.
                  type: string
                listeners:
                  description: Where clients find the cluster.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  items:
                    type: object
                    required:
                      - name
                      - bootstrapServers
                    properties:
                      name:
                        description: Of the listener.
                        type: string
                      bootstrapServers:
                        description: For clients' `bootstrap.servers`.
                        type: string
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$') && size(self.metadata.name) <= 52
              message: the name of a Cluster begins with a letter, has no dots, and at most 52 characters
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.brokers
          statusReplicasPath: .status.brokers
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - name: Brokers
          type: integer
          jsonPath: .spec.brokers
        - name: Ready
          type: integer
          jsonPath: .status.readyBrokers
        - name: Version
          type: string
          jsonPath: .status.version
        - name: Progressing
          type: string
          jsonPath: .status.conditions[?(@.type=="Progressing")].status
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Incident
          type: string
          jsonPath: .status.conditions[?(@.type=="Degraded")].reason
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].message
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
