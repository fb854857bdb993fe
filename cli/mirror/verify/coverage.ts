/** Whether a comparison covers all that the source had committed when it began. */
import type { MirrorView } from '../../../broker/web/api/mirrors.ts'
import { sleep } from '../../../common/timers.ts'
import { isSelected } from '../../../crds/rules/mirror-selection.ts'
import { POLL_INTERVAL_MS, type PollContext } from '../../shared/polling.ts'
import type { Log, PartitionResult } from './compare-partition.ts'

/** The source's topics that the Mirror selects, and has not found yet. Undefined if its selection is unknown. */
export function undiscoveredTopics(
  { selection, topics }: Pick<MirrorView, 'selection'> & { readonly topics: readonly { readonly name: string }[] },
  sourceNames: readonly string[],
): string[] | undefined {
  const known = new Set(topics.map(({ name }) => name))
  return selection && sourceNames.filter((name) => !known.has(name) && isSelected(selection, name)).sort()
}

/** Resolves with the number of offsets that the copy still lacks after `timeoutMs`. */
export async function awaitCopy(
  { clock, timers }: Omit<PollContext, 'print'>,
  sources: readonly Pick<Log, 'end'>[],
  copies: readonly Pick<Log, 'end' | 'refresh'>[],
  timeoutMs: number,
): Promise<number> {
  const deadlineMs = clock.monotonicMs() + timeoutMs
  let lacking = 0
  for (const [partition, copy] of copies.entries()) {
    const end = sources[partition]?.end ?? 0
    while (copy.end < end && clock.monotonicMs() < deadlineMs) {
      await copy.refresh()
      if (copy.end < end) await sleep(timers, POLL_INTERVAL_MS)
    }
    lacking += Math.max(0, end - copy.end)
  }
  return lacking
}

/** Why a topic without a difference is still not known to be equal. */
export function coverageProblem(
  partitions: readonly Pick<PartitionResult, 'unchecked' | 'pendingOffsets'>[],
  { lacking, isFollowing, isSample }: { lacking: number; isFollowing: boolean; isSample: boolean },
): string | undefined {
  if (lacking > 0) return `the copy has not caught up, so ${lacking} offsets were not compared`
  if (!isFollowing && partitions.some(({ pendingOffsets }) => pendingOffsets > 0))
    return 'the copy has ended, and the source has records behind an open transaction'
  if (!isSample && partitions.some(({ unchecked }) => unchecked > 0))
    return 'too many keys are on one side only to check them; repeat this once both clusters have compacted'
  return undefined
}
