/** How far an event has come, from the objects that the API has stored. It keeps no entries, and so adds little memory. */
import { isFenced } from '../../../crds/types/broker.ts'
import { MAX_REPORTED_REPLICAS } from '../../../crds/types/load-report.ts'
import type { PartitionEntry, PartitionSlice } from '../../../crds/types/partition-slice.ts'
import type { ApiObject } from './api.ts'

/** The broker that dies and returns, and the one that shuts down. */
export const DYING_BROKER = 2
export const STOPPING_BROKER = 1

const MEASURES = {
  all: () => true,
  onDyingBroker: ({ leader, isr }) => leader === DYING_BROKER || isr.includes(DYING_BROKER),
  onStoppingBroker: ({ leader, isr }) => leader === STOPPING_BROKER || isr.includes(STOPPING_BROKER),
  leaderless: ({ leader }) => leader < 0,
  lagging: ({ isr, replicas }) => isr.length < replicas.length,
  displaced: ({ leader, replicas }) => leader !== replicas[0],
} satisfies Record<string, (entry: PartitionEntry) => boolean>

type Measure = keyof typeof MEASURES

interface Hosted {
  /** As many of a broker's partitions as a load report lists. */
  readonly keys: Set<string>
  /** Grows with each write of a slice in which it has a replica. */
  changes: number
}

export class Progress {
  /** By measure: the names of the slices that have such an entry. */
  readonly #slices = new Map(Object.keys(MEASURES).map((measure) => [measure, new Set<string>()]))
  /** By slice: the leaders of lagging entries. */
  readonly laggingLeaders = new Map<string, ReadonlySet<number>>()
  readonly readyTopics = new Set<string>()
  /** By id: the incarnation and epoch of each broker that is acknowledged and not fenced. */
  readonly liveBrokers = new Map<number, { readonly incarnation: string; readonly brokerEpoch: number }>()
  readonly #hosted = new Map<number, Hosted>()
  lastWriteMs = 0

  observe(object: ApiObject): void {
    if (object.kind === 'Lease' || object.kind === 'LoadReport' || object.kind === 'ClusterBalance') return
    this.lastWriteMs = performance.now()
    if (object.kind === 'PartitionSlice') this.#observeSlice(object)
    if (object.kind === 'Broker') {
      const acknowledged = object.status?.acknowledged
      if (acknowledged === undefined || isFenced(object)) this.liveBrokers.delete(object.spec.brokerId)
      else this.liveBrokers.set(object.spec.brokerId, acknowledged)
    }
    if (object.kind === 'Topic') {
      const isReady = object.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True')
      if (isReady === true) this.readyTopics.add(object.metadata.name)
      else this.readyTopics.delete(object.metadata.name)
    }
  }

  /** How many slices have such entries. */
  slices(measure: Measure): number {
    return this.#slices.get(measure)?.size ?? 0
  }

  hostedBy(brokerId: number): Hosted {
    const hosted = this.#hosted.get(brokerId) ?? { keys: new Set(), changes: 0 }
    this.#hosted.set(brokerId, hosted)
    return hosted
  }

  #observeSlice({ metadata: { name }, spec }: PartitionSlice): void {
    for (const [key, { replicas }] of Object.entries(spec.entries)) {
      for (const hosted of replicas.map((brokerId) => this.hostedBy(brokerId))) {
        hosted.changes++
        if (hosted.keys.size < MAX_REPORTED_REPLICAS) hosted.keys.add(key)
      }
    }
    const entries = Object.values(spec.entries)
    for (const [measure, applies] of Object.entries(MEASURES)) {
      if (entries.some(applies)) this.#slices.get(measure)?.add(name)
      else this.#slices.get(measure)?.delete(name)
    }
    this.laggingLeaders.set(name, new Set(entries.filter(MEASURES.lagging).map(({ leader }) => leader)))
  }
}
