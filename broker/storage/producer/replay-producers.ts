/** Brings the producer state of a log from its last snapshot up to an offset, by the batches in between. */
import * as recordBatch from '../../protocol/records/record-batch.ts'
import type { LogSegment } from '../segment/log-segment.ts'
import type { LogSegments } from '../segment/log-segments.ts'
import type { ProducerStateManager } from './producer-state-manager.ts'
import type { CompletedTxn } from './producer-state.ts'
import { scanSegment } from '../segment/segment-scan.ts'

export async function replayProducers(
  producers: ProducerStateManager,
  segments: LogSegments,
  endOffset: number,
  indexIntervalBytes: number,
): Promise<void> {
  if (producers.mapEndOffset >= endOffset) return
  for (const segment of segments.from(producers.mapEndOffset)) {
    if (segment.writtenBytes === 0 || segment.baseOffset >= endOffset) continue
    const { offsetIndex } = await segment.loadIndexes(indexIntervalBytes)
    await segment.withFile((file) =>
      scanSegment(file, {
        fromPosition: offsetIndex.lookup(producers.mapEndOffset),
        endPosition: segment.writtenBytes,
        verifyCrc: false,
        visit: (buffer, position) => {
          if (recordBatch.baseOffset(buffer, position) >= endOffset) return false
          replayBatch(producers, segment, buffer, position)
          return true
        },
      }),
    )
  }
  producers.applyAppend(NO_UPDATES, endOffset)
}

/** Notes one batch, unless the state covers it. */
function replayBatch(producers: ProducerStateManager, segment: LogSegment, buffer: Buffer, position: number): void {
  const nextOffset = recordBatch.nextOffset(buffer, position)
  if (nextOffset <= producers.mapEndOffset) return
  if (recordBatch.hasProducerId(buffer, position)) {
    const batch = buffer.subarray(position, position + recordBatch.sizeInBytes(buffer, position))
    const prepared = producers.prepareAppend(batch, 'replication')
    producers.applyAppend(prepared, nextOffset)
    for (const completedTxn of prepared.completedTxns) completeTxn(producers, segment, completedTxn)
  } else {
    producers.applyAppend(NO_UPDATES, nextOffset)
  }
}

/** Ends a transaction whose marker is in `segment`, and indexes it there if it was aborted. */
export function completeTxn(producers: ProducerStateManager, segment: LogSegment, txn: CompletedTxn): void {
  if (txn.isAborted) {
    const { producerId, firstOffset, lastOffset } = txn
    segment.addAbortedTxn({ producerId, firstOffset, lastOffset, lastStableOffset: producers.lastStableOffset(txn) })
  }
  producers.completeTxn(txn)
}

/** For batches without a producer. */
export const NO_UPDATES = { duplicate: undefined, updates: [], completedTxns: [] }
