/** ReadShareGroupState, version 0: a partition's leader loads a share group's delivery state (KIP-932). For brokers only. */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import { readShareGroupStateApi } from '../protocol/messages/84-read-share-group-state.ts'
import type { BrokerContext } from './support/broker-context.ts'

export function readShareGroupStateHandler(broker: BrokerContext): ApiHandler {
  return defineApi(readShareGroupStateApi, {
    isPipelined: true,
    isOfBroker: () => true,
    handle: (request, { isPeer }) => {
      if (!isPeer) throw new KafkaError(ErrorCode.CLUSTER_AUTHORIZATION_FAILED)
      return broker.groups.readShareState(request)
    },
    errorResponse: ({ topics }, errorCode, errorMessage) => ({
      results: topics.map(({ topicId, partitions }) => ({
        topicId,
        partitions: partitions.map(({ partition }) => ({ partition, errorCode, errorMessage })),
      })),
    }),
  })
}
