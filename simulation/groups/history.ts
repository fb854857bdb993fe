/**
 * Checks one group from what its members are told. A member may use a partition after its session has expired, and a deposed
 * coordinator still answers. Only a successful commit proves that it was a member when it sent the request.
 */
import type { Ledger } from '../invariants.ts'
import type { GroupId } from './application.ts'

/** One member's unbroken use of one partition. */
export interface Holding {
  readonly owner: string
  readonly partition: number
  readonly sinceMs: number
  /** The next offset to process, once the coordinator has answered. */
  position?: number
  /** Set if that answer was older than a successful commit. */
  rewind?: string
}

export interface Commit {
  readonly partition: number
  readonly offset: number
  readonly sentMs: number
}

export class GroupHistory {
  readonly groupId: GroupId
  fencedCommitCount = 0
  /** Commits that may take effect at any time, since their members have had no definite answer. */
  readonly undecided = new Set<Commit>()
  readonly #ledger: Ledger
  readonly #provenUntilMs = new Map<Holding, number>()
  /** By partition. */
  readonly #lastCommits = new Map<number, Commit>()
  readonly #processedEnds = new Map<number, number>()

  constructor(groupId: GroupId, ledger: Ledger) {
    this.groupId = groupId
    this.#ledger = ledger
  }

  get holdingCount(): number {
    return this.#provenUntilMs.size
  }

  committedOffset(partition: number): number {
    return this.#lastCommits.get(partition)?.offset ?? 0
  }

  resume(holding: Holding, offset: number): void {
    const { owner, partition } = holding
    const detail = `${owner} resumes partition ${partition} at ${offset}`
    const processedEnd = this.#processedEnds.get(partition) ?? 0
    if (offset > processedEnd) this.#ledger.fail('a group skips no record', `${detail}, after ${processedEnd}`)
    const committed = this.committedOffset(partition)
    const isLateCommit = this.undecided.values().some((each) => each.partition === partition && each.offset === offset)
    if (offset < committed && !isLateCommit) holding.rewind = `${detail}, before ${committed}`
    holding.position = offset
  }

  process(holding: Holding, endOffset: number): void {
    holding.position = endOffset
    this.#processedEnds.set(holding.partition, Math.max(this.#processedEnds.get(holding.partition) ?? 0, endOffset))
  }

  committed(holding: Holding, commit: Commit): void {
    const { owner, partition, sinceMs, rewind } = holding
    if (commit.sentMs > (this.#lastCommits.get(partition)?.sentMs ?? 0)) this.#lastCommits.set(partition, commit)
    this.#provenUntilMs.set(holding, commit.sentMs)
    for (const [other, untilMs] of this.#provenUntilMs) {
      if (other !== holding && other.partition === partition && other.sinceMs < commit.sentMs && sinceMs < untilMs)
        this.#ledger.fail('a partition has one owner', `${owner} and ${other.owner} commit partition ${partition}`)
    }
    if (rewind !== undefined) this.#ledger.fail('a new owner resumes at the last commit', rewind)
  }
}
