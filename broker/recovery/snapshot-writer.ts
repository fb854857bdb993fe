/**
 * Keeps the metadata snapshot on the volume up to date: at the start, about a second after a change, and at a clean stop.
 *
 * Writes only while the store still has this broker's registration on the same timeline. Once that is gone, the store is being
 * torn down or restored, and the snapshot is better than what the cache shows.
 */
import type { Clock } from '../../common/clock.ts'
import type { Disk } from '../../common/disk.ts'
import type { Logger } from '../../common/logger.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import type { LiveConfig } from '../../crds/config/live-config.ts'
import { recordedDeletions } from '../../crds/deletions.ts'
import { timelineOf } from '../../crds/recovery.ts'
import type { MetadataSnapshot } from '../../crds/volume-contents.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import { Coalesced } from '../storage/coalesced.ts'
import type { LogManager } from '../storage/log-manager.ts'
import { readSnapshot, writeSnapshot } from './snapshot-file.ts'
import { takeSnapshot } from './take-snapshot.ts'

export interface SnapshotWriterOptions {
  readonly brokerId: number
  readonly metadata: MetadataCache
  readonly configs: LiveConfig
  readonly logs: LogManager
  readonly disk: Disk
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

/** Collects the changes of a failover into one write, after the failover. */
const WRITE_DELAY_MS = 1000

export class SnapshotWriter {
  readonly #options: SnapshotWriterOptions
  readonly #write = new Coalesced(() => this.#writeIfChanged())
  readonly #deletedTopicIds = new Set<string>()
  #snapshot: MetadataSnapshot | undefined
  #incarnation: string | undefined
  #timeline: string | undefined
  #timer: TimerHandle | undefined
  #hasChanged = false
  #isFailing = false
  #isClosed = false

  constructor(options: SnapshotWriterOptions) {
    this.#options = options
  }

  /** To be called once `incarnation` is acknowledged. */
  async start(incarnation: string): Promise<void> {
    const { metadata, configs, logs, disk, logger } = this.#options
    this.#incarnation = incarnation
    this.#timeline = metadata.cluster && timelineOf(metadata.cluster)
    const saved = await readSnapshot(disk, logs.folder, logger)
    // A topic that is neither in the store nor on this volume is left to the brokers that hold it.
    const held = new Set([...logs.logs()].map(({ topicId }) => topicId))
    const exists = (topicId: string): boolean => held.has(topicId) || metadata.topicNameById(topicId) !== undefined
    this.#snapshot = saved && { ...saved, topics: saved.topics.filter(({ topicId }) => exists(topicId)) }
    metadata.subscribe(({ clusterChanged }) => {
      if (clusterChanged) this.#noteDeletions()
      this.#scheduleWrite()
    })
    configs.subscribe(() => this.#scheduleWrite())
    this.#noteDeletions()
    this.#scheduleWrite()
    await this.#write.run()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#timer?.cancel()
    await this.#write.run()
  }

  /** A deletion record may be gone again before the next write. */
  #noteDeletions(): void {
    for (const topicId of recordedDeletions(this.#options.metadata.cluster).keys()) this.#deletedTopicIds.add(topicId)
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
    this.#snapshot = takeSnapshot({
      metadata,
      state,
      config: configs.current,
      previous: this.#snapshot,
      deletedTopicIds: this.#deletedTopicIds,
      nowMs: clock.wallMs(),
    })
    this.#deletedTopicIds.clear()
    try {
      await writeSnapshot(disk, logs.folder, this.#snapshot)
      this.#isFailing = false
    } catch (error) {
      // The file is replaced atomically, so the previous snapshot stands.
      if (!this.#isFailing) logger.warn({ err: error }, 'could not write the metadata snapshot; retrying')
      this.#isFailing = true
      this.#scheduleWrite()
    }
  }
}
