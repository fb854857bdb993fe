/**
 * OffsetDelete (API key 47): deletes committed positions of a group (KIP-496). It has no flexible version.
 */
import { api, array, int16, int32, string, type Decoded, type Input } from '../schema.ts'

export const offsetDeleteApi = api(47, {
  name: 'OffsetDelete',
  versions: '0',
  request: {
    groupId: string('0+'),
    topics: array('0+', {
      name: string('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
      }),
    }),
  },
  response: {
    errorCode: int16('0+'),
    throttleTimeMs: int32('0+', { ignorable: true, about: 'How long the client is throttled by a quota.' }),
    topics: array('0+', {
      name: string('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        errorCode: int16('0+'),
      }),
    }),
  },
})
export type OffsetDeleteRequest = Decoded<typeof offsetDeleteApi.request>
export type OffsetDeleteResponse = Decoded<typeof offsetDeleteApi.response>
export type OffsetDeleteResponseInput = Input<typeof offsetDeleteApi.response>
