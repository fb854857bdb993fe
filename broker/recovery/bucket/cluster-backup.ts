/**
 * A broker's part in keeping the cluster restorable from its bucket (docs/design/recovery.md, V16 to V21). Every broker saves the
 * offsets that it coordinates and marks deleted topics. The live broker with the lowest id also saves the metadata and sweeps.
 * The tasks run side by side, so that a slow one delays no other.
 */
import pLimit from 'p-limit'
import { forEachConcurrently } from '../../../common/for-each-concurrently.ts'
import { PeriodicTask } from '../../../common/periodic-task.ts'
import { within } from '../../../common/within.ts'
import { enablesTiering } from '../../../config/tiering-configs.ts'
import { isDrill } from '../../../crds/types/cluster-state.ts'
import { isReadOnly } from '../../../crds/types/mirror.ts'
import { usesBucket } from '../../../crds/types/partition-slice.ts'
import { GROUP_METADATA_TOPIC } from '../../../crds/types/topic.ts'
import type { GroupCoordinator } from '../../coordinator/group/group-coordinator.ts'
import type { GroupShard } from '../../coordinator/group/group-shard.ts'
import type { GroupRecord } from '../../coordinator/group/records/group-record.ts'
import type { InitialRecords } from '../../coordinator/runtime/coordinator-shard.ts'
import { PeerPool, type PeerPoolOptions } from '../../peers/peer-pool.ts'
import type { Partition } from '../../replication/partition.ts'
import type { ReplicaManager } from '../../replication/replica-manager.ts'
import type { BackupContext } from './backup-context.ts'
import { checkMarked } from './caught-up.ts'
import { DeletedTopics } from './deleted-topics.ts'
import { saveMetadata } from './metadata-backup.ts'
import { restoredOffsets, saveOffsets } from './offsets-backup.ts'
import { listResourceBackups } from './resource-backups.ts'

export interface ClusterBackupOptions extends BackupContext, PeerPoolOptions {
  readonly groups: GroupCoordinator
  readonly replicas: ReplicaManager
  /** Takes the outcome of each attempt at a task: its error, or undefined. */
  readonly report: (task: string, error: unknown) => void
}

interface Task {
  readonly name: string
  /** Resolves with false to be run again soon. */
  readonly work: () => Promise<boolean>
  dueAtMs: number
  running?: Promise<void> | undefined
  /** Of the last attempt. */
  outcome?: 'done' | 'deferred' | 'failed'
}

const TICK_MS = 1000
const RETRY_MS = 5000
/** GCS may put off a write by two seconds. */
const MAX_STOP_DELAY_MS = 3000
const CONCURRENT_SHARDS = 4

export class ClusterBackup {
  readonly deletedTopics: DeletedTopics
  /** For the group coordinator of a cluster that was restored. */
  readonly initialOffsets: InitialRecords<GroupShard, GroupRecord> | undefined
  readonly #options: ClusterBackupOptions
  readonly #peers: PeerPool
  readonly #flushSlots = pLimit(CONCURRENT_SHARDS)
  readonly #metadataTask = task('metadata backup', () => this.#saveMetadata())
  readonly #offsetsTask = task('offsets backup', () => this.#saveOffsets())
  readonly #markTask = task('deletion markers', () => this.deletedTopics.mark().then(() => true))
  readonly #sweepTask = task('deletion sweep', () => this.#sweep())
  readonly #resourcesTask = task('resource backup check', () => this.#checkResources())
  /** The leader epoch and log end at the last save. */
  readonly #savedShards = new WeakMap<Partition, string>()
  /** While this broker saves the metadata: by the wall clock. */
  #writer: { readonly sinceMs: number; savedAtMs?: number; resourcesSavedAtMs?: number | undefined } | undefined
  #partitionsToRestore = ''
  #deletions = ''
  #hasChanged = true
  readonly #ticks: PeriodicTask
  #isClosed = false

  constructor(options: ClusterBackupOptions) {
    this.#options = options
    this.#ticks = new PeriodicTask(options.timers, TICK_MS, () => this.#tick())
    this.#peers = new PeerPool(options, 1)
    this.deletedTopics = new DeletedTopics(options)
    this.initialOffsets =
      options.state.spec.ownership?.replaces === undefined
        ? undefined
        : async (shard, replica, isWanted) => (shard.isRestored ? [] : await this.#restoreOffsets(replica, isWanted))
  }

  /** On the broker that saves the metadata: when it last did, or else began to try, by the wall clock. */
  get savedAtMs(): number | undefined {
    return this.#writer?.savedAtMs ?? this.#writer?.sinceMs
  }

  /** On that broker, if they are checked: the time of the last complete backup of resources, or else of the first check. */
  get resourcesSavedAtMs(): number | undefined {
    return this.#writer?.resourcesSavedAtMs
  }

  get savesMetadata(): boolean {
    return this.#writer !== undefined
  }

  /** Saves now, or throws. */
  async flushMetadata(): Promise<void> {
    // Without the bucket, no backup gets its mark.
    await this.#options.checkWritable()
    await checkMarked(this.#options)
    await this.deletedTopics.mark()
    if (!(await saveMetadata(this.#options))) throw new Error('it changed while it was being saved')
  }

  /** Saves the offsets in a partition of `__consumer_offsets` now, or throws. */
  async flushOffsets(replica: Partition): Promise<void> {
    if (replica.log.nextOffset === 0) return
    const saved = await this.#flushSlots(() => saveOffsets(this.#options, this.#options.groups, replica))
    if (saved === undefined) throw new Error('its coordinator is loading, or another save came first')
    if (saved.isPartial) throw new Error("its largest groups do not fit into the backup; the broker's log names one")
  }

  /** Once the broker has joined. */
  start(): void {
    if (isDrill(this.#options.state.spec)) return
    this.#options.metadata.subscribe(() => (this.#hasChanged = true))
    this.#ticks.runNow()
  }

  /** Saves once more, but waits only briefly, and not at all for a bucket with a `problem`. Resolves with whether the bucket failed. */
  async saveBeforeStop(tiering: {
    readonly problem: { readonly reason: string } | undefined
    readonly holdsLease: boolean
  }): Promise<boolean> {
    const { state, timers, logger } = this.#options
    if (isDrill(state.spec)) return false
    const unsaved = (reason: string, isFailure: boolean): boolean => {
      logger[isFailure ? 'error' : 'warn'](
        { reason },
        'the bucket may lack the latest offsets and metadata; stopping anyway',
      )
      return isFailure
    }
    const { problem, holdsLease } = tiering
    if (problem !== undefined) return unsaved(problem.reason, true)
    const saves = [this.#metadataTask, this.#offsetsTask].map(async (each) => {
      await each.running
      await this.#run(each)
      return each.outcome
    })
    const outcomes = await within(timers, MAX_STOP_DELAY_MS, Promise.all(saves))
    // Every restart waits for the lease, and brokers that stop together hand over to each other. Neither is a failure.
    if (outcomes === undefined) return unsaved(holdsLease ? 'TimedOut' : 'AwaitingLease', holdsLease)
    if (outcomes.includes('failed')) return unsaved('SaveFailed', true)
    return outcomes.includes('deferred') && unsaved('ChangedMeanwhile', false)
  }

  close(): void {
    this.#isClosed = true
    this.#ticks.cancel()
    this.#peers.close()
  }

  #tick(): void {
    const { clock, configs } = this.#options
    if (this.#hasChanged) this.#noteChanges()
    const nowMs = clock.monotonicMs()
    const intervalMs = configs.current.get('ottla.remote.backup.interval.ms')
    for (const each of [this.#metadataTask, this.#offsetsTask, this.#markTask, this.#sweepTask, this.#resourcesTask]) {
      // The interval may have been shortened.
      each.dueAtMs = Math.min(each.dueAtMs, nowMs + intervalMs)
      if (each.dueAtMs <= nowMs) void this.#run(each)
    }
  }

  #noteChanges(): void {
    const { metadata, brokerId, clock } = this.#options
    this.#hasChanged = false
    const liveIds = metadata.brokers().flatMap((broker) => (broker.isFenced ? [] : broker.brokerId))
    const isWriter = Math.min(...liveIds) === brokerId
    if (isWriter && this.#writer === undefined) this.#metadataTask.dueAtMs = 0
    this.#writer = isWriter ? (this.#writer ?? { sinceMs: clock.wallMs() }) : undefined
    const deletions = metadata
      .orderedDeletions()
      .filter((id) => this.deletedTopics.isUnmarked(id))
      .join()
    if (deletions !== '' && deletions !== this.#deletions) this.#markTask.dueAtMs = 0
    this.#deletions = deletions
    if (!isWriter) return
    // A restore finds only the objects of partitions that the saved metadata lists, and must know which refuse producers.
    // It deletes those of a topic whose tiering is off there.
    const partitionsToRestore = metadata
      .topics()
      .filter(
        ({ name, partitions }) =>
          name === GROUP_METADATA_TOPIC || partitions.values().some(usesBucket) || partitions.get(0)?.mirror,
      )
      .map(({ name, topicId, partitions }) => [
        topicId,
        partitions.size,
        [...partitions.values()].filter(isReadOnly).length,
        partitions.values().some(({ backedUp }) => backedUp),
        enablesTiering(metadata.topicResource(name)?.spec.config),
      ])
      .join()
    if (partitionsToRestore !== this.#partitionsToRestore) this.#metadataTask.dueAtMs = 0
    this.#partitionsToRestore = partitionsToRestore
  }

  #run(task: Task): Promise<void> {
    return (task.running ??= this.#attempt(task).finally(() => (task.running = undefined)))
  }

  async #attempt(task: Task): Promise<void> {
    const { clock, configs, report } = this.#options
    task.dueAtMs = clock.monotonicMs() + configs.current.get('ottla.remote.backup.interval.ms')
    try {
      const isDone = await task.work()
      task.outcome = isDone ? 'done' : 'deferred'
      report(task.name, undefined)
      if (isDone) return
    } catch (error) {
      task.outcome = 'failed'
      if (!this.#isClosed) report(task.name, error)
    }
    task.dueAtMs = Math.min(task.dueAtMs, clock.monotonicMs() + RETRY_MS)
  }

  async #saveMetadata(): Promise<boolean> {
    const writer = this.#writer
    if (writer === undefined) return true
    const startMs = this.#options.clock.wallMs()
    const isSaved = await saveMetadata(this.#options)
    if (isSaved) writer.savedAtMs = startMs
    return isSaved
  }

  async #saveOffsets(): Promise<boolean> {
    const { replicas, groups, metadata } = this.#options
    const indexes = [...(metadata.topic(GROUP_METADATA_TOPIC)?.partitions.keys() ?? [])]
    let isDone = true
    await forEachConcurrently(indexes, CONCURRENT_SHARDS, async (index) => {
      const replica = replicas.partition(GROUP_METADATA_TOPIC, index)
      if (replica?.isLeader !== true) this.#options.report(restoreTaskOf(index), undefined)
      // A log that never had a record is unused, or was lost.
      if (replica?.isLeader !== true || replica.log.nextOffset === 0) return
      const position = `${replica.leaderEpoch} ${replica.log.nextOffset}`
      if (this.#savedShards.get(replica) === position) return
      if (await saveOffsets(this.#options, groups, replica)) this.#savedShards.set(replica, position)
      else isDone = false
    })
    return isDone
  }

  async #restoreOffsets(replica: Partition, isWanted: () => boolean): Promise<GroupRecord[]> {
    const { report } = this.#options
    try {
      const records = await restoredOffsets(this.#options, this.#peers, replica, isWanted)
      report(restoreTaskOf(replica.partition), undefined)
      return records
    } catch (error) {
      report(restoreTaskOf(replica.partition), error)
      throw error
    }
  }

  async #checkResources(): Promise<boolean> {
    const { bucket, clusterId, configs, clock } = this.#options
    const writer = this.#writer
    if (writer === undefined) return true
    const isChecked = configs.current.get('ottla.resource.backup.max.age.ms') > 0
    writer.resourcesSavedAtMs = isChecked ? (writer.resourcesSavedAtMs ?? clock.wallMs()) : undefined
    if (!isChecked) return true
    const backups = await listResourceBackups(bucket, clusterId)
    // One with a wrong date must not silence the alert.
    const last = backups.find(({ isPartial, createdAtMs }) => !isPartial && createdAtMs <= clock.wallMs())
    if (last !== undefined) writer.resourcesSavedAtMs = last.createdAtMs
    return true
  }

  async #sweep(): Promise<boolean> {
    if (this.#writer !== undefined) await this.deletedTopics.sweep(this.#writer.savedAtMs ?? 0)
    return true
  }
}

function restoreTaskOf(partition: number): string {
  return `offsets restore ${partition}`
}

function task(name: string, work: Task['work']): Task {
  return { name, work, dueAtMs: 0 }
}
