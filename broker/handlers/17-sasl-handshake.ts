/** SaslHandshake, versions 0 to 1, on a connection that expects none. Logins are handled by the connection's SaslSession. */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { saslHandshakeApi } from '../protocol/messages/17-sasl-handshake.ts'

export function saslHandshakeHandler(): ApiHandler {
  return defineApi(saslHandshakeApi, {
    handle: () => ({ errorCode: ErrorCode.ILLEGAL_SASL_STATE }),
    errorResponse: (_request, errorCode) => ({ errorCode }),
  })
}
