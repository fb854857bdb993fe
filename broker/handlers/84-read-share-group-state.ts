/** ReadShareGroupState, version 0: a partition's leader loads a share group's delivery state (KIP-932), or is reminded to (Q18). For brokers only. */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { readShareGroupStateApi } from '../protocol/messages/84-read-share-group-state.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { requirePeer, shareStateError } from './support/share-state.ts'

export function readShareGroupStateHandler(broker: BrokerContext): ApiHandler {
  return defineApi(readShareGroupStateApi, {
    isPipelined: true,
    isOfBroker: () => true,
    handle: async (request, context) => {
      requirePeer(context)
      if (!request.isReminder) return broker.groups.readShareState(request)
      const shares = await broker.loadShares()
      for (const { topicId, partitions } of request.topics)
        for (const { partition } of partitions) shares.resumeDeadLetters(request.groupId, topicId, partition)
      return {}
    },
    errorResponse: shareStateError,
  })
}
