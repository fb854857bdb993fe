/**
 * Tells a retry from new records under sequence numbers that were used before. Kafka compares only the sequences, and so
 * acknowledges and drops the records of clients that reuse them. See "Retries" in docs/design/storage.md.
 */
import { crc32c } from '@node-rs/crc32'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import {
  type BatchMetadata,
  NO_CHECKSUM,
  NO_TXN,
  type ProducerStateEntry,
  ProducerStateError,
} from './producer-state.ts'

/** A stored batch with the epoch and sequences of a client's batch, and whether it has the same records. */
export interface Comparison {
  readonly stored: BatchMetadata
  /** Undefined if the records are deleted or unreadable. */
  readonly isSame: boolean | undefined
}

/** Equal for a stored batch and a byte-for-byte retry of it. */
export function checksumOf(records: Buffer, position: number): number {
  if (!recordBatch.isAsProduced(records, position)) return NO_CHECKSUM
  if (!recordBatch.isLogAppendTime(records, position)) return recordBatch.crc(records, position) | 0
  // The batch's own CRC covers the broker's time.
  return crc32c(recordBatch.recordsSection(records, position)) ^ recordBatch.baseTimestamp(records, position)
}

export function hasSameChecksum(stored: BatchMetadata, records: Buffer, position: number): boolean {
  return stored.checksum !== NO_CHECKSUM && stored.checksum === checksumOf(records, position)
}

/**
 * For a batch that is out of sequence: the stored batch that it repeats, `append` if it is to be stored all the same, or undefined
 * if it is out of order.
 */
export function resolveRetry(
  entry: ProducerStateEntry,
  records: Buffer,
  position: number,
  comparison: Comparison | undefined,
): BatchMetadata | 'append' | undefined {
  const stored = entry.findBatch(records, position) ?? comparison?.stored
  if (stored === undefined) return undefined
  const isTransactional = recordBatch.isTransactional(records, position)
  // Records of an ended transaction may be aborted, and a commit of the next one would not include them.
  if (isTransactional && !isInOpenTransaction(entry, stored)) return undefined
  if (hasSameChecksum(stored, records, position)) return stored
  const isCompared = comparison?.stored.lastOffset === stored.lastOffset
  const isSame = isCompared ? comparison.isSame : undefined
  const hasSameTimestamp = stored.timestamp === recordBatch.maxTimestamp(records, position)
  if (isSame ?? (stored.checksum === NO_CHECKSUM && hasSameTimestamp)) return stored
  if (!isCompared) {
    throw new ProducerStateError(
      'REQUEST_TIMED_OUT',
      `producer ${entry.producerId} repeats the sequence ${stored.firstSequence}, and the records could not be compared yet`,
    )
  }
  // KafkaJS gives the sequences of an unanswered batch to its next one, and never recovers from a refusal.
  return !isTransactional && stored.lastOffset === entry.lastDataOffset ? 'append' : undefined
}

function isInOpenTransaction({ currentTxnFirstOffset }: ProducerStateEntry, { firstOffset }: BatchMetadata): boolean {
  return currentTxnFirstOffset !== NO_TXN && firstOffset >= currentTxnFirstOffset
}
