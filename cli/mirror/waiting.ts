/** What the commands share that poll a Mirror's status. */
import type { MirrorView } from '../../broker/web/api/mirrors.ts'
import type { Clock } from '../../common/clock.ts'
import type { Timers } from '../../common/timers.ts'
import { CommandFailure } from '../shared/errors.ts'
import { findMirror, type MirrorTarget } from './mirror-target.ts'

export interface CommandContext {
  readonly target: MirrorTarget
  readonly clock: Clock
  readonly timers: Timers
  readonly print: (line: string) => void
}

export const POLL_INTERVAL_MS = 1000
/** How often a changing lag is printed. */
const PROGRESS_INTERVAL_MS = 10_000

/** A broker or the API server may restart meanwhile. */
export async function readWhileWaiting(
  { target }: CommandContext,
  name: string,
  steps: StepPrinter,
): Promise<MirrorView | undefined> {
  try {
    return findMirror(await target.read(), name)
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error
    steps.show('The status cannot be read', error.message)
    return undefined
  }
}

/** Prints a step when it changes, and its progress now and then. */
export class StepPrinter {
  readonly #context: CommandContext
  readonly #last = new Map<string, { step: string; progress: string; atMs: number }>()

  constructor(context: CommandContext) {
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
