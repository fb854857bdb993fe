/** What the planners that choose brokers share: the brokers, their load, and the choice of a partition's followers. Pure. */
import { NO_LEADER, parsePartitionKey, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import { FailureDomains, type LocatedBroker } from './failure-domains.ts'

export interface PlacementBroker extends LocatedBroker {
  /** Takes new replicas: was acknowledged once, and is neither cordoned nor drained. */
  readonly isUsable: boolean
  /** Alive; the others get replicas only where there are not enough (as in Kafka), and join the ISR when they are back. */
  readonly isLive: boolean
  /** Its volume is above the disk limit, so it gets new partitions only where a failure domain needs it. */
  readonly isNearlyFull?: boolean
}

/** Counts per broker id; updated by what is planned, so that the plans of one pass see each other. */
export interface PlacementLoad {
  readonly leaders: Map<number, number>
  readonly replicas: Map<number, number>
  /** By first replica, then by second. */
  readonly successions: Map<number, Map<number, number>>
}

export interface PlacementProblem {
  readonly reason: 'NoBrokers' | 'InvalidReplicationFactor' | 'InvalidAssignment'
  readonly message: string
}

/**
 * The replicas of a partition with their number changed. More: the brokers that have least, in other failure domains where there
 * are some; undefined if there are too few. Fewer: first those go that are not in the ISR, then those of brokers that take no new
 * ones, as they are drained, then those that share a failure domain, then the last in assignment order.
 */
export function resizeReplicas(
  brokers: readonly PlacementBroker[],
  load: PlacementLoad,
  { replicas, isr }: { readonly replicas: readonly number[]; readonly isr: readonly number[] },
  wanted: number,
): readonly number[] | undefined {
  const domains = new FailureDomains(brokers)
  if (wanted < replicas.length) {
    const isUsable = (id: number): boolean => brokers.some((broker) => broker.brokerId === id && broker.isUsable)
    const worth = (id: number): number => 2 * Number(isr.includes(id)) + Number(isUsable(id))
    let kept = replicas
    while (kept.length > wanted) {
      const dropped = leastBy(kept.toReversed(), (id) => [worth(id), ...domains.crowding(id, kept).map((n) => -n)])
      kept = kept.filter((id) => id !== dropped)
    }
    return kept
  }
  const cost = followerCost(loadOf([]), load)
  const chosen = addFollowers(replicas, wanted, hostsOf(brokers, replicas), domains, cost)
  if (chosen.length < wanted) return undefined
  chosen.slice(replicas.length).forEach((brokerId) => load.replicas.set(brokerId, count(load.replicas, brokerId) + 1))
  if (replicas.length === 1) addSuccession(load, chosen)
  return chosen
}

/** Why a partition that has these replicas can't have more, so many; undefined if it can. */
export function resizeProblem(
  brokers: readonly PlacementBroker[],
  replicas: readonly number[],
  wanted: number,
): PlacementProblem | undefined {
  const hosts = hostsOf(brokers, replicas).length
  return wanted > Math.max(hosts, replicas.length) ? tooFewBrokers(wanted, hosts) : undefined
}

/** Who may have a replica of a partition that has these. */
function hostsOf(brokers: readonly PlacementBroker[], replicas: readonly number[]): PlacementBroker[] {
  return brokers.filter((broker) => broker.isUsable || replicas.includes(broker.brokerId))
}

export function tooFewBrokers(replicas: number, brokers: number): PlacementProblem {
  const message = `replication factor ${replicas} is larger than the number of registered brokers, ${brokers}`
  return { reason: 'InvalidReplicationFactor', message }
}

export function loadOf(assignments: Iterable<readonly number[]>): PlacementLoad {
  const load: PlacementLoad = { leaders: new Map(), replicas: new Map(), successions: new Map() }
  for (const replicas of assignments) addLoad(load, replicas)
  return load
}

export function addLoad(load: PlacementLoad, replicas: readonly number[]): void {
  for (const brokerId of replicas) add(load.replicas, brokerId)
  if (replicas[0] !== undefined) add(load.leaders, replicas[0])
  addSuccession(load, replicas)
}

function addSuccession({ successions }: PlacementLoad, [leader, successor]: readonly number[]): void {
  if (leader === undefined || successor === undefined) return
  const counts = successions.get(leader) ?? new Map<number, number>()
  if (counts.size === 0) successions.set(leader, counts)
  add(counts, successor)
}

/** How many partitions of `leader` pass to `successor` when it is gone. */
export function successionCount({ successions }: PlacementLoad, leader: number, successor: number): number {
  return successions.get(leader)?.get(successor) ?? 0
}

/** What speaks against a broker as the next replica after `chosen`; compared element by element. */
export type FollowerCost = (brokerId: number, chosen: readonly number[]) => readonly number[]

/** Evens out replicas and successors, first of the topic, then of the cluster. */
export function followerCost(topic: PlacementLoad, cluster: PlacementLoad): FollowerCost {
  return (brokerId, chosen) => {
    const leader = chosen.length === 1 ? (chosen[0] ?? NO_LEADER) : NO_LEADER
    return [
      count(topic.replicas, brokerId),
      successionCount(topic, leader, brokerId),
      count(cluster.replicas, brokerId),
      successionCount(cluster, leader, brokerId),
    ]
  }
}

/** Adds candidates until there are `wanted` replicas, or no candidates: live ones first, then by failure domain, room and cost. */
export function addFollowers(
  given: readonly number[],
  wanted: number,
  candidates: readonly PlacementBroker[],
  domains: FailureDomains,
  costOf: FollowerCost,
): number[] {
  const chosen = [...given]
  while (chosen.length < wanted) {
    const free = candidates.filter(({ brokerId }) => !chosen.includes(brokerId))
    const best = leastBy(free, ({ brokerId, isLive, isNearlyFull }) => [
      Number(!isLive),
      ...domains.crowding(brokerId, chosen),
      Number(isNearlyFull === true),
      ...costOf(brokerId, chosen),
    ])
    if (best === undefined) break
    chosen.push(best.brokerId)
  }
  return chosen
}

/** The first of the items with the lowest cost. Costs are compared element by element. */
export function leastBy<T>(items: readonly T[], costOf: (item: T) => readonly number[]): T | undefined {
  let best: { readonly item: T; readonly cost: readonly number[] } | undefined
  for (const item of items) {
    const cost = costOf(item)
    if (best === undefined || isLess(cost, best.cost)) best = { item, cost }
  }
  return best?.item
}

export function isLess(a: readonly number[], b: readonly number[]): boolean {
  for (let index = 0; index < a.length; index++) {
    if (a[index] !== b[index]) return (a[index] ?? 0) < (b[index] ?? 0)
  }
  return false
}

export function count<Key>(counts: ReadonlyMap<Key, number>, key: Key): number {
  return counts.get(key) ?? 0
}

export function add<Key>(counts: Map<Key, number>, key: Key, change = 1): void {
  counts.set(key, count(counts, key) + change)
}

export function topicOf(key: string): string {
  return parsePartitionKey(key)?.topicName ?? key
}

export type KeyedEntry = readonly [key: string, entry: PartitionEntry, slice?: string | undefined]

/** What plans that move replicas know of the brokers. */
export interface MoveFacts {
  readonly brokers: readonly PlacementBroker[]
  /** May the broker be elected for the entry. */
  canLead(brokerId: number, key: string): boolean
  /** The number of a live broker's incarnation; -1 otherwise. */
  epoch(brokerId: number): number
}
