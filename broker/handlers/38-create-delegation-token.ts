/** CreateDelegationToken, versions 1 to 3: always refused. */
import { defineApi, type ApiHandler, type RequestContext } from '../network/api-handler.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import {
  createDelegationTokenApi,
  type CreateDelegationTokenRequest,
} from '../protocol/messages/38-create-delegation-token.ts'
import type { Input } from '../protocol/schema.ts'
import { noTimestamp, ownerOf, tokenError, USER_TYPE } from './support/delegation-tokens.ts'

const FIRST_VERSION_WITH_REQUESTER = 3

export function createDelegationTokenHandler(): ApiHandler {
  return defineApi(createDelegationTokenApi, {
    handle: (request, context) => {
      const isInvalid = context.isAuthenticated && request.renewers.some((each) => each.principalType !== USER_TYPE)
      return refusal(request, isInvalid ? ErrorCode.INVALID_PRINCIPAL_TYPE : tokenError(context), context)
    },
    errorResponse: (request, errorCode, _message, context) => refusal(request, errorCode, context),
  })
}

function refusal(
  request: CreateDelegationTokenRequest,
  errorCode: ErrorCode,
  context: RequestContext,
): Input<typeof createDelegationTokenApi.response> {
  const timestamp = noTimestamp(errorCode)
  return {
    errorCode,
    ...ownerOf(request, context),
    ...(context.apiVersion >= FIRST_VERSION_WITH_REQUESTER && {
      tokenRequesterPrincipalType: USER_TYPE,
      tokenRequesterPrincipalName: context.user,
    }),
    issueTimestampMs: timestamp,
    expiryTimestampMs: timestamp,
    maxTimestampMs: timestamp,
  }
}
