/** DeleteGroups, versions 0 to 2 (KIP-229): removes groups without members, with their offsets. */
import { deleteGroupsApi } from '../protocol/messages/42-delete-groups.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'

export function deleteGroupsHandler(broker: BrokerContext): ApiHandler {
  return defineApi(deleteGroupsApi, {
    handle: async ({ groupsNames }) => ({ results: await broker.groups.deleteGroups([...new Set(groupsNames)]) }),
    errorResponse: ({ groupsNames }, errorCode) => ({
      results: groupsNames.map((groupId) => ({ groupId, errorCode })),
    }),
  })
}
