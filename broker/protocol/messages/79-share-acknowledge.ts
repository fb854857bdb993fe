/** ShareAcknowledge (API key 79): acknowledges records that a member has acquired (KIP-932, KIP-1222). */
import {
  array,
  bool,
  int16,
  int32,
  int64,
  request,
  response,
  string,
  struct,
  uuid,
  type Decoded,
  type Input,
} from '../schema.ts'

export const shareAcknowledgeRequest = request(79, {
  name: 'ShareAcknowledgeRequest',
  versions: '1-2',
  flexible: '0+',
  fields: {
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
})
export type ShareAcknowledgeRequest = Decoded<typeof shareAcknowledgeRequest>

export const shareAcknowledgeResponse = response(79, {
  name: 'ShareAcknowledgeResponse',
  versions: '1-2',
  flexible: '0+',
  fields: {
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
export type ShareAcknowledgeResponse = Decoded<typeof shareAcknowledgeResponse>
export type ShareAcknowledgeResponseInput = Input<typeof shareAcknowledgeResponse>
