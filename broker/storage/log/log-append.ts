/** The append path of a log: validation, producer state, leader epochs, segment rolls and the tail. All of it is synchronous. */
import { ErrorCode } from '../../protocol/error-codes.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import { RecordsError } from '../../protocol/records/records-error.ts'
import { LogSegment, MAX_RELATIVE_OFFSET } from '../segment/log-segment.ts'
import { type BatchMetadata, ProducerStateError } from '../producer/producer-state.ts'
import { applyBatch } from '../producer/replay-producers.ts'
import type { LogCore } from './log-core.ts'
import type { AppendFailure, AppendOptions, AppendOutcome } from './log-types.ts'
import {
  UnexpectedAppendOffsetError,
  validateAndAssignOffsets,
  validateFollowerRecords,
} from '../validation/log-validator.ts'

export function appendAsLeader(log: LogCore, records: Buffer, options: AppendOptions): AppendOutcome {
  const refusal = refusalOf(log)
  if (refusal !== undefined) return refusal
  const origin = options.origin ?? 'client'
  const nowMs = log.dependencies.clock.wallMs()
  const baseOffset = log.nextOffset
  let batch: Buffer
  let duplicate: BatchMetadata | undefined
  try {
    batch = validateAndAssignOffsets(records, log.config, {
      topicPartition: log.topicPartition,
      baseOffset,
      leaderEpoch: options.leaderEpoch,
      nowMs,
      origin,
      produceVersion: options.produceVersion,
      validation: options.validation,
    })
    duplicate = log.parts.producers.check(batch, 0, origin, options.comparison)
  } catch (error) {
    return appendFailureOf(error)
  }
  if (duplicate === undefined) {
    if (batch.length > log.config.segmentBytes) {
      const message = `a batch of ${batch.length} bytes is larger than a segment (segment.bytes)`
      return appendFailure(ErrorCode.RECORD_LIST_TOO_LARGE, message)
    }
    addBatch(log, batch, 0, nowMs)
    log.writer.submit()
  }
  const info = {
    firstOffset: duplicate?.firstOffset ?? baseOffset,
    lastOffset: duplicate?.lastOffset ?? log.nextOffset - 1,
    logAppendTimeMs: recordBatch.isLogAppendTime(batch, 0) ? (duplicate?.timestamp ?? nowMs) : recordBatch.NO_TIMESTAMP,
    sizeBytes: batch.length,
  }
  return { ok: true, isDuplicate: duplicate !== undefined, info }
}

export function appendAsFollower(
  log: LogCore,
  records: Buffer,
  leaderEpoch: number,
  areCrcsChecked: boolean,
  committedOffset: number,
): AppendOutcome {
  const refusal = refusalOf(log)
  if (refusal !== undefined) return refusal
  const nowMs = log.dependencies.clock.wallMs()
  let position = 0
  try {
    const end = validateFollowerRecords(records, {
      topicPartition: log.topicPartition,
      logEndOffset: log.nextOffset,
      isEmpty: log.parts.segments.count === 1 && log.parts.segments.active.baseOffset === log.nextOffset,
      leaderEpoch,
      areCrcsChecked,
    })
    for (; position < end; position += recordBatch.sizeInBytes(records, position)) {
      log.parts.producers.check(records, position, 'replication')
      addBatch(log, records, position, nowMs)
      if (log.nextOffset <= committedOffset) log.parts.producers.backdate(records, position)
    }
  } catch (error) {
    const failure = appendFailureOf(error)
    // A failure means that nothing was appended. Otherwise the next fetch begins with this batch, and fails.
    if (position === 0) return failure
  }
  if (position > 0) log.writer.submit()
  const info = {
    firstOffset: position === 0 ? -1 : recordBatch.baseOffset(records, 0),
    lastOffset: position === 0 ? -1 : log.nextOffset - 1,
    logAppendTimeMs: recordBatch.NO_TIMESTAMP,
    sizeBytes: position,
  }
  return { ok: true, isDuplicate: false, info }
}

/** Takes the checked batch at `position` into segment, epochs, producer state and tail. */
function addBatch(log: LogCore, records: Buffer, position: number, nowMs: number): void {
  const { producers, segments, epochs } = log.parts
  const sizeBytes = recordBatch.sizeInBytes(records, position)
  const baseOffset = recordBatch.baseOffset(records, position)
  const lastOffset = baseOffset + recordBatch.lastOffsetDelta(records, position)
  const leaderEpoch = recordBatch.partitionLeaderEpoch(records, position)
  if (leaderEpoch >= 0) epochs.assign(leaderEpoch, baseOffset)
  if (log.rolls.mustRollFor(segments.active, sizeBytes, lastOffset, nowMs)) {
    // What a leader has compacted may leave a gap that is wider than the reach of a segment.
    roll(log, lastOffset - log.nextOffset > MAX_RELATIVE_OFFSET ? baseOffset : log.nextOffset)
  }
  const segment = segments.active
  applyBatch(producers, segment, records, position)
  if (segment.sizeBytes === 0) segment.createdMs = nowMs
  segment.lastModifiedMs = nowMs
  segment.noteBatch(records, position, segment.sizeBytes, log.config.indexIntervalBytes)
  segment.sizeBytes += sizeBytes
  log.sizeBytes += sizeBytes
  log.appendedBytes += sizeBytes
  if (log.writer.durableOffset === log.nextOffset) log.unflushedSinceMs = log.dependencies.clock.monotonicMs()
  log.nextOffset = lastOffset + 1
  log.writer.add(records, position, segment)
  log.checkpointer.noteAppended(sizeBytes)
  if (log.checkpointer.tailBytes >= log.dependencies.checkpointBytes) log.requestCheckpoint()
}

/** Begins a new segment, behind a gap if `baseOffset` says so; all else that a roll needs happens later. */
export function roll(log: LogCore, baseOffset = log.nextOffset): void {
  const { pool, clock } = log.dependencies
  const { folder, segments } = log.parts
  const { active } = segments
  if (active.sizeBytes === 0 && active.baseOffset === baseOffset) return
  active.seal()
  log.checkpointer.snapshotAtRoll()
  const segment = LogSegment.begin(pool, folder, baseOffset, clock.wallMs())
  segments.push(segment)
  log.rolls.rolled()
  log.writer.roll(segment)
  log.requestCheckpoint()
}

function refusalOf(log: LogCore): AppendFailure | undefined {
  if (log.state === 'open' && log.writer.failure === undefined) return undefined
  const error = log.writer.failure
  if (error !== undefined) return appendFailure(ErrorCode.KAFKA_STORAGE_ERROR, `the log is offline: ${error.message}`)
  return appendFailure(ErrorCode.NOT_LEADER_OR_FOLLOWER, `the log is ${log.state}`)
}

function appendFailure(errorCode: number, message: string): AppendFailure {
  return { ok: false, errorCode, message, recordErrors: [] }
}

/** What the checks of an append throw, as its outcome. Anything else is a bug and is thrown on. */
function appendFailureOf(error: unknown): AppendFailure {
  if (error instanceof RecordsError) {
    const { errorCode, message, recordErrors } = error
    return { ok: false, errorCode, message, recordErrors }
  }
  if (error instanceof ProducerStateError) return appendFailure(error.errorCode, error.message)
  if (error instanceof UnexpectedAppendOffsetError) return appendFailure(ErrorCode.OFFSET_OUT_OF_RANGE, error.message)
  throw error
}
