/** What a log needs of its part in the bucket. `storage/remote/` implements it (docs/design/tiered-storage.md). */
import type { Int64 } from '../../protocol/wire/int64.ts'
import type { EpochEntry } from './leader-epoch-cache.ts'
import type { ReadOptions, ReadResult, TimestampAndOffset } from './log-types.ts'

/** An empty file in a log's folder: the log may start below its first segment. */
export const TIERED_MARK = 'tiered'

/** What a replica needs in order to go on at the remote end. */
export interface RemoteHistory {
  readonly logStartOffset: number
  readonly endOffset: number
  readonly epochs: readonly EpochEntry[]
  /** The producer state at `endOffset`, as in a snapshot file. */
  readonly producerSnapshot: Buffer
}

export interface RemoteTier {
  /** The bucket has this log's records below here; -1 if it has none, or that is not known. */
  readonly endOffset: number
  /** As `endOffset`, but -1 unless the bucket can be relied on to keep them. */
  readonly safeEndOffset: number
  readonly sizeBytes: number
  readonly objectCount: number
  /** Committed bytes that wait for their upload; 0 on a follower. */
  readonly pendingBytes: number
  /** Since when, by the monotonic clock. */
  readonly pendingSinceMs: number | undefined
  /** Reads the manifest. Returns where this log's uploads have come to, even if their records were deleted since, or -1. */
  loadEndOffset(): Promise<number>
  /** As `UnifiedLog.read`, for an offset below the local start. */
  read(startOffset: number, options: ReadOptions, done: (result: ReadResult) => void): void
  /** Whether a read from `offset` needs no download. */
  isLoaded(offset: number): boolean
  /** The first record from the log start to `endOffset` whose timestamp is `timestamp` or later. */
  offsetForTimestamp(timestamp: Int64, endOffset: number): Promise<TimestampAndOffset | undefined>
  /** The largest timestamp from the log start on in the objects, which reach at least `endOffset`. */
  maxTimestamp(endOffset: number): Promise<number>
  /** Reads the bucket, for a follower of `leaderEpoch`. Throws unless it has records from `offset` on. */
  historyFrom(offset: number, leaderEpoch: number): Promise<RemoteHistory>
}
