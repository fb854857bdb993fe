/** EndTxn, versions 0 to 5. Version 5 bumps the epoch and returns it (KIP-890); any version may end any transaction. */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { endTxnApi } from '../protocol/messages/26-end-txn.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { errorForVersion } from './support/transaction-errors.ts'

export function endTxnHandler(broker: BrokerContext): ApiHandler {
  return defineApi(endTxnApi, {
    handle: async (request, { apiVersion }) => {
      const reply = await broker.transactions.coordinator.endTransaction({ ...request, bumpsEpoch: apiVersion >= 5 })
      return { ...reply, errorCode: errorForVersion(reply.errorCode, apiVersion, { fenced: 2 }) }
    },
    errorResponse: (_request, errorCode) => ({ errorCode }),
  })
}
