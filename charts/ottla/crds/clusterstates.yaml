# Generated from crds/schemas by `npm run generate`.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusterstates.ottla.dev
  annotations:
    helm.sh/resource-policy: keep
    ottla.dev/definition: 4811dc88c5ff398e
spec:
  group: ottla.dev
  scope: Namespaced
  names:
    kind: ClusterState
    listKind: ClusterStateList
    plural: clusterstates
    singular: clusterstate
    categories:
      - ottla
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          description: State shared by all brokers of a cluster. Do not delete it, and edit it only to request a recovery.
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
              description: Written by brokers and operator.
              type: object
              required:
                - clusterId
                - brokers
                - config
                - nextProducerId
              properties:
                clusterId:
                  description: The Kafka cluster id. Only a recovery changes it.
                  type: string
                  minLength: 1
                  maxLength: 253
                brokers:
                  description: The current target number of brokers.
                  type: integer
                  format: int64
                  minimum: 1
                  maximum: 2147483647
                config:
                  description: Cluster-wide dynamic broker configs, set by Kafka admin clients.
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
                features:
                  description: Finalized feature levels. Brokers without them are refused.
                  type: object
                  maxProperties: 64
                  additionalProperties:
                    type: integer
                    format: int64
                    minimum: 0
                    maximum: 32767
                security:
                  description: The security level reached. A weaker Cluster spec is refused.
                  type: object
                  required:
                    - plaintext
                    - authorization
                  properties:
                    plaintext:
                      description: Whether plaintext listeners are allowed.
                      type: string
                      enum:
                        - Enabled
                        - Disabled
                    authorization:
                      description: The authorization mode.
                      type: string
                      enum:
                        - Disabled
                        - Audit
                        - Enforce
                    caGeneration:
                      description: The generation of the newest CAs.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 2147483647
                deletions:
                  description: 'Written by the operator: deleted topics that not every broker has erased yet.'
                  type: object
                  required:
                    - stateUid
                    - topics
                  properties:
                    stateUid:
                      description: The uid of this object. Records restored under another uid are ignored.
                      type: string
                      maxLength: 253
                    topics:
                      description: Topic names by topic id.
                      type: object
                      x-kubernetes-map-type: atomic
                      maxProperties: 2000
                      additionalProperties:
                        type: string
                        maxLength: 249
                    tiered:
                      description: The ids of those that may have records in tiered storage.
                      type: array
                      x-kubernetes-list-type: atomic
                      maxItems: 2000
                      items:
                        type: string
                nextProducerId:
                  description: The first producer id not yet allocated to a broker.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                recovery:
                  description: Present while the metadata is rebuilt from the volumes. Set it to `{}` to request that; all brokers restart.
                  type: object
                  properties:
                    id:
                      description: Assigned by the operator.
                      type: string
                      maxLength: 253
                    waitingFor:
                      description: The volumes that are still missing.
                      type: string
                      maxLength: 4096
                    brokers:
                      description: The number of brokers that the reported volumes name.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 2147483647
                lastRecoveryId:
                  description: The last recovery that completed.
                  type: string
                  maxLength: 253
                restoreFrom:
                  description: The Cluster's `spec.tieredStorage.restoreFrom`.
                  type: string
                  maxLength: 253
                drillFrom:
                  description: The Cluster's `spec.tieredStorage.drillFrom`.
                  type: string
                  maxLength: 253
                ownership:
                  description: 'Written by a recovery: the identity under which the cluster writes to its bucket.'
                  type: object
                  required:
                    - id
                  properties:
                    id:
                      description: Without it, the uid of this object.
                      type: string
                      maxLength: 253
                    replaces:
                      description: The owner from which a restore took over; `nobody` in a drill.
                      type: string
                      maxLength: 253
              x-kubernetes-validations:
                - rule: self.clusterId == oldSelf.clusterId || has(oldSelf.recovery)
                  message: clusterId is immutable
                - rule: self.nextProducerId >= oldSelf.nextProducerId
                  message: nextProducerId can only grow
      additionalPrinterColumns:
        - name: Cluster ID
          type: string
          jsonPath: .spec.clusterId
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
