/**
 * WriteTxnMarkers (API key 27): ends transactions in partitions. Sent by coordinators, and for manual aborts (KIP-664).
 */
import {
  api,
  array,
  bool,
  FIRST_PRIVATE_TAG,
  int8,
  int16,
  int32,
  int64,
  string,
  type Decoded,
  type Input,
  exactInt64,
} from '../schema.ts'

export const writeTxnMarkersApi = api(27, {
  name: 'WriteTxnMarkers',
  versions: '1-2',
  flexible: '1+',
  request: {
    markers: array('0+', {
      producerId: exactInt64('0+'),
      producerEpoch: int16('0+'),
      transactionResult: bool('0+'),
      topics: array('0+', {
        name: string('0+'),
        partitionIndexes: array('0+', 'int32'),
        leaderEpochs: array('1+', 'int32', {
          tag: FIRST_PRIVATE_TAG,
          about: 'The expected leader epoch of each partition (T8).',
        }),
      }),
      coordinatorEpoch: int32('0+'),
      transactionVersion: int8('2+', { ignorable: true }),
      prepareOffset: int64('1+', {
        default: -1,
        tag: FIRST_PRIVATE_TAG,
        about: 'The offset of the decision in the transaction log; -1 in a manual abort (T8).',
      }),
    }),
  },
  response: {
    markers: array('0+', {
      producerId: exactInt64('0+'),
      topics: array('0+', {
        name: string('0+'),
        partitions: array('0+', {
          partitionIndex: int32('0+'),
          errorCode: int16('0+'),
        }),
      }),
    }),
  },
})
export type WriteTxnMarkersRequest = Decoded<typeof writeTxnMarkersApi.request>
export type WriteTxnMarkersResponse = Decoded<typeof writeTxnMarkersApi.response>
export type WriteTxnMarkersResponseInput = Input<typeof writeTxnMarkersApi.response>
