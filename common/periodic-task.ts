import type { TimerHandle, Timers } from './timers.ts'

/**
 * Does the same again and again, each time a while after the last one has ended; for the first time after that while.
 */
export class PeriodicTask {
  readonly #timers: Timers
  readonly #pauseMs: () => number
  readonly #run: () => Promise<void>
  #timer: TimerHandle | undefined
  #running: Promise<void> = Promise.resolve()
  #isClosed = false

  constructor(timers: Timers, pauseMs: () => number, run: () => Promise<void>) {
    this.#timers = timers
    this.#pauseMs = pauseMs
    this.#run = run
  }

  start(): void {
    this.#timer = this.#timers.schedule(this.#pauseMs(), () => {
      this.#running = this.#run().finally(() => {
        if (!this.#isClosed) this.start()
      })
    })
  }

  /** Stops, and waits for what is under way. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#timer?.cancel()
    await this.#running
  }
}
