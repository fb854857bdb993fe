/** DeleteAcls, versions 1 to 3. Without security it returns SECURITY_DISABLED, as Kafka does. */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { deleteAclsApi } from '../protocol/messages/31-delete-acls.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { NO_AUTHORIZER } from './support/no-authorizer.ts'

export function deleteAclsHandler({ access, aclAdmin }: BrokerContext): ApiHandler {
  return defineApi(deleteAclsApi, {
    handle: async ({ filters }, context) => {
      if (access === undefined || aclAdmin === undefined) return { filterResults: filters.map(() => NO_AUTHORIZER) }
      return { filterResults: await aclAdmin.delete(filters, access.of(context, 'DeleteAcls')) }
    },
    errorResponse: ({ filters }, errorCode, errorMessage) => ({
      filterResults: filters.map(() => ({ errorCode, errorMessage })),
    }),
  })
}
