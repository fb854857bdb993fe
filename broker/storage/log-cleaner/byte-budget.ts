/** Holds work to a number of bytes a second, with short rests: what `log.cleaner.io.max.bytes.per.second` asks for. */
import { TokenBucket } from '../../../common/token-bucket.ts'
import type { Clock } from '../../../common/clock.ts'
import { sleep, type Timers } from '../../../common/timers.ts'

/** Rests shorter than this are not worth a timer: they are saved up. */
const LEAST_REST_MS = 20
/** After so long a rest, it is asked again whether there is still a reason for it. */
const MOST_REST_MS = 500
/** A pause in the work earns no more than this. */
const MOST_CREDIT_MS = 100

export class ByteBudget {
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #bytesPerSecond: () => number
  readonly #bucket = new TokenBucket()

  constructor(clock: Clock, timers: Timers, bytesPerSecond: () => number) {
    this.#clock = clock
    this.#timers = timers
    this.#bytesPerSecond = bytesPerSecond
    // It starts empty.
    this.#bucket.left(0, 0, clock.monotonicMs())
  }

  /** Notes that `bytes` were read or written; resolves when more may be. `checkAborted` may throw to end the rest. */
  async spend(bytes: number, checkAborted: () => void): Promise<void> {
    this.#bucket.take(bytes)
    for (;;) {
      // Kafka's default is the largest double: no limit.
      const bytesPerMs = Math.min(this.#bytesPerSecond() / 1000, 1e12)
      const left = this.#bucket.left(1000 * bytesPerMs, MOST_CREDIT_MS * bytesPerMs, this.#clock.monotonicMs())
      const restMs = -left / bytesPerMs
      if (restMs < LEAST_REST_MS) return
      await sleep(this.#timers, Math.min(restMs, MOST_REST_MS))
      checkAborted()
    }
  }
}
