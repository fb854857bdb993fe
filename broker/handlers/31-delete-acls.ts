/** DeleteAcls, versions 1 to 3. Returns SECURITY_DISABLED, as Kafka does without an authorizer. */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import { deleteAclsRequest, deleteAclsResponse } from '../protocol/messages/31-delete-acls.ts'
import { NO_AUTHORIZER } from './support/no-authorizer.ts'

export function deleteAclsHandler(): ApiHandler {
  return defineApi({
    apiKey: ApiKey.DeleteAcls,
    name: 'DeleteAcls',
    versions: [1, 3],
    request: deleteAclsRequest,
    response: deleteAclsResponse,
    handle: ({ filters }) => ({ filterResults: filters.map(() => NO_AUTHORIZER) }),
    errorResponse: ({ filters }, errorCode, errorMessage) => ({
      filterResults: filters.map(() => ({ errorCode, errorMessage })),
    }),
  })
}
