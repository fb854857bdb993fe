/** ShareAcknowledge, versions 1 and 2 (KIP-932). Version 2 can renew locks (KIP-1222). */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import { shareAcknowledgeApi } from '../protocol/messages/79-share-acknowledge.ts'
import type { BrokerContext } from './support/broker-context.ts'
import {
  acknowledgeAll,
  checkedRequest,
  hasAcknowledgements,
  responsesOf,
  topicAccess,
} from './support/share-requests.ts'
import { OPENING_EPOCH } from '../share/share-session.ts'

export function shareAcknowledgeHandler(broker: BrokerContext): ApiHandler {
  return defineApi(shareAcknowledgeApi, {
    handle: async (request, context) => {
      const { groupId, memberId } = checkedRequest(request)
      if (request.shareSessionEpoch === OPENING_EPOCH) throw new KafkaError(ErrorCode.INVALID_SHARE_SESSION_EPOCH)
      const shares = await broker.loadShares()
      const session = shares.continueSession(groupId, memberId, request.shareSessionEpoch)
      const results = await acknowledgeAll(shares, session, request, topicAccess(broker, context, 'ShareAcknowledge'))
      const listed = hasAcknowledgements(request)
        ? results
        : results.filter(({ errorCode }) => errorCode !== ErrorCode.NONE)
      return {
        acquisitionLockTimeoutMs: shares.configOf(groupId)?.recordLockDurationMs,
        ...responsesOf(broker, context, listed),
      }
    },
    errorResponse: (_request, errorCode, errorMessage) => ({ errorCode, errorMessage }),
  })
}
