/** ListGroups, versions 0 to 5: the groups that this broker coordinates, by state (KIP-518) and type (KIP-848). */
import { ErrorCode } from '../protocol/error-codes.ts'
import { listGroupsApi } from '../protocol/messages/16-list-groups.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'

export function listGroupsHandler(broker: BrokerContext): ApiHandler {
  return defineApi(listGroupsApi, {
    handle: async ({ statesFilter, typesFilter }) => ({
      errorCode: ErrorCode.NONE,
      groups: await broker.groups.listGroups(statesFilter, typesFilter),
    }),
    errorResponse: (_request, errorCode) => ({ errorCode }),
  })
}
