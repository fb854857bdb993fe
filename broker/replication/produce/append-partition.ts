import { invariant } from '../../../common/invariant.ts'
import { isInternalTopic } from '../../../crds/types/topic.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import { RECORD_BATCH_OVERHEAD, recordsCount } from '../../protocol/records/record-batch.ts'
import type { Comparison } from '../../storage/producer/retries.ts'
import type { ProducedBatch } from '../../storage/validation/validation-thread.ts'
import type { Leadership, Partition } from '../partition.ts'
import type { PendingProduce } from './pending-produce.ts'

export interface PartitionRecords extends ProducedBatch {
  readonly topicName: string
  /** Set if the producer named the topic by id. If that is unknown, the name is empty. */
  readonly topicId?: string | undefined
  readonly partition: number
  /** What `ReplicaManager.find` returned. Whoever appends in a later turn of the event loop looks it up again. */
  replica: Partition | number
  /** Set if the log was read for a batch that this one may repeat. That holds within one leadership, which truncates nothing. */
  compared?: { readonly leadership: Leadership; readonly result: Comparison | Error | undefined }
}

/** Appends what a client produces to one partition, and fills that slot of the request. */
export function appendToPartition(
  { topicName, topicId, partition: index, replica: found, records, validation, compared }: PartitionRecords,
  produceVersion: number,
  produce: PendingProduce,
  slot: number,
): void {
  const { results, acks } = produce
  if (isInternalTopic(topicName)) {
    const message = `Cannot append to internal topic ${topicName}`
    results.refused(slot, index, { errorCode: ErrorCode.INVALID_TOPIC_EXCEPTION, message })
    return
  }
  if (topicId !== undefined && (typeof found === 'number' ? topicName === '' : found.topicId !== topicId)) {
    results.refused(slot, index, { errorCode: ErrorCode.UNKNOWN_TOPIC_ID, message: null })
    return
  }
  if (typeof found === 'number') {
    results.refused(slot, index, { errorCode: found, message: null })
    return
  }
  const { log, stats, leadership } = found
  const comparison = compared?.result
  if (compared !== undefined && compared.leadership !== leadership) {
    results.refused(slot, index, { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, message: null })
    return
  }
  if (comparison instanceof Error) {
    const message = `The batch may be a retry, and the log could not be read: ${comparison.message}`
    results.refused(slot, index, { errorCode: ErrorCode.REQUEST_TIMED_OUT, message })
    return
  }
  const outcome = found.appendAsLeader(records, acks, { origin: 'client', produceVersion, validation, comparison })
  stats.produceRequests++
  if (!outcome.ok) {
    stats.failedProduceRequests++
    results.refused(slot, index, outcome, records.length < RECORD_BATCH_OVERHEAD ? -1 : log.logStartOffset)
    return
  }
  if (!outcome.isDuplicate) {
    stats.recordsIn += recordsCount(records, 0)
    stats.bytesIn += outcome.info.sizeBytes
  }
  invariant(leadership !== undefined, 'only a leader appends')
  results.appended(slot, index, outcome.info, log.logStartOffset)
  produce.await(slot, leadership)
  // acks=1 waits for the page cache, not for the journal.
  if (acks === 1) log.writeSoon()
}
