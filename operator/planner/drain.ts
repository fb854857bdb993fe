import { NO_LEADER, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import { copiesOf, targetOf } from '../../crds/rules/replica-moves.ts'
import {
  add,
  count,
  leastBy,
  topicOf,
  total,
  type KeyedEntry,
  type MoveFacts,
  loadOf,
  type PlacementBroker,
  type PlacementLoad,
} from './placement.ts'
import { electFirst, type CanLead } from './election.ts'
import { FailureDomains } from './failure-domains.ts'
import { retarget } from './reassignment.ts'
import { movesWholeSlices } from './slice-packing.ts'

/**
 * How brokers give up all their replicas. Pure and level-based: a plan looks at the entries alone, so that one that was cut
 * off, or carried out in part, is taken up by the next.
 *
 *  1. Leaderships go first, to members of the ISR that stay.
 *  2. Each replica gets a successor in its place, in another rack and on another node than the others where there is one, by
 *     the moves that `reassignment.ts` describes: the old replica goes when the new one is in the ISR, so that no partition ever
 *     has less. A replica waits for a busy broker rather than go to one in a more crowded failure domain.
 *  3. In a large cluster the entries of a slice get the same successor.
 * A broker takes part in only so many moves at once. Moves that wait for a dead broker count for nobody. A replica
 * for which there is no other broker stays where it is.
 */
export const DRAIN_LIMITS = {
  /** As the one that gives, or the one that takes. */
  maxMovesPerBroker: 20,
  /** In one plan. */
  maxElections: 100,
}

export interface DrainFacts extends MoveFacts {
  isDraining(brokerId: number): boolean
}

export interface DrainProgress {
  /** Replicas that the broker still has. */
  replicas: number
  /** Those of them for which there is no other broker. */
  stuck: number
}

export interface DrainPlan {
  readonly changes: ReadonlyMap<string, PartitionEntry>
  /** By broker that is to be drained. */
  readonly progress: ReadonlyMap<number, DrainProgress>
}

export function planDrain(entries: readonly KeyedEntry[], facts: DrainFacts, limits = DRAIN_LIMITS): DrainPlan {
  const planner = new DrainPlanner(entries, facts, limits)
  for (const keyed of entries) planner.plan(keyed)
  return planner
}

class DrainPlanner implements DrainPlan {
  readonly changes = new Map<string, PartitionEntry>()
  readonly progress = new Map<number, DrainProgress>()
  readonly #facts: DrainFacts
  readonly #limits: typeof DRAIN_LIMITS
  readonly #domains: FailureDomains
  readonly #load: PlacementLoad
  readonly #byTopic: ReadonlyMap<string, readonly KeyedEntry[]>
  readonly #topicLoads = new Map<string, PlacementLoad>()
  /** By slice, in a large cluster: the brokers that its entries are to have. */
  readonly #sliceBrokers = new Map<string | undefined, Set<number>>()
  /** Moves under way, by broker. */
  readonly #moves = new Map<number, number>()
  #elections = 0

  constructor(entries: readonly KeyedEntry[], facts: DrainFacts, limits: typeof DRAIN_LIMITS) {
    this.#facts = facts
    this.#limits = limits
    this.#domains = new FailureDomains(facts.brokers)
    this.#load = loadOf(entries.map(([, entry]) => targetOf(entry)))
    this.#byTopic = Map.groupBy(entries, ([key]) => topicOf(key))
    if (movesWholeSlices(total(this.#load.replicas), facts.brokers.length)) {
      for (const [slice, own] of Map.groupBy(entries, ([, , slice]) => slice)) {
        const brokerIds = new Set<number>()
        for (const [, entry] of own) for (const brokerId of targetOf(entry)) brokerIds.add(brokerId)
        if (slice !== undefined) this.#sliceBrokers.set(slice, brokerIds)
      }
    }
    for (const { brokerId } of facts.brokers) {
      if (facts.isDraining(brokerId)) this.progress.set(brokerId, { replicas: 0, stuck: 0 })
    }
    const isLive = new Set(facts.brokers.filter((broker) => broker.isLive).map(({ brokerId }) => brokerId))
    for (const [, entry] of entries) {
      // Who has the copy may wait for a dead broker before the move can end: that costs nobody anything.
      const copies = copiesOf(entry).filter((brokerId) => isLive.has(brokerId))
      if (copies.length === 0) continue
      for (const brokerId of [...copies, ...(entry.removingReplicas ?? [])]) add(this.#moves, brokerId)
    }
  }

  plan([key, entry, slice]: KeyedEntry): void {
    const facts = this.#facts
    const mayLead: CanLead = (brokerId) => facts.canLead(brokerId, key)
    const leaving = entry.replicas.filter((brokerId) => facts.isDraining(brokerId))
    if (leaving.length === 0) return
    for (const brokerId of leaving) this.#of(brokerId).replicas++
    if (entry.leader !== NO_LEADER && facts.isDraining(entry.leader)) {
      const staying = targetOf(entry).filter((brokerId) => !facts.isDraining(brokerId))
      const led = electFirst(entry, staying, mayLead)
      if (led !== entry) {
        if (this.#elections++ < this.#limits.maxElections) this.changes.set(key, led)
        return
      }
    }
    const named = this.#sliceBrokers.get(slice)
    const target = this.#targetFor(key, entry, named)
    const next = retarget(entry, target, (brokerId) => facts.epoch(brokerId), mayLead)
    if (next === entry) return
    this.changes.set(key, next)
    const before = targetOf(entry)
    before.forEach((brokerId, index) => {
      const successor = target[index]
      if (successor === undefined || successor === brokerId) return
      named?.add(successor)
      for (const taken of [brokerId, successor]) add(this.#moves, taken)
      for (const load of [this.#load, this.#topicLoad(key)]) {
        add(load.replicas, successor)
        add(load.replicas, brokerId, -1)
        if (index > 0) continue
        add(load.leaders, successor)
        add(load.leaders, brokerId, -1)
      }
    })
  }

  /** The replicas that the partition is to have, with a successor in the place of each that leaves and may for now. */
  #targetFor(key: string, entry: PartitionEntry, named: ReadonlySet<number> | undefined): readonly number[] {
    let target = targetOf(entry)
    for (const [index, brokerId] of target.entries()) {
      if (!this.#facts.isDraining(brokerId)) continue
      const candidates = this.#facts.brokers.filter((broker) => {
        return broker.isUsable && broker.isLive && !entry.replicas.includes(broker.brokerId)
      })
      const free = candidates.filter((broker) => !target.includes(broker.brokerId))
      if (free.length === 0) {
        this.#of(brokerId).stuck++
        continue
      }
      if (!this.#hasBudget(brokerId)) continue
      const staying = target.filter((id) => !this.#facts.isDraining(id))
      const chosen = this.#best(free, index, staying, this.#topicLoad(key), named)
      if (chosen !== undefined && this.#hasBudget(chosen)) target = target.with(index, chosen)
    }
    return target
  }

  #best(
    candidates: readonly PlacementBroker[],
    index: number,
    others: readonly number[],
    topic: PlacementLoad,
    named: ReadonlySet<number> | undefined,
  ): number | undefined {
    const cost = ({ brokerId }: PlacementBroker): number[] => [
      ...this.#domains.crowding(brokerId, others),
      Number(named?.has(brokerId) !== true),
      Number(!this.#hasBudget(brokerId)),
      ...(index === 0 ? [count(topic.leaders, brokerId), count(this.#load.leaders, brokerId)] : []),
      count(topic.replicas, brokerId),
      count(this.#load.replicas, brokerId),
      brokerId,
    ]
    return leastBy(candidates, cost)?.brokerId
  }

  #hasBudget(brokerId: number): boolean {
    return count(this.#moves, brokerId) < this.#limits.maxMovesPerBroker
  }

  #topicLoad(key: string): PlacementLoad {
    const topic = topicOf(key)
    const load =
      this.#topicLoads.get(topic) ?? loadOf(this.#byTopic.get(topic)?.map(([, entry]) => targetOf(entry)) ?? [])
    this.#topicLoads.set(topic, load)
    return load
  }

  #of(brokerId: number): DrainProgress {
    const known = this.progress.get(brokerId) ?? { replicas: 0, stuck: 0 }
    this.progress.set(brokerId, known)
    return known
  }
}
