/** SaslHandshake (API key 17): selects a mechanism. Bare SASL messages follow version 0, SaslAuthenticate requests follow version 1. */
import { api, array, int16, string } from '../schema.ts'

export const saslHandshakeApi = api(17, {
  name: 'SaslHandshake',
  versions: '0-1',
  request: { mechanism: string('0+') },
  response: { errorCode: int16('0+'), mechanisms: array('0+', 'string') },
})
