/**
 * Finds and repairs collocated partitions: those with replicas on one node although a broker on another node could take one of
 * them, at no cost to the spread over racks. Pure and level-based, as the drain is.
 *
 *  1. A repair is an ordinary move (`reassignment.ts`): the old replica leaves when the new one is in the ISR.
 *  2. Only a partition whose replicas are all live and in sync is moved, one replica at a time, and its leader stays.
 *  3. Each move lowers the crowding of nodes and never raises that of racks, so repairs end, and none undoes another.
 *  4. Every copy in progress counts toward the limit, so a repair yields to drains and to users' reassignments.
 */
import { copiesOf, isReassigned, originOf, targetOf } from '../../crds/rules/replica-moves.ts'
import { NO_LEADER, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import { FailureDomains } from './failure-domains.ts'
import { add, count, leastBy, loadOf, type KeyedEntry, type MoveFacts, type PlacementBroker } from './placement.ts'
import { retarget } from './reassignment.ts'

export const MAX_REPAIR_MOVES = 10

export interface Collocation {
  /** Keys of the partitions with two replicas on one node. */
  readonly sharing: readonly string[]
  /** Those of them for which another node is free. */
  readonly collocated: readonly string[]
}

/** A broker that is down counts as free, so that a restart does not change the result. A partition counts until its move ends. */
export function findCollocation(entries: readonly KeyedEntry[], brokers: readonly PlacementBroker[]): Collocation {
  const domains = new FailureDomains(brokers)
  const usable = brokers.filter(({ isUsable }) => isUsable).map(({ brokerId }) => brokerId)
  const sharing: string[] = []
  const collocated: string[] = []
  for (const [key, entry] of domains.hasSharedNode() ? entries : []) {
    const replicas = originOf(entry)
    if (replicas.some((id) => domains.sharesNode(id, replicas))) sharing.push(key)
    if (replicas.some((id) => domains.freerBrokers(replicas, id, usable).length > 0)) collocated.push(key)
  }
  return { sharing, collocated }
}

export interface RepairFacts extends MoveFacts {
  mayMove(key: string, entry: PartitionEntry): boolean
}

/** The moves to begin now, by key. */
export function planRepair(
  entries: readonly KeyedEntry[],
  facts: RepairFacts,
  maxMoves = MAX_REPAIR_MOVES,
): ReadonlyMap<string, PartitionEntry> {
  const domains = new FailureDomains(facts.brokers)
  const live = new Set(facts.brokers.filter(({ isLive }) => isLive).map(({ brokerId }) => brokerId))
  const takers = facts.brokers.filter(({ isUsable, isLive }) => isUsable && isLive).map(({ brokerId }) => brokerId)
  const load = loadOf(entries.map(([, entry]) => targetOf(entry))).replicas
  const copying = entries.filter(([, entry]) => copiesOf(entry).some((id) => live.has(id))).length
  const changes = new Map<string, PartitionEntry>()
  for (const [key, entry] of entries) {
    if (copying + changes.size >= maxMoves) break
    const { replicas, leader, isr } = entry
    if (leader === NO_LEADER || isReassigned(entry) || !replicas.every((id) => live.has(id) && isr.includes(id)))
      continue
    const moves = replicas
      .filter((from) => from !== leader)
      .flatMap((from) => domains.freerBrokers(replicas, from, takers).map((to) => ({ from, to })))
    const move = leastBy(moves, ({ from, to }) => [
      ...domains.change(replicas, from, to),
      Number(from === replicas[0]),
      count(load, to),
      -count(load, from),
    ])
    if (move === undefined || !facts.mayMove(key, entry)) continue
    const target = replicas.with(replicas.indexOf(move.from), move.to)
    const epochOf = (id: number): number => facts.epoch(id)
    const canLead = (id: number): boolean => facts.canLead(id, key)
    changes.set(key, retarget(entry, target, epochOf, canLead))
    add(load, move.from, -1)
    add(load, move.to)
  }
  return changes
}
