import { brokerObjectName, type Broker } from '../types/broker.ts'
import type { Cluster } from '../types/cluster.ts'
import { BALANCED_CONDITION, clusterBalanceRef, type ClusterBalance } from '../types/cluster-balance.ts'
import { clientQuotaObjectName, type ClientQuota } from '../types/client-quota.ts'
import { groupConfigObjectName, type GroupConfig } from '../types/group-config.ts'
import type { Kind } from '../types/kinds.ts'
import { MAX_TOPIC_NAME_LENGTH, topicNameOf, topicNameProblem, type Topic } from '../types/topic.ts'
import { clusterBalanceSchema, loadReportSchema } from './balance.ts'
import { brokerSchema } from './broker.ts'
import { clusterSchema } from './cluster.ts'
import { fixedBucket } from './cluster-tiering.ts'
import { clientQuotaSchema, clusterStateSchema, groupConfigSchema, leaseSchema } from './metadata.ts'
import { mirrorSchema } from './mirror.ts'
import { partitionSliceSchema } from './partition-slice.ts'
import type { AnySchema, Rule } from './schema.ts'
import { topicSchema } from './topic.ts'
import { userSchema } from './user.ts'
import { volumeReportSchema } from './volume-report.ts'

/** All about a kind: what its objects look like, and how Kubernetes shows them. */
export interface ResourceDefinition {
  readonly spec: AnySchema
  /** A kind that has one has it as a subresource. */
  readonly status?: AnySchema
  /** On the whole object. */
  readonly rules?: readonly Rule<never>[]
  /** Undefined for what Kubernetes defines itself. */
  readonly custom?: CustomResource
}

export interface CustomResource {
  readonly plural: string
  readonly shortNames: readonly string[]
  readonly description: string
  /** What `kubectl get` shows, besides the name and the age. */
  readonly columns: readonly PrinterColumn[]
  readonly scale?: { readonly spec: string; readonly status: string; readonly selector: string }
}

export interface PrinterColumn {
  readonly name: string
  readonly type: 'integer' | 'string' | 'boolean'
  readonly path: string
  /** Shown only by `-o wide`. */
  readonly isDetail?: true
}

export const condition = (name: string): PrinterColumn => ({
  name,
  type: 'string',
  path: `.status.conditions[?(@.type=="${name}")].status`,
})
const conditionField = (name: string, type: string, field: 'reason' | 'message'): PrinterColumn => ({
  name,
  type: 'string',
  path: `.status.conditions[?(@.type=="${type}")].${field}`,
})
export const readyReason = conditionField('Reason', 'Ready', 'reason')
export const readyMessage: PrinterColumn = { ...conditionField('Message', 'Ready', 'message'), isDetail: true }
const number = (name: string, path: string): PrinterColumn => ({ name, type: 'integer', path })
const text = (name: string, path: string): PrinterColumn => ({ name, type: 'string', path })

const topicName: Rule<Topic> = {
  cel: `has(self.spec.topicName) || size(self.metadata.name) <= ${MAX_TOPIC_NAME_LENGTH}`,
  message: `the name of a topic has at most ${MAX_TOPIC_NAME_LENGTH} characters`,
  holds: (topic) => topicNameProblem(topicNameOf(topic)) === undefined,
}

/** Its Services are called after it, and its StatefulSet adds a hash to it for a label. */
export const CLUSTER_NAME = { pattern: /^[a-z]([-a-z0-9]*[a-z0-9])?$/, maxSize: 52 } as const
const clusterName: Rule<Cluster> = {
  cel: `self.metadata.name.matches('${CLUSTER_NAME.pattern.source}') && size(self.metadata.name) <= ${CLUSTER_NAME.maxSize}`,
  message: `the name of a Cluster begins with a letter, has no dots, and at most ${CLUSTER_NAME.maxSize} characters`,
}

const brokerName: Rule<Broker> = {
  cel: "self.metadata.name.matches('^broker-(0|[1-9][0-9]*)$') && int(self.metadata.name.substring(7)) == self.spec.brokerId",
  message: 'metadata.name must be broker- and the brokerId',
  holds: ({ metadata, spec }) => metadata.name === brokerObjectName(spec.brokerId),
}

/** A name that follows from the spec, so that nothing can have two objects. CEL can't compute it, only see its form. */
const quotaName: Rule<ClientQuota> = {
  cel: "self.metadata.name.matches('^quota-[0-9a-f]{32}$')",
  message: "metadata.name must follow from the entity: make quotas with Kafka's tools",
  holds: ({ metadata, spec }) => metadata.name === clientQuotaObjectName(spec.entity),
}
const groupName: Rule<GroupConfig> = {
  cel: "self.metadata.name.matches('^group-[0-9a-f]{32}$')",
  message: "metadata.name must follow from the groupId: set configs of groups with Kafka's tools",
  holds: ({ metadata, spec }) => metadata.name === groupConfigObjectName(spec.groupId),
}

const balanceName: Rule<ClusterBalance> = {
  cel: "self.metadata.name == 'ottla'",
  message: 'metadata.name must be ottla',
  holds: ({ metadata }) => metadata.name === clusterBalanceRef(metadata.namespace).name,
}

export const RESOURCES: Readonly<Record<Kind | 'Cluster', ResourceDefinition>> = {
  Cluster: {
    ...clusterSchema,
    rules: [clusterName, fixedBucket],
    custom: {
      plural: 'clusters',
      shortNames: ['olc'],
      description: 'A cluster of brokers. A namespace has at most one.',
      columns: [
        number('Brokers', '.spec.brokers'),
        number('Ready', '.status.readyBrokers'),
        text('Version', '.status.versionSummary'),
        condition('Progressing'),
        readyReason,
        conditionField('Incident', 'Degraded', 'reason'),
        readyMessage,
      ],
      scale: { spec: '.spec.brokers', status: '.status.brokers', selector: '.status.selector' },
    },
  },
  Topic: {
    ...topicSchema,
    rules: [topicName],
    custom: {
      plural: 'topics',
      shortNames: ['olt'],
      description: 'A Kafka topic, whether created with kubectl or by a Kafka client.',
      columns: [
        number('Partitions', '.spec.partitions'),
        // The column shows the first of the two that is set.
        number('Replicas', ".spec['replicas','replicationFactor']"),
        number('Under-Replicated', '.status.summary.underReplicated'),
        condition('Ready'),
        readyReason,
        condition('Writable'),
        { ...text('Topic', '.spec.topicName'), isDetail: true },
        readyMessage,
      ],
    },
  },
  User: {
    ...userSchema,
    custom: {
      plural: 'users',
      shortNames: ['olu'],
      description: 'A Kafka principal with its credential and ACLs, whether created with kubectl or by a Kafka client.',
      columns: [
        text('Principal', '.status.principal'),
        text('Secret', '.status.secretName'),
        condition('Ready'),
        readyReason,
        readyMessage,
      ],
    },
  },
  Mirror: {
    ...mirrorSchema,
    custom: {
      plural: 'mirrors',
      shortNames: ['olm'],
      description:
        "Copies topics and group offsets from another cluster, and keeps their offsets. It must be in the Cluster's namespace.",
      columns: [
        number('Topics', '.status.summary.topics'),
        number('Promoted', '.status.summary.promoted'),
        number('Lag', '.status.summary.lag'),
        condition('Ready'),
        readyReason,
        { ...text('Source', '.spec.source.bootstrapServers[0]'), isDetail: true },
        readyMessage,
      ],
    },
  },
  Broker: {
    ...brokerSchema,
    rules: [brokerName],
    custom: {
      plural: 'brokers',
      shortNames: ['olb'],
      description: "A broker's registration, created automatically. Use it to cordon or drain the broker.",
      columns: [
        condition('Fenced'),
        { name: 'Cordoned', type: 'boolean', path: '.spec.cordoned' },
        condition('Drained'),
        text('Rack', '.spec.rack'),
        { ...text('Node', '.status.node'), isDetail: true },
        text('Version', '.status.version'),
        condition('Ready'),
        readyReason,
        readyMessage,
      ],
    },
  },
  PartitionSlice: {
    ...partitionSliceSchema,
    custom: {
      plural: 'partitionslices',
      shortNames: ['ols'],
      description: 'Replica assignments and leaders for a set of partitions. Do not edit or delete it.',
      columns: [number('Allocations', '.spec.allocationEpoch')],
    },
  },
  ClusterState: {
    ...clusterStateSchema,
    custom: {
      plural: 'clusterstates',
      shortNames: [],
      description:
        'State shared by all brokers of a cluster. Do not delete it, and edit it only to request a recovery.',
      columns: [text('Cluster ID', '.spec.clusterId')],
    },
  },
  ClientQuota: {
    ...clientQuotaSchema,
    rules: [quotaName],
    custom: {
      plural: 'clientquotas',
      shortNames: [],
      description: 'The quotas of a user, a client id or an IP address.',
      columns: [text('Of', '.spec.entity[*].type'), text('Name', '.spec.entity[*].name')],
    },
  },
  GroupConfig: {
    ...groupConfigSchema,
    rules: [groupName],
    custom: {
      plural: 'groupconfigs',
      shortNames: [],
      description: 'The configs of one consumer group.',
      columns: [text('Group', '.spec.groupId')],
    },
  },
  VolumeReport: {
    ...volumeReportSchema,
    custom: {
      plural: 'volumereports',
      shortNames: [],
      description: "One page of what a broker's volume holds. Exists only during a recovery.",
      columns: [number('Broker', '.spec.brokerId'), number('Page', '.spec.page')],
    },
  },
  LoadReport: {
    ...loadReportSchema,
    custom: {
      plural: 'loadreports',
      shortNames: [],
      description: "The sizes and traffic of one broker's replicas.",
      columns: [text('Measured', '.spec.measuredAt')],
    },
  },
  ClusterBalance: {
    ...clusterBalanceSchema,
    rules: [balanceName],
    custom: {
      plural: 'clusterbalances',
      shortNames: [],
      description: 'How evenly the brokers of a cluster are loaded, and requests to rebalance them.',
      columns: [
        condition(BALANCED_CONDITION),
        conditionField('Reason', BALANCED_CONDITION, 'reason'),
        text('Rebalance', '.status.rebalance.state'),
      ],
    },
  },
  Lease: leaseSchema,
}
