import { targetOf } from '../../crds/replica-moves.ts'
import { GROUP_METADATA_TOPIC, INTERNAL_LABEL, topicObjectName } from '../../crds/topic.ts'
import { StoreError, type ResourceStore } from '../../store/resource-store.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import type { TopicToCreate } from './topic-admin.ts'

/**
 * Creates the Topic of `__consumer_offsets` again if only its partitions are left: no user's manifest brings it back, and without
 * it the log is never compacted. Errors: StoreError.
 */
export async function restoreOffsetsTopic(
  store: ResourceStore,
  metadata: MetadataCache,
  { partitions, configs }: TopicToCreate,
): Promise<void> {
  const topicName = GROUP_METADATA_TOPIC
  const entries = [...(metadata.topic(topicName)?.partitions.values() ?? [])]
  // The partition count is immutable, so it must not be taken from a partly restored set of slices.
  if (metadata.topicResource(topicName) !== undefined || entries.length !== partitions) return
  const replicas = Math.max(...entries.map((entry) => targetOf(entry).length))
  try {
    await store.create({
      kind: 'Topic',
      metadata: { namespace: store.namespace, name: topicObjectName(topicName), labels: { [INTERNAL_LABEL]: 'true' } },
      spec: { topicName, partitions, replicas, config: configs },
    })
  } catch (error) {
    if (!(error instanceof StoreError) || error.reason !== 'AlreadyExists') throw error
  }
}
