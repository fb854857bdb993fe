/**
 * Bounds the bytes a second that replicas outside the ISR take (docs/design/replication.md, R32). Each broker has one throttle for
 * what it sends as leader, and one for what it fetches as follower. Replicas in sync are neither held up nor counted.
 *
 * Kafka's rate (KIP-73) counts every byte of the replicas that a topic config names. The rates of moves count only the backlog of
 * new replicas: as much as producers add meanwhile is free, so a copy gains on its leader however fast they write.
 */
import type { Clock } from '../../common/clock.ts'
import { TokenBucket } from '../../common/token-bucket.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import { effectiveMinIsr } from '../../crds/rules/in-sync-replicas.ts'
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

/** One partition's records in a response. `length` and `end` share a unit: bytes on the leader, offsets on the follower. */
export interface Transfer {
  readonly sizeBytes: number
  readonly length: number
  /** Grows by what producers add to the partition. */
  readonly end: number
}

/** A new replica, as of its last transfer. */
interface Copy {
  /** Another epoch starts afresh: what was produced while a broker was down is backlog. */
  readonly partitionEpoch: number
  readonly end: number
  /** What producers have added, less what was copied for free. */
  readonly credit: number
  /** That transfer took nothing of the backlog, so the next need not wait. */
  readonly wasFree: boolean
}

/** A changed rate is taken up within this time. */
const MAX_WAIT_MS = 1000
/** A fetch that the leader holds back may wait this long, so a smaller burst would lose part of the rate. */
const MOVE_BURST_SECONDS = 0.1
/** A backlog comes in small pieces, since producers' fsyncs wait behind each. */
const PIECES_PER_SECOND = 100
const MIN_PIECE_BYTES = 16 * 1024
const NO_LIMITS: readonly RateLimit[] = []

export class ReplicationThrottle {
  readonly #options: ReplicationThrottleOptions
  readonly #named: RateLimit
  readonly #move: RateLimit
  readonly #rebalance: RateLimit
  /** By the broker that fetches. */
  readonly #copies = new WeakMap<Partition, Map<number, Copy>>()

  constructor(options: ReplicationThrottleOptions) {
    const { side, config, clock } = options
    const rateName = `${side}.replication.throttled.rate` as const
    this.#options = options
    this.#named = new RateLimit(() => config().get(rateName), 1, clock)
    this.#move = new RateLimit(() => config().get('ottla.move.bytes.per.second'), MOVE_BURST_SECONDS, clock)
    this.#rebalance = new RateLimit(() => config().get('ottla.rebalance.bytes.per.second'), MOVE_BURST_SECONDS, clock)
  }

  /** Whether any replica may have to wait. */
  get isExhausted(): boolean {
    return this.#named.waitMs() + this.#move.waitMs() + this.#rebalance.waitMs() > 0
  }

  /** For how long `brokerId` gets nothing of the partition, at most a second; 0: it goes on. */
  waitMs(partition: Partition, brokerId: number): number {
    let waitMs = this.#isNamed(partition, brokerId) ? this.#named.waitMs() : 0
    for (const limit of this.#backlogLimits(partition, brokerId)) waitMs = Math.max(waitMs, limit.waitMs())
    return waitMs
  }

  /** The most that one response should bring `brokerId` of the partition. */
  maxBytes(partition: Partition, brokerId: number): number {
    let rate = Infinity
    for (const limit of this.#backlogLimits(partition, brokerId)) rate = Math.min(rate, limit.rate())
    return Math.max(MIN_PIECE_BYTES, Math.ceil(rate / PIECES_PER_SECOND))
  }

  /** Counts what `brokerId` was sent, or has fetched. */
  charge(partition: Partition, brokerId: number, { sizeBytes, length, end }: Transfer): void {
    if (this.#isNamed(partition, brokerId)) this.#named.take(sizeBytes)
    const limits = this.#moveLimits(partition, brokerId)
    if (limits.length === 0 || length === 0) return
    const last = this.#copyOf(partition, brokerId)
    const credit = last === undefined ? 0 : last.credit + end - last.end
    const free = Math.min(credit, length)
    for (const limit of limits) limit.take(sizeBytes * (1 - free / length))
    const copy = {
      partitionEpoch: partition.entry.partitionEpoch,
      end,
      credit: credit - free,
      wasFree: free === length,
    }
    this.#copies.set(partition, (this.#copies.get(partition) ?? new Map<number, Copy>()).set(brokerId, copy))
  }

  #isNamed({ topicName, partition, entry }: Partition, brokerId: number): boolean {
    if (entry.isr.includes(brokerId) || !this.#named.isSet) return false
    const named = this.#options.metadata.topicConfig(topicName)[`${this.#options.side}.replication.throttled.replicas`]
    if (named === undefined) return false
    return named === '*' || named.split(',').includes(`${partition}:${this.#options.brokerId}`)
  }

  /** None below min ISR, where producers may be waiting for this copy. */
  #moveLimits({ entry }: Partition, brokerId: number): readonly RateLimit[] {
    const isCopy = entry.addingReplicas?.includes(brokerId) === true && !entry.isr.includes(brokerId)
    if (!isCopy || entry.isr.length < effectiveMinIsr(entry)) return NO_LIMITS
    return entry.rebalancing === true ? [this.#move, this.#rebalance] : [this.#move]
  }

  /** The limits of the next transfer. None at the high watermark: the copy is joining the ISR, and acks=all already waits for it. */
  #backlogLimits(partition: Partition, brokerId: number): readonly RateLimit[] {
    const limits = this.#moveLimits(partition, brokerId)
    if (limits.length === 0) return limits
    const copy = this.#copyOf(partition, brokerId)
    const isCaughtUp =
      this.#options.side === 'leader'
        ? partition.followerOffset(brokerId) >= partition.highWatermark
        : partition.log.nextOffset >= (copy?.end ?? Infinity)
    return isCaughtUp || copy?.wasFree === true ? NO_LIMITS : limits
  }

  #copyOf(partition: Partition, brokerId: number): Copy | undefined {
    const copy = this.#copies.get(partition)?.get(brokerId)
    return copy?.partitionEpoch === partition.entry.partitionEpoch ? copy : undefined
  }
}

class RateLimit {
  /** Bytes a second. */
  readonly rate: () => number
  readonly #burstSeconds: number
  readonly #clock: Clock
  readonly #bucket = new TokenBucket()

  constructor(rate: () => number, burstSeconds: number, clock: Clock) {
    this.rate = rate
    this.#burstSeconds = burstSeconds
    this.#clock = clock
  }

  get isSet(): boolean {
    return this.rate() <= Number.MAX_SAFE_INTEGER
  }

  waitMs(): number {
    if (!this.isSet) return 0
    const rate = this.rate()
    const left = this.#bucket.left(rate, rate * this.#burstSeconds, this.#clock.monotonicMs())
    if (left > 0) return 0
    return rate <= 0 ? MAX_WAIT_MS : Math.min(MAX_WAIT_MS, 1 + (-left / rate) * 1000)
  }

  take(bytes: number): void {
    if (this.isSet) this.#bucket.take(bytes)
  }
}
