/** WriteShareGroupState, versions 0 and 1: a partition's leader stores changes to a share group's delivery state (KIP-932). For brokers only. */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { writeShareGroupStateApi } from '../protocol/messages/85-write-share-group-state.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { requirePeer, shareStateError } from './support/share-state.ts'

export function writeShareGroupStateHandler(broker: BrokerContext): ApiHandler {
  return defineApi(writeShareGroupStateApi, {
    isPipelined: true,
    isOfBroker: () => true,
    handle: (request, context) => {
      requirePeer(context)
      return broker.groups.writeShareState(request)
    },
    errorResponse: shareStateError,
  })
}
