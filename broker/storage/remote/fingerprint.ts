/** Tells apart batches that two histories of a partition have at one offset (docs/design/tiered-storage.md, B8). */
import { releaseAll } from '../../../common/block-pool.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import type { ReadResult } from '../log/log-types.ts'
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

/** Passes the batch that holds `offset`, or else the next one or none, to `use`, which must not keep it. */
export async function withBatchAt<T>(log: UnifiedLog, offset: number, use: (batch: Buffer) => T): Promise<T> {
  const options = { maxBytes: 1, minOneMessage: true, upperBoundOffset: log.nextOffset }
  if (offset >= log.logEndOffset) await log.flush()
  const result = await new Promise<ReadResult>((resolve) => log.read(offset, options, resolve))
  if (!result.ok) throw new Error(result.message)
  try {
    return use(result.buffers[0] ?? Buffer.alloc(0))
  } finally {
    releaseAll(result.blocks)
  }
}
