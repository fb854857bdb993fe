# Generated from crds/schemas by `npm run generate`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: brokers.ottla.dev
  annotations:
    helm.sh/resource-policy: keep
    ottla.dev/definition: dd03aab559362065
spec:
  group: ottla.dev
  scope: Namespaced
  names:
    kind: Broker
    listKind: BrokerList
    plural: brokers
    singular: broker
    shortNames:
      - olb
    categories:
      - ottla
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          description: A broker's registration, created automatically. Use it to cordon or drain the broker.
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
              description: Settings from users and the operator.
              type: object
              required:
                - brokerId
              properties:
                brokerId:
                  description: The broker id, which is the pod ordinal. Immutable.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 2147483647
                cordoned:
                  description: Stops new replicas from being placed on the broker. Existing replicas stay.
                  type: boolean
                drain:
                  description: Moves all replicas to other brokers. The Drained condition reports completion.
                  type: boolean
                config:
                  description: Dynamic configs for this broker, usually set by Kafka admin clients.
                  type: object
                  maxProperties: 200
                  additionalProperties:
                    type: string
                    maxLength: 10000
                  x-kubernetes-validations:
                    - rule: self.all(name, name in ['auto.create.topics.enable', 'auto.leader.rebalance.enable', 'broker.heartbeat.interval.ms', 'broker.rack', 'broker.session.timeout.ms', 'compression.gzip.level', 'compression.lz4.level', 'compression.type', 'compression.zstd.level', 'connections.max.idle.ms', 'connections.max.reauth.ms', 'controlled.shutdown.enable', 'default.replication.factor', 'delete.topic.enable', 'errors.deadletterqueue.auto.create.topics.enable', 'errors.deadletterqueue.topic.name.prefix', 'fetch.max.bytes', 'follower.replication.throttled.rate', 'group.consumer.assignors', 'group.consumer.heartbeat.interval.ms', 'group.consumer.max.heartbeat.interval.ms', 'group.consumer.max.session.timeout.ms', 'group.consumer.max.size', 'group.consumer.migration.policy', 'group.consumer.min.heartbeat.interval.ms', 'group.consumer.min.session.timeout.ms', 'group.consumer.regex.refresh.interval.ms', 'group.consumer.session.timeout.ms', 'group.initial.rebalance.delay.ms', 'group.max.session.timeout.ms', 'group.max.size', 'group.min.session.timeout.ms', 'group.share.delivery.count.limit', 'group.share.heartbeat.interval.ms', 'group.share.max.delivery.count.limit', 'group.share.max.heartbeat.interval.ms', 'group.share.max.partition.max.record.locks', 'group.share.max.record.lock.duration.ms', 'group.share.max.session.timeout.ms', 'group.share.max.share.sessions', 'group.share.max.size', 'group.share.min.delivery.count.limit', 'group.share.min.heartbeat.interval.ms', 'group.share.min.partition.max.record.locks', 'group.share.min.record.lock.duration.ms', 'group.share.min.session.timeout.ms', 'group.share.partition.max.record.locks', 'group.share.record.lock.duration.ms', 'group.share.session.timeout.ms', 'group.streams.assignment.interval.ms', 'group.streams.heartbeat.interval.ms', 'group.streams.initial.rebalance.delay.ms', 'group.streams.max.assignment.interval.ms', 'group.streams.max.heartbeat.interval.ms', 'group.streams.max.session.timeout.ms', 'group.streams.max.size', 'group.streams.max.standby.replicas', 'group.streams.min.assignment.interval.ms', 'group.streams.min.heartbeat.interval.ms', 'group.streams.min.session.timeout.ms', 'group.streams.num.standby.replicas', 'group.streams.session.timeout.ms', 'leader.imbalance.check.interval.seconds', 'leader.replication.throttled.rate', 'log.cleaner.backoff.ms', 'log.cleaner.dedupe.buffer.size', 'log.cleaner.delete.retention.ms', 'log.cleaner.enable', 'log.cleaner.io.buffer.load.factor', 'log.cleaner.io.buffer.size', 'log.cleaner.io.max.bytes.per.second', 'log.cleaner.max.compaction.lag.ms', 'log.cleaner.min.cleanable.ratio', 'log.cleaner.min.compaction.lag.ms', 'log.cleanup.policy', 'log.flush.interval.messages', 'log.flush.interval.ms', 'log.flush.offset.checkpoint.interval.ms', 'log.flush.scheduler.interval.ms', 'log.flush.start.offset.checkpoint.interval.ms', 'log.index.interval.bytes', 'log.index.size.max.bytes', 'log.local.retention.bytes', 'log.local.retention.ms', 'log.message.timestamp.after.max.ms', 'log.message.timestamp.before.max.ms', 'log.message.timestamp.type', 'log.preallocate', 'log.retention.bytes', 'log.retention.check.interval.ms', 'log.retention.hours', 'log.retention.minutes', 'log.retention.ms', 'log.roll.hours', 'log.roll.jitter.hours', 'log.roll.jitter.ms', 'log.roll.ms', 'log.segment.bytes', 'log.segment.delete.delay.ms', 'max.connections', 'max.connections.per.ip', 'max.incremental.fetch.session.cache.slots', 'max.request.partition.size.limit', 'message.max.bytes', 'min.insync.replicas', 'num.partitions', 'offset.metadata.max.bytes', 'offsets.commit.timeout.ms', 'offsets.retention.check.interval.ms', 'offsets.retention.minutes', 'offsets.topic.num.partitions', 'offsets.topic.replication.factor', 'offsets.topic.segment.bytes', 'ottla.backup.enable', 'ottla.backup.refresh.ms', 'ottla.connection.max.requests', 'ottla.controlled.shutdown.timeout.ms', 'ottla.disk.free.bytes.min', 'ottla.features.finalize', 'ottla.journal.bytes', 'ottla.load.report.interval.ms', 'ottla.metrics.group.series.max', 'ottla.metrics.partition.enable', 'ottla.move.bytes.per.second', 'ottla.partitions.max', 'ottla.rebalance.bytes.per.second', 'ottla.remote.backup.interval.ms', 'ottla.remote.delete.delay.ms', 'ottla.remote.upload.interval.ms', 'ottla.resource.backup.max.age.ms', 'ottla.topic.grants.strict', 'ottla.topics.max', 'ottla.transaction.state.bytes.max', 'ottla.unreplicated.bytes.max', 'ottla.web.hosts', 'ottla.web.records.enable', 'producer.id.expiration.ms', 'queued.max.request.bytes', 'quota.window.num', 'quota.window.size.seconds', 'remote.log.manager.copy.max.bytes.per.second', 'remote.log.manager.fetch.max.bytes.per.second', 'remote.log.manager.task.interval.ms', 'replica.alter.log.dirs.io.max.bytes.per.second', 'replica.fetch.backoff.ms', 'replica.fetch.max.bytes', 'replica.fetch.min.bytes', 'replica.fetch.response.max.bytes', 'replica.fetch.wait.max.ms', 'replica.lag.time.max.ms', 'replica.selector.class', 'replica.socket.timeout.ms', 'socket.request.max.bytes', 'transaction.max.timeout.ms', 'transaction.remove.expired.transaction.cleanup.interval.ms', 'transaction.state.log.min.isr', 'transaction.state.log.num.partitions', 'transaction.state.log.replication.factor', 'transaction.state.log.segment.bytes', 'transactional.id.expiration.ms', 'unclean.leader.election.enable'])
                      message: no such config
                      messageExpression: "self.filter(name, !(name in ['auto.create.topics.enable', 'auto.leader.rebalance.enable', 'broker.heartbeat.interval.ms', 'broker.rack', 'broker.session.timeout.ms', 'compression.gzip.level', 'compression.lz4.level', 'compression.type', 'compression.zstd.level', 'connections.max.idle.ms', 'connections.max.reauth.ms', 'controlled.shutdown.enable', 'default.replication.factor', 'delete.topic.enable', 'errors.deadletterqueue.auto.create.topics.enable', 'errors.deadletterqueue.topic.name.prefix', 'fetch.max.bytes', 'follower.replication.throttled.rate', 'group.consumer.assignors', 'group.consumer.heartbeat.interval.ms', 'group.consumer.max.heartbeat.interval.ms', 'group.consumer.max.session.timeout.ms', 'group.consumer.max.size', 'group.consumer.migration.policy', 'group.consumer.min.heartbeat.interval.ms', 'group.consumer.min.session.timeout.ms', 'group.consumer.regex.refresh.interval.ms', 'group.consumer.session.timeout.ms', 'group.initial.rebalance.delay.ms', 'group.max.session.timeout.ms', 'group.max.size', 'group.min.session.timeout.ms', 'group.share.delivery.count.limit', 'group.share.heartbeat.interval.ms', 'group.share.max.delivery.count.limit', 'group.share.max.heartbeat.interval.ms', 'group.share.max.partition.max.record.locks', 'group.share.max.record.lock.duration.ms', 'group.share.max.session.timeout.ms', 'group.share.max.share.sessions', 'group.share.max.size', 'group.share.min.delivery.count.limit', 'group.share.min.heartbeat.interval.ms', 'group.share.min.partition.max.record.locks', 'group.share.min.record.lock.duration.ms', 'group.share.min.session.timeout.ms', 'group.share.partition.max.record.locks', 'group.share.record.lock.duration.ms', 'group.share.session.timeout.ms', 'group.streams.assignment.interval.ms', 'group.streams.heartbeat.interval.ms', 'group.streams.initial.rebalance.delay.ms', 'group.streams.max.assignment.interval.ms', 'group.streams.max.heartbeat.interval.ms', 'group.streams.max.session.timeout.ms', 'group.streams.max.size', 'group.streams.max.standby.replicas', 'group.streams.min.assignment.interval.ms', 'group.streams.min.heartbeat.interval.ms', 'group.streams.min.session.timeout.ms', 'group.streams.num.standby.replicas', 'group.streams.session.timeout.ms', 'leader.imbalance.check.interval.seconds', 'leader.replication.throttled.rate', 'log.cleaner.backoff.ms', 'log.cleaner.dedupe.buffer.size', 'log.cleaner.delete.retention.ms', 'log.cleaner.enable', 'log.cleaner.io.buffer.load.factor', 'log.cleaner.io.buffer.size', 'log.cleaner.io.max.bytes.per.second', 'log.cleaner.max.compaction.lag.ms', 'log.cleaner.min.cleanable.ratio', 'log.cleaner.min.compaction.lag.ms', 'log.cleanup.policy', 'log.flush.interval.messages', 'log.flush.interval.ms', 'log.flush.offset.checkpoint.interval.ms', 'log.flush.scheduler.interval.ms', 'log.flush.start.offset.checkpoint.interval.ms', 'log.index.interval.bytes', 'log.index.size.max.bytes', 'log.local.retention.bytes', 'log.local.retention.ms', 'log.message.timestamp.after.max.ms', 'log.message.timestamp.before.max.ms', 'log.message.timestamp.type', 'log.preallocate', 'log.retention.bytes', 'log.retention.check.interval.ms', 'log.retention.hours', 'log.retention.minutes', 'log.retention.ms', 'log.roll.hours', 'log.roll.jitter.hours', 'log.roll.jitter.ms', 'log.roll.ms', 'log.segment.bytes', 'log.segment.delete.delay.ms', 'max.connections', 'max.connections.per.ip', 'max.incremental.fetch.session.cache.slots', 'max.request.partition.size.limit', 'message.max.bytes', 'min.insync.replicas', 'num.partitions', 'offset.metadata.max.bytes', 'offsets.commit.timeout.ms', 'offsets.retention.check.interval.ms', 'offsets.retention.minutes', 'offsets.topic.num.partitions', 'offsets.topic.replication.factor', 'offsets.topic.segment.bytes', 'ottla.backup.enable', 'ottla.backup.refresh.ms', 'ottla.connection.max.requests', 'ottla.controlled.shutdown.timeout.ms', 'ottla.disk.free.bytes.min', 'ottla.features.finalize', 'ottla.journal.bytes', 'ottla.load.report.interval.ms', 'ottla.metrics.group.series.max', 'ottla.metrics.partition.enable', 'ottla.move.bytes.per.second', 'ottla.partitions.max', 'ottla.rebalance.bytes.per.second', 'ottla.remote.backup.interval.ms', 'ottla.remote.delete.delay.ms', 'ottla.remote.upload.interval.ms', 'ottla.resource.backup.max.age.ms', 'ottla.topic.grants.strict', 'ottla.topics.max', 'ottla.transaction.state.bytes.max', 'ottla.unreplicated.bytes.max', 'ottla.web.hosts', 'ottla.web.records.enable', 'producer.id.expiration.ms', 'queued.max.request.bytes', 'quota.window.num', 'quota.window.size.seconds', 'remote.log.manager.copy.max.bytes.per.second', 'remote.log.manager.fetch.max.bytes.per.second', 'remote.log.manager.task.interval.ms', 'replica.alter.log.dirs.io.max.bytes.per.second', 'replica.fetch.backoff.ms', 'replica.fetch.max.bytes', 'replica.fetch.min.bytes', 'replica.fetch.response.max.bytes', 'replica.fetch.wait.max.ms', 'replica.lag.time.max.ms', 'replica.selector.class', 'replica.socket.timeout.ms', 'socket.request.max.bytes', 'transaction.max.timeout.ms', 'transaction.remove.expired.transaction.cleanup.interval.ms', 'transaction.state.log.min.isr', 'transaction.state.log.num.partitions', 'transaction.state.log.replication.factor', 'transaction.state.log.segment.bytes', 'transactional.id.expiration.ms', 'unclean.leader.election.enable']))[0] + ': no such config'"
                    - rule: self.all(name, !(name in ['broker.heartbeat.interval.ms', 'broker.session.timeout.ms', 'compression.gzip.level', 'compression.lz4.level', 'compression.zstd.level', 'connections.max.idle.ms', 'connections.max.reauth.ms', 'default.replication.factor', 'fetch.max.bytes', 'follower.replication.throttled.rate', 'group.consumer.heartbeat.interval.ms', 'group.consumer.max.heartbeat.interval.ms', 'group.consumer.max.session.timeout.ms', 'group.consumer.max.size', 'group.consumer.min.heartbeat.interval.ms', 'group.consumer.min.session.timeout.ms', 'group.consumer.regex.refresh.interval.ms', 'group.consumer.session.timeout.ms', 'group.initial.rebalance.delay.ms', 'group.max.session.timeout.ms', 'group.max.size', 'group.min.session.timeout.ms', 'group.share.delivery.count.limit', 'group.share.heartbeat.interval.ms', 'group.share.max.delivery.count.limit', 'group.share.max.heartbeat.interval.ms', 'group.share.max.partition.max.record.locks', 'group.share.max.record.lock.duration.ms', 'group.share.max.session.timeout.ms', 'group.share.max.share.sessions', 'group.share.max.size', 'group.share.min.delivery.count.limit', 'group.share.min.heartbeat.interval.ms', 'group.share.min.partition.max.record.locks', 'group.share.min.record.lock.duration.ms', 'group.share.min.session.timeout.ms', 'group.share.partition.max.record.locks', 'group.share.record.lock.duration.ms', 'group.share.session.timeout.ms', 'group.streams.assignment.interval.ms', 'group.streams.heartbeat.interval.ms', 'group.streams.initial.rebalance.delay.ms', 'group.streams.max.assignment.interval.ms', 'group.streams.max.heartbeat.interval.ms', 'group.streams.max.session.timeout.ms', 'group.streams.max.size', 'group.streams.max.standby.replicas', 'group.streams.min.assignment.interval.ms', 'group.streams.min.heartbeat.interval.ms', 'group.streams.min.session.timeout.ms', 'group.streams.num.standby.replicas', 'group.streams.session.timeout.ms', 'leader.imbalance.check.interval.seconds', 'leader.replication.throttled.rate', 'log.cleaner.backoff.ms', 'log.cleaner.dedupe.buffer.size', 'log.cleaner.delete.retention.ms', 'log.cleaner.io.buffer.load.factor', 'log.cleaner.io.buffer.size', 'log.cleaner.io.max.bytes.per.second', 'log.cleaner.max.compaction.lag.ms', 'log.cleaner.min.cleanable.ratio', 'log.cleaner.min.compaction.lag.ms', 'log.flush.interval.messages', 'log.flush.interval.ms', 'log.flush.offset.checkpoint.interval.ms', 'log.flush.scheduler.interval.ms', 'log.flush.start.offset.checkpoint.interval.ms', 'log.index.interval.bytes', 'log.index.size.max.bytes', 'log.local.retention.bytes', 'log.local.retention.ms', 'log.message.timestamp.after.max.ms', 'log.message.timestamp.before.max.ms', 'log.retention.bytes', 'log.retention.check.interval.ms', 'log.retention.hours', 'log.retention.minutes', 'log.retention.ms', 'log.roll.hours', 'log.roll.jitter.hours', 'log.roll.jitter.ms', 'log.roll.ms', 'log.segment.bytes', 'log.segment.delete.delay.ms', 'max.connections', 'max.connections.per.ip', 'max.incremental.fetch.session.cache.slots', 'max.request.partition.size.limit', 'message.max.bytes', 'min.insync.replicas', 'num.partitions', 'offset.metadata.max.bytes', 'offsets.commit.timeout.ms', 'offsets.retention.check.interval.ms', 'offsets.retention.minutes', 'offsets.topic.num.partitions', 'offsets.topic.replication.factor', 'offsets.topic.segment.bytes', 'ottla.backup.refresh.ms', 'ottla.connection.max.requests', 'ottla.controlled.shutdown.timeout.ms', 'ottla.disk.free.bytes.min', 'ottla.journal.bytes', 'ottla.load.report.interval.ms', 'ottla.metrics.group.series.max', 'ottla.move.bytes.per.second', 'ottla.partitions.max', 'ottla.rebalance.bytes.per.second', 'ottla.remote.backup.interval.ms', 'ottla.remote.delete.delay.ms', 'ottla.remote.upload.interval.ms', 'ottla.resource.backup.max.age.ms', 'ottla.topics.max', 'ottla.transaction.state.bytes.max', 'ottla.unreplicated.bytes.max', 'producer.id.expiration.ms', 'queued.max.request.bytes', 'quota.window.num', 'quota.window.size.seconds', 'remote.log.manager.copy.max.bytes.per.second', 'remote.log.manager.fetch.max.bytes.per.second', 'remote.log.manager.task.interval.ms', 'replica.alter.log.dirs.io.max.bytes.per.second', 'replica.fetch.backoff.ms', 'replica.fetch.max.bytes', 'replica.fetch.min.bytes', 'replica.fetch.response.max.bytes', 'replica.fetch.wait.max.ms', 'replica.lag.time.max.ms', 'replica.socket.timeout.ms', 'socket.request.max.bytes', 'transaction.max.timeout.ms', 'transaction.remove.expired.transaction.cleanup.interval.ms', 'transaction.state.log.min.isr', 'transaction.state.log.num.partitions', 'transaction.state.log.replication.factor', 'transaction.state.log.segment.bytes', 'transactional.id.expiration.ms']) || self[name].matches('^\\s*[+-]?[0-9.]+([eE][+-]?[0-9]+)?\\s*$'))
                      message: must be a number
                      messageExpression: "self.filter(name, !(!(name in ['broker.heartbeat.interval.ms', 'broker.session.timeout.ms', 'compression.gzip.level', 'compression.lz4.level', 'compression.zstd.level', 'connections.max.idle.ms', 'connections.max.reauth.ms', 'default.replication.factor', 'fetch.max.bytes', 'follower.replication.throttled.rate', 'group.consumer.heartbeat.interval.ms', 'group.consumer.max.heartbeat.interval.ms', 'group.consumer.max.session.timeout.ms', 'group.consumer.max.size', 'group.consumer.min.heartbeat.interval.ms', 'group.consumer.min.session.timeout.ms', 'group.consumer.regex.refresh.interval.ms', 'group.consumer.session.timeout.ms', 'group.initial.rebalance.delay.ms', 'group.max.session.timeout.ms', 'group.max.size', 'group.min.session.timeout.ms', 'group.share.delivery.count.limit', 'group.share.heartbeat.interval.ms', 'group.share.max.delivery.count.limit', 'group.share.max.heartbeat.interval.ms', 'group.share.max.partition.max.record.locks', 'group.share.max.record.lock.duration.ms', 'group.share.max.session.timeout.ms', 'group.share.max.share.sessions', 'group.share.max.size', 'group.share.min.delivery.count.limit', 'group.share.min.heartbeat.interval.ms', 'group.share.min.partition.max.record.locks', 'group.share.min.record.lock.duration.ms', 'group.share.min.session.timeout.ms', 'group.share.partition.max.record.locks', 'group.share.record.lock.duration.ms', 'group.share.session.timeout.ms', 'group.streams.assignment.interval.ms', 'group.streams.heartbeat.interval.ms', 'group.streams.initial.rebalance.delay.ms', 'group.streams.max.assignment.interval.ms', 'group.streams.max.heartbeat.interval.ms', 'group.streams.max.session.timeout.ms', 'group.streams.max.size', 'group.streams.max.standby.replicas', 'group.streams.min.assignment.interval.ms', 'group.streams.min.heartbeat.interval.ms', 'group.streams.min.session.timeout.ms', 'group.streams.num.standby.replicas', 'group.streams.session.timeout.ms', 'leader.imbalance.check.interval.seconds', 'leader.replication.throttled.rate', 'log.cleaner.backoff.ms', 'log.cleaner.dedupe.buffer.size', 'log.cleaner.delete.retention.ms', 'log.cleaner.io.buffer.load.factor', 'log.cleaner.io.buffer.size', 'log.cleaner.io.max.bytes.per.second', 'log.cleaner.max.compaction.lag.ms', 'log.cleaner.min.cleanable.ratio', 'log.cleaner.min.compaction.lag.ms', 'log.flush.interval.messages', 'log.flush.interval.ms', 'log.flush.offset.checkpoint.interval.ms', 'log.flush.scheduler.interval.ms', 'log.flush.start.offset.checkpoint.interval.ms', 'log.index.interval.bytes', 'log.index.size.max.bytes', 'log.local.retention.bytes', 'log.local.retention.ms', 'log.message.timestamp.after.max.ms', 'log.message.timestamp.before.max.ms', 'log.retention.bytes', 'log.retention.check.interval.ms', 'log.retention.hours', 'log.retention.minutes', 'log.retention.ms', 'log.roll.hours', 'log.roll.jitter.hours', 'log.roll.jitter.ms', 'log.roll.ms', 'log.segment.bytes', 'log.segment.delete.delay.ms', 'max.connections', 'max.connections.per.ip', 'max.incremental.fetch.session.cache.slots', 'max.request.partition.size.limit', 'message.max.bytes', 'min.insync.replicas', 'num.partitions', 'offset.metadata.max.bytes', 'offsets.commit.timeout.ms', 'offsets.retention.check.interval.ms', 'offsets.retention.minutes', 'offsets.topic.num.partitions', 'offsets.topic.replication.factor', 'offsets.topic.segment.bytes', 'ottla.backup.refresh.ms', 'ottla.connection.max.requests', 'ottla.controlled.shutdown.timeout.ms', 'ottla.disk.free.bytes.min', 'ottla.journal.bytes', 'ottla.load.report.interval.ms', 'ottla.metrics.group.series.max', 'ottla.move.bytes.per.second', 'ottla.partitions.max', 'ottla.rebalance.bytes.per.second', 'ottla.remote.backup.interval.ms', 'ottla.remote.delete.delay.ms', 'ottla.remote.upload.interval.ms', 'ottla.resource.backup.max.age.ms', 'ottla.topics.max', 'ottla.transaction.state.bytes.max', 'ottla.unreplicated.bytes.max', 'producer.id.expiration.ms', 'queued.max.request.bytes', 'quota.window.num', 'quota.window.size.seconds', 'remote.log.manager.copy.max.bytes.per.second', 'remote.log.manager.fetch.max.bytes.per.second', 'remote.log.manager.task.interval.ms', 'replica.alter.log.dirs.io.max.bytes.per.second', 'replica.fetch.backoff.ms', 'replica.fetch.max.bytes', 'replica.fetch.min.bytes', 'replica.fetch.response.max.bytes', 'replica.fetch.wait.max.ms', 'replica.lag.time.max.ms', 'replica.socket.timeout.ms', 'socket.request.max.bytes', 'transaction.max.timeout.ms', 'transaction.remove.expired.transaction.cleanup.interval.ms', 'transaction.state.log.min.isr', 'transaction.state.log.num.partitions', 'transaction.state.log.replication.factor', 'transaction.state.log.segment.bytes', 'transactional.id.expiration.ms']) || self[name].matches('^\\\\s*[+-]?[0-9.]+([eE][+-]?[0-9]+)?\\\\s*$')))[0] + ': must be a number'"
                    - rule: self.all(name, !(name in ['auto.create.topics.enable', 'auto.leader.rebalance.enable', 'controlled.shutdown.enable', 'delete.topic.enable', 'errors.deadletterqueue.auto.create.topics.enable', 'log.cleaner.enable', 'log.preallocate', 'ottla.backup.enable', 'ottla.features.finalize', 'ottla.metrics.partition.enable', 'ottla.topic.grants.strict', 'ottla.web.records.enable', 'unclean.leader.election.enable']) || self[name].matches('^\\s*([tT][rR][uU][eE]|[fF][aA][lL][sS][eE])\\s*$'))
                      message: must be true or false
                      messageExpression: "self.filter(name, !(!(name in ['auto.create.topics.enable', 'auto.leader.rebalance.enable', 'controlled.shutdown.enable', 'delete.topic.enable', 'errors.deadletterqueue.auto.create.topics.enable', 'log.cleaner.enable', 'log.preallocate', 'ottla.backup.enable', 'ottla.features.finalize', 'ottla.metrics.partition.enable', 'ottla.topic.grants.strict', 'ottla.web.records.enable', 'unclean.leader.election.enable']) || self[name].matches('^\\\\s*([tT][rR][uU][eE]|[fF][aA][lL][sS][eE])\\\\s*$')))[0] + ': must be true or false'"
                directoryId:
                  description: "Written by the operator: the id of the broker's volume."
                  type: string
                  maxLength: 253
                rack:
                  description: 'Written by the operator: the zone of the node.'
                  type: string
                  maxLength: 253
                endpoints:
                  description: 'Written by the operator: the advertised address of each external listener.'
                  type: object
                  maxProperties: 64
                  additionalProperties:
                    type: object
                    required:
                      - host
                      - port
                    properties:
                      host:
                        type: string
                        minLength: 1
                        maxLength: 253
                      port:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 65535
              x-kubernetes-validations:
                - rule: has(self.brokerId) == has(oldSelf.brokerId) && (!has(self.brokerId) || self.brokerId == oldSelf.brokerId)
                  message: brokerId is immutable
            status:
              description: State reported by the broker and the operator.
              type: object
              properties:
                incarnation:
                  description: A unique id for each start of the process.
                  type: string
                podUid:
                  description: The UID of the broker's pod.
                  type: string
                startedAt:
                  description: When the process started.
                  type: string
                node:
                  description: The node of the broker's pod. Replicas are spread over nodes.
                  type: string
                directoryId:
                  description: The directory id found on the volume.
                  type: string
                cleanShutdownEpoch:
                  description: The broker epoch of the last clean shutdown.
                  type: integer
                  format: int64
                endpoints:
                  description: The advertised address of each listener.
                  type: object
                  maxProperties: 64
                  additionalProperties:
                    type: object
                    required:
                      - host
                      - port
                    properties:
                      host:
                        type: string
                        minLength: 1
                        maxLength: 253
                      port:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 65535
                rack:
                  description: The value of broker.rack.
                  type: string
                version:
                  description: The Ottla version.
                  type: string
                topicSpecVersion:
                  description: 'The revision of the Topic spec that the broker can read. Default: 1.'
                  type: integer
                  format: int64
                features:
                  description: Feature levels, such as transaction.version.
                  type: object
                  required:
                    - supported
                    - onVolume
                  properties:
                    supported:
                      description: The highest levels that the broker supports.
                      type: object
                      maxProperties: 64
                      additionalProperties:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 32767
                    onVolume:
                      description: The finalized levels on its volume when it started.
                      type: object
                      maxProperties: 64
                      additionalProperties:
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 32767
                tieredStorage:
                  description: Present if the broker is configured for tiered storage.
                  type: object
                  properties:
                    hasWritten:
                      description: Whether this process has written to the bucket.
                      type: boolean
                    problem:
                      description: The oldest unresolved failure.
                      type: object
                      required:
                        - reason
                        - message
                      properties:
                        reason:
                          description: Its kind, such as AccessDenied.
                          type: string
                        message:
                          description: What failed.
                          type: string
                flush:
                  description: The progress of `ottla bucket flush`.
                  type: object
                  properties:
                    id:
                      description: The request.
                      type: string
                    hasMetadata:
                      description: Whether this broker has saved the metadata.
                      type: boolean
                    partitions:
                      description: How many partitions it has flushed.
                      type: integer
                      format: int64
                    digest:
                      description: A hash of those partitions and their leader epochs.
                      type: string
                    blockers:
                      description: The first few failures.
                      type: array
                      items:
                        type: string
                mirrors:
                  description: The progress of each Mirror on this broker. Read the status of the Mirror instead.
                  type: object
                  x-kubernetes-map-type: atomic
                  additionalProperties:
                    type: object
                    required:
                      - topics
                    properties:
                      revision:
                        description: The UID and generation of the Mirror.
                        type: string
                      topics:
                        description: The copies that the broker leads, by topic.
                        type: object
                        additionalProperties:
                          type: object
                          required:
                            - partitions
                            - quietPartitions
                          properties:
                            partitions:
                              description: The partitions that it leads.
                              type: integer
                              format: int64
                            lag:
                              description: The offsets that the copy is behind the source. Absent if unknown.
                              type: integer
                              format: int64
                            caughtUpAt:
                              description: When the copy last had all of the source's records.
                              type: string
                            idleSeconds:
                              description: For how long the copy has equalled the source, with no open transaction; at most 3600.
                              type: integer
                              format: int64
                            openTransaction:
                              description: One of the transactions that are open on the source.
                              type: object
                              required:
                                - partition
                                - producerId
                                - firstOffset
                              properties:
                                partition:
                                  description: Its partition.
                                  type: integer
                                  format: int64
                                producerId:
                                  description: Its producer id on the source.
                                  type: integer
                                  format: int64
                                firstOffset:
                                  description: Where it starts.
                                  type: integer
                                  format: int64
                            openTransactions:
                              description: The open transactions, counted in each partition.
                              type: integer
                              format: int64
                            transactions:
                              description: Up to 5 of them.
                              type: array
                              items:
                                type: object
                                required:
                                  - partition
                                  - producerId
                                  - firstOffset
                                properties:
                                  partition:
                                    description: Its partition.
                                    type: integer
                                    format: int64
                                  producerId:
                                    description: Its producer id on the source.
                                    type: integer
                                    format: int64
                                  firstOffset:
                                    description: Where it starts.
                                    type: integer
                                    format: int64
                            lostOffsets:
                              description: The offsets that the source deleted before they were copied, while it has led.
                              type: integer
                              format: int64
                            quietPartitions:
                              description: Those that are ready for a planned promotion.
                              type: integer
                              format: int64
                            problem:
                              description: What keeps one from being copied.
                              type: object
                              required:
                                - reason
                                - message
                              properties:
                                reason:
                                  description: Its kind, such as AuthenticationFailed.
                                  type: string
                                message:
                                  description: What failed. Empty if many topics have a problem.
                                  type: string
                      discovery:
                        description: From the broker that creates the Topics.
                        type: object
                        required:
                          - problems
                        properties:
                          revision:
                            description: The revision of the last complete pass.
                            type: string
                          problem:
                            description: What failed in the last pass.
                            type: object
                            required:
                              - reason
                              - message
                            properties:
                              reason:
                                description: Its kind, such as AuthenticationFailed.
                                type: string
                              message:
                                description: What failed. Empty if many topics have a problem.
                                type: string
                          problems:
                            description: By topic.
                            type: object
                            additionalProperties:
                              type: object
                              required:
                                - reason
                                - message
                              properties:
                                reason:
                                  description: Its kind, such as AuthenticationFailed.
                                  type: string
                                message:
                                  description: What failed. Empty if many topics have a problem.
                                  type: string
                          configs:
                            description: "For `ottla mirror promote --dry-run`: how the configs of the unpromoted copies differ from the source's."
                            type: array
                            items:
                              type: object
                              required:
                                - topics
                                - differences
                              properties:
                                topics:
                                  description: Topics that have the same differences.
                                  type: array
                                  items:
                                    type: string
                                differences:
                                  description: By name.
                                  type: array
                                  items:
                                    type: object
                                    required:
                                      - name
                                    properties:
                                      name:
                                        description: A topic config, or `replicas`.
                                        type: string
                                      source:
                                        description: Its value on the source. Absent if that is not valid here.
                                        type: string
                                      copy:
                                        description: Its value here. Absent if there is no such config.
                                        type: string
                      offsets:
                        description: The copy of the groups that the broker coordinates.
                        type: object
                        required:
                          - partitions
                          - promotedTopicIds
                          - groups
                          - skippedGroups
                          - skippedGroupNames
                        properties:
                          partitions:
                            description: Its partitions of `__consumer_offsets`.
                            type: array
                            items:
                              type: integer
                              format: int64
                          promotedTopicIds:
                            description: Promoted topics whose final offsets are copied.
                            type: array
                            items:
                              type: string
                          groups:
                            description: The groups whose offsets are copied.
                            type: integer
                            format: int64
                          skippedGroups:
                            description: The groups that are left alone because they have members or commits here.
                            type: integer
                            format: int64
                          skippedGroupNames:
                            description: Some of those.
                            type: array
                            items:
                              type: string
                          copiedAt:
                            description: The offsets of every group are at least this fresh.
                            type: string
                          settledGroups:
                            description: "For `ottla mirror wait`: the groups that already had the source's offsets at each coordinator's last copy."
                            type: array
                            items:
                              type: object
                              required:
                                - copiedAt
                                - names
                              properties:
                                copiedAt:
                                  description: When that copy began.
                                  type: string
                                names:
                                  description: Their ids.
                                  type: array
                                  items:
                                    type: string
                          problem:
                            description: What keeps offsets from being copied.
                            type: object
                            required:
                              - reason
                              - message
                            properties:
                              reason:
                                description: Its kind, such as AuthenticationFailed.
                                type: string
                              message:
                                description: What failed. Empty if many topics have a problem.
                                type: string
                shuttingDown:
                  description: The incarnation that requested a controlled shutdown.
                  type: string
                offline:
                  description: Partitions that the broker cannot serve.
                  type: array
                  x-kubernetes-list-type: atomic
                  items:
                    type: string
                logEnds:
                  description: Log end offsets, reported for leader elections.
                  type: object
                  required:
                    - brokerEpoch
                    - partitions
                  properties:
                    brokerEpoch:
                      type: integer
                      format: int64
                    partitions:
                      description: Keyed by topic and partition.
                      type: object
                      x-kubernetes-map-type: atomic
                      additionalProperties:
                        type: object
                        required:
                          - topicId
                          - leaderEpoch
                          - lastEpoch
                          - endOffset
                          - highWatermark
                        properties:
                          topicId:
                            type: string
                          leaderEpoch:
                            type: integer
                            format: int64
                          lastEpoch:
                            type: integer
                            format: int64
                          endOffset:
                            type: integer
                            format: int64
                          highWatermark:
                            type: integer
                            format: int64
                          epochs:
                            description: The last leader epochs with records.
                            type: array
                            items:
                              type: object
                              required:
                                - epoch
                                - startOffset
                              properties:
                                epoch:
                                  type: integer
                                  format: int64
                                startOffset:
                                  type: integer
                                  format: int64
                          logStartOffset:
                            description: The first offset of the log.
                            type: integer
                            format: int64
                          missing:
                            description: Offsets whose segment files are gone.
                            type: object
                            required:
                              - startOffset
                              - endOffset
                            properties:
                              startOffset:
                                type: integer
                                format: int64
                              endOffset:
                                type: integer
                                format: int64
                          isRegressed:
                            description: Whether the replica's leader is missing acknowledged records.
                            type: boolean
                          manifestEpoch:
                            description: A later leader epoch that has written to tiered storage.
                            type: integer
                            format: int64
                lost:
                  description: Partitions that lost flushed data from the volume.
                  type: object
                  required:
                    - tails
                    - logs
                  properties:
                    tails:
                      description: Partitions that lost the end of their log.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        type: string
                    logs:
                      description: Partitions that lost their whole log.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        type: string
                highestProducerId:
                  description: The highest producer id in the broker's logs.
                  type: integer
                  format: int64
                storage:
                  description: Data on the volume that is deleted, or that no Topic owns.
                  type: object
                  required:
                    - deletedTopicIds
                    - stray
                    - strayCount
                    - strayBytes
                    - retainedTopics
                  properties:
                    deletedTopicIds:
                      description: The current deletion records that the broker has carried out.
                      type: array
                      x-kubernetes-list-type: atomic
                      maxItems: 2000
                      items:
                        type: string
                    stray:
                      description: Partition directories that no PartitionSlice refers to, by topic; the first 500.
                      type: array
                      x-kubernetes-list-type: atomic
                      maxItems: 500
                      items:
                        type: object
                        required:
                          - id
                          - topicName
                          - isSetAside
                          - partitions
                          - bytes
                        properties:
                          id:
                            description: Put it in the Broker's `ottla.dev/delete-stray` annotation to erase these directories.
                            type: string
                          topicName:
                            description: The topic name.
                            type: string
                          topicId:
                            description: The topic id, if it is readable.
                            type: string
                          isSetAside:
                            description: Whether the directories were renamed to `*-stray`.
                            type: boolean
                          partitions:
                            description: The number of directories.
                            type: integer
                            format: int64
                          bytes:
                            description: Their size.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                    strayCount:
                      description: The number of stray items, listed or not.
                      type: integer
                      format: int64
                    strayBytes:
                      description: The size of all stray data.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    retainedTopics:
                      description: Topics that are still served but have no Topic; the first 100.
                      type: array
                      x-kubernetes-list-type: atomic
                      maxItems: 100
                      items:
                        type: string
                security:
                  description: The TLS state of a secured broker.
                  type: object
                  required:
                    - certificates
                    - trustedCas
                    - isReplicationExclusive
                  properties:
                    certificates:
                      description: The SHA-256 fingerprint of each listener's certificate.
                      type: object
                      x-kubernetes-map-type: atomic
                      additionalProperties:
                        type: string
                    trustedCas:
                      description: The fingerprints of the trusted cluster and clients CAs.
                      type: array
                      x-kubernetes-list-type: atomic
                      items:
                        type: string
                    isReplicationExclusive:
                      description: Whether only the replication listener accepts broker-to-broker requests.
                      type: boolean
                acknowledged:
                  description: The registration that the operator has accepted.
                  type: object
                  required:
                    - incarnation
                    - brokerEpoch
                  properties:
                    incarnation:
                      type: string
                    brokerEpoch:
                      type: integer
                      format: int64
                conditions:
                  description: Standard Kubernetes conditions.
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
                        description: The condition type.
                        type: string
                      status:
                        description: Whether the condition holds.
                        type: string
                        enum:
                          - 'True'
                          - 'False'
                          - Unknown
                      reason:
                        description: A machine-readable reason.
                        type: string
                      message:
                        description: The cause, and how to fix it.
                        type: string
                      observedGeneration:
                        description: The metadata.generation that this condition reflects.
                        type: integer
                        format: int64
                      lastTransitionTime:
                        description: When `status` last changed.
                        type: string
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^broker-(0|[1-9][0-9]*)$') && int(self.metadata.name.substring(7)) == self.spec.brokerId
              message: metadata.name must be broker- and the brokerId
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Fenced
          type: string
          jsonPath: .status.conditions[?(@.type=="Fenced")].status
        - name: Cordoned
          type: boolean
          jsonPath: .spec.cordoned
        - name: Drained
          type: string
          jsonPath: .status.conditions[?(@.type=="Drained")].status
        - name: Rack
          type: string
          jsonPath: .spec.rack
        - name: Node
          type: string
          jsonPath: .status.node
          priority: 1
        - name: Version
          type: string
          jsonPath: .status.version
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].message
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
