/** Which segments of a log retention deletes, and how. */
import { asError } from '../../../common/as-error.ts'
import { isNoSpace } from '../../../common/disk.ts'
import { findLastDeleted } from './last-deleted.ts'
import { roll } from './log-append.ts'
import { DamagedSegmentError } from '../segment/segment-damage.ts'
import { confirmMaxTimestamp } from './segment-age.ts'
import type { LogCore } from './log-core.ts'
import type { LogParts } from './log-parts.ts'
import { segmentFileName, type LogSegment } from '../segment/log-segment.ts'
import { replayProducers } from '../producer/replay-producers.ts'
import { TIERED_MARK } from './remote-tier.ts'

/** Of a file whose name stands in for the log start checkpoint on a full disk. Earlier releases remove it at a start. */
const START_MARK_SUFFIX = '.start.deleted'

/** The offset below which this file says that retention has deleted the records; 0 for any other file. */
export function deletedBefore(name: string): number {
  return /^\d{20}/.test(name) && name.endsWith(START_MARK_SUFFIX) ? Number(name.slice(0, 20)) : 0
}

/** The bounds on what stays on the volume; -1: none. */
interface Retention {
  readonly ms: number
  readonly bytes: number
  /** Set where segments leave only the volume and their records stay in the log: no segment goes that ends above it. */
  readonly tieredEndOffset: number | undefined
}

/** The bound that a segment or an object is beyond; `start` if its records are deleted already. */
export type RetentionCause = 'ms' | 'bytes' | 'start'

/** Such as "retention.ms=60000". */
export function retentionReason(
  causes: Iterable<RetentionCause>,
  bounds: Pick<Retention, 'ms' | 'bytes'>,
  prefix = 'retention',
): string {
  return [...new Set(causes)]
    .flatMap((cause) => (cause === 'start' ? [] : `${prefix}.${cause}=${bounds[cause]}`))
    .join(' and ')
}

/** Deletes the records below `offset` for readers, and logs that. The caller makes the new start durable. */
export function advanceLogStart(log: LogCore, offset: number, reason: string): void {
  if (offset <= log.logStartOffset) return
  const fields = { partition: log.topicPartition, firstOffset: log.logStartOffset, lastOffset: offset - 1, reason }
  log.dependencies.logger.info(fields, 'deleting records')
  log.logStartOffset = offset
  const segment = log.parts.segments.floor(offset)
  if (segment !== undefined) log.dependencies.damage.forgetBefore(segment, offset)
  if (offset >= (log.missing?.endOffset ?? Infinity)) log.missing = undefined
}

/** Takes effect at once, and is durable when it resolves. */
export async function acceptMissing(log: LogCore, mayBeRemote: boolean): Promise<void> {
  const { missing, parts, topicPartition } = log
  if (missing === undefined) return
  const { pool, host, logger } = log.dependencies
  const { startOffset, endOffset, indexFiles } = missing
  log.missing = undefined
  // It may be only the `TIERED_MARK` that is gone, and a higher start would delete the objects.
  if (mayBeRemote) log.logStartOffset = Math.min(log.logStartOffset, startOffset)
  logger.warn({ topicPartition, startOffset, endOffset }, 'continuing without the missing segments')
  for (const name of indexFiles) await pool.disk.remove(`${parts.folder}/${name}`)
  await pool.disk.syncFolder(parts.folder)
  await host.persistLogStartOffsets()
}

/** Runs as a maintenance task of the log. Returns how many segments were removed. */
export async function deleteOldSegments(log: LogCore): Promise<number> {
  if (log.state === 'closed') return 0
  const { segments, producers } = log.parts
  const nowMs = log.dependencies.clock.wallMs()
  producers.removeExpiredProducers()
  // Early, because there may be no room for it once it is needed.
  if (log.remote !== undefined) {
    await markTiered(log).catch((error: unknown) => {
      // Segments below the log start can still go, and make room.
      if (!isNoSpace(error)) throw error
    })
  }
  await loadTimestampsForRetention(log, retentionOf(log).ms, nowMs)
  const retention = retentionOf(log)
  const isTiered = retention.tieredEndOffset !== undefined
  // The roll has the segment uploaded, which its deletion waits for.
  const awaitsUpload = isTiered && retention.ms >= 0 && ageMs(segments.active, nowMs) > retention.ms
  if (awaitsUpload || log.rolls.isOldEnough(segments.active, nowMs)) roll(log)
  const causes = deletableSegments(segments.all(), log, retention, nowMs)
  let count = causes.length
  if (count === 0) return 0
  // The active segment goes only after a new one, whose name keeps the log end offset, is there durably.
  if (count === segments.count) roll(log)
  if (isTiered) count = await countToSnapshot(log, count)
  if (count === 0) return 0
  await log.writer.flushTo(log.nextOffset)
  await log.writer.whenCreated(segments.active)
  await log.dependencies.pool.disk.syncFolder(log.parts.folder)
  const keepsRecords = isTiered && (segments.all()[count]?.baseOffset ?? Infinity) > log.logStartOffset
  // The leader may have been told meanwhile that this replica has them (B10).
  if (keepsRecords && log.config.tiering !== 'uploading') return 0
  const reason = retentionReason(causes.slice(0, count), retention, isTiered ? 'local.retention' : 'retention')
  await (keepsRecords ? removeLocalCopies(log, count, reason) : removeFirstSegments(log, count, reason))
  await forgetRemoved(log.parts, log.logStartOffset)
  return count
}

/**
 * At most `count`, such that a snapshot stands where the rest begins: a truncation rebuilds the producer state from there. A roll
 * before the first producer id takes none, and a crash or a full disk may have prevented it.
 */
async function countToSnapshot(
  { parts, checkpointer, logStartOffset, config, reads }: LogCore,
  count: number,
): Promise<number> {
  const { producers, segments } = parts
  await checkpointer.whenSnapshotsAreWritten()
  const snapshots = new Set(producers.snapshotOffsets())
  if (snapshots.size === 0 && producers.isEmpty) return count
  const starts = segments.baseOffsets().slice(1, count + 1)
  const covered = starts.findLastIndex((offset) => offset <= logStartOffset || snapshots.has(offset)) + 1
  const offset = starts.at(-1)
  if (covered > 0 || offset === undefined) return covered
  try {
    await producers.rebuildSnapshot(segments.first.baseOffset, offset, (state) =>
      replayProducers(state, segments, offset, config.indexIntervalBytes),
    )
    return starts.length
  } catch (error) {
    if (error instanceof DamagedSegmentError) reads.reportDamage(error)
    else if (!isNoSpace(error)) throw error
    return 0
  }
}

export async function markTiered(log: LogCore): Promise<void> {
  if (log.isMarkedTiered) return
  await log.dependencies.pool.disk.replaceFile(`${log.parts.folder}/${TIERED_MARK}`, '')
  log.isMarkedTiered = true
}

/** Needs no room. A start then takes the first segment for the log start. */
async function unmarkTiered(log: LogCore): Promise<void> {
  const { disk } = log.dependencies.pool
  log.isMarkedTiered = false
  await disk.remove(`${log.parts.folder}/${TIERED_MARK}`)
  await disk.syncFolder(log.parts.folder)
}

/** While a log uploads, its leader applies total retention to the objects (B7), and each replica local retention (B4). */
function retentionOf({ config, remote, isMarkedTiered, checkpointer, logStartOffset, parts }: LogCore): Retention {
  if (remote === undefined || config.tiering !== 'uploading') {
    if (!config.cleanupPolicy.delete) return { ms: -1, bytes: -1, tieredEndOffset: undefined }
    // A segment takes the remote records before it along, and those may have later timestamps.
    const hasRemotePart = logStartOffset < parts.segments.first.baseOffset
    return { ms: hasRemotePart ? -1 : config.retentionMs, bytes: config.retentionBytes, tieredEndOffset: undefined }
  }
  const tieredEndOffset = isMarkedTiered ? Math.min(remote.safeEndOffset, checkpointer.recoveryPoint) : -1
  return { ms: config.localRetentionMs, bytes: config.localRetentionBytes, tieredEndOffset }
}

/**
 * A cause for each of the oldest segments that go: those wholly below the log start offset, and with `cleanup.policy=delete` those
 * that are too old or above `retention.bytes`. Never one that reaches the high watermark. They may include the active
 * segment, if it has records.
 *
 * A segment is as old as its largest timestamp says. Only where that lies in the future its last write counts: a client that
 * writes such timestamps must not pin data for ever. And a clock that was behind at the write must not make data old.
 */
function deletableSegments(
  segments: readonly LogSegment[],
  log: LogCore,
  retention: Retention,
  nowMs: number,
): RetentionCause[] {
  let excessBytes = -Infinity
  if (retention.bytes >= 0) {
    excessBytes = -retention.bytes
    for (const segment of segments) excessBytes += segment.sizeBytes
  }
  const causes: RetentionCause[] = []
  for (const [i, segment] of segments.entries()) {
    const isActive = i === segments.length - 1
    const endOffset = segments[i + 1]?.baseOffset ?? log.nextOffset
    if (endOffset > log.highWatermark || (isActive && segment.sizeBytes === 0)) break
    const isBelowStart = !isActive && endOffset <= log.logStartOffset
    if (!isBelowStart && endOffset > (retention.tieredEndOffset ?? Infinity)) break
    const isTooOld = retention.ms >= 0 && ageMs(segment, nowMs) > retention.ms
    const isExcess = !isActive && excessBytes >= segment.sizeBytes
    if (!isBelowStart && !isTooOld && !isExcess) break
    excessBytes -= segment.sizeBytes
    causes.push(isBelowStart ? 'start' : isTooOld ? 'ms' : 'bytes')
  }
  return causes
}

export function ageMs(segment: Pick<LogSegment, 'maxTimestamp' | 'lastModifiedMs'>, nowMs: number): number {
  const { maxTimestamp, lastModifiedMs } = segment
  const isTime = maxTimestamp !== undefined && maxTimestamp >= 0 && maxTimestamp <= nowMs
  return nowMs - (isTime ? maxTimestamp : lastModifiedMs)
}

async function removeLocalCopies(log: LogCore, count: number, reason: string): Promise<void> {
  const { segments } = log.parts
  const firstOffset = segments.first.baseOffset
  await removeSegments(log, count, true)
  const fields = { partition: log.topicPartition, firstOffset, lastOffset: segments.first.baseOffset - 1, reason }
  log.dependencies.logger.info(fields, 'removed local segments; their records remain in tiered storage')
}

async function removeFirstSegments(log: LogCore, count: number, reason: string): Promise<void> {
  const { segments } = log.parts
  const endOffset = segments.all()[count]?.baseOffset ?? 0
  if (log.remote !== undefined && endOffset > log.remote.endOffset)
    log.lastDeleted = await findLastDeleted(log, endOffset)
  advanceLogStart(log, endOffset, reason)
  const { host, pool } = log.dependencies
  try {
    await host.persistLogStartOffsets()
  } catch (error) {
    if (!isNoSpace(error)) throw error
    const mark = await markStart(log, endOffset)
    // These files are what makes room. The oldest goes first, durably: what a crash leaves shows where the log starts.
    if (log.isMarkedTiered) await unmarkTiered(log)
    await removeSegments(log, count, true)
    await host.persistLogStartOffsets()
    await pool.disk.remove(mark)
    return
  }
  await removeSegments(log, count, false)
}

/** Tells a start that the segments below `offset` are not missing (J10). Returns the path of the mark. */
async function markStart({ parts, dependencies }: LogCore, offset: number): Promise<string> {
  const { disk } = dependencies.pool
  const mark = `${parts.folder}/${segmentFileName(offset, START_MARK_SUFFIX)}`
  const spare = parts.segments.first.path('.timeindex')
  try {
    // Some full file systems refuse even an empty file.
    await ((await disk.stat(spare)) === undefined ? disk.replaceFile(mark, '') : disk.rename(spare, mark))
    await disk.syncFolder(parts.folder)
  } catch (error) {
    // A crash then costs a needless rebuild of this replica.
    if (!isNoSpace(error)) throw error
  }
  return mark
}

/**
 * `syncsEach`: no durable log start tells a restart that a segment is a leftover. A file that stays takes the log offline, since
 * the removal of later ones would leave a hole after it.
 */
async function removeSegments(log: LogCore, count: number, syncsEach: boolean): Promise<void> {
  const { segments, folder } = log.parts
  const { pool } = log.dependencies
  const removed = segments.removeFirst(count)
  log.sizeBytes = segments.sizeBytes
  try {
    for (const segment of removed) {
      await segment.remove()
      if (syncsEach || segment === removed.at(-1)) await pool.disk.syncFolder(folder)
    }
  } catch (error) {
    log.writer.fail(asError(error))
    throw error
  }
}

/** Retention by time needs the largest timestamp of the oldest segments: as far as a look at them goes. */
async function loadTimestampsForRetention(log: LogCore, retentionMs: number, nowMs: number): Promise<void> {
  if (retentionMs < 0) return
  const oldest = nowMs - retentionMs
  for (const segment of [...log.parts.segments.all()]) {
    if (segment.maxTimestamp === undefined) {
      await segment.loadIndexes(log.config.indexIntervalBytes)
      log.reads.noteIndexUse(segment)
    }
    const isOldByTimestampOnly = ageMs(segment, nowMs) > retentionMs && segment.lastModifiedMs >= oldest
    if (isOldByTimestampOnly && !segment.isMaxTimestampConfirmed) await confirmMaxTimestamp(log, segment)
    if (Math.min(segment.maxTimestamp ?? Infinity, segment.lastModifiedMs) >= oldest) break
  }
}

async function forgetRemoved({ segments, producers, epochs }: LogParts, logStartOffset: number): Promise<void> {
  producers.onLogStartOffsetIncremented(logStartOffset)
  // One below the log start offset, in the segment that holds it, may be all that a start can begin with.
  await producers.deleteSnapshotsBefore(segments.first.baseOffset)
  if (epochs.followLogStart(logStartOffset)) await epochs.flush()
}
