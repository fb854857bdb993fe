/** The Produce path of requests with a transactional id: each batch passes the verifier before it is appended. */
import { invariant } from '../../../common/invariant.ts'
import { isInternalTopic } from '../../../crds/types/topic.ts'
import { checkTransactionalId } from '../../coordinator/transaction/transaction-coordinator.ts'
import type { TransactionalWrite, WritingProducer } from '../../coordinator/transaction/transaction-verifier.ts'
import type { RequestContext } from '../../network/api-handler.ts'
import { ErrorCode, errorInfo, KafkaError } from '../../protocol/error-codes.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import { appendToPartition, type PartitionRecords } from '../../replication/produce/append-partition.ts'
import type { PendingProduce } from '../../replication/produce/pending-produce.ts'
import type { Refusal } from '../../replication/produce/produce-results.ts'
import type { BrokerContext } from './broker-context.ts'
import { errorForVersion } from './transaction-errors.ts'

const FIRST_ADDING_VERSION = 12

export interface TransactionalProduce {
  readonly transactionalId: string
  readonly produce: PendingProduce
  readonly batches: readonly PartitionRecords[]
}

export function isTransactionalBatch(records: Buffer | null): boolean {
  return (
    records !== null &&
    records.length >= recordBatch.RECORD_BATCH_OVERHEAD &&
    recordBatch.magic(records, 0) === recordBatch.CURRENT_MAGIC &&
    recordBatch.isTransactional(records, 0)
  )
}

/**
 * Keeps no view of the request's frame. Resolves when each batch is appended or refused. Throws KafkaError for a malformed
 * request, before anything is appended.
 */
export function produceInTransaction(
  broker: BrokerContext,
  request: TransactionalProduce,
  context: RequestContext,
): Promise<void> {
  const { apiVersion, signal } = context
  const producer = producerOf(request, apiVersion)
  const { produce } = request
  const appended = Promise.withResolvers<undefined>()
  const waiting = new Map(request.batches.entries())
  const writes: TransactionalWrite[] = []
  for (const [slot, { topicName, topicId, partition, records }] of request.batches.entries()) {
    const proceed = (errorCode: ErrorCode): void => {
      const batch = waiting.get(slot)
      invariant(batch !== undefined && waiting.delete(slot), 'a batch is admitted once')
      try {
        batch.replica = broker.replicas.find(topicName, partition)
        if (errorCode === ErrorCode.NONE) appendToPartition(batch, apiVersion, produce, slot)
        else produce.results.refused(slot, partition, refusalOf(errorCode, apiVersion))
      } catch (error) {
        // Thrown on, it would end up in the verifier. The request fails once its records are tracked.
        queueMicrotask(() => context.fail(error))
      }
      if (waiting.size === 0) appended.resolve(undefined)
    }
    const leader = broker.replicas.findLeader(topicName, partition, -1)
    // The append itself refuses internal and replaced topics, and partitions that this broker doesn't lead.
    if (
      typeof leader === 'number' ||
      (topicId ?? leader.topicId) !== leader.topicId ||
      isInternalTopic(topicName) ||
      !isTransactionalBatch(records)
    )
      proceed(ErrorCode.NONE)
    else writes.push({ partition: leader, baseSequence: recordBatch.baseSequence(records, 0), proceed })
  }
  if (producer !== undefined) broker.transactions.verifier.admit(producer, writes, signal)
  for (const [i, batch] of waiting) waiting.set(i, { ...batch, records: Buffer.from(batch.records) })
  if (waiting.size === 0) appended.resolve(undefined)
  return appended.promise
}

/** Undefined if no batch is transactional. */
function producerOf(
  { transactionalId, batches }: TransactionalProduce,
  apiVersion: number,
): WritingProducer | undefined {
  let producer: WritingProducer | undefined
  for (const { records } of batches) {
    if (!isTransactionalBatch(records)) continue
    const producerId = recordBatch.producerId(records, 0)
    const producerEpoch = recordBatch.producerEpoch(records, 0)
    producer ??= { transactionalId, producerId, producerEpoch, verifyOnly: apiVersion < FIRST_ADDING_VERSION }
    if (
      !Number.isSafeInteger(producerId) ||
      producerId !== producer.producerId ||
      producerEpoch !== producer.producerEpoch
    ) {
      throw new KafkaError(
        ErrorCode.INVALID_PRODUCER_ID_MAPPING,
        'The transactional batches of a request must have one valid producer id and epoch.',
      )
    }
  }
  if (producer !== undefined) checkTransactionalId(transactionalId)
  return producer
}

function refusalOf(errorCode: ErrorCode, apiVersion: number): Refusal {
  const isConcurrent = errorCode === ErrorCode.CONCURRENT_TRANSACTIONS && apiVersion < FIRST_ADDING_VERSION
  if (isConcurrent || errorCode === ErrorCode.COORDINATOR_NOT_AVAILABLE) {
    // Every producer retries this error; not all expect a coordinator's.
    const message = `The transaction could not be verified: ${errorInfo(errorCode).name}`
    return { errorCode: ErrorCode.NOT_ENOUGH_REPLICAS, message }
  }
  const message =
    errorCode === ErrorCode.TRANSACTION_ABORTABLE ? 'The partition is not in an ongoing transaction.' : null
  return { errorCode: errorForVersion(errorCode, apiVersion, { abortable: 11 }), message }
}
