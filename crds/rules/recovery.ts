/** The state of a metadata recovery, as the ClusterState records it. See docs/design/recovery.md. */
import type { ClusterState } from '../types/cluster-state.ts'
import type { Topic } from '../types/topic.ts'

/** The id of the recovery in progress, once the operator has assigned one. An id that came with a backup does not count. */
export function recoveryIdOf(state: ClusterState): string | undefined {
  return ownId(state, state.spec.recovery?.id)
}

export function newRecoveryId({ metadata }: ClusterState): string {
  return `${metadata.uid}/${metadata.generation}`
}

/** Whether a recovery has completed since this ClusterState was created or restored. */
export function wasRecovered(state: ClusterState): boolean {
  return ownId(state, state.spec.lastRecoveryId) !== undefined
}

/** Identifies an unbroken history of the metadata. Changes when the ClusterState is replaced, and with each recovery. */
export function timelineOf(state: ClusterState): string {
  return ownId(state, state.spec.lastRecoveryId) ?? state.metadata.uid
}

function ownId({ metadata }: ClusterState, id: string | undefined): string | undefined {
  return id?.startsWith(`${metadata.uid}/`) === true ? id : undefined
}

/** How many of a topic's partitions have had an entry on the current timeline. */
export function placedCount({ status }: Topic, state: ClusterState): number {
  return status?.placed?.timeline === timelineOf(state) ? status.placed.partitions : 0
}
