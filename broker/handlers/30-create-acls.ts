/** CreateAcls, versions 1 to 3. Returns SECURITY_DISABLED, as Kafka does without an authorizer. */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import { createAclsRequest, createAclsResponse } from '../protocol/messages/30-create-acls.ts'
import { NO_AUTHORIZER } from './support/no-authorizer.ts'

export function createAclsHandler(): ApiHandler {
  return defineApi({
    apiKey: ApiKey.CreateAcls,
    name: 'CreateAcls',
    versions: [1, 3],
    request: createAclsRequest,
    response: createAclsResponse,
    handle: ({ creations }) => ({ results: creations.map(() => NO_AUTHORIZER) }),
    errorResponse: ({ creations }, errorCode, errorMessage) => ({
      results: creations.map(() => ({ errorCode, errorMessage })),
    }),
  })
}
