/** WriteShareGroupState (API key 85): a partition leader stores changes to a share group's delivery state (KIP-932, KIP-1226). */
import { api, array, int16, int32, int64, int8, string, uuid, type Decoded, type Input } from '../schema.ts'
import { deadLetterWriter } from './dead-letter-writer.ts'

export const writeShareGroupStateApi = api(85, {
  name: 'WriteShareGroupState',
  versions: '0-1',
  flexible: '0+',
  request: {
    groupId: string('0+'),
    topics: array('0+', {
      topicId: uuid('0+'),
      partitions: array('0+', {
        partition: int32('0+'),
        stateEpoch: int32('0+'),
        leaderEpoch: int32('0+'),
        startOffset: int64('0+', { about: '-1 if unchanged.' }),
        deliveryCompleteCount: int32('1+', { default: -1, ignorable: true }),
        stateBatches: array('0+', {
          firstOffset: int64('0+'),
          lastOffset: int64('0+'),
          deliveryState: int8('0+', { about: '0 available, 2 acknowledged, 3 archiving, 4 archived.' }),
          deliveryCount: int16('0+'),
        }),
        deadLetterWriter,
      }),
    }),
  },
  response: {
    results: array('0+', {
      topicId: uuid('0+'),
      partitions: array('0+', {
        partition: int32('0+'),
        errorCode: int16('0+'),
        errorMessage: string('0+', { nullable: true, default: null }),
      }),
    }),
  },
})
export type WriteShareGroupStateRequest = Decoded<typeof writeShareGroupStateApi.request>
export type WriteShareGroupStateResponse = Decoded<typeof writeShareGroupStateApi.response>
export type WriteShareGroupStateResponseInput = Input<typeof writeShareGroupStateApi.response>
