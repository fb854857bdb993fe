/**
 * Reads of one log: from memory what is in the tail cache, from the segment files what isn't, and searches by timestamp.
 *
 * Any number may run at the same time, also while the log is appended to or segments are deleted. What a truncation
 * disturbs is done again, or refused while it lasts: bytes that were read across one are never answered.
 */
import type { Block } from '../../../common/block-pool.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import type { Expectations, KnownEpochs } from '../segment/batch-checker.ts'
import { DamagedSegmentError } from '../segment/segment-damage.ts'
import { estimateSegmentBytes } from '../segment/byte-estimate.ts'
import { DroppedFileError } from '../segment/file-pool.ts'
import type { LogConfig } from './log-config.ts'
import type { LogDependencies, LogParts } from './log-parts.ts'
import { LogReader } from '../read/log-reader.ts'
import type { LogSegment } from '../segment/log-segment.ts'
import type { LogSegments } from '../segment/log-segments.ts'
import type { ReadOptions, ReadResult, TimestampAndOffset } from './log-types.ts'
import type { LogWriter } from '../write/log-writer.ts'
import type { RemoteTier } from './remote-tier.ts'
import { RegionReader } from '../read/region-reader.ts'
import type { LogTail } from '../write/log-tail.ts'
import { findByTimestamp, findMaxTimestamp, type TimeSearchRange } from './time-search.ts'
import type { Int64 } from '../../protocol/wire/int64.ts'

/** What a read must know of its log. */
export interface ReadableLog {
  readonly topicPartition: string
  readonly config: LogConfig
  readonly logStartOffset: number
  readonly localLogStartOffset: number
  readonly remote: RemoteTier | undefined
  readonly logEndOffset: number
  readonly failure: Error | undefined
}

export class LogReadPath {
  readonly #log: ReadableLog
  readonly #writer: LogWriter
  readonly #segments: LogSegments
  readonly #epochs: KnownEpochs
  readonly #dependencies: LogDependencies
  readonly #reader: LogReader
  #regions: RegionReader | undefined
  readonly #tail: LogTail
  /** Resolves once the changes of segments that were asked for are done. */
  readonly #whenSettled: () => Promise<unknown>
  /** Begun and ended truncations: bytes that were read while it stayed the same are those of the log. */
  #changes = 0
  #state: 'open' | 'truncating' | 'closed' = 'open'

  constructor(
    log: ReadableLog,
    writer: LogWriter,
    { segments, epochs }: LogParts,
    dependencies: LogDependencies,
    whenSettled: () => Promise<unknown>,
  ) {
    this.#log = log
    this.#writer = writer
    this.#segments = segments
    this.#epochs = epochs
    this.#dependencies = dependencies
    this.#tail = writer.tail
    this.#reader = new LogReader(segments, dependencies.blocks, this)
    this.#whenSettled = whenSettled
  }

  truncationBegins(): void {
    this.#state = 'truncating'
    this.#changes++
  }

  /** What reaches `offset` is about to go; everything is written, so the whole tail can go too. */
  truncateTo(offset: number): void {
    this.#tail.evictBefore(Infinity)
    this.#regions?.truncateTo(offset)
  }

  /** What lies below `offset` was compacted: memory holds records that the log no longer has. */
  compactedBefore(offset: number): void {
    this.#tail.evictBefore(offset)
  }

  truncationEnds(): void {
    this.#dependencies.damage.forgetRemoved()
    this.#reader.forgetHints()
    this.#changes++
    if (this.#state === 'truncating') this.#state = 'open'
  }

  close(): void {
    this.#state = 'closed'
    this.#tail.evictBefore(Infinity)
  }

  /** See `UnifiedLog.read`. */
  read(startOffset: number, options: ReadOptions, done: (result: ReadResult) => void): void {
    if (this.#state === 'closed') {
      done(readFailure(ErrorCode.NOT_LEADER_OR_FOLLOWER, 'the log is closed'))
      return
    }
    const { failure, logStartOffset, logEndOffset } = this.#log
    if (failure !== undefined) {
      done(readFailure(ErrorCode.KAFKA_STORAGE_ERROR, failure.message))
      return
    }
    if (startOffset < logStartOffset || startOffset > logEndOffset) {
      const range = `[${logStartOffset}, ${logEndOffset}]`
      const message = `offset ${startOffset} of ${this.#log.topicPartition} is outside of the log ${range}`
      done(readFailure(ErrorCode.OFFSET_OUT_OF_RANGE, message))
      return
    }
    const upperBoundOffset = Math.min(options.upperBoundOffset, logEndOffset)
    if (startOffset >= upperBoundOffset || (options.maxBytes <= 0 && !options.minOneMessage)) {
      done({ ok: true, buffers: NOTHING, blocks: NO_BLOCKS, sizeBytes: 0, nextOffset: startOffset })
      return
    }
    const { localLogStartOffset, remote } = this.#log
    if (startOffset < localLogStartOffset) {
      const bounded = { ...options, upperBoundOffset: Math.min(upperBoundOffset, localLogStartOffset) }
      if (remote === undefined)
        done({ ok: false, errorCode: ErrorCode.KAFKA_STORAGE_ERROR, message: NO_BUCKET, isRemote: true })
      else remote.read(startOffset, bounded, done)
      return
    }
    if (this.#tail.holds(startOffset)) {
      const buffers: Buffer[] = []
      const { maxBytes, minOneMessage } = options
      const blocks: Block[] = []
      const nextOffset = this.#tail.collect(startOffset, upperBoundOffset, maxBytes, minOneMessage, buffers, blocks)
      done({ ok: true, buffers, blocks, sizeBytes: totalBytes(buffers), nextOffset })
      return
    }
    const endOffset = Math.min(upperBoundOffset, this.#writer.segmentEndOffset)
    if (options.acceptsRegion === true) this.#readRegion(startOffset, options, endOffset, done)
    else this.#readFromDisk(startOffset, options, endOffset, done)
  }

  /** See `UnifiedLog.estimateBytesBetween`. */
  estimateBytesBetween(startOffset: number, endOffset: number): number {
    const start = Math.max(startOffset, this.#log.logStartOffset)
    const end = Math.min(endOffset, this.#log.logEndOffset)
    if (start >= end) return 0
    if (start < this.#log.localLogStartOffset) return Infinity
    if (this.#tail.holds(start)) return this.#tail.bytesBetween(start, end)
    const { segmentEndOffset, unwrittenBytes } = this.#writer
    const bytes = estimateSegmentBytes(
      this.#segments.from(start),
      start,
      Math.min(end, segmentEndOffset),
      segmentEndOffset,
    )
    return end > segmentEndOffset ? bytes + unwrittenBytes : bytes
  }

  /** The first record whose timestamp is `timestamp` or later. */
  async offsetForTimestamp(timestamp: Int64): Promise<TimestampAndOffset | undefined> {
    return await this.#search((range) => findByTimestamp(range, timestamp))
  }

  /** The first record that has the largest timestamp. */
  async offsetOfMaxTimestamp(): Promise<TimestampAndOffset | undefined> {
    return await this.#search(findMaxTimestamp)
  }

  /** The indexes of a segment that grows no more stay in memory for a while. */
  noteIndexUse(segment: LogSegment): void {
    if (segment !== this.#segments.active) this.#dependencies.indexCache.used(segment)
  }

  /** What must hold for the batches that are written by now, from `position` of a segment on. */
  expectationsAt(segment: LogSegment, position: number): Expectations {
    return {
      ...segment.expectationsAt(position),
      mayBeginEarlier: position === 0 && segment.baseOffset <= this.#log.localLogStartOffset,
      endOffset: Math.min(this.#segments.next(segment)?.baseOffset ?? Infinity, this.#writer.segmentEndOffset),
      epochs: this.#epochs,
    }
  }

  reportDamage(error: DamagedSegmentError): void {
    this.#dependencies.damage.report(this.#log.topicPartition, error)
  }

  /** Has the index cache know of all indexes that are in memory and could be let go. */
  noteLoadedIndexes(): void {
    const { active } = this.#segments
    for (const segment of this.#segments.all()) {
      if (segment !== active) this.#dependencies.indexCache.noteLoaded(segment)
    }
  }

  #readRegion(
    startOffset: number,
    options: ReadOptions,
    upperBoundOffset: number,
    done: (result: ReadResult) => void,
  ): void {
    const changes = this.#changes
    const segment = this.#segments.floor(startOffset) ?? this.#segments.first
    const request = {
      ...options,
      startOffset,
      upperBoundOffset,
      indexIntervalBytes: this.#log.config.indexIntervalBytes,
    }
    const copy = (): void => this.read(startOffset, { ...options, acceptsRegion: false }, done)
    const find = (): void => {
      this.noteIndexUse(segment)
      this.#regions ??= new RegionReader(this.#reader)
      this.#regions.read(segment, request, (region) => {
        if (region === undefined || this.#isDisturbed(changes)) {
          region?.release()
          copy()
        } else {
          done({
            ok: true,
            buffers: NOTHING,
            region,
            blocks: [region],
            sizeBytes: region.length,
            nextOffset: region.endOffset,
          })
        }
      })
    }
    // A reader loads each index once: more readers than the index cache holds would otherwise load one for every read.
    if (segment.indexes !== undefined || startOffset !== segment.baseOffset) find()
    else segment.loadIndexes(request.indexIntervalBytes).then(find, copy)
  }

  #readFromDisk(
    startOffset: number,
    options: ReadOptions,
    upperBoundOffset: number,
    done: (result: ReadResult) => void,
  ): void {
    const changes = this.#changes
    const { maxBytes, minOneMessage, isForConsumer, acceptsAnyEpoch } = options
    const { indexIntervalBytes } = this.#log.config
    const request = {
      startOffset,
      upperBoundOffset,
      maxBytes,
      minOneMessage,
      indexIntervalBytes,
      isForConsumer,
      acceptsAnyEpoch,
    }
    this.#reader.read(request, (error, found, nextOffset) => {
      const isTruncating = this.#state === 'truncating'
      if (isTruncating || changes !== this.#changes || error instanceof DroppedFileError) {
        found?.block.release()
        // It has just left a hint where the bytes ended that it saw.
        this.#reader.forgetHints()
        if (isTruncating) done(readFailure(ErrorCode.NOT_LEADER_OR_FOLLOWER, 'the log is truncating'))
        else this.read(startOffset, options, done)
      } else if (error !== null) {
        const fields = { topicPartition: this.#log.topicPartition, startOffset, err: error }
        if (error instanceof DamagedSegmentError) this.reportDamage(error)
        else this.#dependencies.readLogger.error(fields, 'a read failed')
        done(readFailure(ErrorCode.KAFKA_STORAGE_ERROR, error.message))
      } else {
        if (found?.mismatch !== undefined) this.reportDamage(found.mismatch)
        const buffers = found === undefined ? NOTHING : [found.records]
        const blocks = found === undefined ? NO_BLOCKS : [found.block]
        done({ ok: true, buffers, blocks, sizeBytes: found?.records.length ?? 0, nextOffset })
      }
    })
  }

  async #search(
    find: (range: TimeSearchRange) => Promise<TimestampAndOffset | undefined>,
  ): Promise<TimestampAndOffset | undefined> {
    for (;;) {
      const changes = this.#changes
      const segments = this.#segments.from(this.#log.logStartOffset)
      const { logStartOffset, localLogStartOffset, remote } = this.#log
      const hasRemotePart = logStartOffset < localLogStartOffset
      if (hasRemotePart && remote === undefined) throw new Error(NO_BUCKET)
      try {
        const found = await find({
          segments,
          remote: hasRemotePart ? remote : undefined,
          logStartOffset: localLogStartOffset,
          whenWritten: () => this.#writer.whenWritten(),
          indexIntervalBytes: this.#log.config.indexIntervalBytes,
          expectationsAt: (segment, position) => this.expectationsAt(segment, position),
          onIndexUse: (segment) => this.noteIndexUse(segment),
        })
        if (!this.#isDisturbed(changes)) return found
      } catch (error) {
        const canTryAgain = this.#isDisturbed(changes) || error instanceof DroppedFileError
        if (!canTryAgain && error instanceof DamagedSegmentError) this.reportDamage(error)
        if (!canTryAgain || this.#state === 'closed') throw error
      }
      // Segments were cut or deleted meanwhile: the search starts again on what is left.
      await this.#whenSettled()
    }
  }

  #isDisturbed(changes: number): boolean {
    return changes !== this.#changes || this.#state === 'truncating'
  }
}

const NO_BUCKET = 'the records are in tiered storage, which is not configured on this broker'
const NOTHING: readonly Buffer[] = []
const NO_BLOCKS: readonly Block[] = []

function readFailure(errorCode: number, message: string): ReadResult {
  return { ok: false, errorCode, message }
}

function totalBytes(buffers: readonly Buffer[]): number {
  let total = 0
  for (const buffer of buffers) total += buffer.length
  return total
}
