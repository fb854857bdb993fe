/** ConsumerGroupHeartbeat, versions 0 and 1: a member of a consumer group (KIP-848) joins, lives, is assigned partitions, leaves. */
import type { TopicAccess } from '../coordinator/group/group.ts'
import { consumerGroupHeartbeatApi } from '../protocol/messages/68-consumer-group-heartbeat.ts'
import { defineApi, type ApiHandler, type RequestContext } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { groupClient } from './support/group-client.ts'

export function consumerGroupHeartbeatHandler(broker: BrokerContext): ApiHandler {
  return defineApi(consumerGroupHeartbeatApi, {
    isPipelined: true,
    handle: (request, context) =>
      broker.groups.consumerGroupHeartbeat(request, {
        ...groupClient(context),
        topicAccess: topicAccessOf(broker, context),
      }),
    errorResponse: (_request, errorCode, errorMessage) => ({ errorCode, errorMessage }),
  })
}

/** The group keeps the result, so it holds no reference to the connection. */
function topicAccessOf(
  broker: BrokerContext,
  { user, alias, isAuthenticated, isPeer, remoteAddress, listener }: RequestContext,
): TopicAccess | undefined {
  if (broker.access === undefined) return undefined
  const access = broker.access.of(
    { user, alias, isAuthenticated, isPeer, remoteAddress, listener },
    'ConsumerGroupHeartbeat',
  )
  return { version: broker.access.version, canDescribe: (topicName) => access.sees('Describe', 'Topic', topicName) }
}
