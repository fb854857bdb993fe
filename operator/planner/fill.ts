import { NO_LEADER, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import { copiesOf, isReassigned, targetOf } from '../../crds/rules/replica-moves.ts'
import { FailureDomains } from './failure-domains.ts'
import {
  add,
  count,
  isLess,
  loadOf,
  topicOf,
  total,
  type KeyedEntry,
  type MoveFacts,
  type PlacementLoad,
} from './placement.ts'
import { retarget } from './reassignment.ts'
import { movesWholeSlices } from './slice-packing.ts'

/**
 * Gives brokers that joined a cluster their share of its replicas. Pure and level-based, as the drain is.
 *
 * A newcomer takes replicas from whoever has most, one of a partition, until it has as many as the average, rounded down; and as
 * many of the preferred leaders. A move never crowds a rack or a node more than before, and moves that part replicas on one node go
 * first. Only so many copies are made at once, and others that are under way count; a move that has made its own, and waits for a
 * dead broker, holds up nothing. Nothing is moved between those that were there before: where people put replicas, they stay.
 *
 * In a large cluster, the entries of a slice that have the same brokers move together, so that the newcomer is named in few slices.
 */
export const FILL_LIMITS = {
  /** Copies to one newcomer at once: as many as are expected to hold `maxBytes`, within these bounds. */
  minMoves: 10,
  maxMoves: 256,
  maxBytes: 2 ** 30,
}

/** Each choice compares all groups, so one plan makes only so many, for all newcomers together. */
const MAX_COMPARISONS = 50_000

export interface FillFacts extends MoveFacts {
  /** Takes its share. */
  isFilling(brokerId: number): boolean
  /** The used space of each broker's volume, where it is known. */
  readonly usedBytes?: ReadonlyMap<number, number>
}

export interface FillPlan {
  readonly changes: ReadonlyMap<string, PartitionEntry>
  /** Newcomers that have their share, or all of it that can be had. */
  readonly done: readonly number[]
}

/** Entries of one slice that have the same preferred leader and brokers, and may move. */
interface Group {
  readonly slice: string | undefined
  /** All groups of the slice. */
  readonly siblings: readonly Group[]
  readonly replicas: readonly number[]
  readonly members: Set<KeyedEntry>
  /** The members by topic, once they were compared. */
  byTopic?: Map<string, KeyedEntry[]> | undefined
}

/** What a newcomer has, or is getting. */
interface Newcomer {
  readonly brokerId: number
  copies: number
  /** Replicas by topic. */
  readonly topics: Map<string, number>
  /** By slice: the target of one of its entries there. */
  readonly slices: Map<string | undefined, readonly number[]>
}

interface Move {
  readonly group: Group
  readonly members: Iterable<KeyedEntry>
  readonly from: number
}

export function planFill(entries: readonly KeyedEntry[], facts: FillFacts, limits = FILL_LIMITS): FillPlan {
  const planner = new FillPlanner(entries, facts, limits)
  for (const newcomer of planner.newcomers.values()) planner.fill(newcomer)
  return { changes: planner.changes, done: planner.done }
}

class FillPlanner {
  readonly changes = new Map<string, PartitionEntry>()
  readonly done: number[] = []
  readonly newcomers = new Map<number, Newcomer>()
  readonly #facts: FillFacts
  readonly #domains: FailureDomains
  readonly #takers: readonly number[]
  readonly #load: PlacementLoad
  readonly #shares: { readonly replicas: number; readonly leaders: number }
  readonly #maxMoves: number
  readonly #isWhole: boolean
  readonly #groups: readonly Group[]
  #comparisons = 0

  constructor(entries: readonly KeyedEntry[], facts: FillFacts, limits: typeof FILL_LIMITS) {
    this.#facts = facts
    this.#domains = new FailureDomains(facts.brokers)
    this.#takers = facts.brokers.filter(({ isUsable }) => isUsable).map(({ brokerId }) => brokerId)
    this.#load = loadOf(entries.map(([, entry]) => targetOf(entry)))
    const share = (counts: ReadonlyMap<number, number>): number => Math.floor(total(counts) / this.#takers.length)
    this.#shares = { replicas: share(this.#load.replicas), leaders: share(this.#load.leaders) }
    this.#maxMoves = maxMovesOf(this.#load, facts, limits)
    this.#isWhole = movesWholeSlices(total(this.#load.replicas), this.#takers.length)
    this.#groups = groupsOf(entries)
    for (const { brokerId, isUsable, isLive } of facts.brokers) {
      if (!isUsable || !isLive || !facts.isFilling(brokerId)) continue
      this.newcomers.set(brokerId, { brokerId, copies: 0, topics: new Map(), slices: new Map() })
    }
    for (const keyed of entries) {
      for (const brokerId of targetOf(keyed[1])) this.#note(brokerId, keyed)
    }
  }

  fill(newcomer: Newcomer): void {
    const { brokerId } = newcomer
    while (newcomer.copies < this.#maxMoves) {
      const isWanting = count(this.#load.replicas, brokerId) < this.#shares.replicas
      if (isWanting && this.#comparisons >= MAX_COMPARISONS) return
      const move = isWanting ? this.#bestMove(newcomer) : undefined
      if (move === undefined) break
      const { group, members, from } = move
      const wantedLeader = this.#wantsLeader(brokerId)
      for (const each of members) {
        group.members.delete(each)
        group.byTopic = undefined
        this.#move(each, from, brokerId)
        const isFull =
          newcomer.copies >= this.#maxMoves || count(this.#load.replicas, brokerId) >= this.#shares.replicas
        if (isFull || !this.#isGiving(from, brokerId) || wantedLeader !== this.#wantsLeader(brokerId)) break
      }
    }
    if (newcomer.copies === 0) this.done.push(brokerId)
  }

  /** The replica that the newcomer takes next: of the broker that has most. */
  #bestMove({ brokerId, topics, slices }: Newcomer): Move | undefined {
    const wantsLeader = this.#wantsLeader(brokerId)
    let best: { readonly move: Move; readonly cost: readonly number[] } | undefined
    this.#comparisons += this.#groups.length
    for (const group of this.#groups) {
      const { slice, siblings, replicas, members } = group
      if (members.size === 0 || replicas.includes(brokerId)) continue
      for (const [index, from] of replicas.entries()) {
        if (!this.#isGiving(from, brokerId)) continue
        const [inRack, onNode] = this.#domains.change(replicas, from, brokerId)
        if (inRack > 0 || onNode > 0) continue
        // The rest of a slice that had one set of brokers follows what has moved.
        const isBegun = this.#isWhole && siblings.length <= 2 && slices.get(slice)?.includes(from) === false
        const cost = [
          onNode,
          Number((index === 0) !== wantsLeader),
          Number(!isBegun),
          -count(index === 0 ? this.#load.leaders : this.#load.replicas, from),
        ]
        if (best !== undefined && isLess(best.cost.slice(0, -1), cost)) continue
        // A repair would move it again.
        if (this.#domains.freerBrokers(replicas.with(index, brokerId), brokerId, this.#takers).length > 0) continue
        const [taken, owned] = this.#take(group, topics)
        cost.push(owned)
        if (best === undefined || isLess(cost, best.cost)) best = { move: { group, members: taken, from }, cost }
      }
    }
    return best?.move
  }

  /** The members that would move, and how many replicas of their topics the newcomer has, on average. */
  #take(group: Group, topics: ReadonlyMap<string, number>): [members: Iterable<KeyedEntry>, owned: number] {
    group.byTopic ??= Map.groupBy(group.members, ([key]) => topicOf(key))
    this.#comparisons += group.byTopic.size / 8
    let [sum, least, rarest] = [0, Infinity, [] as KeyedEntry[]]
    for (const [topic, members] of group.byTopic) {
      const owned = count(topics, topic)
      sum += owned * members.length
      if (owned < least) [least, rarest] = [owned, members]
    }
    return this.#isWhole ? [group.members, sum / group.members.size] : [rarest.slice(0, 1), least]
  }

  #move([key, entry, slice]: KeyedEntry, from: number, to: number): void {
    const facts = this.#facts
    const target = entry.replicas.with(entry.replicas.indexOf(from), to)
    const next = retarget(
      entry,
      target,
      (id) => facts.epoch(id),
      (id) => facts.canLead(id, key),
    )
    if (next !== entry) this.changes.set(key, next)
    shift(this.#load.replicas, from, to)
    if (entry.replicas[0] === from) shift(this.#load.leaders, from, to)
    // Also if the move has to wait, so that the newcomer does not count as done.
    this.#note(to, [key, { ...entry, replicas: target, addingReplicas: [to] }, slice])
  }

  #note(brokerId: number, [key, entry, slice]: KeyedEntry): void {
    const newcomer = this.newcomers.get(brokerId)
    if (newcomer === undefined) return
    if (copiesOf(entry).includes(brokerId)) newcomer.copies++
    add(newcomer.topics, topicOf(key))
    newcomer.slices.set(slice, targetOf(entry))
  }

  /** Only those give that have more than the newcomer would. */
  #isGiving(from: number, to: number): boolean {
    return count(this.#load.replicas, from) > count(this.#load.replicas, to) + 1
  }

  #wantsLeader(brokerId: number): boolean {
    return count(this.#load.leaders, brokerId) < this.#shares.leaders
  }
}

/** The sizes of partitions are not known, so a replica is taken to be as large as the average one of the broker with the largest. */
function maxMovesOf({ replicas }: PlacementLoad, facts: FillFacts, limits: typeof FILL_LIMITS): number {
  const sizes = [...replicas]
    .filter(([brokerId]) => !facts.isFilling(brokerId))
    .map(([brokerId, held]) => (facts.usedBytes?.get(brokerId) ?? Infinity) / held)
  const fitting = sizes.length === 0 ? 0 : Math.floor(limits.maxBytes / Math.max(...sizes))
  return Math.max(limits.minMoves, Math.min(limits.maxMoves, fitting))
}

function groupsOf(entries: readonly KeyedEntry[]): Group[] {
  const bySlice = new Map<string | undefined, Group[]>()
  for (const keyed of entries) {
    const [, entry, slice] = keyed
    const { replicas } = entry
    // Without a leader there is nobody to copy from.
    if (isReassigned(entry) || entry.leader === NO_LEADER) continue
    const groups = bySlice.get(slice) ?? []
    if (groups.length === 0) bySlice.set(slice, groups)
    const group = groups.find(({ replicas: other }) => {
      return other[0] === replicas[0] && other.length === replicas.length && other.every((id) => replicas.includes(id))
    })
    if (group === undefined) groups.push({ slice, siblings: groups, replicas, members: new Set([keyed]) })
    else group.members.add(keyed)
  }
  return [...bySlice.values()].flat()
}

function shift(counts: Map<number, number>, from: number, to: number): void {
  add(counts, from, -1)
  add(counts, to)
}
