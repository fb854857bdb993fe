import type { TimerHandle, Timers } from './timers.ts'

/** A run that resolves with a number is followed by that delay instead of the period. */
type Run = (() => void) | (() => Promise<void>) | (() => Promise<number>)

/**
 * Runs a function repeatedly, each time one period after the last run ended, so runs never overlap.
 * A run must handle its own errors: they are not caught here.
 */
export class PeriodicTask implements TimerHandle {
  readonly #timers: Timers
  readonly #periodMs: () => number
  readonly #run: () => unknown
  #timer: TimerHandle | undefined
  #running: Promise<void> | undefined
  #isCancelled = false

  constructor(timers: Timers, periodMs: number | (() => number), run: Run) {
    this.#timers = timers
    this.#periodMs = typeof periodMs === 'number' ? () => periodMs : periodMs
    this.#run = run
  }

  /** Sets the time of the next run, by default one period from now. No effect during a run. */
  start(delayMs?: number): this {
    if (this.#isCancelled || this.#running !== undefined) return this
    this.#timer?.cancel()
    this.#timer = this.#timers.schedule(delayMs ?? this.#periodMs(), () => this.runNow())
    return this
  }

  /** Like {@link start}, but the run begins before this returns. */
  runNow(): void {
    if (this.#isCancelled || this.#running !== undefined) return
    this.#timer?.cancel()
    const result = this.#run()
    if (result instanceof Promise) this.#running = this.#startAfter(result)
    else this.start()
  }

  /** Stops for good. A run under way goes on. */
  cancel(): void {
    this.#isCancelled = true
    this.#timer?.cancel()
  }

  /** Stops for good, and waits for a run under way. */
  async close(): Promise<void> {
    this.cancel()
    await this.#running
  }

  async #startAfter(run: Promise<unknown>): Promise<void> {
    let delayMs: unknown
    try {
      delayMs = await run
    } finally {
      this.#running = undefined
      this.start(typeof delayMs === 'number' ? delayMs : undefined)
    }
  }
}
