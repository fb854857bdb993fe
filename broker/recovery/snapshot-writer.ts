/**
 * Keeps the metadata snapshot on the volume up to date: at the start, about a second after a change, and at a clean stop.
 * A change of a mirror state is written at once, since a recovery takes from it whether a partition accepts producers.
 *
 * Writes only while the store still has this broker's registration on the same timeline. Once that is gone, the store is being
 * torn down or restored, and the snapshot is better than what the cache shows.
 */
import type { Clock } from '../../common/clock.ts'
import type { Disk } from '../../common/disk.ts'
import type { Logger } from '../../common/logger.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import type { LiveConfig } from '../../config/live-config.ts'
import { recordedDeletions } from '../../crds/types/deletions.ts'
import { timelineOf } from '../../crds/rules/recovery.ts'
import type { PartitionMirror } from '../../crds/types/mirror.ts'
import type { MetadataSnapshot, SavedTopic } from '../../crds/types/volume-contents.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import { Coalesced } from '../storage/coalesced.ts'
import type { LogManager } from '../storage/log-manager.ts'
import { readSnapshot, writeSnapshot } from './snapshot-file.ts'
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

/** Collects the changes of a failover into one write, after the failover. */
const WRITE_DELAY_MS = 1000

export class SnapshotWriter {
  readonly #options: SnapshotWriterOptions
  readonly #write = new Coalesced(() => this.#writeIfChanged())
  readonly #deletedTopicIds = new Set<string>()
  /** By key, of the entries that have one. */
  readonly #mirrorStates = new Map<string, string>()
  #snapshot: MetadataSnapshot | undefined
  /** Of `#snapshot`: the topic ids by name, and the deleted ones. */
  #savedIds = new Map<string, string>()
  #savedDeletions = new Set<string>()
  #writtenTopics: readonly SavedTopic[] = []
  #incarnation: string | undefined
  #timeline: string | undefined
  #timer: TimerHandle | undefined
  #hasChanged = false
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
    return isSuperseded(topicId, this.#savedIds.get(topicName), isDeleted)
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
    metadata.subscribe(({ clusterChanged, partitions }) => {
      if (clusterChanged) this.#noteDeletions()
      this.#scheduleWrite()
      if (this.#noteMirrorStates(partitions)) void this.#write.run()
    })
    configs.subscribe(() => this.#scheduleWrite())
    this.#noteDeletions()
    this.#noteMirrorStates(metadata.keys())
    this.#scheduleWrite()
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
    this.#savedIds = new Map(snapshot?.topics.map(({ name, topicId }) => [name, topicId]))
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

  #scheduleWrite(): void {
    if (this.#isClosed) return
    this.#hasChanged = true
    this.#timer ??= this.#options.timers.schedule(WRITE_DELAY_MS, () => {
      this.#timer = undefined
      void this.#write.run()
    })
  }

  async #writeIfChanged(): Promise<void> {
    const { brokerId, metadata, configs, logs, disk, clock, logger } = this.#options
    const state = metadata.cluster
    if (!this.#hasChanged || logs.isOffline || state === undefined || timelineOf(state) !== this.#timeline) return
    if (metadata.brokerResource(brokerId)?.status?.incarnation !== this.#incarnation) return
    this.#hasChanged = false
    const snapshot = takeSnapshot({
      metadata,
      state,
      config: configs.current,
      previous: this.#snapshot,
      deletedTopicIds: this.#deletedTopicIds,
      nowMs: clock.wallMs(),
      hasBucket: this.#options.hasBucket,
    })
    this.#setSnapshot(snapshot)
    this.#deletedTopicIds.clear()
    try {
      await writeSnapshot(disk, logs.folder, snapshot)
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
