/** The records of share groups (KIP-932) in `__consumer_offsets`. All but the last are Kafka's. */
import { deadLetterWriter } from '../../../protocol/messages/dead-letter-writer.ts'
import {
  array,
  data,
  int16,
  int32,
  int64,
  int8,
  string,
  uuid,
  type Decoded,
  type Fields,
} from '../../../protocol/schema.ts'
import {
  consumerGroupTargetAssignmentMemberValue,
  consumerGroupTargetAssignmentMetadataValue,
  groupIdKey,
  memberKey,
} from './schemas.ts'

const value = <F extends Fields>(name: string, fields: F) => data({ name, versions: '0', flexible: '0+', fields })

export const memberMetadataKey = memberKey('ShareGroupMemberMetadataKey')
export const memberMetadataValue = value('ShareGroupMemberMetadataValue', {
  rackId: string('0+', { nullable: true }),
  clientId: string('0+'),
  clientHost: string('0+'),
  subscribedTopicNames: array('0+', 'string'),
})

export const metadataKey = groupIdKey('ShareGroupMetadataKey')
export const metadataValue = value('ShareGroupMetadataValue', { epoch: int32('0+'), metadataHash: int64('0+') })

export const targetAssignmentMetadataKey = groupIdKey('ShareGroupTargetAssignmentMetadataKey')
export const targetAssignmentMetadataValue = value(
  'ShareGroupTargetAssignmentMetadataValue',
  consumerGroupTargetAssignmentMetadataValue.fields,
)

export const targetAssignmentMemberKey = memberKey('ShareGroupTargetAssignmentMemberKey')
export const targetAssignmentMemberValue = value(
  'ShareGroupTargetAssignmentMemberValue',
  consumerGroupTargetAssignmentMemberValue.fields,
)

export const currentMemberAssignmentKey = memberKey('ShareGroupCurrentMemberAssignmentKey')
export const currentMemberAssignmentValue = value('ShareGroupCurrentMemberAssignmentValue', {
  memberEpoch: int32('0+'),
  previousMemberEpoch: int32('0+'),
  state: int8('0+'),
  assignedPartitions: array('0+', { topicId: uuid('0+'), partitions: array('0+', 'int32') }),
})

/** A group's whole delivery state in one partition. Kafka keeps this in `__share_group_state`. */
export const partitionStateKey = data({
  name: 'SharePartitionStateKey',
  versions: '0',
  fields: { groupId: string('0'), topicId: uuid('0'), partition: int32('0') },
})
export const partitionStateValue = value('SharePartitionStateValue', {
  topicName: string('0+'),
  initialPartitionCount: int32('0+', { about: "The topic's when the group first had state in it." }),
  stateEpoch: int32('0+'),
  leaderEpoch: int32('0+', { about: 'Until a leader has loaded this state epoch: -1, or -2 if a Mirror copied it.' }),
  startOffset: int64('0+', { about: '-1 until a leader has chosen one.' }),
  writeTimestamp: int64('0+'),
  stateBatches: array('0+', {
    firstOffset: int64('0+'),
    lastOffset: int64('0+'),
    deliveryState: int8('0+'),
    deliveryCount: int16('0+'),
  }),
  deadLetterWriter,
})
export type SharePartitionState = Decoded<typeof partitionStateValue>
