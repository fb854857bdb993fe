/** What the commands share that poll a status and print its progress. */
import type { Clock } from '../../common/clock.ts'
import type { Timers } from '../../common/timers.ts'

export interface PollContext {
  readonly clock: Clock
  readonly timers: Timers
  readonly print: (line: string) => void
}

export const POLL_INTERVAL_MS = 1000
/** How often a changing lag is printed. */
const PROGRESS_INTERVAL_MS = 10_000

export const timers: Timers = {
  schedule(delayMs, fire) {
    const timeout = setTimeout(fire, delayMs)
    return { cancel: () => clearTimeout(timeout) }
  },
}

/** Prints a step when it changes, and its progress now and then. */
export class StepPrinter {
  readonly #context: PollContext
  readonly #last = new Map<string, { step: string; progress: string; atMs: number }>()

  constructor(context: PollContext) {
    this.#context = context
  }

  show(subject: string, step: string, progress = ''): void {
    const atMs = this.#context.clock.monotonicMs()
    const last = this.#last.get(subject)
    if (last?.step === step && (last.progress === progress || atMs - last.atMs < PROGRESS_INTERVAL_MS)) return
    this.#last.set(subject, { step, progress, atMs })
    this.#context.print(`${subject}: ${step}${progress}`)
  }
}
