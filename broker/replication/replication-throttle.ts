/**
 * Bounds what replicas that catch up take (KIP-73): bytes a second, of the replicas that a topic config names. Each broker
 * has one for what it sends as leader, one for what it fetches as follower. Replicas in sync are neither held up nor counted.
 */
import type { Clock } from '../../common/clock.ts'
import { TokenBucket } from '../../common/token-bucket.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import type { Partition } from './partition.ts'

export type ThrottledSide = 'leader' | 'follower'

export interface ReplicationThrottleOptions {
  readonly side: ThrottledSide
  readonly brokerId: number
  readonly config: () => BrokerConfig
  readonly metadata: Pick<MetadataCache, 'topicConfig'>
  readonly clock: Clock
}

/** A changed rate is taken up within this time. */
const MAX_WAIT_MS = 1000

export class ReplicationThrottle {
  readonly #options: ReplicationThrottleOptions
  readonly #bucket = new TokenBucket()
  readonly #rateName: `${ThrottledSide}.replication.throttled.rate`

  constructor(options: ReplicationThrottleOptions) {
    this.#options = options
    this.#rateName = `${options.side}.replication.throttled.rate`
  }

  /** For how long replicas that are throttled get nothing, at most a second; 0: they go on. */
  waitMs(): number {
    const rate = this.#rate
    if (rate > Number.MAX_SAFE_INTEGER) return 0
    const left = this.#bucket.left(rate, rate, this.#options.clock.monotonicMs())
    if (left > 0) return 0
    return rate <= 0 ? MAX_WAIT_MS : Math.min(MAX_WAIT_MS, 1 + (-left / rate) * 1000)
  }

  /** Whether `brokerId`, which fetches the partition, is throttled here: it is not in sync, and the topic names it. */
  isThrottled({ topicName, partition, entry }: Partition, brokerId: number): boolean {
    if (entry.isr.includes(brokerId) || this.#rate > Number.MAX_SAFE_INTEGER) return false
    const named = this.#options.metadata.topicConfig(topicName)[`${this.#options.side}.replication.throttled.replicas`]
    if (named === undefined) return false
    return named === '*' || named.split(',').includes(`${partition}:${this.#options.brokerId}`)
  }

  /** Counts what a throttled replica was sent, or has fetched. */
  charge(bytes: number): void {
    this.#bucket.take(bytes)
  }

  get #rate(): number {
    return this.#options.config().get(this.#rateName)
  }
}
