/** DeleteShareGroupOffsets (API key 92): deletes an empty share group's state for whole topics (KIP-932). */
import { api, array, int16, int32, string, uuid, type Decoded, type Input } from '../schema.ts'

export const deleteShareGroupOffsetsApi = api(92, {
  name: 'DeleteShareGroupOffsets',
  versions: '0',
  flexible: '0+',
  request: {
    groupId: string('0+'),
    topics: array('0+', {
      topicName: string('0+'),
    }),
  },
  response: {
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
export type DeleteShareGroupOffsetsRequest = Decoded<typeof deleteShareGroupOffsetsApi.request>
export type DeleteShareGroupOffsetsResponse = Decoded<typeof deleteShareGroupOffsetsApi.response>
export type DeleteShareGroupOffsetsResponseInput = Input<typeof deleteShareGroupOffsetsApi.response>
