/**
 * The valid requests that edge values are applied to. Each has the fields of all versions. An advertised API that is
 * missing here starts from its schema's defaults.
 */
import { updateCrc } from '../../broker/protocol/records/record-batch.ts'
import type { Struct } from './edge-values.ts'
import { NO_MUTATIONS, type Scenario } from './scenario.ts'
import { batch, joinBody, produceBody, TIMEOUT_MS, TIMESTAMP, valuesOf, type Session } from './session.ts'
import { shareScenarios } from './share-scenarios.ts'
import { streamsScenarios } from './streams-scenarios.ts'

const timeoutMs = TIMEOUT_MS
const name = 'shared'
const partitionZero = [{ name, topic: name, partitions: [0], partitionIndexes: [0] }]
const offsets = [{ name, partitions: [{ partitionIndex: 0, committedOffset: 2, committedMetadata: 'm' }] }]
const acl = {
  resourceType: 2,
  resourceName: name,
  resourcePatternType: 3,
  principal: 'User:a',
  host: '*',
  operation: 3,
  permissionType: 3,
}
const principal = { principalType: 'User', principalName: 'a' }
const aclFilter = { resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 }
const quota = (entityName: string): Struct => ({
  entries: [{ entity: [{ entityType: 'client-id', entityName }], ops: [{ key: 'producer_byte_rate', value: 1e9 }] }],
})
const consumerJoin = (groupId: string): Struct => ({
  groupId,
  memberId: 'member',
  rebalanceTimeoutMs: 60_000,
  subscribedTopicNames: [name],
  topicPartitions: [],
})
const fetchBody = (topic: Struct, fetchOffset: unknown): Struct => ({
  maxWaitMs: 20,
  minBytes: 1,
  topics: [{ ...topic, partitions: [{ fetchOffset, partitionMaxBytes: 10_000 }] }],
})
const committed = (s: Session, groupId: string): Promise<Struct> =>
  s.send('OffsetFetch', 7, { groupId, topics: partitionZero })
const withIds = async (s: Session, topics: readonly Struct[]): Promise<Struct[]> => {
  const { topicId } = await s.topic(name)
  return topics.map((topic) => ({ ...topic, topicId }))
}
const fixed = (api: string, body: Struct): Scenario => ({ api, request: () => body })

/** Creates what the read-only requests describe. */
export async function createSharedState(s: Session): Promise<void> {
  await s.topic(name)
  for (const keyType of [0, 1]) await s.require('FindCoordinator', 3, { key: name, keyType })
  await s.require('AlterClientQuotas', 1, quota(name))
  await s.require('OffsetCommit', 8, { ...(await s.stableMember(name)), topics: offsets })
  await s.require('ConsumerGroupHeartbeat', 1, consumerJoin('consumers'))
  // Uses up producer id 0, which is also an edge value.
  await s.require('Produce', 9, produceBody(name, batch({ ...(await s.producer(null)), baseSequence: 0 })))
  await s.transaction(name)
}

const CONFIGS = [
  ['topic', 2, name, 'retention.ms'],
  ['broker', 4, '0', 'message.max.bytes'],
  ['default', 4, '', 'leader.replication.throttled.rate'],
  ['group', 32, name, 'consumer.session.timeout.ms'],
] as const

/** Kafka refuses to remove this one from the cluster's defaults. */
const MIN_ISR = { name: 'min.insync.replicas', value: '1' }

const reads: Scenario[] = [
  fixed('ApiVersions', { clientSoftwareName: 'test', clientSoftwareVersion: '1' }),
  fixed('Metadata', { topics: [{ name }] }),
  fixed('DescribeTopicPartitions', { topics: [{ name }] }),
  fixed('DescribeCluster', {}),
  fixed('DescribeQuorum', { topics: [{ topicName: '__cluster_metadata', partitions: [{}] }] }),
  fixed('DescribeLogDirs', { topics: partitionZero }),
  fixed('DescribeProducers', { topics: partitionZero }),
  fixed('ListPartitionReassignments', { topics: partitionZero }),
  fixed('ListConfigResources', { resourceTypes: [2] }),
  fixed('ListOffsets', { replicaId: -1, timeoutMs, topics: [{ name, partitions: [{ timestamp: TIMESTAMP + 1 }] }] }),
  fixed('OffsetForLeaderEpoch', { topics: [{ topic: name, partitions: [{}] }] }),
  fixed('FindCoordinator', { key: name, coordinatorKeys: [name] }),
  {
    api: 'OffsetFetch',
    request: async (s) => {
      const group = { groupId: name, topics: await withIds(s, partitionZero) }
      return { ...group, groups: [group] }
    },
  },
  fixed('DescribeGroups', { groups: [name] }),
  fixed('ConsumerGroupDescribe', { groupIds: ['consumers'] }),
  fixed('ListGroups', { statesFilter: ['Stable'], typesFilter: ['classic'] }),
  fixed('DescribeTransactions', { transactionalIds: [name] }),
  fixed('ListTransactions', { stateFilters: ['Ongoing'] }),
  fixed('DescribeClientQuotas', { components: [{ entityType: 'client-id', match: name }] }),
  fixed('DescribeUserScramCredentials', { users: [{ name }] }),
  fixed('DescribeAcls', aclFilter),
  ...CONFIGS.map(([variant, resourceType, resourceName, key]) => ({
    ...fixed('DescribeConfigs', { resources: [{ resourceType, resourceName, configurationKeys: [key] }] }),
    variant,
  })),
  { api: 'Fetch', request: async (s) => fetchBody(await s.topic(name), 1) },
]

/** Positions of a record batch's int64 fields. */
const BATCH_FIELDS = { baseOffset: 0, baseTimestamp: 27, maxTimestamp: 35, producerId: 43 }
const BATCH_VALUES = {
  min: -(2n ** 63n),
  negative: -(2n ** 60n) - 1n,
  large: 2n ** 60n + 1n,
  max: 2n ** 63n - 3n,
  wrapping: 2n ** 63n - 1n,
}

const batches = Object.entries(BATCH_FIELDS).flatMap(([field, position]) =>
  Object.entries(BATCH_VALUES).map(([label, value]): Scenario => {
    const topic = `${field}-${label}`
    const records = batch(field === 'producerId' ? { producerEpoch: 0, baseSequence: 0 } : {})
    records.writeBigInt64BE(value, position)
    updateCrc(records, 0)
    return {
      api: 'Produce',
      variant: topic,
      only: NO_MUTATIONS,
      request: async (s) => {
        return produceBody(await s.topic(topic, { 'message.timestamp.after.max.ms': String(2n ** 63n - 1n) }), records)
      },
      effect: async (s) => {
        const search = (timestamp: unknown) =>
          s.send('ListOffsets', 7, { replicaId: -1, topics: [{ name: topic, partitions: [{ timestamp }] }] })
        return {
          fetched: await s.send('Fetch', 12, fetchBody({ topic }, 3)),
          newest: await search(-3),
          found: await search(2n ** 60n + 2n),
        }
      },
    }
  }),
)

const writes: Scenario[] = [
  {
    api: 'Produce',

    request: async (s, id) => produceBody(await s.topic(id), batch()),
  },
  {
    api: 'Produce',
    request: async (s) => produceBody(await s.named('__consumer_offsets'), batch()),
    variant: 'internal',
    only: NO_MUTATIONS,
  },
  {
    api: 'Produce',
    variant: 'transactional',
    only: /transactionalId/,
    request: async (s, id) => {
      const producer = await s.producer(id)
      const records = batch({ ...producer, baseSequence: 0, isTransactional: true })
      return { ...producer, ...produceBody(await s.topic('transactional'), records) }
    },
  },
  ...batches,
  {
    api: 'DeleteRecords',
    request: async (s, id) => ({ timeoutMs, topics: [{ ...(await s.topic(id)), partitions: [{ offset: 1 }] }] }),
  },
]

const groups: Scenario[] = [
  { api: 'JoinGroup', request: (_, id) => joinBody(id) },
  {
    api: 'SyncGroup',
    request: async (s, id) => ({ ...(await s.joinedMember(id)), protocolType: 'consumer', protocolName: 'range' }),
  },
  { api: 'Heartbeat', request: (s, id) => s.stableMember(id) },
  { api: 'LeaveGroup', request: (s, id) => s.stableMember(id).then((member) => ({ ...member, members: [member] })) },
  {
    api: 'OffsetCommit',
    request: async (s, groupId) => ({ groupId, topics: await withIds(s, offsets) }),
    effect: committed,
  },
  {
    api: 'OffsetCommit',
    variant: 'member',
    only: /member|groupInstanceId/i,
    request: async (s, id) => ({ ...(await s.stableMember(id)), topics: await withIds(s, offsets) }),
    effect: committed,
  },
  ...['OffsetDelete', 'DeleteGroups'].map((api): Scenario => ({
    api,
    request: async (s, groupId) => {
      await s.require('OffsetCommit', 8, { groupId, topics: offsets })
      return { groupId, groupsNames: [groupId], topics: offsets }
    },
    effect: committed,
  })),
  { api: 'ConsumerGroupHeartbeat', request: (_, id) => consumerJoin(id) },
  {
    api: 'ConsumerGroupHeartbeat',
    variant: 'member',
    only: /^(?!.groupId)/,
    request: async (s, groupId) => ({
      groupId,
      ...(await s.require('ConsumerGroupHeartbeat', 1, consumerJoin(groupId))),
    }),
  },
]

const transactions: Scenario[] = [
  { api: 'InitProducerId', request: (_, transactionalId) => ({ transactionalId, transactionTimeoutMs: 60_000 }) },
  {
    api: 'InitProducerId',
    variant: 'bump',
    only: /producer/,
    request: async (s, id) => ({ ...(await s.producer(id)), transactionTimeoutMs: 60_000 }),
  },
  {
    api: 'AddPartitionsToTxn',
    request: async (s, id) => {
      const producer = await s.producer(id)
      return {
        transactions: [{ ...producer, topics: partitionZero }],
        v3AndBelowTransactionalId: id,
        v3AndBelowProducerId: producer.producerId,
        v3AndBelowProducerEpoch: producer.producerEpoch,
        v3AndBelowTopics: partitionZero,
      }
    },
  },
  { api: 'AddOffsetsToTxn', request: async (s, groupId) => ({ ...(await s.producer(groupId)), groupId }) },
  { api: 'TxnOffsetCommit', request: async (s, id) => ({ ...(await s.transaction(id)), topics: offsets }) },
  { api: 'EndTxn', request: (s, id) => s.transaction(id) },
  {
    api: 'WriteTxnMarkers',
    request: async (s, id) => {
      const producer = await s.producer(id)
      const records = batch({ ...producer, baseSequence: 0, isTransactional: true })
      await s.require('Produce', 12, { ...producer, ...produceBody((await s.topic('markers')).name, records) })
      return { markers: [{ ...producer, topics: [{ name: 'markers', partitionIndexes: [0] }] }] }
    },
  },
]

const administration: Scenario[] = [
  fixed('CreateAcls', { creations: [acl] }),
  fixed('DeleteAcls', { filters: [aclFilter] }),
  {
    api: 'AlterReplicaLogDirs',
    request: async (s) => {
      const [path] = valuesOf(await s.require('DescribeLogDirs', 4, {}), /^logDir$/)
      return { dirs: [{ path, topics: partitionZero }] }
    },
  },
  fixed('CreateDelegationToken', { ownerPrincipalType: 'User', renewers: [principal], maxLifetimeMs: -1 }),
  ...['Renew', 'Expire'].map((verb) => fixed(`${verb}DelegationToken`, { hmac: Buffer.from('hmac') })),
  fixed('DescribeDelegationToken', { owners: [principal] }),
  fixed('ElectLeaders', { topicPartitions: partitionZero }),
  fixed('AlterPartitionReassignments', { topics: [{ name, partitions: [{ replicas: [0] }] }] }),
  { api: 'AlterClientQuotas', request: (_, id) => quota(id) },
  ...['AlterConfigs', 'IncrementalAlterConfigs'].flatMap((api) =>
    CONFIGS.map(([variant, resourceType, resourceName, key]) => ({
      ...fixed(api, {
        validateOnly: true,
        resources: [
          {
            resourceType,
            resourceName,
            configs: [{ name: key, value: '50000' }, ...(variant === 'default' ? [MIN_ISR] : [])],
          },
        ],
      }),
      variant,
      // An unknown operation makes Kafka's controller resign.
      only: /^(?!.*configOperation=(?![01]))/,
    })),
  ),
  fixed('CreatePartitions', {
    timeoutMs,
    validateOnly: true,
    topics: [{ name, count: 2, assignments: [{ brokerIds: [0] }] }],
  }),
  {
    api: 'DeleteTopics',
    request: async (s, id) => ({ timeoutMs, topicNames: [(await s.topic(id)).name], topics: [{ name: id }] }),
  },
  {
    api: 'CreateTopics',
    only: /^(?!.*assignments)/,
    request: (_, id) => ({
      timeoutMs,
      topics: [
        { name: id, numPartitions: 1, replicationFactor: 1, configs: [{ name: 'retention.ms', value: '1000' }] },
      ],
    }),
  },
  {
    api: 'CreateTopics',
    variant: 'assigned',
    only: /assignments|numPartitions|replicationFactor/,
    request: (_, id) => ({
      timeoutMs,
      validateOnly: true,
      topics: [{ name: id, numPartitions: -1, replicationFactor: -1, assignments: [{ brokerIds: [0] }] }],
    }),
  },
  // Kafka would unregister its only broker.
  { ...fixed('UnregisterBroker', { brokerId: 7 }), only: /=(?!0)/ },
]

/** In execution order. Reads come first, while both brokers hold only the shared state. Share groups come last, because Kafka creates a topic for them. */
export const scenarios: readonly Scenario[] = [
  ...reads,
  ...writes,
  ...groups,
  ...transactions,
  ...administration,
  ...streamsScenarios,
  ...shareScenarios,
]
