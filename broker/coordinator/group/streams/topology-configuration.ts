/** Derives a valid topology's tasks and internal topics from the cluster's partition counts (G2 to G4). Pure. */
import { distinctBy } from '../../../../common/duplicates.ts'
import { StreamsStatus } from '../../../protocol/messages/88-streams-group-heartbeat.ts'
import {
  inputTopics,
  internalTopics,
  listTopics,
  repartitionCounts,
  type Subtopology,
  type TopicInfo,
  type Topology,
} from './topology.ts'

/** Active tasks of one group. */
export const MAX_TASKS = 20_000

/** Its internal topics have their partition counts. */
export interface ConfiguredSubtopology extends Subtopology {
  readonly taskCount: number
  readonly isStateful: boolean
}

export interface ConfiguredTopology {
  /** Why no task can be assigned; undefined if the group is ready. */
  readonly status: { readonly statusCode: number; readonly statusDetail: string } | undefined
  /** By id. Undefined while source topics are missing or topics are incorrectly partitioned. */
  readonly subtopologies: ReadonlyMap<string, ConfiguredSubtopology> | undefined
  readonly topicsToCreate: readonly TopicInfo[]
}

/** `existingCount` must return undefined for a topic whose partitions are still being created (G4). */
export function configureTopology(
  topology: Topology,
  existingCount: (name: string) => number | undefined,
): ConfiguredTopology {
  const isMissing = (name: string): boolean => existingCount(name) === undefined
  const missing = [...new Set(topology.subtopologies.flatMap(({ sourceTopics }) => sourceTopics))].filter(isMissing)
  if (missing.length > 0)
    return unusable(StreamsStatus.MISSING_SOURCE_TOPICS, `Source topics ${listTopics(missing.sort())} are missing.`)

  const decided = repartitionCounts(topology, (name) => existingCount(name) ?? 0)
  const countOf = (name: string): number => existingCount(name) ?? decided.get(name) ?? 0
  const conflict = copartition(topology, countOf, decided)
  if (conflict !== undefined) return incorrectlyPartitioned(conflict)

  const subtopologies = withCounts(topology, countOf, decided)
  const taskCount = subtopologies.reduce((sum, each) => sum + each.taskCount, 0)
  if (taskCount > MAX_TASKS)
    return incorrectlyPartitioned(`The topology has ${taskCount} tasks; the limit is ${MAX_TASKS}.`)

  const internal = distinctBy(subtopologies.flatMap(internalTopics), ({ name }) => name)
  for (const { name, partitions } of internal) {
    const found = existingCount(name) ?? partitions
    if (found !== partitions)
      return incorrectlyPartitioned(
        `Internal topic ${name} has ${found} partitions, but the topology needs ${partitions}.`,
      )
  }
  const topicsToCreate = internal.filter(({ name }) => isMissing(name))
  const statusDetail = `Internal topics are missing: ${listTopics(topicsToCreate.map(({ name }) => name).sort())}`
  return {
    status:
      topicsToCreate.length === 0 ? undefined : { statusCode: StreamsStatus.MISSING_INTERNAL_TOPICS, statusDetail },
    subtopologies: new Map(subtopologies.map((each) => [each.subtopologyId, each])),
    topicsToCreate,
  }
}

/**
 * Gives the repartition topics without a stated count that of the other topics in their copartition group, or else the
 * largest among them. Returns the first conflict.
 */
function copartition(
  { subtopologies }: Topology,
  countOf: (name: string) => number,
  decided: Map<string, number>,
): string | undefined {
  for (const { copartitionGroups, sourceTopics, repartitionSourceTopics } of subtopologies) {
    for (const group of copartitionGroups) {
      const fixed = group.sourceTopics.flatMap((index) => sourceTopics[index] ?? [])
      const flexible: string[] = []
      for (const { name, partitions } of group.repartitionSourceTopics.flatMap(
        (index) => repartitionSourceTopics[index] ?? [],
      )) {
        if (partitions === 0) flexible.push(name)
        else fixed.push(name)
      }
      const [first] = fixed
      const count = first === undefined ? Math.max(...flexible.map(countOf)) : countOf(first)
      const other = fixed.find((name) => countOf(name) !== count)
      if (first !== undefined && other !== undefined)
        return `Topics ${first} and ${other} must be copartitioned, but have ${count} and ${countOf(other)} partitions.`
      for (const name of flexible) decided.set(name, count)
    }
  }
  return undefined
}

function withCounts(
  { subtopologies }: Topology,
  countOf: (name: string) => number,
  repartitions: ReadonlyMap<string, number>,
): ConfiguredSubtopology[] {
  const counted = subtopologies.map((each) => ({ ...each, taskCount: Math.max(...inputTopics(each).map(countOf)) }))
  const counts = new Map(repartitions)
  for (const { stateChangelogTopics, taskCount } of counted) {
    for (const { name } of stateChangelogTopics) counts.set(name, Math.max(counts.get(name) ?? 0, taskCount))
  }
  const withCount = (topic: TopicInfo): TopicInfo => ({ ...topic, partitions: counts.get(topic.name) ?? 0 })
  return counted.map((each) => ({
    ...each,
    isStateful: each.stateChangelogTopics.length > 0,
    repartitionSourceTopics: each.repartitionSourceTopics.map(withCount),
    stateChangelogTopics: each.stateChangelogTopics.map(withCount),
  }))
}

function incorrectlyPartitioned(statusDetail: string): ConfiguredTopology {
  return unusable(StreamsStatus.INCORRECTLY_PARTITIONED_TOPICS, statusDetail)
}

function unusable(statusCode: number, statusDetail: string): ConfiguredTopology {
  return { status: { statusCode, statusDetail }, subtopologies: undefined, topicsToCreate: [] }
}
