/**
 * More than the 3 s after which common fail-open webhooks are skipped. Less than the 4 s between a broker's heartbeat and the end
 * of its session, so that a renewal lost on a dead connection is repeated in time.
 */
export const DEFAULT_WRITE_TIMEOUT_MS = 3_500
/** With the default, more than the 10 s that Kubernetes gives a webhook that names no timeout. */
const MAX_FACTOR = 4
const WINDOW_MS = 30_000

/** The deadline of a write: twice the slowest write of the last 30 to 60 s, between the configured timeout and four times that. */
export class WriteTimeout {
  readonly #minMs: number
  /** By the number of the window. */
  readonly #slowestMs = new Map<number, number>()

  constructor(minMs = DEFAULT_WRITE_TIMEOUT_MS) {
    this.#minMs = minMs
  }

  currentMs(nowMs: number): number {
    const oldest = Math.floor(nowMs / WINDOW_MS) - 1
    for (const window of this.#slowestMs.keys()) if (window < oldest) this.#slowestMs.delete(window)
    const wantedMs = Math.ceil(2 * Math.max(0, ...this.#slowestMs.values()))
    return Math.min(Math.max(wantedMs, this.#minMs), this.#minMs * MAX_FACTOR)
  }

  /** Records a write that was answered or timed out. */
  record(startMs: number, endMs: number): void {
    const window = Math.floor(endMs / WINDOW_MS)
    this.#slowestMs.set(window, Math.max(this.#slowestMs.get(window) ?? 0, endMs - startMs))
  }
}
