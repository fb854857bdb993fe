/**
 * Reads batches of one log from its segment files.
 *
 * A read looks up its position (a hint left by the read before it, else the offset index), reads once, and skips to the
 * batch that holds the offset; it reads again only if that batch turns out to be larger than what was read. It reads
 * what was written whole when it began. A truncation meanwhile makes its bytes doubtful: the caller compares truncation
 * counts. A deletion doesn't, since the file stays open until the read is done.
 *
 * Batches are checked before they are returned. A read ends before a damaged batch, and one that starts there fails.
 */
import { asError } from '../../../common/as-error.ts'
import type { Block, BlockPool } from '../../../common/block-pool.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import {
  BatchChecker,
  batchEndWithin,
  INCOMPLETE_BATCH,
  LOOKAHEAD_BYTES,
  type Expectations,
} from '../segment/batch-checker.ts'
import { DroppedFileError } from '../segment/file-pool.ts'
import type { LogSegment } from '../segment/log-segment.ts'
import type { LogSegments } from '../segment/log-segments.ts'
import { DamagedSegmentError } from '../segment/segment-damage.ts'

export interface DiskReadOptions {
  readonly startOffset: number
  readonly upperBoundOffset: number
  readonly maxBytes: number
  readonly minOneMessage: boolean
  readonly indexIntervalBytes: number
  /** See `ReadOptions`. */
  readonly isForConsumer?: boolean | undefined
  readonly acceptsAnyEpoch?: boolean | undefined
}

/** `found`: whole batches, undefined if there are none below the bound. */
export type DiskReadDone = (error: Error | null, found: StoredRecords | undefined, nextOffset: number) => void

/** The holder has one reference to the block. */
interface StoredRecords {
  /** The first of the batches whose leader epoch differs from the checkpoint. */
  readonly mismatch: DamagedSegmentError | undefined
  readonly records: Buffer
  readonly block: Block
}

/** Read beyond `maxBytes`, for the batches between an index entry and the wanted one. */
const SLACK_BYTES = 16 * 1024
/** One read of many small batches takes no more than this, whatever the client allows. */
const MAX_READ_BYTES = 8 * 1024 * 1024
/** A consumer that finds a wrong CRC fetches from that batch again, so its first batch is verified if that costs little. */
const MAX_SAMPLED_BYTES = 64 * 1024
const HINT_COUNT = 4

/** The start of a batch. */
interface Place {
  /** Where the batch before it ends, or a lower offset. */
  readonly offset: number
  readonly segment: LogSegment
  readonly position: number
  /** If the place is from the index: the last offset of the batch. */
  readonly indexedOffset?: number | undefined
}

export interface ReaderHost {
  /** Told of each segment whose indexes a read needed. */
  noteIndexUse(segment: LogSegment): void
  /** For the bytes that are written by now. */
  expectationsAt(segment: LogSegment, position: number): Expectations
}

export class LogReader {
  readonly #segments: LogSegments
  readonly #blocks: BlockPool
  readonly #host: ReaderHost
  /** Where the last reads ended, for those that go on there. */
  #hints: Place[] = []
  #nextHint = 0
  /** A rebuild of the indexes reads the whole segment, so it is tried once. */
  #rebuilds: WeakMap<LogSegment, Promise<unknown>> | undefined

  constructor(segments: LogSegments, blocks: BlockPool, host: ReaderHost) {
    this.#segments = segments
    this.#blocks = blocks
    this.#host = host
  }

  read(options: DiskReadOptions, done: DiskReadDone): void {
    const { startOffset } = options
    const segment = this.#segments.floor(startOffset) ?? this.#segments.first
    const hint = this.#hints.find((each) => each.offset === startOffset)
    if (hint !== undefined && !hint.segment.file.isDropped) {
      this.#readAt(hint, wantedBytes(options), options, done)
      return
    }
    this.#readIn(segment, options, done)
  }

  /** Where `offset` starts in `segment`, if a recent read ended there. */
  hintedPosition(segment: LogSegment, offset: number): number | undefined {
    return this.#hints.find((hint) => hint.offset === offset && hint.segment === segment)?.position
  }

  /** Positions are not what they were. */
  forgetHints(): void {
    this.#hints = []
    this.#nextHint = 0
  }

  #readIn(segment: LogSegment, options: DiskReadOptions, done: DiskReadDone, offset = options.startOffset): void {
    const loaded = segment.indexes
    if (loaded !== undefined) {
      this.#host.noteIndexUse(segment)
      const entry = loaded.offsetIndex.entryBefore(offset)
      const place = {
        offset: segment.baseOffset,
        segment,
        position: entry?.position ?? 0,
        indexedOffset: entry?.offset,
      }
      this.#readAt(place, wantedBytes(options) + SLACK_BYTES + options.indexIntervalBytes, options, done)
      return
    }
    segment.loadIndexes(options.indexIntervalBytes).then(
      () => this.#readIn(segment, options, done, offset),
      (error: unknown) => done(asError(error), undefined, options.startOffset),
    )
  }

  #readAt(place: Place, bytes: number, options: DiskReadOptions, done: DiskReadDone): void {
    const { segment, position, indexedOffset } = place
    const available = segment.writtenBytes - position
    if (available <= 0) {
      this.#goOn(segment, options, done)
      return
    }
    const expected = this.#host.expectationsAt(segment, position)
    const checker = new BatchChecker({ ...expected, startOffset: place.offset, indexedOffset: undefined })
    const fail = (at: number, offset: number, problem: string): void =>
      done(new DamagedSegmentError(segment, position + at, offset, problem), undefined, options.startOffset)
    const { block, target } = this.#take(Math.min(available, bytes + LOOKAHEAD_BYTES))
    readInto(segment, target, position, (error, bytesRead) => {
      if (error !== null) {
        block.release()
        if ('code' in error && error.code === 'EIO') fail(0, options.startOffset, error.message)
        else done(error, undefined, options.startOffset)
        return
      }
      const chunk = target.subarray(0, bytesRead)
      if (indexedOffset !== undefined) {
        if (!beginsWithBatch(chunk, indexedOffset)) {
          block.release()
          this.#readWithoutEntry(segment, indexedOffset, options, done)
          return
        }
        checker.nextOffset = recordBatch.baseOffset(chunk, 0)
      }
      let mismatch: DamagedSegmentError | undefined
      const { start, end, nextOffset, isOver, problem } = findBatches(chunk, bytes, checker, options, (at, reason) => {
        mismatch ??= new DamagedSegmentError(segment, position + at, recordBatch.baseOffset(chunk, at), reason)
      })
      if (end > start) {
        this.leaveHint(nextOffset, segment, position + end)
        done(null, { records: chunk.subarray(start, end), block, mismatch }, nextOffset)
        return
      }
      const batchBytes = bytesRead >= recordBatch.LOG_OVERHEAD ? recordBatch.sizeInBytes(chunk, 0) : Infinity
      const next = { offset: checker.nextOffset, segment, position: position + start }
      block.release()
      if (problem !== undefined) fail(start, next.offset, problem)
      else if (isOver) done(null, undefined, options.startOffset)
      else if (bytesRead < target.length) fail(start, next.offset, 'the file is shorter than it was')
      else if (start > 0) this.#readAt(next, wantedBytes(options), options, done)
      else if (batchBytes > available) fail(0, next.offset, INCOMPLETE_BATCH)
      else if (spansIndexEntry(next, batchBytes)) fail(0, next.offset, 'a batch with a wrong length')
      else if (batchBytes <= options.maxBytes || options.minOneMessage) this.#readAt(next, batchBytes, options, done)
      else done(null, undefined, options.startOffset)
    })
  }

  #take(bytes: number): { block: Block; target: Buffer } {
    const block = this.#blocks.take(bytes)
    return { block, target: block.bytes.subarray(0, bytes) }
  }

  /** The segment ends before the offset: it is the first one of the next segment, or was compacted away. */
  #goOn(segment: LogSegment, options: DiskReadOptions, done: DiskReadDone): void {
    if (segment.file.isDropped) {
      // Replaced by a longer one meanwhile: what follows it in the log is not what followed this one.
      done(new DroppedFileError(segment.file.path), undefined, options.startOffset)
      return
    }
    const next = this.#segments.next(segment)
    if (next === undefined) done(null, undefined, options.startOffset)
    else this.#readAt({ offset: next.baseOffset, segment: next, position: 0 }, wantedBytes(options), options, done)
  }

  /** An index entry disagrees with its batch. A read from the entry before it finds out which of the two is damaged. */
  #readWithoutEntry(segment: LogSegment, indexedOffset: number, options: DiskReadOptions, done: DiskReadDone): void {
    const rebuilds = (this.#rebuilds ??= new WeakMap())
    if (segment !== this.#segments.active && !rebuilds.has(segment))
      rebuilds.set(segment, segment.rebuildIndexes(options.indexIntervalBytes))
    Promise.resolve(rebuilds.get(segment)).then(
      () => this.#readIn(segment, options, done, indexedOffset - 1),
      (error: unknown) => {
        rebuilds.set(segment, Promise.resolve())
        done(asError(error), undefined, options.startOffset)
      },
    )
  }

  leaveHint(offset: number, segment: LogSegment, position: number): void {
    this.#hints[this.#nextHint] = { offset, segment, position }
    this.#nextHint = (this.#nextHint + 1) % HINT_COUNT
  }
}

interface Found {
  /** The batches that are the answer: empty if there are none. */
  readonly start: number
  readonly end: number
  readonly nextOffset: number
  /** The batch at `end` reaches the bound, or doesn't fit. */
  readonly isOver: boolean
  /** What is wrong with the batch at `end`. */
  readonly problem: string | undefined
}

function wantedBytes({ maxBytes }: DiskReadOptions): number {
  return Math.max(Math.min(maxBytes, MAX_READ_BYTES), recordBatch.RECORD_BATCH_OVERHEAD)
}

/** A damaged length must not have each retry allocate and read most of a segment. */
function spansIndexEntry({ segment, position }: Place, batchBytes: number): boolean {
  if (batchBytes <= MAX_READ_BYTES) return false
  return (segment.indexes?.offsetIndex.entryBeforePosition(position + batchBytes - 1)?.position ?? 0) > position
}

function beginsWithBatch(chunk: Buffer, lastOffset: number): boolean {
  return chunk.length >= recordBatch.RECORD_BATCH_OVERHEAD && recordBatch.lastOffset(chunk, 0) === lastOffset
}

/** The whole, good batches in the first `limit` bytes of `chunk`, from the one that holds the offset, within bound and size. */
function findBatches(
  chunk: Buffer,
  limit: number,
  checker: BatchChecker,
  options: DiskReadOptions,
  onMismatch: (position: number, problem: string) => void,
): Found {
  const { startOffset, upperBoundOffset, maxBytes, minOneMessage, isForConsumer = false } = options
  const { acceptsAnyEpoch = isForConsumer } = options
  let start = 0
  let end = 0
  let nextOffset = startOffset
  for (;;) {
    const batchEnd = batchEndWithin(chunk, end, limit)
    if (typeof batchEnd === 'string') return { start, end, nextOffset, isOver: false, problem: batchEnd }
    if (batchEnd < 0) return { start, end, nextOffset, isOver: false, problem: undefined }
    const isFirst = end === start
    const problem = checker.problemAt(chunk, end, !isForConsumer || (isFirst && batchEnd - end <= MAX_SAMPLED_BYTES))
    if (problem !== undefined && !checker.skip(chunk, end, startOffset))
      return { start, end, nextOffset, isOver: false, problem }
    const after = checker.nextOffset
    if (after > startOffset) {
      const isTooLarge = batchEnd - start > maxBytes && !(isFirst && minOneMessage)
      if (after > upperBoundOffset || isTooLarge) return { start, end, nextOffset, isOver: true, problem: undefined }
      const mismatch = checker.epochProblemAt(chunk, end)
      if (mismatch !== undefined && !acceptsAnyEpoch) {
        checker.nextOffset = recordBatch.baseOffset(chunk, end)
        return { start, end, nextOffset, isOver: false, problem: mismatch }
      }
      if (mismatch !== undefined) onMismatch(end, mismatch)
      nextOffset = after
    } else start = batchEnd
    end = batchEnd
  }
}

function readInto(
  segment: LogSegment,
  target: Buffer,
  position: number,
  done: (error: Error | null, bytesRead: number) => void,
): void {
  segment.file.use((error, file) => {
    if (file === undefined) {
      done(error ?? new DroppedFileError(segment.file.path), 0)
      return
    }
    file.read(target, position, (readError, bytesRead) => {
      segment.file.release()
      done(readError, bytesRead)
    })
  })
}
