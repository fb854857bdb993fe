/** DescribeClientQuotas, versions 0 and 1 (KIP-546). */
import { describeClientQuotasApi } from '../protocol/messages/48-describe-client-quotas.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'

export function describeClientQuotasHandler(broker: BrokerContext): ApiHandler {
  return defineApi(describeClientQuotasApi, {
    handle: ({ components, strict }) => ({
      errorMessage: null,
      entries: broker.quotaAdmin.describe(components, strict).map(({ entity, quotas }) => ({
        entity: entity.map(({ type, name }) => ({ entityType: type, entityName: name ?? null })),
        values: Object.entries(quotas).map(([key, value]) => ({ key, value })),
      })),
    }),
    errorResponse: (_request, errorCode, errorMessage) => ({ errorCode, errorMessage, entries: null }),
  })
}
