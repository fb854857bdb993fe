/** Finds records that the source has beyond the end of a promoted copy (M11). */
import type { MirrorProblem } from '../../../crds/types/mirror.ts'
import type { MetadataCache } from '../../metadata/metadata-cache.ts'
import { SourceError } from '../../peers/source-error.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import { LIST_OFFSETS, refusal, type SourceCluster } from '../source-cluster.ts'
import type { SourceTopic } from './topic-selection.ts'

const LATEST = -1n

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
    const byName = Map.groupBy(led, ({ name }) => name)
    const ends = new Map(led.map(({ name, partitionIndex, endOffset }) => [`${name} ${partitionIndex}`, endOffset]))
    const topics = [...byName].map(([name, each]) => ({
      name,
      partitions: each.map(({ partitionIndex }) => ({ partitionIndex, timestamp: LATEST })),
    }))
    try {
      const response = await source.send(leaderId, LIST_OFFSETS, { replicaId: -1, topics })
      for (const { name, partitions: results } of response.topics) {
        for (const { partitionIndex, errorCode, offset } of results) {
          const endOffset = ends.get(`${name} ${partitionIndex}`)
          if (endOffset === undefined) continue
          if (errorCode !== ErrorCode.NONE)
            problems.set(name, refusal(errorCode, `partition ${partitionIndex}`).problem)
          else if (offset > endOffset) advances.set(name, (advances.get(name) ?? 0) + offset - endOffset)
        }
      }
    } catch (error) {
      if (!(error instanceof SourceError)) throw error
      for (const name of byName.keys()) problems.set(name, error.problem)
    }
  })
  await Promise.all(requests)
  for (const [name, count] of advances) {
    const message = `the source has ${count} offsets beyond the promotion, which are not copied: stop its producers`
    problems.set(name, { reason: 'SourceAdvanced', message })
  }
  return problems
}
