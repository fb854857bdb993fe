/** ConsumerGroupDescribe, versions 0 and 1: the members of groups of the consumer protocol (KIP-848) and what they own. */
import { consumerGroupDescribeApi } from '../protocol/messages/69-consumer-group-describe.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { withGroupOperations } from './support/authorized-operations.ts'
import type { BrokerContext } from './support/broker-context.ts'

export function consumerGroupDescribeHandler(broker: BrokerContext): ApiHandler {
  return defineApi(consumerGroupDescribeApi, {
    handle: async ({ groupIds, includeAuthorizedOperations }) => ({
      groups: withGroupOperations(await broker.groups.describeConsumerGroups(groupIds), includeAuthorizedOperations),
    }),
    errorResponse: ({ groupIds }, errorCode, errorMessage) => ({
      groups: groupIds.map((groupId) => ({ groupId, errorCode, errorMessage })),
    }),
  })
}
