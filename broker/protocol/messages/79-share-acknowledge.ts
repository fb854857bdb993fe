/** ShareAcknowledge (API key 79): acknowledges records that a member has acquired (KIP-932, KIP-1222). */
import { api, array, bool, int16, int32, int64, string, struct, uuid, type Decoded, type Input } from '../schema.ts'

export const shareAcknowledgeApi = api(79, {
  name: 'ShareAcknowledge',
  versions: '1-2',
  flexible: '0+',
  request: {
    groupId: string('0+', { nullable: true, default: null }),
    memberId: string('0+', { nullable: true }),
    shareSessionEpoch: int32('0+', { about: '-1 closes the session.' }),
    isRenewAck: bool('2+'),
    topics: array('0+', {
      topicId: uuid('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        acknowledgementBatches: array('0+', {
          firstOffset: int64('0+'),
          lastOffset: int64('0+'),
          acknowledgeTypes: array('0+', 'int8', { about: 'As in ShareFetch.' }),
        }),
      }),
    }),
  },
  response: {
    throttleTimeMs: int32('0+'),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: true, default: null }),
    acquisitionLockTimeoutMs: int32('2+', { ignorable: true }),
    responses: array('0+', {
      topicId: uuid('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        errorCode: int16('0+'),
        errorMessage: string('0+', { nullable: true, default: null }),
        currentLeader: struct('0+', {
          leaderId: int32('0+'),
          leaderEpoch: int32('0+'),
        }),
      }),
    }),
    nodeEndpoints: array('0+', {
      nodeId: int32('0+'),
      host: string('0+'),
      port: int32('0+'),
      rack: string('0+', { nullable: true, default: null }),
    }),
  },
})
export type ShareAcknowledgeRequest = Decoded<typeof shareAcknowledgeApi.request>
export type ShareAcknowledgeResponse = Decoded<typeof shareAcknowledgeApi.response>
export type ShareAcknowledgeResponseInput = Input<typeof shareAcknowledgeApi.response>
