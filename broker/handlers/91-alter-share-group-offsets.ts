/** AlterShareGroupOffsets, version 0: resets the start offsets of a share group without members (KIP-932). */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { alterShareGroupOffsetsApi } from '../protocol/messages/91-alter-share-group-offsets.ts'
import type { BrokerContext } from './support/broker-context.ts'

export function alterShareGroupOffsetsHandler(broker: BrokerContext): ApiHandler {
  return defineApi(alterShareGroupOffsetsApi, {
    handle: (request) => broker.groups.alterShareOffsets(request),
    errorResponse: (_request, errorCode, errorMessage) => ({ errorCode, errorMessage }),
  })
}
