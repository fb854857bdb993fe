/**
 * `spec.paused` and `spec.stopped`. While either is set, the spec is not applied, as if it were refused. Only two fields of the
 * StatefulSet still change: its replicas, and whether its volumes go with it. The ClusterState remembers the number of brokers.
 */
import type { ClusterState } from '../../../crds/types/cluster-state.ts'
import { refOf } from '../../../crds/types/resource.ts'
import type { ApiClient } from '../../../store/kubernetes/api-client.ts'
import { isOurs } from '../../resources/names.ts'
import { POD, STATEFUL_SET, VOLUME_CLAIM, type StatefulSet } from '../api.ts'
import type { ClusterView } from '../cluster-view.ts'
import type { Finding } from '../finding.ts'
import { readClaims } from '../volumes/new-claims.ts'
import { isOwned } from '../volumes/volumes.ts'

/** A pause begins only once there is a StatefulSet: without one, no pod would come back. */
export function isHeld(view: ClusterView): boolean {
  const { paused, stopped } = view.cluster.spec
  return stopped === true || (paused === true && ownStatefulSet(view) !== undefined)
}

/** The StatefulSet's replicas, or those that it had before a stop. */
export function currentSize({ statefulSet, pods }: ClusterView, state: ClusterState): number {
  // While the StatefulSet is recreated, its pods run on.
  const replicas = statefulSet?.spec.replicas ?? Math.max(-1, ...pods.keys()) + 1
  return statefulSet !== undefined && replicas === 0 ? state.spec.brokers : replicas
}

/** Stops or starts the brokers of a Cluster whose spec is not applied. Errors: StoreError. */
export async function reconcileHeld(api: ApiClient, view: ClusterView, state: ClusterState): Promise<void> {
  const { cluster, pods } = view
  const isStopped = cluster.spec.stopped === true
  const statefulSet = ownStatefulSet(view)
  if (statefulSet === undefined) {
    for (const pod of isStopped ? pods.values() : []) {
      const { uid, deletionTimestamp } = pod.metadata
      if (deletionTimestamp === undefined) await api.delete(POD, refOf(pod), { preconditions: { uid } })
    }
    return
  }
  const { spec, metadata } = statefulSet
  const brokers = currentSize(view, state)
  const replicas = isStopped ? 0 : brokers
  const whenDeleted = cluster.spec.storage.deletionPolicy ?? 'Retain'
  const hasPolicy = (spec.persistentVolumeClaimRetentionPolicy?.whenDeleted ?? 'Retain') === whenDeleted
  if (spec.replicas !== replicas || (!hasPolicy && isHeld(view))) {
    await api.patch(STATEFUL_SET, refOf(statefulSet), [
      { op: 'test', path: '/metadata/resourceVersion', value: metadata.resourceVersion },
      { op: 'add', path: '/spec/replicas', value: replicas },
      { op: 'add', path: '/spec/persistentVolumeClaimRetentionPolicy', value: { whenDeleted, whenScaled: 'Retain' } },
    ])
  }
  // Kubernetes applies the policy only to PVCs that have a pod.
  for (const claim of isStopped ? await readClaims(api, cluster, brokers) : []) {
    if (claim === undefined || isOwned(claim) === (whenDeleted === 'Delete')) continue
    const { apiVersion, kind } = STATEFUL_SET
    const others = claim.metadata.ownerReferences?.filter((owner) => owner.kind !== kind) ?? []
    const value = isOwned(claim) ? others : [...others, { apiVersion, kind, name: metadata.name, uid: metadata.uid }]
    await api.patch(VOLUME_CLAIM, refOf(claim), [
      { op: 'test', path: '/metadata/resourceVersion', value: claim.metadata.resourceVersion },
      { op: 'add', path: '/metadata/ownerReferences', value },
    ])
  }
}

/** The condition `Stopped`, which is True once nothing can write to the volumes. Undefined without `spec.stopped`. */
export function stoppedCondition(view: ClusterView | undefined): Finding | undefined {
  if (view?.cluster.spec.stopped !== true) return undefined
  const set = ownStatefulSet(view)
  const mayCreate =
    set !== undefined && (set.spec.replicas !== 0 || set.status?.observedGeneration !== set.metadata.generation)
  if (view.pods.size === 0 && !mayCreate) {
    const message = 'no broker runs, so snapshots of the volumes are consistent. Unset spec.stopped to start'
    return { status: 'True', reason: 'Stopped', message }
  }
  const names = [...view.pods.values()].slice(0, 3).map(({ metadata }) => metadata.name)
  const more = view.pods.size > names.length ? ` and ${view.pods.size - names.length} more` : ''
  const message = `waiting for ${names.join(', ') || 'the StatefulSet'}${more} to stop`
  return { status: 'False', reason: 'Stopping', message }
}

function ownStatefulSet({ cluster, statefulSet }: ClusterView): StatefulSet | undefined {
  const { labels, deletionTimestamp } = statefulSet?.metadata ?? {}
  return isOurs(cluster, labels) && deletionTimestamp === undefined ? statefulSet : undefined
}
