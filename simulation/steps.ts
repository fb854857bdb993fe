/** Runs the simulation through steps that must end. A step that does not is a violation. */
import { asError } from '../common/as-error.ts'
import { InvariantViolation } from './invariants.ts'
import type { Scheduler } from './scheduler.ts'

const LIMIT_MS = 120_000

export class Steps {
  readonly #scheduler: Scheduler
  readonly #fail: (error: Error) => void
  readonly #hasFailed: () => boolean

  constructor(scheduler: Scheduler, fail: (error: Error) => void, hasFailed: () => boolean) {
    this.#scheduler = scheduler
    this.#fail = fail
    this.#hasFailed = hasFailed
  }

  complete(invariant: string, step: Promise<void>, limitMs = LIMIT_MS): Promise<void> {
    let obstacle: string | undefined = `not within ${limitMs} ms`
    step.then(
      () => (obstacle = undefined),
      (error: unknown) => this.#fail(asError(error)),
    )
    return this.until(invariant, () => obstacle, limitMs)
  }

  async until(invariant: string, findObstacle: () => string | undefined, limitMs = LIMIT_MS): Promise<void> {
    await this.#scheduler.run(this.#scheduler.nowMs + limitMs, () => this.#hasFailed() || findObstacle() === undefined)
    const obstacle = findObstacle()
    if (obstacle !== undefined) this.#fail(new InvariantViolation(invariant, obstacle))
  }
}
