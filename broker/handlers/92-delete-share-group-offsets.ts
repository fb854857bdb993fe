/** DeleteShareGroupOffsets, version 0: deletes the state that a share group without members has in whole topics (KIP-932). */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { deleteShareGroupOffsetsApi } from '../protocol/messages/92-delete-share-group-offsets.ts'
import type { BrokerContext } from './support/broker-context.ts'

export function deleteShareGroupOffsetsHandler(broker: BrokerContext): ApiHandler {
  return defineApi(deleteShareGroupOffsetsApi, {
    handle: (request) => broker.groups.deleteShareOffsets(request),
    errorResponse: (_request, errorCode, errorMessage) => ({ errorCode, errorMessage }),
  })
}
