import assert from 'node:assert/strict'
import type { LoadReportSpec, ReplicaLoad } from '../../../crds/types/load-report.ts'
import type { PartitionEntry } from '../../../crds/types/partition-slice.ts'
import type { ClusterFacts } from '../moves/cluster-model.ts'
import { nextSteps, type StepFacts } from '../moves/next-steps.ts'
import { planMoves, type MoveGoals, type MovePlan } from '../moves/plan-moves.ts'
import { topicOf, type KeyedEntry, type PlacementBroker } from '../placement.ts'
import { Placer } from '../placer.ts'
import { complete } from '../reassignment.ts'

export const IDLE: ReplicaLoad = { sizeBytes: 0, bytesInPerSecond: 0, bytesOutPerSecond: 0 }
export const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index)

/** One broker for each `rack/node`, or `rack`. */
export function brokersAt(...places: readonly string[]): PlacementBroker[] {
  return places.map((place, brokerId) => {
    const [rack, node] = place.split('/')
    return { brokerId, rack, node: node && place, isUsable: true, isLive: true }
  })
}

export function entryOf(replicas: readonly number[], more: Partial<PartitionEntry> = {}): PartitionEntry {
  const epochs = { brokerEpochs: replicas.map(() => 1), leaderEpoch: 0, partitionEpoch: 0 }
  return { topicId: 'i', replicas, isr: replicas, elr: [], minIsr: 1, leader: replicas[0] ?? -1, ...epochs, ...more }
}

export function entriesOf(assignments: readonly (readonly number[])[], topic = 't'): KeyedEntry[] {
  return assignments.map((replicas, partition) => [`${topic}-${partition}`, entryOf(replicas)])
}

/** As the operator places new topics. */
export function placed(
  brokers: readonly PlacementBroker[],
  topics: readonly (readonly [name: string, partitions: number, replicas: number])[],
): KeyedEntry[] {
  const placer = new Placer(brokers)
  return topics.flatMap(([name, partitions, replicas]) => {
    const placement = placer.place({ missing: range(partitions), placed: [], replicas })
    assert.ok(placement.isPlaced)
    return [...placement.places].map(([index, place]): KeyedEntry => [
      `${name}-${index}`,
      entryOf(place.replicas),
      place.slice,
    ])
  })
}

/** A cluster whose live brokers report exactly, and finish each copy at once. */
export class PlannedCluster {
  brokers: readonly PlacementBroker[]
  entries: readonly KeyedEntry[]
  readonly pinned = new Set<string>()
  readonly loads = new Map<string, Partial<ReplicaLoad>>()
  queues: readonly string[] = []
  capacities: readonly number[] = []

  constructor(brokers: readonly PlacementBroker[], entries: readonly KeyedEntry[]) {
    this.brokers = brokers
    this.entries = entries
  }

  get facts(): ClusterFacts & StepFacts {
    const { brokers, entries } = this
    const isLive = (id: number): boolean => brokers[id]?.isLive === true
    return {
      brokers,
      entries,
      reports: new Map(
        range(brokers.length)
          .filter(isLive)
          .map((id) => [id, this.#report(id)]),
      ),
      isPinned: (key) => this.pinned.has(key),
      canLead: isLive,
      epoch: (id) => (isLive(id) ? 1 : -1),
      isDiskFull: () => false,
    }
  }

  set(brokerId: number, state: Partial<PlacementBroker>): this {
    this.brokers = this.brokers.map((each) => (each.brokerId === brokerId ? { ...each, ...state } : each))
    return this
  }

  apply(changes: ReadonlyMap<string, PartitionEntry>): void {
    this.entries = this.entries.map(([key, before, slice]) => {
      const entry = changes.get(key) ?? before
      assert.ok(
        before.isr.every((id) => entry.isr.includes(id)),
        `${key} lost an in-sync replica`,
      )
      return [key, entry, slice]
    })
  }

  catchUp(): void {
    const isLive = (id: number): boolean => this.brokers[id]?.isLive === true
    this.entries = this.entries.map(([key, entry, slice]) => {
      const isCopied = entry.addingReplicas !== undefined && entry.leader >= 0
      return [key, isCopied ? complete({ ...entry, isr: entry.replicas.filter(isLive) }, isLive) : entry, slice]
    })
  }

  /** Makes one plan, and runs it to its end. */
  async run(goals: MoveGoals): Promise<MovePlan> {
    const { facts } = this
    const plan = await planMoves(facts, goals)
    for (;;) {
      const { changes } = nextSteps(plan.moves, { ...facts, entries: this.entries })
      if (changes.size === 0) return plan
      this.apply(changes)
      this.catchUp()
    }
  }

  get assignments(): (readonly number[])[] {
    return this.entries.map(([, { replicas }]) => replicas)
  }

  /** By broker id. */
  counts(role: 'replicas' | 'leaders', topic = /./): number[] {
    const own = this.entries.filter(([key]) => topic.test(topicOf(key)))
    const held = own.flatMap(([, { leader, replicas }]) => (role === 'leaders' ? leader : replicas))
    return this.brokers.map(({ brokerId }) => held.filter((id) => id === brokerId).length)
  }

  #report(brokerId: number): LoadReportSpec {
    const replicas: Record<string, ReplicaLoad> = {}
    for (const [key, { isr, leader }] of this.entries) {
      const load = this.loads.get(key)
      if (load !== undefined && isr.includes(brokerId))
        replicas[key] = { ...IDLE, ...load, ...(leader !== brokerId && { bytesOutPerSecond: 0 }) }
    }
    const capacityBytes = this.capacities[brokerId] ?? 1e15
    return {
      brokerId,
      incarnation: 'i',
      measuredAt: '',
      capacityBytes,
      otherBytes: 0,
      replicas,
      unlisted: IDLE,
      queues: this.queues,
    }
  }
}

/** Pairs of replicas in one rack, or on one node. */
export function pairs(
  brokers: readonly PlacementBroker[],
  replicas: readonly number[],
  level: 'rack' | 'node',
): number {
  return replicas.flatMap((a) => replicas.filter((b) => a < b && brokers[a]?.[level] === brokers[b]?.[level])).length
}
