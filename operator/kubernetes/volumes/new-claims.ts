/**
 * Marks the PVCs that the StatefulSet creates, which look exactly like those that another tool restores. The operator notes which
 * are absent when it applies the StatefulSet. If it restarts before they appear, they stay unmarked, and so count as restored.
 */
import type { Cluster } from '../../../crds/types/cluster.ts'
import type { ClusterState } from '../../../crds/types/cluster-state.ts'
import { refOf } from '../../../crds/types/resource.ts'
import { annotate } from '../../../store/annotations.ts'
import type { ApiClient } from '../../../store/kubernetes/api-client.ts'
import { ApiError } from '../../../store/kubernetes/api-error.ts'
import { StoreError } from '../../../store/resource-store.ts'
import { claimRef, selectorLabels, selectorText } from '../../resources/names.ts'
import { VOLUME_CLAIM, type VolumeClaim } from '../api.ts'

/** The uids of the PVC itself and of the ClusterState, so that it applies neither to a copy nor to a later installation. */
const CREATED_FOR_ANNOTATION = 'ottla.dev/created-for'

export function isNewClaim(claim: VolumeClaim, state: ClusterState): boolean {
  return claim.metadata.annotations?.[CREATED_FOR_ANNOTATION] === markOf(claim, state)
}

/** The PVCs with the StatefulSet's labels. Errors: StoreError. */
export async function listClaims(api: ApiClient, cluster: Cluster): Promise<readonly VolumeClaim[]> {
  const selection = { namespace: cluster.metadata.namespace, labelSelector: selectorText(selectorLabels(cluster)) }
  return (await api.list(VOLUME_CLAIM, selection)).items
}

/** The PVCs of the first `brokers` ordinals. One that was restored may lack the labels. Errors: StoreError. */
export async function readClaims(
  api: ApiClient,
  cluster: Cluster,
  brokers: number,
): Promise<(VolumeClaim | undefined)[]> {
  const listed = new Map((await listClaims(api, cluster)).map((claim) => [claim.metadata.name, claim]))
  const refs = Array.from({ length: brokers }, (_, ordinal) => claimRef(cluster, ordinal))
  return await Promise.all(refs.map(async (ref) => listed.get(ref.name) ?? (await api.get(VOLUME_CLAIM, ref))))
}

export class NewClaims {
  readonly #api: ApiClient
  /** The ordinals whose next PVC comes from the StatefulSet. */
  readonly #expected = new Set<number>()

  constructor(api: ApiClient) {
    this.#api = api
  }

  /** The StatefulSet now has a replica for each of `claims`, which were read before it was applied. */
  expectAbsent(claims: readonly (VolumeClaim | undefined)[]): void {
    for (const ordinal of this.#expected) if (ordinal >= claims.length) this.#expected.delete(ordinal)
    for (const [ordinal, claim] of claims.entries()) if (claim === undefined) this.expect(ordinal)
  }

  expect(ordinal: number): void {
    this.#expected.add(ordinal)
  }

  /** Errors: StoreError. */
  async mark(cluster: Cluster, state: ClusterState): Promise<void> {
    for (const ordinal of this.#expected) {
      const claim = await this.#api.get(VOLUME_CLAIM, claimRef(cluster, ordinal))
      if (claim === undefined || claim.metadata.deletionTimestamp !== undefined) continue
      try {
        await this.#api.patch(VOLUME_CLAIM, refOf(claim), [
          { op: 'test', path: '/metadata/resourceVersion', value: claim.metadata.resourceVersion },
          ...annotate(claim.metadata, CREATED_FOR_ANNOTATION, markOf(claim, state)),
        ])
        this.#expected.delete(ordinal)
      } catch (error) {
        // It changed meanwhile, or a policy refuses. That must not hold up the brokers: the next reconcile tries again.
        const isRefused = error instanceof ApiError && error.status === 403
        if (!isRefused && !(error instanceof StoreError && ['Invalid', 'NotFound'].includes(error.reason))) throw error
      }
    }
  }
}

function markOf(claim: VolumeClaim, state: ClusterState): string {
  return `${claim.metadata.uid} ${state.metadata.uid}`
}
