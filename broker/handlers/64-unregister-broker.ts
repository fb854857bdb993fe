/**
 * UnregisterBroker, version 0: always refused. Which brokers there are is said in the metadata, by whoever runs the cluster;
 * a registration that an admin client took away would be back with the broker's next start, and one that holds replicas
 * would leave them without a broker.
 */
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import { unregisterBrokerApi } from '../protocol/messages/64-unregister-broker.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'

export function unregisterBrokerHandler(broker: BrokerContext): ApiHandler {
  return defineApi(unregisterBrokerApi, {
    handle: ({ brokerId }) => {
      if (!broker.metadata.brokers().some((each) => each.brokerId === brokerId)) {
        throw new KafkaError(ErrorCode.BROKER_ID_NOT_REGISTERED, `Broker ${brokerId} is not registered.`)
      }
      throw new KafkaError(
        ErrorCode.POLICY_VIOLATION,
        `Broker ${brokerId} can't be unregistered by a client: set spec.drain of its Broker object, wait for the ` +
          'condition Drained, stop the broker, and delete the object.',
      )
    },
    errorResponse: (_request, errorCode, errorMessage) => ({ errorCode, errorMessage }),
  })
}
