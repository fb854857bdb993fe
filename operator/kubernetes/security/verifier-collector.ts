import type { VerifierStore } from '../../../store/verifiers/verifier-store.ts'

/** A verifier is written before its User, and a restore may bring the Secret back before the Users. */
const GRACE_MS = 3_600_000

/** Removes the verifiers of one cluster that no User refers to. They log nobody in, but count toward the limit. */
export class VerifierCollector {
  #unusedSinceMs = new Map<string, number>()
  readonly #abandoned = new Set<string>()

  /** The operator created this verifier and can do so again, so it needs no grace period. */
  abandon(id: string): void {
    this.#abandoned.add(id)
  }

  /** Errors: StoreError. */
  async collect(store: VerifierStore, used: ReadonlySet<string | undefined>, nowMs: number): Promise<void> {
    const abandoned = new Set(this.#abandoned)
    const unused = [...(await store.read()).keys()].filter((id) => !used.has(id))
    this.#unusedSinceMs = new Map(unused.map((id) => [id, this.#unusedSinceMs.get(id) ?? nowMs]))
    const due = [...this.#unusedSinceMs].filter(([id, sinceMs]) => abandoned.has(id) || nowMs - sinceMs >= GRACE_MS)
    await store.remove(due.map(([id]) => id))
    for (const id of abandoned) this.#abandoned.delete(id)
  }
}
