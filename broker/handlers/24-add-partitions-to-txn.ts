/** AddPartitionsToTxn, versions 0 to 5. Versions 4 and 5 are for brokers, on the inter-broker listener only (KIP-890). */
import { mapInTurns } from '../../common/map-in-turns.ts'
import { TRANSACTION_STATE_TOPIC } from '../../crds/types/topic.ts'
import { defineApi, type ApiHandler, type RequestContext } from '../network/api-handler.ts'
import { ErrorCode, errorCodeOf, KafkaError } from '../protocol/error-codes.ts'
import {
  addPartitionsToTxnApi,
  type AddPartitionsToTxnRequest,
  type AddPartitionsToTxnResponseInput,
} from '../protocol/messages/24-add-partitions-to-txn.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { errorForVersion } from './support/transaction-errors.ts'

const FIRST_BROKER_VERSION = 4

type Transaction = AddPartitionsToTxnRequest['transactions'][number]
type Result = NonNullable<AddPartitionsToTxnResponseInput['resultsByTransaction']>[number]

export function addPartitionsToTxnHandler(broker: BrokerContext): ApiHandler {
  return defineApi(addPartitionsToTxnApi, {
    isPipelined: true,
    isOfBroker: (_request, { apiVersion }) => apiVersion >= FIRST_BROKER_VERSION,
    handle: async (request, context) => {
      if (context.apiVersion < FIRST_BROKER_VERSION) {
        return { resultsByTopicV3AndBelow: (await add(broker, clientTransaction(request), context)).topicResults }
      }
      if (!context.isPeer) throw new KafkaError(ErrorCode.CLUSTER_AUTHORIZATION_FAILED)
      return { resultsByTransaction: await mapInTurns(request.transactions, (each) => add(broker, each, context)) }
    },
    errorResponse: (request, errorCode, _message, { apiVersion }) =>
      apiVersion >= FIRST_BROKER_VERSION
        ? { errorCode }
        : { resultsByTopicV3AndBelow: resultOf(clientTransaction(request), () => errorCode).topicResults },
  })
}

async function add(
  broker: BrokerContext,
  transaction: Transaction,
  { apiVersion, signal }: RequestContext,
): Promise<Result> {
  const refusalOf = (name: string, partition: number): ErrorCode | undefined => {
    if (name === TRANSACTION_STATE_TOPIC) return ErrorCode.INVALID_TOPIC_EXCEPTION
    return broker.metadata.partition(name, partition) === undefined ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : undefined
  }
  if (
    transaction.topics.some(({ name, partitions }) => partitions.some((index) => refusalOf(name, index) !== undefined))
  ) {
    return resultOf(transaction, (name, index) => refusalOf(name, index) ?? ErrorCode.OPERATION_NOT_ATTEMPTED)
  }
  const reply = await broker.transactions.coordinator
    .addPartitions(transaction, signal)
    .catch((error: unknown) => ({ errorCode: errorCodeOf(error), coordinatorEpoch: -1 }))
  const errorCode = errorForVersion(reply.errorCode, apiVersion, { fenced: 2, abortable: 4 })
  return { ...resultOf(transaction, () => errorCode), coordinatorEpoch: reply.coordinatorEpoch }
}

function clientTransaction(request: AddPartitionsToTxnRequest): Transaction {
  return {
    transactionalId: request.v3AndBelowTransactionalId,
    producerId: request.v3AndBelowProducerId,
    producerEpoch: request.v3AndBelowProducerEpoch,
    topics: request.v3AndBelowTopics,
    verifyOnly: false,
  }
}

function resultOf(
  { transactionalId, topics }: Transaction,
  errorOf: (name: string, partition: number) => number,
): Result {
  const topicResults = topics.map(({ name, partitions }) => ({
    name,
    resultsByPartition: partitions.map((index) => ({
      partitionIndex: index,
      partitionErrorCode: errorOf(name, index),
    })),
  }))
  return { transactionalId, topicResults }
}
