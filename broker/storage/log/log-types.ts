/** The values that go into and come out of a log. */
import type { Releasable } from '../../../common/block-pool.ts'
import type { FileRegion } from '../../../common/file-region.ts'
import type { Comparison } from '../producer/retries.ts'
import type { AbortedTxn } from '../segment/transaction-index.ts'
import type { AppendOrigin, RecordError, Validation } from '../validation/log-validator.ts'

export type { AppendOrigin } from '../validation/log-validator.ts'
import type { Int64 } from '../../protocol/wire/int64.ts'

export interface AppendOptions {
  readonly leaderEpoch: number
  /** Default: `client`. */
  readonly origin?: AppendOrigin
  /** Version of the Produce request, where there is one. */
  readonly produceVersion?: number | undefined
  readonly validation?: Validation | undefined
  readonly comparison?: Comparison | undefined
}

export interface AppendInfo {
  /** Offset of the first record; of the original append if this is a duplicate; -1 for an empty append. */
  readonly firstOffset: number
  readonly lastOffset: number
  /** The broker's time if the topic uses LogAppendTime, else -1. */
  readonly logAppendTimeMs: number
  readonly sizeBytes: number
}

/** Why nothing was appended: a Kafka error code, and for single records who is to blame (KIP-467). */
export interface AppendFailure {
  readonly ok: false
  readonly errorCode: number
  readonly message: string | null
  readonly recordErrors: readonly RecordError[]
}

export type AppendOutcome =
  | { readonly ok: true; readonly info: AppendInfo; readonly isDuplicate: boolean }
  | AppendFailure

export interface ReadOptions {
  readonly maxBytes: number
  /** Whether the first batch is returned though it is larger than `maxBytes` (KIP-74). */
  readonly minOneMessage: boolean
  /** No batch that reaches this offset is returned: high watermark, last stable offset or log end. */
  readonly upperBoundOffset: number
  /** Consumers check CRCs themselves, so of most of their batches only the fields outside the CRC are checked. */
  readonly isForConsumer?: boolean
  /** A leader epoch that differs from the checkpoint is reported, but does not end the read. Default: `isForConsumer`. */
  readonly acceptsAnyEpoch?: boolean
  readonly acceptsRegion?: boolean | undefined
  /** A read of tiered records starts their download and returns nothing, rather than wait for it. */
  readonly mayMiss?: boolean
  /** With `mayMiss`: the reader can do without these records for now, so they are downloaded only if memory is to spare. */
  readonly isOptional?: boolean
}

export type ReadResult =
  | {
      readonly ok: true
      /** Whole batches in offset order: views that nobody may write to. Empty when there is nothing below the bound. */
      readonly buffers: readonly Buffer[]
      /** Holds the batches instead of `buffers`. `nextOffset` is then some offset of the batch that follows them. */
      readonly region?: FileRegion
      /** Where they lie, with a reference each: to be released once nobody looks at the buffers any more. */
      readonly blocks: readonly Releasable[]
      readonly sizeBytes: number
      /** The offset after the last batch; the offset asked for when there is none. */
      readonly nextOffset: number
      /** Set if the batches are from the bucket: the aborted transactions that overlap them. */
      readonly remoteAborts?: readonly AbortedTxn[]
    }
  | {
      readonly ok: false
      /** OFFSET_OUT_OF_RANGE or KAFKA_STORAGE_ERROR. */
      readonly errorCode: number
      readonly message: string
      /** The last download failed. Another may succeed, so it is worth waiting. */
      readonly isRemote?: boolean
    }

export interface TimestampAndOffset {
  readonly timestamp: Int64
  readonly offset: number
  /** Of the batch that holds the record; -1 when it has none. */
  readonly leaderEpoch: number
}

export interface EpochEndOffset {
  /** The largest epoch at or below the one asked for; -1 when the log knows none. */
  readonly leaderEpoch: number
  /** Where that epoch ends (exclusive); -1 when the log knows none. */
  readonly endOffset: number
}

/** The batch that holds the offset before `logStartOffset`. */
export interface DeletedBatch {
  readonly logStartOffset: number
  readonly epoch: number
  readonly crc: number
}
