/** Finds records of a log by their timestamps (ListOffsets). */
import * as recordBatch from '../../protocol/records/record-batch.ts'
import { RecordCursor } from '../../protocol/records/record.ts'
import type { Expectations } from '../segment/batch-checker.ts'
import { expectIntact } from '../segment/segment-damage.ts'
import type { LogSegment } from '../segment/log-segment.ts'
import type { TimestampAndOffset } from './log-types.ts'
import type { RemoteTier } from './remote-tier.ts'
import { scanSegment, type ScanOptions } from '../segment/segment-scan.ts'
import type { Int64 } from '../../protocol/wire/int64.ts'

export interface TimeSearchRange {
  readonly segments: readonly LogSegment[]
  /** Has the records below `logStartOffset`, which is then the local start. */
  readonly remote: RemoteTier | undefined
  readonly logStartOffset: number
  /** Resolves once the segment files hold all appends so far. */
  readonly whenWritten: () => Promise<void>
  readonly indexIntervalBytes: number
  readonly expectationsAt: (segment: LogSegment, position: number) => Expectations
  /** Told of each segment whose indexes the search needed. */
  readonly onIndexUse: (segment: LogSegment) => void
}

/** The first record in the range whose timestamp is `timestamp` or later. */
export async function findByTimestamp(
  range: TimeSearchRange,
  timestamp: Int64,
): Promise<TimestampAndOffset | undefined> {
  const tiered = await range.remote?.offsetForTimestamp(timestamp, range.logStartOffset)
  if (tiered !== undefined) return tiered
  // Indexes hold the nearest numbers. Rounding keeps the order, so no match is skipped.
  const rounded = Number(timestamp)
  for (const segment of range.segments) {
    if ((segment.maxTimestamp ?? Infinity) < rounded) continue
    const { timeIndex } = await segment.loadIndexes(range.indexIntervalBytes)
    range.onIndexUse(segment)
    if ((segment.maxTimestamp ?? Infinity) < rounded) continue
    const from = Math.max(timeIndex.lookup(rounded), range.logStartOffset)
    let found: TimestampAndOffset | undefined
    await scanFrom(segment, from, range, (buffer, position) => {
      found = findInBatch(buffer, position, range.logStartOffset, timestamp)
      return found === undefined
    })
    if (found !== undefined) return found
  }
  return undefined
}

/** The first record that has the largest timestamp in the range (KIP-734). */
export async function findMaxTimestamp(range: TimeSearchRange): Promise<TimestampAndOffset | undefined> {
  let largest = (await range.remote?.maxTimestamp(range.logStartOffset)) ?? -1
  // Newest first, so that the segment with the log start is read only if it may have the largest.
  for (const segment of range.segments.toReversed()) {
    if (segment.maxTimestamp === undefined) {
      await segment.loadIndexes(range.indexIntervalBytes)
      range.onIndexUse(segment)
    }
    if ((segment.maxTimestamp ?? -1) > largest) largest = Math.max(largest, await maxTimestampOfSegment(segment, range))
  }
  if (largest < 0) return undefined
  if (Number.isSafeInteger(largest)) return await findByTimestamp(range, largest)
  // Rounding moved it by at most 512: bisect for the exact value.
  let found = await findByTimestamp(range, BigInt(largest) - 512n)
  for (let step = 1024n; step > 0 && found !== undefined; step /= 2n) {
    found = (await findByTimestamp(range, BigInt(found.timestamp) + step)) ?? found
  }
  return found
}

/** A segment's own largest timestamp may be that of a deleted record. */
async function maxTimestampOfSegment(segment: LogSegment, range: TimeSearchRange): Promise<number> {
  const { baseOffset, maxTimestamp = -1 } = segment
  const { logStartOffset } = range
  if (baseOffset >= logStartOffset) return maxTimestamp
  const alone = { ...range, segments: [segment], remote: undefined }
  if ((await findByTimestamp(alone, maxTimestamp)) !== undefined) return maxTimestamp
  let largest = -1
  await scanFrom(segment, logStartOffset, range, (buffer, position) => {
    largest = Math.max(largest, maxTimestampOfBatch(buffer, position, logStartOffset))
    return true
  })
  return largest
}

/** Visits the batches from the index entry for `offset` on. */
async function scanFrom(
  segment: LogSegment,
  offset: number,
  range: TimeSearchRange,
  visit: ScanOptions['visit'],
): Promise<void> {
  const fromPosition = (await segment.loadIndexes(range.indexIntervalBytes)).offsetIndex.lookup(offset)
  if (segment.writtenBytes < segment.sizeBytes) await range.whenWritten()
  const expected = { ...range.expectationsAt(segment, fromPosition), wantedOffset: offset }
  const options = { ...expected, fromPosition, endPosition: segment.writtenBytes, verifyCrc: true, visit }
  expectIntact(segment, await segment.withFile((file) => scanSegment(file, options)))
}

/** Of the batch's records from `logStartOffset` on; -1 if there are none. */
export function maxTimestampOfBatch(buffer: Buffer, position: number, logStartOffset: number): number {
  if (recordBatch.baseOffset(buffer, position) >= logStartOffset) return recordBatch.maxTimestamp(buffer, position)
  if (recordBatch.lastOffset(buffer, position) < logStartOffset) return -1
  let largest = -1
  for (const cursor = RecordCursor.of(buffer, position); cursor.next();) {
    if (cursor.offset >= logStartOffset) largest = Math.max(largest, Number(cursor.exactTimestamp))
  }
  return largest
}

export function findInBatch(
  buffer: Buffer,
  position: number,
  logStartOffset: number,
  timestamp: Int64,
): TimestampAndOffset | undefined {
  const isCandidate =
    recordBatch.maxTimestamp(buffer, position) >= Number(timestamp) &&
    recordBatch.lastOffset(buffer, position) >= logStartOffset
  if (!isCandidate) return undefined
  const cursor = RecordCursor.of(buffer, position)
  while (cursor.next()) {
    if (cursor.exactTimestamp < timestamp || cursor.offset < logStartOffset) continue
    const leaderEpoch = recordBatch.partitionLeaderEpoch(buffer, position)
    return { timestamp: cursor.exactTimestamp, offset: cursor.offset, leaderEpoch }
  }
  return undefined
}
