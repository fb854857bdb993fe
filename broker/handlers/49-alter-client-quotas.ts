/** AlterClientQuotas, versions 0 and 1 (KIP-546). */
import { alterClientQuotasApi } from '../protocol/messages/49-alter-client-quotas.ts'
import { SUCCESS } from '../admin/admin-outcome.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { distinctBy } from '../../common/duplicates.ts'

export function alterClientQuotasHandler(broker: BrokerContext): ApiHandler {
  return defineApi(alterClientQuotasApi, {
    handle: async (request) => {
      const entries = request.entries.map(({ entity, ops }) => ({
        entity: distinctBy(entity, (part) => JSON.stringify(part)),
        ops,
      }))
      const outcomes = await broker.quotaAdmin.alter(entries, request.validateOnly)
      const results = entries.map(({ entity }, i) => ({ entity, ...(outcomes[i] ?? SUCCESS) }))
      return { entries: distinctBy(results, ({ entity }) => JSON.stringify(entity)) }
    },
    errorResponse: ({ entries }, errorCode, errorMessage) => ({
      entries: entries.map(({ entity }) => ({ entity, errorCode, errorMessage })),
    }),
  })
}
