/** PVCs that cannot hold records. Only these are deleted regardless of `deletionPolicy`. */
import type { ClusterState } from '../../../crds/types/cluster-state.ts'
import { refOf } from '../../../crds/types/resource.ts'
import type { ApiClient } from '../../../store/kubernetes/api-client.ts'
import { DATA_VOLUME, ordinalOf } from '../../resources/names.ts'
import { quantityValue } from '../../resources/quantity.ts'
import { VOLUME_CLAIM, type VolumeClaim } from '../api.ts'
import type { ClusterView } from '../cluster-view.ts'
import type { Events } from '../events.ts'
import { isNewClaim, listClaims, type NewClaims } from './new-claims.ts'

export function requestOf(claim: Partial<Pick<VolumeClaim, 'spec'>> | undefined): string | undefined {
  return claim?.spec?.resources?.requests?.['storage']
}

/** Whether the PVC has no volume, and asks for no particular one. */
export function isUnbound(claim: VolumeClaim): boolean {
  return claim.status?.phase === 'Pending' && (claim.spec.volumeName ?? '') === '' && !hasSource(claim)
}

/** Whether the volume was created empty for this very PVC. Provisioners name such a volume after the PVC's UID. */
export function wasProvisionedEmpty(claim: VolumeClaim): boolean {
  return claim.spec.volumeName === `pvc-${claim.metadata.uid}` && !hasSource(claim)
}

function hasSource({ spec }: VolumeClaim): boolean {
  return (spec.selector ?? spec.dataSource ?? spec.dataSourceRef) !== undefined
}

/**
 * Deletes the unbound PVCs that the StatefulSet created, if no broker needs them or they have an earlier size or class: an unbound PVC cannot
 * be changed, and the StatefulSet creates it again for its pending pod. Any other may be about to bind to a volume with records.
 * Call it only while the StatefulSet is as it should be. Errors: StoreError.
 */
export async function deleteUnboundClaims(
  api: ApiClient,
  events: Events,
  view: ClusterView,
  state: ClusterState,
  newClaims: NewClaims,
): Promise<void> {
  const { cluster, statefulSet, pods, holders } = view
  if (statefulSet === undefined) return
  const { replicas = Infinity, volumeClaimTemplates: [template] = [] } = statefulSet.spec
  const size = requestOf(template) ?? ''
  const storageClass = template?.spec?.storageClassName
  for (const claim of await listClaims(api, cluster)) {
    const { name, uid, resourceVersion, creationTimestamp, deletionTimestamp } = claim.metadata
    const brokerId = ordinalOf(cluster, name.slice(`${DATA_VOLUME}-`.length))
    if (brokerId === undefined || deletionTimestamp !== undefined || !isUnbound(claim)) continue
    if (!isNewClaim(claim, state)) continue
    const isLeftOver = brokerId >= replicas && !pods.has(brokerId) && !holders.has(brokerId)
    // A PVC of this StatefulSet stays, whatever size a webhook gave it: the next one would be the same.
    const isOutdated =
      creationTimestamp <= statefulSet.metadata.creationTimestamp &&
      (quantityValue(requestOf(claim) ?? '') !== quantityValue(size) ||
        (storageClass !== undefined && storageClass !== claim.spec.storageClassName))
    if (!isLeftOver && !isOutdated) continue
    await api.delete(VOLUME_CLAIM, refOf(claim), { preconditions: { uid, resourceVersion } })
    if (brokerId < replicas) newClaims.expect(brokerId)
    const cause = isLeftOver
      ? 'its broker was removed'
      : `it is replaced by one of ${size}${storageClass ? ` in the class ${storageClass}` : ''}`
    const message = `deleted the PVC ${name}, which never had a volume: ${cause}`
    events.tell(cluster, { type: 'Normal', reason: 'UnboundClaimDeleted', message })
  }
}
