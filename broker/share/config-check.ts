/** Compares this broker's copy of a GroupConfig with a consistent read, before a step that cannot be undone (Q15). */
import { isDeepStrictEqual } from 'node:util'
import type { Clock } from '../../common/clock.ts'
import type { Logger } from '../../common/logger.ts'
import { sleep, type Timers } from '../../common/timers.ts'
import { groupConfigObjectName } from '../../crds/types/group-config.ts'
import type { ResourceStore } from '../../store/resource-store.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'

/** Unknown: the store failed. */
export type ConfigFreshness = 'current' | 'stale' | 'unknown'

export interface ConfigCheckOptions {
  readonly store: Pick<ResourceStore, 'namespace' | 'get'>
  readonly metadata: Pick<MetadataCache, 'groupConfig'>
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

/** A group that keeps rejecting records occupies the store for a twentieth of the time: a read is followed by a longer pause. */
const PAUSE_FACTOR = 20
const MAX_PAUSE_MS = 500

export class ConfigCheck {
  readonly #options: ConfigCheckOptions
  /** By group id. One read of a group runs at a time, and the callers that come during it or its pause share the next. */
  readonly #running = new Map<string, Promise<void>>()
  readonly #next = new Map<string, Promise<ConfigFreshness>>()

  constructor(options: ConfigCheckOptions) {
    this.#options = options
  }

  freshnessOf(groupId: string): Promise<ConfigFreshness> {
    let next = this.#next.get(groupId)
    if (next === undefined) {
      next = Promise.resolve(this.#running.get(groupId)).then(() => {
        const { clock, timers } = this.#options
        const startMs = clock.monotonicMs()
        const read = this.#compare(groupId)
        const paused = read.then(async () => {
          const pauseMs = Math.min(MAX_PAUSE_MS, PAUSE_FACTOR * Math.floor(clock.monotonicMs() - startMs))
          if (pauseMs > 0) await sleep(timers, pauseMs)
          this.#running.delete(groupId)
        })
        this.#next.delete(groupId)
        this.#running.set(groupId, paused)
        return read
      })
      this.#next.set(groupId, next)
    }
    return next
  }

  async #compare(groupId: string): Promise<ConfigFreshness> {
    const { store, metadata, logger } = this.#options
    try {
      const stored = await store.get('GroupConfig', {
        namespace: store.namespace,
        name: groupConfigObjectName(groupId),
      })
      return isDeepStrictEqual({ ...stored?.spec.config }, { ...metadata.groupConfig(groupId) }) ? 'current' : 'stale'
    } catch (error) {
      logger.warn(
        { groupId, err: error },
        "could not read a share group's config from the metadata store; if this lasts, check the broker's connection to it",
      )
      return 'unknown'
    }
  }
}
