/** DescribeTransactions, version 0 (KIP-664). An id that is named twice is described once. */
import { mapInTurns } from '../../common/map-in-turns.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { ErrorCode, errorCodeOf } from '../protocol/error-codes.ts'
import {
  describeTransactionsApi,
  type DescribeTransactionsResponseInput,
} from '../protocol/messages/65-describe-transactions.ts'
import type { BrokerContext } from './support/broker-context.ts'

type Description = NonNullable<DescribeTransactionsResponseInput['transactionStates']>[number]

export function describeTransactionsHandler(broker: BrokerContext): ApiHandler {
  return defineApi(describeTransactionsApi, {
    handle: async ({ transactionalIds }) => ({
      transactionStates: await mapInTurns([...new Set(transactionalIds)], (id) => describe(broker, id)),
    }),
    errorResponse: ({ transactionalIds }, errorCode) => ({
      transactionStates: transactionalIds.map((transactionalId) => ({ transactionalId, errorCode })),
    }),
  })
}

async function describe({ transactions }: BrokerContext, transactionalId: string): Promise<Description> {
  const found = await transactions.coordinator.describe(transactionalId).catch(errorCodeOf)
  if (typeof found !== 'object') return { transactionalId, errorCode: found ?? ErrorCode.TRANSACTIONAL_ID_NOT_FOUND }
  return {
    transactionalId,
    transactionState: found.state,
    transactionTimeoutMs: found.timeoutMs,
    transactionStartTimeMs: found.startedAtMs,
    producerId: found.producerId,
    producerEpoch: found.producerEpoch,
    topics: found.topics.map(({ name, partitions }) => ({ topic: name, partitions })),
  }
}
