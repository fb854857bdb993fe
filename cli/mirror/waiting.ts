/** What the commands share that poll a Mirror's status. */
import type { MirrorView } from '../../broker/web/api/mirrors.ts'
import { CommandFailure } from '../shared/errors.ts'
import type { PollContext, StepPrinter } from '../shared/polling.ts'
import { findMirror, type MirrorTarget } from './mirror-target.ts'

export interface CommandContext extends PollContext {
  readonly target: MirrorTarget
}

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
