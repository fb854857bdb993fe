/** DeleteShareGroupOffsets (API key 92): deletes an empty share group's state for whole topics (KIP-932). */
import { array, int16, int32, request, response, string, uuid, type Decoded, type Input } from '../schema.ts'

export const deleteShareGroupOffsetsRequest = request(92, {
  name: 'DeleteShareGroupOffsetsRequest',
  versions: '0',
  flexible: '0+',
  fields: {
    groupId: string('0+'),
    topics: array('0+', {
      topicName: string('0+'),
    }),
  },
})
export type DeleteShareGroupOffsetsRequest = Decoded<typeof deleteShareGroupOffsetsRequest>

export const deleteShareGroupOffsetsResponse = response(92, {
  name: 'DeleteShareGroupOffsetsResponse',
  versions: '0',
  flexible: '0+',
  fields: {
    throttleTimeMs: int32('0+'),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: true, default: null }),
    responses: array('0+', {
      topicName: string('0+'),
      topicId: uuid('0+'),
      errorCode: int16('0+'),
      errorMessage: string('0+', { nullable: true, default: null }),
    }),
  },
})
export type DeleteShareGroupOffsetsResponse = Decoded<typeof deleteShareGroupOffsetsResponse>
export type DeleteShareGroupOffsetsResponseInput = Input<typeof deleteShareGroupOffsetsResponse>
