/** SaslHandshake, versions 0 to 1, on a connection that expects none. Logins are handled by the connection's SaslSession. */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { saslHandshakeRequest, saslHandshakeResponse } from '../protocol/messages/17-sasl-handshake.ts'

export function saslHandshakeHandler(): ApiHandler {
  return defineApi({
    apiKey: ApiKey.SaslHandshake,
    name: 'SaslHandshake',
    versions: [0, 1],
    request: saslHandshakeRequest,
    response: saslHandshakeResponse,
    handle: () => ({ errorCode: ErrorCode.ILLEGAL_SASL_STATE }),
    errorResponse: (_request, errorCode) => ({ errorCode }),
  })
}
