/** GET /api/v1/replicas: the partitions of each topic on each broker, from the metadata alone. */
import type { ApiSources } from '../web-sources.ts'
import { visibleTopicNames } from './authorize.ts'
import { namePage } from './query.ts'

/** Partition indexes by the broker's role. */
export type Placement = Record<'leader' | 'follower' | 'outOfSync', number[]>

export interface ReplicaMap {
  readonly total: number
  readonly next: string | null
  readonly brokers: readonly { readonly brokerId: number; readonly isAlive: boolean }[]
  readonly topics: readonly { readonly name: string; readonly byBroker: Record<number, Placement> }[]
}

export function replicaMap(sources: ApiSources, query: URLSearchParams): ReplicaMap {
  const { metadata } = sources.broker
  const { total, next, names } = namePage(visibleTopicNames(sources), query)
  const topics = names.map((name) => {
    const byBroker: Record<number, Placement> = {}
    for (const [index, { leader, replicas, isr }] of metadata.listedTopic(name)?.partitions ?? []) {
      for (const id of replicas) {
        const placement = (byBroker[id] ??= { leader: [], follower: [], outOfSync: [] })
        placement[id === leader ? 'leader' : isr.includes(id) ? 'follower' : 'outOfSync'].push(index)
      }
    }
    return { name, byBroker }
  })
  const brokers = metadata.brokers().map(({ brokerId, isFenced }) => ({ brokerId, isAlive: !isFenced }))
  return { total, next, brokers, topics }
}
