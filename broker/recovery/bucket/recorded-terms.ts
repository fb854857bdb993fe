/** What the metadata store knows of the bucket's lease, for brokers without a lease file (docs/design/tiered-storage.md, B9). */
import { timelineOf } from '../../../crds/rules/recovery.ts'
import { brokerObjectName, type Broker } from '../../../crds/types/broker.ts'
import type { ClusterState } from '../../../crds/types/cluster-state.ts'
import { annotate } from '../../../store/annotations.ts'
import { StoreError, type ResourceStore } from '../../../store/resource-store.ts'

/** On a Broker: the timeline, and then the terms that it has tried to begin or to succeed, newest first, with commas. */
const ANNOTATION = 'ottla.dev/bucket-lease-terms'
const MAX_TERMS = 10
const MAX_ATTEMPTS = 5

interface TermContext {
  readonly brokerId: number
  readonly state: ClusterState
  readonly store: ResourceStore
}

/** Errors: StoreError. */
export async function recordTerms({ brokerId, state, store }: TermContext, terms: readonly string[]): Promise<void> {
  const ref = { namespace: store.namespace, name: brokerObjectName(brokerId) }
  for (let attempt = 1; ; attempt++) {
    const broker = await store.get('Broker', ref)
    if (broker === undefined) return
    const kept = [...new Set([...terms, ...termsOf(broker, state)])].slice(0, MAX_TERMS)
    try {
      await store.patch('Broker', ref, [
        { op: 'test', path: '/metadata/resourceVersion', value: broker.metadata.resourceVersion },
        ...annotate(broker.metadata, ANNOTATION, [timelineOf(state), ...kept].join()),
      ])
      return
    } catch (error) {
      const hasChanged = error instanceof StoreError && (error.reason === 'Invalid' || error.reason === 'Conflict')
      if (!hasChanged || attempt === MAX_ATTEMPTS) throw error
    }
  }
}

/** Whether this cluster has recorded terms, but not that one. Errors: StoreError. */
export async function isForeignTerm({ state, store }: TermContext, term: string): Promise<boolean> {
  const recorded = (await store.list('Broker')).flatMap((broker) => termsOf(broker, state))
  return recorded.length > 0 && !recorded.includes(term)
}

function termsOf({ metadata }: Broker, state: ClusterState): string[] {
  const prefix = `${timelineOf(state)},`
  const value = metadata.annotations?.[ANNOTATION] ?? ''
  return value.startsWith(prefix) ? value.slice(prefix.length).split(',') : []
}
