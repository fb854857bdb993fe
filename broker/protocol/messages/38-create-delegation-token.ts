/**
 * CreateDelegationToken (API key 38): a short-lived secret that logs in as its owner (KIP-48).
 *
 * Version 3 creates tokens for other owners (KIP-373).
 */
import { api, array, bytes, int16, int32, int64, string, type Decoded } from '../schema.ts'

export const createDelegationTokenApi = api(38, {
  name: 'CreateDelegationToken',
  versions: '1-3',
  flexible: '2+',
  request: {
    ownerPrincipalType: string('3+', { nullable: true }),
    ownerPrincipalName: string('3+', { nullable: true, about: 'Null or empty for the sender.' }),
    renewers: array('0+', {
      principalType: string('0+'),
      principalName: string('0+'),
    }),
    maxLifetimeMs: int64('0+', { about: '-1 for the default of the broker.' }),
  },
  response: {
    errorCode: int16('0+'),
    principalType: string('0+'),
    principalName: string('0+', { about: 'The owner.' }),
    tokenRequesterPrincipalType: string('3+'),
    tokenRequesterPrincipalName: string('3+'),
    issueTimestampMs: int64('0+'),
    expiryTimestampMs: int64('0+'),
    maxTimestampMs: int64('0+'),
    tokenId: string('0+'),
    hmac: bytes('0+'),
    throttleTimeMs: int32('0+', { about: 'How long the client is throttled by a quota.' }),
  },
})
export type CreateDelegationTokenRequest = Decoded<typeof createDelegationTokenApi.request>
