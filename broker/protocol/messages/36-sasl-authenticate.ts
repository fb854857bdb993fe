/** SaslAuthenticate (API key 36): one step of a SASL exchange. Version 1 adds the session lifetime (KIP-368). */
import { api, bytes, int16, int64, string } from '../schema.ts'

export const saslAuthenticateApi = api(36, {
  name: 'SaslAuthenticate',
  versions: '0-2',
  flexible: '2+',
  request: { authBytes: bytes('0+') },
  response: {
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: true }),
    authBytes: bytes('0+'),
    sessionLifetimeMs: int64('1+', { ignorable: true, about: '0 if the session does not expire.' }),
  },
})
