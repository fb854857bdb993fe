/** OffsetCommit, versions 2 to 10. Answered once the offsets are committed on all in-sync replicas. */
import { offsetCommitApi } from '../protocol/messages/08-offset-commit.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { groupClient } from './support/group-client.ts'
import { checkOffsetRange } from './support/committed-offsets.ts'

export function offsetCommitHandler(broker: BrokerContext): ApiHandler {
  return defineApi(offsetCommitApi, {
    isPipelined: true,
    handle: (request, context) => {
      checkOffsetRange(broker, request.topics)
      return broker.groups.commitOffsets(request, groupClient(context))
    },
    errorResponse: (request, errorCode) => ({
      topics: request.topics.map(({ name, topicId, partitions }) => ({
        name,
        topicId,
        partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
      })),
    }),
  })
}
