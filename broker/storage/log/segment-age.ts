/**
 * A segment's largest timestamp comes from its time index, which has no checksum. One that is too low would have retention
 * delete records early, and followers delete what their leader deletes.
 */
import * as recordBatch from '../../protocol/records/record-batch.ts'
import type { LogSegment } from '../segment/log-segment.ts'
import { DamagedSegmentError, expectIntact } from '../segment/segment-damage.ts'
import { scanSegment } from '../segment/segment-scan.ts'
import type { LogCore } from './log-core.ts'

/** Reads the batches from the one that is said to have the largest timestamp. If that fails, the last write counts. */
export async function confirmMaxTimestamp(log: LogCore, segment: LogSegment): Promise<void> {
  const { offsetIndex } = await segment.loadIndexes(log.config.indexIntervalBytes)
  log.reads.noteIndexUse(segment)
  let largest = -1
  const visit = (buffer: Buffer, position: number): boolean => {
    if (recordBatch.recordsCount(buffer, position) > 0)
      largest = Math.max(largest, recordBatch.maxTimestamp(buffer, position))
    return true
  }
  const fromPosition = offsetIndex.lookup(segment.offsetOfMaxTimestamp)
  const options = { fromPosition, endPosition: segment.writtenBytes, verifyCrc: true, visit }
  try {
    expectIntact(segment, await segment.withFile((file) => scanSegment(file, options)))
  } catch (error) {
    const isNamed = error instanceof DamagedSegmentError
    log.reads.reportDamage(isNamed ? error : new DamagedSegmentError(segment, fromPosition, 0, String(error)))
    largest = Math.floor(segment.lastModifiedMs)
  }
  segment.maxTimestamp = Math.max(segment.maxTimestamp ?? -1, largest)
  segment.isMaxTimestampConfirmed = true
}
