/** SaslAuthenticate (API key 36): one step of a SASL exchange. Version 1 adds the session lifetime (KIP-368). */
import { bytes, int16, int64, request, response, string } from '../schema.ts'

export const saslAuthenticateRequest = request(36, {
  name: 'SaslAuthenticateRequest',
  versions: '0-2',
  flexible: '2+',
  fields: { authBytes: bytes('0+') },
})

export const saslAuthenticateResponse = response(36, {
  name: 'SaslAuthenticateResponse',
  versions: '0-2',
  flexible: '2+',
  fields: {
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: true }),
    authBytes: bytes('0+'),
    sessionLifetimeMs: int64('1+', { ignorable: true, about: '0 if the session does not expire.' }),
  },
})
