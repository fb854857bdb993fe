/** Tells apart batches that two histories of a partition have at one offset (docs/design/tiered-storage.md, B8). */
import * as recordBatch from '../../protocol/records/record-batch.ts'
import { withBatchAt } from '../log/read-batches.ts'
import type { UnifiedLog } from '../log/unified-log.ts'

/** A batch's CRC. Null if compaction has changed or removed the batch, which each replica does at its own time. */
export type Fingerprint = number | null

export function differ(a: Fingerprint, b: Fingerprint): boolean {
  return a !== null && b !== null && a !== b
}

export function fingerprintOf(batches: Buffer, position: number): Fingerprint {
  return recordBatch.isAsProduced(batches, position) ? recordBatch.crc(batches, position) : null
}

/** Of the batch that holds `offset`. */
export function fingerprintAt(batches: Buffer, offset: number): Fingerprint {
  for (const position of recordBatch.batchPositions(batches)) {
    if (recordBatch.baseOffset(batches, position) > offset) break
    if (recordBatch.nextOffset(batches, position) > offset) return fingerprintOf(batches, position)
  }
  return null
}

export function localFingerprintAt(log: UnifiedLog, offset: number): Promise<Fingerprint> {
  return withBatchAt(log, offset, (batch) => fingerprintAt(batch, offset))
}
