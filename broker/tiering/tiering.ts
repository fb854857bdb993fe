/** Tiered storage of one broker (docs/design/tiered-storage.md). It is loaded only where a store is configured. */
import pLimit from 'p-limit'
import { ByteBudget } from '../storage/log-cleaner/byte-budget.ts'
import type { Clock } from '../../common/clock.ts'
import type { Logger } from '../../common/logger.ts'
import { PeriodicTask } from '../../common/periodic-task.ts'
import type { Random } from '../../common/random.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import type { TieringProblem } from '../../crds/types/broker.ts'
import { clusterStateRef, isDrill } from '../../crds/types/cluster-state.ts'
import { StoreError, type ResourceStore } from '../../store/resource-store.ts'
import { tieringField, type StatusReporter } from '../lifecycle/status-reporter.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import { BucketLease, type BucketLeaseOptions } from '../recovery/bucket/bucket-lease.ts'
import { PeerPool } from '../peers/peer-pool.ts'
import { ClusterBackup, type ClusterBackupOptions } from '../recovery/bucket/cluster-backup.ts'
import type { Partition } from '../replication/partition.ts'
import type { ReplicaManager } from '../replication/replica-manager.ts'
import { DownloadCache } from '../storage/remote/download-cache.ts'
import type { ObjectStore } from '../storage/remote/object-store.ts'
import { probeConditionalWrites } from '../storage/remote/probe.ts'
import { RemoteFolder } from '../storage/remote/remote-folder.ts'
import { needsBackupTask, type LogBackup } from './backup/log-backup.ts'
import { Bucket, type TieringStats } from './bucket.ts'
import { drillView } from './drill-view.ts'
import { Flusher } from './flusher.ts'
import { Problems } from './problems.ts'
import { TieredReplica, type TieredReplicaDependencies } from './tiered-replica.ts'
import { RoleEndedError } from './tiering-context.ts'

export interface TieringOptions
  extends
    Omit<ClusterBackupOptions, 'bucket' | 'checkWritable' | 'report'>,
    Pick<BucketLeaseOptions, 'incarnation' | 'folder' | 'disk'> {
  readonly clusterId: string
  readonly brokerId: number
  readonly objectStore: ObjectStore
  readonly store: ResourceStore
  readonly metadata: MetadataCache
  readonly replicas: ReplicaManager
  readonly readEntry: (key: string) => Promise<Partition['entry'] | undefined>
  readonly features: TieredReplicaDependencies['features']
  readonly hasSpace: () => boolean
  readonly config: () => BrokerConfig
  /** Of downloads. */
  readonly cacheBytes: number
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  /** Rate-limited. */
  readonly logger: Logger
}

const CONCURRENT_UPLOADS = 2
const CONCURRENT_BACKUPS = 3
const CONCURRENT_SWEEPS = 4
const HOUSEKEEPING_MS = 5000
const MIN_RENEWAL_INTERVAL_MS = 1000
const MAX_RENEWAL_INTERVAL_MS = 5000
const FLUSH_REPORT_PAUSE_MS = 1000
/** A drill takes no lease, and follows production's manifests as `drillView` shows them. */
const DRILL_LEASE = { isHeld: true, check: () => Promise.resolve() }

export class Tiering {
  readonly bucket: Bucket
  readonly problems: Problems
  readonly backup: ClusterBackup
  readonly #options: TieringOptions
  readonly #lease: BucketLease
  readonly #renewals: PeriodicTask
  readonly #shared: TieredReplicaDependencies
  readonly #replicas = new Map<Partition, TieredReplica>()
  readonly #unsubscribe: () => void
  /** Undefined after a failure. */
  #probe: Promise<void> | undefined
  #timer: TimerHandle | undefined
  #hasWritten = false
  #isClosed = false

  /** Call before the replicas are opened. */
  constructor(options: TieringOptions) {
    const { clock, timers, config } = options
    this.#options = options
    const isReadOnly = isDrill(options.state.spec)
    this.bucket = new Bucket(options.objectStore, isReadOnly)
    this.problems = new Problems(options.logger)
    this.#lease = new BucketLease({ ...options, bucket: this.bucket, intervalMs: () => this.#renewalIntervalMs })
    const uploads = new ByteBudget(clock, timers, () => config().get('remote.log.manager.copy.max.bytes.per.second'))
    const downloads = new ByteBudget(clock, timers, () => config().get('remote.log.manager.fetch.max.bytes.per.second'))
    this.#shared = {
      ...options,
      bucket: this.bucket,
      problems: this.problems,
      isReadOnly,
      lease: isReadOnly ? DRILL_LEASE : this.#lease,
      peers: new PeerPool(options, 1),
      cache: new DownloadCache(options.cacheBytes, clock),
      uploadSlots: pLimit(CONCURRENT_UPLOADS),
      backupSlots: pLimit(CONCURRENT_BACKUPS),
      sweepSlots: pLimit(CONCURRENT_SWEEPS),
      throttleUpload: (bytes, checkAborted) => uploads.spend(bytes, checkAborted),
      throttle: (bytes) => downloads.spend(bytes, () => this.#checkOpen()),
      checkWritable: () => this.checkWritable(),
      isCurrent: (partition) => this.#isCurrent(partition),
    }
    this.backup = new ClusterBackup({
      ...options,
      bucket: this.bucket,
      checkWritable: () => this.checkWritable(),
      report: (task, error) => this.problems.set(task, error),
    })
    this.#unsubscribe = options.replicas.subscribe((partition) => this.#partitionChanged(partition))
    this.#runHousekeeping()
    this.#renewals = new PeriodicTask(
      timers,
      () => this.#renewalIntervalMs,
      () => this.#renewLease(),
    )
    if (!isReadOnly) this.#renewals.runNow()
  }

  get problem(): TieringProblem | undefined {
    return this.problems.first
  }

  /** Whether the bucket has passed the probe. */
  get hasWritten(): boolean {
    return this.#hasWritten
  }

  get holdsLease(): boolean {
    return this.#lease.isHeld
  }

  get stats(): Readonly<TieringStats> {
    return this.bucket.stats
  }

  backupOf(partition: Partition): LogBackup | undefined {
    return this.#replicas.get(partition)?.backup
  }

  /** Keeps the Broker's status up to date, and so answers requests for a flush. */
  reportTo(status: StatusReporter): void {
    status.reportField(tieringField(this))
    const flushRecords = (partition: Partition): Promise<void> =>
      this.#replicas.get(partition)?.flush() ?? Promise.reject(new Error('its log is offline'))
    const flusher = new Flusher({ ...this.#options, backup: this.backup, flushRecords })
    status.reportField({ name: 'flush', value: () => flusher.step() ?? {}, pauseMs: FLUSH_REPORT_PAUSE_MS })
  }

  /** See `TieringContext.checkWritable`. */
  async checkWritable(): Promise<void> {
    this.#checkOpen()
    await this.#probeOnce()
    await this.#lease.check()
  }

  /** What is under way fails, and is not reported. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#unsubscribe()
    this.#timer?.cancel()
    this.#renewals.cancel()
    this.#lease.close()
    this.problems.close()
    this.backup.close()
    for (const replica of this.#replicas.values()) replica.close()
    this.#shared.cache.close()
    this.#shared.peers.close()
    await this.bucket.close()
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new RoleEndedError('the broker is stopping')
  }

  #partitionChanged(partition: Partition): void {
    const replica = this.#replicas.get(partition)
    if (this.#options.replicas.partitionOf(partition.key) !== partition || !partition.isOnline) {
      replica?.close()
      this.#replicas.delete(partition)
    } else if (replica !== undefined) replica.changed()
    else if (partition.entry.tiered === true || needsBackupTask(partition)) {
      const prefix = `${this.#options.clusterId}/${partition.topicId}/${partition.partition}/`
      const { bucket, cache, peers, isReadOnly } = this.#shared
      const shared = isReadOnly
        ? { ...this.#shared, bucket: drillView(partition, new RemoteFolder(bucket, prefix, cache), peers) }
        : this.#shared
      this.#replicas.set(partition, new TieredReplica(partition, prefix, shared))
    }
  }

  /** A new config changes no entry. */
  #startBackups(): void {
    for (const partition of this.#options.replicas.partitions())
      if (needsBackupTask(partition)) this.#partitionChanged(partition)
  }

  /** The probe also finds a wrong bucket or key before any topic is tiered. */
  #runHousekeeping(): void {
    if (!this.bucket.isReadOnly) void Promise.allSettled([this.#probeOnce()])
    this.#shared.cache.trim()
    this.#startBackups()
    this.#timer = this.#options.timers.schedule(HOUSEKEEPING_MS, () => this.#runHousekeeping())
  }

  get #renewalIntervalMs(): number {
    const intervalMs = this.#options.config().get('remote.log.manager.task.interval.ms')
    return Math.min(Math.max(intervalMs, MIN_RENEWAL_INTERVAL_MS), MAX_RENEWAL_INTERVAL_MS)
  }

  /** A failure is a reported problem. */
  async #renewLease(): Promise<void> {
    await Promise.allSettled([this.problems.watch('lease', () => this.#probeOnce().then(() => this.#lease.renew()))])
  }

  #probeOnce(): Promise<void> {
    const { clusterId, brokerId } = this.#options
    return (this.#probe ??= this.problems
      .watch('probe', () => probeConditionalWrites(this.bucket, `${clusterId}/probe/${brokerId}-`))
      .then(() => {
        this.#hasWritten = true
      })
      .catch((error: unknown) => {
        this.#probe = undefined
        throw error
      }))
  }

  async #isCurrent({ key, topicName, entry }: Partition): Promise<boolean> {
    const { store, metadata, readEntry, logger } = this.#options
    const { cluster } = metadata
    const topic = metadata.topicResource(topicName)
    if (topic === undefined) return false
    try {
      const stored = await readEntry(key)
      const storedTopic = await store.get('Topic', topic.metadata)
      const storedCluster = await store.get('ClusterState', clusterStateRef(store.namespace))
      return (
        stored?.topicId === entry.topicId &&
        stored.leaderEpoch === entry.leaderEpoch &&
        storedTopic?.metadata.resourceVersion === topic.metadata.resourceVersion &&
        storedCluster?.metadata.resourceVersion === cluster?.metadata.resourceVersion
      )
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
      logger.warn(
        { partition: key, err: error },
        'the metadata store is unreachable, so no tiered records are deleted; retrying',
      )
      return false
    }
  }
}
