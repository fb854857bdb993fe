/**
 * DescribeProducers (API key 61): the producers that a partition remembers (KIP-664).
 */
import { api, array, int16, int32, int64, string, type Decoded } from '../schema.ts'

export const describeProducersApi = api(61, {
  name: 'DescribeProducers',
  versions: '0',
  flexible: '0+',
  request: {
    topics: array('0+', {
      name: string('0+'),
      partitionIndexes: array('0+', 'int32'),
    }),
  },
  response: {
    throttleTimeMs: int32('0+', { about: 'How long the client is throttled by a quota.' }),
    topics: array('0+', {
      name: string('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        errorCode: int16('0+'),
        errorMessage: string('0+', { nullable: true, default: null }),
        activeProducers: array('0+', {
          producerId: int64('0+'),
          producerEpoch: int32('0+'),
          lastSequence: int32('0+', { default: -1 }),
          lastTimestamp: int64('0+', { default: -1 }),
          coordinatorEpoch: int32('0+', { about: '-1 if no marker was written.' }),
          currentTxnStartOffset: int64('0+', { default: -1, about: '-1 if no transaction is open.' }),
        }),
      }),
    }),
  },
})
export type DescribeProducersRequest = Decoded<typeof describeProducersApi.request>
export type DescribeProducersResponse = Decoded<typeof describeProducersApi.response>
