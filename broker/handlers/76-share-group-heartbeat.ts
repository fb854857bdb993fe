/** ShareGroupHeartbeat, version 1: a member of a share group (KIP-932) joins, is assigned partitions, and leaves. */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import {
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
} from '../protocol/messages/76-share-group-heartbeat.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { groupClient } from './support/group-client.ts'

export function shareGroupHeartbeatHandler(broker: BrokerContext): ApiHandler {
  return defineApi({
    apiKey: ApiKey.ShareGroupHeartbeat,
    name: 'ShareGroupHeartbeat',
    versions: [1, 1],
    request: shareGroupHeartbeatRequest,
    response: shareGroupHeartbeatResponse,
    isPipelined: true,
    handle: (request, context) => broker.groups.shareGroupHeartbeat(request, groupClient(context)),
    errorResponse: (_request, errorCode, errorMessage) => ({ errorCode, errorMessage }),
  })
}
