/** OffsetDelete, version 0 (KIP-496): removes offsets of topics that the group does not subscribe to. */
import { offsetDeleteApi } from '../protocol/messages/47-offset-delete.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'

export function offsetDeleteHandler(broker: BrokerContext): ApiHandler {
  return defineApi(offsetDeleteApi, {
    handle: (request) => broker.groups.deleteOffsets(request),
    errorResponse: (_request, errorCode) => ({ errorCode }),
  })
}
