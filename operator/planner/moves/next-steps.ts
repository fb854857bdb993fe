/**
 * Which moves of a plan begin now, and which have ended. Pure: the entries alone show how far a plan is.
 *
 * A move is a reassignment (R30), followed by an election if it names another preferred leader. It is dropped if the partition's
 * replicas are no longer those that were planned on. A broker takes part in only so many copies at once, whoever started them. A
 * move that waits for a dead broker counts for nobody, and the plan does not wait for it.
 */
import { copiesOf, isReassigned, targetOf } from '../../../crds/rules/replica-moves.ts'
import type { PartitionMove } from '../../../crds/types/cluster-balance.ts'
import { FENCED_EPOCH, NO_LEADER, type PartitionEntry } from '../../../crds/types/partition-slice.ts'
import { electFirst } from '../election.ts'
import { add, count, topicOf, type KeyedEntry, type MoveFacts } from '../placement.ts'
import { electPreferred } from '../preferred-leader.ts'
import { isSame, retarget } from '../reassignment.ts'
import { queuesOf, type LoadReports } from './loads.ts'

export const STEP_LIMITS = {
  /** Copies to or from one broker at once: as many as hold `maxBytes`, within these bounds. */
  minCopies: 10,
  maxCopies: 256,
  maxBytes: 2 ** 30,
  /** In one step. */
  maxElections: 100,
}

export interface StepFacts extends MoveFacts {
  readonly entries: readonly KeyedEntry[]
  readonly reports: LoadReports
  readonly isDiskFull: (brokerId: number) => boolean
}

export interface Steps {
  /** By key. */
  readonly changes: Map<string, PartitionEntry>
  /** Each move that still applies is in one of these. */
  readonly queued: PartitionMove[]
  readonly starting: PartitionMove[]
  readonly running: PartitionMove[]
  readonly done: PartitionMove[]
}

/** The moves of a rebalance are throttled, and their copies hold up no others. */
export function nextSteps(
  moves: readonly PartitionMove[],
  facts: StepFacts,
  isRebalance = false,
  limits = STEP_LIMITS,
): Steps {
  const steps: Steps = { changes: new Map(), queued: [], starting: [], running: [], done: [] }
  if (moves.length === 0) return steps
  const planned = new Map(moves.map((move) => [move.partition, move]))
  const entries = new Map<string, PartitionEntry>()
  const budget = new CopyBudget(facts, limits)
  for (const [key, entry] of facts.entries) {
    if (planned.has(key)) entries.set(key, entry)
    if (entry.addingReplicas !== undefined && (isRebalance || entry.rebalancing !== true))
      budget.take(entry, planned.get(key))
  }
  const queues = isRebalance ? queuesOf(facts.reports) : undefined
  let elections = 0
  for (const move of moves) {
    const { partition: key, from, to } = move
    const entry = entries.get(key)
    if (entry === undefined) continue
    if (isSame(targetOf(entry), to)) {
      if (isReassigned(entry) && !isProgressing(entry, facts)) continue
      const isElectionDue = from[0] !== to[0] && !isReassigned(entry)
      const led = isElectionDue ? electPreferred(entry, (id) => facts.canLead(id, key)) : entry
      if (led !== entry && elections++ < limits.maxElections) steps.changes.set(key, led)
      steps[led !== entry || isReassigned(entry) ? 'running' : 'done'].push(move)
    } else if (isSame(targetOf(entry), from)) {
      // A share group may have begun to read since the plan.
      if ((from[0] !== to[0] || !to.includes(entry.leader)) && queues?.has(topicOf(key)) === true) continue
      const isCopy = to.some((id) => !from.includes(id))
      const mayStart = isCopy ? budget.allows(entry, move) : elections++ < limits.maxElections
      const next = mayStart ? retargetBy(facts, key, entry, to) : entry
      steps[next === entry ? 'queued' : 'starting'].push(move)
      if (next === entry) continue
      steps.changes.set(key, isRebalance && isCopy ? { ...next, rebalancing: true } : next)
      budget.take(next, move)
    }
  }
  return steps
}

/** Whether a partition is being moved, and does not just wait for a broker that is down. */
export function isProgressing(entry: PartitionEntry, facts: MoveFacts): boolean {
  const isLive = (brokerId: number): boolean => facts.epoch(brokerId) !== FENCED_EPOCH
  return (
    isReassigned(entry) && entry.leader !== NO_LEADER && (copiesOf(entry).some(isLive) || targetOf(entry).every(isLive))
  )
}

export function retargetBy(
  facts: MoveFacts,
  key: string,
  entry: PartitionEntry,
  target: readonly number[],
): PartitionEntry {
  return retarget(
    entry,
    target,
    (id) => facts.epoch(id),
    (id) => facts.canLead(id, key),
  )
}

/** Takes leaderships off draining brokers, also where their replicas cannot move. */
export function drainElections(
  entries: readonly KeyedEntry[],
  facts: MoveFacts,
  draining: ReadonlySet<number>,
): Map<string, PartitionEntry> {
  const changes = new Map<string, PartitionEntry>()
  for (const [key, entry] of entries) {
    if (!draining.has(entry.leader)) continue
    const staying = targetOf(entry).filter((id) => !draining.has(id))
    const led = electFirst(entry, staying, (id) => facts.canLead(id, key))
    if (led !== entry && changes.set(key, led).size === STEP_LIMITS.maxElections) break
  }
  return changes
}

class CopyBudget {
  readonly #facts: StepFacts
  readonly #limits: typeof STEP_LIMITS
  readonly #live: ReadonlySet<number>
  readonly #copies = new Map<number, number>()
  readonly #bytes = new Map<number, number>()

  constructor(facts: StepFacts, limits: typeof STEP_LIMITS) {
    this.#facts = facts
    this.#limits = limits
    this.#live = new Set(facts.brokers.filter(({ isLive }) => isLive).map(({ brokerId }) => brokerId))
  }

  allows(entry: PartitionEntry, move: PartitionMove): boolean {
    const { minCopies, maxCopies, maxBytes } = this.#limits
    const { from, to, goal } = move
    const isFree = (id: number): boolean => {
      const isSmall = count(this.#bytes, id) + this.#bytesOf(entry, move) <= maxBytes
      return count(this.#copies, id) < (isSmall ? maxCopies : minCopies)
    }
    // A copy to a full disk would never end.
    const canTake = (id: number): boolean => isFree(id) && (goal === 'Drain' || !this.#facts.isDiskFull(id))
    return to.every((id) => from.includes(id) || canTake(id)) && from.every((id) => to.includes(id) || isFree(id))
  }

  take(entry: PartitionEntry, move: PartitionMove | undefined): void {
    const copies = copiesOf(entry).filter((id) => this.#live.has(id))
    if (copies.length === 0) return
    for (const id of [...copies, ...(entry.removingReplicas ?? [])]) {
      add(this.#copies, id)
      add(this.#bytes, id, this.#bytesOf(entry, move))
    }
  }

  #bytesOf({ leader }: PartitionEntry, move: PartitionMove | undefined): number {
    return move !== undefined && this.#facts.reports.has(leader) ? move.bytes : Infinity
  }
}
