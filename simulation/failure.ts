/** Tells a violated invariant from a crash. */
import { AssertionError } from 'node:assert'
import { InvariantViolation } from './invariants.ts'

/** The first line of the name given to `Ledger.fail` or to a wait, or of an assertion's own message. Other errors have none. */
export function invariantOf(error: Error): string | undefined {
  const message = error instanceof AssertionError && !error.generatedMessage ? error.message : undefined
  return (error instanceof InvariantViolation ? error.invariant : message)?.split('\n')[0]
}

export function describeFailure(error: Error): string {
  const details = error.stack ?? error.message
  return error instanceof InvariantViolation ? `"${error.invariant}": ${details}` : details
}
