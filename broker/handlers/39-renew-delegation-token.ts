/** RenewDelegationToken, versions 1 and 2: always refused. */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { renewDelegationTokenApi } from '../protocol/messages/39-renew-delegation-token.ts'
import { noTimestamp, tokenError } from './support/delegation-tokens.ts'

export function renewDelegationTokenHandler(): ApiHandler {
  return defineApi(renewDelegationTokenApi, {
    handle: (_request, context) => {
      const errorCode = tokenError(context)
      return { errorCode, expiryTimestampMs: noTimestamp(errorCode) }
    },
    errorResponse: (_request, errorCode) => ({ errorCode }),
  })
}
