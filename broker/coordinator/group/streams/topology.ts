/** A streams application's topology as members send it: subtopologies, connected by repartition topics. */
import { isDeepStrictEqual } from 'node:util'
import type { StreamsGroupHeartbeatRequest } from '../../../protocol/messages/88-streams-group-heartbeat.ts'

export type Topology = NonNullable<StreamsGroupHeartbeatRequest['topology']>
export type Subtopology = Topology['subtopologies'][number]
export type TopicInfo = Subtopology['stateChangelogTopics'][number]

const MAX_LISTED_TOPICS = 3

/** The topics that a subtopology consumes. Task `n` reads partition `n` of each that has one. */
export function inputTopics({ sourceTopics, repartitionSourceTopics }: Subtopology): string[] {
  return [...sourceTopics, ...repartitionSourceTopics.map(({ name }) => name)]
}

/** The topics that are created for a subtopology. */
export function internalTopics({ repartitionSourceTopics, stateChangelogTopics }: Subtopology): TopicInfo[] {
  return [...repartitionSourceTopics, ...stateChangelogTopics]
}

/** Every topic that the topology names. */
export function topologyTopics({ subtopologies }: Topology): Set<string> {
  return new Set(
    subtopologies.flatMap((subtopology) => [
      ...subtopology.sourceTopics,
      ...subtopology.repartitionSinkTopics,
      ...internalTopics(subtopology).map(({ name }) => name),
    ]),
  )
}

/** Ignores the order of subtopologies. */
export function isSameTopology(a: Topology, b: Topology): boolean {
  const byId = ({ subtopologies }: Topology) => new Map(subtopologies.map((each) => [each.subtopologyId, each]))
  return a.epoch === b.epoch && isDeepStrictEqual(byId(a), byId(b))
}

/** A list of bounded length, for a message. */
export function listTopics(names: readonly string[]): string {
  const listed = names.slice(0, MAX_LISTED_TOPICS).join(', ')
  return names.length > MAX_LISTED_TOPICS
    ? `${listed} and ${names.length - MAX_LISTED_TOPICS} additional topics`
    : listed
}

/**
 * The partition counts of repartition topics before copartitioning: the stated one, or else the widest known input of the
 * first writer that has one. Topics that no source feeds, as in a closed cycle, are absent.
 */
export function repartitionCounts(
  { subtopologies }: Topology,
  sourceCount: (name: string) => number,
): Map<string, number> {
  let pending = subtopologies.map((subtopology) => ({
    subtopology,
    width: Math.max(0, ...subtopology.sourceTopics.map(sourceCount)),
  }))
  const reads = pending.flatMap((reader) =>
    reader.subtopology.repartitionSourceTopics.map((topic) => ({ reader, topic })),
  )
  const readsByTopic = Map.groupBy(reads, ({ topic }) => topic.name)
  const counts = new Map<string, number>()
  const decide = (name: string, count: number): void => {
    if (count === 0 || counts.has(name)) return
    counts.set(name, count)
    for (const { reader } of readsByTopic.get(name) ?? []) reader.width = Math.max(reader.width, count)
  }
  for (const { topic } of reads) decide(topic.name, topic.partitions)
  while (pending.some(({ width }) => width > 0)) {
    const waiting = []
    for (const writer of pending) {
      if (writer.width === 0) waiting.push(writer)
      else for (const name of writer.subtopology.repartitionSinkTopics) decide(name, writer.width)
    }
    pending = waiting
  }
  return counts
}
