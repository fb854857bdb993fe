import { backoffMs } from '../../common/backoff.ts'
import type { Clock } from '../../common/clock.ts'
import type { Logger } from '../../common/logger.ts'
import type { Random } from '../../common/random.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'

/**
 * A level-based queue of keys: adding a key means "look at it again", however often it is added. Keys that were added
 * while others are worked on are worked on together, next. A key is never worked on twice at once.
 *
 * A key that failed comes back after a back-off that doubles, with jitter, up to a bound; adding it meanwhile brings it
 * back at once, since something has changed. What failed together comes back together.
 */
export type Outcome =
  /** Nothing left to do. */
  | 'done'
  /** Something else changed it meanwhile: look again at once (a few times, then as `retry`). */
  | 'again'
  /** A part is done: the rest is next, together with what came meanwhile. */
  | 'more'
  /** Nothing can be done before something else happens, of which nobody may tell: look again as after a failure. */
  | 'waiting'
  /** Failed for now. */
  | 'retry'

/** Who counts the work of queues: by name, as there may be several of one. */
export interface WorkObserver {
  opened(name: string, queue: { readonly size: number }): void
  closed(name: string, queue: { readonly size: number }): void
  /** Called as work on some keys begins; what it returns, as it ends. */
  begin(name: string): (keys: number, failed: number) => void
}

export interface WorkQueueOptions {
  readonly name: string
  /** Works on some keys; those missing from the answer are done. A rejection is a `retry` of all. */
  readonly process: (keys: readonly string[]) => Promise<ReadonlyMap<string, Outcome>>
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
  readonly observer?: WorkObserver | undefined
  /** A function is given the keys that are due, in order. */
  readonly maxBatch?: number | ((due: Iterable<string>) => number)
  /**
   * After work on several keys at once the queue rests for as long as that took, unless a full batch is due then, so that keys that come
   * in a stream are worked on together: for work that costs about as much for one key as for many. Who waits for one key before
   * it adds the next is not held up.
   */
  readonly restsBy?: Clock
  readonly minBackoffMs?: number
  readonly maxBackoffMs?: number
}

const IMMEDIATE_ATTEMPTS = 5
/** What took longer had to wait for others. */
const MAX_REST_MS = 500

export class WorkQueue {
  readonly #options: Required<Omit<WorkQueueOptions, 'observer' | 'restsBy'>> & WorkQueueOptions
  readonly #due = new Set<string>()
  readonly #waiting = new Map<string, TimerHandle>()
  readonly #attempts = new Map<string, number>()
  #isFailing = false
  #running: Promise<void> | undefined
  #rest: TimerHandle | undefined
  #isClosed = false

  constructor(options: WorkQueueOptions) {
    this.#options = { maxBatch: 1_000, minBackoffMs: 20, maxBackoffMs: 10_000, ...options }
    options.observer?.opened(options.name, this)
  }

  add(key: string): void {
    if (this.#isClosed) return
    this.#waiting.get(key)?.cancel()
    this.#waiting.delete(key)
    this.#due.add(key)
    if (this.#rest === undefined) this.#running ??= this.#run()
  }

  /** Keys that are due, waiting for their back-off, or were never brought to an end. */
  get size(): number {
    return this.#due.size + this.#waiting.size
  }

  /** Whether keys are being worked on. */
  get isBusy(): boolean {
    return this.#running !== undefined
  }

  /** Drops what is queued and waits for what is being worked on. */
  async close(): Promise<void> {
    if (!this.#isClosed) this.#options.observer?.closed(this.#options.name, this)
    this.#isClosed = true
    this.#due.clear()
    for (const timer of this.#waiting.values()) timer.cancel()
    this.#waiting.clear()
    this.#rest?.cancel()
    await this.#running
  }

  async #run(): Promise<void> {
    // All that is added in this turn of the event loop is one batch.
    await Promise.resolve()
    const { restsBy } = this.#options
    while (this.#due.size > 0 && this.#rest === undefined) {
      const startMs = restsBy?.monotonicMs() ?? 0
      const keys = take(this.#due, this.#maxBatch())
      const end = this.#options.observer?.begin(this.#options.name)
      let outcomes: ReadonlyMap<string, Outcome>
      try {
        outcomes = await this.#options.process(keys)
        this.#isFailing = false
      } catch (error) {
        this.#tellOfFailure(error, keys.length)
        outcomes = new Map(keys.map((key) => [key, 'retry']))
      }
      end?.(keys.length, [...outcomes.values()].filter((outcome) => outcome === 'retry').length)
      const jitter = 0.75 + this.#options.random.next() / 2
      for (const key of keys) this.#settle(key, outcomes.get(key) ?? 'done', jitter)
      // What is done in parts is one piece of work.
      const isStream = outcomes.size > 1 && ![...outcomes.values()].includes('more')
      const isFullDue = this.#due.size >= this.#maxBatch()
      if (restsBy !== undefined && isStream && !isFullDue) this.#restFor(restsBy.monotonicMs() - startMs)
      // Batches that need no request would otherwise follow each other in one turn of the event loop.
      else if (isFullDue && outcomes.size === 0 && restsBy !== undefined) this.#restFor(0)
    }
    this.#running = undefined
  }

  #maxBatch(): number {
    const { maxBatch } = this.#options
    return typeof maxBatch === 'number' ? maxBatch : maxBatch(this.#due)
  }

  #restFor(ms: number): void {
    if (this.#isClosed) return
    this.#rest = this.#options.timers.schedule(Math.min(MAX_REST_MS, ms), () => {
      this.#rest = undefined
      if (this.#due.size > 0) this.#running ??= this.#run()
    })
  }

  /** In an outage each try fails in the same way: only the first is worth a line. */
  #tellOfFailure(error: unknown, keys: number): void {
    const { logger, name } = this.#options
    if (this.#isClosed) return
    logger[this.#isFailing ? 'debug' : 'warn']({ err: error, queue: name, keys }, 'reconcile failed; retrying')
    this.#isFailing = true
  }

  #settle(key: string, outcome: Outcome, jitter: number): void {
    if (this.#isClosed) return
    if (outcome === 'done' || outcome === 'more') {
      this.#attempts.delete(key)
      if (outcome === 'more') this.#due.add(key)
      return
    }
    const attempts = (this.#attempts.get(key) ?? 0) + 1
    this.#attempts.set(key, attempts)
    if (this.#due.has(key)) return
    if (outcome === 'again' && attempts <= IMMEDIATE_ATTEMPTS) {
      this.#due.add(key)
      return
    }
    const { minBackoffMs, maxBackoffMs, timers } = this.#options
    const delayMs = backoffMs(attempts - 1, minBackoffMs, maxBackoffMs) * jitter
    const timer = timers.schedule(delayMs, () => this.add(key))
    this.#waiting.set(key, timer)
  }
}

/** Removes and returns the first `count` keys. */
export function take(keys: Set<string>, count: number): string[] {
  const taken = [...keys.values().take(Math.max(0, count))]
  for (const key of taken) keys.delete(key)
  return taken
}

/**
 * Works on keys beside each other, so that the failure of one is only its own: it is told, and is a `retry`. For
 * {@link WorkQueueOptions.process}.
 */
export async function workOnEach(
  keys: readonly string[],
  logger: Logger,
  work: (key: string) => Promise<Outcome>,
): Promise<ReadonlyMap<string, Outcome>> {
  const outcomes = keys.map(async (key): Promise<readonly [string, Outcome]> => {
    try {
      return [key, await work(key)]
    } catch (error) {
      logger.warn({ err: error, key }, 'reconcile failed; retrying')
      return [key, 'retry']
    }
  })
  return new Map(await Promise.all(outcomes))
}
