import { NO_LEADER, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import { copiesOf, isReassigned, targetOf } from '../../crds/rules/replica-moves.ts'
import {
  add,
  count,
  isLess,
  topicOf,
  type KeyedEntry,
  type MoveFacts,
  loadOf,
  type PlacementBroker,
  type PlacementLoad,
} from './placement.ts'
import { FailureDomains } from './failure-domains.ts'
import { retarget } from './reassignment.ts'

/**
 * Gives brokers that joined a cluster their share of its replicas. Pure and level-based, as the drain is.
 *
 * A newcomer takes replicas from whoever has most, one of a partition, until it has as many as the average, rounded down; and as
 * many of the preferred leaders. A move never crowds a rack or a node more than before, and moves that part replicas on one node go
 * first. Only so many copies are made at once, and others that are under way count; a move that has made its own, and waits for a
 * dead broker, holds up nothing. Nothing is moved between those that were there before: where people put replicas, they stay.
 */
export const MAX_FILLING_MOVES = 10

export interface FillFacts extends MoveFacts {
  /** Takes its share. */
  isFilling(brokerId: number): boolean
}

export interface FillPlan {
  readonly changes: ReadonlyMap<string, PartitionEntry>
  /** Newcomers that have their share, or all of it that can be had. */
  readonly done: readonly number[]
}

interface Move {
  readonly key: string
  readonly entry: PartitionEntry
  readonly index: number
  readonly from: number
}

export function planFill(entries: readonly KeyedEntry[], facts: FillFacts, maxMoves = MAX_FILLING_MOVES): FillPlan {
  const takers = facts.brokers.filter((broker) => broker.isUsable)
  const newcomers = takers.filter(({ brokerId }) => facts.isFilling(brokerId))
  const load = loadOf(entries.map(([, entry]) => targetOf(entry)))
  const share = (counts: ReadonlyMap<number, number>): number =>
    Math.floor([...counts.values()].reduce((sum, each) => sum + each, 0) / Math.max(1, takers.length))
  const shares = { replicas: share(load.replicas), leaders: share(load.leaders) }
  const changes = new Map<string, PartitionEntry>()
  const done: number[] = []
  for (const newcomer of newcomers) {
    const { brokerId } = newcomer
    let moves = entries.filter(([, entry]) => copiesOf(entry).includes(brokerId)).length
    let next = newcomer.isLive ? bestMove(entries, changes, newcomer, load, shares, facts.brokers) : undefined
    if (newcomer.isLive && next === undefined && moves === 0) done.push(brokerId)
    for (; next !== undefined && moves < maxMoves; moves++) {
      const { key, entry, index, from } = next
      const target = targetOf(entry).with(index, brokerId)
      const epochOf = (id: number): number => facts.epoch(id)
      changes.set(
        key,
        retarget(entry, target, epochOf, (id) => facts.canLead(id, key)),
      )
      shift(load.replicas, from, brokerId)
      if (index === 0) shift(load.leaders, from, brokerId)
      next = bestMove(entries, changes, newcomer, load, shares, facts.brokers)
    }
  }
  for (const [key, entry] of entries) if (changes.get(key) === entry) changes.delete(key)
  return { changes, done }
}

/** The replica that the newcomer takes next: of the broker that has most. */
function bestMove(
  entries: readonly KeyedEntry[],
  changed: ReadonlyMap<string, PartitionEntry>,
  newcomer: PlacementBroker,
  load: PlacementLoad,
  shares: { readonly replicas: number; readonly leaders: number },
  brokers: readonly PlacementBroker[],
): Move | undefined {
  const { brokerId } = newcomer
  if (count(load.replicas, brokerId) >= shares.replicas) return undefined
  const domains = new FailureDomains(brokers)
  const takers = brokers.filter(({ isUsable }) => isUsable).map((taker) => taker.brokerId)
  const wantsLeader = count(load.leaders, brokerId) < shares.leaders
  const topics = Map.groupBy(
    entries.filter(([key, entry]) => targetOf(changed.get(key) ?? entry).includes(brokerId)),
    ([key]) => topicOf(key),
  )
  let best: { readonly move: Move; readonly cost: readonly number[] } | undefined
  for (const [key, entry] of entries) {
    if (changed.has(key) || isReassigned(entry) || entry.replicas.includes(brokerId)) continue
    // There is nobody to copy it from.
    if (entry.leader === NO_LEADER) continue
    for (const [index, from] of entry.replicas.entries()) {
      // Only from those that have more than the newcomer would.
      const isGiving = count(load.replicas, from) > count(load.replicas, brokerId) + 1
      if (!isGiving) continue
      const [inRack, onNode] = domains.change(entry.replicas, from, brokerId)
      if (inRack > 0 || onNode > 0) continue
      // A repair would move it again.
      if (domains.freerBrokers(entry.replicas.with(index, brokerId), brokerId, takers).length > 0) continue
      const cost = [
        onNode,
        Number((index === 0) !== wantsLeader),
        -count(index === 0 ? load.leaders : load.replicas, from),
        topics.get(topicOf(key))?.length ?? 0,
      ]
      if (best === undefined || isLess(cost, best.cost)) best = { move: { key, entry, index, from }, cost }
    }
  }
  return best?.move
}

function shift(counts: Map<number, number>, from: number, to: number): void {
  add(counts, from, -1)
  add(counts, to)
}
