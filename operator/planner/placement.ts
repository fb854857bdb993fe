/**
 * Where new partitions go. Pure and deterministic: the same input gives the same plan. Only partitions that have no
 * replicas yet are placed, so that planning a plan changes nothing.
 *
 * Leaders (the first replica of each partition) and replicas are spread evenly, first over the topic's own partitions,
 * then over the whole cluster, and the replicas of a partition over as many racks, and then nodes, as there are. The second
 * replica leads when the first is gone: those are spread as well, so that no single broker gets all that another one led.
 */
import { parsePartitionKey, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import { FailureDomains, type LocatedBroker } from './failure-domains.ts'

export interface PlacementBroker extends LocatedBroker {
  /** Takes new replicas: was acknowledged once, and is neither cordoned nor drained. */
  readonly isUsable: boolean
  /** Alive; the others get replicas only where there are not enough (as in Kafka), and join the ISR when they are back. */
  readonly isLive: boolean
}

/** Counts per broker id; updated by what is planned, so that the plans of one pass see each other. */
export interface PlacementLoad {
  readonly leaders: Map<number, number>
  readonly replicas: Map<number, number>
  /** By first and second replica, as {@link successionOf} has them. */
  readonly successions: Map<string, number>
}

export interface PlacementRequest {
  /** The indexes that have no replicas yet. */
  readonly missing: readonly number[]
  /** The replicas of the topic's other partitions. */
  readonly placed: readonly (readonly number[])[]
  readonly replicas: number
  /** Explicit replicas by partition index; none: to be planned. */
  readonly assignments?: readonly (readonly number[])[]
}

export type Placement =
  | { readonly isPlaced: true; readonly replicas: ReadonlyMap<number, readonly number[]> }
  | {
      readonly isPlaced: false
      readonly reason: 'NoBrokers' | 'InvalidReplicationFactor' | 'InvalidAssignment'
      readonly message: string
    }

type NotPlaced = Placement & { readonly isPlaced: false }

/** Plans replicas for each missing partition, or says why it can't; `load` changes only with a plan. */
export function placePartitions(
  brokers: readonly PlacementBroker[],
  load: PlacementLoad,
  request: PlacementRequest,
): Placement {
  const explicit = new Map<number, readonly number[]>()
  for (const partition of request.missing) {
    const replicas = request.assignments?.[partition] ?? []
    if (replicas.length === 0) continue
    const problem = assignmentProblem(brokers, replicas)
    if (problem !== undefined) {
      return { isPlaced: false, reason: 'InvalidAssignment', message: `partition ${partition}: ${problem}` }
    }
    explicit.set(partition, replicas)
  }
  const usable = brokers.filter((broker) => broker.isUsable).sort((a, b) => a.brokerId - b.brokerId)
  if (explicit.size < request.missing.length) {
    if (!usable.some((broker) => broker.isLive)) {
      return {
        isPlaced: false,
        reason: 'NoBrokers',
        message: 'no broker accepts new replicas: all are down or draining',
      }
    }
    if (request.replicas > usable.length) return tooFewBrokers(request.replicas, usable.length)
  }
  const topic = loadOf(request.placed)
  const replicas = new Map<number, readonly number[]>()
  for (const partition of [...request.missing].sort((a, b) => a - b)) {
    const chosen = explicit.get(partition) ?? choose(usable, request.replicas, topic, load)
    replicas.set(partition, chosen)
    for (const counts of [topic, load]) addLoad(counts, chosen)
  }
  return { isPlaced: true, replicas }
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
  if (wanted < replicas.length) {
    const isUsable = (id: number): boolean => brokers.some((broker) => broker.brokerId === id && broker.isUsable)
    const worth = (id: number): number => 2 * Number(isr.includes(id)) + Number(isUsable(id))
    const domains = new FailureDomains(brokers)
    let kept = replicas
    while (kept.length > wanted) {
      const dropped = leastBy(kept.toReversed(), (id) => [worth(id), ...domains.crowding(id, kept).map((n) => -n)])
      kept = kept.filter((id) => id !== dropped)
    }
    return kept
  }
  const chosen = choose(hostsOf(brokers, replicas), wanted, loadOf([]), load, replicas)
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
): NotPlaced | undefined {
  const hosts = hostsOf(brokers, replicas).length
  return wanted > Math.max(hosts, replicas.length) ? tooFewBrokers(wanted, hosts) : undefined
}

/** Who may have a replica of a partition that has these. */
function hostsOf(brokers: readonly PlacementBroker[], replicas: readonly number[]): PlacementBroker[] {
  return brokers.filter((broker) => broker.isUsable || replicas.includes(broker.brokerId))
}

function tooFewBrokers(replicas: number, brokers: number): NotPlaced {
  const message = `replication factor ${replicas} is larger than the number of registered brokers, ${brokers}`
  return { isPlaced: false, reason: 'InvalidReplicationFactor', message }
}

export function loadOf(assignments: Iterable<readonly number[]>): PlacementLoad {
  const load: PlacementLoad = { leaders: new Map(), replicas: new Map(), successions: new Map() }
  for (const replicas of assignments) addLoad(load, replicas)
  return load
}

function addLoad(load: PlacementLoad, replicas: readonly number[]): void {
  replicas.forEach((brokerId, index) => {
    load.replicas.set(brokerId, count(load.replicas, brokerId) + 1)
    if (index === 0) load.leaders.set(brokerId, count(load.leaders, brokerId) + 1)
  })
  addSuccession(load, replicas)
}

function addSuccession({ successions }: PlacementLoad, replicas: readonly number[]): void {
  const succession = successionOf(replicas)
  successions.set(succession, count(successions, succession) + 1)
}

function successionOf([leader, successor]: readonly number[]): string {
  return `${leader ?? ''} ${successor ?? ''}`
}

function assignmentProblem(brokers: readonly PlacementBroker[], replicas: readonly number[]): string | undefined {
  if (new Set(replicas).size !== replicas.length) return `the assignment [${replicas.join(', ')}] names a broker twice`
  const unknown = replicas.find((brokerId) => !brokers.some((broker) => broker.brokerId === brokerId))
  return unknown === undefined ? undefined : `broker ${unknown} is not registered`
}

function choose(
  usable: readonly PlacementBroker[],
  replicas: number,
  topic: PlacementLoad,
  cluster: PlacementLoad,
  given: readonly number[] = [],
): number[] {
  const chosen = given.flatMap((brokerId) => usable.find((broker) => broker.brokerId === brokerId) ?? [])
  const domains = new FailureDomains(usable)
  while (chosen.length < replicas) {
    const [leader] = chosen
    const ids = chosen.map(({ brokerId }) => brokerId)
    const succeeding = ({ successions }: PlacementLoad, { brokerId }: PlacementBroker): number =>
      chosen.length === 1 ? count(successions, successionOf([leader?.brokerId ?? -1, brokerId])) : 0
    const cost = (broker: PlacementBroker): number[] =>
      chosen.length === 0
        ? [
            Number(!broker.isLive),
            count(topic.leaders, broker.brokerId),
            count(cluster.leaders, broker.brokerId),
            count(topic.replicas, broker.brokerId),
            count(cluster.replicas, broker.brokerId),
          ]
        : [
            Number(!broker.isLive),
            ...domains.crowding(broker.brokerId, ids),
            count(topic.replicas, broker.brokerId),
            succeeding(topic, broker),
            count(cluster.replicas, broker.brokerId),
            succeeding(cluster, broker),
          ]
    const free = usable.filter((broker) => !chosen.includes(broker))
    const best = leastBy(free, cost)
    if (best === undefined) break
    chosen.push(best)
  }
  return chosen.map((broker) => broker.brokerId)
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
  const index = a.findIndex((value, at) => value !== b[at])
  return index >= 0 && (a[index] ?? 0) < (b[index] ?? 0)
}

export function count<Key>(counts: ReadonlyMap<Key, number>, key: Key): number {
  return counts.get(key) ?? 0
}

export function add(counts: Map<number, number>, brokerId: number, change = 1): void {
  counts.set(brokerId, count(counts, brokerId) + change)
}

export function topicOf(key: string): string {
  return parsePartitionKey(key)?.topicName ?? key
}

export type KeyedEntry = readonly [key: string, entry: PartitionEntry]

/** What plans that move replicas know of the brokers. */
export interface MoveFacts {
  readonly brokers: readonly PlacementBroker[]
  /** May the broker be elected for the entry. */
  canLead(brokerId: number, key: string): boolean
  /** The number of a live broker's incarnation; -1 otherwise. */
  epoch(brokerId: number): number
}
