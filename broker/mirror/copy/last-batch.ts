/** The last copied batch, by which a mirror recognizes the history that it has been copying (M5). */
import { releaseAll } from '../../../common/block-pool.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import type { ReadResult } from '../../storage/log/log-types.ts'
import type { UnifiedLog } from '../../storage/log/unified-log.ts'
import { isFiller } from './own-batches.ts'

/** The header of the last batch that is not a filler; undefined if the log has none any more. */
export async function readLastHeader(log: UnifiedLog): Promise<Buffer | undefined> {
  for (let endOffset = log.nextOffset; endOffset > log.logStartOffset;) {
    const options = { maxBytes: 1, minOneMessage: true, upperBoundOffset: endOffset }
    const result = await new Promise<ReadResult>((resolve) => log.read(endOffset - 1, options, resolve))
    if (!result.ok) throw new Error(`could not read the last batch of ${log.topicPartition}: ${result.message}`)
    const header = result.buffers[0] && Buffer.from(result.buffers[0].subarray(0, recordBatch.RECORD_BATCH_OVERHEAD))
    releaseAll(result.blocks)
    if (header === undefined || !isFiller(header, 0)) return header
    endOffset = recordBatch.baseOffset(header, 0)
  }
  return undefined
}

/** Compares a local header with the first batch that the source returned for its offset. False if compaction removed it. */
export function isAnotherBatch(header: Buffer, batches: Buffer): boolean {
  if (recordBatch.baseOffset(batches, 0) > recordBatch.lastOffset(header, 0) || isFiller(batches, 0)) return false
  const { baseOffset, lastOffset, producerId, producerEpoch, baseSequence, crc, isAsProduced } = recordBatch
  const fields = [baseOffset, lastOffset, producerId, producerEpoch, baseSequence]
  if (isAsProduced(header, 0) && isAsProduced(batches, 0)) fields.push(crc)
  return fields.some((field) => field(header, 0) !== field(batches, 0))
}
