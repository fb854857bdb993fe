/** AlterShareGroupOffsets (API key 91): resets the start offsets of an empty share group (KIP-932). */
import { api, array, int16, int32, int64, string, uuid, type Decoded, type Input } from '../schema.ts'

export const alterShareGroupOffsetsApi = api(91, {
  name: 'AlterShareGroupOffsets',
  versions: '0',
  flexible: '0+',
  request: {
    groupId: string('0+'),
    topics: array('0+', {
      topicName: string('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        startOffset: int64('0+'),
      }),
    }),
  },
  response: {
    throttleTimeMs: int32('0+'),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: true, default: null }),
    responses: array('0+', {
      topicName: string('0+'),
      topicId: uuid('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        errorCode: int16('0+'),
        errorMessage: string('0+', { nullable: true, default: null }),
      }),
    }),
  },
})
export type AlterShareGroupOffsetsRequest = Decoded<typeof alterShareGroupOffsetsApi.request>
export type AlterShareGroupOffsetsResponse = Decoded<typeof alterShareGroupOffsetsApi.response>
export type AlterShareGroupOffsetsResponseInput = Input<typeof alterShareGroupOffsetsApi.response>
