import type { Cluster } from '../../../crds/types/cluster.ts'
import { annotate, annotationPointer } from '../../../store/annotations.ts'
import { clusterStateRef, type ClusterState } from '../../../crds/types/cluster-state.ts'
import type { ApiClient, ApiKind } from '../../../store/kubernetes/api-client.ts'
import { API_VERSION, refOf } from '../../../crds/types/resource.ts'
import { StoreError } from '../../../store/resource-store.ts'
import { CLUSTER_LABEL, selectorLabels, selectorText } from '../../resources/names.ts'
import { CLUSTER, CLUSTER_STATE, ifServed, POD, type LiveObject } from '../api.ts'
import { releasePods } from '../volumes/pod-hold.ts'
import { areVolumesKept } from '../volumes/volumes.ts'

const kind = (name: string): ApiKind<LiveObject> => ({
  apiVersion: API_VERSION,
  kind: name,
  plural: `${name.toLowerCase()}s`,
})

const BALANCE_KINDS = [kind('LoadReport'), kind('ClusterBalance')]
/** The ClusterState last: while it is there, not all is done. */
const DATA_KINDS: readonly (readonly [ApiKind<LiveObject>, string?])[] = [
  [kind('PartitionSlice')],
  [kind('Broker')],
  ...BALANCE_KINDS.map((type) => [type] as const),
  [{ apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', plural: 'leases' }, 'app.kubernetes.io/component=broker'],
  [kind('ClusterState')],
]

/**
 * On the ClusterState of a Cluster whose volumes go with it: the uid of that Cluster, and that of the ClusterState itself. One that
 * was restored from a backup has another uid, and its volumes may be on their way back.
 */
const GOES_WITH_ANNOTATION = 'ottla.dev/goes-with'

/** Notes whether the data goes with the Cluster, by `deletionPolicy: Delete`. Errors: StoreError. */
export async function noteDeletionPolicy(api: ApiClient, cluster: Cluster, { metadata }: ClusterState): Promise<void> {
  const isDeleted = cluster.spec.storage.deletionPolicy === 'Delete'
  const wanted = isDeleted ? `${cluster.metadata.uid} ${metadata.uid}` : undefined
  if (metadata.annotations?.[GOES_WITH_ANNOTATION] === wanted) return
  await api.patch(CLUSTER_STATE, refOf({ metadata }), [
    { op: 'test', path: '/metadata/uid', value: metadata.uid },
    ...(wanted === undefined
      ? [{ op: 'remove', path: annotationPointer(GOES_WITH_ANNOTATION) } as const]
      : annotate(metadata, GOES_WITH_ANNOTATION, wanted)),
  ])
}

/** Whether a ClusterState knows of data that goes with a Cluster which is not there any more; `cluster`: the one of its name. */
export function isOfDeleted({ metadata }: ClusterState, cluster: Cluster | undefined): boolean {
  const [clusterUid, stateUid] = metadata.annotations?.[GOES_WITH_ANNOTATION]?.split(' ') ?? []
  return stateUid === metadata.uid && clusterUid !== cluster?.metadata.uid
}

/**
 * Removes what knows of the data of a deleted Cluster whose volumes went with it, if there is such: nothing else could ever be made
 * of that. Topics stay. A pod that any deleted Cluster held down is released. Answers whether anything was removed. Errors: StoreError.
 */
export async function removeDeletedData(api: ApiClient, namespace: string): Promise<boolean> {
  const state = await api.get(CLUSTER_STATE, clusterStateRef(namespace))
  const name = state?.metadata.labels?.[CLUSTER_LABEL]
  if (state === undefined || name === undefined) return false
  const cluster = await api.get(CLUSTER, { namespace, name })
  if (cluster === undefined || cluster.metadata.deletionTimestamp !== undefined) {
    const labelSelector = selectorText(selectorLabels({ metadata: { namespace, name } }))
    await releasePods(api, (await api.list(POD, { namespace, labelSelector })).items)
  }
  // One that is being deleted may yet leave its dependents behind.
  if (!isOfDeleted(state, cluster)) return false
  // Its policy may have changed unseen at the last moment, and volumes are set free while its StatefulSet is made anew.
  if (await areVolumesKept(api, { namespace, name }, state.spec.brokers)) return false
  for (const [type, labelSelector] of DATA_KINDS) {
    const listing = api.list(type, { namespace, ...(labelSelector !== undefined && { labelSelector }) })
    const { items = [] } = (await (BALANCE_KINDS.includes(type) ? ifServed(listing) : listing)) ?? {}
    await Promise.all(
      items.map(async ({ metadata }) => {
        try {
          await api.delete(type, metadata, { preconditions: { uid: metadata.uid } })
        } catch (error) {
          if (!(error instanceof StoreError) || error.reason !== 'NotFound') throw error
        }
      }),
    )
  }
  return true
}
