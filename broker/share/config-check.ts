/** Compares this broker's copy of a GroupConfig with a consistent read, before a step that cannot be undone (Q15). */
import { isDeepStrictEqual } from 'node:util'
import type { Logger } from '../../common/logger.ts'
import { groupConfigObjectName } from '../../crds/types/group-config.ts'
import type { ResourceStore } from '../../store/resource-store.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'

/** Unknown: the store failed. */
export type ConfigFreshness = 'current' | 'stale' | 'unknown'

export interface ConfigCheckOptions {
  readonly store: Pick<ResourceStore, 'namespace' | 'get'>
  readonly metadata: Pick<MetadataCache, 'groupConfig'>
  readonly logger: Logger
}

export class ConfigCheck {
  readonly #options: ConfigCheckOptions
  /** By group id. One read of a group runs at a time, and the callers that come meanwhile share the next. */
  readonly #running = new Map<string, Promise<ConfigFreshness>>()
  readonly #next = new Map<string, Promise<ConfigFreshness>>()

  constructor(options: ConfigCheckOptions) {
    this.#options = options
  }

  freshnessOf(groupId: string): Promise<ConfigFreshness> {
    let next = this.#next.get(groupId)
    if (next === undefined) {
      next = Promise.resolve(this.#running.get(groupId)).then(() => {
        const running = this.#compare(groupId).finally(() => this.#running.delete(groupId))
        this.#next.delete(groupId)
        this.#running.set(groupId, running)
        return running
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
