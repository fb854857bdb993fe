/**
 * The gate of the log: what clients, coordinators and leaders of other brokers want to append is checked here, given its
 * offsets, and, where the topic's configuration says so, stamped or compressed anew. The rules are Kafka's (LogValidator
 * and the checks around it), for magic 2 only.
 *
 * On the way of a produce request this is the work per byte and per record: one CRC and one pass over the records'
 * structure, in place, no allocation per record. Compressed batches are decompressed for that pass, as Kafka does: a
 * batch whose inside lies would stop every consumer of the partition.
 *
 * A batch is changed only after all checks have passed, so a refused one is as it came.
 */
import type { CompressionLevels, CompressionType } from '../../protocol/compression/compression.ts'
import {
  compress,
  compressionIdOf,
  compressionTypeOf,
  DEFAULT_MAX_DECOMPRESSED_BYTES,
  withDecompressed,
} from '../../protocol/compression/compression.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import type { RecordError } from '../../protocol/records/records-error.ts'
import { RecordsError } from '../../protocol/records/records-error.ts'
import { RecordCursor } from '../../protocol/records/record.ts'
import type { RecordsSummary } from '../../protocol/records/scan-records.ts'
import { emptySummary, renumberRecords, scanRecords } from '../../protocol/records/scan-records.ts'
import { readVarint, varintEnd } from '../../protocol/records/varint.ts'

export type { RecordError } from '../../protocol/records/records-error.ts'
import { INT64_MAX, type Int64 } from '../../protocol/wire/int64.ts'

/** `compression.type` and the levels beside it. */
export interface CompressionConfig {
  /** `producer` keeps what the producer chose. */
  readonly type: 'producer' | 'uncompressed' | 'gzip' | 'snappy' | 'lz4' | 'zstd'
  readonly levels?: CompressionLevels
}

/** What the validator needs of a topic's configuration. */
export interface ValidatorConfig {
  readonly maxMessageBytes: number
  /** Bound of one record in a compressed batch, without its length prefix. */
  readonly maxDecompressedMessageBytes?: number
  readonly messageTimestampType: 'CreateTime' | 'LogAppendTime'
  readonly messageTimestampBeforeMaxMs: number
  readonly messageTimestampAfterMaxMs: number
  readonly compression: CompressionConfig
  readonly cleanupPolicy: { readonly compact: boolean }
  /** Bound of a decompressed batch; default {@link DEFAULT_MAX_DECOMPRESSED_BYTES}. */
  readonly maxDecompressedBytes?: number
  /** Refuses timestamps beyond ±2^51, while a broker of a release that cannot store them is registered. */
  readonly limitsTimestamps?: boolean
}

/** Who appends as a client of the leader: coordinators may write control batches and batches without a sequence. */
export type AppendOrigin = 'client' | 'coordinator'

/** The outcome of {@link tryValidateBatch}, for a batch that was validated ahead of its append. */
export type Validation = 'valid' | RecordsError

/** One append to a leader. */
export interface LeaderAppend extends BatchContext {
  /** The offset of the first record: the log end offset. */
  readonly baseOffset: number
  readonly leaderEpoch: number
  readonly validation?: Validation | undefined
}

export interface BatchContext {
  /** `topic-partition`, for messages. */
  readonly topicPartition: string
  /** Wall clock. */
  readonly nowMs: number
  readonly origin: AppendOrigin
  /** Version of the Produce request, where there is one. */
  readonly produceVersion?: number | undefined
}

/** Single refusals that one answer lists at most. */
const MAX_RECORD_ERRORS = 1000
/** Up to here, the scan's arithmetic on timestamps is exact. */
const MAX_ABSOLUTE_TIMESTAMP = 2 ** 51

/** Used again for each batch; nothing here is asynchronous. */
const summary: RecordsSummary = emptySummary()

/**
 * Checks the one batch in `records` for an append to a leader, gives it its offsets and leader epoch, and returns what to
 * write: the buffer that came in, a view of it, or a new one. What follows the batch and is no whole batch is cut off.
 *
 * @throws {@link RecordsError} with the code that answers the request and, for single records, `recordErrors`.
 */
export function validateAndAssignOffsets(records: Buffer, config: ValidatorConfig, append: LeaderAppend): Buffer {
  const { validation } = append
  if (validation instanceof RecordsError) throw validation
  const result = validation === 'valid' ? records : validateBatch(records, config, append, Infinity)
  // Other batches may have been appended since this one was validated.
  if (recordBatch.isLogAppendTime(result, 0)) recordBatch.setMaxTimestamp(result, 0, true, append.nowMs)
  recordBatch.setBaseOffset(result, 0, append.baseOffset)
  recordBatch.setPartitionLeaderEpoch(result, 0, append.leaderEpoch)
  return result
}

/** Whether validating `records` takes decompression or compression. */
export function needsCodec(records: Buffer, config: ValidatorConfig): boolean {
  if (records.length < recordBatch.RECORD_BATCH_OVERHEAD) return false
  return recordBatch.compressionId(records, 0) !== 0 || targetCompression(config.compression, 'none', false) !== 'none'
}

/** The part of {@link validateAndAssignOffsets} that needs no log. Returns the batch to append, or why it is refused. */
export function tryValidateBatch(
  records: Buffer,
  config: ValidatorConfig,
  context: BatchContext,
  maxPlainBytes = Infinity,
): Buffer | RecordsError {
  try {
    return validateBatch(records, config, context, maxPlainBytes)
  } catch (error) {
    if (error instanceof RecordsError) return error
    throw error
  }
}

function validateBatch(records: Buffer, config: ValidatorConfig, append: BatchContext, maxPlainBytes: number): Buffer {
  const batch = onlyBatch(records)
  checkHeader(batch, config, append)
  const source = compressionTypeOf(recordBatch.compressionId(batch, 0))
  if (source === 'none') return validateRecords(batch, batch, recordBatch.RECORD_BATCH_OVERHEAD, config, append)
  const maxBytes = Math.min(maxPlainBytes, config.maxDecompressedBytes ?? DEFAULT_MAX_DECOMPRESSED_BYTES)
  return validateCompressed(batch, source, maxBytes, config, append)
}

function validateCompressed(
  batch: Buffer,
  source: CompressionType,
  maxBytes: number,
  config: ValidatorConfig,
  append: BatchContext,
): Buffer {
  const section = recordBatch.recordsSection(batch, 0)
  return withDecompressed(source, section, maxBytes, (plain) => validateRecords(batch, plain, 0, config, append))
}

/** The uncompressed records of `batch` lie in `buffer`, from `start` to its end. */
function validateRecords(
  batch: Buffer,
  buffer: Buffer,
  start: number,
  config: ValidatorConfig,
  append: BatchContext,
): Buffer {
  const source = compressionTypeOf(recordBatch.compressionId(batch, 0))
  const isControl = recordBatch.isControlBatch(batch, 0)
  const target = targetCompression(config.compression, source, isControl)
  const count = recordBatch.recordsCount(batch, 0)
  scanRecords(buffer, start, buffer.length, count, recordBatch.baseTimestamp(batch, 0), summary)
  if (source !== 'none' && append.origin === 'client') checkRecordSizes(buffer, config, append)
  // No topic config may refuse a marker: its transaction would never end.
  if (!isControl && isDoubtful(batch, config, append))
    refuseSingleRecords(batch, buffer.subarray(start), config, append)
  const maxTimestamp = isSummaryExact(batch)
    ? Math.max(summary.maxTimestamp, recordBatch.NO_TIMESTAMP)
    : exactMaxTimestamp(batch, buffer.subarray(start))
  let result = batch
  if (!summary.offsetsConsecutive) {
    result = rebuild(batch, renumberRecords(buffer, start, buffer.length, count), target, config)
  } else if (source !== target) result = rebuild(batch, buffer.subarray(start), target, config)
  if (result !== batch) checkSize(result, config, append)
  const logAppendTime = config.messageTimestampType === 'LogAppendTime'
  recordBatch.setMaxTimestamp(result, 0, logAppendTime, logAppendTime ? append.nowMs : maxTimestamp)
  return result
}

/** The one batch of an append, without what comes after it. */
function onlyBatch(records: Buffer): Buffer {
  const end = recordBatch.batchEnd(records, 0)
  if (end < 0) throw new RecordsError('INVALID_RECORD', 'a partition of a produce request must have one record batch')
  if (recordBatch.magic(records, 0) !== recordBatch.CURRENT_MAGIC) {
    throw new RecordsError('INVALID_RECORD', 'only record batches with magic 2 are allowed')
  }
  if (end === records.length) return records
  if (recordBatch.batchEnd(records, end) >= 0) {
    throw new RecordsError('INVALID_RECORD', 'a partition of a produce request must have exactly one record batch')
  }
  return records.subarray(0, end)
}

/** Everything that the header alone shows. */
function checkHeader(batch: Buffer, config: ValidatorConfig, append: BatchContext): void {
  const { topicPartition } = append
  if (batch.length < recordBatch.RECORD_BATCH_OVERHEAD) {
    throw new RecordsError('CORRUPT_MESSAGE', `a record batch of ${batch.length} bytes in ${topicPartition}`)
  }
  const isZstd = recordBatch.compressionId(batch, 0) === compressionIdOf('zstd')
  if (isZstd && append.produceVersion !== undefined && append.produceVersion < 7) {
    throw new RecordsError(
      'UNSUPPORTED_COMPRESSION_TYPE',
      `zstd needs Produce version 7, the request has ${append.produceVersion}`,
    )
  }
  const baseOffset = recordBatch.baseOffset(batch, 0)
  if (append.origin === 'client' && baseOffset !== 0) {
    throw new RecordsError(
      'INVALID_RECORD',
      `the base offset of a record batch sent to ${topicPartition} should be 0, but it is ${baseOffset}`,
    )
  }
  if (append.origin === 'client' || !recordBatch.isControlBatch(batch, 0)) checkSize(batch, config, append)
  if (!recordBatch.isValid(batch, 0)) {
    throw new RecordsError(
      'CORRUPT_MESSAGE',
      `the CRC of a record batch for ${topicPartition} is wrong: stated ${recordBatch.crc(batch, 0)}, ` +
        `computed ${recordBatch.computeCrc(batch, 0)}`,
    )
  }
  checkCounts(batch, topicPartition)
  if (append.origin === 'client' && recordBatch.isControlBatch(batch, 0)) {
    throw new RecordsError('INVALID_RECORD', `clients may not write control records, as one tried in ${topicPartition}`)
  }
  checkProducer(batch, append)
}

function checkSize(batch: Buffer, config: ValidatorConfig, append: BatchContext): void {
  if (batch.length <= config.maxMessageBytes) return
  throw new RecordsError(
    'MESSAGE_TOO_LARGE',
    `a record batch for ${append.topicPartition} has ${batch.length} bytes, the limit (max.message.bytes) is ` +
      `${config.maxMessageBytes}`,
  )
}

/** `plain`: decompressed records that have passed the scan. */
function checkRecordSizes(plain: Buffer, config: ValidatorConfig, append: BatchContext): void {
  const limit = config.maxDecompressedMessageBytes ?? Infinity
  for (let position = 0; plain.length - position > limit;) {
    const size = readVarint(plain, position)
    if (size > limit) {
      throw new RecordsError(
        'INVALID_RECORD',
        `a record for ${append.topicPartition} has ${size} bytes, the limit (max.decompressed.message.bytes) is ${limit}`,
      )
    }
    position = varintEnd + size
  }
}

function checkCounts(batch: Buffer, topicPartition: string): void {
  const count = recordBatch.recordsCount(batch, 0)
  const lastOffsetDelta = recordBatch.lastOffsetDelta(batch, 0)
  if (count > 0 && lastOffsetDelta === count - 1) return
  throw new RecordsError(
    'INVALID_RECORD',
    `a record batch for ${topicPartition} states ${count} records and the last offset delta ${lastOffsetDelta}`,
  )
}

function checkProducer(batch: Buffer, append: BatchContext): void {
  if (!recordBatch.hasProducerId(batch, 0)) {
    if (!recordBatch.isTransactional(batch, 0)) return
    throw new RecordsError(
      'INVALID_RECORD',
      `a transactional record batch for ${append.topicPartition} has no producer id`,
    )
  }
  const producerId = recordBatch.producerId(batch, 0)
  const producerEpoch = recordBatch.producerEpoch(batch, 0)
  const baseSequence = recordBatch.baseSequence(batch, 0)
  const wantsSequence = append.origin === 'client'
  if (Number.isSafeInteger(producerId) && producerEpoch >= 0 && (baseSequence >= 0 || !wantsSequence)) return
  throw new RecordsError(
    'INVALID_RECORD',
    `a record batch for ${append.topicPartition} has producer id ${producerId} with the epoch ${producerEpoch} and the ` +
      `sequence ${baseSequence}`,
  )
}

function targetCompression(config: CompressionConfig, source: CompressionType, isControl: boolean): CompressionType {
  // Markers are tiny, and a coordinator that writes them uncompressed means it.
  if (config.type === 'producer' || (isControl && source === 'none')) return source
  return config.type === 'uncompressed' ? 'none' : config.type
}

/** Judges the records by what the scan gathered; true where they have to be looked at one by one. */
function isDoubtful(batch: Buffer, config: ValidatorConfig, append: BatchContext): boolean {
  const { minTimestamp, maxTimestamp, allKeyed } = summary
  const { earliest, latest } = timestampBounds(config, append)
  const timestampsMatter = config.messageTimestampType === 'CreateTime'
  return (
    (timestampsMatter && (minTimestamp < earliest || maxTimestamp > latest)) ||
    (!timestampsMatter && recordBatch.isLogAppendTime(batch, 0)) ||
    (config.cleanupPolicy.compact && !allKeyed) ||
    !isSummaryExact(batch)
  )
}

function isSummaryExact(batch: Buffer): boolean {
  const base = Math.abs(recordBatch.baseTimestamp(batch, 0))
  return Math.max(base, -summary.minTimestamp, summary.maxTimestamp) <= MAX_ABSOLUTE_TIMESTAMP
}

function exactMaxTimestamp(batch: Buffer, plain: Buffer): Int64 {
  const cursor = cursorOf(batch, plain)
  let max: Int64 = recordBatch.NO_TIMESTAMP
  while (cursor.next()) if (cursor.exactTimestamp > max) max = cursor.exactTimestamp
  return max
}

function cursorOf(batch: Buffer, records: Buffer): RecordCursor {
  const count = recordBatch.recordsCount(batch, 0)
  return new RecordCursor({ records, count, baseOffset: 0, baseTimestamp: recordBatch.exactBaseTimestamp(batch, 0) })
}

/** The CreateTime timestamps that a topic takes. */
function timestampBounds(
  config: ValidatorConfig,
  { nowMs, origin }: BatchContext,
): { earliest: number; latest: number } {
  // A coordinator's records wait for their batch, and the clock may step meanwhile.
  if (origin === 'coordinator') return { earliest: -MAX_ABSOLUTE_TIMESTAMP, latest: MAX_ABSOLUTE_TIMESTAMP }
  return {
    earliest: config.messageTimestampBeforeMaxMs >= INT64_MAX ? -INT64_MAX : nowMs - config.messageTimestampBeforeMaxMs,
    latest: nowMs + config.messageTimestampAfterMaxMs,
  }
}

/** Throws with the records that are to blame (KIP-467), if any is: a record without a timestamp is never out of bounds. */
function refuseSingleRecords(batch: Buffer, plain: Buffer, config: ValidatorConfig, append: BatchContext): void {
  const { topicPartition } = append
  const { earliest, latest } = timestampBounds(config, append)
  const createTime = config.messageTimestampType === 'CreateTime'
  if (config.limitsTimestamps === true && !isSummaryExact(batch)) {
    throw new RecordsError(
      'INVALID_TIMESTAMP',
      `timestamps beyond ±2^51 in ${topicPartition} need all brokers to be upgraded`,
    )
  }
  const cursor = cursorOf(batch, plain)
  const recordErrors: RecordError[] = []
  let badTimestamp = false
  while (recordErrors.length < MAX_RECORD_ERRORS && cursor.next()) {
    const { index: batchIndex, timestamp } = cursor
    if (config.cleanupPolicy.compact && cursor.keyLength < 0) {
      const message = `Compacted topic cannot accept message without key in topic partition ${topicPartition}.`
      recordErrors.push({ batchIndex, message })
    } else if (createTime) {
      if (timestamp === recordBatch.NO_TIMESTAMP || (timestamp >= earliest && timestamp <= latest)) continue
      const message = `Timestamp ${timestamp} of record ${batchIndex} is out of range. The timestamp should be within [${earliest}, ${latest}].`
      recordErrors.push({ batchIndex, message })
      badTimestamp = true
    } else if (recordBatch.isLogAppendTime(batch, 0)) {
      const message = 'A producer must not set the timestamp type LogAppendTime.'
      recordErrors.push({ batchIndex, message })
      badTimestamp = true
    }
  }
  if (recordErrors.length === 0) return
  if (badTimestamp) {
    throw new RecordsError(
      'INVALID_TIMESTAMP',
      `records for ${topicPartition} have invalid timestamps: ${recordErrors[0]?.message ?? ''}`,
      { recordErrors },
    )
  }
  throw new RecordsError(
    'INVALID_RECORD',
    `${recordErrors.length} records for ${topicPartition} are invalid: ${recordErrors[0]?.message ?? ''}`,
    { recordErrors },
  )
}

/** A batch with the same header and these records, compressed as `target`. Its CRC is right. */
function rebuild(batch: Buffer, plain: Buffer, target: CompressionType, config: ValidatorConfig): Buffer {
  const section = compress(target, plain, config.compression.levels)
  const result = Buffer.allocUnsafe(recordBatch.RECORD_BATCH_OVERHEAD + section.length)
  batch.copy(result, 0, 0, recordBatch.RECORD_BATCH_OVERHEAD)
  section.copy(result, recordBatch.RECORD_BATCH_OVERHEAD)
  recordBatch.setSizeInBytes(result, 0, result.length)
  const kept = recordBatch.TIMESTAMP_TYPE_MASK | recordBatch.TRANSACTIONAL_MASK | recordBatch.CONTROL_MASK
  recordBatch.setAttributes(result, 0, (recordBatch.attributes(batch, 0) & kept) | compressionIdOf(target))
  return result
}

/** One append of a follower: what its leader sent. */
export interface FollowerAppend {
  /** By a mirror, before it decided anything by the batches. */
  readonly areCrcsChecked?: boolean
  readonly topicPartition: string
  /** The follower's log end offset. */
  readonly logEndOffset: number
  /** Nothing was written yet to the follower's log. */
  readonly isEmpty: boolean
  /** The leader epoch in which the follower fetched. */
  readonly leaderEpoch: number
}

/** A leader sent what doesn't follow the log: nothing may be appended. */
export class UnexpectedAppendOffsetError extends Error {
  override readonly name = 'UnexpectedAppendOffsetError'
  readonly firstOffset: number
  readonly logEndOffset: number

  constructor(topicPartition: string, firstOffset: number, logEndOffset: number) {
    super(`a batch for ${topicPartition} starts at offset ${firstOffset}, but the log ends at ${logEndOffset}`)
    this.firstOffset = firstOffset
    this.logEndOffset = logEndOffset
  }
}

/**
 * Whether a batch may come where a follower's log ends at `endOffset`. The first one of the log may begin before that: DeleteRecords
 * moves the start of a log into the middle of a batch, and batches are kept whole.
 */
function mayFollow(buffer: Buffer, position: number, endOffset: number, isFirst: boolean): boolean {
  if (recordBatch.baseOffset(buffer, position) >= endOffset) return true
  return isFirst && recordBatch.nextOffset(buffer, position) > endOffset
}

/**
 * Checks what a leader sent to a follower: whole batches (a partial last one is cut off) of magic 2 with a right CRC,
 * whose offsets grow from `logEndOffset` on, gaps allowed (compaction). A batch of a later leader epoch than the
 * follower's own ends what is accepted: it was written by a leader that this follower doesn't follow yet. Changes nothing.
 * Returns how many bytes are accepted.
 *
 * @throws {@link RecordsError} `CORRUPT_MESSAGE` or `UNSUPPORTED_FOR_MESSAGE_FORMAT`.
 * @throws {@link UnexpectedAppendOffsetError} when offsets go back.
 */
export function validateFollowerRecords(records: Buffer, append: FollowerAppend): number {
  let position = 0
  let nextOffset = append.logEndOffset
  let lastLeaderEpoch: number = recordBatch.NO_PARTITION_LEADER_EPOCH
  for (;;) {
    const end = recordBatch.batchEnd(records, position)
    if (end < 0) break
    checkFollowerBatch(records, position, append)
    const leaderEpoch = recordBatch.partitionLeaderEpoch(records, position)
    if (leaderEpoch > append.leaderEpoch) break
    if (leaderEpoch < lastLeaderEpoch) {
      throw new RecordsError(
        'CORRUPT_MESSAGE',
        `leader epochs of ${append.topicPartition} go back from ${lastLeaderEpoch} to ${leaderEpoch}`,
      )
    }
    const baseOffset = recordBatch.baseOffset(records, position)
    if (!mayFollow(records, position, nextOffset, append.isEmpty && position === 0)) {
      throw new UnexpectedAppendOffsetError(append.topicPartition, baseOffset, nextOffset)
    }
    nextOffset = recordBatch.nextOffset(records, position)
    lastLeaderEpoch = leaderEpoch
    position = end
  }
  return position
}

function checkFollowerBatch(records: Buffer, position: number, append: FollowerAppend): void {
  const { topicPartition } = append
  if (recordBatch.magic(records, position) !== recordBatch.CURRENT_MAGIC) {
    throw new RecordsError(
      'UNSUPPORTED_FOR_MESSAGE_FORMAT',
      `a batch of magic ${recordBatch.magic(records, position)} came from the leader of ${topicPartition}`,
    )
  }
  if (append.areCrcsChecked !== true && !recordBatch.isValid(records, position)) {
    throw new RecordsError('CORRUPT_MESSAGE', `a batch with a wrong CRC came from the leader of ${topicPartition}`)
  }
  const count = recordBatch.recordsCount(records, position)
  const lastOffsetDelta = recordBatch.lastOffsetDelta(records, position)
  if (count < 0 || lastOffsetDelta < 0 || count > lastOffsetDelta + 1) {
    throw new RecordsError(
      'CORRUPT_MESSAGE',
      `a batch of ${count} records with last offset delta ${lastOffsetDelta} came from the leader of ${topicPartition}`,
    )
  }
  const baseOffset = recordBatch.baseOffset(records, position)
  if (baseOffset < 0 || !Number.isSafeInteger(baseOffset + lastOffsetDelta)) {
    throw new RecordsError(
      'CORRUPT_MESSAGE',
      `a batch at offset ${baseOffset} came from the leader of ${topicPartition}`,
    )
  }
}
