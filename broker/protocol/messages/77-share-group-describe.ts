/** ShareGroupDescribe (API key 77): the members of share groups and their assignments (KIP-932). */
import {
  array,
  bool,
  int16,
  int32,
  request,
  response,
  string,
  struct,
  uuid,
  type Decoded,
  type Input,
} from '../schema.ts'

export const shareGroupDescribeRequest = request(77, {
  name: 'ShareGroupDescribeRequest',
  versions: '1',
  flexible: '0+',
  fields: {
    groupIds: array('0+', 'string'),
    includeAuthorizedOperations: bool('0+'),
  },
})
export type ShareGroupDescribeRequest = Decoded<typeof shareGroupDescribeRequest>

export const shareGroupDescribeResponse = response(77, {
  name: 'ShareGroupDescribeResponse',
  versions: '1',
  flexible: '0+',
  fields: {
    throttleTimeMs: int32('0+'),
    groups: array('0+', {
      errorCode: int16('0+'),
      errorMessage: string('0+', { nullable: true, default: null }),
      groupId: string('0+'),
      groupState: string('0+'),
      groupEpoch: int32('0+'),
      assignmentEpoch: int32('0+'),
      assignorName: string('0+'),
      members: array('0+', {
        memberId: string('0+'),
        rackId: string('0+', { nullable: true, default: null }),
        memberEpoch: int32('0+'),
        clientId: string('0+'),
        clientHost: string('0+'),
        subscribedTopicNames: array('0+', 'string'),
        assignment: struct('0+', {
          topicPartitions: array('0+', {
            topicId: uuid('0+'),
            topicName: string('0+'),
            partitions: array('0+', 'int32'),
          }),
        }),
      }),
      authorizedOperations: int32('0+', { default: -2147483648 }),
    }),
  },
})
export type ShareGroupDescribeResponse = Decoded<typeof shareGroupDescribeResponse>
export type ShareGroupDescribeResponseInput = Input<typeof shareGroupDescribeResponse>
