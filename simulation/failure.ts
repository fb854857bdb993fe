/** Tells a violated invariant from a crash. */
import { AssertionError } from 'node:assert'
import { InvariantViolation } from './invariants.ts'

/** The name given to `Ledger.fail` or to a wait, or the message of a drill's assertion. Other errors have none. */
export function invariantOf(error: Error): string | undefined {
  if (error instanceof InvariantViolation) return error.invariant
  return error instanceof AssertionError && !error.generatedMessage ? error.message.split('\n')[0] : undefined
}

export function describeFailure(error: Error): string {
  const details = error.stack ?? error.message
  return error instanceof InvariantViolation ? `"${error.invariant}": ${details}` : details
}
