/** DescribeAcls, versions 1 to 3. Returns SECURITY_DISABLED, as Kafka does without an authorizer. */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import { describeAclsRequest, describeAclsResponse } from '../protocol/messages/29-describe-acls.ts'
import { NO_AUTHORIZER } from './support/no-authorizer.ts'

export function describeAclsHandler(): ApiHandler {
  return defineApi({
    apiKey: ApiKey.DescribeAcls,
    name: 'DescribeAcls',
    versions: [1, 3],
    request: describeAclsRequest,
    response: describeAclsResponse,
    handle: () => ({ ...NO_AUTHORIZER }),
    errorResponse: (_request, errorCode, errorMessage) => ({ errorCode, errorMessage }),
  })
}
