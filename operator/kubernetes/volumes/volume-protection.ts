import { isDeepStrictEqual } from 'node:util'
import type { Cluster } from '../../../crds/types/cluster.ts'
import { refOf } from '../../../crds/types/resource.ts'
import type { ApiClient } from '../../../store/kubernetes/api-client.ts'
import { withPruneProtection } from '../../resources/argo-cd.ts'
import { VOLUME_CLAIM } from '../api.ts'
import { listClaims } from './new-claims.ts'

/** Keeps Argo CD from pruning the PVCs. They are patched because a StatefulSet's claim templates are immutable. Errors: StoreError. */
export async function protectVolumes(api: ApiClient, cluster: Cluster): Promise<void> {
  for (const claim of await listClaims(api, cluster)) {
    const { annotations, resourceVersion } = claim.metadata
    const value = withPruneProtection(annotations)
    if (isDeepStrictEqual(value, annotations)) continue
    await api.patch(VOLUME_CLAIM, refOf(claim), [
      { op: 'test', path: '/metadata/resourceVersion', value: resourceVersion },
      { op: 'add', path: '/metadata/annotations', value },
    ])
  }
}
