/** The principals and requests with which authorization is compared to Kafka's. */
import { aclOf, type Acl } from '../../broker/security/authorization/acl.ts'
import type { AclOperation, AclResourceType } from '../../crds/types/user.ts'
import type { Struct } from '../differential/edge-values.ts'
import type { Scenario } from '../differential/scenario.ts'
import { scenarios } from '../differential/scenarios.ts'
import { batch, TIMEOUT_MS as timeoutMs, type Session } from '../differential/session.ts'
import { shareScenarios } from '../differential/share-scenarios.ts'
import { streamsScenarios } from '../differential/streams-scenarios.ts'

const OPERATIONS: readonly (readonly [AclResourceType, ...AclOperation[]])[] = [
  ['Topic', 'Read', 'Write', 'Create', 'Delete', 'Alter', 'Describe', 'DescribeConfigs', 'AlterConfigs'],
  ['Group', 'Read', 'Delete', 'Describe', 'DescribeConfigs', 'AlterConfigs'],
  ['TransactionalId', 'Write', 'Describe'],
  ['User', 'CreateTokens'],
  ['Cluster', 'Create', 'Delete', 'Alter', 'Describe', 'DescribeConfigs', 'AlterConfigs', 'IdempotentWrite'],
]

const acl = (
  principal: string,
  permission: Acl['permission'],
  resourceType: AclResourceType,
  operation: AclOperation,
): Acl => aclOf(principal, { resourceType, permission, ...(resourceType !== 'Cluster' && { name: '*' }) }, operation)

/** Without ClusterAction, which only the replication listener confers in Ottla. The name `hidden` is denied. */
const everything = (principal: string): Acl[] => [
  ...OPERATIONS.map(([type]) => acl(principal, 'Allow', type, 'All')),
  acl(principal, 'Deny', 'Cluster', 'ClusterAction'),
  ...(['Topic', 'Group', 'TransactionalId'] as const).map((type) => ({
    ...acl(principal, 'Deny', type, 'All'),
    name: 'hidden',
  })),
]

/** For each permission, one principal has it alone and one has all the others. */
export const acls: readonly Acl[] = [
  ...OPERATIONS.flatMap(([type, ...operations]) =>
    operations.flatMap((operation) => [
      acl(`only${operation}${type}`, 'Allow', type, operation),
      ...everything(`no${operation}${type}`),
      acl(`no${operation}${type}`, 'Deny', type, operation),
    ]),
  ),
  ...everything('noTopics'),
  acl('noTopics', 'Deny', 'Topic', 'All'),
]

export const principals = ['nothing', ...new Set(acls.map(({ principal }) => principal))]
/** The others send only the newest version. */
export const EVERY_VERSION = ['nothing', 'noTopics']

const names = ['shared', 'hidden', 'absent']
const topics = names.map((name) => ({ name, topic: name, partitions: [{ timestamp: -2 }], partitionIndexes: [0] }))
/** `fields` for each of the names, with its topic id. */
async function withIds(s: Session, fields: Struct): Promise<Struct[]> {
  const all: Struct[] = []
  for (const name of names) all.push({ ...fields, ...(await s.named(name)) })
  return all
}
const variant = (api: string, name: string, request: Scenario['request']): Scenario => ({ api, variant: name, request })

/** Listings come first, while both brokers hold only the shared state. */
export const cases: readonly Scenario[] = [
  variant('Metadata', 'all', () => ({
    topics: null,
    includeTopicAuthorizedOperations: true,
    includeClusterAuthorizedOperations: true,
  })),
  variant('Metadata', 'by id', async (s) => ({ topics: [{ topicId: (await s.topic('shared')).topicId }] })),
  variant('Metadata', 'mixed', () => ({ topics })),
  variant('DescribeTopicPartitions', 'all', () => ({ responsePartitionLimit: 3 })),
  variant('DescribeTopicPartitions', 'mixed', () => ({ topics })),
  variant('DescribeCluster', 'operations', () => ({ includeClusterAuthorizedOperations: true })),
  variant('DescribeGroups', 'mixed', () => ({ groups: ['shared', 'hidden'], includeAuthorizedOperations: true })),
  variant('ConsumerGroupDescribe', 'mixed', () => ({
    groupIds: ['consumers', 'hidden'],
    includeAuthorizedOperations: true,
  })),
  variant('OffsetFetch', 'all', () => ({
    groups: names.map((groupId) => ({ groupId, topics: null })),
    groupId: 'shared',
  })),
  variant('FindCoordinator', 'transaction', () => ({ keyType: 1, key: 'shared', coordinatorKeys: names })),
  variant('ListOffsets', 'mixed', () => ({ replicaId: -1, topics })),
  variant('DescribeAcls', 'match', () => ({
    resourceTypeFilter: 2,
    resourceNameFilter: 'hidden',
    patternTypeFilter: 2,
    principalFilter: 'User:noTopics',
    hostFilter: null,
    operation: 1,
    permissionType: 1,
  })),
  // The variants that are left out need no other ACLs.
  ...scenarios.filter(
    (each) =>
      (each.api !== 'Produce' && ![...shareScenarios, ...streamsScenarios].includes(each)) ||
      [undefined, 'transactional', 'accept'].includes(each.variant),
  ),
  variant('Produce', 'mixed', async (s) => ({
    acks: 1,
    timeoutMs,
    topicData: await withIds(s, { partitionData: [{ records: batch() }] }),
  })),
  variant('Fetch', 'replica', async (s) => ({
    replicaId: 7,
    replicaState: { replicaId: 7 },
    topics: [{ ...(await s.topic('shared')), partitions: [{}] }],
  })),
  variant('OffsetCommit', 'mixed', async (s, groupId) => ({ groupId, topics: await withIds(s, { partitions: [{}] }) })),
  variant('OffsetFetch', 'mixed', async (s) => {
    const group = { groupId: 'shared', topics: await withIds(s, { partitionIndexes: [0] }) }
    return { ...group, groups: [group] }
  }),
  variant('CreateDelegationToken', 'for another', () => ({ ownerPrincipalType: 'User', ownerPrincipalName: 'other' })),
  variant('CreateDelegationToken', 'renewed by a group', () => ({
    renewers: [{ principalType: 'Group', principalName: 'a' }],
  })),
  variant('InitProducerId', 'idempotent', () => ({ transactionalId: null })),
  variant('DeleteTopics', 'absent', () => ({ timeoutMs, topicNames: ['absent'], topics: [{ name: 'absent' }] })),
  variant('DeleteTopics', 'by id', async (s, id) => ({
    timeoutMs,
    topics: [{ topicId: (await s.topic(id)).topicId }],
  })),
  variant('AlterUserScramCredentials', 'absent', () => ({ deletions: [{ name: 'absent', mechanism: 1 }] })),
]
