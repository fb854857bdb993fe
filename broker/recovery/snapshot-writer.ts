/**
 * Keeps the metadata snapshot on the volume up to date: at the start, about a second after a change, and at a clean stop.
 * A change of a mirror state is written at once, since a recovery takes from it whether a partition accepts producers.
 * The epochs that a failover raises may wait for a minute (docs/design/recovery.md, V22).
 *
 * Writes only while the store still has this broker's registration on the same timeline. Once that is gone, the store is being
 * torn down or restored, and the snapshot is better than what the cache shows.
 */
import type { Clock } from '../../common/clock.ts'
import type { Disk } from '../../common/disk.ts'
import type { Logger } from '../../common/logger.ts'
import { pauseEachTurn } from '../../common/pause.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import type { LiveConfig } from '../../config/live-config.ts'
import type { ClusterState } from '../../crds/types/cluster-state.ts'
import { recordedDeletions } from '../../crds/types/deletions.ts'
import { timelineOf } from '../../crds/rules/recovery.ts'
import type { PartitionMirror } from '../../crds/types/mirror.ts'
import type { MetadataSnapshot, SavedTopic } from '../../crds/types/volume-contents.ts'
import type { MetadataCache, MetadataDelta } from '../metadata/metadata-cache.ts'
import { Coalesced } from '../storage/coalesced.ts'
import type { LogManager } from '../storage/log-manager.ts'
import { SnapshotChanges } from './snapshot-changes.ts'
import { readSnapshot, serializeSnapshot, writeSnapshot } from './snapshot-file.ts'
import { isSuperseded, takeSnapshot } from './take-snapshot.ts'

export interface SnapshotWriterOptions {
  readonly brokerId: number
  readonly metadata: MetadataCache
  readonly configs: LiveConfig
  readonly logs: LogManager
  readonly disk: Disk
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly hasBucket: boolean
}

/** Collects changes that come together into one write. */
const WRITE_DELAY_MS = 1000
const MAX_LAG_MS = 60_000

export class SnapshotWriter {
  readonly #options: SnapshotWriterOptions
  readonly #write = new Coalesced(() => this.#writeIfDue())
  readonly #deletedTopicIds = new Set<string>()
  /** By key, of the entries that have one. */
  readonly #mirrorStates = new Map<string, string>()
  #snapshot: MetadataSnapshot | undefined
  /** Of `#snapshot`: the topics by name, and the deleted ids. */
  #savedTopics = new Map<string, SavedTopic>()
  #savedDeletions = new Set<string>()
  #writtenTopics: readonly SavedTopic[] = []
  #incarnation: string | undefined
  #timeline: string | undefined
  #timer: TimerHandle | undefined
  /** Those that were not compared with `#snapshot` yet. */
  #changes = new SnapshotChanges()
  /** Monotonic: the first change that is not written. */
  #changedAtMs: number | undefined
  #isFailing = false
  #isClosed = false

  constructor(options: SnapshotWriterOptions) {
    this.#options = options
  }

  /** To be called before any replica is opened. */
  async load(): Promise<void> {
    const { logs, disk, logger } = this.#options
    this.#setSnapshot(await readSnapshot(disk, logs.folder, logger))
  }

  /** Whether this broker saw the topic id deleted and its name reused, so that an entry of it comes from outdated metadata. */
  isSuperseded(topicName: string, topicId: string): boolean {
    const isDeleted = (id: string): boolean => this.#savedDeletions.has(id) || this.#deletedTopicIds.has(id)
    return isSuperseded(topicId, this.#savedTopics.get(topicName)?.topicId, isDeleted)
  }

  /** To be called after {@link load}, once `incarnation` is acknowledged. */
  async start(incarnation: string): Promise<void> {
    const { metadata, configs, logs } = this.#options
    this.#incarnation = incarnation
    this.#timeline = metadata.cluster && timelineOf(metadata.cluster)
    const saved = this.#snapshot
    // A topic that is not on this volume, and whose name is not in the store, is left to the brokers that hold it.
    const held = new Set([...logs.logs()].map(({ topicId }) => topicId))
    const exists = ({ name, topicId }: SavedTopic): boolean => held.has(topicId) || metadata.topic(name) !== undefined
    this.#setSnapshot(saved && { ...saved, topics: saved.topics.filter(exists) })
    metadata.subscribe((delta) => {
      if (delta.clusterChanged) this.#noteDeletions()
      this.#noteChange(delta)
      if (this.#noteMirrorStates(delta.partitions)) void this.#write.run()
    })
    configs.subscribe(() => this.#noteChange())
    this.#noteDeletions()
    this.#noteMirrorStates(metadata.keys())
    this.#noteChange()
    await this.#write.run()
  }

  /** The mirror state that a recovery would find on this volume. */
  savedMirror(topicId: string, partition: number): PartitionMirror | undefined {
    return this.#writtenTopics.find((topic) => topic.topicId === topicId)?.partitions[partition]?.mirror
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#timer?.cancel()
    await this.#write.run()
  }

  #setSnapshot(snapshot: MetadataSnapshot | undefined): void {
    this.#snapshot = snapshot
    this.#savedTopics = new Map(snapshot?.topics.map((topic) => [topic.name, topic]))
    this.#savedDeletions = new Set(snapshot?.deletedTopicIds)
  }

  /** A deletion record may be gone again before the next write. */
  #noteDeletions(): void {
    for (const topicId of recordedDeletions(this.#options.metadata.cluster).keys()) this.#deletedTopicIds.add(topicId)
  }

  /** Returns whether one has changed. */
  #noteMirrorStates(keys: Iterable<string>): boolean {
    let hasChanged = false
    for (const key of keys) {
      const mirror = this.#options.metadata.entry(key)?.mirror
      const state = mirror && `${mirror.state} ${mirror.endOffset ?? ''}`
      hasChanged ||= state !== undefined && state !== this.#mirrorStates.get(key)
      if (state === undefined) this.#mirrorStates.delete(key)
      else this.#mirrorStates.set(key, state)
    }
    return hasChanged
  }

  #noteChange(delta?: MetadataDelta): void {
    if (this.#isClosed) return
    this.#changes.add(delta)
    this.#scheduleWrite()
  }

  #scheduleWrite(): void {
    this.#changedAtMs ??= this.#options.clock.monotonicMs()
    if (this.#isClosed) return
    this.#timer ??= this.#options.timers.schedule(WRITE_DELAY_MS, () => {
      this.#timer = undefined
      void this.#write.run()
    })
  }

  async #writeIfDue(): Promise<void> {
    const { brokerId, metadata, logs, clock } = this.#options
    const [state, changedAtMs] = [metadata.cluster, this.#changedAtMs]
    if (changedAtMs === undefined || logs.isOffline || state === undefined) return
    if (timelineOf(state) !== this.#timeline) return
    if (metadata.brokerResource(brokerId)?.status?.incarnation !== this.#incarnation) return
    const saved = this.#snapshot
    const isUrgent = saved === undefined || this.#changes.isUrgent(metadata, saved, this.#savedTopics)
    this.#changes = new SnapshotChanges()
    const isDue = isUrgent || this.#isFailing || this.#isClosed || clock.monotonicMs() - changedAtMs >= MAX_LAG_MS
    if (!isDue) {
      this.#scheduleWrite()
      return
    }
    this.#changedAtMs = undefined
    // The cache may have been cut off since, so epochs alone must not make its configs count as the newest.
    await this.#save(state, isUrgent ? clock.wallMs() : saved.savedAtMs)
  }

  async #save(state: ClusterState, nowMs: number): Promise<void> {
    const { metadata, configs, logs, disk, clock, timers, logger, hasBucket } = this.#options
    const pause = pauseEachTurn(clock, timers)
    const deletedTopicIds = [...this.#deletedTopicIds]
    const snapshot = await takeSnapshot(
      { metadata, state, config: configs.current, previous: this.#snapshot, deletedTopicIds, nowMs, hasBucket },
      pause,
    )
    this.#setSnapshot(snapshot)
    for (const topicId of deletedTopicIds) this.#deletedTopicIds.delete(topicId)
    try {
      await writeSnapshot(disk, logs.folder, await serializeSnapshot(snapshot, pause))
      this.#writtenTopics = snapshot.topics
      this.#isFailing = false
    } catch (error) {
      // The file is replaced atomically, so the previous snapshot stands.
      if (!this.#isFailing) logger.warn({ err: error }, 'could not write the metadata snapshot; retrying')
      this.#isFailing = true
      this.#scheduleWrite()
    }
  }
}
