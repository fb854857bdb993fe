import {
  atLeast,
  between,
  closestName,
  listOf,
  oneOf,
  ConfigError,
  parseConfig,
  type ConfigDef,
  type ConfigTypes,
  type ParsedConfig,
} from './config-def.ts'
import { BALANCING_BROKER_CONFIGS } from './balancing-configs.ts'
import { SHARE_BROKER_CONFIGS } from './share-configs.ts'
import { STREAMS_BROKER_CONFIGS } from './streams-configs.ts'
import { isTopicConfigName, TOPIC_CONFIGS, topicConfigDef } from './topic-configs.ts'
import { UNSUPPORTED_NAMES, unsupportedConfig } from './unsupported-configs.ts'

/**
 * The broker configs that Ottla honours: Kafka's names, types and bounds, and a few limits of its own that begin with
 * `ottla.`. Kafka's other keys are in `unsupported-configs.ts`.
 *
 * Defaults that differ from Kafka's: `broker.session.timeout.ms` is 6 s (failovers begin sooner),
 * `leader.imbalance.check.interval.seconds` is 15 (a look costs little, and moves are held back by other limits),
 * `log.flush.interval.messages` is 1 (an append counts once it is fsynced), the
 * recovery point is checkpointed every 5 s (what follows it is read again at a start), `queued.max.request.bytes` is
 * bounded, `log.cleaner.dedupe.buffer.size` is half as large.
 */
export interface BrokerConfigDef extends ConfigDef {
  /** May it change while the broker runs? */
  readonly update: 'read-only' | 'cluster-wide'
  /** The controllers decide by it too, so that one broker alone can't have another value while it runs. */
  readonly isOfWholeCluster?: true
  /**
   * Marks an access control, and gives its most restrictive value. A static value locks such a config against Kafka clients.
   * An override that is already stored then applies only if it has this value, so that locking never undoes it.
   */
  readonly restrictiveValue?: string
  /** The default of a cluster that has a broker to spare, where it is another one. */
  readonly replicatedDefault?: string
  /** The default is at most this part of the broker's memory limit. */
  readonly memoryShare?: number
}

/** From so many brokers on, one may fail without anybody noticing. */
const REPLICATED_BROKERS = 3
const MIN_MEMORY_SHARE_BYTES = 1024 * 1024

const topicDefault = (name: keyof typeof TOPIC_CONFIGS): Pick<BrokerConfigDef, 'documentation' | 'validator'> => {
  const def: ConfigDef = TOPIC_CONFIGS[name]
  const documentation = `The default of the topic config ${name}. ${def.documentation}`
  return def.validator === undefined ? { documentation } : { documentation, validator: def.validator }
}

export const BROKER_CONFIGS = {
  'auto.create.topics.enable': {
    type: 'boolean',
    defaultValue: 'true',
    importance: 'high',
    update: 'read-only',
    documentation: 'Whether a topic is created when a client that allows it asks for one that does not exist.',
  },
  'auto.leader.rebalance.enable': {
    type: 'boolean',
    defaultValue: 'true',
    importance: 'high',
    update: 'read-only',
    documentation: 'Whether leadership returns, gradually, to each preferred leader once it is in sync again.',
  },
  'broker.heartbeat.interval.ms': {
    type: 'int',
    defaultValue: '2000',
    importance: 'high',
    validator: atLeast(100),
    update: 'read-only',
    documentation: 'How often a broker renews its Lease. Each renewal needs a successful test write to its disk.',
  },
  'broker.rack': {
    type: 'string',
    defaultValue: null,
    importance: 'medium',
    update: 'read-only',
    documentation: 'The rack or zone of the broker; replicas of a partition are spread over racks.',
  },
  'broker.session.timeout.ms': {
    type: 'int',
    defaultValue: '6000',
    importance: 'high',
    validator: atLeast(1000),
    update: 'read-only',
    documentation:
      'A broker whose lease was not renewed for this long (in whole seconds, rounded up) is fenced, and its leaderships move.',
  },
  'compression.gzip.level': {
    type: 'int',
    defaultValue: '-1',
    importance: 'medium',
    update: 'cluster-wide',
    ...topicDefault('compression.gzip.level'),
  },
  'compression.lz4.level': {
    type: 'int',
    defaultValue: '9',
    importance: 'medium',
    update: 'cluster-wide',
    ...topicDefault('compression.lz4.level'),
  },
  'compression.type': {
    type: 'string',
    defaultValue: 'producer',
    importance: 'high',
    update: 'cluster-wide',
    ...topicDefault('compression.type'),
  },
  'compression.zstd.level': {
    type: 'int',
    defaultValue: '3',
    importance: 'medium',
    update: 'cluster-wide',
    ...topicDefault('compression.zstd.level'),
  },
  'connections.max.idle.ms': {
    type: 'long',
    defaultValue: '600000',
    importance: 'medium',
    update: 'read-only',
    documentation: 'A connection without a request for this long is closed.',
  },
  'connections.max.reauth.ms': {
    type: 'long',
    defaultValue: '0',
    validator: atLeast(0),
    importance: 'medium',
    update: 'read-only',
    documentation:
      'SASL clients must reauthenticate within this time. With 0, a session ends only when its token expires.',
  },
  'controlled.shutdown.enable': {
    type: 'boolean',
    defaultValue: 'true',
    importance: 'medium',
    update: 'read-only',
    documentation: 'Whether a broker that stops first waits for its leaderships to move.',
  },
  'default.replication.factor': {
    type: 'int',
    defaultValue: '1',
    replicatedDefault: '3',
    importance: 'medium',
    validator: atLeast(1),
    update: 'cluster-wide',
    documentation: 'Replicas of a topic that is created automatically or without a replication factor.',
  },
  'delete.topic.enable': {
    type: 'boolean',
    defaultValue: 'true',
    importance: 'high',
    update: 'read-only',
    documentation: 'Whether clients may delete topics.',
  },
  'fetch.max.bytes': {
    type: 'int',
    defaultValue: '57671680',
    importance: 'medium',
    validator: atLeast(1024),
    update: 'read-only',
    documentation: 'The most bytes of records that one fetch response carries, whatever the client asks for.',
  },
  'follower.replication.throttled.rate': {
    type: 'long',
    defaultValue: '9223372036854775807',
    importance: 'medium',
    validator: atLeast(0),
    update: 'cluster-wide',
    documentation:
      'The most bytes a second that a follower fetches for out-of-sync replicas listed in follower.replication.throttled.replicas.',
  },
  'group.consumer.assignors': {
    type: 'list',
    defaultValue: 'uniform,range',
    importance: 'medium',
    validator: listOf('uniform', 'range'),
    update: 'read-only',
    documentation: 'The server-side assignors of consumer groups (KIP-848); the first is the default.',
  },
  'group.consumer.heartbeat.interval.ms': {
    type: 'int',
    defaultValue: '5000',
    importance: 'medium',
    validator: atLeast(1),
    update: 'cluster-wide',
    documentation: 'How often members of consumer groups (KIP-848) are to send heartbeats.',
  },
  'group.consumer.max.heartbeat.interval.ms': {
    type: 'int',
    defaultValue: '15000',
    importance: 'medium',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'The upper bound of the group config consumer.heartbeat.interval.ms.',
  },
  'group.consumer.max.session.timeout.ms': {
    type: 'int',
    defaultValue: '60000',
    importance: 'medium',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'The upper bound of the group config consumer.session.timeout.ms.',
  },
  'group.consumer.max.size': {
    type: 'int',
    defaultValue: '2147483647',
    importance: 'medium',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'The most members of one consumer group (KIP-848).',
  },
  'group.consumer.migration.policy': {
    type: 'string',
    defaultValue: 'bidirectional',
    importance: 'medium',
    validator: oneOf('bidirectional', 'upgrade', 'downgrade', 'disabled'),
    update: 'read-only',
    documentation: 'Whether a group may change between the classic protocol and that of KIP-848 while it consumes.',
  },
  'group.consumer.min.heartbeat.interval.ms': {
    type: 'int',
    defaultValue: '5000',
    importance: 'medium',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'The lower bound of the group config consumer.heartbeat.interval.ms.',
  },
  'group.consumer.min.session.timeout.ms': {
    type: 'int',
    defaultValue: '45000',
    importance: 'medium',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'The lower bound of the group config consumer.session.timeout.ms.',
  },
  'group.consumer.regex.refresh.interval.ms': {
    type: 'int',
    defaultValue: '600000',
    importance: 'medium',
    validator: atLeast(10_000),
    update: 'read-only',
    documentation: 'How often subscribed patterns are matched again with the topics that exist.',
  },
  'group.consumer.session.timeout.ms': {
    type: 'int',
    defaultValue: '45000',
    importance: 'medium',
    validator: atLeast(1),
    update: 'cluster-wide',
    documentation: 'Without a heartbeat for this long a member leaves its consumer group (KIP-848).',
  },
  'group.initial.rebalance.delay.ms': {
    type: 'int',
    defaultValue: '3000',
    importance: 'medium',
    validator: atLeast(0),
    update: 'read-only',
    documentation: 'How long an empty classic group waits for more members before its first rebalance.',
  },
  'group.max.session.timeout.ms': {
    type: 'int',
    defaultValue: '1800000',
    importance: 'medium',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'The longest session timeout that a member of a classic group may ask for.',
  },
  'group.max.size': {
    type: 'int',
    defaultValue: '2147483647',
    importance: 'medium',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'The most members of one classic group.',
  },
  'group.min.session.timeout.ms': {
    type: 'int',
    defaultValue: '6000',
    importance: 'medium',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'The shortest session timeout that a member of a classic group may ask for.',
  },
  ...SHARE_BROKER_CONFIGS,
  ...STREAMS_BROKER_CONFIGS,
  ...BALANCING_BROKER_CONFIGS,
  'leader.imbalance.check.interval.seconds': {
    type: 'long',
    defaultValue: '15',
    importance: 'high',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'How often the operator checks whether leaderships should return to their preferred brokers.',
  },
  'leader.replication.throttled.rate': {
    type: 'long',
    defaultValue: '9223372036854775807',
    importance: 'medium',
    validator: atLeast(0),
    update: 'cluster-wide',
    documentation:
      'The most bytes a second that a leader sends to out-of-sync followers, for replicas listed in leader.replication.throttled.replicas.',
  },
  'log.cleaner.backoff.ms': {
    type: 'long',
    defaultValue: '15000',
    importance: 'medium',
    validator: atLeast(0),
    update: 'cluster-wide',
    documentation: 'How long the log cleaner sleeps when no log needs compaction.',
  },
  'log.cleaner.dedupe.buffer.size': {
    type: 'long',
    defaultValue: '67108864',
    memoryShare: 1 / 16,
    importance: 'medium',
    validator: between(1024 * 1024, 16 * 1024 * 1024 * 1024),
    update: 'cluster-wide',
    documentation:
      'The most memory for the keys that compaction compares, 24 bytes for each. It is taken as keys come, and given back after each log; a log with more keys is compacted in several passes. The default is at most 1/16 of the memory limit.',
  },
  'log.cleaner.delete.retention.ms': {
    type: 'long',
    defaultValue: '86400000',
    importance: 'medium',
    update: 'cluster-wide',
    ...topicDefault('delete.retention.ms'),
  },
  'log.cleaner.enable': {
    type: 'boolean',
    defaultValue: 'true',
    importance: 'medium',
    update: 'read-only',
    documentation: 'Whether logs with cleanup.policy=compact are compacted at all. Without it, they grow for ever.',
  },
  'log.cleaner.io.buffer.load.factor': {
    type: 'double',
    defaultValue: '0.9',
    importance: 'medium',
    validator: between(0.1, 1),
    update: 'cluster-wide',
    documentation:
      'How full log.cleaner.dedupe.buffer.size may get. A higher value fits more keys in a pass, but causes more hash collisions.',
  },
  'log.cleaner.io.buffer.size': {
    type: 'int',
    defaultValue: '524288',
    importance: 'medium',
    validator: between(4096, 64 * 1024 * 1024),
    update: 'cluster-wide',
    documentation: 'How much the log cleaner reads at a time.',
  },
  'log.cleaner.io.max.bytes.per.second': {
    type: 'double',
    defaultValue: '1.7976931348623157E308',
    importance: 'medium',
    validator: atLeast(1),
    update: 'cluster-wide',
    documentation: 'The most bytes that the log cleaner reads and writes in a second, together and on average.',
  },
  'log.cleaner.max.compaction.lag.ms': {
    type: 'long',
    defaultValue: '9223372036854775807',
    importance: 'medium',
    update: 'cluster-wide',
    ...topicDefault('max.compaction.lag.ms'),
  },
  'log.cleaner.min.cleanable.ratio': {
    type: 'double',
    defaultValue: '0.5',
    importance: 'medium',
    update: 'cluster-wide',
    ...topicDefault('min.cleanable.dirty.ratio'),
  },
  'log.cleaner.min.compaction.lag.ms': {
    type: 'long',
    defaultValue: '0',
    importance: 'medium',
    update: 'cluster-wide',
    ...topicDefault('min.compaction.lag.ms'),
  },
  'log.cleanup.policy': {
    type: 'list',
    defaultValue: 'delete',
    importance: 'medium',
    update: 'cluster-wide',
    ...topicDefault('cleanup.policy'),
  },
  'log.flush.interval.messages': {
    type: 'long',
    defaultValue: '1',
    importance: 'high',
    update: 'cluster-wide',
    isOfWholeCluster: true,
    ...topicDefault('flush.messages'),
  },
  'log.flush.interval.ms': {
    type: 'long',
    defaultValue: null,
    importance: 'high',
    update: 'cluster-wide',
    ...topicDefault('flush.ms'),
  },
  'log.flush.offset.checkpoint.interval.ms': {
    type: 'int',
    defaultValue: '5000',
    importance: 'high',
    validator: atLeast(0),
    update: 'read-only',
    documentation: 'How often recovery points are checkpointed. After a crash, log recovery starts from them.',
  },
  'log.flush.scheduler.interval.ms': {
    type: 'long',
    defaultValue: '9223372036854775807',
    importance: 'high',
    update: 'read-only',
    documentation: 'The default of log.flush.interval.ms.',
  },
  'log.flush.start.offset.checkpoint.interval.ms': {
    type: 'int',
    defaultValue: '60000',
    importance: 'high',
    validator: atLeast(0),
    update: 'read-only',
    documentation: 'How often the log start offsets are written.',
  },
  'log.index.interval.bytes': {
    type: 'int',
    defaultValue: '4096',
    importance: 'medium',
    update: 'cluster-wide',
    ...topicDefault('index.interval.bytes'),
  },
  'log.index.size.max.bytes': {
    type: 'int',
    defaultValue: '10485760',
    importance: 'medium',
    update: 'cluster-wide',
    ...topicDefault('segment.index.bytes'),
  },
  'log.local.retention.bytes': {
    type: 'long',
    defaultValue: '-2',
    importance: 'medium',
    update: 'cluster-wide',
    ...topicDefault('local.retention.bytes'),
  },
  'log.local.retention.ms': {
    type: 'long',
    defaultValue: '-2',
    importance: 'medium',
    update: 'cluster-wide',
    ...topicDefault('local.retention.ms'),
  },
  'log.message.timestamp.after.max.ms': {
    type: 'long',
    defaultValue: '3600000',
    importance: 'medium',
    update: 'cluster-wide',
    ...topicDefault('message.timestamp.after.max.ms'),
  },
  'log.message.timestamp.before.max.ms': {
    type: 'long',
    defaultValue: '9223372036854775807',
    importance: 'medium',
    update: 'cluster-wide',
    ...topicDefault('message.timestamp.before.max.ms'),
  },
  'log.message.timestamp.type': {
    type: 'string',
    defaultValue: 'CreateTime',
    importance: 'medium',
    update: 'cluster-wide',
    ...topicDefault('message.timestamp.type'),
  },
  'log.preallocate': {
    type: 'boolean',
    defaultValue: 'false',
    importance: 'medium',
    update: 'cluster-wide',
    ...topicDefault('preallocate'),
  },
  'log.retention.bytes': {
    type: 'long',
    defaultValue: '-1',
    importance: 'high',
    update: 'cluster-wide',
    ...topicDefault('retention.bytes'),
  },
  'log.retention.check.interval.ms': {
    type: 'long',
    defaultValue: '300000',
    importance: 'medium',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'How often logs are checked for segments to delete by retention.',
  },
  'log.retention.hours': {
    type: 'int',
    defaultValue: '168',
    importance: 'high',
    update: 'read-only',
    documentation: 'The default of the topic config retention.ms in hours; log.retention.minutes and .ms go first.',
  },
  'log.retention.minutes': {
    type: 'int',
    defaultValue: null,
    importance: 'high',
    update: 'read-only',
    documentation: 'The default of the topic config retention.ms in minutes; log.retention.ms goes first.',
  },
  'log.retention.ms': {
    type: 'long',
    defaultValue: null,
    importance: 'high',
    update: 'cluster-wide',
    ...topicDefault('retention.ms'),
  },
  'log.roll.hours': {
    type: 'int',
    defaultValue: '168',
    importance: 'high',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'The default of the topic config segment.ms in hours; log.roll.ms goes first.',
  },
  'log.roll.jitter.hours': {
    type: 'int',
    defaultValue: '0',
    importance: 'high',
    validator: atLeast(0),
    update: 'read-only',
    documentation: 'The default of the topic config segment.jitter.ms in hours; log.roll.jitter.ms goes first.',
  },
  'log.roll.jitter.ms': {
    type: 'long',
    defaultValue: null,
    importance: 'high',
    update: 'cluster-wide',
    ...topicDefault('segment.jitter.ms'),
  },
  'log.roll.ms': {
    type: 'long',
    defaultValue: null,
    importance: 'high',
    update: 'cluster-wide',
    ...topicDefault('segment.ms'),
  },
  'log.segment.bytes': {
    type: 'int',
    defaultValue: '1073741824',
    importance: 'high',
    update: 'cluster-wide',
    ...topicDefault('segment.bytes'),
  },
  'log.segment.delete.delay.ms': {
    type: 'long',
    defaultValue: '60000',
    importance: 'high',
    update: 'cluster-wide',
    ...topicDefault('file.delete.delay.ms'),
  },
  'max.connections': {
    type: 'int',
    defaultValue: '2147483647',
    importance: 'medium',
    validator: atLeast(0),
    update: 'cluster-wide',
    documentation: 'The most connections that the broker holds.',
  },
  'max.connections.per.ip': {
    type: 'int',
    defaultValue: '2147483647',
    importance: 'medium',
    validator: atLeast(0),
    update: 'cluster-wide',
    documentation: 'The most connections that the broker holds from one address.',
  },
  'max.incremental.fetch.session.cache.slots': {
    type: 'int',
    defaultValue: '1000',
    importance: 'medium',
    validator: atLeast(0),
    update: 'read-only',
    documentation: 'How many incremental fetch sessions (KIP-227) the broker keeps.',
  },
  'max.request.partition.size.limit': {
    type: 'int',
    defaultValue: '2000',
    importance: 'medium',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'The most partitions that one DescribeTopicPartitions response carries.',
  },
  'message.max.bytes': {
    type: 'int',
    defaultValue: '1048588',
    importance: 'high',
    update: 'cluster-wide',
    ...topicDefault('max.message.bytes'),
  },
  'min.insync.replicas': {
    type: 'int',
    defaultValue: '1',
    replicatedDefault: '2',
    importance: 'high',
    update: 'cluster-wide',
    isOfWholeCluster: true,
    ...topicDefault('min.insync.replicas'),
  },
  'num.partitions': {
    type: 'int',
    defaultValue: '1',
    importance: 'medium',
    validator: atLeast(1),
    update: 'cluster-wide',
    documentation: 'Partitions of a topic that is created automatically or without a partition count.',
  },
  'offset.metadata.max.bytes': {
    type: 'int',
    defaultValue: '4096',
    importance: 'high',
    validator: atLeast(0),
    update: 'read-only',
    documentation: 'The most bytes of metadata that a commit may carry for a partition.',
  },
  'offsets.commit.timeout.ms': {
    type: 'int',
    defaultValue: '5000',
    importance: 'high',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'How long a commit waits until it is committed by all in-sync replicas.',
  },
  'offsets.retention.check.interval.ms': {
    type: 'long',
    defaultValue: '600000',
    importance: 'high',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'How often expired offsets are removed.',
  },
  'offsets.retention.minutes': {
    type: 'int',
    defaultValue: '10080',
    importance: 'high',
    validator: atLeast(1),
    update: 'cluster-wide',
    documentation:
      'How long the offsets of an empty group, and of topics that a group no longer subscribes to, are kept (KIP-211).',
  },
  'offsets.topic.num.partitions': {
    type: 'int',
    defaultValue: '50',
    importance: 'high',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'Partitions of __consumer_offsets; must not change once it exists.',
  },
  'offsets.topic.replication.factor': {
    type: 'short',
    defaultValue: '3',
    importance: 'high',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'Replicas of __consumer_offsets; fewer where there are fewer brokers.',
  },
  'offsets.topic.segment.bytes': {
    type: 'int',
    defaultValue: '104857600',
    importance: 'high',
    // What the topic itself takes: a smaller value would be refused each time that a client asks for its coordinator.
    validator: TOPIC_CONFIGS['segment.bytes'].validator,
    update: 'read-only',
    documentation:
      'The segment.bytes that __consumer_offsets is created with; small, so that compaction and loading are quick.',
  },
  'ottla.backup.enable': {
    type: 'boolean',
    defaultValue: 'false',
    importance: 'medium',
    update: 'cluster-wide',
    ...topicDefault('ottla.backup.enable'),
  },
  'ottla.backup.refresh.ms': {
    type: 'long',
    defaultValue: '86400000',
    importance: 'low',
    validator: atLeast(1000),
    update: 'cluster-wide',
    documentation:
      "The longest that a topic's backup keeps records that compaction or retention has removed from the log.",
  },
  'ottla.connection.max.requests': {
    type: 'int',
    defaultValue: '256',
    importance: 'medium',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'The most requests of one connection that are processed at once; more wait in the socket.',
  },
  'ottla.controlled.shutdown.timeout.ms': {
    type: 'long',
    defaultValue: '30000',
    importance: 'medium',
    validator: atLeast(0),
    update: 'read-only',
    documentation: 'How long a broker that stops waits for its leaderships to move.',
  },
  'ottla.disk.free.bytes.min': {
    type: 'long',
    defaultValue: '536870912',
    importance: 'high',
    validator: atLeast(0),
    update: 'read-only',
    documentation:
      'With less free space than this on the data volume, producers get a retriable error and followers stop fetching; consumers can still read.',
  },
  'ottla.journal.bytes': {
    type: 'long',
    defaultValue: '536870912',
    importance: 'low',
    validator: atLeast(0),
    update: 'read-only',
    documentation:
      'Disk space for the journal that lets all partitions share one fsync, at most 1/16 of the volume. With 0, each partition fsyncs its own segment.',
  },
  'ottla.features.finalize': {
    type: 'boolean',
    defaultValue: 'true',
    importance: 'medium',
    update: 'cluster-wide',
    documentation:
      'Whether new features, such as transactions, turn on once all brokers support them. That rules out a rollback.',
  },
  'ottla.metrics.group.series.max': {
    type: 'int',
    defaultValue: '100000',
    importance: 'low',
    validator: atLeast(0),
    update: 'cluster-wide',
    documentation:
      'The most series that each consumer group metric exports. With more committed offsets than this, lag is reported per topic and not per partition.',
  },
  'ottla.metrics.partition.enable': {
    type: 'boolean',
    defaultValue: 'true',
    importance: 'low',
    update: 'cluster-wide',
    documentation:
      'Whether `/metrics` has series for each partition. Without them, it has totals for each topic and broker.',
  },
  'ottla.partitions.max': {
    type: 'int',
    defaultValue: '200000',
    importance: 'medium',
    validator: atLeast(1),
    update: 'read-only',
    documentation:
      'Kafka clients cannot create partitions beyond this total for the cluster. Existing ones are not affected.',
  },
  'ottla.remote.backup.interval.ms': {
    type: 'long',
    defaultValue: '300000',
    importance: 'medium',
    validator: atLeast(1000),
    update: 'cluster-wide',
    documentation: 'How often the metadata and the group offsets are saved to the bucket of tiered storage.',
  },
  'ottla.remote.delete.delay.ms': {
    type: 'long',
    defaultValue: '600000',
    importance: 'low',
    validator: atLeast(0),
    update: 'cluster-wide',
    documentation: 'How long objects stay in the bucket after their records were deleted, so that reads can finish.',
  },
  'ottla.remote.upload.interval.ms': {
    type: 'long',
    defaultValue: '3600000',
    importance: 'medium',
    validator: atLeast(0),
    update: 'cluster-wide',
    documentation: 'The longest that records of a tiered or backed-up topic wait for their upload.',
  },
  'ottla.resource.backup.max.age.ms': {
    type: 'long',
    defaultValue: '0',
    importance: 'low',
    validator: atLeast(0),
    update: 'cluster-wide',
    documentation:
      "How old the bucket's backup of resources and Secrets may get before its alert fires. With 0, its age is not checked. The Helm chart sets it.",
  },
  'ottla.topic.grants.strict': {
    type: 'boolean',
    defaultValue: 'false',
    importance: 'medium',
    update: 'read-only',
    documentation: 'Whether to reject CreateTopics and DeleteRecords for topics that are granted to another namespace.',
  },
  'ottla.topics.max': {
    type: 'int',
    defaultValue: '50000',
    importance: 'medium',
    validator: atLeast(1),
    update: 'read-only',
    documentation:
      'Kafka clients cannot create topics beyond this total for the cluster. Existing ones are not affected.',
  },
  'ottla.transaction.state.bytes.max': {
    type: 'long',
    defaultValue: '0',
    importance: 'medium',
    validator: atLeast(0),
    update: 'cluster-wide',
    documentation:
      'Memory for transactional ids at which a broker refuses new ones. 0 means an eighth of its memory limit, at most 256 MiB.',
  },
  'ottla.unreplicated.bytes.max': {
    type: 'long',
    defaultValue: '8388608',
    importance: 'medium',
    validator: atLeast(1),
    update: 'read-only',
    documentation:
      'When this many produced bytes wait for the disk or for followers, the broker pauses the connections that hold more than an equal share.',
  },
  'ottla.web.hosts': {
    restrictiveValue: '',
    type: 'list',
    defaultValue: '',
    importance: 'medium',
    update: 'cluster-wide',
    documentation:
      'Host names at which browsers may open the web console, besides localhost, IP addresses and the name that it listens on; * allows all. Others are refused, to prevent DNS rebinding.',
  },
  'ottla.web.records.enable': {
    restrictiveValue: 'false',
    type: 'boolean',
    defaultValue: 'true',
    importance: 'high',
    update: 'cluster-wide',
    documentation: 'Whether the web console and the HTTP API show the contents of records to whoever reaches the port.',
  },
  'producer.id.expiration.ms': {
    type: 'int',
    defaultValue: '86400000',
    importance: 'low',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'How long a partition remembers an idempotent producer after its last append.',
  },
  'queued.max.request.bytes': {
    type: 'long',
    defaultValue: '268435456',
    memoryShare: 1 / 8,
    importance: 'medium',
    update: 'read-only',
    documentation:
      'The bytes of requests and responses that the broker holds before it stops reading from connections; -1: no limit. The default is at most 1/8 of the memory limit.',
  },
  'quota.window.num': {
    type: 'int',
    defaultValue: '11',
    importance: 'low',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'Over how many windows the rates are measured that client quotas limit.',
  },
  'quota.window.size.seconds': {
    type: 'int',
    defaultValue: '1',
    importance: 'low',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'The length of each window in quota.window.num.',
  },
  'remote.log.manager.copy.max.bytes.per.second': {
    type: 'long',
    defaultValue: '9223372036854775807',
    importance: 'medium',
    validator: atLeast(1),
    update: 'cluster-wide',
    documentation: 'The most bytes a second that a broker uploads to tiered storage.',
  },
  'remote.log.manager.fetch.max.bytes.per.second': {
    type: 'long',
    defaultValue: '9223372036854775807',
    importance: 'medium',
    validator: atLeast(1),
    update: 'cluster-wide',
    documentation: 'The most bytes a second that a broker reads from tiered storage.',
  },
  'remote.log.manager.task.interval.ms': {
    type: 'long',
    defaultValue: '30000',
    importance: 'medium',
    validator: atLeast(1),
    update: 'cluster-wide',
    documentation:
      'How often tiered partitions are checked for uploads and retention; more often if the upload interval needs it.',
  },
  'replica.alter.log.dirs.io.max.bytes.per.second': {
    type: 'long',
    defaultValue: '9223372036854775807',
    importance: 'medium',
    validator: atLeast(0),
    update: 'cluster-wide',
    documentation:
      'No effect: a broker has one log directory. It is accepted because kafka-reassign-partitions resets it.',
  },
  'replica.fetch.backoff.ms': {
    type: 'int',
    defaultValue: '1000',
    importance: 'medium',
    validator: atLeast(0),
    update: 'read-only',
    documentation: 'The longest that a follower waits after an error before it fetches a partition again.',
  },
  'replica.fetch.max.bytes': {
    type: 'int',
    defaultValue: '1048576',
    importance: 'medium',
    validator: atLeast(0),
    update: 'read-only',
    documentation:
      'The most bytes of one partition that a follower asks for at once; a larger batch is still returned.',
  },
  'replica.fetch.min.bytes': {
    type: 'int',
    defaultValue: '1',
    importance: 'high',
    validator: atLeast(0),
    update: 'read-only',
    documentation: 'The bytes that a follower fetch waits for, for up to replica.fetch.wait.max.ms.',
  },
  'replica.fetch.response.max.bytes': {
    type: 'int',
    defaultValue: '10485760',
    importance: 'medium',
    validator: atLeast(0),
    update: 'read-only',
    documentation: 'The most bytes that a follower asks for at once, of all partitions.',
  },
  'replica.fetch.wait.max.ms': {
    type: 'int',
    defaultValue: '500',
    importance: 'high',
    validator: atLeast(0),
    update: 'read-only',
    documentation: 'The longest that a follower fetch waits on the leader for new records.',
  },
  'replica.lag.time.max.ms': {
    type: 'long',
    defaultValue: '30000',
    importance: 'high',
    validator: atLeast(1),
    update: 'read-only',
    documentation: "A follower that was not at the end of its leader's log for that long leaves the ISR.",
  },
  'replica.selector.class': {
    type: 'string',
    defaultValue: null,
    importance: 'medium',
    validator: oneOf('org.apache.kafka.common.replica.RackAwareReplicaSelector'),
    update: 'read-only',
    documentation:
      'With org.apache.kafka.common.replica.RackAwareReplicaSelector, consumers that set client.rack fetch from a replica in that rack.',
  },
  'replica.socket.timeout.ms': {
    type: 'int',
    defaultValue: '30000',
    importance: 'high',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'How long a follower waits for an answer, besides replica.fetch.wait.max.ms.',
  },
  'socket.request.max.bytes': {
    type: 'int',
    defaultValue: '104857600',
    importance: 'high',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'The largest request that is read; a longer one closes its connection.',
  },
  'transaction.max.timeout.ms': {
    type: 'int',
    defaultValue: '3600000',
    importance: 'medium',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'The longest transaction timeout that a producer may ask for.',
  },
  'transaction.remove.expired.transaction.cleanup.interval.ms': {
    type: 'int',
    defaultValue: '3600000',
    importance: 'medium',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'How often expired transactional ids are removed.',
  },
  'transaction.state.log.min.isr': {
    type: 'int',
    defaultValue: '2',
    importance: 'medium',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'The min.insync.replicas that __transaction_state is created with.',
  },
  'transaction.state.log.num.partitions': {
    type: 'int',
    defaultValue: '50',
    importance: 'medium',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'Partitions of __transaction_state; must not change once it exists.',
  },
  'transaction.state.log.replication.factor': {
    type: 'short',
    defaultValue: '3',
    importance: 'medium',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'Replicas of __transaction_state; fewer where there are fewer brokers.',
  },
  'transaction.state.log.segment.bytes': {
    type: 'int',
    defaultValue: '104857600',
    importance: 'medium',
    validator: atLeast(1024 * 1024),
    update: 'read-only',
    documentation: 'The segment.bytes that __transaction_state is created with.',
  },
  'transactional.id.expiration.ms': {
    type: 'int',
    defaultValue: '604800000',
    importance: 'medium',
    validator: atLeast(1),
    update: 'read-only',
    documentation: 'How long an unused transactional id is kept.',
  },
  'unclean.leader.election.enable': {
    type: 'boolean',
    defaultValue: 'false',
    importance: 'high',
    update: 'cluster-wide',
    isOfWholeCluster: true,
    ...topicDefault('unclean.leader.election.enable'),
  },
} as const satisfies Record<string, BrokerConfigDef>

export type BrokerConfigName = keyof typeof BROKER_CONFIGS

/** The type of a broker config's value: null where it has no default and none is set. */
export type BrokerConfigValue<K extends BrokerConfigName> =
  | ConfigTypes[(typeof BROKER_CONFIGS)[K]['type']]
  | ((typeof BROKER_CONFIGS)[K]['defaultValue'] extends null ? null : never)

export function isBrokerConfigName(name: string): name is BrokerConfigName {
  return Object.hasOwn(BROKER_CONFIGS, name)
}

export function brokerConfigDef(name: BrokerConfigName): BrokerConfigDef {
  return BROKER_CONFIGS[name]
}

/** What a broker config is in a cluster of so many brokers, if nobody sets it; null: nothing. */
export function brokerConfigDefault(
  name: BrokerConfigName,
  brokerCount: number,
  memoryLimitBytes = Infinity,
): string | null {
  const { defaultValue, replicatedDefault, memoryShare } = brokerConfigDef(name)
  if (memoryShare !== undefined) {
    const shareBytes = Math.max(MIN_MEMORY_SHARE_BYTES, Math.floor(memoryLimitBytes * memoryShare))
    return String(Math.min(Number(defaultValue), shareBytes))
  }
  return brokerCount >= REPLICATED_BROKERS ? (replicatedDefault ?? defaultValue) : defaultValue
}

/** The broker config that was probably meant by a misspelt name, or by the name of a topic config. */
export function suggestBrokerConfig(name: string): string | undefined {
  const synonym = isTopicConfigName(name) ? topicConfigDef(name).synonyms[0]?.name : undefined
  return synonym ?? closestName(name.replace(/[_-]/g, '.'), [...Object.keys(BROKER_CONFIGS), ...UNSUPPORTED_NAMES])
}

/** Parses one broker config. Throws {@link ConfigError}, also for an unknown name. */
export function parseBrokerConfig(name: string, text: string): ParsedConfig {
  if (!isBrokerConfigName(name)) {
    const unsupported = unsupportedConfig(name, text)
    if (unsupported) throw new ConfigError(name, `${name} is not supported: ${unsupported.reason}`)
    const near = suggestBrokerConfig(name)
    throw new ConfigError(
      name,
      `Unknown broker config name: ${name}${near === undefined ? '' : ` (did you mean ${near}?)`}`,
    )
  }
  return parseConfig(name, brokerConfigDef(name), text)
}

/** Of each pair the first is at most the second; with the reason, where the names don't tell it. */
const ORDERED_CONFIGS: readonly (readonly [BrokerConfigName, BrokerConfigName, reason?: string])[] = [
  ['log.cleaner.min.compaction.lag.ms', 'log.cleaner.max.compaction.lag.ms'],
  ['message.max.bytes', 'socket.request.max.bytes', ': such a batch could never arrive'],
  ['group.min.session.timeout.ms', 'group.max.session.timeout.ms'],
  ['group.consumer.min.session.timeout.ms', 'group.consumer.session.timeout.ms'],
  ['group.consumer.session.timeout.ms', 'group.consumer.max.session.timeout.ms'],
  ['group.consumer.min.heartbeat.interval.ms', 'group.consumer.heartbeat.interval.ms'],
  ['group.consumer.heartbeat.interval.ms', 'group.consumer.max.heartbeat.interval.ms'],
]

/** Checks broker configs, each alone and against each other. Throws {@link ConfigError} for the first problem. */
export function validateBrokerConfig(config: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(config)) parseBrokerConfig(name, text)
  const [conflict] = brokerConfigConflicts(config)
  if (conflict !== undefined) throw conflict
}

/** Checks configs that are valid on their own against each other. */
export function brokerConfigConflicts(config: Readonly<Record<string, string>>): ConfigError[] {
  const value = (name: BrokerConfigName): number => {
    const text = config[name] ?? brokerConfigDef(name).defaultValue
    return Number(parseBrokerConfig(name, text ?? '0').value)
  }
  const conflicts: ConfigError[] = []
  for (const [name, limit, reason = ''] of ORDERED_CONFIGS) {
    if (value(name) <= value(limit)) continue
    conflicts.push(
      new ConfigError(name, `${name} (${value(name)}) must not be greater than ${limit} (${value(limit)})${reason}`),
    )
  }
  if (value('group.consumer.heartbeat.interval.ms') >= value('group.consumer.session.timeout.ms')) {
    conflicts.push(
      new ConfigError(
        'group.consumer.heartbeat.interval.ms',
        'group.consumer.heartbeat.interval.ms must be less than group.consumer.session.timeout.ms',
      ),
    )
  }
  if (config['group.consumer.assignors']?.trim() === '')
    conflicts.push(
      new ConfigError('group.consumer.assignors', "Configuration 'group.consumer.assignors' must not be empty."),
    )
  return conflicts
}
