/** DescribeAcls, versions 1 to 3. Without security it returns SECURITY_DISABLED, as Kafka does. */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { describeAclsApi } from '../protocol/messages/29-describe-acls.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { NO_AUTHORIZER } from './support/no-authorizer.ts'

export function describeAclsHandler({ aclAdmin }: BrokerContext): ApiHandler {
  return defineApi(describeAclsApi, {
    handle: (filter) => {
      if (aclAdmin === undefined) return { ...NO_AUTHORIZER }
      const byPattern = Map.groupBy(
        aclAdmin.describe(filter),
        (acl) => `${acl.resourceType} ${acl.patternType} ${acl.resourceName}`,
      )
      return { errorMessage: null, resources: [...byPattern.values()].map((acls) => ({ ...acls[0], acls })) }
    },
    errorResponse: (_request, errorCode, errorMessage) => ({ errorCode, errorMessage }),
  })
}
