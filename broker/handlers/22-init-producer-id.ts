/** InitProducerId, versions 0 to 5. Version 6, two-phase commit (KIP-939), is not supported. */
import { initProducerIdApi } from '../protocol/messages/22-init-producer-id.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { errorForVersion } from './support/transaction-errors.ts'

export function initProducerIdHandler(broker: BrokerContext): ApiHandler {
  return defineApi(initProducerIdApi, {
    versions: [0, 5],
    handle: async (request, { apiVersion, signal }) => {
      const { transactionalId } = request
      if (transactionalId !== null) {
        const reply = await broker.transactions.coordinator.initProducerId({ ...request, transactionalId }, signal)
        return { ...reply, errorCode: errorForVersion(reply.errorCode, apiVersion, { fenced: 4 }) }
      }
      // An idempotent producer that asks again gets a new id, whatever id and epoch it had (as Kafka does).
      return { producerId: await broker.producerIds.next(), producerEpoch: 0 }
    },
    errorResponse: (_request, errorCode) => ({ errorCode, producerId: -1, producerEpoch: -1 }),
  })
}
