/**
 * DeleteRecords on the leader: the log start offset moves, durably, and what lies below is gone for readers at once and
 * from the disk by whole segments. It is answered once all live replicas have followed: else a new leader might give the
 * records again (KIP-107).
 */
import type { Timers } from '../../common/timers.ts'
import { isInternalTopic } from '../../crds/types/topic.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import type { Partition } from './partition.ts'

export interface DeleteRecordsResult {
  readonly errorCode: number
  /** The log start offset of the replica that has most left; -1 on an error. */
  readonly lowWatermark: number
}

/** As an offset: the high watermark, whatever it is when the request is handled. */
const HIGH_WATERMARK = -1

/** Answers within `timeoutMs`. Errors of the disk reject; all others are results. */
export async function deleteRecordsOnLeader(
  partition: Partition,
  offset: number,
  timers: Timers,
  timeoutMs: number,
): Promise<DeleteRecordsResult> {
  const refusal = refusalOf(partition, offset)
  if (refusal !== ErrorCode.NONE) return failedDeletion(refusal)
  const { log } = partition
  const wanted = offset === HIGH_WATERMARK ? log.highWatermark : offset
  const answer = Promise.withResolvers<DeleteRecordsResult>()
  const waiter = {
    offsetPassed: () => answer.resolve({ errorCode: ErrorCode.NONE, lowWatermark: partition.lowWatermark }),
    waitFailed: (errorCode: number) => answer.resolve(failedDeletion(errorCode)),
  }
  let isOver = false
  const timer = timers.schedule(timeoutMs, () => waiter.waitFailed(ErrorCode.REQUEST_TIMED_OUT))
  log.deleteRecordsBefore(wanted, 'a client sent DeleteRecords').then(() => {
    if (!isOver) partition.whenDeletedBefore(wanted, waiter)
  }, answer.reject)
  try {
    return await answer.promise
  } finally {
    isOver = true
    timer.cancel()
    partition.stopWaiting(waiter)
  }
}

export function failedDeletion(errorCode: number): DeleteRecordsResult {
  return { errorCode, lowWatermark: -1 }
}

function refusalOf({ topicName, log, isReadOnly }: Partition, offset: number): number {
  if (isInternalTopic(topicName)) return ErrorCode.INVALID_TOPIC_EXCEPTION
  if (isReadOnly) return ErrorCode.POLICY_VIOLATION
  // What only compaction may remove is kept.
  if (!log.config.cleanupPolicy.delete) return ErrorCode.POLICY_VIOLATION
  if (offset !== HIGH_WATERMARK && (offset < 0 || offset > log.highWatermark)) return ErrorCode.OFFSET_OUT_OF_RANGE
  return ErrorCode.NONE
}
