/**
 * DescribeTransactions (API key 65): the state of transactional ids (KIP-664).
 */
import { api, array, int16, int32, int64, string, type Decoded, type Input } from '../schema.ts'

export const describeTransactionsApi = api(65, {
  name: 'DescribeTransactions',
  versions: '0',
  flexible: '0+',
  request: {
    transactionalIds: array('0+', 'string'),
  },
  response: {
    throttleTimeMs: int32('0+'),
    transactionStates: array('0+', {
      errorCode: int16('0+'),
      transactionalId: string('0+'),
      transactionState: string('0+'),
      transactionTimeoutMs: int32('0+'),
      transactionStartTimeMs: int64('0+'),
      producerId: int64('0+'),
      producerEpoch: int16('0+'),
      topics: array('0+', {
        topic: string('0+'),
        partitions: array('0+', 'int32'),
      }),
    }),
  },
})
export type DescribeTransactionsRequest = Decoded<typeof describeTransactionsApi.request>
export type DescribeTransactionsResponse = Decoded<typeof describeTransactionsApi.response>
export type DescribeTransactionsResponseInput = Input<typeof describeTransactionsApi.response>
