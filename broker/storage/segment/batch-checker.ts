/**
 * Checks consecutive batches of a segment file for damage. The CRC does not cover a batch's base offset, length, leader epoch
 * and magic, so those are compared with the neighbouring batches, the segment's range and the log's leader epochs.
 */
import * as recordBatch from '../../protocol/records/record-batch.ts'
import { RecordsError } from '../../protocol/records/records-error.ts'

/** So much of the next batch must be in the buffer, unless the file ends there. */
export const LOOKAHEAD_BYTES = recordBatch.HEADER_SIZE_UP_TO_MAGIC
export const INCOMPLETE_BATCH = 'a batch that runs past the end of the file'

/** What is known about the batches without reading them. */
export interface Expectations {
  /** Where the batch before the first one ends. */
  readonly startOffset?: number | undefined
  /** The first batch may hold `startOffset` in its middle, as at a log start. */
  readonly mayBeginEarlier?: boolean
  /** The last offset of the first batch, if the offset index has it. */
  readonly indexedOffset?: number | undefined
  /** No batch reaches it. */
  readonly endOffset?: number | undefined
  readonly epochs?: KnownEpochs | undefined
}

export interface KnownEpochs {
  epochForOffset(offset: number): number | undefined
  endOffsetFor(epoch: number, logEndOffset: number): { readonly endOffset: number }
}

export class BatchChecker {
  /** Where the last good batch ends. */
  nextOffset: number
  readonly #endOffset: number
  readonly #epochs: KnownEpochs | undefined
  #mayBeginEarlier: boolean
  #indexedOffset: number | undefined
  #epoch: number | undefined
  #epochEndOffset = 0

  constructor({ startOffset = 0, mayBeginEarlier = false, indexedOffset, endOffset = Infinity, epochs }: Expectations) {
    this.nextOffset = indexedOffset ?? startOffset
    this.#indexedOffset = indexedOffset
    this.#mayBeginEarlier = mayBeginEarlier || indexedOffset !== undefined
    this.#endOffset = endOffset
    this.#epochs = epochs
  }

  /**
   * What is wrong with the whole batch at `position`; a good one moves `nextOffset`. Without `verifyCrc`, the CRC is still
   * computed unless the next batch confirms where this one ends.
   */
  problemAt(buffer: Buffer, position: number, verifyCrc: boolean): string | undefined {
    if (recordBatch.magic(buffer, position) !== recordBatch.CURRENT_MAGIC) return 'a batch of an old format'
    if (recordBatch.sizeInBytes(buffer, position) < recordBatch.RECORD_BATCH_OVERHEAD) return 'a batch without a header'
    const baseOffset = recordBatch.baseOffset(buffer, position)
    const endOffset = recordBatch.nextOffset(buffer, position)
    const following = followingOffset(buffer, position)
    if ((verifyCrc || following !== endOffset) && !recordBatch.isValid(buffer, position))
      return 'a batch with a wrong CRC'
    if (this.#indexedOffset !== undefined && endOffset !== this.#indexedOffset + 1)
      return 'a batch that disagrees with the offset index'
    const goesBack = this.#mayBeginEarlier ? endOffset <= this.nextOffset : baseOffset < this.nextOffset
    // Compaction leaves gaps, but never a batch that overlaps the next.
    const jumps = baseOffset > this.nextOffset && following > this.nextOffset && following < endOffset
    if (baseOffset < 0 || endOffset <= baseOffset || endOffset > this.#endOffset || goesBack || jumps)
      return `a batch whose base offset ${baseOffset} is out of order`
    this.nextOffset = endOffset
    this.#mayBeginEarlier = false
    this.#indexedOffset = undefined
    return undefined
  }

  /** Moves past the damaged batch at `position`, if the next one begins at or below `wantedOffset`. */
  skip(buffer: Buffer, position: number, wantedOffset: number): boolean {
    const following = followingOffset(buffer, position)
    if (following <= this.nextOffset || following > wantedOffset) return false
    this.nextOffset = following
    this.#indexedOffset = undefined
    return true
  }

  /** For a good batch. The checkpoint has no checksum either, so it may be the one that is wrong. */
  epochProblemAt(buffer: Buffer, position: number): string | undefined {
    const epoch = recordBatch.partitionLeaderEpoch(buffer, position)
    if (this.#isEpochOf(recordBatch.lastOffset(buffer, position), epoch)) return undefined
    return `a batch of leader epoch ${epoch}, where leader-epoch-checkpoint has ${this.#epoch}`
  }

  #isEpochOf(offset: number, epoch: number): boolean {
    if (this.#epochs === undefined || epoch === recordBatch.NO_PARTITION_LEADER_EPOCH) return true
    if (offset >= this.#epochEndOffset) {
      this.#epoch = this.#epochs.epochForOffset(offset)
      if (this.#epoch === undefined) return true
      this.#epochEndOffset = this.#epochs.endOffsetFor(this.#epoch, Infinity).endOffset
    }
    return epoch === this.#epoch
  }
}

/** The base offset of the batch after the one at `position`; -1 if no header follows. */
export function followingOffset(buffer: Buffer, position: number): number {
  const next = position + recordBatch.sizeInBytes(buffer, position)
  const isHeader =
    next + LOOKAHEAD_BYTES <= buffer.length && recordBatch.magic(buffer, next) === recordBatch.CURRENT_MAGIC
  return isHeader ? recordBatch.baseOffset(buffer, next) : -1
}

/** Where the batch at `position` ends; -1 if that is past `limit`; or what is wrong with its length or magic. */
export function batchEndWithin(buffer: Buffer, position: number, limit: number): number | string {
  if (position >= limit) return -1
  try {
    const end = recordBatch.batchEnd(buffer, position)
    return end > limit ? -1 : end
  } catch (error) {
    if (error instanceof RecordsError) return error.message
    throw error
  }
}
