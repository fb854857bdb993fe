/** SaslAuthenticate, versions 0 to 2, on a connection that expects none. Logins are handled by the connection's SaslSession. */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { saslAuthenticateApi } from '../protocol/messages/36-sasl-authenticate.ts'

export function saslAuthenticateHandler(): ApiHandler {
  return defineApi(saslAuthenticateApi, {
    handle: () => ({ errorCode: ErrorCode.ILLEGAL_SASL_STATE, errorMessage: 'No SASL exchange is in progress.' }),
    errorResponse: (_request, errorCode) => ({ errorCode }),
  })
}
