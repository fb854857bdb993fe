/**
 * A cluster as the planner's goals see and change it: where each partition is to be, and the counts and loads that follow. Moves
 * in progress count as done. A broker's load is the sum over its partitions, so a report from before a move is still right.
 */
import type { Pause } from '../../../common/pause.ts'
import { targetOf } from '../../../crds/rules/replica-moves.ts'
import type { MoveGoal } from '../../../crds/types/cluster-balance.ts'
import type { LoadReportSpec, ReplicaLoad } from '../../../crds/types/load-report.ts'
import type { PartitionEntry } from '../../../crds/types/partition-slice.ts'
import { isInternalTopic } from '../../../crds/types/topic.ts'
import { FailureDomains } from '../failure-domains.ts'
import { topicOf, type KeyedEntry, type PlacementBroker } from '../placement.ts'
import { movesWholeSlices } from '../slice-packing.ts'
import { DISK_TARGET, estimatedLoad, listedLoads, sumOf, type LoadReports } from './loads.ts'
import { Tally } from './tally.ts'

export interface ClusterFacts {
  readonly entries: readonly KeyedEntry[]
  readonly brokers: readonly PlacementBroker[]
  readonly reports: LoadReports
  /** Whether a user chose the partition's replicas, or may have. */
  readonly isPinned: (key: string, entry: PartitionEntry) => boolean
}

export const MEASURES = ['Disk', 'BytesIn', 'BytesOut'] as const
export type Measure = (typeof MEASURES)[number]

export interface Host extends PlacementBroker {
  readonly report: LoadReportSpec | undefined
  readonly partitions: Set<Partition>
  readonly load: Record<Measure, number>
  leaders: number
}

/** Partitions that should be spread evenly: a topic, or all topics that are not internal. */
export interface Group {
  readonly partitions: Partition[]
  readonly replicas: Tally
  readonly leaders: Tally
}

export interface Partition {
  readonly key: string
  readonly entry: PartitionEntry
  readonly topic: Group
  readonly groups: readonly Group[]
  /** The partitions of its slice. */
  readonly siblings: readonly Partition[]
  readonly load: ReplicaLoad
  /** A report lists it. Otherwise its load is an estimate. */
  readonly isMeasured: boolean
  readonly isPinned: boolean
  /** Only its followers may move. */
  readonly keepsLeader: boolean
  replicas: readonly number[]
}

export type MayMove = (partition: Partition) => boolean

const PARTITIONS_PER_STEP = 1000
/** Beyond these sizes placement packs slices, which leaves a broker a few replicas off its share of a topic. */
const PACKING = { partitions: 1500, brokers: 16, slack: 3 }
/** Brokers that share a file system are all equally full, and must still be able to exchange replicas. */
const SHARE_TOLERANCE = 0.01
/** Stands in for the used share of a broker without a report, such as a lost one. */
const UNKNOWN_SHARE = 0.85
const MAX_SHARE = 0.98

export class ClusterModel {
  readonly hosts = new Map<number, Host>()
  /** The brokers that should have equal shares. */
  readonly peers: readonly Host[]
  /** Those of them that are live. */
  readonly takers: readonly Host[]
  readonly partitions: Partition[] = []
  readonly topics = new Map<string, Group>()
  readonly applications: Group
  readonly domains: FailureDomains
  readonly movesWholeSlices: boolean
  /** In the order of their first change, with the goal that made it. */
  readonly changed = new Map<Partition, MoveGoal>()
  /** Goals call it between steps, so that the operator stays responsive. */
  readonly pause: Pause
  copiedBytes = 0
  /** What each change replaced. */
  readonly #history: {
    readonly partition: Partition
    readonly replicas: readonly number[]
    readonly isFirst: boolean
  }[] = []
  readonly #peerIds: ReadonlySet<number>
  readonly #slack: number

  private constructor({ brokers, reports, entries }: ClusterFacts, pause: Pause) {
    for (const broker of brokers.toSorted((a, b) => a.brokerId - b.brokerId)) {
      const load = { Disk: 0, BytesIn: 0, BytesOut: 0 }
      this.hosts.set(broker.brokerId, {
        ...broker,
        report: reports.get(broker.brokerId),
        partitions: new Set(),
        load,
        leaders: 0,
      })
    }
    this.peers = [...this.hosts.values()].filter(({ isUsable }) => isUsable)
    this.takers = this.peers.filter(({ isLive }) => isLive)
    this.#peerIds = new Set(this.peers.map(({ brokerId }) => brokerId))
    this.#slack = entries.length > PACKING.partitions || brokers.length > PACKING.brokers ? PACKING.slack : 0
    this.domains = new FailureDomains(brokers)
    const replicaCount = sumOf(entries, ([, { replicas }]) => replicas.length)
    this.movesWholeSlices = movesWholeSlices(replicaCount, brokers.length)
    this.applications = this.#newGroup()
    this.pause = pause
  }

  static async of(facts: ClusterFacts, topicsKeepingLeaders: ReadonlySet<string>, pause: Pause): Promise<ClusterModel> {
    const model = new ClusterModel(facts, pause)
    const listed = listedLoads(facts.reports)
    const slices = new Map<string, Partition[]>()
    for (const [key, entry, slice = key] of facts.entries) {
      if (model.partitions.length % PARTITIONS_PER_STEP === 0) await pause()
      const topicName = topicOf(key)
      const topic = model.topics.get(topicName) ?? model.#newGroup()
      const siblings = slices.get(slice) ?? []
      model.topics.set(topicName, topic)
      slices.set(slice, siblings)
      const partition: Partition = {
        key,
        entry,
        topic,
        groups: topic.partitions[0]?.groups ?? (isInternalTopic(topicName) ? [topic] : [topic, model.applications]),
        siblings,
        load: listed.get(key) ?? estimatedLoad(facts.reports, entry.isr),
        isMeasured: listed.has(key),
        isPinned: facts.isPinned(key, entry),
        keepsLeader: topicsKeepingLeaders.has(topicName),
        replicas: targetOf(entry),
      }
      siblings.push(partition)
      model.partitions.push(partition)
      for (const group of partition.groups) group.partitions.push(partition)
      model.#count(partition, 1)
    }
    return model
  }

  get changeCount(): number {
    return this.#history.length
  }

  assign(partition: Partition, replicas: readonly number[], goal: MoveGoal): void {
    const isFirst = !this.changed.has(partition)
    this.#history.push({ partition, replicas: partition.replicas, isFirst })
    if (isFirst) this.changed.set(partition, goal)
    this.#place(partition, replicas)
  }

  /** Takes back all changes but the first `changeCount`. */
  rollBack(changeCount: number): void {
    for (const { partition, replicas, isFirst } of this.#history.splice(changeCount).reverse()) {
      if (isFirst) this.changed.delete(partition)
      this.#place(partition, replicas)
    }
  }

  /** Whether `to` can take the replica of `from` without crowding a rack or a node, or filling its volume. */
  canReplace(partition: Partition, from: Host, to: Host): boolean {
    if (partition.keepsLeader && (leads(from, partition) || partition.entry.leader === from.brokerId)) return false
    if (partition.replicas.includes(to.brokerId) || !hasRoom(partition, from, to)) return false
    const [inRack, onNode] = this.domains.change(partition.replicas, from.brokerId, to.brokerId)
    return inRack <= 0 && onNode <= 0
  }

  #place(partition: Partition, replicas: readonly number[]): void {
    this.#count(partition, -1)
    partition.replicas = replicas
    this.#count(partition, 1)
  }

  #count(partition: Partition, sign: 1 | -1): void {
    const { replicas, groups } = partition
    this.copiedBytes += sign * bytesToCopy(partition)
    for (const brokerId of replicas) {
      for (const group of groups) {
        group.replicas.add(brokerId, sign)
        if (brokerId === replicas[0]) group.leaders.add(brokerId, sign)
      }
      const host = this.hosts.get(brokerId)
      if (host === undefined) continue
      if (brokerId === replicas[0]) host.leaders += sign
      if (sign > 0) host.partitions.add(partition)
      else host.partitions.delete(partition)
      for (const measure of MEASURES) host.load[measure] += sign * loadOn(host, partition, measure)
    }
  }

  #newGroup(): Group {
    return {
      partitions: [],
      replicas: new Tally(this.#peerIds, this.#slack),
      leaders: new Tally(this.#peerIds, this.movesWholeSlices ? this.#slack : 0),
    }
  }
}

/** What a partition with these replicas adds to a broker's load. */
export function loadOn(host: Host, partition: Partition, measure: Measure, replicas = partition.replicas): number {
  const { key, entry, load, isMeasured } = partition
  if (measure === 'BytesOut') return replicas[0] === host.brokerId ? leaderBytesOut(partition) : 0
  if (!replicas.includes(host.brokerId)) return 0
  if (measure === 'BytesIn') return load.bytesInPerSecond
  // A new replica of a tiered partition starts small, and grows to the size of the others.
  const own = isMeasured && entry.tiered !== true ? host.report?.replicas[key] : undefined
  return (own ?? load).sizeBytes
}

export function leaderBytesOut({ load, replicas }: Partition): number {
  return load.bytesOutPerSecond + load.bytesInPerSecond * (replicas.length - 1)
}

export function bytesToCopy({ entry, load, replicas }: Partition): number {
  return sumOf(replicas, (brokerId) => (entry.replicas.includes(brokerId) ? 0 : Math.round(load.sizeBytes)))
}

/** Of the broker's volume; undefined without a report. */
export function usedShare({ report, load }: Host, moreBytes = 0): number | undefined {
  return report && (report.otherBytes + load.Disk + moreBytes) / report.capacityBytes
}

/** Whether the volume of `to` stays within its target, or at least no fuller than that of `from`. */
export function hasRoom({ load }: Partition, from: Host, to: Host): boolean {
  const share = usedShare(to, load.sizeBytes) ?? 0
  return share <= DISK_TARGET || share <= Math.min(MAX_SHARE, (usedShare(from) ?? UNKNOWN_SHARE) + SHARE_TOLERANCE)
}

/** The replicas with `to` in the position of `from`. If it is a replica already, they trade positions. */
export function exchanged({ replicas }: Partition, from: Host, to: Host): readonly number[] {
  return replicas.map((id) => (id === from.brokerId ? to.brokerId : id === to.brokerId ? from.brokerId : id))
}

export function partitionsOn({ partitions }: Host, group: Group): IteratorObject<Partition> {
  return group.partitions.length < partitions.size
    ? group.partitions.values().filter((each) => partitions.has(each))
    : partitions.values().filter(({ groups }) => groups.includes(group))
}

/** As the preferred leader. */
export function leads({ brokerId }: Host, { replicas }: Partition): boolean {
  return replicas[0] === brokerId
}

/** Whether `from` can hand its leadership to `to`, which is a follower. */
export function canHandOver(partition: Partition, from: Host, to: Host): boolean {
  return !partition.keepsLeader && leads(from, partition) && partition.replicas.includes(to.brokerId, 1)
}
