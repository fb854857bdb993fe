/** Finds the PVCs from which a Cluster's metadata can be recovered. */
import type { Cluster } from '../../../crds/types/cluster.ts'
import type { ApiClient } from '../../../store/kubernetes/api-client.ts'
import { claimRef } from '../../resources/names.ts'
import { VOLUME_CLAIM, type VolumeClaim } from '../api.ts'
import { isUnbound } from './unused-claims.ts'
import { isOwned } from './volumes.ts'

/** PVCs are found by name, since one that was created by hand has no labels. The search ends after so many absent ones. */
const MAX_ORDINAL_GAP = 8

/** The highest ordinal with a PVC that is there to stay, plus one; 0 without any. Errors: StoreError. */
export async function countRetainedVolumes(api: ApiClient, cluster: Cluster): Promise<number> {
  let count = 0
  for (let ordinal = 0; ordinal < Math.max(cluster.spec.brokers, count + MAX_ORDINAL_GAP); ordinal++) {
    const claim = await findVolume(api, cluster, ordinal)
    if (claim !== undefined && !isOwned(claim)) count = ordinal + 1
  }
  return count
}

/** Within `spec.brokers` an unbound PVC counts, since it may bind to a former volume once its pod is scheduled. */
export async function findVolume(api: ApiClient, cluster: Cluster, ordinal: number): Promise<VolumeClaim | undefined> {
  const claim = await api.get(VOLUME_CLAIM, claimRef(cluster, ordinal))
  if (claim === undefined || claim.metadata.deletionTimestamp !== undefined) return undefined
  return ordinal >= cluster.spec.brokers && isUnbound(claim) ? undefined : claim
}
