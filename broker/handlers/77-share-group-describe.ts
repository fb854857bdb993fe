/** ShareGroupDescribe, version 1: the members of share groups (KIP-932) and their assignments. */
import { shareGroupDescribeApi } from '../protocol/messages/77-share-group-describe.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { withGroupOperations } from './support/authorized-operations.ts'
import type { BrokerContext } from './support/broker-context.ts'

export function shareGroupDescribeHandler(broker: BrokerContext): ApiHandler {
  return defineApi(shareGroupDescribeApi, {
    handle: async ({ groupIds, includeAuthorizedOperations }) => ({
      groups: withGroupOperations(await broker.groups.describeShareGroups(groupIds), includeAuthorizedOperations),
    }),
    errorResponse: ({ groupIds }, errorCode, errorMessage) => ({
      groups: groupIds.map((groupId) => ({ groupId, errorCode, errorMessage })),
    }),
  })
}
