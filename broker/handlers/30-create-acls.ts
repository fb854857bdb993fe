/** CreateAcls, versions 1 to 3. Without security it returns SECURITY_DISABLED, as Kafka does. */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { createAclsApi } from '../protocol/messages/30-create-acls.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { NO_AUTHORIZER } from './support/no-authorizer.ts'

export function createAclsHandler({ access, aclAdmin }: BrokerContext): ApiHandler {
  return defineApi(createAclsApi, {
    handle: async ({ creations }, context) => {
      if (access === undefined || aclAdmin === undefined) return { results: creations.map(() => NO_AUTHORIZER) }
      const bindings = creations.map((creation) => ({ ...creation, patternType: creation.resourcePatternType }))
      return { results: await aclAdmin.create(bindings, access.of(context, 'CreateAcls')) }
    },
    errorResponse: ({ creations }, errorCode, errorMessage) => ({
      results: creations.map(() => ({ errorCode, errorMessage })),
    }),
  })
}
