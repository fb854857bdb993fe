/**
 * Deletion records: the only order on which a broker erases a topic.
 *
 * The operator writes a record after it has removed the topic's entries and before it releases the Topic, so a record is never
 * tentative. It removes the record once every broker has confirmed it in `Broker.status.storage`.
 */
import { isInternalTopic, topicNameOf, type Topic } from './topic.ts'

export interface Deletions {
  /** The uid of the ClusterState that the records were written to. A copy restored from a backup has another one. */
  readonly stateUid: string
  /** Topic names by topic id. */
  readonly topics: Readonly<Record<string, string>>
  /** The ids of those that may have records in tiered storage. */
  readonly tiered?: readonly string[]
}

/** The parts of a ClusterState that this module reads. */
interface State {
  readonly metadata: { readonly uid: string }
  readonly spec: { readonly deletions?: Deletions }
}

/** Keeps the ClusterState below 650 kB with the longest topic names. Further Topics stay terminating until there is room. */
export const MAX_DELETION_RECORDS = 2000

/** With the value `true`, allows deleting an object that is otherwise protected. */
export const ALLOW_DELETION_ANNOTATION = 'ottla.dev/allow-deletion'

/** Topic names by topic id, including records restored from a backup. */
export function recordedDeletions(state: State | undefined): ReadonlyMap<string, string> {
  return new Map(Object.entries(state?.spec.deletions?.topics ?? {}))
}

/** The records in force. Restored ones erase nothing: the restore may be an attempt to get that very data back. */
export function deletionsOf(state: State | undefined): ReadonlyMap<string, string> {
  return state?.spec.deletions?.stateUid === state?.metadata.uid ? recordedDeletions(state) : new Map()
}

/** The topic ids of the records in force whose topics were tiered. */
export function tieredDeletionsOf(state: State | undefined): ReadonlySet<string> {
  const records = deletionsOf(state)
  return new Set(state?.spec.deletions?.tiered?.filter((topicId) => records.has(topicId)))
}

/** Whether this is an internal topic whose deletion nobody has allowed. */
export function isProtected(topic: Topic): boolean {
  return isInternalTopic(topicNameOf(topic)) && topic.metadata.annotations?.[ALLOW_DELETION_ANNOTATION] !== 'true'
}
