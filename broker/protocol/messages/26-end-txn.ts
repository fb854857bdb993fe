/**
 * EndTxn (API key 26): commits or aborts a transaction. Version 5 bumps the producer epoch (KIP-890).
 */
import { api, bool, int16, int32, int64, string, type Decoded } from '../schema.ts'

export const endTxnApi = api(26, {
  name: 'EndTxn',
  versions: '0-5',
  flexible: '3+',
  request: {
    transactionalId: string('0+'),
    producerId: int64('0+'),
    producerEpoch: int16('0+'),
    committed: bool('0+'),
  },
  response: {
    throttleTimeMs: int32('0+'),
    errorCode: int16('0+'),
    producerId: int64('5+', { default: -1, ignorable: true }),
    producerEpoch: int16('5+', { default: -1, ignorable: true }),
  },
})
export type EndTxnRequest = Decoded<typeof endTxnApi.request>
export type EndTxnResponse = Decoded<typeof endTxnApi.response>
