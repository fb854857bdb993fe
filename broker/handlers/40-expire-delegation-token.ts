/** ExpireDelegationToken, versions 1 and 2: always refused. */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { expireDelegationTokenApi } from '../protocol/messages/40-expire-delegation-token.ts'
import { noTimestamp, tokenError } from './support/delegation-tokens.ts'

export function expireDelegationTokenHandler(): ApiHandler {
  return defineApi(expireDelegationTokenApi, {
    handle: (_request, context) => {
      const errorCode = tokenError(context)
      return { errorCode, expiryTimestampMs: noTimestamp(errorCode) }
    },
    errorResponse: (_request, errorCode) => ({ errorCode }),
  })
}
