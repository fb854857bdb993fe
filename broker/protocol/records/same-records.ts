/** Compares the records of two batches, whatever their offsets and compression. */
import * as recordBatch from './record-batch.ts'
import { RecordCursor } from './record.ts'
import { RecordsError } from './records-error.ts'

/** Both batches are decompressed on the event loop. */
const MAX_DECOMPRESSED_BYTES = 16 * 1024 * 1024

/**
 * Whether each record that compaction has left in `stored` is in `sent`, at the same place. Undefined if none is left, or if a
 * batch is damaged or too large to tell.
 */
export function hasSameRecords(stored: Buffer, sent: Buffer, ignoresTimestamps: boolean): boolean | undefined {
  if (recordBatch.recordsCount(stored, 0) === 0 || !recordBatch.isValid(stored, 0)) return undefined
  if (
    recordBatch.isAsProduced(stored, 0) &&
    recordBatch.recordsSection(stored, 0).equals(recordBatch.recordsSection(sent, 0))
  )
    return ignoresTimestamps || recordBatch.baseTimestamp(stored, 0) === recordBatch.baseTimestamp(sent, 0)
  const isWhole = recordBatch.recordsCount(stored, 0) === recordBatch.recordsCount(sent, 0)
  const hasBrokerTime = recordBatch.isLogAppendTime(stored, 0) || recordBatch.isLogAppendTime(sent, 0)
  try {
    return containsRecords(sent, stored, (ignoresTimestamps && isWhole) || hasBrokerTime)
  } catch (error) {
    if (error instanceof RecordsError) return undefined
    throw error
  }
}

function containsRecords(whole: Buffer, part: Buffer, ignoresTimestamps: boolean): boolean {
  const all = RecordCursor.of(whole, 0, MAX_DECOMPRESSED_BYTES)
  const kept = RecordCursor.of(part, 0, MAX_DECOMPRESSED_BYTES)
  const baseOffset = recordBatch.baseOffset(part, 0)
  while (kept.next()) {
    while (all.index < kept.offset - baseOffset) if (!all.next()) return false
    if (!all.hasContentOf(kept) || (!ignoresTimestamps && all.timestamp !== kept.timestamp)) return false
  }
  return true
}
