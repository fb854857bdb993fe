/**
 * AddOffsetsToTxn (API key 25): adds a group's partition of `__consumer_offsets` to a transaction.
 */
import { api, int16, int32, int64, string, type Decoded } from '../schema.ts'

export const addOffsetsToTxnApi = api(25, {
  name: 'AddOffsetsToTxn',
  versions: '0-4',
  flexible: '3+',
  request: {
    transactionalId: string('0+'),
    producerId: int64('0+'),
    producerEpoch: int16('0+'),
    groupId: string('0+'),
  },
  response: {
    throttleTimeMs: int32('0+'),
    errorCode: int16('0+'),
  },
})
export type AddOffsetsToTxnRequest = Decoded<typeof addOffsetsToTxnApi.request>
export type AddOffsetsToTxnResponse = Decoded<typeof addOffsetsToTxnApi.response>
