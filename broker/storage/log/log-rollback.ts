/**
 * Truncates an open log: stops appends, lowers the checkpoints, has `log-truncation.ts` cut the files, and resets the offsets.
 * Runs as a maintenance task of the log.
 */
import { asError } from '../../../common/as-error.ts'
import { isNoSpace } from '../../../common/disk.ts'
import { DamagedSegmentError } from '../segment/segment-damage.ts'
import type { LogCore } from './log-core.ts'
import { batchBoundaryBefore, cutLogAt, startLogAnewAt } from './log-truncation.ts'
import type { RemoteHistory } from './remote-tier.ts'
import { markTiered } from './log-retention.ts'

export async function truncateTo(log: LogCore, offset: number): Promise<void> {
  if (offset >= log.nextOffset) return
  if (offset < log.parts.segments.first.baseOffset) {
    // Starting at `offset` would delete the tiered records below it (B4).
    await startAnewAt(log, Math.min(offset, log.logStartOffset))
    return
  }
  const { indexIntervalBytes } = log.config
  await whileTruncating(log, offset, {
    findEnd: () => batchBoundaryBefore(log.parts.segments, offset, indexIntervalBytes),
    cut: async () => {
      const { pool, host } = log.dependencies
      const logStartOffset = log.logStartOffset
      try {
        endAt(log, await cutLogAt(log.parts, offset, log.nextOffset, indexIntervalBytes, pool))
      } catch (error) {
        if (error instanceof DamagedSegmentError) await leaveToRecovery(log, error)
        throw error
      }
      // What is appended below it would count as deleted after a crash.
      if (log.logStartOffset < logStartOffset) await host.persistLogStartOffsets()
    },
  })
}

/** A member of the ISR must not silently drop more than it was asked to. The next start cuts the log at the damage, and reports that. */
async function leaveToRecovery(log: LogCore, error: DamagedSegmentError): Promise<void> {
  log.reads.reportDamage(error)
  await log.dependencies.host.logLost(log.topicPartition)
  log.checkpointer.lowerTo(error.segment.baseOffset)
  await log.dependencies.host.persistRecoveryPoints()
}

/**
 * Runs a truncation down to `offset` with appends refused and nothing in flight. `findEnd` tells where the log will end, `cut`
 * changes files: a failure takes the log offline, but for a full disk before that, when the log is as it was.
 */
async function whileTruncating(
  log: LogCore,
  offset: number,
  { findEnd, cut }: { findEnd: () => Promise<number>; cut: () => Promise<void> },
): Promise<void> {
  if (log.state === 'closed') throw new Error(`the log of ${log.topicPartition} is closed`)
  log.state = 'truncating'
  log.cutCount++
  log.reads.truncationBegins()
  let isWhole = true
  try {
    await log.writer.revokeJournaled()
    await log.writer.hold()
    await log.checkpointer.whenSnapshotsAreWritten()
    await lowerCheckpointsTo(log, await findEnd())
    isWhole = false
    log.reads.truncateTo(offset)
    await cut()
    log.writer.reset(log.nextOffset)
    log.sizeBytes = log.parts.segments.sizeBytes
  } catch (error) {
    if (!isWhole || !isNoSpace(error)) log.writer.fail(asError(error))
    throw error
  } finally {
    log.reads.truncationEnds()
    log.writer.resume()
    log.state = 'open'
  }
}

/**
 * Before anything changes: a crash from now on checks what is past `offset`, and takes neither what is cut for lost nor what
 * comes in its place for compacted. On the disk none of the three is ever higher than here.
 */
async function lowerCheckpointsTo(log: LogCore, offset: number): Promise<void> {
  const { host } = log.dependencies
  const { recoveryPoint } = log.checkpointer
  const highWatermark = log.highWatermark
  const cleanerCheckpoint = log.cleanerCheckpoint
  try {
    if (recoveryPoint > offset) {
      log.checkpointer.lowerTo(offset)
      await host.persistRecoveryPoints()
    }
    if (highWatermark > offset) {
      log.highWatermark = offset
      await host.persistHighWatermarks()
    }
    if (cleanerCheckpoint !== undefined && cleanerCheckpoint > offset) {
      log.cleanerCheckpoint = offset
      await host.persistCleanerCheckpoints()
    }
  } catch (error) {
    log.checkpointer.startAt(recoveryPoint)
    log.highWatermark = highWatermark
    log.cleanerCheckpoint = cleanerCheckpoint
    throw error
  }
}

export async function startAnewAt(log: LogCore, offset: number, remote?: RemoteHistory): Promise<void> {
  const { pool, clock, host } = log.dependencies
  const history = remote !== undefined && remote.endOffset > offset ? remote : undefined
  const endOffset = history?.endOffset ?? offset
  const before = log.logStartOffset
  let isBegun = false
  const cut = async (): Promise<void> => {
    isBegun = true
    await startLogAnewAt(log.parts, offset, clock.wallMs(), pool, history, log.missing?.indexFiles)
    log.missing = undefined
    endAt(log, endOffset)
    log.logStartOffset = offset
    log.highWatermark = endOffset
    log.checkpointer.startAt(endOffset)
    await host.persistLogStartOffsets()
    await host.persistRecoveryPoints()
  }
  const findEnd = async (): Promise<number> => {
    // A log that a crash leaves without its segments begins there too: behind it, this replica has had all that was committed.
    log.logStartOffset = Math.max(before, offset)
    // Where there is no room for it now, there is none in the end either. An empty log has no checkpoint to lower.
    await host.persistLogStartOffsets()
    if (history !== undefined) await markTiered(log)
    return offset
  }
  try {
    await whileTruncating(log, 0, { findEnd, cut })
  } catch (error) {
    // eslint-disable-next-line @typescript-eslint/no-unnecessary-condition -- set by the callback
    if (!isBegun) log.logStartOffset = before
    throw error
  }
}

function endAt(log: LogCore, offset: number): void {
  log.nextOffset = offset
  if (log.cleanerCheckpoint !== undefined) log.cleanerCheckpoint = Math.min(log.cleanerCheckpoint, offset)
  log.highWatermark = Math.min(log.highWatermark, offset)
  log.parts.producers.onHighWatermarkUpdated(log.highWatermark)
  log.checkpointer.lowerTo(offset)
  log.logStartOffset = Math.min(log.logStartOffset, offset)
}
