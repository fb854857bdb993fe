/** DescribeDelegationToken, versions 1 to 3: always refused. */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { describeDelegationTokenApi } from '../protocol/messages/41-describe-delegation-token.ts'
import { tokenError } from './support/delegation-tokens.ts'

export function describeDelegationTokenHandler(): ApiHandler {
  return defineApi(describeDelegationTokenApi, {
    handle: (_request, context) => ({ errorCode: tokenError(context) }),
    errorResponse: (_request, errorCode) => ({ errorCode }),
  })
}
