/** A cluster as data: placed by the real placer, with made-up loads. It computes the brokers' loads without the planner's help. */
import { SeededRandom } from '../../../common/random.ts'
import type { PartitionMove } from '../../../crds/types/cluster-balance.ts'
import type { LoadReportSpec, ReplicaLoad } from '../../../crds/types/load-report.ts'
import { partitionKey } from '../../../crds/types/partition-slice.ts'
import type { ClusterFacts } from '../../../operator/planner/moves/cluster-model.ts'
import { sumOf } from '../../../operator/planner/moves/loads.ts'
import type { KeyedEntry, PlacementBroker } from '../../../operator/planner/placement.ts'
import { Placer } from '../../../operator/planner/placer.ts'
import type { Shape } from '../scale/scale-cluster.ts'
import { drawTopic, loadBy, reportedLoads, type Workload } from './made-up-load.ts'

export interface ModelledPartition {
  readonly key: string
  readonly topic: number
  readonly slice: string
  readonly load: ReplicaLoad
  replicas: readonly number[]
}

/** Those of the operator's checks, by default. */
export const CHECK_FLOORS = { diskShare: 0.5, bytesPerSecond: 10_000_000 }
const REPLICAS = 3
const RACKS = 3
/** Of the volumes, on average: full enough that the floor hides no skew from a check. */
const USED_SHARE = 0.45

export class ModelledCluster {
  readonly brokers: PlacementBroker[] = []
  readonly totalBytes: number
  readonly #partitions = new Map<string, ModelledPartition>()
  readonly #capacityBytes: number

  constructor(shape: Shape, workload: Workload, seed: number) {
    this.addBrokers(shape.brokers)
    const random = new SeededRandom(seed)
    const placer = new Placer(this.brokers)
    const missing = Array.from({ length: shape.partitions }, (_, index) => index)
    for (let topic = 0; topic < shape.topics; topic++) {
      const placement = placer.place({ missing, placed: [], replicas: REPLICAS })
      if (!placement.isPlaced) throw new Error(placement.message)
      const drawPartition = drawTopic(random, workload)
      for (const [index, place] of placement.places) {
        const key = partitionKey(`application-topic-${topic}`, index)
        this.#partitions.set(key, { key, topic, ...place, load: drawPartition() })
      }
    }
    this.totalBytes = REPLICAS * sumOf(this.#partitions.values(), ({ load }) => load.sizeBytes)
    this.#capacityBytes = Math.round(this.totalBytes / shape.brokers / USED_SHARE)
  }

  /** Returns their ids. */
  addBrokers(count: number): number[] {
    const ids = Array.from({ length: count }, (_, index) => this.brokers.length + index)
    for (const id of ids)
      this.brokers.push({ brokerId: id, rack: `zone-${id % RACKS}`, node: `node-${id}`, isUsable: true, isLive: true })
    return ids
  }

  /** By broker id. */
  hosted(): ModelledPartition[][] {
    const hosted = this.brokers.map((): ModelledPartition[] => [])
    for (const partition of this.#partitions.values()) for (const id of partition.replicas) hosted[id]?.push(partition)
    return hosted
  }

  /** What the planner is given. `noiseOf` scales a partition's reported load. */
  facts(noiseOf?: (partition: ModelledPartition) => number): ClusterFacts {
    const reports = this.hosted().map((own, brokerId): LoadReportSpec => {
      const loads = own.map((each) => {
        const load = noiseOf ? loadBy((field) => each.load[field] * noiseOf(each)) : each.load
        return [each.key, each.replicas[0] === brokerId ? load : { ...load, bytesOutPerSecond: 0 }] as const
      })
      const space = { capacityBytes: this.#capacityBytes, otherBytes: 0 }
      return { brokerId, incarnation: '', measuredAt: '', ...space, ...reportedLoads(loads) }
    })
    const entries = Array.from(this.#partitions.values(), entryOf)
    return { entries, brokers: this.brokers, reports: new Map(reports.entries()), isPinned: () => false }
  }

  /** Completes the moves at once, and returns the bytes that they copy. */
  apply(moves: readonly PartitionMove[]): number {
    return sumOf(moves, ({ partition: key, to }) => {
      const partition = this.#partitions.get(key)
      if (partition === undefined || to.length !== REPLICAS || new Set(to.map((id) => id % RACKS)).size < RACKS)
        throw new Error(`the plan moves ${key} to ${to.join()}`)
      const copies = to.filter((id) => !partition.replicas.includes(id)).length
      partition.replicas = to
      return copies * partition.load.sizeBytes
    })
  }

  /** Over the mean broker: the highest broker, and the highest single replica, below which no placement gets. */
  skew(field: keyof ReplicaLoad): { readonly broker: number; readonly replica: number } {
    const amounts = this.hosted().map((own, brokerId) =>
      own.map(({ load, replicas }) => {
        if (field !== 'bytesOutPerSecond') return load[field]
        return replicas[0] === brokerId ? load[field] + (REPLICAS - 1) * load.bytesInPerSecond : 0
      }),
    )
    const totals = amounts.map((own) => sumOf(own, Number))
    const mean = sumOf(totals, Number) / totals.length
    return { broker: Math.max(...totals) / mean, replica: Math.max(...amounts.map((own) => Math.max(...own))) / mean }
  }
}

function entryOf({ key, topic, replicas, slice }: ModelledPartition): KeyedEntry {
  const epochs = { brokerEpochs: replicas, leaderEpoch: 0, partitionEpoch: 0 }
  return [
    key,
    { topicId: String(topic), replicas, leader: replicas[0] ?? 0, isr: replicas, elr: [], minIsr: 2, ...epochs },
    slice,
  ]
}
