import {
  DEFAULT_REPLICAS,
  INTERNAL_TOPICS,
  isInternalTopic,
  MAX_PARTITIONS_PER_TOPIC,
  MAX_REPLICAS,
  MAX_REPLICAS_WHILE_MOVING,
  MAX_TOPIC_NAME_LENGTH,
  topicNameProblem,
  type PartitionStatus,
  type TopicSpec,
  type TopicStatus,
} from '../types/topic.ts'
import { mirroredFrom } from './mirror.ts'
import { brokerIds, celList, conditions, immutable, manifestConfigMap, neverSmaller } from './parts.ts'
import { integer, list, map, object, oneOf, optional, text, truth } from './schema.ts'

const spec = object<TopicSpec>(
  'The desired state of the topic.',
  {
    topicName: optional(
      text(
        'The Kafka topic name. If several Topics claim a name, the first keeps it. Default: metadata.name. Immutable.',
        {
          minSize: 1,
          maxSize: MAX_TOPIC_NAME_LENGTH,
          pattern: /^[a-zA-Z0-9._-]+$/,
          rules: [
            {
              cel: "self != '.' && self != '..'",
              message: "'.' and '..' are no names of topics",
              holds: (name) => topicNameProblem(name) === undefined,
            },
          ],
        },
      ),
    ),
    clusterNamespace: optional(
      text(
        "The namespace of the Cluster, which must grant access in `topicNamespaces`. Default: the Topic's namespace.",
        { minSize: 1, maxSize: 63 },
      ),
    ),
    partitions: integer(
      'The number of partitions. It can only increase, which changes the mapping of keys to partitions.',
      {
        min: 1,
        max: MAX_PARTITIONS_PER_TOPIC,
        default: 1,
      },
    ),
    replicas: integer(`The replication factor. Default: replicationFactor, or ${DEFAULT_REPLICAS}.`, {
      min: 1,
      max: MAX_REPLICAS,
      isFilledOnRead: true,
    }),
    replicationFactor: optional(
      integer('An alias of `replicas`. If both are set, they must be equal.', { min: 1, max: MAX_REPLICAS }),
    ),
    config: {
      ...manifestConfigMap(
        "Kafka topic configs, such as `retention.ms: 604800000`. Unset configs use the cluster's defaults.",
      ),
      default: {},
    },
    deletionPolicy: optional(
      oneOf('Whether the records are kept when the Topic is deleted. Default: Delete.', ['Delete', 'Retain']),
    ),
    adminAccess: optional(
      oneOf(
        'With ReadOnly, Kafka clients cannot delete the topic or change its configs, partitions or replicas. They can still produce and consume. Default: ReadWrite.',
        ['ReadWrite', 'ReadOnly'],
      ),
    ),
    assignments: optional(
      list(
        'Broker ids for each partition, preferred leader first. The operator places unlisted partitions.',
        brokerIds('The replicas of one partition. If empty, the operator places it.'),
        { maxSize: MAX_PARTITIONS_PER_TOPIC },
      ),
    ),
    mirror: optional(mirroredFrom),
  },
  {
    rules: [
      ...immutable<TopicSpec>('topicName'),
      neverSmaller('partitions'),
      {
        cel: '!has(self.replicas) || !has(self.replicationFactor) || self.replicas == self.replicationFactor',
        message: 'replicas and replicationFactor differ: give both the same value, or set one to null',
        holds: ({ replicas, replicationFactor = replicas }) => replicas === replicationFactor,
      },
      {
        cel: `!has(self.topicName) || !(self.topicName in ${celList([...INTERNAL_TOPICS])}) || self.partitions == oldSelf.partitions`,
        message: 'the partitions of an internal topic never change: its keys would go to others',
        allows: (before, { topicName = '', partitions }) =>
          !isInternalTopic(topicName) || partitions === before.partitions,
      },
    ],
  },
)

const status = object<TopicStatus>('The observed state of the topic.', {
  topicId: optional(text('The Kafka topic id.')),
  observedGeneration: optional(integer('The metadata.generation that this status reflects.')),
  conditions: optional(conditions),
  slices: optional(
    map('The PartitionSlices that hold the partitions.', list('Partitions.', integer()), { isAtomic: true }),
  ),
  replicationFactor: optional(integer('The last applied replication factor, or 0 while it is changing.')),
  lastValidConfig: optional(map('The configs that apply while spec.config is invalid.', text(), { isAtomic: true })),
  tiered: optional(truth('Whether tiered storage was ever turned on for the topic.')),
  placed: optional(
    object('Lets the operator tell a partition whose entry was lost from a new one.', {
      timeline: text('The ClusterState, or its last recovery, that the count applies to.'),
      partitions: integer('How many partitions have been placed.'),
    }),
  ),
  summary: optional(
    object('Partition counts.', {
      partitions: integer('All partitions.'),
      offline: integer('Partitions without a leader, which cannot be read or written.'),
      underReplicated: integer('Partitions with a lagging or offline replica.'),
    }),
  ),
  partitions: optional(
    list(
      'The state of each partition, for topics with at most 100.',
      object<PartitionStatus>('A partition.', {
        partition: integer('The partition index.'),
        leader: integer("The leader's broker id, or -1 if there is none."),
        replicas: brokerIds('The assigned broker ids, preferred leader first.', {
          max: MAX_REPLICAS_WHILE_MOVING,
        }),
        isr: brokerIds('The in-sync replicas.', { max: MAX_REPLICAS_WHILE_MOVING }),
      }),
      { maxSize: 100 },
    ),
  ),
})

export const topicSchema = { spec, status }
