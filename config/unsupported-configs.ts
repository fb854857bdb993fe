/**
 * The broker configs of Kafka 3 and 4 that are not in `BROKER_CONFIGS`. One is refused if ignoring it would weaken security
 * or durability, and ignored otherwise. `ottla start` reads listeners, security configs and log directories before it consults
 * this table.
 */
interface ConfigGroup {
  readonly reason: string
  /** A trailing `*` matches any suffix. */
  readonly names: readonly string[]
  /** In lower case. Like the empty string, this value turns the feature off, so it is ignored instead of refused. */
  readonly harmlessValue?: string
  /** The alter APIs refuse it, as Kafka's do, although it is ignored at startup. */
  readonly isReadOnly?: boolean
}

export interface UnsupportedConfig {
  readonly isRefused: boolean
  readonly isReadOnly: boolean
  readonly reason: string
}

const SECURITY_REASON =
  'TLS, SASL and ACLs are set under security, or with broker configs when ottla start is run without it; see docs/security/authentication.md'

export const REFUSED: readonly ConfigGroup[] = [
  {
    reason: SECURITY_REASON,
    names: ['security.inter.broker.protocol'],
    harmlessValue: 'plaintext',
  },
  {
    reason: SECURITY_REASON,
    names: ['ssl.client.auth'],
    harmlessValue: 'none',
  },
  {
    reason: SECURITY_REASON,
    names: [
      'ssl.*',
      'sasl.*',
      'listener.name.*',
      'authorizer.class.name',
      'super.users',
      'allow.everyone.if.no.acl.found',
    ],
  },
  {
    reason: 'Java plugins cannot be loaded, so its rules would not be enforced',
    names: [
      'alter.config.policy.class.name',
      'create.topic.policy.class.name',
      'client.quota.callback.class',
      'security.providers',
    ],
  },
  {
    reason: 'Java plugins cannot be loaded, so ACLs would apply to other principals',
    names: ['principal.builder.class'],
    harmlessValue: 'org.apache.kafka.common.security.authenticator.defaultkafkaprincipalbuilder',
  },
  {
    reason: 'only ottla start expands placeholders; write the values instead',
    names: ['config.providers', 'config.providers.*'],
  },
  {
    reason:
      'the limit would not be enforced; use max.connections.per.ip or a connection_creation_rate quota (docs/operate/quotas.md)',
    names: ['max.connection.creation.rate', 'max.connections.per.ip.overrides'],
    harmlessValue: '2147483647',
  },
  {
    reason: 'the limit would not be enforced; set the topic config of this name',
    names: ['max.decompressed.message.bytes'],
    harmlessValue: '2147483639',
  },
  {
    reason: 'tieredStorage alone turns tiered storage on, so remove this config (docs/use/tiered-storage.md)',
    names: ['remote.log.storage.system.enable'],
    harmlessValue: 'false',
  },
  {
    reason: "listeners are set in a Cluster's spec.listeners, or when ottla start is run",
    names: ['listeners', 'advertised.listeners', 'listener.security.protocol.map'],
  },
]

export const IGNORED: readonly ConfigGroup[] = [
  {
    reason: 'brokers are numbered from 0',
    names: ['broker.id', 'node.id', 'broker.id.generation.enable', 'reserved.broker.max.id'],
    isReadOnly: true,
  },
  {
    reason: 'the operator chooses the data directory and the inter-broker listener',
    names: ['log.dir', 'log.dirs', 'inter.broker.listener.name'],
    isReadOnly: true,
  },
  {
    reason: 'Kerberos and delegation tokens are not supported',
    names: ['sasl.kerberos.*', 'delegation.token.*'],
  },
  {
    reason: 'brokers do not log in to each other with SASL',
    names: ['sasl.login.*', 'sasl.mechanism.controller.protocol', 'sasl.mechanism.inter.broker.protocol'],
  },
  {
    reason: "Confluent's extensions are not supported",
    names: ['confluent.*'],
  },
  {
    reason: 'there is no ZooKeeper or KRaft quorum',
    names: [
      'zookeeper.*',
      'password.encoder.*',
      'internal.metadata.*',
      'process.roles',
      'control.plane.listener.name',
      'early.start.listeners',
      'controller.listener.names',
      'controller.performance.always.log.threshold.ms',
      'controller.performance.sample.period.ms',
      'controller.quorum.append.linger.ms',
      'controller.quorum.auto.join.enable',
      'controller.quorum.bootstrap.servers',
      'controller.quorum.election.backoff.max.ms',
      'controller.quorum.election.timeout.ms',
      'controller.quorum.fetch.max.bytes',
      'controller.quorum.fetch.snapshot.max.bytes',
      'controller.quorum.fetch.timeout.ms',
      'controller.quorum.request.timeout.ms',
      'controller.quorum.retry.backoff.ms',
      'controller.quorum.voters',
      'controller.quota.window.num',
      'controller.quota.window.size.seconds',
      'controller.socket.timeout.ms',
      'metadata.log.dir',
      'metadata.log.max.record.bytes.between.snapshots',
      'metadata.log.max.snapshot.interval.ms',
      'metadata.log.segment.bytes',
      'metadata.log.segment.min.bytes',
      'metadata.log.segment.ms',
      'metadata.max.idle.interval.ms',
      'metadata.max.retention.bytes',
      'metadata.max.retention.ms',
    ],
    isReadOnly: true,
  },
  {
    reason: 'two-phase commit is not supported',
    names: ['transaction.two.phase.commit.enable'],
  },
  {
    reason: 'share groups are always on, assign at once, and keep their state in __consumer_offsets',
    names: [
      'group.share.assignment.interval.ms',
      'group.share.assignor.offload.enable',
      'group.share.assignors',
      'group.share.enable',
      'group.share.initialize.retry.interval.ms',
      'group.share.max.assignment.interval.ms',
      'group.share.max.groups',
      'group.share.min.assignment.interval.ms',
      'group.share.persister.class.name',
      'share.*',
    ],
  },
  {
    reason: 'share groups and streams groups have no other broker configs',
    names: ['group.share.*', 'group.streams.*'],
  },
  {
    reason: 'tiered storage is built in, and set under tieredStorage',
    names: [
      'remote.*',
      'log.remote.copy.lag.*',
      'rsm.config.*',
      'rlmm.config.*',
      'follower.fetch.last.tiered.offset.enable',
    ],
  },
  {
    reason: 'metrics are served at /metrics',
    names: [
      'kafka.metrics.*',
      'kafka.csv.metrics.*',
      'metrics.jmx.*',
      'metrics.context.*',
      'auto.include.jmx.reporter',
      'metric.reporters',
      'metrics.num.samples',
      'metrics.recording.level',
      'metrics.sample.window.ms',
      'telemetry.max.bytes',
    ],
  },
  {
    reason: 'a broker has one log directory',
    names: [
      'alter.log.dirs.replication.quota.window.num',
      'alter.log.dirs.replication.quota.window.size.seconds',
      'cordoned.log.dirs',
      'num.replica.alter.log.dirs.threads',
    ],
  },
  {
    reason: 'threads, queues and buffers are sized automatically',
    names: [
      'num.replica.fetchers',
      'queued.max.requests',
      'background.threads',
      'delete.records.purgatory.purge.interval.requests',
      'fetch.purgatory.purge.interval.requests',
      'group.coordinator.background.threads',
      'group.coordinator.cached.buffer.max.bytes',
      'group.coordinator.threads',
      'log.cleaner.threads',
      'num.io.threads',
      'num.network.threads',
      'num.recovery.threads.per.data.dir',
      'offsets.load.buffer.size',
      'producer.purgatory.purge.interval.requests',
      'replica.socket.receive.buffer.bytes',
      'socket.listen.backlog.size',
      'socket.receive.buffer.bytes',
      'socket.send.buffer.bytes',
      'transaction.state.log.load.buffer.size',
    ],
  },
  {
    reason: 'protocol versions and features come with the release',
    names: [
      'eligible.leader.replicas.enable',
      'group.coordinator.new.enable',
      'group.coordinator.rebalance.protocols',
      'inter.broker.protocol.version',
      'log.message.downconversion.enable',
      'log.message.format.version',
      'transaction.partition.verification.enable',
      'unstable.api.versions.enable',
      'unstable.feature.versions.enable',
      'unstable.metadata.versions.enable',
    ],
  },
  {
    reason: 'this is not tunable in Ottla',
    names: [
      'add.partitions.to.txn.retry.backoff.max.ms',
      'add.partitions.to.txn.retry.backoff.ms',
      'connection.failed.authentication.delay.ms',
      'controlled.shutdown.max.retries',
      'controlled.shutdown.retry.backoff.ms',
      'group.consumer.assignment.interval.ms',
      'group.consumer.assignor.offload.enable',
      'group.consumer.max.assignment.interval.ms',
      'group.consumer.min.assignment.interval.ms',
      'group.coordinator.append.linger.ms',
      'initial.broker.registration.timeout.ms',
      'leader.imbalance.per.broker.percentage',
      'log.dir.failure.timeout.ms',
      'log.initial.task.delay.ms',
      'offsets.commit.required.acks',
      'offsets.topic.compression.codec',
      'producer.id.expiration.check.interval.ms',
      'replica.high.watermark.checkpoint.interval.ms',
      'replication.quota.window.num',
      'replication.quota.window.size.seconds',
      'request.timeout.ms',
      'server.max.startup.time.ms',
      'socket.connection.setup.timeout.max.ms',
      'socket.connection.setup.timeout.ms',
      'transaction.abort.timed.out.transaction.cleanup.interval.ms',
      'unclean.leader.election.interval.ms',
    ],
  },
]

/** Candidates for "did you mean". */
export const UNSUPPORTED_NAMES = [...REFUSED, ...IGNORED]
  .flatMap(({ names }) => names)
  .filter((name) => !name.endsWith('*'))

/** The longest first, so that `sasl.kerberos.*` wins over `sasl.*`. */
const PATTERNS = [...REFUSED, ...IGNORED]
  .flatMap((group) => group.names.map((pattern) => ({ pattern, group })))
  .sort((a, b) => b.pattern.length - a.pattern.length)

/** Undefined if the name is not in this table. */
export function unsupportedConfig(name: string, value: string): UnsupportedConfig | undefined {
  const group = PATTERNS.find(({ pattern }) =>
    pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern,
  )?.group
  if (group === undefined) return undefined
  const { reason, harmlessValue, isReadOnly = false } = group
  if (!REFUSED.includes(group)) return { isRefused: false, isReadOnly, reason }
  const isOff = ['', harmlessValue].includes(value.trim().toLowerCase())
  // An empty value may be meant to revoke something, such as a JAAS user, which must not seem to succeed.
  return { isRefused: !isOff, isReadOnly: true, reason: isOff ? 'the value has no effect' : reason }
}
