/** AlterShareGroupOffsets (API key 91): resets the start offsets of an empty share group (KIP-932). */
import { array, int16, int32, int64, request, response, string, uuid, type Decoded, type Input } from '../schema.ts'

export const alterShareGroupOffsetsRequest = request(91, {
  name: 'AlterShareGroupOffsetsRequest',
  versions: '0',
  flexible: '0+',
  fields: {
    groupId: string('0+'),
    topics: array('0+', {
      topicName: string('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        startOffset: int64('0+'),
      }),
    }),
  },
})
export type AlterShareGroupOffsetsRequest = Decoded<typeof alterShareGroupOffsetsRequest>

export const alterShareGroupOffsetsResponse = response(91, {
  name: 'AlterShareGroupOffsetsResponse',
  versions: '0',
  flexible: '0+',
  fields: {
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
export type AlterShareGroupOffsetsResponse = Decoded<typeof alterShareGroupOffsetsResponse>
export type AlterShareGroupOffsetsResponseInput = Input<typeof alterShareGroupOffsetsResponse>
