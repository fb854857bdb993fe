/**
 * Finds segment files that are gone from the start or the middle of a log (docs/design/storage.md, J10). The evidence stays on disk
 * until the log is rebuilt or the loss is accepted, so each start finds the same, unless the files were put back.
 */
import type { EpochEntry } from '../log/leader-epoch-cache.ts'
import type { MissingRecords, OffsetRange } from '../log/log-parts.ts'
import { deletedBefore } from '../log/log-retention.ts'
import type { LogSegment } from '../segment/log-segment.ts'
import { orphanedIndexes } from '../segment/segment-swap.ts'

/** What lies between the durable log start and `endOffset`, where the log begins now. */
export function missingStart(
  names: ReadonlySet<string>,
  checkpointed: number | undefined,
  firstEpoch: EpochEntry | undefined,
  endOffset: number,
): OffsetRange | undefined {
  // A new log is in no checkpoint yet. Its epochs begin at most one offset before it.
  const known = checkpointed ?? (firstEpoch?.startOffset === 0 && endOffset > 1 ? 0 : endOffset)
  const startOffset = names.values().reduce((offset, name) => Math.max(offset, deletedBefore(name)), known)
  return startOffset < endOffset ? { startOffset, endOffset } : undefined
}

/** Gaps within `durable` that still have index files. A gap alone proves nothing: compaction, mirrors and promotions leave them. */
export async function missingMiddle(
  names: ReadonlySet<string>,
  segments: readonly LogSegment[],
  durable: OffsetRange,
  indexIntervalBytes: number,
): Promise<MissingRecords[]> {
  const gaps: MissingRecords[] = []
  for (const [startOffset, indexFiles] of orphanedIndexes(names)) {
    const next = segments.findIndex(({ baseOffset }) => baseOffset > startOffset)
    const previous = segments[next - 1]
    const endOffset = segments[next]?.baseOffset ?? 0
    if (previous === undefined || endOffset <= durable.startOffset || endOffset > durable.endOffset) continue
    const { nextOffset } = await previous.restore(endOffset, indexIntervalBytes)
    previous.seal()
    if (nextOffset <= startOffset) gaps.push({ startOffset, endOffset, indexFiles })
  }
  return gaps
}

/** One range around all that is missing. */
export function allMissing(
  start: OffsetRange | undefined,
  gaps: readonly MissingRecords[],
): MissingRecords | undefined {
  const first = start ?? gaps[0]
  if (first === undefined) return undefined
  const { endOffset } = gaps.at(-1) ?? first
  return { startOffset: first.startOffset, endOffset, indexFiles: gaps.flatMap(({ indexFiles }) => indexFiles) }
}
