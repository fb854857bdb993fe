/**
 * Answers an idempotent producer's batch with a retriable error while the batch before it has yet to be retried. Kafka answers
 * OUT_OF_ORDER_SEQUENCE_NUMBER, on which librdkafka bumps its epoch and writes the unacknowledged batches of all partitions again.
 * If the log does not know the producer, Kafka even appends the batch, and the one before it is lost.
 *
 * 1. A batch that directly follows one with a retriable error gets the same error.
 * 2. A gap between what a producer wrote under an earlier leader and its next batch is retriable once: the missing batch may
 *    still be failing at the old leader.
 *
 * Neither rule applies to the retry, so a producer that has given up on a batch, or whose batch is lost, gets Kafka's answer then.
 */
import { MAX_TOPIC_NAME_LENGTH } from '../../../crds/types/topic.ts'
import { ErrorCode, errorInfo } from '../../protocol/error-codes.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import { PartitionMap } from '../fetch/partition-map.ts'
import type { PartitionRecords } from './append-partition.ts'
import type { Refusal } from './produce-results.ts'

/** At this many, all are forgotten. Each matters only until its producer has read the response. */
export const MAX_REFUSED_BATCHES = 20_000

const GAP_AFTER_ELECTION: Refusal = {
  errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER,
  message: 'The leader has changed, and an earlier batch of the producer is missing',
}

/** A producer's last batch for a partition. */
interface RefusedBatch {
  readonly producerEpoch: number
  readonly refusal: Refusal
  /** Of the batch that rule 1 applies to, if any. */
  nextSequence: number | undefined
}

export class RefusedBatches {
  /** By partition and producer id. */
  #batches = new PartitionMap<Map<number, RefusedBatch>>()
  #count = 0

  /** Call before the append. If there is a refusal, it is the batch's result. Otherwise `refused` or `appended` follows. */
  refusalFor(batch: PartitionRecords): Refusal | undefined {
    const last = this.#lastOf(batch)
    const { records } = batch
    if (last === undefined || last.producerEpoch !== recordBatch.producerEpoch(records, 0)) return undefined
    if (last.nextSequence !== recordBatch.baseSequence(records, 0)) return undefined
    last.nextSequence = sequenceAfter(records)
    return last.refusal
  }

  /** Notes that the batch was refused, and returns the refusal to answer with. */
  refused(batch: PartitionRecords, refusal: Refusal): Refusal {
    if (!isIdempotent(batch.records)) return refusal
    const last = this.#lastOf(batch)
    const isGap = refusal.errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER
    const answer =
      isGap && last?.refusal !== GAP_AFTER_ELECTION && isFirstForLeader(batch) ? GAP_AFTER_ELECTION : refusal
    if (errorInfo(answer.errorCode).retriable) this.#remember(batch, answer)
    else if (last !== undefined) last.nextSequence = undefined
    return answer
  }

  /** Notes that the batch is in the log. */
  appended(batch: PartitionRecords): void {
    const byProducer = this.#producersOf(batch)
    if (byProducer?.delete(recordBatch.producerId(batch.records, 0)) !== true) return
    this.#count--
    if (byProducer.size === 0) this.#batches.delete(topicOf(batch), batch.partition)
  }

  #remember(batch: PartitionRecords, refusal: Refusal): void {
    const { records, topicName, partition } = batch
    if (topicName.length > MAX_TOPIC_NAME_LENGTH) return
    if (this.#count === MAX_REFUSED_BATCHES) {
      this.#batches = new PartitionMap()
      this.#count = 0
    }
    let byProducer = this.#producersOf(batch)
    if (byProducer === undefined)
      this.#batches.add(topicOf(batch), partition, (byProducer = new Map<number, RefusedBatch>()))
    const producerId = recordBatch.producerId(records, 0)
    if (!byProducer.has(producerId)) this.#count++
    const producerEpoch = recordBatch.producerEpoch(records, 0)
    byProducer.set(producerId, { producerEpoch, refusal, nextSequence: sequenceAfter(records) })
  }

  #lastOf(batch: PartitionRecords): RefusedBatch | undefined {
    return this.#producersOf(batch)?.get(recordBatch.producerId(batch.records, 0))
  }

  #producersOf(batch: PartitionRecords): Map<number, RefusedBatch> | undefined {
    return this.#count > 0 && isIdempotent(batch.records)
      ? this.#batches.get(topicOf(batch), batch.partition)
      : undefined
  }
}

/** The name is empty while the id is unknown. */
function topicOf({ topicId, topicName }: PartitionRecords): string {
  return topicId ?? topicName
}

/** A transactional producer cannot bump its epoch without aborting, and its batches are kept in order by the verifier. */
function isIdempotent(records: Buffer): boolean {
  return (
    records.length >= recordBatch.RECORD_BATCH_OVERHEAD &&
    recordBatch.magic(records, 0) === recordBatch.CURRENT_MAGIC &&
    recordBatch.hasProducerId(records, 0) &&
    !recordBatch.isTransactional(records, 0)
  )
}

function sequenceAfter(records: Buffer): number {
  return recordBatch.incrementSequence(recordBatch.lastSequence(records, 0), 1)
}

function isFirstForLeader({ replica, records }: PartitionRecords): boolean {
  if (typeof replica === 'number') return false
  const producer = replica.log.producerEntry(recordBatch.producerId(records, 0))
  return producer !== undefined && producer.lastDataOffset < replica.epochStartOffset
}
