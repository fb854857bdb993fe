/** LeaveGroup, versions 0 to 5: members leave a classic group at once; an admin may remove several (KIP-345, KIP-571). */
import { leaveGroupApi } from '../protocol/messages/13-leave-group.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { groupClient } from './support/group-client.ts'

export function leaveGroupHandler(broker: BrokerContext): ApiHandler {
  return defineApi(leaveGroupApi, {
    handle: (request, context) => broker.groups.leaveGroup(request, groupClient(context)),
    errorResponse: (_request, errorCode) => ({ errorCode }),
  })
}
