/** What every kind of run takes and returns. */
import { asError } from '../common/as-error.ts'
import type { World } from './broker-node.ts'

const SCRIPT_LIMIT_MS = 1_800_000

export interface RunOptions {
  readonly seed: number
  /** How many lines of the trace are kept. */
  readonly traceLines?: number
}

export interface SimulationResult {
  readonly hash: string
  readonly violation: Error | undefined
  readonly trace: readonly string[]
  readonly summary?: string
}

/** Advances simulated time until the script has ended. It fails by throwing. */
export async function runScript(script: Promise<void>, { network, trace }: World): Promise<SimulationResult> {
  let hasEnded = false
  const outcome = script.then(() => undefined, asError).finally(() => (hasEnded = true))
  const isInTime = await network.scheduler.run(SCRIPT_LIMIT_MS, () => hasEnded)
  return {
    violation: isInTime ? await outcome : new Error('the script hangs'),
    hash: trace.hash,
    trace: trace.lastLines,
  }
}
