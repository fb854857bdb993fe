/** DeleteShareGroupOffsets, version 0: deletes the state that a share group without members has in whole topics (KIP-932). */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import {
  deleteShareGroupOffsetsRequest,
  deleteShareGroupOffsetsResponse,
} from '../protocol/messages/92-delete-share-group-offsets.ts'
import type { BrokerContext } from './support/broker-context.ts'

export function deleteShareGroupOffsetsHandler(broker: BrokerContext): ApiHandler {
  return defineApi({
    apiKey: ApiKey.DeleteShareGroupOffsets,
    name: 'DeleteShareGroupOffsets',
    versions: [0, 0],
    request: deleteShareGroupOffsetsRequest,
    response: deleteShareGroupOffsetsResponse,
    handle: (request) => broker.groups.deleteShareOffsets(request),
    errorResponse: (_request, errorCode, errorMessage) => ({ errorCode, errorMessage }),
  })
}
