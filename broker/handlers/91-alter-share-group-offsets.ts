/** AlterShareGroupOffsets, version 0: resets the start offsets of a share group without members (KIP-932). */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import {
  alterShareGroupOffsetsRequest,
  alterShareGroupOffsetsResponse,
} from '../protocol/messages/91-alter-share-group-offsets.ts'
import type { BrokerContext } from './support/broker-context.ts'

export function alterShareGroupOffsetsHandler(broker: BrokerContext): ApiHandler {
  return defineApi({
    apiKey: ApiKey.AlterShareGroupOffsets,
    name: 'AlterShareGroupOffsets',
    versions: [0, 0],
    request: alterShareGroupOffsetsRequest,
    response: alterShareGroupOffsetsResponse,
    handle: (request) => broker.groups.alterShareOffsets(request),
    errorResponse: (_request, errorCode, errorMessage) => ({ errorCode, errorMessage }),
  })
}
