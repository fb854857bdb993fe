/**
 * Where new partitions go: their replicas, and their slices. Pure and deterministic: the same input gives the same plan.
 *
 *  1. The leader is the live broker that leads least, first of the topic, then of the cluster.
 *  2. The followers are live, and in as many racks, and then nodes, as possible, and have room. That is never traded for a slice.
 *  3. They come from one of the leader's open slices (`slice-packing.ts`): the one whose brokers have least of the topic.
 *     While a shared slice takes any followers, they are simply the brokers that have least.
 *  4. A leader with too few such slices opens one. Its followers are in few open slices and, if possible, new to this leader.
 *  5. The second replica leads when the first is gone, so the followers take turns in that position.
 */
import { MAX_ENTRIES_PER_SLICE } from '../../crds/types/partition-slice.ts'
import { FailureDomains } from './failure-domains.ts'
import {
  add,
  addFollowers,
  addLoad,
  count,
  followerCost,
  isLess,
  leastBy,
  loadOf,
  successionCount,
  tooFewBrokers,
  type FollowerCost,
  type PlacementBroker,
  type PlacementLoad,
  type PlacementProblem,
} from './placement.ts'
import { OPEN_SLICES, SlicePacker, type PackedSlice, type SliceContent } from './slice-packing.ts'

export interface PlacementRequest {
  /** The indexes that have no replicas yet. */
  readonly missing: readonly number[]
  /** The replicas of the topic's other partitions. */
  readonly placed: readonly (readonly number[])[]
  readonly replicas: number
  /** Explicit replicas by partition index; none: to be planned. */
  readonly assignments?: readonly (readonly number[])[] | undefined
  /** By partition index: the slice in which an earlier plan has taken a place. */
  readonly recorded?: ReadonlyMap<number, string>
}

export interface Place {
  readonly replicas: readonly number[]
  readonly slice: string
}

export type Placement =
  | { readonly isPlaced: true; readonly places: ReadonlyMap<number, Place> }
  | ({ readonly isPlaced: false } & PlacementProblem)

/** After deletions a leader may have room in very many slices. */
const MAX_COMPARED_SLICES = 8
/** A leader may open one more slice for so many partitions that it leads. */
const PARTITIONS_PER_OPEN_SLICE = 8
/** So many replicas of the cluster weigh as much as one of the topic. More weigh no more: the topic's spread comes first. */
const CLUSTER_SURPLUS = 8
/** In open slices: what speaks against a follower that is a successor of the leader already. */
const REPEATED_SUCCESSOR = 1.5

/** A slice that can take the partition, and its brokers other than the leader. */
interface Option {
  readonly slice: string
  readonly hosts: readonly PlacementBroker[]
}

/** Places the topics of one pass. Each plan sees what the earlier ones have taken. */
export class Placer {
  /** Includes what was planned. */
  readonly load: PlacementLoad = loadOf([])
  readonly #registered: ReadonlySet<number>
  readonly #candidates: readonly PlacementBroker[]
  readonly #live: readonly number[]
  readonly #nearlyFull: ReadonlySet<number>
  /** By replication factor. */
  readonly #knownLeaders = new Map<number, readonly number[]>()
  readonly #domains: FailureDomains
  readonly #packer: SlicePacker
  readonly #knownHosts = new Map<string, readonly PlacementBroker[] | undefined>()

  constructor(brokers: readonly PlacementBroker[], slices: readonly SliceContent[] = []) {
    this.#registered = new Set(brokers.map(({ brokerId }) => brokerId))
    this.#candidates = brokers.filter(({ isUsable }) => isUsable).sort((a, b) => a.brokerId - b.brokerId)
    this.#live = this.#candidates.filter(({ isLive }) => isLive).map(({ brokerId }) => brokerId)
    this.#nearlyFull = new Set(brokers.filter(({ isNearlyFull }) => isNearlyFull).map(({ brokerId }) => brokerId))
    this.#domains = new FailureDomains(brokers)
    this.#packer = new SlicePacker(slices, this.#candidates.length)
    for (const { assignments } of slices) for (const replicas of assignments) addLoad(this.load, replicas)
  }

  /** Plans each missing partition, or says why it can't, and then takes nothing. */
  place(request: PlacementRequest): Placement {
    const problem = this.#problem(request)
    if (problem !== undefined) return { isPlaced: false, ...problem }
    const topic = loadOf(request.placed)
    const places = new Map<number, Place>()
    for (const partition of request.missing.toSorted((a, b) => a - b)) {
      const place = this.#take(partition, request, topic)
      places.set(partition, place)
      addLoad(topic, place.replicas)
      addLoad(this.load, place.replicas)
    }
    return { isPlaced: true, places }
  }

  #problem({ missing, assignments, replicas: wanted }: PlacementRequest): PlacementProblem | undefined {
    let isAnyPlanned = false
    for (const partition of missing) {
      const replicas = assignments?.[partition] ?? []
      isAnyPlanned ||= replicas.length === 0
      const problem = assignmentProblem(this.#registered, replicas)
      if (problem !== undefined) return { reason: 'InvalidAssignment', message: `partition ${partition}: ${problem}` }
    }
    if (!isAnyPlanned) return undefined
    if (this.#live.length === 0) {
      return { reason: 'NoBrokers', message: 'no broker accepts new replicas: all are down or draining' }
    }
    return wanted > this.#candidates.length ? tooFewBrokers(wanted, this.#candidates.length) : undefined
  }

  #take(partition: number, request: PlacementRequest, topic: PlacementLoad): Place {
    const explicit = request.assignments?.[partition] ?? []
    const name = request.recorded?.get(partition)
    const recorded = name === undefined ? undefined : this.#packer.get(name)
    // What is recorded counts as taken, so a record stands unless its slice was filled by others.
    if (recorded !== undefined && recorded.size <= MAX_ENTRIES_PER_SLICE) {
      const replicas = explicit.length > 0 ? explicit : this.#forRecorded(recorded, request.replicas, topic)
      this.#packer.fill(recorded.name, replicas)
      return { replicas, slice: recorded.name }
    }
    if (explicit.length > 0) return { replicas: explicit, slice: this.#packer.allocate(explicit) }
    const place = this.#choose(this.#leader(topic, request.replicas), request.replicas, topic)
    this.#packer.add(place.slice, place.replicas)
    return place
  }

  #forRecorded(slice: PackedSlice, wanted: number, topic: PlacementLoad): readonly number[] {
    const leader = this.#live.find((brokerId) => brokerId === slice.leader) ?? this.#leader(topic, wanted)
    const hosts = this.#hosts(slice, leader, wanted) ?? this.#candidates
    return this.#replicas(leader, wanted, hosts, followerCost(topic, this.load))
  }

  /** Step 1. */
  #leader(topic: PlacementLoad, wanted: number): number {
    const loads = [topic.leaders, this.load.leaders, topic.replicas, this.load.replicas]
    return loads.reduce(leastLoaded, this.#leaders(wanted))[0] ?? 0
  }

  /** A nearly full broker leads only where it would get a replica anyway. */
  #leaders(wanted: number): readonly number[] {
    if (this.#nearlyFull.size === 0) return this.#live
    let leaders = this.#knownLeaders.get(wanted)
    if (leaders === undefined) {
      const riskOf = (leader: number): readonly number[] => this.#risk(leader, wanted, this.#candidates)
      const least = riskOf(leastBy(this.#live, riskOf) ?? 0)
      leaders = this.#live.filter((brokerId) => !this.#nearlyFull.has(brokerId) || !isLess(least, riskOf(brokerId)))
      this.#knownLeaders.set(wanted, leaders)
    }
    return leaders
  }

  /** Steps 3 to 5. */
  #choose(leader: number, wanted: number, topic: PlacementLoad): Place {
    const cost = followerCost(topic, this.load)
    const options: Option[] = []
    for (const slice of this.#packer.open(leader)) {
      if (!slice.isShared && slice.replicationFactor !== wanted) continue
      const hosts = this.#hosts(slice, leader, wanted)
      // Nothing is better than a free choice.
      if (hosts === this.#candidates)
        return { slice: slice.name, replicas: this.#replicas(leader, wanted, hosts, cost) }
      if (hosts !== undefined && options.push({ slice: slice.name, hosts }) === MAX_COMPARED_SLICES) break
    }
    const best = this.#leastLoaded(options, topic)
    const hasChoice = wanted > 1 && wanted < this.#live.length
    const enough = hasChoice ? Math.min(OPEN_SLICES, count(this.load.leaders, leader) / PARTITIONS_PER_OPEN_SLICE) : 1
    if (best !== undefined && options.length >= enough) {
      return { slice: best.slice, replicas: this.#inTurn(leader, wanted, best.hosts, topic) }
    }
    const { name, isShared } = this.#packer.empty(leader)
    const costOf = isShared ? cost : this.#newSliceCost(leader, cost)
    return { slice: name, replicas: this.#replicas(leader, wanted, this.#candidates, costOf) }
  }

  /** Step 3. */
  #leastLoaded(options: readonly Option[], topic: PlacementLoad): Option | undefined {
    const least = Math.min(...options.map(({ hosts }) => mean(this.load.replicas, hosts)))
    return leastBy(options, ({ hosts }) => {
      const surplus = mean(this.load.replicas, hosts) - least
      return [mean(topic.replicas, hosts) + Math.min(1, surplus / CLUSTER_SURPLUS), surplus]
    })
  }

  /** Step 5. */
  #inTurn(leader: number, wanted: number, hosts: readonly PlacementBroker[], topic: PlacementLoad): number[] {
    const chosen =
      hosts.length < wanted ? undefined : this.#replicas(leader, wanted, hosts, followerCost(topic, this.load))
    const followers = hosts.filter(({ brokerId }) => chosen?.includes(brokerId) ?? true)
    return this.#replicas(leader, wanted, followers, (brokerId) => [
      successionCount(topic, leader, brokerId),
      successionCount(this.load, leader, brokerId),
    ])
  }

  /** Step 4. The followers of a new slice will get the next partitions too, so open slices count before replicas. */
  #newSliceCost(leader: number, cost: FollowerCost): FollowerCost {
    const following = new Map<number, number>()
    for (const other of this.#live) {
      for (const { brokers, replicationFactor } of this.#packer.open(other).slice(0, MAX_COMPARED_SLICES)) {
        // Each follower of a slice with many gets a smaller part of its entries.
        const part = (replicationFactor - 1) / Math.max(1, brokers.size - 1)
        for (const brokerId of brokers) if (brokerId !== other) add(following, brokerId, part)
      }
    }
    const own = this.#packer.open(leader)
    return (brokerId, chosen) => {
      const successions = successionCount(this.load, leader, brokerId)
      return [
        Number(own.some(({ brokers }) => brokers.has(brokerId))),
        count(following, brokerId) + (successions > 0 ? REPEATED_SUCCESSOR : 0),
        successions,
        ...cost(brokerId, chosen),
      ]
    }
  }

  /** Step 2. The brokers from which an entry of the slice takes its followers; undefined if others would be safer. */
  #hosts(slice: PackedSlice, leader: number, wanted: number): readonly PlacementBroker[] | undefined {
    if (this.#packer.takesAnyFollowers(slice, wanted)) return this.#candidates
    if (!slice.brokers.has(leader)) return undefined
    // Within a pass a slice only gains brokers.
    const key = `${slice.name} ${slice.brokers.size} ${leader} ${wanted}`
    if (!this.#knownHosts.has(key)) {
      const hosts = this.#candidates.filter(({ brokerId }) => brokerId !== leader && slice.brokers.has(brokerId))
      const isSafe =
        hosts.length >= wanted - 1 &&
        !isLess(this.#risk(leader, wanted, this.#candidates), this.#risk(leader, wanted, hosts))
      this.#knownHosts.set(key, isSafe ? hosts : undefined)
    }
    return this.#knownHosts.get(key)
  }

  #replicas(leader: number, wanted: number, hosts: readonly PlacementBroker[], cost: FollowerCost): number[] {
    return addFollowers([leader], wanted, hosts, this.#domains, cost)
  }

  /** With the safest followers among `hosts`: how many replicas are down, share a rack, share a node, and lack room. */
  #risk(leader: number, wanted: number, hosts: readonly PlacementBroker[]): readonly number[] {
    const replicas = this.#replicas(leader, wanted, hosts, () => [])
    let [down, inRack, onNode] = [0, 0, 0]
    for (const brokerId of replicas) {
      const crowding = this.#domains.crowding(brokerId, replicas)
      down += Number(!this.#live.includes(brokerId))
      inRack += crowding[0]
      onNode += crowding[1]
    }
    return [down, inRack, onNode, replicas.filter((brokerId) => this.#nearlyFull.has(brokerId)).length]
  }
}

function assignmentProblem(registered: ReadonlySet<number>, replicas: readonly number[]): string | undefined {
  if (new Set(replicas).size !== replicas.length) return `the assignment [${replicas.join(', ')}] names a broker twice`
  const unknown = replicas.find((brokerId) => !registered.has(brokerId))
  return unknown === undefined ? undefined : `broker ${unknown} is not registered`
}

function leastLoaded(brokerIds: readonly number[], counts: ReadonlyMap<number, number>): readonly number[] {
  let least = Infinity
  let tied: number[] = []
  for (const brokerId of brokerIds) {
    const own = count(counts, brokerId)
    if (own < least) [least, tied] = [own, []]
    if (own === least) tied.push(brokerId)
  }
  return tied
}

function mean(counts: ReadonlyMap<number, number>, brokers: readonly PlacementBroker[]): number {
  return brokers.reduce((sum, { brokerId }) => sum + count(counts, brokerId), 0) / Math.max(1, brokers.length)
}
