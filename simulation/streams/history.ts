/**
 * Checks G8 from what members are told. A member may hold a task after its session has expired, and a deposed coordinator
 * still answers heartbeats. Only a successful commit proves that it was a member when it sent the request.
 */
import type { Ledger } from '../invariants.ts'
import type { Role, Task } from './application.ts'

/** One member's unbroken use of one task. */
export interface Holding {
  readonly memberId: string
  readonly processId: string
  readonly task: Task
  readonly role: Role
  readonly sinceEpoch: number
  readonly sinceMs: number
}

export class StreamsHistory {
  fencedCommitCount = 0
  readonly #ledger: Ledger
  readonly #provenUntilMs = new Map<Holding, number>()

  constructor(ledger: Ledger) {
    this.#ledger = ledger
  }

  get holdingCount(): number {
    return this.#provenUntilMs.size
  }

  prove(holding: Holding, untilMs: number): void {
    this.#provenUntilMs.set(holding, untilMs)
    for (const [other, otherUntilMs] of this.#provenUntilMs) {
      if (other === holding || other.task !== holding.task) continue
      if (other.sinceMs >= untilMs || holding.sinceMs >= otherUntilMs) continue
      const detail = `${holding.task.name} is ${holding.role} on ${holding.memberId} and ${other.role} on ${other.memberId}`
      if (holding.role === 'active' && other.role === 'active')
        this.#ledger.fail('an active task has one owner', detail)
      else if (holding.processId === other.processId) this.#ledger.fail('a process holds a task in one role', detail)
    }
  }
}
