/** Heartbeat, versions 0 to 4: a member of a classic group says that it lives, and hears of rebalances. */
import { heartbeatApi } from '../protocol/messages/12-heartbeat.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { groupClient } from './support/group-client.ts'

export function heartbeatHandler(broker: BrokerContext): ApiHandler {
  return defineApi(heartbeatApi, {
    isPipelined: true,
    handle: (request, context) => broker.groups.heartbeat(request, groupClient(context)),
    errorResponse: (_request, errorCode) => ({ errorCode }),
  })
}
