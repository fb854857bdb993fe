import type { Broker } from '../../crds/types/broker.ts'
import type { Cluster } from '../../crds/types/cluster.ts'
import type { ApiClient } from '../../store/kubernetes/api-client.ts'
import { isUnderReplicated } from '../../crds/rules/in-sync-replicas.ts'
import { NO_LEADER, parsePartitionKey, type PartitionSlice } from '../../crds/types/partition-slice.ts'
import { isReassigned, targetOf } from '../../crds/rules/replica-moves.ts'
import type { ResourceStore } from '../../store/resource-store.ts'
import { BrokerFacts } from '../controllers/broker-facts.ts'
import { brokersOf, type SliceView } from '../controllers/slice-view.ts'
import { add, type KeyedEntry } from '../planner/placement.ts'
import type { StopFacts } from '../planner/stop-gate.ts'
import { brokerAccountName, ordinalOf, selectorLabels, selectorText } from '../resources/names.ts'
import { POD, SERVICE_ACCOUNT, STATEFUL_SET, type Pod, type ServiceAccount, type StatefulSet } from './api.ts'

/** A cluster as one look found it: the entries, and then consistent reads of the rest. */
export interface ClusterView extends StopFacts {
  readonly cluster: Cluster
  readonly statefulSet: StatefulSet | undefined
  /** By ordinal. */
  readonly pods: ReadonlyMap<number, Pod>
  /** Of the brokers. */
  readonly serviceAccount: ServiceAccount | undefined
  readonly entries: readonly KeyedEntry[]
  /** The entries of which a broker has a replica. */
  readonly entriesOf: (brokerId: number) => readonly KeyedEntry[]
  /** Those of them that have a replica outside the ISR. */
  readonly incompleteOf: (brokerId: number) => readonly KeyedEntry[]
  readonly brokers: ReadonlyMap<number, Broker>
  /** Ids of the brokers that entries name, also where a key stands, wrongly, in two slices. */
  readonly holders: ReadonlySet<number>
  /** By holder: how many slices name it. */
  readonly sliceCounts: ReadonlyMap<number, number>
}

/** `slices` may be the cache's own view. Errors: StoreError. */
export async function readCluster(
  api: ApiClient,
  store: ResourceStore,
  cluster: Cluster,
  slices: SliceView,
): Promise<ClusterView> {
  const { namespace, name } = cluster.metadata
  const entries = slices.unambiguous()
  const sliceCounts = new Map<number, number>()
  for (const slice of slices.slices()) for (const brokerId of brokersOf(slice)) add(sliceCounts, brokerId)
  const [statefulSet, serviceAccount, { items }] = await Promise.all([
    api.get(STATEFUL_SET, { namespace, name }),
    api.get(SERVICE_ACCOUNT, { namespace, name: brokerAccountName(cluster) }),
    api.list(POD, { namespace, labelSelector: selectorText(selectorLabels(cluster)) }),
  ])
  const brokers = new Map((await store.list('Broker')).map((broker) => [broker.spec.brokerId, broker]))
  const facts = new BrokerFacts([...brokers.values()])
  const pods = new Map<number, Pod>()
  for (const pod of items) {
    const ordinal = ordinalOf(cluster, pod.metadata.name)
    if (ordinal !== undefined) pods.set(ordinal, pod)
  }
  return {
    cluster,
    statefulSet,
    serviceAccount,
    pods,
    entries,
    entriesOf: byBroker(entries),
    incompleteOf: byBroker(entries.filter(([, { isr, replicas }]) => isr.length < replicas.length)),
    brokers,
    holders: new Set(sliceCounts.keys()),
    sliceCounts,
    isLive: (brokerId) => facts.liveness(brokerId) === 'live',
    isOffline: (brokerId, key) => facts.isOffline(brokerId, key),
  }
}

/** Groups the entries in one pass, on the first call. */
function byBroker(entries: readonly KeyedEntry[]): (brokerId: number) => readonly KeyedEntry[] {
  let groups: Map<number, KeyedEntry[]> | undefined
  return (brokerId) => {
    if (groups === undefined) {
      groups = new Map()
      for (const keyed of entries) {
        for (const id of keyed[1].replicas) if (groups.get(id)?.push(keyed) === undefined) groups.set(id, [keyed])
      }
    }
    return groups.get(brokerId) ?? []
  }
}

/** Whether there are as many brokers as wanted, and no more, so that no step rests on which of them hold replicas. */
export function hasWantedSize({ cluster, statefulSet, pods, brokers, holders }: ClusterView): boolean {
  const wanted = cluster.spec.brokers
  const ids = [...pods.keys(), ...brokers.keys(), ...holders]
  return statefulSet?.spec.replicas === wanted && ids.every((brokerId) => brokerId < wanted)
}

/**
 * What a look goes by in the entries of a slice, as text: whole where replicas lag or move; of all others, only which brokers
 * have them and how many must stay.
 */
export function concernOf({ spec }: PartitionSlice): string {
  const concerns = Object.entries(spec.entries).map(([key, entry]) => {
    const { replicas, minIsr } = entry
    const isCalm = !isUnderReplicated(entry) && !isReassigned(entry) && entry.leader !== NO_LEADER
    return JSON.stringify(isCalm ? [[...replicas].sort((a, b) => a - b), minIsr] : [key, entry])
  })
  return [...new Set(concerns)].sort().join()
}

/** The topic that has the most replicas. */
export function largestTopic(
  entries: readonly KeyedEntry[],
  ignored: readonly string[],
): { topicName: string; replicas: number } | undefined {
  let largest: { topicName: string; replicas: number } | undefined
  for (const [key, entry] of entries) {
    const replicas = targetOf(entry).length
    if (replicas <= (largest?.replicas ?? 0)) continue
    const topicName = parsePartitionKey(key)?.topicName ?? key
    if (!ignored.includes(topicName)) largest = { topicName, replicas }
  }
  return largest
}
