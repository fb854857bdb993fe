/** Lets only one of the clusters with a cluster id write to the bucket (docs/design/recovery.md, V17). */
import { ownershipOf, type ClusterState } from '../../../crds/types/cluster-state.ts'
import { ObjectStoreError, type ObjectStore } from '../../storage/remote/object-store.ts'
import { getObject, ownerKey, trySwap } from './backup-objects.ts'

export interface Owner {
  readonly id: string
  /** At the takeover. The owner may be lost before its first backup, and the next one must not repeat its ids. */
  readonly nextProducerId: number
}

/** Resolves if this cluster is the owner, or has just become it. Errors: ObjectStoreError, with `Fenced` if another one is. */
export async function checkOwner(bucket: ObjectStore, state: ClusterState): Promise<void> {
  const { id, replaces } = ownershipOf(state)
  const { clusterId, nextProducerId } = state.spec
  const key = ownerKey(clusterId)
  for (let attempt = 0; attempt < 3; attempt++) {
    const { value: owner, version } = await getObject<Owner>(bucket, key)
    if (owner?.id === id) return
    if (owner !== undefined && owner.id !== replaces) {
      const message = `${key} names another cluster, such as one restored from this bucket; this one no longer writes to it`
      throw new ObjectStoreError('Fenced', message)
    }
    if (await trySwap(bucket, key, { id, nextProducerId } satisfies Owner, version)) return
  }
  throw new ObjectStoreError('Conflict', `${key} keeps changing`)
}
