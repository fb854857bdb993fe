/**
 * Removal of the end of a log, or of all of it, from the disk: durable when it resolves, and whatever a crash leaves
 * meanwhile is a log without a gap. The caller sees to it that nothing is appended, written or flushed, and that the
 * recovery point on disk is at or below where the log may end.
 */
import { isNoSpace } from '../../../common/disk.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import { datasync } from '../../../common/disk-calls.ts'
import type { FilePool } from '../segment/file-pool.ts'
import type { LogParts } from './log-parts.ts'
import { LogSegment } from '../segment/log-segment.ts'
import type { LogSegments } from '../segment/log-segments.ts'
import type { RemoteHistory } from './remote-tier.ts'
import { replayProducers } from '../producer/replay-producers.ts'
import { expectIntact } from '../segment/segment-damage.ts'
import { scanSegment, type ScanOptions } from '../segment/segment-scan.ts'

/** The end of the last batch that ends at or below `offset`, which is not below the first segment. */
export async function batchBoundaryBefore(
  segments: LogSegments,
  offset: number,
  indexIntervalBytes: number,
): Promise<number> {
  const segment = segments.floor(offset) ?? segments.first
  if (segment.baseOffset === offset) return offset
  let boundary: number | undefined
  const scannedFrom = await scanToOffset(segment, offset, indexIntervalBytes, (buffer, position) => {
    const nextOffset = recordBatch.nextOffset(buffer, position)
    if (nextOffset > offset) return false
    boundary = nextOffset
    return true
  })
  return boundary ?? scannedFrom
}

/** Visits the batches from the last index entry before the one that holds `offset - 1`. Returns the offset after that entry. */
export async function scanToOffset(
  segment: LogSegment,
  offset: number,
  indexIntervalBytes: number,
  visit: ScanOptions['visit'],
): Promise<number> {
  const { offsetIndex } = await segment.loadIndexes(indexIntervalBytes)
  const entry = offsetIndex.entryBefore(offset - 1)
  await segment.withFile((file) =>
    scanSegment(file, {
      fromPosition: entry?.position ?? 0,
      endPosition: segment.writtenBytes,
      verifyCrc: false,
      visit,
    }),
  )
  return entry === undefined ? segment.baseOffset : entry.offset + 1
}

/**
 * Cuts off the batches that reach `offset`, which is not below the first segment. Returns where the log ends now: at the
 * end of a batch, at or below `offset`. `nextOffset` is where it ended before.
 *
 * @throws `DamagedSegmentError` if a batch that is to stay is found damaged.
 */
export async function cutLogAt(
  { folder, segments, producers, epochs }: LogParts,
  offset: number,
  nextOffset: number,
  indexIntervalBytes: number,
  pool: FilePool,
): Promise<number> {
  const segmentEndOffset = segments.baseOffsets().find((each, i) => i > 0 && each >= offset) ?? nextOffset
  // From the newest to the oldest, each removal durable before the next.
  while (segments.count > 1 && segments.active.baseOffset >= offset) {
    const { active } = segments
    segments.removeActive()
    await active.remove()
    await pool.disk.syncFolder(folder)
  }
  const { active } = segments
  const kept = await active.restore(offset, indexIntervalBytes, segmentEndOffset)
  expectIntact(active, kept, offset)
  const { endPosition, nextOffset: logEndOffset } = kept
  // Their file may wait: a start reads the epochs behind the recovery point from the batches.
  epochs.truncateFromEnd(logEndOffset)
  await active.withFile(async (file) => {
    await file.truncate(endPosition)
    await datasync(file)
  })
  active.cut(endPosition)
  active.durableBytes = endPosition
  active.file.unpin()
  await active.transactionIndex?.truncateTo(logEndOffset)
  try {
    await active.persistIndexes()
  } catch (error) {
    // Nothing trusts the files before a checkpoint has written them.
    if (!isNoSpace(error)) throw error
  }
  const { isEmpty } = producers
  // Deleted records tell of producers for as long as they are there.
  await producers.truncateAndReload(segments.first.baseOffset, logEndOffset)
  // What is left was written by none either: without a snapshot the replay would read the whole log to find that out.
  if (isEmpty && producers.producerIdCount === 0) producers.advanceTo(logEndOffset)
  await replayProducers(producers, segments, logEndOffset, indexIntervalBytes)
  return logEndOffset
}

/**
 * Removes everything and begins a segment at `offset`, or at the end of `history`. The segment comes last: without it, a start
 * discards the history and finds an empty log (B6).
 */
export async function startLogAnewAt(
  { folder, segments, producers, epochs }: LogParts,
  offset: number,
  nowMs: number,
  pool: FilePool,
  history?: RemoteHistory,
  orphanedFiles: readonly string[] = [],
): Promise<void> {
  const baseOffset = history?.endOffset ?? offset
  while (segments.count > 1) {
    const { active } = segments
    segments.removeActive()
    await active.remove()
    await pool.disk.syncFolder(folder)
  }
  await segments.first.remove()
  for (const name of orphanedFiles) await pool.disk.remove(`${folder}/${name}`)
  await pool.disk.syncFolder(folder)
  await producers.truncateFullyAndStartAt(baseOffset, history?.producerSnapshot)
  epochs.clear()
  for (const { epoch, startOffset } of history?.epochs ?? []) epochs.assign(epoch, startOffset)
  await epochs.flush()
  segments.replaceAll(await beginSegmentFile(folder, baseOffset, nowMs, pool))
}

/** A new segment whose file is there, durably. */
export async function beginSegmentFile(
  folder: string,
  baseOffset: number,
  nowMs: number,
  pool: FilePool,
): Promise<LogSegment> {
  const segment = LogSegment.begin(pool, folder, baseOffset, nowMs)
  segment.file.adopt(await pool.disk.open(segment.path('.log'), 'create'))
  segment.isOnDisk = true
  await pool.disk.syncFolder(folder)
  return segment
}
