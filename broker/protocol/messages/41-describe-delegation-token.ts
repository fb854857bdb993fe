/**
 * DescribeDelegationToken (API key 41): the tokens of some owners (KIP-48).
 */
import { api, array, bytes, int16, int32, int64, string } from '../schema.ts'

const principal = { principalType: string('0+'), principalName: string('0+') }

export const describeDelegationTokenApi = api(41, {
  name: 'DescribeDelegationToken',
  versions: '1-3',
  flexible: '2+',
  request: {
    owners: array('0+', principal, { nullable: true, about: 'Null for all owners.' }),
  },
  response: {
    errorCode: int16('0+'),
    tokens: array('0+', {
      ...principal,
      tokenRequesterPrincipalType: string('3+'),
      tokenRequesterPrincipalName: string('3+'),
      issueTimestamp: int64('0+'),
      expiryTimestamp: int64('0+'),
      maxTimestamp: int64('0+'),
      tokenId: string('0+'),
      hmac: bytes('0+'),
      renewers: array('0+', principal),
    }),
    throttleTimeMs: int32('0+', { about: 'How long the client is throttled by a quota.' }),
  },
})
