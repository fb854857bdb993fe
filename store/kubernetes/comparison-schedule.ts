import type { Random } from '../../common/random.ts'

/** A collection of at most this size is compared once in each interval, and one of ten times the size in every tenth. */
export const SMALL_COLLECTION = 100

/** After an outage, all processes compare within this time. */
const SPREAD_MS = 120_000
/** One bookmark proves little: an etcd that reports no progress on request still does so every ten minutes. */
const PROOFS_OF_PROGRESS = 2

/**
 * When a watch is compared with a list. The pause grows with the collection, so that the cost to the API server does not.
 *
 * A watch cache that stands still is found sooner. A current API server advances its cache for each consistent read, so the
 * bookmark that ends a watch reaches the revision that a read returned when the watch began. Where bookmarks have done so and
 * then stop, the watch is compared after the 1st, 2nd, 4th, 8th... round.
 */
export class ComparisonSchedule {
  readonly #intervalMs: number
  readonly #random: Random
  #dueMs = Infinity
  #isFirst = true
  /** Rounds in a row that a bookmark proved current. */
  #proofs = 0
  #reportsProgress = false
  #laggingRounds = 0

  constructor(intervalMs: number, random: Random) {
    this.#intervalMs = intervalMs
    this.#random = random
  }

  isDue(nowMs: number): boolean {
    return nowMs >= this.#dueMs
  }

  /** A list of `size` objects was compared or adopted. */
  listed(size: number, nowMs: number): void {
    // Comparisons begin with a watch, so they come up to one round after they are due.
    const pauseMs = this.#intervalMs * Math.max(size / SMALL_COLLECTION, 1) * 0.75
    // Processes that start together must not compare together.
    this.#dueMs = nowMs + pauseMs * (this.#isFirst ? this.#random.next() : 1)
    this.#isFirst = false
  }

  /** The server was away for so long that it may have another history, with revisions as high as the old ones. */
  hasten(nowMs: number): void {
    this.#dueMs = Math.min(this.#dueMs, nowMs + SPREAD_MS * this.#random.next())
  }

  /** A watch ran until its end, and reached the revision that was read at its beginning, or did not. */
  roundEnded(reachedBy: 'bookmark' | 'event' | undefined): void {
    if (reachedBy === undefined) {
      this.#proofs = 0
      this.#laggingRounds++
      if (this.#reportsProgress && Number.isInteger(Math.log2(this.#laggingRounds))) this.#dueMs = -Infinity
      return
    }
    this.#laggingRounds = 0
    if (reachedBy === 'bookmark' && ++this.#proofs >= PROOFS_OF_PROGRESS) this.#reportsProgress = true
  }

  /** The watch has missed something, and is likely to do so again. */
  missed(): void {
    this.#laggingRounds = 0
  }
}
