/** The batches that a mirror writes itself, with their offsets and leader epoch. */
import { encodeEndTransactionMarker } from '../../protocol/records/control-record.ts'
import { encodeBatch } from '../../protocol/records/encode-batch.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import { SourceError } from '../../peers/source-error.ts'
import type { UnifiedLog } from '../../storage/log/unified-log.ts'
import { FIRST_MIRRORED_PRODUCER_ID } from '../../protocol/producer-ids.ts'
import { NO_TXN, type ProducerStateEntry } from '../../storage/producer/producer-state.ts'

export const USE_MIRROR_MAKER = 'A Mirror cannot copy that: use MirrorMaker for this topic'
const MAX_BATCH_OFFSETS = 2 ** 31 - 1
/** Each of the widest batches takes a segment. */
const MAX_GAP_OFFSETS = 4096 * MAX_BATCH_OFFSETS

/** Empty batches that take the offsets from `startOffset` up to `endOffset` (M2). */
export function fillers(startOffset: number, endOffset: number, partitionLeaderEpoch: number): Buffer[] {
  if (endOffset - startOffset > MAX_GAP_OFFSETS) {
    throw new SourceError('Unsupported', `the source skips more than ${MAX_GAP_OFFSETS} offsets. ${USE_MIRROR_MAKER}`)
  }
  const batches: Buffer[] = []
  for (let baseOffset = startOffset; baseOffset < endOffset; baseOffset += MAX_BATCH_OFFSETS) {
    const lastOffset = Math.min(baseOffset + MAX_BATCH_OFFSETS, endOffset) - 1
    batches.push(encodeBatch({ records: [], baseOffset, lastOffset, partitionLeaderEpoch }))
  }
  return batches
}

/** Also true of what compaction leaves of a batch without a producer. */
export function isFiller(buffer: Buffer, position: number): boolean {
  return recordBatch.recordsCount(buffer, position) === 0 && !recordBatch.hasProducerId(buffer, position)
}

/** The copied ones. Those that began after a promotion are their coordinators' to end. */
export function openTransactions(log: UnifiedLog): Readonly<ProducerStateEntry>[] {
  return [...log.activeProducers()].filter(
    ({ producerId, currentTxnFirstOffset }) =>
      producerId >= FIRST_MIRRORED_PRODUCER_ID && currentTxnFirstOffset !== NO_TXN,
  )
}

/** From the log's end on: an abort marker for each open transaction, then fillers up to `endOffset`. */
export function abortAndFill(log: UnifiedLog, endOffset: number, leaderEpoch: number, timestamp: number): Buffer[] {
  const markers = openTransactions(log).map(({ producerId, producerEpoch, coordinatorEpoch }, index) =>
    encodeEndTransactionMarker({
      marker: { type: 'ABORT', coordinatorEpoch: Math.max(coordinatorEpoch, 0) },
      ...{ producerId, producerEpoch, timestamp },
      baseOffset: log.nextOffset + index,
      partitionLeaderEpoch: leaderEpoch,
    }),
  )
  return [...markers, ...fillers(log.nextOffset + markers.length, endOffset, leaderEpoch)]
}
