/** StreamsGroupHeartbeat, version 0: a member of a streams group (KIP-1071) joins, is assigned tasks, and leaves. */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { streamsGroupHeartbeatApi, StreamsStatus } from '../protocol/messages/88-streams-group-heartbeat.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { groupClient } from './support/group-client.ts'
import { StreamsTopicCreator } from './support/streams-topic-creator.ts'

export function streamsGroupHeartbeatHandler(broker: BrokerContext): ApiHandler {
  const creator = new StreamsTopicCreator(broker)
  return defineApi(streamsGroupHeartbeatApi, {
    isPipelined: true,
    handle: async (request, context) => {
      const { response, topicsToCreate } = await broker.groups.streamsGroupHeartbeat(request, groupClient(context))
      if (topicsToCreate.length === 0) return response
      const problems = creator.create(topicsToCreate, context, 2 * (response.heartbeatIntervalMs ?? 0))
      const status = response.status?.map((each) =>
        each.statusCode === StreamsStatus.MISSING_INTERNAL_TOPICS
          ? { ...each, statusDetail: [each.statusDetail, ...problems].join('; ') }
          : each,
      )
      return { ...response, status }
    },
    errorResponse: (_request, errorCode, errorMessage) => ({ errorCode, errorMessage }),
  })
}
