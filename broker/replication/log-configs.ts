import type { LiveConfig } from '../../config/live-config.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import { logConfigFrom, type LogConfig } from '../storage/log/log-config.ts'

const MAX_CACHED = 1000

/** Topics with the same settings share one LogConfig: resolving one for each of 10,000 replicas would block the event loop. */
export class LogConfigs {
  readonly #configs: LiveConfig
  readonly #maxDecompressedBytes: number
  readonly #cache = new Map<string, LogConfig>()
  #cachedFor: BrokerConfig | undefined

  constructor(configs: LiveConfig, maxDecompressedBytes: number) {
    this.#configs = configs
    this.#maxDecompressedBytes = maxDecompressedBytes
  }

  /** `settings`: what the topic sets itself. */
  of(settings: Readonly<Record<string, string>>, limitsTimestamps: boolean): LogConfig {
    const { current } = this.#configs
    if (current !== this.#cachedFor || this.#cache.size >= MAX_CACHED) this.#cache.clear()
    this.#cachedFor = current
    const key = JSON.stringify([settings, limitsTimestamps])
    let config = this.#cache.get(key)
    if (config === undefined) {
      const topic = current.topic(settings)
      config = {
        ...logConfigFrom((name) => topic.text(name)),
        limitsTimestamps,
        maxDecompressedBytes: this.#maxDecompressedBytes,
      }
      this.#cache.set(key, config)
    }
    return config
  }
}
