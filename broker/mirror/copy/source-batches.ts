/** Turns what a source returns for a partition into batches of the local log (M2, M3, M24). */
import { SourceError } from '../../peers/source-error.ts'
import { upConvert } from '../../protocol/records/legacy-messages.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import { RecordsError } from '../../protocol/records/records-error.ts'
import { FIRST_MIRRORED_PRODUCER_ID } from '../../protocol/producer-ids.ts'
import { fillers, isFiller, USE_MIRROR_MAKER } from './own-batches.ts'

/**
 * Checks the whole batches below `highWatermark`, and moves their producer ids to the mirrored range, in place. Returns those
 * before the first bad one, and throws if there are none. `where` names the partition and offset for that error. Messages
 * in an old format are converted, with a new batch at `endOffset`, where the copy ends.
 */
export function checkBatches(records: Buffer, endOffset: number, highWatermark: number, where: string): Buffer {
  let position = 0
  try {
    records = upConvert(records, [endOffset, highWatermark])
    for (let nextOffset = 0, end; (end = recordBatch.batchEnd(records, position)) >= 0; position = end) {
      checkBatch(records, position, nextOffset)
      nextOffset = recordBatch.nextOffset(records, position)
      // No CRC covers the offset. Kafka may return a batch that was committed during the read: it comes again.
      if (nextOffset > highWatermark) break
      const producerId = recordBatch.producerId(records, position)
      if (producerId < 0 || producerId >= FIRST_MIRRORED_PRODUCER_ID) continue
      recordBatch.setProducerId(records, position, producerId + FIRST_MIRRORED_PRODUCER_ID)
    }
  } catch (error) {
    if (!(error instanceof RecordsError || error instanceof SourceError)) throw error
    const { reason, message } = error instanceof SourceError ? error : malformed('a malformed batch')
    if (position === 0) throw new SourceError(reason, `${where}: ${message}`, { cause: error })
  }
  return records.subarray(0, position)
}

function checkBatch(records: Buffer, position: number, minOffset: number): void {
  if (!recordBatch.isValid(records, position)) throw malformed('a batch with a wrong CRC')
  const count = recordBatch.recordsCount(records, position)
  const offsets = recordBatch.lastOffsetDelta(records, position) + 1
  if (offsets < 1 || count < 0 || count > offsets) throw malformed('a batch with a wrong record count')
  if (recordBatch.baseOffset(records, position) < minOffset) throw malformed('batches out of order')
  if (recordBatch.isControlBatch(records, position) && recordBatch.compressionId(records, position) !== 0) {
    throw malformed('a compressed marker')
  }
  if (!Number.isSafeInteger(recordBatch.producerId(records, position))) {
    throw new SourceError('Unsupported', `the source has a producer id of 2^53 or more. ${USE_MIRROR_MAKER}`)
  }
}

export function malformed(what: string): SourceError {
  const message = `the source returned ${what}; if this lasts, check its segments with kafka-dump-log, and any proxy in front of it`
  return new SourceError('InvalidResponse', message)
}

export interface Continuation {
  /** Batches without gaps, in the local leader epoch. */
  readonly parts: readonly Buffer[]
  readonly recordCount: number
  /** Whether the source lacks a record at one of their offsets. */
  readonly hasMissingOffsets: boolean
  /** The source's leader epoch of its last batch, and where that ends. Undefined if it returned only fillers. */
  readonly last: { readonly epoch: number; readonly endOffset: number } | undefined
}

/**
 * What checked batches add to a log that ends at `nextOffset`; undefined if one of them lies across that end. Earlier ones are
 * skipped: a replica of the source may still have batches where another had none.
 */
export function continuation(batches: Buffer, nextOffset: number, leaderEpoch: number): Continuation | undefined {
  const parts: Buffer[] = []
  const startOffset = nextOffset
  let recordCount = 0
  let epoch: number | undefined
  let epochEndOffset = -1
  let runStart = 0
  for (let position = 0, end; position < batches.length; position = end) {
    end = position + recordBatch.sizeInBytes(batches, position)
    const baseOffset = recordBatch.baseOffset(batches, position)
    const endOffset = recordBatch.nextOffset(batches, position)
    const isEmpty = isFiller(batches, position)
    if (!isEmpty) {
      epoch = recordBatch.partitionLeaderEpoch(batches, position)
      epochEndOffset = endOffset
    }
    if (endOffset <= nextOffset) {
      runStart = end
      continue
    }
    if (baseOffset < nextOffset && !isEmpty) return undefined
    if (baseOffset !== nextOffset) {
      const gap = fillers(nextOffset, isEmpty ? endOffset : baseOffset, leaderEpoch)
      parts.push(batches.subarray(runStart, position), ...gap)
      runStart = isEmpty ? end : position
    }
    recordCount += recordBatch.recordsCount(batches, position)
    recordBatch.setPartitionLeaderEpoch(batches, position, leaderEpoch)
    nextOffset = endOffset
  }
  parts.push(batches.subarray(runStart))
  const last = epoch === undefined ? undefined : { epoch, endOffset: epochEndOffset }
  const hasMissingOffsets = recordCount < nextOffset - startOffset
  return { parts: parts.filter(({ length }) => length > 0), recordCount, hasMissingOffsets, last }
}
