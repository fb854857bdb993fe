/** The cluster's topics as group members see them, from the metadata cache. */
import { createHash } from 'node:crypto'
import type { MetadataCache } from '../../metadata/metadata-cache.ts'
import { compareText } from './assignor/partition-assignor.ts'
import type { TopicDescription, TopicDirectory } from './group-shard-context.ts'

/** A superseded topic counts as absent, so that the offsets of its successor are kept. */
export function topicDirectory(
  metadata: MetadataCache,
  isSuperseded: (topicName: string, topicId: string) => boolean,
): TopicDirectory {
  return {
    topic(name) {
      const topic = metadata.listedTopic(name)
      if (topic === undefined || isSuperseded(name, topic.topicId)) return undefined
      return { topicId: topic.topicId, partitionCount: topic.partitions.size }
    },
    topicNameById: (topicId) => metadata.topicNameById(topicId),
    topicNames: () => metadata.topicNames(),
    wasDeleted: (topicId) => metadata.wasDeleted(topicId),
  }
}

/**
 * A number for all that a target depends on of the subscribed topics (KIP-1101): another one means another target may be
 * due. Racks are not among it, since no assignor looks at them. 48 bits, so that it is exact as a number; 0 for no topic.
 */
export function metadataHash(topics: readonly NamedTopic[]): number {
  const hash = createHash('sha1')
  for (const { topicId, partitionCount, topicName } of topics)
    hash.update(`${topicId} ${partitionCount} ${topicName}\n`)
  return topics.length === 0 ? 0 : hash.digest().readUIntBE(0, 6)
}

export interface NamedTopic extends TopicDescription {
  readonly topicName: string
}

/** Sorted by name. */
export function existingTopics(topics: TopicDirectory, names: ReadonlySet<string>): NamedTopic[] {
  return [...names].sort(compareText).flatMap((topicName) => {
    const topic = topics.topic(topicName)
    return topic === undefined ? [] : [{ ...topic, topicName }]
  })
}
