/** SaslHandshake (API key 17): selects a mechanism. Bare SASL messages follow version 0, SaslAuthenticate requests follow version 1. */
import { array, int16, request, response, string } from '../schema.ts'

export const saslHandshakeRequest = request(17, {
  name: 'SaslHandshakeRequest',
  versions: '0-1',
  fields: { mechanism: string('0+') },
})

export const saslHandshakeResponse = response(17, {
  name: 'SaslHandshakeResponse',
  versions: '0-1',
  fields: { errorCode: int16('0+'), mechanisms: array('0+', 'string') },
})
