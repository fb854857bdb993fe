/** ShareGroupDescribe, version 1: the members of share groups (KIP-932) and their assignments. */
import { ApiKey } from '../protocol/api-keys.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { shareGroupDescribeRequest, shareGroupDescribeResponse } from '../protocol/messages/77-share-group-describe.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { ALL_GROUP_OPERATIONS, OPERATIONS_NOT_REQUESTED } from './support/authorized-operations.ts'
import type { BrokerContext } from './support/broker-context.ts'

export function shareGroupDescribeHandler(broker: BrokerContext): ApiHandler {
  return defineApi({
    apiKey: ApiKey.ShareGroupDescribe,
    name: 'ShareGroupDescribe',
    versions: [1, 1],
    request: shareGroupDescribeRequest,
    response: shareGroupDescribeResponse,
    handle: async ({ groupIds, includeAuthorizedOperations }) => {
      const authorizedOperations = includeAuthorizedOperations ? ALL_GROUP_OPERATIONS : OPERATIONS_NOT_REQUESTED
      const described = await broker.groups.describeShareGroups(groupIds)
      return {
        groups: described.map((group) => ({
          ...group,
          ...((group.errorCode ?? ErrorCode.NONE) === ErrorCode.NONE && { authorizedOperations }),
        })),
      }
    },
    errorResponse: ({ groupIds }, errorCode, errorMessage) => ({
      groups: groupIds.map((groupId) => ({ groupId, errorCode, errorMessage })),
    }),
  })
}
