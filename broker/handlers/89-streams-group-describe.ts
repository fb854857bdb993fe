/** StreamsGroupDescribe, version 0: the topology, members and tasks of streams groups (KIP-1071). */
import { streamsGroupDescribeApi } from '../protocol/messages/89-streams-group-describe.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { withGroupOperations } from './support/authorized-operations.ts'
import type { BrokerContext } from './support/broker-context.ts'

export function streamsGroupDescribeHandler(broker: BrokerContext): ApiHandler {
  return defineApi(streamsGroupDescribeApi, {
    handle: async ({ groupIds, includeAuthorizedOperations }) => ({
      groups: withGroupOperations(await broker.groups.describeStreamsGroups(groupIds), includeAuthorizedOperations),
    }),
    errorResponse: ({ groupIds }, errorCode, errorMessage) => ({
      groups: groupIds.map((groupId) => ({ groupId, errorCode, errorMessage })),
    }),
  })
}
