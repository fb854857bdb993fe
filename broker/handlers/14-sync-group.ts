/** SyncGroup, versions 0 to 5: the leader of a classic group hands in the assignment, all members get theirs. */
import { ApiKey } from '../protocol/api-keys.ts'
import { syncGroupRequest, syncGroupResponse } from '../protocol/messages/14-sync-group.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { groupClient } from './support/group-client.ts'
import { ErrorCode } from '../protocol/error-codes.ts'

export function syncGroupHandler(broker: BrokerContext): ApiHandler {
  return defineApi({
    apiKey: ApiKey.SyncGroup,
    name: 'SyncGroup',
    versions: [0, 5],
    request: syncGroupRequest,
    response: syncGroupResponse,
    handle: (request, context) =>
      context.apiVersion >= 5 && (request.protocolType === null || request.protocolName === null)
        ? { errorCode: ErrorCode.INCONSISTENT_GROUP_PROTOCOL }
        : broker.groups.syncGroup(request, groupClient(context)),
    errorResponse: (_request, errorCode) => ({ errorCode }),
  })
}
