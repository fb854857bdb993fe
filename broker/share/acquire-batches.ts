/** Turns the record batches of one read into locks (Q6). */
import { lastIndexWhere } from '../../common/binary-search.ts'
import * as recordBatch from '../protocol/records/record-batch.ts'
import type { AbortedTxn } from '../storage/segment/transaction-index.ts'
import type { AcquiredRange, DeliveryState, Demand } from './delivery-state.ts'

export interface BatchRead {
  readonly startOffset: number
  readonly buffers: readonly Buffer[]
  /** In the order of their markers. Empty for `read_uncommitted`. */
  readonly aborted: readonly AbortedTxn[]
}

export interface Acquisition {
  /** The whole batches that hold the acquired records: views of the read. */
  readonly records: Buffer[]
  readonly acquiredRecords: AcquiredRange[]
}

/**
 * Also archives what the read proves to be no record for the group: holes, markers, and empty or aborted batches (Q10).
 * `bytesPerRecord` is that of the acquired batches.
 */
export function acquireBatches(
  state: DeliveryState,
  read: BatchRead,
  demand: Demand,
  nowMs: number,
): Acquisition & { sizeBytes: number; bytesPerRecord: number } {
  const acquiredRecords: AcquiredRange[] = []
  const views: { readonly buffer: Buffer; readonly start: number; end: number }[] = []
  const aborted = Map.groupBy(read.aborted, ({ producerId }) => producerId)
  let [nextOffset, sizeBytes, recordCount] = [read.startOffset, 0, 0]
  batches: for (const buffer of read.buffers) {
    for (const position of recordBatch.batchPositions(buffer)) {
      const firstOffset = recordBatch.baseOffset(buffer, position)
      const lastOffset = recordBatch.lastOffset(buffer, position)
      const isDeliverable = hasRecords(buffer, position) && !isAborted(buffer, position, aborted)
      state.skip({ firstOffset: nextOffset, lastOffset: isDeliverable ? firstOffset - 1 : lastOffset })
      nextOffset = lastOffset + 1
      if (!isDeliverable) continue
      if (demand.remainingCount <= 0) break batches
      const { acquiredCount } = demand
      state.acquire({ firstOffset, lastOffset }, demand, nowMs, acquiredRecords)
      if (demand.acquiredCount > acquiredCount) {
        const end = position + recordBatch.sizeInBytes(buffer, position)
        const last = views.at(-1)
        if (last?.buffer === buffer && last.end === position) last.end = end
        else views.push({ buffer, start: position, end })
        sizeBytes += end - position
        recordCount += recordBatch.recordsCount(buffer, position)
      }
      if (state.endOffset <= lastOffset) break batches
    }
  }
  const records = views.map(({ buffer, start, end }) => buffer.subarray(start, end))
  return { records, acquiredRecords, sizeBytes, bytesPerRecord: sizeBytes / recordCount }
}

function hasRecords(buffer: Buffer, position: number): boolean {
  return recordBatch.recordsCount(buffer, position) > 0 && !recordBatch.isControlBatch(buffer, position)
}

function isAborted(buffer: Buffer, position: number, aborted: ReadonlyMap<number, readonly AbortedTxn[]>): boolean {
  if (!recordBatch.isTransactional(buffer, position)) return false
  const offset = recordBatch.baseOffset(buffer, position)
  const own = aborted.get(recordBatch.producerId(buffer, position)) ?? []
  const latest = own[lastIndexWhere(own.length, (index) => (own[index] as AbortedTxn).firstOffset <= offset)]
  return latest !== undefined && offset <= latest.lastOffset
}
