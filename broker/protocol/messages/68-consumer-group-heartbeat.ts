/**
 * ConsumerGroupHeartbeat (API key 68): everything that a member of a group of the consumer protocol says and hears
 * (KIP-848).
 *
 * A field that is null has not changed since the last heartbeat. From version 1 on, members make their own ids
 * (KIP-1082).
 */
import { api, array, int16, int32, string, struct, uuid, type Decoded, type Input } from '../schema.ts'

const topicPartitions = {
  topicId: uuid('0+'),
  partitions: array('0+', 'int32'),
}

export const consumerGroupHeartbeatApi = api(68, {
  name: 'ConsumerGroupHeartbeat',
  versions: '0-1',
  flexible: '0+',
  request: {
    groupId: string('0+'),
    memberId: string('0+'),
    memberEpoch: int32('0+', { about: '0 to join, -1 to leave, -2 to leave as a static member that comes back.' }),
    instanceId: string('0+', { nullable: true, default: null }),
    rackId: string('0+', { nullable: true, default: null }),
    rebalanceTimeoutMs: int32('0+', {
      default: -1,
      about: 'How long the member may take to give up partitions; -1 if unchanged.',
    }),
    subscribedTopicNames: array('0+', 'string', { nullable: true, default: null }),
    subscribedTopicRegex: string('1+', { nullable: true, default: null }),
    serverAssignor: string('0+', { nullable: true, default: null }),
    topicPartitions: array(
      '0+',
      {
        topicId: uuid('0+'),
        partitions: array('0+', 'int32'),
      },
      { nullable: true, default: null, about: 'What the member owns.' },
    ),
  },
  response: {
    throttleTimeMs: int32('0+', { about: 'How long the client is throttled by a quota.' }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: true, default: null }),
    memberId: string('0+', { nullable: true, default: null }),
    memberEpoch: int32('0+'),
    heartbeatIntervalMs: int32('0+'),
    assignment: struct(
      '0+',
      {
        topicPartitions: array('0+', topicPartitions),
      },
      { nullable: true, default: null, about: 'Null if unchanged.' },
    ),
  },
})
export type ConsumerGroupHeartbeatRequest = Decoded<typeof consumerGroupHeartbeatApi.request>
export type ConsumerGroupHeartbeatResponse = Decoded<typeof consumerGroupHeartbeatApi.response>
export type ConsumerGroupHeartbeatResponseInput = Input<typeof consumerGroupHeartbeatApi.response>
