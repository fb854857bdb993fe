/**
 * The offset that lag is measured to: the high watermark, less the markers and aborted records just below it. Most consumers
 * commit the offset after their last record, so their lag to the high watermark would never reach zero.
 */
import { releaseAll } from '../../common/block-pool.ts'
import * as recordBatch from '../protocol/records/record-batch.ts'
import type { ReadResult } from '../storage/log/log-types.ts'
import type { UnifiedLog } from '../storage/log/unified-log.ts'

/** Limits of one backward search. Whatever lies before counts as lag. */
const MAX_BATCHES = 1000
const MAX_BYTES = 16 * 1024 * 1024

const results = new WeakMap<UnifiedLog, { highWatermark: number; cutCount: number; endOffset: number }>()

/** The result of the last {@link refreshRecordEnd}, or the high watermark if that has moved since. */
export function recordEndOf(log: UnifiedLog): number {
  return cached(log) ?? log.highWatermark
}

/** Reads nothing of a log without transactions. */
export async function refreshRecordEnd(log: UnifiedLog): Promise<number> {
  if (!log.hasMarkers || cached(log) !== undefined) return recordEndOf(log)
  const { highWatermark, cutCount } = log
  const endOffset = await findRecordEnd(log)
  if (endOffset !== undefined) results.set(log, { highWatermark, cutCount, endOffset })
  return endOffset ?? highWatermark
}

function cached(log: UnifiedLog): number | undefined {
  const known = results.get(log)
  return known?.highWatermark === log.highWatermark && known.cutCount === log.cutCount ? known.endOffset : undefined
}

/** Undefined if a read fails, which the log reports, or while a batch is being downloaded. */
async function findRecordEnd(log: UnifiedLog): Promise<number | undefined> {
  let endOffset = log.highWatermark
  if (log.lastStableOffset < endOffset) return endOffset
  for (let count = 0, bytes = 0; count < MAX_BATCHES && bytes < MAX_BYTES && endOffset > log.logStartOffset; count++) {
    const options = { maxBytes: 1, minOneMessage: true, upperBoundOffset: endOffset, mayMiss: true, isOptional: true }
    const [result, aborted] = await new Promise<[ReadResult, readonly { producerId: number }[]]>((resolve) => {
      log.readCommitted(endOffset - 1, options, (read, txns = []) => resolve([read, txns]))
    })
    if (!result.ok || (result.sizeBytes === 0 && endOffset <= log.localLogStartOffset)) return undefined
    const [batch] = result.buffers
    try {
      if (batch !== undefined && hasVisibleRecords(batch, aborted)) break
      // No batch: compaction has removed this offset.
      endOffset = batch === undefined ? endOffset - 1 : recordBatch.baseOffset(batch, 0)
      bytes += result.sizeBytes
    } finally {
      releaseAll(result.blocks)
    }
  }
  return endOffset
}

function hasVisibleRecords(batch: Buffer, aborted: readonly { producerId: number }[]): boolean {
  if (recordBatch.isControlBatch(batch, 0) || recordBatch.recordsCount(batch, 0) === 0) return false
  return !aborted.some(({ producerId }) => producerId === recordBatch.producerId(batch, 0))
}
