/**
 * A broker without its ports: its data dir, its view of the metadata, its replicas, and what handles its requests.
 *
 * Start: logs are loaded and recovered, the incarnation is registered and acknowledged, and replicas are opened; only then
 * requests may be handled. Stop: replicas give up, logs are flushed, and the clean-shutdown mark is the last thing written.
 */
import type { Clock } from '../common/clock.ts'
import type { Disk } from '../common/disk.ts'
import type { Logger } from '../common/logger.ts'
import { randomUuid, type Random } from '../common/random.ts'
import { rateLimitedLogger } from '../common/rate-limited-logger.ts'
import type { Timers } from '../common/timers.ts'
import type { BrokerStatus, Endpoint, ReplicaLogEnd } from '../crds/types/broker.ts'
import { LiveConfig } from '../config/live-config.ts'
import type { BrokerConfig } from '../config/resolve.ts'
import { clusterStateRef, configLayersOf } from '../crds/types/cluster-state.ts'
import { INTERNAL_TOPICS } from '../crds/types/topic.ts'
import type { ResourceStore } from '../store/resource-store.ts'
import { GroupCoordinator } from './coordinator/group/group-coordinator.ts'
import { ValidationPool } from './storage/validation/validation-pool.ts'
import { budgetSizesOf } from './network/budget-sizes.ts'
import { mainLoopProbe, type HealthProbe } from './metadata/health-probe.ts'
import { LeaseKeeper } from './metadata/lease-keeper.ts'
import { MetadataCache } from './metadata/metadata-cache.ts'
import { ProducerIdAllocator } from './metadata/producer-id-allocator.ts'
import type { PeerNetwork, SourceNetworks } from './peers/peer-network.ts'
import { SnapshotWriter } from './recovery/snapshot-writer.ts'
import { watchTimeline } from './recovery/timeline-watch.ts'
import { silenceMsOf } from './replication/replica-lag.ts'
import { ReplicaManager } from './replication/replica-manager.ts'
import { Replication } from './replication/replication.ts'
import { LogConfigs } from './replication/log-configs.ts'
import type { LogConfig } from './storage/log/log-config.ts'
import type { CleanerConfig } from './storage/log-cleaner/cleaner-config.ts'
import type { KernelHost } from './storage/log-cleaner/kernel-host.ts'
import { higherProducerId } from './protocol/producer-ids.ts'
import { LogManager } from './storage/log-manager.ts'
import type { ApiHandler } from './network/api-handler.ts'
import { registerBroker } from './lifecycle/broker-lifecycle.ts'
import type { BrokerContext } from './handlers/support/broker-context.ts'
import { ConfigAdmin } from './admin/config-admin.ts'
import { checkVolumeAge } from './lifecycle/older-volume.ts'
import { controlledShutdown } from './lifecycle/controlled-shutdown.ts'
import { FetchSessionCache } from './handlers/support/fetch-session.ts'
import { withConsoleQueries, type ConsoleAnswers } from './handlers/support/console-query.ts'
import { createHandlers } from './handlers/handlers.ts'
import type { LoadReporter } from './lifecycle/load-reporter.ts'
import { offlineReport } from './lifecycle/offline-reporter.ts'
import { StatusReporter } from './lifecycle/status-reporter.ts'
import { PartitionEnds } from './replication/partition-ends.ts'
import { ClientQuotas } from './quota/client-quotas.ts'
import { AclAdmin } from './admin/users/acl-admin.ts'
import { ScramAdmin } from './admin/users/scram-admin.ts'
import { AccessControl, type AccessControlOptions } from './security/access-control.ts'
import { QuotaAdmin } from './admin/quota-admin.ts'
import { RequestMetrics } from './network/request-metrics.ts'
import { RequestProcessor } from './network/request-processor.ts'
import { TopicAdmin } from './admin/topic-admin.ts'
import { TopicCommander } from './admin/topic-commander.ts'
import { restoreInternalTopic } from './admin/restore-internal-topic.ts'
import { ensureInternalTopic, topicToCreate } from './handlers/support/internal-topics.ts'
import { DataReclaimer } from './lifecycle/data-reclaimer.ts'
import { FinalizedFeatures } from './lifecycle/finalized-features.ts'
import { readSecurityLevel, refuseIfSecured, SECURED } from './lifecycle/secured-volume.ts'
import { Transactions } from './coordinator/transaction/transactions.ts'
import type { ObjectStore } from './storage/remote/object-store.ts'
import { KNOWN_FEATURES, SECURITY_VERSION, TRANSACTION_VERSION } from '../crds/rules/features.ts'
import type { ClusterBackup } from './recovery/bucket/cluster-backup.ts'
import { MirrorLoader } from './mirror/mirror-loader.ts'
import type { Mirroring } from './mirror/mirroring.ts'
import { ShareLoader } from './share/share-loader.ts'
import type { ShareManager } from './share/share-manager.ts'
import type { UnifiedLog } from './storage/log/unified-log.ts'
import { TieringLoader } from './tiering/tiering-loader.ts'
import type { Tiering } from './tiering/tiering.ts'
import { supportsFullInt64 } from './metadata/int64-support-0.1.ts'

export interface BrokerOptions {
  readonly brokerId: number
  readonly clusterId: string
  readonly folder: string
  readonly version: string
  /** Where it runs, on Kubernetes. */
  readonly pod?: Pod | undefined
  /** The bind addresses, for DescribeConfigs. Absent without sockets. */
  readonly boundListeners?: BrokerContext['listeners']
  /** The listener at which brokers reach each other. */
  readonly interBrokerListener: string
  /** What is set at the start; the metadata store may hold more. */
  readonly config: BrokerConfig
  /** Absent: there are no Users, and every client may do everything. */
  readonly security?: AccessControlOptions | undefined
}

export interface Pod {
  readonly podUid: string
  /** When this process began, by the wall clock (RFC 3339, UTC). */
  readonly startedAt: string
  readonly node?: string
}

export interface BrokerDependencies {
  readonly store: ResourceStore
  readonly peers: PeerNetwork
  /** Absent: the sources of Mirrors cannot be reached. */
  readonly sources?: SourceNetworks | undefined
  readonly consoleAnswers?: ConsoleAnswers
  /** The bucket of tiered storage, if that is configured. The broker closes it. */
  readonly objectStore?: ObjectStore | undefined
  readonly disk: Disk
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
  /** What a renewal of the broker's lease follows from; default: that the main loop runs. */
  readonly probe?: HealthProbe
  /** Where the heavy work of the log cleaner runs; default: a thread, which lives only while there is work. */
  readonly cleanerKernel?: KernelHost
  /** Decorates each API's handler once, at the start: `ottla/testing` injects faults with it. */
  readonly wrapHandler?: (handler: ApiHandler) => ApiHandler
  /** Ends the process: another one is this broker now, or the metadata was replaced. Default: an uncaught error. */
  readonly onLeaseLost?: (reason: Error) => void
}

/** For topics whose Topic is gone, or can't be seen: it may have said that the data is to be kept, and flushed. */
const KEEP_ALL = { 'cleanup.policy': '', 'flush.messages': '1' }

export class Broker {
  readonly configs: LiveConfig
  readonly metadata: MetadataCache
  readonly quotas: ClientQuotas
  /** Both are undefined without `security`. */
  readonly access: AccessControl | undefined
  readonly scramAdmin: ScramAdmin | undefined
  readonly topicAdmin: TopicAdmin
  readonly logs: LogManager
  readonly replicas: ReplicaManager
  readonly replication: Replication
  readonly reclaimer: DataReclaimer
  readonly groups: GroupCoordinator
  readonly transactions: Transactions
  readonly features: FinalizedFeatures
  /** Whether {@link controlledShutdown} could not save to the bucket. */
  hasLastSaveFailed = false
  /** Those of `KAFKA_CREATE_TOPICS`, each with the reason. */
  uncreatedTopics: ReadonlyMap<string, string | undefined> = new Map()
  /** What the lag of groups is told by. */
  readonly ends: PartitionEnds
  readonly fetchSessions: FetchSessionCache
  readonly requests = new RequestMetrics()
  readonly handlers: readonly ApiHandler[]
  readonly processor: RequestProcessor
  /** For every part whose log lines a client can cause. */
  readonly clientLogger: Logger
  readonly #options: BrokerOptions
  readonly #dependencies: BrokerDependencies
  readonly #producerIds: ProducerIdAllocator
  readonly #validation: ValidationPool
  readonly #snapshots: SnapshotWriter
  readonly #logConfigs: LogConfigs
  readonly #shares: ShareLoader
  readonly #tiering: TieringLoader
  readonly #mirroring: MirrorLoader
  #loadReporter: Promise<LoadReporter | undefined> | undefined
  #lease: LeaseKeeper | undefined
  #status: StatusReporter | undefined
  #incarnation: string | undefined
  #brokerEpoch = -1
  #limitsTimestamps = true

  constructor(options: BrokerOptions, dependencies: BrokerDependencies) {
    const { config, brokerId, clusterId, folder, security, interBrokerListener: listenerName } = options
    const { store, clock, timers, random, logger } = dependencies
    const budgets = budgetSizesOf(config)
    this.#options = options
    this.#dependencies = dependencies
    this.clientLogger = rateLimitedLogger(logger, timers)
    this.#validation = new ValidationPool(budgets.validationThreads, timers)
    this.metadata = new MetadataCache(logger)
    this.configs = new LiveConfig(config, logger)
    this.quotas = new ClientQuotas(this.metadata, clock, {
      samples: config.get('quota.window.num'),
      windowMs: config.get('quota.window.size.seconds') * 1000,
    })
    this.#logConfigs = new LogConfigs(this.configs, budgets.maxDecompressedBytes)
    this.logs = this.#logManager()

    const { metadata, configs, logs, clientLogger } = this
    const base = {
      ...dependencies,
      ...{ brokerId, clusterId, folder, listenerName, metadata, configs, logs },
      config: () => configs.current,
      isSuperseded: (name: string, topicId: string) => this.#snapshots.isSuperseded(name, topicId),
    }
    this.#snapshots = new SnapshotWriter({ ...base, hasBucket: dependencies.objectStore !== undefined })
    this.replication = new Replication({ ...base, freeBytes: () => logs.volume.freeBytes })
    const { readEntry, askEpochEnd, proposeIsrChange } = this.replication
    this.replicas = new ReplicaManager({
      ...base,
      ...{ readEntry, askEpochEnd, proposeIsrChange },
      maxReadBytes: budgets.readBytes,
      logConfigOf: (topicName) => this.#logConfigOf(topicName),
      silenceMs: () => silenceMsOf(configs.current),
      isLeaseExpired: () => this.storeContactAgeMs > configs.current.get('broker.session.timeout.ms'),
    })

    const serving = { ...base, replicas: this.replicas, logger: clientLogger }
    this.groups = new GroupCoordinator({
      ...serving,
      enableFeature: (feature) => feature in this.features.levels || this.features.request(feature),
      remindLeaders: (...pending) =>
        void this.#shares.load().then((shares) => shares.remindLeaders(...pending), throwUncaught),
    })
    this.ends = new PartitionEnds({ ...serving, logger })
    this.fetchSessions = new FetchSessionCache(config.get('max.incremental.fetch.session.cache.slots'), clock, random)
    const cluster = clusterStateRef(store.namespace)
    this.#producerIds = new ProducerIdAllocator(store, cluster, () => this.#highestProducerId(), logger)
    this.features = new FinalizedFeatures(base)
    this.transactions = new Transactions({
      ...serving,
      groups: this.groups,
      producerIds: this.#producerIds,
      maxSizeBytes: () => budgetSizesOf(configs.current).transactionStateBytes,
      isEnabled: () => TRANSACTION_VERSION in this.features.levels,
    })
    this.topicAdmin = new TopicAdmin(serving)
    this.access = security && new AccessControl(security, serving)
    this.scramAdmin = this.access && new ScramAdmin(store, this.access, logger)

    const { groups, features, access, topicAdmin: topics } = this
    const context = this.#handlerContext()
    this.#shares = new ShareLoader({ ...serving, groups, topics, access })
    this.#tiering = new TieringLoader({ ...serving, groups, features, readEntry })
    this.#mirroring = new MirrorLoader({
      ...serving,
      ...{ groups, topics },
      snapshots: this.#snapshots,
      ensureInternalTopic: (name) => ensureInternalTopic(context, name),
      freeSpaceFloorBytes: config.get('ottla.disk.free.bytes.min'),
      onLoadFailure: throwUncaught,
    })
    this.#followConfigs()
    this.reclaimer = new DataReclaimer({
      ...base,
      isUnmarked: (topicId) => this.#tiering.isUnmarked(topicId),
      restoreInternalTopics: async () => {
        for (const name of INTERNAL_TOPICS) await restoreInternalTopic(store, metadata, topicToCreate(context, name))
      },
    })
    this.handlers = createHandlers(context)
      .map((handler) => withConsoleQueries(handler, access !== undefined, dependencies.consoleAnswers))
      .map((handler) => dependencies.wrapHandler?.(handler) ?? handler)
    this.processor = new RequestProcessor(this.handlers, this.requests, clock, clientLogger, this.quotas)
  }

  /**
   * Loads the data dir and becomes part of the cluster, reachable at `endpoints` (by listener). Returns the writer of its status.
   * Errors: DataDirError, StoreError.
   */
  async join(endpoints: Readonly<Record<string, Endpoint>>): Promise<StatusReporter> {
    const { store, random, clock, timers, logger } = this.#dependencies
    const { brokerId, config, version, pod } = this.#options
    const securityLevel = await readSecurityLevel(this.#dependencies.disk, this.#options.folder, brokerId)
    if (this.access === undefined) refuseIfSecured(securityLevel)
    await this.logs.open()
    await this.#snapshots.load()
    await this.metadata.start(store)
    watchTimeline(this.metadata, this.#dependencies.onLeaseLost ?? throwUncaught)
    await this.features.start()
    if (this.access === undefined) refuseIfSecured(this.metadata.cluster?.spec.features?.[SECURITY_VERSION])
    else if (securityLevel < SECURED) await this.features.markVolume({ [SECURITY_VERSION]: SECURED })
    await this.access?.credentials.start()
    await checkVolumeAge(brokerId, this.logs, this.metadata, this.#dependencies)
    const incarnation = randomUuid(random)
    this.#lease = this.#leaseKeeper(incarnation)
    this.#brokerEpoch = await registerBroker(
      store,
      this.metadata,
      this.#lease,
      {
        brokerId,
        incarnation,
        directoryId: this.logs.directoryId,
        cleanShutdownEpoch: this.logs.cleanShutdownEpoch,
        endpoints,
        rack: config.get('broker.rack') ?? undefined,
        version,
        pod,
        highestProducerId: this.logs.highestProducerId,
        lost: this.logs.losses,
        features: { supported: KNOWN_FEATURES, onVolume: this.features.levels },
        hasTieredStorage: this.#dependencies.objectStore !== undefined,
      },
      timers,
      logger,
    )
    await this.logs.lossesAreKnown()
    await this.#tiering.start(incarnation)
    this.groups.start(this.backup?.initialOffsets)
    this.transactions.start()
    this.replication.start(this.replicas, this.#brokerEpoch)
    await this.replicas.start(this.#brokerEpoch)
    await this.#snapshots.start(incarnation)
    await this.features.refresh()
    this.#incarnation = incarnation
    void this.#producerIds.prepare()
    const status = new StatusReporter({ store, clock, timers, logger, brokerId, incarnation })
    this.#status = status
    this.reclaimer.start(status)
    this.backup?.start()
    const mirroringStart = this.#mirroring.start(status)
    const reportLoadIfClustered = (): void => {
      if (this.metadata.brokers().length > 1) this.#loadReporter ??= this.#startLoadReporter(incarnation)
    }
    reportLoadIfClustered()
    this.metadata.subscribe(reportLoadIfClustered)
    this.#reportOffline(status)
    this.tiering?.reportTo(status)
    // The first request may be that of a group that resumes here (M19).
    await mirroringStart
    return status
  }

  /** Hands leaderships over while still serving; before {@link close}, which may come without. */
  async controlledShutdown(): Promise<void> {
    const { store, timers, logger } = this.#dependencies
    const { brokerId, config } = this.#options
    const incarnation = this.#incarnation
    const status = this.#status
    if (incarnation === undefined || status === undefined) return
    // While it still coordinates its groups.
    if (this.tiering !== undefined) this.hasLastSaveFailed = await this.tiering.backup.saveBeforeStop(this.tiering)
    if (!config.get('controlled.shutdown.enable')) return
    await controlledShutdown({
      ...{ store, status, metadata: this.metadata, timers, logger, brokerId, incarnation },
      timeoutMs: config.get('ottla.controlled.shutdown.timeout.ms'),
      isLeaderAnswering: (leaderId) => this.replication.isLeaderAnswering(leaderId),
      isSilent: (key, followerId) => this.replicas.partitionOf(key)?.isSilent(followerId) === true,
    })
  }

  /** Stops in order; safe at any time after construction. */
  async close(): Promise<void> {
    await this.#mirroring.close()
    ;(await (this.#loadReporter ??= Promise.resolve(undefined)))?.close()
    await this.#status?.close()
    await this.reclaimer.close()
    await this.#shares.close()
    this.transactions.close()
    this.groups.close()
    this.ends.close()
    this.replication.close()
    this.replicas.close()
    await this.#tiering.close()
    this.#validation.close()
    this.metadata.close()
    this.access?.close()
    await this.features.close()
    await this.#snapshots.close()
    try {
      await this.logs.close({ brokerEpoch: this.#brokerEpoch === -1 ? undefined : this.#brokerEpoch })
      await this.#lease?.release()
    } finally {
      this.#lease?.close()
      this.#dependencies.probe?.close()
    }
  }

  /** With its data dir offline a broker serves nothing, though the volume may be well again: others are to lead it all. */
  async #checkHealth(): Promise<void> {
    if (this.logs.isOffline) throw new Error('the data directory is offline')
    await (this.#dependencies.probe ?? mainLoopProbe).check()
  }

  /** Time since the store last accepted a write of this broker's Lease; 0 until it tries to register. */
  get storeContactAgeMs(): number {
    return this.#lease?.contactAgeMs ?? 0
  }

  /** Undefined until a share consumer has fetched from this broker, or dead letters were pending. */
  get shares(): ShareManager | undefined {
    return this.#shares.loaded
  }

  /** Undefined without an object store, and before the broker has joined. */
  get tiering(): Tiering | undefined {
    return this.#tiering.loaded
  }

  /** Likewise. */
  get backup(): ClusterBackup | undefined {
    return this.tiering?.backup
  }

  get logNeedingBucket(): UnifiedLog | undefined {
    return this.#tiering.logNeedingBucket
  }

  /** Undefined until the cluster has had a Mirror. */
  get mirroring(): Mirroring | undefined {
    return this.#mirroring.loaded
  }

  #logManager(): LogManager {
    const { config, brokerId, clusterId, folder } = this.#options
    const { disk, clock, timers, random, logger, cleanerKernel } = this.#dependencies
    const { tailCacheBytes, maxTailCacheBytes, indexCacheBytes, producerStateBytes } = budgetSizesOf(config)
    return new LogManager(
      { disk, clock, timers, random, logger },
      {
        folder,
        clusterId,
        nodeId: brokerId,
        retentionCheckIntervalMs: config.get('log.retention.check.interval.ms'),
        recoveryPointIntervalMs: config.get('log.flush.offset.checkpoint.interval.ms'),
        logStartIntervalMs: config.get('log.flush.start.offset.checkpoint.interval.ms'),
        producerIdExpirationMs: config.get('producer.id.expiration.ms'),
        tailCacheBytes,
        maxTailCacheBytes,
        indexCacheBytes,
        producerStateBytes,
        journalBytes: config.get('ottla.journal.bytes'),
        markVolume: (levels) => this.features.markVolume(levels),
        freeSpaceFloorBytes: config.get('ottla.disk.free.bytes.min'),
        logConfigOf: (topicName) => this.#logConfigOf(topicName),
        cleanerConfig: () => cleanerConfigFrom(this.configs.current),
        ...(cleanerKernel === undefined ? {} : { cleanerKernel }),
      },
      {
        onProgress: (log) => this.replicas.logProgressed(log),
        onFailure: (log) => this.replicas.logFailed(log),
      },
    )
  }

  #logConfigOf(topicName: string): LogConfig {
    const { metadata } = this
    const own = metadata.topicConfig(topicName)
    return this.#logConfigs.of(metadata.isOwnerKnown(topicName) ? own : { ...own, ...KEEP_ALL }, this.#limitsTimestamps)
  }

  #handlerContext(): BrokerContext {
    const { brokerId, clusterId, folder, interBrokerListener, boundListeners: listeners = [] } = this.#options
    const { store, disk, clock, timers } = this.#dependencies
    const { configs, metadata, logs, replicas, groups, transactions, features, quotas, access } = this
    const { scramAdmin, fetchSessions, ends, topicAdmin: topics, clientLogger: logger } = this
    const cluster = clusterStateRef(store.namespace)
    return {
      ...{ brokerId, clusterId, listeners, interBrokerListener, store, clock, timers, logger, configs, metadata },
      ...{ replicas, groups, transactions, features, topics, quotas, access, scramAdmin, fetchSessions, ends },
      get config() {
        return configs.current
      },
      leaderThrottle: this.replication.leaderThrottle,
      loadShares: () => this.#shares.load(),
      mirroring: () => this.mirroring,
      commander: new TopicCommander({ store, metadata, timers }),
      configAdmin: new ConfigAdmin({ brokerId, store, cluster, metadata, configs, topics, timers, logger }),
      quotaAdmin: new QuotaAdmin({ store, metadata, timers }),
      aclAdmin: access?.servesAcls ? new AclAdmin(store, access.credentials) : undefined,
      producerIds: this.#producerIds,
      logDir: { path: folder, isOffline: () => logs.isOffline, space: () => disk.space(folder) },
      validation: this.#validation,
      storeContactAgeMs: () => this.storeContactAgeMs,
      hasSpaceForProducers: () => !logs.isBelowFloor,
    }
  }

  #followConfigs(): void {
    this.metadata.subscribe(({ clusterChanged, brokersChanged }) => {
      if (clusterChanged || brokersChanged) this.#takeDynamicConfigs()
      if (brokersChanged && this.#limitsTimestamps === supportsFullInt64(this.metadata)) {
        this.#limitsTimestamps = !this.#limitsTimestamps
        this.replicas.updateConfigs()
      }
    })
    this.configs.subscribe(() => this.replicas.updateConfigs())
  }

  async #startLoadReporter(incarnation: string): Promise<LoadReporter> {
    const { LoadReporter } = await import('./lifecycle/load-reporter.ts')
    const { replicas, logs, configs } = this
    const { brokerId } = this.#options
    const queues = (): Iterable<string> => this.shares?.loadedTopics() ?? []
    return new LoadReporter({ ...this.#dependencies, brokerId, incarnation, replicas, logs, configs, queues })
  }

  #leaseKeeper(incarnation: string): LeaseKeeper {
    const { store, clock, timers, logger, onLeaseLost } = this.#dependencies
    const { brokerId, config } = this.#options
    return new LeaseKeeper({
      store,
      namespace: store.namespace,
      brokerId,
      incarnation,
      clock,
      timers,
      logger,
      probe: { check: () => this.#checkHealth() },
      report: () =>
        this.#incarnation === undefined
          ? undefined
          : {
              ...this.replication.reachability(),
              isDiskFull: this.logs.isBelowFloor,
              volume: { ...this.logs.volume, floorBytes: this.#options.config.get('ottla.disk.free.bytes.min') },
            },
      volumeSequence: () => this.logs.sequence.text,
      heartbeatIntervalMs: config.get('broker.heartbeat.interval.ms'),
      sessionTimeoutMs: config.get('broker.session.timeout.ms'),
      onLost: onLeaseLost ?? throwUncaught,
    })
  }

  #reportOffline(status: StatusReporter): void {
    const offlineKeys = (): readonly string[] => this.replicas.offlineKeys()
    const logEnds = (maxCount: number): Record<string, ReplicaLogEnd> => this.replicas.logEnds(maxCount)
    const own = { brokerId: this.#options.brokerId, brokerEpoch: this.#brokerEpoch, logger: this.#dependencies.logger }
    const stored = (): BrokerStatus | undefined => this.metadata.brokerResource(own.brokerId)?.status
    const check = status.report(offlineReport({ ...own, offlineKeys, logEnds, status: stored }))
    this.replicas.subscribe(({ isOnline, logEnd }) => {
      if (!isOnline || logEnd !== undefined) check()
    })
  }

  #takeDynamicConfigs(): void {
    const { metadata, configs } = this
    configs.update({
      dynamicBroker: metadata.brokerResource(this.#options.brokerId)?.spec.config ?? {},
      ...configLayersOf(metadata.cluster),
    })
  }

  #highestProducerId(): number {
    let highest = this.logs.highestProducerId
    for (const shard of this.transactions.coordinator.shards) highest = Math.max(highest, shard.highestProducerId)
    for (const { brokerId } of this.metadata.brokers()) {
      highest = higherProducerId(highest, this.metadata.brokerResource(brokerId)?.status?.highestProducerId ?? -1)
    }
    return highest
  }
}

/** Nothing else may run in this process: whatever handles uncaught errors ends it. */
function throwUncaught(error: Error): void {
  setImmediate(() => {
    throw error
  })
}

function cleanerConfigFrom(config: BrokerConfig): CleanerConfig {
  return {
    isEnabled: config.get('log.cleaner.enable'),
    dedupeBufferBytes: config.get('log.cleaner.dedupe.buffer.size'),
    maxLoad: config.get('log.cleaner.io.buffer.load.factor'),
    ioBufferBytes: config.get('log.cleaner.io.buffer.size'),
    maxBytesPerSecond: config.get('log.cleaner.io.max.bytes.per.second'),
    backoffMs: config.get('log.cleaner.backoff.ms'),
  }
}
