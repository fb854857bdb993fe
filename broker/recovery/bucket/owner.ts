/** Lets only one of the clusters with a cluster id write to the bucket (docs/design/recovery.md, V17). */
import { timelineOf } from '../../../crds/rules/recovery.ts'
import { ownershipOf, type ClusterState } from '../../../crds/types/cluster-state.ts'
import { ObjectStoreError, type ObjectStore } from '../../storage/remote/object-store.ts'
import { getObject, ownerKey, trySwap } from './backup-objects.ts'

export interface Owner {
  readonly id: string
  /** At the takeover. The owner may be lost before its first backup, and the next one must not repeat its ids. */
  readonly nextProducerId: number
  /** Newest first. Copies of a cluster's volumes have its `id`, but each recovery from them has its own timeline. */
  readonly timelines: readonly string[]
}

const MAX_TIMELINES = 100

/** Resolves if this cluster is the owner, or has just become it. Errors: ObjectStoreError, with `Fenced` if another one is. */
export async function checkOwner(bucket: ObjectStore, state: ClusterState): Promise<void> {
  const { id, replaces } = ownershipOf(state)
  const timeline = timelineOf(state)
  const key = ownerKey(state.spec.clusterId)
  for (let attempt = 0; attempt < 3; attempt++) {
    const { value: owner, version } = await getObject<Owner>(bucket, key)
    const former = owner?.timelines ?? []
    if (owner?.id === id && former[0] === timeline) return
    const mayTakeOver = owner === undefined || ([id, replaces].includes(owner.id) && !former.includes(timeline))
    if (!mayTakeOver) {
      const message = `${key} names another cluster, such as one restored from this bucket or from copies of the volumes; this one no longer writes to it`
      throw new ObjectStoreError('Fenced', message)
    }
    const nextProducerId = Math.max(state.spec.nextProducerId, owner?.nextProducerId ?? 0)
    const timelines = [timeline, ...former].slice(0, MAX_TIMELINES)
    if (await trySwap(bucket, key, { id, nextProducerId, timelines } satisfies Owner, version)) return
  }
  throw new ObjectStoreError('Conflict', `${key} keeps changing`)
}
