/**
 * DescribeUserScramCredentials (API key 50): which SCRAM credentials users have, without what they are (KIP-554).
 */
import { api, array, int16, int32, int8, string, type Decoded } from '../schema.ts'

export const describeUserScramCredentialsApi = api(50, {
  name: 'DescribeUserScramCredentials',
  versions: '0',
  flexible: '0+',
  request: {
    users: array('0+', { name: string('0+') }, { nullable: true, about: 'Null or empty for all users.' }),
  },
  response: {
    throttleTimeMs: int32('0+', { about: 'How long the client is throttled by a quota.' }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: true }),
    results: array('0+', {
      user: string('0+'),
      errorCode: int16('0+'),
      errorMessage: string('0+', { nullable: true }),
      credentialInfos: array('0+', {
        mechanism: int8('0+', { about: '1: SCRAM-SHA-256; 2: SCRAM-SHA-512.' }),
        iterations: int32('0+'),
      }),
    }),
  },
})
export type DescribeUserScramCredentialsRequest = Decoded<typeof describeUserScramCredentialsApi.request>
export type DescribeUserScramCredentialsResponse = Decoded<typeof describeUserScramCredentialsApi.response>
