/** Finds records that the source has beyond the end of a promoted copy (M11). */
import type { MirrorProblem } from '../../../crds/types/mirror.ts'
import { partitionKey } from '../../../crds/types/partition-slice.ts'
import type { MetadataCache } from '../../metadata/metadata-cache.ts'
import { SourceError } from '../../peers/source-error.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import { LATEST, listOffsets } from '../list-offsets.ts'
import { refusal } from '../refusal.ts'
import type { SourceCluster } from '../source-cluster.ts'
import type { SourceTopic } from '../source-metadata.ts'

/** By topic name: `SourceAdvanced`, or why that could not be checked. */
export async function findSourceAdvances(
  source: Pick<SourceCluster, 'send'>,
  metadata: MetadataCache,
  promoted: ReadonlyMap<string, SourceTopic>,
): Promise<Map<string, MirrorProblem>> {
  const partitions = [...promoted].flatMap(([name, topic]) =>
    topic.partitions.flatMap(({ partitionIndex, leaderId }) => {
      const { mirror } = metadata.partition(name, partitionIndex) ?? {}
      // Nothing was copied of a partition that the source added later.
      const endOffset = mirror === undefined ? 0 : mirror.endOffset
      return endOffset === undefined || leaderId < 0 ? [] : { name, partitionIndex, leaderId, endOffset }
    }),
  )
  const problems = new Map<string, MirrorProblem>()
  const advances = new Map<string, number>()
  const requests = [...Map.groupBy(partitions, ({ leaderId }) => leaderId)].map(async ([leaderId, led]) => {
    try {
      const listed = await listOffsets(source, leaderId, LATEST, led)
      for (const { name, partitionIndex, endOffset } of led) {
        const key = partitionKey(name, partitionIndex)
        const { errorCode = ErrorCode.NONE, offset = -1 } = listed.get(key) ?? {}
        if (errorCode !== ErrorCode.NONE) problems.set(name, refusal(errorCode, key).problem)
        else if (offset > endOffset) advances.set(name, (advances.get(name) ?? 0) + offset - endOffset)
      }
    } catch (error) {
      if (!(error instanceof SourceError)) throw error
      for (const { name } of led) problems.set(name, error.problem)
    }
  })
  await Promise.all(requests)
  for (const [name, count] of advances) {
    const message = `the source has ${count} offsets beyond the promotion, which are not copied: stop its producers, and send those records here yourself`
    problems.set(name, { reason: 'SourceAdvanced', message })
  }
  return problems
}
