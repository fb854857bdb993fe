/** ShareGroupHeartbeat (API key 76): a member joins a share group, stays in it or leaves it (KIP-932). */
import { api, array, int16, int32, string, struct, uuid, type Decoded, type Input } from '../schema.ts'

export const shareGroupHeartbeatApi = api(76, {
  name: 'ShareGroupHeartbeat',
  versions: '1',
  flexible: '0+',
  request: {
    groupId: string('0+'),
    memberId: string('0+'),
    memberEpoch: int32('0+', { about: 'In a request: 0 to join, -1 to leave.' }),
    rackId: string('0+', { nullable: true, default: null }),
    subscribedTopicNames: array('0+', 'string', { nullable: true, default: null, about: 'Null if unchanged.' }),
  },
  response: {
    throttleTimeMs: int32('0+'),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: true, default: null }),
    memberId: string('0+', { nullable: true, default: null }),
    memberEpoch: int32('0+', { about: 'In a request: 0 to join, -1 to leave.' }),
    heartbeatIntervalMs: int32('0+'),
    assignment: struct(
      '0+',
      {
        topicPartitions: array('0+', {
          topicId: uuid('0+'),
          partitions: array('0+', 'int32'),
        }),
      },
      { nullable: true, default: null, about: 'Null if unchanged.' },
    ),
  },
})
export type ShareGroupHeartbeatRequest = Decoded<typeof shareGroupHeartbeatApi.request>
export type ShareGroupHeartbeatResponse = Decoded<typeof shareGroupHeartbeatApi.response>
export type ShareGroupHeartbeatResponseInput = Input<typeof shareGroupHeartbeatApi.response>
