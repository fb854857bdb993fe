/** ListTransactions, versions 0 to 2: by state and producer id (KIP-664), duration (KIP-994) and id pattern (KIP-1152). */
import { TopicRegexes } from '../coordinator/group/consumer/topic-regex.ts'
import { TRANSACTION_STATES, type TransactionMetadata } from '../coordinator/transaction/transaction-metadata.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { listTransactionsApi, type ListTransactionsRequest } from '../protocol/messages/66-list-transactions.ts'
import type { BrokerContext } from './support/broker-context.ts'

/** With Kafka's two transient states, which match nothing here. */
const KNOWN_STATES: ReadonlySet<string> = new Set([...TRANSACTION_STATES, 'Dead', 'PrepareEpochFence'])
const TURN_MS = 5

export function listTransactionsHandler(broker: BrokerContext): ApiHandler {
  return defineApi(listTransactionsApi, {
    handle: async (request, { signal }) => {
      const matches = filterOf(request, broker.clock.wallMs())
      const transactionStates = []
      let turnEndMs = broker.clock.monotonicMs() + TURN_MS
      for (const [transactionalId, metadata] of await broker.transactions.coordinator.list()) {
        if (matches(transactionalId, metadata))
          transactionStates.push({ transactionalId, producerId: metadata.producerId, transactionState: metadata.state })
        if (broker.clock.monotonicMs() < turnEndMs) continue
        await new Promise(setImmediate)
        if (signal.isClosed) return null
        turnEndMs = broker.clock.monotonicMs() + TURN_MS
      }
      return {
        unknownStateFilters: request.stateFilters.filter((state) => !KNOWN_STATES.has(state)),
        transactionStates,
      }
    },
    errorResponse: (_request, errorCode) => ({ errorCode }),
  })
}

/** An empty filter matches all. Errors: INVALID_REGULAR_EXPRESSION. */
function filterOf(
  request: ListTransactionsRequest,
  nowMs: number,
): (transactionalId: string, metadata: TransactionMetadata) => boolean {
  const states = new Set(request.stateFilters)
  const producerIds = new Set(request.producerIdFilters)
  const pattern = request.transactionalIdPattern ?? ''
  const matcher = pattern === '' ? undefined : new TopicRegexes().compile(pattern)
  return (transactionalId, { state, producerId, startedAtMs }) =>
    (states.size === 0 || states.has(state)) &&
    (producerIds.size === 0 || producerIds.has(producerId)) &&
    (request.durationFilter < 0 || nowMs - startedAtMs > request.durationFilter) &&
    (matcher?.matches(transactionalId) ?? true)
}
