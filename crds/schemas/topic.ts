import { TOPIC_CONFIGS } from '../config/topic-configs.ts'
import {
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
} from '../topic.ts'
import { brokerIds, celList, conditions, configMap, immutable, neverSmaller } from './parts.ts'
import { integer, list, map, object, oneOf, optional, text } from './schema.ts'

const spec = object<TopicSpec>(
  'What you want of the topic.',
  {
    topicName: optional(
      text(
        'The name of the topic in Kafka, where it is no valid name of a Kubernetes object; metadata.name then has to be one that is made from it, which a wrong one is told in the condition Ready. Default: metadata.name. Immutable.',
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
        "The namespace of the Cluster that the topic belongs to. Default: the Topic's own. The Cluster has to grant it, by its `topicNamespaces`.",
        { minSize: 1, maxSize: 63 },
      ),
    ),
    partitions: integer(
      'How many partitions the topic has. It can only grow, and then keys go to other partitions than before.',
      {
        min: 1,
        max: MAX_PARTITIONS_PER_TOPIC,
        default: 1,
      },
    ),
    replicas: integer('How many brokers have a copy of each partition.', { min: 1, max: MAX_REPLICAS, default: 3 }),
    config: {
      ...configMap(
        "Kafka's topic configs by their names; values are texts: `retention.ms: '604800000'`. What is not here has the default of the cluster.",
        TOPIC_CONFIGS,
      ),
      default: {},
    },
    deletionPolicy: optional(
      oneOf('What becomes of the data when the Topic is deleted. Default: Delete.', ['Delete', 'Retain']),
    ),
    adminAccess: optional(
      oneOf(
        'With ReadOnly, Kafka clients cannot delete the topic or change its configs, partitions or replicas. They can still produce and consume. Default: ReadWrite.',
        ['ReadWrite', 'ReadOnly'],
      ),
    ),
    assignments: optional(
      list(
        'The brokers of each partition, the preferred leader first. Partitions that are not here are placed by the operator.',
        brokerIds('Of one partition; empty: placed by the operator.'),
        { maxSize: MAX_PARTITIONS_PER_TOPIC },
      ),
    ),
  },
  {
    rules: [
      ...immutable<TopicSpec>('topicName'),
      neverSmaller('partitions'),
      {
        cel: `!has(self.topicName) || !(self.topicName in ${celList([...INTERNAL_TOPICS])}) || self.partitions == oldSelf.partitions`,
        message: 'the partitions of an internal topic never change: its keys would go to others',
        allows: (before, { topicName = '', partitions }) =>
          !isInternalTopic(topicName) || partitions === before.partitions,
      },
    ],
  },
)

const status = object<TopicStatus>('What the operator has made of it.', {
  topicId: optional(text("Kafka's id of the topic.")),
  observedGeneration: optional(integer('The metadata.generation that this is about.')),
  conditions: optional(conditions),
  slices: optional(
    map('The PartitionSlices that hold the partitions.', list('Partitions.', integer()), { isAtomic: true }),
  ),
  replicationFactor: optional(
    integer('The number of replicas that the partitions were last given; 0 while that changes.'),
  ),
  placed: optional(
    object('Lets the operator tell a partition whose entry was lost from a new one.', {
      timeline: text('The ClusterState, or its last recovery, that the count applies to.'),
      partitions: integer('How many partitions have been placed.'),
    }),
  ),
  summary: optional(
    object('The state of the partitions, counted.', {
      partitions: integer('All that exist.'),
      offline: integer('Those without a leader: they take and give nothing.'),
      underReplicated: integer('Those with a replica that lags or is gone.'),
    }),
  ),
  partitions: optional(
    list(
      'Where the partitions are, for topics with at most 100.',
      object<PartitionStatus>('A partition.', {
        partition: integer('Its number.'),
        leader: integer('The broker that leads it; -1: none.'),
        replicas: brokerIds('The brokers that have a copy, the preferred leader first.', {
          max: MAX_REPLICAS_WHILE_MOVING,
        }),
        isr: brokerIds('Those of them that are in sync.', { max: MAX_REPLICAS_WHILE_MOVING }),
      }),
      { maxSize: 100 },
    ),
  ),
})

export const topicSchema = { spec, status }
