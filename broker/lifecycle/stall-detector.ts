import type { Clock } from '../../common/clock.ts'

/** Tells work that hangs from work that takes long: asked now and then how far it is. */
export class StallDetector {
  readonly #clock: Clock
  readonly #limitMs: number
  #progress: string | undefined
  #sinceMs = 0

  constructor(clock: Clock, limitMs: number) {
    this.#clock = clock
    this.#limitMs = limitMs
  }

  /** Whether `progress` has been the same for too long; undefined while there is no work, or others do it. */
  isStalled(progress: string | undefined): boolean {
    const nowMs = this.#clock.monotonicMs()
    if (progress === undefined || progress !== this.#progress) {
      this.#progress = progress
      this.#sinceMs = nowMs
    }
    return nowMs - this.#sinceMs >= this.#limitMs
  }
}
