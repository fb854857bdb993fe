/** CreatePartitions, versions 0 to 3 (KIP-195). */
import { ErrorCode } from '../protocol/error-codes.ts'
import { createPartitionsApi } from '../protocol/messages/37-create-partitions.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { duplicatesOf, distinctBy } from '../../common/duplicates.ts'

/** From it on a client understands that a topic was refused for its quota (KIP-599). */
const FIRST_VERSION_WITH_QUOTA_ERROR = 3

export function createPartitionsHandler(broker: BrokerContext): ApiHandler {
  return defineApi(createPartitionsApi, {
    handle: async (request, context) => {
      const quota = broker.quotas.mutationQuota(context, context.apiVersion >= FIRST_VERSION_WITH_QUOTA_ERROR)
      const options = {
        timeoutMs: Math.max(0, request.timeoutMs),
        isValidateOnly: request.validateOnly,
        charge: (count: number) => quota.charge(count),
      }
      const duplicates = duplicatesOf(request.topics.map(({ name }) => name))
      const results = await Promise.all(
        distinctBy(request.topics, ({ name }) => name).map(async ({ name, count, assignments }) => {
          if (duplicates.has(name)) {
            return { name, errorCode: ErrorCode.INVALID_REQUEST, errorMessage: 'Duplicate topic name.' }
          }
          const placed = assignments?.map(({ brokerIds }) => brokerIds)
          return { name, ...(await broker.topics.createPartitions(name, count, placed, options)) }
        }),
      )
      return { throttleTimeMs: quota.throttleMs, results }
    },
    errorResponse: (request, errorCode, errorMessage) => ({
      results: request.topics.map(({ name }) => ({ name, errorCode, errorMessage })),
    }),
  })
}
