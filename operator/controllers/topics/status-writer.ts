import { backoffMs } from '../../../common/backoff.ts'
import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import type { TimerHandle, Timers } from '../../../common/timers.ts'
import { TokenBucket } from '../../../common/token-bucket.ts'
import type { Topic, TopicStatus } from '../../../crds/types/topic.ts'
import { take, workOnEach, type Outcome, type WorkObserver } from '../work-queue.ts'

export interface StatusChange {
  readonly topic: Topic
  readonly status: TopicStatus
}

export interface StatusWriterOptions {
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly observer?: WorkObserver | undefined
  /** The status that the Topic with this key should get now; undefined if there is nothing to write. */
  readonly changeOf: (key: string) => StatusChange | undefined
  readonly write: (change: StatusChange) => Promise<Outcome>
  /** Whether elections or acknowledgements are under way. */
  readonly shouldYield: () => boolean
}

const NAME = 'topic-status'
const WRITES_PER_SECOND = 20
const BURST = 200
const WRITES_AT_ONCE = 20
const CHECKS_PER_TURN = 100
const POLL_MS = 50
/** Entries that never settle must not freeze the status. */
const MAX_YIELD_MS = 10_000
const RETRY_MS = 500
const MAX_RETRY_MS = 10_000
/** What users wait for and alert on. */
const URGENT_CONDITIONS = ['Ready', 'Writable']

/**
 * Keeps the status of placed Topics up to date with their entries. One broker's death changes thousands, and nothing in the
 * cluster depends on them, so these writes wait for the elections and are rate limited. Changes of `Ready` and `Writable` go first.
 */
export class StatusWriter {
  readonly #options: StatusWriterOptions
  readonly #tokens = new TokenBucket()
  readonly #unchecked = new Set<string>()
  readonly #urgent = new Set<string>()
  readonly #routine = new Set<string>()
  /** Topics whose last write failed. They wait, so that they cannot use up the rate. */
  readonly #retries = new Map<string, { readonly count: number; readonly timer: TimerHandle }>()
  #yieldingSinceMs: number | undefined
  /** Set until the step that it starts has ended. */
  #timer: TimerHandle | undefined
  #running: Promise<void> | undefined
  #isClosed = false

  constructor(options: StatusWriterOptions) {
    this.#options = options
    options.observer?.opened(NAME, this)
  }

  get size(): number {
    return this.#unchecked.size + this.#urgent.size + this.#routine.size
  }

  /** The status of this Topic may be outdated. */
  add(key: string): void {
    this.#unchecked.add(key)
    if (this.#timer === undefined) this.#schedule(0)
  }

  /** Drops what is pending, and waits for the writes under way. */
  async close(): Promise<void> {
    if (!this.#isClosed) this.#options.observer?.closed(NAME, this)
    this.#isClosed = true
    this.#timer?.cancel()
    await this.#running
    for (const { timer } of this.#retries.values()) timer.cancel()
  }

  #schedule(delayMs: number): void {
    this.#timer = undefined
    if (this.#isClosed || this.size === 0) return
    this.#timer = this.#options.timers.schedule(delayMs, () => {
      this.#running = this.#step().then((nextMs) => this.#schedule(nextMs))
    })
  }

  /** Returns the delay until the next step. */
  async #step(): Promise<number> {
    const { clock, logger, observer, shouldYield, changeOf, write } = this.#options
    const nowMs = clock.monotonicMs()
    this.#yieldingSinceMs = shouldYield() ? (this.#yieldingSinceMs ?? nowMs) : undefined
    if (this.#yieldingSinceMs !== undefined && nowMs - this.#yieldingSinceMs < MAX_YIELD_MS) return POLL_MS
    this.#check()
    const allowed = Math.min(WRITES_AT_ONCE, Math.floor(this.#tokens.left(WRITES_PER_SECOND, BURST, nowMs)))
    const keys = take(this.#urgent, allowed)
    // An unchecked Topic may be urgent.
    if (this.#unchecked.size === 0) keys.push(...take(this.#routine, allowed - keys.length))
    if (keys.length === 0) return this.#unchecked.size > 0 ? 0 : POLL_MS
    const end = observer?.begin(NAME)
    const outcomes = await workOnEach(keys, logger, async (key) => {
      const change = changeOf(key)
      if (change === undefined) return 'done'
      this.#tokens.take(1)
      return await write(change)
    })
    for (const [key, outcome] of outcomes) this.#settle(key, outcome)
    end?.(keys.length, keys.filter((key) => outcomes.get(key) === 'retry').length)
    return 0
  }

  #settle(key: string, outcome: Outcome): void {
    const { count = 0, timer } = this.#retries.get(key) ?? {}
    timer?.cancel()
    this.#retries.delete(key)
    if (outcome === 'done') return
    const delayMs = backoffMs(count, RETRY_MS, MAX_RETRY_MS)
    this.#retries.set(key, { count: count + 1, timer: this.#options.timers.schedule(delayMs, () => this.add(key)) })
  }

  #check(): void {
    for (const key of take(this.#unchecked, CHECKS_PER_TURN)) {
      const change = this.#options.changeOf(key)
      const due = change && (isUrgent(change) ? this.#urgent : this.#routine)
      for (const keys of [this.#urgent, this.#routine]) if (keys !== due) keys.delete(key)
      if (due === undefined) this.#settle(key, 'done')
      else due.add(key)
    }
  }
}

function isUrgent({ topic, status }: StatusChange): boolean {
  return URGENT_CONDITIONS.some((urgent) => {
    const [before, after] = [topic.status, status].map((each) => each?.conditions?.find(({ type }) => type === urgent))
    return before?.reason !== after?.reason
  })
}
