/** WriteShareGroupState, versions 0 and 1: a partition's leader stores changes to a share group's delivery state (KIP-932). For brokers only. */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import { writeShareGroupStateApi } from '../protocol/messages/85-write-share-group-state.ts'
import type { BrokerContext } from './support/broker-context.ts'

export function writeShareGroupStateHandler(broker: BrokerContext): ApiHandler {
  return defineApi(writeShareGroupStateApi, {
    isPipelined: true,
    isOfBroker: () => true,
    handle: (request, { isPeer }) => {
      if (!isPeer) throw new KafkaError(ErrorCode.CLUSTER_AUTHORIZATION_FAILED)
      return broker.groups.writeShareState(request)
    },
    errorResponse: ({ topics }, errorCode, errorMessage) => ({
      results: topics.map(({ topicId, partitions }) => ({
        topicId,
        partitions: partitions.map(({ partition }) => ({ partition, errorCode, errorMessage })),
      })),
    }),
  })
}
