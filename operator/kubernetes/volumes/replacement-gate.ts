/** What keeps a broker's volume from being replaced. */
import { healthReportOf } from '../../../crds/rules/health-report.ts'
import { effectiveMinIsr } from '../../../crds/rules/in-sync-replicas.ts'
import { isReassigned } from '../../../crds/rules/replica-moves.ts'
import { isFenced, LOST_CONDITION, type Broker } from '../../../crds/types/broker.ts'
import { leaseName } from '../../../crds/types/lease.ts'
import type { PartitionEntry } from '../../../crds/types/partition-slice.ts'
import type { VolumeReplacement } from '../../../crds/types/volume-replacement.ts'
import type { ApiClient } from '../../../store/kubernetes/api-client.ts'
import type { ResourceStore } from '../../../store/resource-store.ts'
import type { ClusterProblem } from '../../resources/cluster-problem.ts'
import { quantityValue } from '../../resources/quantity.ts'
import { globalRef, NODE, STORAGE_CLASS, type Volume } from '../api.ts'
import type { ClusterView } from '../cluster-view.ts'
import { namesOf } from '../excerpt.ts'
import { requestOf } from './unused-claims.ts'

/** Of a smaller volume, which the broker's data may fill. */
const MAX_FILL = 0.8

export function isLost(broker: Broker | undefined): boolean {
  const condition = broker?.status?.conditions?.find(({ type }) => type === LOST_CONDITION)
  return broker !== undefined && condition?.status === 'True' && isFenced(broker)
}

/** The partitions of a broker for which no other has all committed records and leads. Pure. */
export function ledByNoOther(view: ClusterView, brokerId: number): string[] {
  return keysWhere(
    view,
    brokerId,
    (entry, key) => entry.leader === brokerId || !isInSync(view, entry.leader, key, entry),
  )
}

/** Whether the broker's present incarnation is in all its ISRs. Pure. */
export function hasCaughtUp(view: ClusterView, brokerId: number): boolean {
  const epoch = view.brokers.get(brokerId)?.status?.acknowledged?.brokerEpoch
  const lags = (entry: PartitionEntry, key: string): boolean =>
    !isInSync(view, brokerId, key, entry) || entry.brokerEpochs[entry.replicas.indexOf(brokerId)] !== epoch
  return view.isLive(brokerId) && keysWhere(view, brokerId, lags).length === 0
}

/** Errors: StoreError. */
export async function findObstacle(
  { api, store }: { readonly api: ApiClient; readonly store: ResourceStore },
  view: ClusterView,
  { brokerId, cause, former }: VolumeReplacement,
  volume: Volume,
): Promise<ClusterProblem | undefined> {
  const { storageClassName: name = '', maxSize } = view.cluster.spec.storage
  const storageClass = name === '' ? undefined : await api.get(STORAGE_CLASS, globalRef(name))
  if (name !== '' && storageClass === undefined)
    return { reason: 'StorageClassNotFound', message: `there is no StorageClass ${name}` }
  if (cause === 'NodeLost') return (await mayReturn(api, view, brokerId, volume)) ?? lossObstacle(view, brokerId)
  const obstacle = copyObstacle(view, brokerId)
  const size = requestOf(view.statefulSet?.spec.volumeClaimTemplates?.[0]) ?? ''
  const limitBytes = quantityValue(storageClass?.allowVolumeExpansion === true ? (maxSize ?? size) : size) ?? 0
  if (obstacle !== undefined || limitBytes >= (quantityValue(former.size) ?? Infinity)) return obstacle
  const lease = await store.get('Lease', { namespace: store.namespace, name: leaseName(brokerId) })
  const usage = healthReportOf(lease, view.brokers.get(brokerId)?.status?.incarnation ?? '')?.volume
  if (usage !== undefined && usage.totalBytes - usage.freeBytes <= limitBytes * MAX_FILL) return undefined
  const message = `its data may not fit into ${size}. Raise spec.storage.size to ${former.size}`
  return { reason: 'NewVolumeTooSmall', message }
}

/** For a volume that still works: the others must have all that is on it, and stay writable while it is copied. */
function copyObstacle(view: ClusterView, brokerId: number): ClusterProblem | undefined {
  const single = keysWhere(view, brokerId, ({ replicas }) => replicas.length === 1)
  if (single.length > 0)
    return {
      reason: 'LastCopy',
      message: `it has the only replica of ${namesOf(single)}. Add replicas, or drain the broker`,
    }
  const lagging = keysWhere(
    view,
    brokerId,
    (entry, key) =>
      isReassigned(entry) || entry.replicas.some((id) => id !== brokerId && !isInSync(view, id, key, entry)),
  )
  if (lagging.length > 0)
    return { reason: 'WaitingForReplicas', message: `replicas of ${namesOf(lagging)} are moving or not in sync` }
  const scarce = keysWhere(view, brokerId, (entry) => entry.replicas.length <= effectiveMinIsr(entry))
  if (scarce.length > 0) {
    const message = `${namesOf(scarce)} would refuse acks=all during the copy. Add replicas, or lower min.insync.replicas`
    return { reason: 'TooFewReplicas', message }
  }
  const storage = view.brokers.get(brokerId)?.status?.storage
  if (storage === undefined) return { reason: 'WaitingForBrokers', message: 'it has not reported its stray data yet' }
  if (storage.strayCount === 0 && storage.retainedTopics.length === 0) return undefined
  return { reason: 'LastCopy', message: 'it has stray or retained data. See the condition OrphanedData' }
}

function lossObstacle(view: ClusterView, brokerId: number): ClusterProblem | undefined {
  const started = [...view.brokers].filter(([, { status }]) => status?.incarnation !== undefined)
  if (started.filter(([id]) => view.isLive(id)).length * 2 <= started.length)
    return { reason: 'WaitingForBrokers', message: 'half of the brokers or more are down' }
  const leaderless = ledByNoOther(view, brokerId)
  if (leaderless.length > 0)
    return { reason: 'LastCopy', message: `no other broker leads ${namesOf(leaderless)}, so it may have the last copy` }
  if (view.pods.get(brokerId)?.spec.nodeName === undefined) return undefined
  return { reason: 'WaitingForBrokers', message: 'Kubernetes has not removed its pod from the deleted node yet' }
}

async function mayReturn(
  api: ApiClient,
  view: ClusterView,
  brokerId: number,
  volume: Volume,
): Promise<ClusterProblem | undefined> {
  const reason = 'VolumeMayReturn'
  const [term, ...alternatives] = volume.spec.nodeAffinity?.required?.nodeSelectorTerms ?? []
  const lastNode = view.brokers.get(brokerId)?.status?.node
  // CSI drivers for local disks have labels of their own, with the node's name as the value.
  const pin = [...(term?.matchExpressions ?? []), ...(term?.matchFields ?? [])].find(
    ({ key, operator, values = [] }) =>
      operator === 'In' && values.length === 1 && (key === 'kubernetes.io/hostname' || values[0] === lastNode),
  )
  const [name] = pin?.values ?? []
  if (pin === undefined || name === undefined || alternatives.length > 0)
    return { reason, message: `PersistentVolume ${volume.metadata.name} is not tied to one node` }
  const node =
    (await api.get(NODE, globalRef(name))) ??
    (pin.key === 'metadata.name' ? undefined : (await api.list(NODE, { labelSelector: `${pin.key}=${name}` })).items[0])
  return node && { reason, message: `Node ${node.metadata.name} exists. Delete it if it is gone for good` }
}

function isInSync(view: ClusterView, brokerId: number, key: string, { isr }: PartitionEntry): boolean {
  const isStaying = view.pods.has(brokerId) && view.pods.get(brokerId)?.metadata.deletionTimestamp === undefined
  return isr.includes(brokerId) && isStaying && view.isLive(brokerId) && !view.isOffline(brokerId, key)
}

function keysWhere(
  view: ClusterView,
  brokerId: number,
  isSo: (entry: PartitionEntry, key: string) => boolean,
): string[] {
  return view.entriesOf(brokerId).flatMap(([key, entry]) => (isSo(entry, key) ? [key] : []))
}
