/** Kafka's records of streams groups (KIP-1071) in `__consumer_offsets`. */
import { endpoint, keyValue, subtopology, taskIds } from '../../../protocol/messages/88-streams-group-heartbeat.ts'
import { array, data, int32, int64, int8, string, struct, type Fields } from '../../../protocol/schema.ts'
import { consumerGroupTargetAssignmentMetadataValue, groupIdKey, memberKey } from './schemas.ts'

function recordType<Key, F extends Fields>(id: number, name: string, key: (name: string) => Key, fields: F) {
  const value = data({ name: `StreamsGroup${name}Value`, versions: '0', flexible: '0+', fields })
  return { id, key: key(`StreamsGroup${name}Key`), value, valueVersion: 0 }
}

const tasks = array('0+', taskIds)
const ownedTasks = array('0+', {
  ...taskIds,
  assignmentEpochs: array('0+', 'int32', { nullable: true, default: null, tag: 0 }),
})

export const STREAMS_RECORD_TYPES = {
  StreamsGroupMetadata: recordType(17, 'Metadata', groupIdKey, {
    epoch: int32('0+'),
    metadataHash: int64('0+'),
    validatedTopologyEpoch: int32('0+', { tag: 0, default: -1, about: '-1 while the topics do not fit the topology.' }),
    lastAssignmentConfigs: array('0+', keyValue, { tag: 1, nullable: true, default: null }),
  }),
  StreamsGroupMemberMetadata: recordType(19, 'MemberMetadata', memberKey, {
    instanceId: string('0+', { nullable: true }),
    rackId: string('0+', { nullable: true }),
    clientId: string('0+'),
    clientHost: string('0+'),
    rebalanceTimeoutMs: int32('0+', { default: -1 }),
    topologyEpoch: int32('0+'),
    processId: string('0+'),
    userEndpoint: struct('0+', endpoint, { nullable: true, default: null }),
    clientTags: array('0+', keyValue),
  }),
  StreamsGroupTargetAssignmentMetadata: recordType(
    20,
    'TargetAssignmentMetadata',
    groupIdKey,
    consumerGroupTargetAssignmentMetadataValue.fields,
  ),
  StreamsGroupTargetAssignmentMember: recordType(21, 'TargetAssignmentMember', memberKey, {
    activeTasks: tasks,
    standbyTasks: tasks,
    warmupTasks: tasks,
  }),
  StreamsGroupCurrentMemberAssignment: recordType(22, 'CurrentMemberAssignment', memberKey, {
    memberEpoch: int32('0+'),
    previousMemberEpoch: int32('0+'),
    state: int8('0+'),
    activeTasks: ownedTasks,
    standbyTasks: ownedTasks,
    warmupTasks: ownedTasks,
    activeTasksPendingRevocation: ownedTasks,
    standbyTasksPendingRevocation: ownedTasks,
    warmupTasksPendingRevocation: ownedTasks,
  }),
  StreamsGroupTopology: recordType(23, 'Topology', groupIdKey, {
    epoch: int32('0+'),
    subtopologies: array('0+', subtopology),
  }),
}
