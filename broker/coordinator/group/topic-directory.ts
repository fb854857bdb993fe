/** The cluster's topics as group members see them, from the metadata cache. */
import type { MetadataCache } from '../../metadata/metadata-cache.ts'
import type { TopicDirectory } from './group-shard-context.ts'

/** A superseded topic counts as absent, so that the offsets of its successor are kept. */
export function topicDirectory(
  metadata: MetadataCache,
  isSuperseded: (topicName: string, topicId: string) => boolean,
): TopicDirectory {
  return {
    topic(name) {
      const topic = metadata.topic(name)
      if (topic === undefined || isSuperseded(name, topic.topicId)) return undefined
      return { topicId: topic.topicId, partitionCount: topic.partitions.size }
    },
    topicNameById: (topicId) => metadata.topicNameById(topicId),
    topicNames: () => metadata.topicNames(),
    wasDeleted: (topicId) => metadata.wasDeleted(topicId),
  }
}
