/** Bounds how long one request waits for tiered storage. The connection's later responses wait behind it. */
import type { TimerHandle, Timers } from '../../../common/timers.ts'

/** Kafka's `remote.list.offsets.request.timeout.ms`, for requests that name no timeout. */
const DEFAULT_TIMEOUT_MS = 30_000

export class BucketDeadline {
  readonly #timers: Timers
  readonly #timeoutMs: number
  readonly #expiry = Promise.withResolvers<undefined>()
  #timer: TimerHandle | undefined
  #hasExpired = false

  constructor(timers: Timers, timeoutMs: number) {
    this.#timers = timers
    this.#timeoutMs = timeoutMs > 0 ? timeoutMs : DEFAULT_TIMEOUT_MS
  }

  /** Undefined once the time is up. It runs from the first call. */
  async run<T>(work: () => Promise<T>): Promise<T | undefined> {
    if (this.#hasExpired) return undefined
    this.#timer ??= this.#timers.schedule(this.#timeoutMs, () => {
      this.#hasExpired = true
      this.#expiry.resolve(undefined)
    })
    return await Promise.race([work(), this.#expiry.promise])
  }

  [Symbol.dispose](): void {
    this.#timer?.cancel()
  }
}
