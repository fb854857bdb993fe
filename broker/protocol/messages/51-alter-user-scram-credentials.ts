/** AlterUserScramCredentials (API key 51): sets and deletes SCRAM credentials (KIP-554). */
import { api, array, bytes, int16, int32, int8, string, type Decoded } from '../schema.ts'

export const alterUserScramCredentialsApi = api(51, {
  name: 'AlterUserScramCredentials',
  versions: '0',
  flexible: '0+',
  request: {
    deletions: array('0+', { name: string('0+'), mechanism: int8('0+') }),
    upsertions: array('0+', {
      name: string('0+'),
      mechanism: int8('0+', { about: '1: SCRAM-SHA-256; 2: SCRAM-SHA-512.' }),
      iterations: int32('0+'),
      salt: bytes('0+'),
      saltedPassword: bytes('0+'),
    }),
  },
  response: {
    throttleTimeMs: int32('0+', { about: 'How long the client is throttled by a quota.' }),
    results: array('0+', {
      user: string('0+'),
      errorCode: int16('0+'),
      errorMessage: string('0+', { nullable: true }),
    }),
  },
})
export type AlterUserScramCredentialsRequest = Decoded<typeof alterUserScramCredentialsApi.request>
