/**
 * What a coordinator is to the runtime: a replicated state machine over one partition of an internal topic.
 *
 * An operation looks at the state and answers with records and a reply; it changes nothing that is replicated. The runtime
 * appends the records, replays them into the state, and lets the reply go once they are committed. After a restart or
 * a move the state is what replaying the partition gives. State that is not in records (members' timers, joins that wait)
 * may be changed by operations directly, and is lost with the shard.
 */

import type { RecordCursor } from '../../protocol/records/record.ts'
import type { Partition } from '../../replication/partition.ts'

export interface TransactionalProducer {
  readonly producerId: number
  readonly producerEpoch: number
}

export interface TransactionMarker extends TransactionalProducer {
  readonly coordinatorEpoch: number
  readonly isCommit: boolean
}

/** What an operation wants done. */
export interface CoordinatorResult<R, Reply> {
  /** Appended all or none, in this order, and replayed before the next operation runs. May be empty. */
  readonly records: readonly R[]
  /** Goes out once the records, and all that was written before them, are committed. */
  readonly reply: Reply
  /**
   * Called once: with NONE after the replay, when the records are committed, or with the error code when they were refused,
   * will not be committed, or nobody can tell. For replies that wait for more than this operation.
   */
  readonly whenSettled?: (errorCode: number) => void
  /** The records may wait this long for others to share their batch. Any later operation without it ends the wait. */
  readonly lingerMs?: number
  /** The records belong to this producer's transaction. They are appended at once, as a batch of their own. */
  readonly producer?: TransactionalProducer
  /** Appended at once, after the records. */
  readonly marker?: TransactionMarker
}

/** Timers of a shard, by key. They end with the shard; what they run is an operation. */
export interface CoordinatorTimer<R> {
  /** Replaces what was scheduled with the same key. */
  schedule(key: string, delayMs: number, operation: () => CoordinatorResult<R, unknown>): void
  /** Runs the operation at once, and retries it like a scheduled one if it is refused. Not from within an operation. */
  runNow(key: string, operation: () => CoordinatorResult<R, unknown>): void
  cancel(key: string): void
  isScheduled(key: string): boolean
}

/** How records are written. */
export interface RecordSerde<R> {
  /** A null value is a tombstone. */
  encode(record: R): { readonly key: Buffer; readonly value: Buffer | null }
  /**
   * The record that the cursor stands at. Undefined for one of a type that this program does not know (a newer one wrote
   * it). The cursor's bytes are valid during the call only: what is kept is copied. Throws for malformed bytes.
   */
  decode(cursor: RecordCursor): R | undefined
}

export interface CoordinatorShard<R> {
  /** Applies a record: one of its own operations, or one read at loading. `offset`: where it stands in the partition. */
  replay(record: R, offset: number, transactionalProducerId?: number): void
  /** Ends a producer's transaction, for shards that take records in transactions. */
  replayMarker?(producerId: number, isCommit: boolean): void
  /** The whole partition was replayed; operations come from now on. Timers may be set. */
  onLoaded(): void
  /** The shard ends: waiting clients are told with `errorCode` (NOT_COORDINATOR, ...). */
  onUnloaded(errorCode: number): void
}

/** Records that a replayed shard needs before it takes operations. It may give up once `isWanted` is false. */
export type InitialRecords<S, R> = (shard: S, partition: Partition, isWanted: () => boolean) => Promise<readonly R[]>

export function noRecords<Reply>(reply: Reply): CoordinatorResult<never, Reply> {
  return { records: [], reply }
}
