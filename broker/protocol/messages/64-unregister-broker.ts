/**
 * UnregisterBroker (API key 64): takes a broker out of the metadata for good (KIP-631).
 */
import { api, int16, int32, string, type Decoded } from '../schema.ts'

export const unregisterBrokerApi = api(64, {
  name: 'UnregisterBroker',
  versions: '0',
  flexible: '0+',
  request: {
    brokerId: int32('0+'),
  },
  response: {
    throttleTimeMs: int32('0+', { about: 'How long the client is throttled by a quota.' }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: true }),
  },
})
export type UnregisterBrokerRequest = Decoded<typeof unregisterBrokerApi.request>
export type UnregisterBrokerResponse = Decoded<typeof unregisterBrokerApi.response>
