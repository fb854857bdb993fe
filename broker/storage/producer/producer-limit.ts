/**
 * Bounds the memory of a broker's producer state, by forgetting the producers that have been idle longest. Refusing new ones would
 * not do: a follower has to take every batch.
 */
import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import { pauseEachTurn } from '../../../common/pause.ts'
import type { Timers } from '../../../common/timers.ts'
import type { ProducerCounter, ProducerStateManager } from './producer-state-manager.ts'

/** A row, its hash slots, and its share of unused rows. */
export const BYTES_PER_PRODUCER_STATE = 256
/** An eviction visits all states, so it makes room for many. */
const EVICTED_SHARE = 1 / 8

export type EvictableProducers = Pick<ProducerStateManager, 'producerIdCount' | 'countEvictable' | 'evict'>

export interface ProducerLimitOptions {
  readonly maxBytes: number
  readonly states: () => Iterable<EvictableProducers>
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

export class ProducerLimit implements ProducerCounter {
  readonly maxCount: number
  evictedCount = 0
  /** By the monotonic clock. */
  lastEvictionMs = -Infinity
  readonly #options: ProducerLimitOptions
  /** How many states may be added before they are counted again. */
  #room: number
  #eviction: Promise<void> | undefined

  constructor(options: ProducerLimitOptions) {
    this.#options = options
    this.maxCount = Math.floor(options.maxBytes / BYTES_PER_PRODUCER_STATE)
    this.#room = this.maxCount
  }

  get count(): number {
    let count = 0
    for (const state of this.#options.states()) count += state.producerIdCount
    return count
  }

  /** Evicts nothing before it returns. Reporting too many does no harm. */
  added(count: number): void {
    this.#room -= count
    if (this.#room < 0) this.#eviction ??= Promise.resolve().then(() => this.#enforce())
  }

  async whenEnforced(): Promise<void> {
    await this.#eviction
  }

  async #enforce(): Promise<void> {
    const spare = Math.ceil(this.maxCount * EVICTED_SHARE)
    // More may be added during an eviction.
    for (let excess = this.count - this.maxCount; excess > 0; excess = this.count - this.maxCount) {
      if ((await this.#evict(excess + spare)) < excess) break
    }
    this.#room = Math.max(this.maxCount - this.count, Math.floor(spare / 8))
    this.#eviction = undefined
  }

  async #evict(wanted: number): Promise<number> {
    const { states, clock, timers, logger } = this.#options
    const pause = pauseEachTurn(clock, timers)
    const countsBySecond = new Map<number, number>()
    for (const state of states()) {
      state.countEvictable(countsBySecond)
      await pause()
    }
    const quotas = oldest(countsBySecond, wanted)
    const newestSecond = [...quotas.keys()].at(-1)
    if (newestSecond === undefined) return 0
    let evicted = 0
    for (const state of states()) {
      evicted += state.evict(quotas)
      await pause()
    }
    this.evictedCount += evicted
    if (evicted > 0) this.lastEvictionMs = clock.monotonicMs()
    logger.warn(
      { evicted, limit: this.maxCount, idleSeconds: Math.floor(clock.monotonicMs() / 1000) - newestSecond },
      'producer state reached its share of the memory limit, so the longest idle producers were forgotten; a late retry of theirs ' +
        'would be stored twice. Reuse producers, lower producer.id.expiration.ms, or add memory',
    )
    return evicted
  }
}

/** The earliest counts that add up to `wanted`, ascending. */
function oldest(countsBySecond: ReadonlyMap<number, number>, wanted: number): Map<number, number> {
  const quotas = new Map<number, number>()
  let missing = wanted
  for (const [second, count] of [...countsBySecond].sort(([a], [b]) => a - b)) {
    if (missing <= 0) break
    quotas.set(second, Math.min(count, missing))
    missing -= count
  }
  return quotas
}
