/** Builds the next metadata snapshot from the metadata cache and the previous snapshot (docs/design/recovery.md, V1 and V2). */
import type { ClusterState } from '../../crds/cluster-state.ts'
import type { BrokerConfig } from '../../crds/config/resolve.ts'
import { recordedDeletions } from '../../crds/deletions.ts'
import { ELECT_ANNOTATION, REASSIGN_ANNOTATION } from '../../crds/topic-commands.ts'
import type { Topic } from '../../crds/topic.ts'
import {
  savedPartition,
  type MetadataSnapshot,
  type SavedTopic,
  type TopicManifest,
} from '../../crds/volume-contents.ts'
import type { MetadataCache, TopicImage } from '../metadata/metadata-cache.ts'

const RETENTION_CONFIGS = ['cleanup.policy', 'retention.ms', 'retention.bytes']
/** A recovery must not run a command a second time. */
const COMMAND_ANNOTATIONS = new Set([ELECT_ANNOTATION, REASSIGN_ANNOTATION])
const MAX_DELETED_TOPIC_IDS = 10_000

export interface SnapshotSources {
  readonly metadata: MetadataCache
  readonly state: ClusterState
  readonly config: BrokerConfig
  readonly previous: MetadataSnapshot | undefined
  /** Deletions seen since the previous snapshot. */
  readonly deletedTopicIds: Iterable<string>
  readonly nowMs: number
}

export function takeSnapshot(sources: SnapshotSources): MetadataSnapshot {
  const { metadata, state, previous } = sources
  const deleted = new Set([...(previous?.deletedTopicIds ?? []), ...sources.deletedTopicIds])
  // A restore can bring a deleted topic id back. Its deletion must not hide the records written since.
  const recorded = recordedDeletions(state)
  for (const { topicId } of metadata.topics()) if (!recorded.has(topicId)) deleted.delete(topicId)
  // A topic whose entries have merely vanished stays: that is the loss to recover from.
  const topics = new Map(previous?.topics.map((topic) => [topic.name, topic]))
  for (const image of metadata.topics()) topics.set(image.name, savedTopic(image, topics.get(image.name), metadata))
  const sliceNames = [...metadata.keys()].flatMap((key) => metadata.sliceOf(key) ?? [])
  const defaults = sources.config.topic({})
  return {
    savedAtMs: Math.max(sources.nowMs, previous?.savedAtMs ?? 0),
    stateUid: state.metadata.uid,
    brokerCount: state.spec.brokers,
    highestBrokerEpoch: Math.max(
      previous?.highestBrokerEpoch ?? 0,
      ...metadata.brokers().map((each) => each.brokerEpoch),
    ),
    nextProducerId: Math.max(previous?.nextProducerId ?? 0, state.spec.nextProducerId),
    config: state.spec.config,
    retentionDefaults: Object.fromEntries(RETENTION_CONFIGS.map((name) => [name, defaults.text(name)])),
    brokers: metadata.brokers().map(({ brokerId }) => {
      const { cordoned, config } = metadata.brokerResource(brokerId)?.spec ?? {}
      return { brokerId, ...(cordoned !== undefined && { cordoned }), ...(config !== undefined && { config }) }
    }),
    quotas: [...metadata.clientQuotas()].map(({ spec }) => spec),
    groupConfigs: metadata.configuredGroups().map((groupId) => ({ groupId, config: metadata.groupConfig(groupId) })),
    topics: [...topics.values()].filter(({ topicId }) => !deleted.has(topicId)),
    deletedTopicIds: [...deleted].slice(-MAX_DELETED_TOPIC_IDS),
    sliceNames: [...new Set([...(previous?.sliceNames ?? []), ...sliceNames])],
  }
}

function savedTopic(image: TopicImage, namesake: SavedTopic | undefined, metadata: MetadataCache): SavedTopic {
  const { name, topicId } = image
  const previous = namesake?.topicId === topicId ? namesake : undefined
  const partitions = { ...previous?.partitions }
  for (const [index, entry] of image.partitions) {
    if (entry.partitionEpoch > (partitions[index]?.partitionEpoch ?? -1)) partitions[index] = savedPartition(entry)
  }
  const topic = metadata.topicResource(name)
  // Retained data has no retention; bringing its Topic back would start deleting it.
  const kept = previous?.resource?.spec.deletionPolicy === 'Retain' ? undefined : previous?.resource
  const resource = topic === undefined ? kept : manifestOf(topic)
  return { name, topicId, partitions, ...(resource !== undefined && { resource }) }
}

/** Labels and annotations are kept so that Helm, Argo CD and kubectl recognize the Topic as theirs. */
function manifestOf({ metadata: { namespace, name, labels, annotations = {} }, spec }: Topic): TopicManifest {
  const kept = Object.entries(annotations).filter(([key]) => !COMMAND_ANNOTATIONS.has(key))
  return {
    metadata: {
      namespace,
      name,
      ...(labels !== undefined && { labels }),
      ...(kept.length > 0 && { annotations: Object.fromEntries(kept) }),
    },
    spec,
  }
}
