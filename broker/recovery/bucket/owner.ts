/** Which of the clusters with a cluster id may write to the bucket (docs/design/recovery.md, V17). Pure. */
import { timelineOf } from '../../../crds/rules/recovery.ts'
import { ownershipOf, type ClusterState } from '../../../crds/types/cluster-state.ts'
import { ObjectStoreError } from '../../storage/remote/object-store.ts'
import { ownerKey } from './backup-objects.ts'

export interface Owner {
  readonly id: string
  /** At the takeover. The owner may be lost before its first backup, and the next one must not repeat its ids. */
  readonly nextProducerId: number
  /** Newest first. Copies of a cluster's volumes have its `id`, but each recovery from them has its own timeline. */
  readonly timelines: readonly string[]
  /** Absent if 0.3.0 wrote the object. */
  readonly lease?: OwnerLease
}

/** Tells a running cluster from its copies, which have the same id and may have the same timeline (B9). */
export interface OwnerLease {
  /** The incarnation of the broker that took the lease. */
  readonly term: string
  /** Of the broker that wrote it last. */
  readonly brokerId: number
  readonly incarnation: string
  /** Of all terms. */
  readonly renewals: number
  readonly intervalMs: number
}

const MAX_TIMELINES = 100

export function isOwner(owner: Owner, state: ClusterState): boolean {
  return owner.id === ownershipOf(state).id && owner.timelines[0] === timelineOf(state)
}

/** The object that names this cluster. Throws `Fenced` if this cluster can never succeed `owner`. */
export function succeed(owner: Owner | undefined, state: ClusterState): Owner {
  if (owner !== undefined && isOwner(owner, state)) return owner
  const { id, replaces } = ownershipOf(state)
  const timeline = timelineOf(state)
  const former = owner?.timelines ?? []
  if (owner !== undefined && (![id, replaces].includes(owner.id) || former.includes(timeline)))
    throw fenced(state, 'another cluster was restored or recovered from it')
  const nextProducerId = Math.max(state.spec.nextProducerId, owner?.nextProducerId ?? 0)
  return { id, nextProducerId, timelines: [timeline, ...former].slice(0, MAX_TIMELINES) }
}

export function fenced({ spec }: ClusterState, cause: string): ObjectStoreError {
  return new ObjectStoreError(
    'Fenced',
    `this cluster does not own the bucket (${ownerKey(spec.clusterId)}), so it uploads and deletes nothing: ${cause}. Keep one cluster with this id; see "Copies of a cluster" in docs/use/tiered-storage.md`,
  )
}
