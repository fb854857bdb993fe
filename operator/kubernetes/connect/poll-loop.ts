import type { TimerHandle } from '../../../common/timers.ts'
import { WorkQueue, type Outcome, type WorkQueueOptions } from '../../controllers/work-queue.ts'

/** Reconciles one object repeatedly. Each object has its own queue, so one that waits for a dead system delays no other. */
export class PollLoop {
  readonly #queue: WorkQueue
  readonly #closed = new AbortController()
  #timer: TimerHandle | undefined

  /** `reconcile` returns the delay until the next time. If it rejects, it is retried with back-off. */
  constructor(options: Omit<WorkQueueOptions, 'process'>, reconcile: (signal: AbortSignal) => Promise<number>) {
    const { signal } = this.#closed
    const process = async (): Promise<ReadonlyMap<string, Outcome>> => {
      this.#timer?.cancel()
      const delayMs = await reconcile(signal)
      if (!signal.aborted) this.#timer = options.timers.schedule(delayMs, () => this.wake())
      return new Map()
    }
    this.#queue = new WorkQueue({ ...options, minBackoffMs: 500, process })
    this.wake()
  }

  wake(): void {
    this.#queue.add('')
  }

  async close(): Promise<void> {
    this.#timer?.cancel()
    this.#closed.abort()
    await this.#queue.close()
  }
}
