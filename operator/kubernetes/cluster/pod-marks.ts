import { annotate } from '../../../store/annotations.ts'
import type { Clock } from '../../../common/clock.ts'
import type { ApiClient } from '../../../store/kubernetes/api-client.ts'
import { refOf } from '../../../crds/types/resource.ts'
import { StoreError } from '../../../store/resource-store.ts'
import { isLagDangerous } from '../../planner/stop-gate.ts'
import { configHash } from '../../resources/config-map.ts'
import { BOOTSTRAP_LABEL, CONFIG_HASH_ANNOTATION, IN_SYNC_GATE } from '../../resources/names.ts'
import { POD, podCondition, type Pod } from '../api.ts'
import type { ClusterView } from '../cluster-view.ts'

/** Keeps the readiness gates of the brokers' pods: False while a lag makes the loss of another broker dangerous. Errors: StoreError. */
export async function setReadinessGates(api: ApiClient, view: ClusterView, clock: Clock): Promise<void> {
  await onEachPod(view, async (pod, brokerId) => {
    const status = gateOf(brokerId, view)
    if (podCondition(pod, IN_SYNC_GATE)?.status !== status) await setGate(api, pod, status, clock)
  })
}

/** Whether {@link setReadinessGates} would let a pod become ready, after which another one may be evicted. */
export function opensGate(view: ClusterView): boolean {
  return [...view.pods].some(
    ([brokerId, pod]) =>
      pod.metadata.deletionTimestamp === undefined &&
      podCondition(pod, IN_SYNC_GATE)?.status !== 'True' &&
      gateOf(brokerId, view) === 'True',
  )
}

function gateOf(brokerId: number, view: ClusterView): 'True' | 'False' {
  return isLagDangerous(brokerId, view.incompleteOf(brokerId), view) ? 'False' : 'True'
}

/**
 * Labels the pods that bootstrap Services route to: those whose broker serves, or all if none does. Readiness would not do: a pod on
 * a dead node stays ready for most of a minute, and the in-sync gate can be False on all brokers while they serve. Errors: StoreError.
 */
export async function setBootstrapLabels(api: ApiClient, view: ClusterView): Promise<void> {
  const isServing = (brokerId: number, pod: Pod): boolean =>
    view.isLive(brokerId) &&
    view.brokers.get(brokerId)?.status?.podUid === pod.metadata.uid &&
    pod.metadata.deletionTimestamp === undefined &&
    podCondition(pod, 'ContainersReady')?.status !== 'False'
  const isAnyServing = [...view.pods].some(([brokerId, pod]) => isServing(brokerId, pod))
  await markPods([...view.pods], async (pod, brokerId) => {
    const value = String(!isAnyServing || isServing(brokerId, pod))
    if (pod.metadata.labels?.[BOOTSTRAP_LABEL] === value) return
    await api.patch(POD, refOf(pod), [
      { op: 'test', path: '/metadata/uid', value: pod.metadata.uid },
      { op: 'add', path: `/metadata/labels/${BOOTSTRAP_LABEL.replace('/', '~1')}`, value },
    ])
  })
}

/** Marks the pods with the hash of the config file, since a kubelet refreshes the files of a pod that changes. Errors: StoreError. */
export async function refreshConfigFiles(
  api: ApiClient,
  view: ClusterView,
  hash = configHash(view.cluster),
  annotation = CONFIG_HASH_ANNOTATION,
): Promise<void> {
  await onEachPod(view, async (pod) => {
    const { uid, annotations } = pod.metadata
    if (annotations?.[annotation] === hash) return
    await api.patch(POD, refOf(pod), [
      { op: 'test', path: '/metadata/uid', value: uid },
      ...annotate(pod.metadata, annotation, hash),
    ])
  })
}

async function setGate(api: ApiClient, pod: Pod, status: 'True' | 'False', clock: Clock): Promise<void> {
  const { name, namespace, uid } = pod.metadata
  const condition = {
    type: IN_SYNC_GATE,
    status,
    reason: status === 'True' ? 'InSync' : 'CatchingUp',
    message: status === 'True' ? '' : 'Evicting another broker would leave partitions below min.insync.replicas.',
    lastTransitionTime: `${new Date(clock.wallMs()).toISOString().slice(0, 19)}Z`,
  }
  // With the uid, so that no successor is marked, nor a pod made that is gone.
  const metadata = { name, namespace, uid }
  const change = { apiVersion: 'v1', kind: 'Pod', metadata, status: { conditions: [condition] } }
  await api.apply(POD, change, { subresource: 'status' })
}

const GONE: ReadonlySet<string> = new Set(['NotFound', 'Conflict', 'Invalid'])

type Mark = (pod: Pod, brokerId: number) => Promise<void>

async function onEachPod({ pods }: ClusterView, mark: Mark): Promise<void> {
  const staying = [...pods].filter(([, { metadata }]) => metadata.deletionTimestamp === undefined)
  await markPods(staying, mark)
}

/** A pod may go at any time; its successor is another one. */
async function markPods(pods: readonly (readonly [number, Pod])[], mark: Mark): Promise<void> {
  await Promise.all(
    pods.map(async ([brokerId, pod]) => {
      try {
        await mark(pod, brokerId)
      } catch (error) {
        if (!(error instanceof StoreError) || !GONE.has(error.reason)) throw error
      }
    }),
  )
}
