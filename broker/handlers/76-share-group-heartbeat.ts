/** ShareGroupHeartbeat, version 1: a member of a share group (KIP-932) joins, is assigned partitions, and leaves. */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { shareGroupHeartbeatApi } from '../protocol/messages/76-share-group-heartbeat.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { groupClient } from './support/group-client.ts'

export function shareGroupHeartbeatHandler(broker: BrokerContext): ApiHandler {
  return defineApi(shareGroupHeartbeatApi, {
    isPipelined: true,
    handle: (request, context) => broker.groups.shareGroupHeartbeat(request, groupClient(context)),
    errorResponse: (_request, errorCode, errorMessage) => ({ errorCode, errorMessage }),
  })
}
