import type { Chunk } from '../../../common/file-region.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import type { Partition } from '../partition.ts'

/** What a fetch gets of one partition. */
export interface FetchPartitionResult {
  readonly errorCode: number
  readonly highWatermark: number
  readonly lastStableOffset: number
  readonly logStartOffset: number
  /** Where the reader's log parts from this one, if it does. */
  readonly divergingEpoch: { readonly epoch: number; readonly endOffset: number } | undefined
  readonly records: readonly Chunk[]
  readonly sizeBytes: number
  readonly abortedTransactions: readonly { readonly producerId: number; readonly firstOffset: number }[]
  /** A closer replica to read from, in which case there are no records; -1: none. */
  readonly preferredReadReplica: number
}

const NO_RECORDS: readonly Uint8Array[] = []
export const NO_REPLICA = -1
const NO_TRANSACTIONS: FetchPartitionResult['abortedTransactions'] = []

export function resultOf(
  { log }: Partition,
  records: FetchPartitionResult['records'] = NO_RECORDS,
  sizeBytes = 0,
  abortedTransactions = NO_TRANSACTIONS,
): FetchPartitionResult {
  return {
    errorCode: ErrorCode.NONE,
    highWatermark: log.highWatermark,
    lastStableOffset: log.lastStableOffset,
    logStartOffset: log.logStartOffset,
    divergingEpoch: undefined,
    records,
    sizeBytes,
    abortedTransactions,
    preferredReadReplica: NO_REPLICA,
  }
}

export function failedResult(errorCode: number): FetchPartitionResult {
  return {
    errorCode,
    highWatermark: -1,
    lastStableOffset: -1,
    logStartOffset: -1,
    divergingEpoch: undefined,
    records: NO_RECORDS,
    sizeBytes: 0,
    abortedTransactions: NO_TRANSACTIONS,
    preferredReadReplica: NO_REPLICA,
  }
}
