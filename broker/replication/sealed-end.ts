/** How the log of a replica that missed a Mirror's promotion differs from the sealed copy (docs/design/mirroring.md, M20). */
import type { PartitionEntry } from '../../crds/types/partition-slice.ts'
import type { UnifiedLog } from '../storage/log/unified-log.ts'

/** Whether the log has copied records past the sealed end. Whatever belongs there was written in `sealEpoch` or later. */
export function hasStaleTail({ mirror, unclean }: PartitionEntry, log: UnifiedLog): boolean {
  if (mirror?.endOffset === undefined || mirror.sealEpoch === undefined) return false
  // Only an unclean election gives up committed records (R19).
  if (log.highWatermark > mirror.endOffset && unclean === undefined) return false
  return log.nextOffset > mirror.endOffset && log.lastEpoch >= 0 && log.lastEpoch < mirror.sealEpoch
}

/** Whether the next record would get an offset of the copy or of its gap. */
export function isShortOfSealedEnd({ mirror }: PartitionEntry, log: UnifiedLog): boolean {
  return mirror?.endOffset !== undefined && log.nextOffset < mirror.endOffset + (mirror.offsetGap ?? 0)
}
