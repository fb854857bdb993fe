import { StoreError } from '../resource-store.ts'
import type { ScramVerifier } from './scram-verifier.ts'

/** So many fit in one Secret. */
export const MAX_VERIFIERS = 2000

/**
 * SCRAM verifiers by id. To change a password, add its verifier, point the User at it, then remove the old one.
 * Reads are consistent. All methods reject with {@link StoreError}.
 */
export interface VerifierStore {
  /** Malformed entries are logged by id and left out. */
  read(): Promise<ReadonlyMap<string, ScramVerifier>>
  /** Errors: Invalid when the store is full. */
  add(id: string, verifier: ScramVerifier): Promise<void>
  /** Unknown ids are ignored. */
  remove(ids: readonly string[]): Promise<void>
}

export function checkVerifierLimit(storedCount: number): void {
  if (storedCount < MAX_VERIFIERS) return
  throw new StoreError('Invalid', `A cluster can have at most ${MAX_VERIFIERS} passwords. Delete unused Users.`)
}
