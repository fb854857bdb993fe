/** Brings the producer state of a log from its last snapshot up to an offset, by the batches in between. */
import * as recordBatch from '../../protocol/records/record-batch.ts'
import type { LogSegment } from '../segment/log-segment.ts'
import type { LogSegments } from '../segment/log-segments.ts'
import type { ProducerStateManager } from './producer-state-manager.ts'
import { expectIntact } from '../segment/segment-damage.ts'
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
    const fromPosition = offsetIndex.lookup(producers.mapEndOffset)
    let problem: string | undefined
    const scan = await segment.withFile((file) =>
      scanSegment(file, {
        ...segment.expectationsAt(fromPosition),
        fromPosition,
        endPosition: segment.writtenBytes,
        verifyCrc: false,
        visit: (buffer, position) => {
          if (recordBatch.baseOffset(buffer, position) >= endOffset) return false
          if (recordBatch.nextOffset(buffer, position) <= producers.mapEndOffset) return true
          if (!recordBatch.isValid(buffer, position)) problem = 'a batch with a wrong CRC'
          if (problem !== undefined) return false
          producers.check(buffer, position, 'replication')
          applyBatch(producers, segment, buffer, position)
          producers.backdate(buffer, position)
          return true
        },
      }),
    )
    expectIntact(segment, { ...scan, problem: problem ?? scan.problem }, endOffset)
  }
  producers.advanceTo(endOffset)
}

/** Takes a checked batch of `segment` into the producer state. If it aborts a transaction, that is indexed there. */
export function applyBatch(
  producers: ProducerStateManager,
  segment: LogSegment,
  buffer: Buffer,
  position: number,
): void {
  const txn = producers.apply(buffer, position)
  if (txn === undefined) return
  if (txn.isAborted) {
    const { producerId, firstOffset, lastOffset } = txn
    segment.addAbortedTxn({ producerId, firstOffset, lastOffset, lastStableOffset: producers.lastStableOffset(txn) })
  }
  producers.completeTxn(txn)
}
