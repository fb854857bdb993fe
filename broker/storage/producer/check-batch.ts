/** Whether a producer's state allows its next batch. But for retries, the rules are Kafka's (ProducerAppendInfo; KIP-98, KIP-360). */
import { readEndTransactionMarker } from '../../protocol/records/control-record.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import {
  type BatchMetadata,
  NO_TXN,
  type ProducerAppendOrigin,
  type ProducerStateEntry,
  ProducerStateError,
} from './producer-state.ts'
import { type Comparison, resolveRetry } from './retries.ts'

/** See `ProducerStateManager.check`. */
export function checkBatch(
  entry: ProducerStateEntry,
  records: Buffer,
  position: number,
  origin: ProducerAppendOrigin,
  topicPartition: string,
  comparison: Comparison | undefined,
): BatchMetadata | undefined {
  const producerEpoch = recordBatch.producerEpoch(records, position)
  const firstSequence = recordBatch.baseSequence(records, position)
  const offset = recordBatch.baseOffset(records, position)
  const mayBeRetry = origin === 'client' && entry.isOutOfSequence(records, position)
  const retry = mayBeRetry ? resolveRetry(entry, records, position, comparison) : undefined
  if (typeof retry === 'object') return retry
  if (recordBatch.isControlBatch(records, position)) {
    const marker = readEndTransactionMarker(records, position)?.marker
    if (marker === undefined || origin === 'replication') return undefined
    checkProducerEpoch(entry, producerEpoch, offset, topicPartition)
    if (marker.coordinatorEpoch < entry.coordinatorEpoch) {
      throw new ProducerStateError(
        'TRANSACTION_COORDINATOR_FENCED',
        `a marker for producer ${entry.producerId} at offset ${offset} of ${topicPartition} has the coordinator ` +
          `epoch ${marker.coordinatorEpoch}, the last one had ${entry.coordinatorEpoch}`,
      )
    }
    return undefined
  }
  if (origin !== 'replication') checkProducerEpoch(entry, producerEpoch, offset, topicPartition)
  if (origin === 'client' && retry !== 'append')
    checkSequence(entry, producerEpoch, firstSequence, offset, topicPartition)
  if (entry.currentTxnFirstOffset !== NO_TXN && !recordBatch.isTransactional(records, position)) {
    throw new ProducerStateError(
      'INVALID_TXN_STATE',
      `producer ${entry.producerId} wrote outside of its open transaction at offset ${offset} of ${topicPartition}`,
    )
  }
  return undefined
}

function checkProducerEpoch(
  entry: ProducerStateEntry,
  producerEpoch: number,
  offset: number,
  topicPartition: string,
): void {
  if (producerEpoch >= entry.producerEpoch) return
  throw new ProducerStateError(
    'INVALID_PRODUCER_EPOCH',
    `producer ${entry.producerId} has the epoch ${producerEpoch} at offset ${offset} of ` +
      `${topicPartition}, which is less than its last one, ${entry.producerEpoch}`,
  )
}

function checkSequence(
  entry: ProducerStateEntry,
  producerEpoch: number,
  firstSequence: number,
  offset: number,
  topicPartition: string,
): void {
  // A producer of which nothing is known may start anywhere: its records were deleted.
  if (entry.producerEpoch === recordBatch.NO_PRODUCER_EPOCH) return
  if (producerEpoch !== entry.producerEpoch) {
    if (firstSequence === 0) return
    throw new ProducerStateError(
      'OUT_OF_ORDER_SEQUENCE_NUMBER',
      `producer ${entry.producerId} starts its epoch ${producerEpoch} with the sequence ${firstSequence} at offset ` +
        `${offset} of ${topicPartition}, after epoch ${entry.producerEpoch}`,
    )
  }
  if (firstSequence === recordBatch.incrementSequence(entry.lastSequence, 1)) return
  throw new ProducerStateError(
    'OUT_OF_ORDER_SEQUENCE_NUMBER',
    `producer ${entry.producerId} sent the sequence ${firstSequence} for offset ${offset} of ` +
      `${topicPartition}, after ${entry.lastSequence}`,
  )
}
