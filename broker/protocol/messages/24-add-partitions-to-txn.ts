/**
 * AddPartitionsToTxn (API key 24): adds partitions to a transaction.
 *
 * Clients send versions 0-3. Partition leaders send 4 and later, to add or only to verify (KIP-890).
 */
import {
  api,
  array,
  bool,
  FIRST_PRIVATE_TAG,
  int16,
  int32,
  int64,
  string,
  type Decoded,
  type Input,
} from '../schema.ts'

export const addPartitionsToTxnApi = api(24, {
  name: 'AddPartitionsToTxn',
  versions: '0-5',
  flexible: '3+',
  request: {
    transactions: array('4+', {
      transactionalId: string('4+'),
      producerId: int64('4+'),
      producerEpoch: int16('4+'),
      verifyOnly: bool('4+'),
      topics: array('4+', {
        name: string('0+'),
        partitions: array('0+', 'int32'),
      }),
    }),
    v3AndBelowTransactionalId: string('0-3'),
    v3AndBelowProducerId: int64('0-3'),
    v3AndBelowProducerEpoch: int16('0-3'),
    v3AndBelowTopics: array('0-3', {
      name: string('0+'),
      partitions: array('0+', 'int32'),
    }),
  },
  response: {
    throttleTimeMs: int32('0+'),
    errorCode: int16('4+', { ignorable: true }),
    resultsByTransaction: array('4+', {
      transactionalId: string('4+'),
      topicResults: array('4+', {
        name: string('0+'),
        resultsByPartition: array('0+', {
          partitionIndex: int32('0+'),
          partitionErrorCode: int16('0+'),
        }),
      }),
      coordinatorEpoch: int32('4+', {
        default: -1,
        tag: FIRST_PRIVATE_TAG,
        about: 'The epoch of the coordinator that answered (T6).',
      }),
    }),
    resultsByTopicV3AndBelow: array('0-3', {
      name: string('0+'),
      resultsByPartition: array('0+', {
        partitionIndex: int32('0+'),
        partitionErrorCode: int16('0+'),
      }),
    }),
  },
})
export type AddPartitionsToTxnRequest = Decoded<typeof addPartitionsToTxnApi.request>
export type AddPartitionsToTxnResponse = Decoded<typeof addPartitionsToTxnApi.response>
export type AddPartitionsToTxnResponseInput = Input<typeof addPartitionsToTxnApi.response>
