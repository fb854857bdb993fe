/**
 * The goals that take load off brokers: off a volume above its limit, and off a broker far above the mean in disk share, bytes in or
 * bytes out. Each step is the one that copies least for the relief that it brings.
 *
 * A step for balance keeps every topic spread, if need be by taking a lighter partition in return. On each measure it leaves
 * a broker that gains load near the mean, or clearly below where the other was. So no step undoes another.
 */
import { leastBy } from '../placement.ts'
import {
  canHandOver,
  exchanged,
  leads,
  loadOn,
  MEASURES,
  partitionsOn,
  type Group,
  usedShare,
  type ClusterModel,
  type Host,
  type MayMove,
  type Measure,
  type Partition,
} from './cluster-model.ts'
import { DISK_LIMIT, DISK_TARGET, sumOf } from './loads.ts'

/** Over the mean: a broker above `start` gives until it is at `stop`, to those that stay under `take`. */
export const LOAD_RATIOS = { start: 1.2, stop: 1.15, take: 1.1 }

/** A broker below these is never overloaded. */
export interface LoadFloors {
  readonly diskShare: number
  readonly bytesPerSecond: number
}

const MIN_DISK_BYTES = 2 ** 20
/** A move must bring at least this part of the relief that its broker needs. */
const MIN_RELIEF = 0.002
/** What a move costs beside its bytes, in average replicas. That of a leader costs twice as much, since clients notice it. */
const MOVE_OVERHEAD = 0.05

const MAX_COMPARED_RETURNS = 128

/** Brokers that a chain of copies, or of leader changes, may pass through; and the partitions and takers tried at each. */
const RELAYS = { copies: 1, leaders: 2, tries: 4 }

interface Task {
  readonly measure: Measure
  readonly mayMove: MayMove
  /** Otherwise only leaderships pass. */
  readonly copies: boolean
}

/** The partitions in which two brokers trade places, if `to` can take this one. */
type Offer = (partition: Partition, to: Host) => readonly Partition[] | undefined

/** How far a step may go. Each is tried only if those before it were not enough. */
const STAGES = [
  { mayTrade: false, mayOverload: false },
  { mayTrade: true, mayOverload: false },
  { mayTrade: true, mayOverload: true },
]

export function isOverDiskLimit(host: Host): boolean {
  return (usedShare(host) ?? 0) > DISK_LIMIT
}

/** A broker's load over its fair share: for disks that goes by capacity. */
export function loadRatio(model: ClusterModel, host: Host, measure: Measure): number {
  const fair = fairLoads(model, measure)(host)
  return fair >= 1 ? host.load[measure] / fair : 1
}

export function largestOn(host: Host, measure: Measure): Partition | undefined {
  return leastBy([...host.partitions], (each) => [-loadOn(host, each, measure)])
}

function fairLoads({ peers }: ClusterModel, measure: Measure): (host: Host) => number {
  const isByCapacity = measure === 'Disk' && peers.every(({ report }) => report !== undefined)
  const capacityOf = ({ report }: Host): number => (isByCapacity ? (report?.capacityBytes ?? 0) : 1)
  const mean = sumOf(peers, ({ load }) => load[measure]) / sumOf(peers, capacityOf)
  return (host) => mean * capacityOf(host)
}

export class LoadBalancer {
  readonly #model: ClusterModel
  readonly #floors: LoadFloors
  readonly #fair: Readonly<Record<Measure, (host: Host) => number>>
  readonly #overheadBytes: number

  constructor(model: ClusterModel, floors: LoadFloors) {
    this.#model = model
    this.#floors = floors
    this.#fair = {
      Disk: fairLoads(model, 'Disk'),
      BytesIn: fairLoads(model, 'BytesIn'),
      BytesOut: fairLoads(model, 'BytesOut'),
    }
    const replicaCount = 1 + sumOf(model.peers, ({ partitions }) => partitions.size)
    this.#overheadBytes = 1 + (MOVE_OVERHEAD * sumOf(model.peers, ({ load }) => load.Disk)) / replicaCount
  }

  isOverloaded(host: Host, measure: Measure): boolean {
    return host.load[measure] > this.#limit(host, measure, LOAD_RATIOS.start)
  }

  async relieveVolume(from: Host, mayMove: MayMove): Promise<void> {
    if (from.report === undefined || !isOverDiskLimit(from)) return
    const level = DISK_TARGET * from.report.capacityBytes - from.report.otherBytes
    for (const mustKeepSpread of [true, false]) {
      await this.#shed(from, 'DiskLimit', level, mayMove, (partition, to) => {
        const isSpread = !mustKeepSpread || skewedBy(partition, from, to) === undefined
        const hasRoom = (usedShare(to, partition.load.sizeBytes) ?? 1) <= DISK_TARGET
        return isSpread && hasRoom && this.#model.canReplace(partition, from, to) ? [partition] : undefined
      })
    }
  }

  async balance(givers: readonly Host[], measure: Measure, mayMove: MayMove): Promise<void> {
    for (const from of this.#ascending(givers, measure).reverse()) {
      for (const copies of measure === 'BytesOut' ? [false, true] : [true])
        await this.#relieve(from, { measure, mayMove, copies }, STAGES, copies ? RELAYS.copies : RELAYS.leaders)
    }
  }

  async #relieve(from: Host, task: Task, stages: typeof STAGES, relays: number): Promise<void> {
    const { measure, mayMove, copies } = task
    const level = LOAD_RATIOS.stop * this.#fair[measure](from)
    for (const stage of stages) {
      if (!this.isOverloaded(from, measure)) return
      const isWorthwhile = this.#worthwhile(from, measure)
      await this.#shed(
        from,
        measure,
        level,
        (each) => isWorthwhile(each) && mayMove(each),
        this.#offer(from, task, stage),
        copies,
      )
    }
    if (relays > 0 && this.isOverloaded(from, measure)) await this.#relay(from, task, relays)
  }

  /** Gives a heavy partition to a broker that it overloads, if that broker can then be relieved in its turn. */
  async #relay(from: Host, task: Task, relays: number): Promise<void> {
    const [model, { measure, mayMove, copies }] = [this.#model, task]
    const isWorthwhile = this.#worthwhile(from, measure)
    const reliefOf = (partition: Partition): number => loadOn(from, partition, measure) / this.#fair[measure](from)
    const isHeavy = (each: Partition): boolean =>
      reliefOf(each) > LOAD_RATIOS.start - 1 && reliefOf(each) <= LOAD_RATIOS.start
    const heavy = [...from.partitions].filter(
      (each) => each.isMeasured && isHeavy(each) && isWorthwhile(each) && mayMove(each),
    )
    for (const partition of heavy.sort((a, b) => reliefOf(a) - reliefOf(b)).slice(0, RELAYS.tries)) {
      const takers = this.#ascending(model.takers, measure).filter(
        (to) =>
          !this.isOverloaded(to, measure) &&
          this.#canPass(partition, from, to, copies) &&
          skewedBy(partition, from, to) === undefined,
      )
      for (const to of takers.slice(0, RELAYS.tries)) {
        const [changeCount, before] = [model.changeCount, { ...to.load }]
        model.assign(partition, exchanged(partition, from, to), measure)
        await this.#relieve(
          to,
          { ...task, mayMove: (each) => each !== partition && mayMove(each) },
          STAGES.slice(0, 1),
          relays - 1,
        )
        if (MEASURES.every((each) => to.load[each] <= before[each] || !this.isOverloaded(to, each))) return
        model.rollBack(changeCount)
      }
    }
  }

  #canPass(partition: Partition, from: Host, to: Host, copies: boolean): boolean {
    return copies ? this.#model.canReplace(partition, from, to) : canHandOver(partition, from, to)
  }

  /** Beside one partition that overloads a broker by itself, moving the last small ones gains next to nothing. */
  #worthwhile(from: Host, measure: Measure): MayMove {
    const largest = largestOn(from, measure)
    const load = largest === undefined ? 0 : loadOn(from, largest, measure)
    if (load <= LOAD_RATIOS.start * this.#fair[measure](from)) return () => true
    return (partition) => partition === largest || from.load[measure] > LOAD_RATIOS.start * load
  }

  #offer(
    from: Host,
    { measure: goal, mayMove, copies }: Task,
    { mayTrade, mayOverload }: (typeof STAGES)[number],
  ): Offer {
    const fits = (step: readonly Partition[], host: Host, other: Host): boolean =>
      MEASURES.every((measure) => {
        const gain = sumOf(
          step,
          (each) => loadOn(host, each, measure, exchanged(each, host, other)) - loadOn(host, each, measure),
        )
        const near =
          measure === goal ? LOAD_RATIOS.take * this.#fair[measure](host) : this.#limit(host, measure, LOAD_RATIOS.stop)
        const below = mayOverload ? (this.#ratio(other, measure) / LOAD_RATIOS.start) * this.#fair[measure](host) : 0
        return gain <= 0 || host.load[measure] + gain <= Math.max(near, below)
      })
    return (partition, to) => {
      if (!this.#canPass(partition, from, to, copies)) return undefined
      const skewed = skewedBy(partition, from, to)
      if (skewed === undefined && fits([partition], to, from)) return [partition]
      if (!mayTrade) return undefined
      const returns = partitionsOn(to, skewed ?? partition.topic)
        .take(MAX_COMPARED_RETURNS)
        .filter(
          (each) =>
            2 * loadOn(to, each, goal) < loadOn(from, partition, goal) && leads(to, each) === leads(from, partition),
        )
        .filter((each) => each.topic === partition.topic || skewedBy(each, to, from) !== each.topic)
        .filter(
          (each) =>
            this.#canPass(each, to, from, copies) &&
            mayMove(each) &&
            fits([partition, each], to, from) &&
            fits([partition, each], from, to),
        )
      const lightest = leastBy([...returns], (each) => [loadOn(to, each, goal), each.load.sizeBytes])
      return lightest && [partition, lightest]
    }
  }

  /** Passes replicas or leaderships to the least loaded brokers that can take them, until the load of `from` is at `level`. */
  async #shed(
    from: Host,
    goal: Measure | 'DiskLimit',
    level: number,
    mayMove: MayMove,
    offer: Offer,
    copies = true,
  ): Promise<void> {
    const measure = goal === 'DiskLimit' ? 'Disk' : goal
    const excess = (): number => from.load[measure] - level
    const candidates = [...from.partitions]
      .filter(({ isMeasured }) => isMeasured)
      .map((partition) => ({ partition, relief: loadOn(from, partition, measure) }))
      .filter(({ relief }) => relief > MIN_RELIEF * excess())
    const costOf = ({ partition, relief }: (typeof candidates)[number]): number =>
      (copies ? partition.load.sizeBytes + this.#overheadBytes * (leads(from, partition) ? 2 : 1) : relief + excess()) /
      Math.min(relief, excess())
    while (excess() > 0 && candidates.length > 0) {
      const takers = this.#ascending(this.#model.takers, measure).filter((to) => to !== from)
      candidates.sort((a, b) => costOf(b) - costOf(a))
      for (let next = candidates.pop(); next !== undefined; next = candidates.pop()) {
        const { partition } = next
        await this.#model.pause()
        const to = mayMove(partition) ? takers.find((each) => offer(partition, each) !== undefined) : undefined
        if (to === undefined) continue
        for (const each of offer(partition, to) ?? []) this.#model.assign(each, exchanged(each, from, to), goal)
        break
      }
    }
  }

  #limit(host: Host, measure: Measure, ratio: number): number {
    const { diskShare, bytesPerSecond } = this.#floors
    const floor =
      measure === 'Disk' ? Math.max(MIN_DISK_BYTES, diskShare * (host.report?.capacityBytes ?? 0)) : bytesPerSecond
    return Math.max(1, floor, ratio * this.#fair[measure](host))
  }

  #ratio(host: Host, measure: Measure): number {
    return host.load[measure] / Math.max(1, this.#fair[measure](host))
  }

  #ascending(hosts: readonly Host[], measure: Measure): Host[] {
    return hosts.toSorted((a, b) => this.#ratio(a, measure) - this.#ratio(b, measure))
  }
}

/** The narrowest group that would leave its band if `to` took the place of `from`. */
function skewedBy(partition: Partition, from: Host, to: Host): Group | undefined {
  const [isLeader, isCopy] = [leads(from, partition), !to.partitions.has(partition)]
  return partition.groups.find(
    ({ replicas, leaders }) => (isCopy && !replicas.allows(from, to)) || (isLeader && !leaders.allows(from, to)),
  )
}
