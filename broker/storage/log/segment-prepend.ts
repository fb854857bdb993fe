/** Puts a segment in front of a log that begins below its first one (docs/design/tiered-storage.md, B10). */
import { asError } from '../../../common/as-error.ts'
import type { CleanedSegment } from '../segment/cleaned-segment.ts'
import { decideSwap, finishSwap, prepareSwap } from '../segment/segment-swap.ts'
import type { LogCore } from './log-core.ts'

/** Runs as a maintenance task of the log. It is a swap that replaces nothing, so a crash leaves all of the segment or none. */
export async function prependSegment(log: LogCore, cleaned: CleanedSegment, endOffset: number): Promise<void> {
  const { folder, segments } = log.parts
  const { disk } = log.dependencies.pool
  const { segment } = cleaned
  const isNext = segments.first.baseOffset === endOffset && log.logStartOffset < endOffset
  if (!isNext || log.state === 'closed' || log.writer.failure !== undefined) return
  // The journal may still have records of an earlier segment with this name.
  await log.writer.revokeJournaled(segment.baseOffset)
  await prepareSwap(disk, folder, segment.baseOffset)
  try {
    await decideSwap(disk, folder, segment.baseOffset)
    cleaned.takeOver()
    await finishSwap(disk, folder, segment.baseOffset, [])
  } catch (error) {
    log.writer.fail(asError(error))
    throw error
  }
  segments.prepend(segment)
  segment.file.unpin()
  log.sizeBytes = segments.sizeBytes
  log.reads.noteIndexUse(segment)
}
