/** Wires tiered storage into a broker. Its code is loaded only where a store is configured. */
import { TIERED_STORAGE_VERSION } from '../../crds/rules/features.ts'
import { budgetSizesOf } from '../network/budget-sizes.ts'
import type { LogManager } from '../storage/log-manager.ts'
import type { UnifiedLog } from '../storage/log/unified-log.ts'
import type { ObjectStore } from '../storage/remote/object-store.ts'
import type { Tiering, TieringOptions } from './tiering.ts'

export interface TieringLoaderOptions extends Omit<
  TieringOptions,
  'objectStore' | 'state' | 'incarnation' | 'hasSpace' | 'cacheBytes'
> {
  readonly objectStore?: ObjectStore | undefined
  readonly logs: Pick<LogManager, 'logs' | 'isBelowFloor'>
}

export class TieringLoader {
  readonly #options: TieringLoaderOptions
  #loaded: Tiering | undefined

  constructor(options: TieringLoaderOptions) {
    this.#options = options
  }

  get loaded(): Tiering | undefined {
    return this.#loaded
  }

  /** Any log that is to be backed up, whose oldest records are only in tiered storage, or whose leader must claim the manifest there (B5). */
  get logNeedingBucket(): UnifiedLog | undefined {
    const { features, config, logs, metadata } = this.#options
    if (!(TIERED_STORAGE_VERSION in features.levels) && !config().get('ottla.backup.enable')) return undefined
    return [...logs.logs()].find(
      (each) =>
        each.config.isBackedUp ||
        each.logStartOffset < each.localLogStartOffset ||
        metadata.entry(each.topicPartition)?.mustClaim === true,
    )
  }

  /** Whether a deleted topic still lacks its marker in the bucket. */
  isUnmarked(topicId: string): boolean {
    // A broker without its bucket cannot write the marker, so the deletion stays ordered.
    return (
      this.#loaded?.backup.deletedTopics.isUnmarked(topicId) ??
      this.#options.metadata.cluster?.spec.deletions?.tiered?.includes(topicId) === true
    )
  }

  /** Call before the replicas are opened. */
  async start(incarnation: string): Promise<void> {
    const { objectStore, metadata, logs, config, logger } = this.#options
    if (objectStore === undefined) {
      const log = this.logNeedingBucket
      const message =
        'tiered storage is not configured, so nothing is uploaded, and the records in the bucket cannot be read; restart with the former tieredStorage settings or --tiered-storage-dir'
      if (log) logger.error({ partition: log.topicPartition }, message)
      return
    }
    const { Tiering } = await import('./tiering.ts')
    const state = metadata.cluster
    if (state === undefined) throw new Error('the ClusterState was deleted while the broker started')
    this.#loaded = new Tiering({
      ...this.#options,
      ...{ objectStore, state, incarnation },
      hasSpace: () => !logs.isBelowFloor,
      cacheBytes: budgetSizesOf(config()).remoteCacheBytes,
    })
  }

  /** Closes the object store, even if tiering never started. */
  async close(): Promise<void> {
    await (this.#loaded ?? this.#options.objectStore)?.close()
  }
}
