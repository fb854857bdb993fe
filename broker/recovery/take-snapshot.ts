/** Builds the next metadata snapshot from the metadata cache and the previous snapshot (docs/design/recovery.md, V1 and V2). */
import { ownershipOf, type ClusterState } from '../../crds/types/cluster-state.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import { recordedDeletions } from '../../crds/types/deletions.ts'
import { highestLevels, withoutVolumeFeatures } from '../../crds/rules/features.ts'
import { withoutBrokenLastApplied } from '../../crds/rules/last-applied.ts'
import { ELECT_ANNOTATION, REASSIGN_ANNOTATION } from '../../crds/rules/topic-commands.ts'
import type { Topic } from '../../crds/types/topic.ts'
import {
  savedPartition,
  type MetadataSnapshot,
  type SavedTopic,
  type TopicManifest,
} from '../../crds/types/volume-contents.ts'
import type { MetadataCache, TopicImage } from '../metadata/metadata-cache.ts'
import { fitManifests } from './fit-manifests.ts'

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
  readonly hasBucket: boolean
}

export function takeSnapshot(sources: SnapshotSources): MetadataSnapshot {
  const { metadata, state, previous } = sources
  const deleted = new Set([...(previous?.deletedTopicIds ?? []), ...sources.deletedTopicIds])
  const recorded = recordedDeletions(state)
  const savedAtMs = Math.max(sources.nowMs, previous?.savedAtMs ?? 0)
  // A topic whose entries have merely vanished stays: that is the loss to recover from.
  const topics = new Map(previous?.topics.map((topic) => [topic.name, topic]))
  for (const image of metadata.topics()) {
    const namesake = topics.get(image.name)
    if (isSuperseded(image.topicId, namesake?.topicId, (topicId) => deleted.has(topicId))) continue
    // A restore can bring a deleted topic id back. Its deletion must not hide the records written since.
    const isRestored = !recorded.has(image.topicId) && deleted.delete(image.topicId)
    topics.set(image.name, { ...savedTopic(image, namesake, metadata), ...(isRestored && { restoredAtMs: savedAtMs }) })
  }
  const sliceNames = [...metadata.keys()].flatMap((key) => metadata.sliceOf(key) ?? [])
  // The CRDs of an earlier release drop the field.
  const security = state.spec.security ?? previous?.security
  const ownership = sources.hasBucket ? ownershipOf(state) : (state.spec.ownership ?? previous?.ownership)
  const defaults = sources.config.topic({})
  return {
    savedAtMs,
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
    ...(security && { security }),
    features: highestLevels([previous?.features, withoutVolumeFeatures(state.spec.features)]),
    ...(ownership && { ownership }),
    quotas: [...metadata.clientQuotas()].map(({ spec }) => spec),
    groupConfigs: metadata.configuredGroups().map((groupId) => ({ groupId, config: metadata.groupConfig(groupId) })),
    topics: fitManifests([...topics.values()].filter(({ topicId }) => !deleted.has(topicId))),
    deletedTopicIds: [...deleted].slice(-MAX_DELETED_TOPIC_IDS),
    sliceNames: [...new Set([...(previous?.sliceNames ?? []), ...sliceNames])],
  }
}

/** Whether `topicId` was deleted, and the topic that the snapshot has under its name was not (V15). */
export function isSuperseded(
  topicId: string,
  savedTopicId: string | undefined,
  isDeleted: (topicId: string) => boolean,
): boolean {
  return savedTopicId !== undefined && isDeleted(topicId) && !isDeleted(savedTopicId)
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
  const restoredAtMs = previous?.restoredAtMs
  return {
    name,
    topicId,
    partitions,
    ...(resource !== undefined && { resource }),
    ...(restoredAtMs !== undefined && { restoredAtMs }),
  }
}

/** Labels and annotations are kept so that Helm, Argo CD and kubectl recognize the Topic as theirs. */
function manifestOf({ metadata: { namespace, name, labels, annotations = {} }, spec }: Topic): TopicManifest {
  const kept = Object.entries(withoutBrokenLastApplied(annotations)).filter(([key]) => !COMMAND_ANNOTATIONS.has(key))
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
