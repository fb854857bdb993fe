/**
 * DeleteRecords (API key 21): moves the log start offset of partitions forward.
 */
import { api, array, int16, int32, int64, string, type Decoded } from '../schema.ts'

export const deleteRecordsApi = api(21, {
  name: 'DeleteRecords',
  versions: '0-2',
  flexible: '2+',
  request: {
    topics: array('0+', {
      name: string('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        offset: int64('0+', { about: 'The new log start offset, or -1 for the high watermark.' }),
      }),
    }),
    timeoutMs: int32('0+'),
  },
  response: {
    throttleTimeMs: int32('0+', { about: 'How long the client is throttled by a quota.' }),
    topics: array('0+', {
      name: string('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        lowWatermark: int64('0+', { about: 'The smallest log start offset of the live replicas.' }),
        errorCode: int16('0+'),
      }),
    }),
  },
})
export type DeleteRecordsRequest = Decoded<typeof deleteRecordsApi.request>
export type DeleteRecordsResponse = Decoded<typeof deleteRecordsApi.response>
