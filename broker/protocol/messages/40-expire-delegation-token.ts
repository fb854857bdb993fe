/**
 * ExpireDelegationToken (API key 40): shortens the life of a token (KIP-48).
 */
import { api, bytes, int16, int32, int64 } from '../schema.ts'

export const expireDelegationTokenApi = api(40, {
  name: 'ExpireDelegationToken',
  versions: '1-2',
  flexible: '2+',
  request: {
    hmac: bytes('0+'),
    expiryTimePeriodMs: int64('0+'),
  },
  response: {
    errorCode: int16('0+'),
    expiryTimestampMs: int64('0+'),
    throttleTimeMs: int32('0+', { about: 'How long the client is throttled by a quota.' }),
  },
})
