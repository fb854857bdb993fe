import type { ClientSignal } from './client-signal.ts'
import type { FetchPartition } from './fetch-source.ts'
import type { Partition } from '../partition.ts'

export interface FetchParams {
  readonly signal: ClientSignal
  /** The replica to read from, or the error. */
  readonly find: (wanted: FetchPartition) => Partition | number
  /** How often a pass reads all partitions of a session, changed or not. */
  readonly readAllEveryMs: number
  readonly maxWaitMs: number
  readonly minBytes: number
  readonly maxBytes: number
  /** Whether records of open and aborted transactions are held back (up to the last stable offset). */
  readonly isReadCommitted: boolean
  /** Who fetches, if it is a replica: it reads up to the log end. */
  readonly follower?: FetchingFollower | undefined
  /** Whether the follower gets nothing of the partition for now: it is throttled (KIP-73). */
  readonly isHeldBack?: ((partition: Partition) => boolean) | undefined
  /** A lower limit than the follower's own, for a partition that is throttled. */
  readonly maxBytesOf?: (partition: Partition) => number
  /** Whether a client may read from a replica that follows (KIP-392). */
  readonly isFollowerAllowed?: boolean
  /** Whether records may come as file regions. Not for a follower, which reads records that may yet be truncated. */
  readonly acceptsRegions?: boolean
  /** Whether the client may be one that loses its position on a response of only empty batches (M16). */
  readonly needsRecords?: boolean
  /** The replica that a client had better read from; undefined: this one. */
  readonly preferredReplica?: ((partition: Partition, fetchOffset: number) => number | undefined) | undefined
}

export interface FetchingFollower {
  readonly brokerId: number
  /** The epoch of its incarnation. */
  readonly brokerEpoch: number
  /** Of its request: each has a greater one than those that came before. */
  readonly order: number
  /** How long a new high watermark waits for records to travel with. */
  readonly lingerMs: number
}

/** The offset (exclusive) up to which a reader may read. */
export function upperBoundOf({ log }: Partition, { follower, isReadCommitted }: FetchParams): number {
  if (follower !== undefined) return log.logEndOffset
  return isReadCommitted ? log.lastStableOffset : log.highWatermark
}
