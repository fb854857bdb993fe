/** DescribeGroups, versions 0 to 6: the members of classic groups and what they own. */
import { describeGroupsApi } from '../protocol/messages/15-describe-groups.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { withGroupOperations } from './support/authorized-operations.ts'
import type { BrokerContext } from './support/broker-context.ts'

const FIRST_VERSION_WITH_MESSAGE = 6

export function describeGroupsHandler(broker: BrokerContext): ApiHandler {
  return defineApi(describeGroupsApi, {
    handle: async ({ groups, includeAuthorizedOperations }, { apiVersion }) => {
      const described = await broker.groups.describeClassicGroups(groups, apiVersion)
      const isTold = apiVersion >= FIRST_VERSION_WITH_MESSAGE
      return {
        groups: withGroupOperations(described, includeAuthorizedOperations).map(({ errorMessage, ...group }) => ({
          ...group,
          ...(isTold && { errorMessage }),
        })),
      }
    },
    errorResponse: ({ groups }, errorCode) => ({ groups: groups.map((groupId) => ({ groupId, errorCode })) }),
  })
}
