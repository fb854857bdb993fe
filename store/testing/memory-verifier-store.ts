import type { ScramVerifier } from '../verifiers/scram-verifier.ts'
import type { VerifierStore } from '../verifiers/verifier-store.ts'

export class MemoryVerifierStore implements VerifierStore {
  readonly verifiers = new Map<string, ScramVerifier>()

  read(): Promise<ReadonlyMap<string, ScramVerifier>> {
    return Promise.resolve(new Map(this.verifiers))
  }

  add(id: string, verifier: ScramVerifier): Promise<void> {
    this.verifiers.set(id, verifier)
    return Promise.resolve()
  }

  remove(ids: readonly string[]): Promise<void> {
    for (const id of ids) this.verifiers.delete(id)
    return Promise.resolve()
  }
}
