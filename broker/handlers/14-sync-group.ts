/** SyncGroup, versions 0 to 5: the leader of a classic group hands in the assignment, all members get theirs. */
import { syncGroupApi } from '../protocol/messages/14-sync-group.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { groupClient } from './support/group-client.ts'
import { ErrorCode } from '../protocol/error-codes.ts'

export function syncGroupHandler(broker: BrokerContext): ApiHandler {
  return defineApi(syncGroupApi, {
    handle: (request, context) =>
      context.apiVersion >= 5 && (request.protocolType === null || request.protocolName === null)
        ? { errorCode: ErrorCode.INCONSISTENT_GROUP_PROTOCOL }
        : broker.groups.syncGroup(request, groupClient(context)),
    errorResponse: (_request, errorCode) => ({ errorCode }),
  })
}
