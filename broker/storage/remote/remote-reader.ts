/** Reads of the records that a log has only in the bucket. They are downloaded by the ranges of the objects' trailers. */
import { asError } from '../../../common/as-error.ts'
import type { Clock } from '../../../common/clock.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import type { Int64 } from '../../protocol/wire/int64.ts'
import type { ReadOptions, ReadResult, TimestampAndOffset } from '../log/log-types.ts'
import { findInBatch } from '../log/time-search.ts'
import type { UnifiedLog } from '../log/unified-log.ts'
import type { AbortedTxn } from '../segment/transaction-index.ts'
import { DownloadedBytes } from './downloaded-bytes.ts'
import type { DownloadCache } from './download-cache.ts'
import { RANGE_BYTES, type Extent, type Manifest, type Trailer } from './manifest.ts'
import { isObjectStoreError, ObjectStoreError } from './object-store.ts'
import type { RemoteFolder } from './remote-folder.ts'

export interface RemoteReaderDependencies {
  readonly cache: DownloadCache
  readonly clock: Clock
  /** Resolves when `bytes` more may be downloaded. */
  readonly throttle: (bytes: number) => Promise<void>
  /** Reads the manifest, and has the log follow its start. */
  readonly refresh: () => Promise<Manifest>
  /** A download has ended, in success or failure. */
  readonly onSettled: () => void
}

/** Checked batches of one object: one range of its trailer, or several that were read ahead together. */
interface Range {
  readonly key: string
  readonly baseOffset: number
  readonly endOffset: number
  readonly batches: DownloadedBytes
  readonly aborts: readonly AbortedTxn[]
  /** Where the next downloads begin. */
  readonly following: readonly number[]
}

const DOWNLOADS_AHEAD = 3
/** Of one download that reads ahead. Large ones cost the store less, and in most clouds the user too. */
const MAX_RANGES = 8
const RETRY_MS = 1000
/** A failure that no reader has run into again is forgotten after this. */
const FAILURE_MS = 60_000
const MAX_FAILURES = 64

export class RemoteReader {
  readonly #log: UnifiedLog
  readonly #folder: RemoteFolder
  readonly #dependencies: RemoteReaderDependencies
  /** The cache may still have the ranges of an earlier replica of the partition. */
  readonly #keyPrefix: string
  /** Those in the cache, by key. */
  readonly #ranges = new Map<string, Range>()
  /** Both by the offset that was asked for. */
  readonly #loads = new Map<number, Promise<void>>()
  readonly #failures = new Map<number, { readonly error: Error; readonly atMs: number }>()

  constructor(log: UnifiedLog, folder: RemoteFolder, dependencies: RemoteReaderDependencies) {
    this.#log = log
    this.#folder = folder
    this.#dependencies = dependencies
    this.#keyPrefix = dependencies.cache.newKeyPrefix()
  }

  /** Why a recent download of retained records failed, unless it has succeeded since. */
  get failure(): Error | undefined {
    const oldestMs = this.#dependencies.clock.monotonicMs() - FAILURE_MS
    for (const [offset, { error, atMs }] of this.#failures) {
      if (atMs > oldestMs && offset >= this.#log.logStartOffset) return error
      this.#failures.delete(offset)
    }
    return undefined
  }

  isLoaded(offset: number): boolean {
    return this.#cached(offset) !== undefined
  }

  read(offset: number, options: ReadOptions, done: (result: ReadResult) => void): void {
    const range = this.#cached(offset)
    if (range !== undefined) done(this.#serve(range, offset, options))
    else if (options.mayMiss === true) {
      this.#startLoad(offset, 1)
      const failure = this.#failures.get(offset)
      done(failure === undefined ? nothingAt(offset) : failed(failure.error))
    } else {
      this.#load(offset).then(
        () => this.read(offset, options, done),
        (error: unknown) => {
          if (offset < this.#log.logStartOffset) this.#log.read(offset, options, done)
          else done(failed(asError(error)))
        },
      )
    }
  }

  async offsetForTimestamp(timestamp: Int64, endOffset: number): Promise<TimestampAndOffset | undefined> {
    const manifest = await this.#manifestTo(endOffset)
    const startOffset = Math.max(this.#log.logStartOffset, manifest.logStartOffset)
    const isWanted = ({ baseOffset, maxTimestamp }: Pick<Extent, 'baseOffset' | 'maxTimestamp'>): boolean =>
      baseOffset < endOffset && maxTimestamp >= Number(timestamp)
    for await (const object of this.#folder.objects(manifest, startOffset, isWanted)) {
      let { baseOffset } = object
      for (const [rangeEnd, , maxTimestamp] of (await this.#folder.trailer(object)).ranges) {
        if (rangeEnd > startOffset && isWanted({ baseOffset, maxTimestamp })) {
          const found = await this.#findInRange(Math.max(baseOffset, startOffset), startOffset, timestamp)
          if (found !== undefined) return found
        }
        baseOffset = rangeEnd
      }
    }
    return undefined
  }

  async maxTimestamp(endOffset: number): Promise<number> {
    const manifest = await this.#manifestTo(endOffset)
    const startOffset = Math.max(this.#log.logStartOffset, manifest.logStartOffset)
    const isPartlyDeleted = ({ baseOffset }: Extent): boolean => baseOffset < startOffset
    let largest = -1
    // Only the extents that hold the log start have to be opened.
    const noteWhole = (extent: Extent): boolean => {
      if (!isPartlyDeleted(extent)) largest = Math.max(largest, extent.maxTimestamp)
      return isPartlyDeleted(extent)
    }
    for await (const object of this.#folder.objects(manifest, startOffset, noteWhole)) {
      for (const [rangeEnd, , maxTimestamp] of (await this.#folder.trailer(object)).ranges) {
        if (rangeEnd > startOffset) largest = Math.max(largest, maxTimestamp)
      }
    }
    return largest
  }

  async #findInRange(offset: number, startOffset: number, timestamp: Int64): Promise<TimestampAndOffset | undefined> {
    let range = this.#cached(offset)
    for (; range === undefined; range = this.#cached(offset)) await this.#load(offset)
    const { bytes } = range.batches
    let found: TimestampAndOffset | undefined
    for (const position of recordBatch.batchPositions(bytes))
      found ??= findInBatch(bytes, position, startOffset, timestamp)
    this.#dependencies.cache.touch(range.key, true)
    return found
  }

  #cached(offset: number): Range | undefined {
    for (const range of this.#ranges.values()) if (range.baseOffset <= offset && offset < range.endOffset) return range
    return undefined
  }

  /** Goes on through the following ranges, as far as they are there. */
  #serve(first: Range, startOffset: number, options: ReadOptions): ReadResult {
    const buffers: Buffer[] = []
    const blocks: DownloadedBytes[] = []
    const aborts: AbortedTxn[] = []
    let sizeBytes = 0
    let nextOffset = startOffset
    let last = first
    for (let range: Range | undefined = first; range !== undefined; range = this.#cached(nextOffset)) {
      const batches = (last = range).batches.bytes
      blocks.push(range.batches.retain())
      let start = 0
      let end = 0
      for (const position of recordBatch.batchPositions(batches)) {
        const batchEnd = position + recordBatch.sizeInBytes(batches, position)
        const batchNext = recordBatch.nextOffset(batches, position)
        if (batchNext <= nextOffset) start = batchEnd
        else {
          const fits = sizeBytes + batchEnd - position <= options.maxBytes || (sizeBytes === 0 && options.minOneMessage)
          if (!fits || batchNext > options.upperBoundOffset) break
          sizeBytes += batchEnd - position
          nextOffset = batchNext
        }
        end = batchEnd
      }
      if (end > start) buffers.push(batches.subarray(start, end))
      for (const txn of range.aborts) {
        if (txn.lastOffset >= startOffset && txn.firstOffset < nextOffset) aborts.push(txn)
      }
      this.#dependencies.cache.touch(range.key, end === batches.length)
      if (end < batches.length) break
    }
    if (options.mayMiss === true) this.#readAhead(last)
    return { ok: true, buffers, blocks, sizeBytes, nextOffset, remoteAborts: withoutRepeats(aborts) }
  }

  #readAhead({ following }: Range): void {
    for (const offset of following) {
      if (offset >= this.#log.localLogStartOffset) return
      if (!this.#loads.has(offset) && !this.isLoaded(offset) && this.#dependencies.cache.hasRoom)
        this.#startLoad(offset, this.#rangesAhead)
    }
  }

  /** One download takes at most a sixteenth of the cache. */
  get #rangesAhead(): number {
    return Math.max(1, Math.min(MAX_RANGES, Math.floor(this.#dependencies.cache.maxBytes / 16 / RANGE_BYTES)))
  }

  #startLoad(offset: number, rangeCount: number): void {
    const failedAtMs = this.#failures.get(offset)?.atMs ?? -Infinity
    if (this.#loads.has(offset) || this.#dependencies.clock.monotonicMs() < failedAtMs + RETRY_MS) return
    // The next read finds the outcome in the cache or among the failures.
    void Promise.allSettled([this.#load(offset, rangeCount)])
  }

  #load(offset: number, rangeCount = 1): Promise<void> {
    let load = this.#loads.get(offset)
    if (load === undefined) this.#loads.set(offset, (load = this.#loadAndNote(offset, rangeCount)))
    return load
  }

  async #loadAndNote(offset: number, rangeCount: number): Promise<void> {
    try {
      await this.#download(offset, rangeCount).catch(async (error: unknown) => {
        // Retention may have deleted it: the log start then passes the offset.
        if (isObjectStoreError(error, 'ObjectMissing')) await this.#dependencies.refresh()
        throw error
      })
      this.#failures.delete(offset)
    } catch (error) {
      const [oldest] = this.#failures.keys()
      if (oldest !== undefined && this.#failures.size >= MAX_FAILURES) this.#failures.delete(oldest)
      this.#failures.set(offset, { error: asError(error), atMs: this.#dependencies.clock.monotonicMs() })
      throw error
    } finally {
      this.#loads.delete(offset)
      this.#dependencies.onSettled()
    }
  }

  /** Several ranges end at a multiple of `rangeCount`, so that all readers ask for the same ones. */
  async #download(offset: number, rangeCount: number): Promise<void> {
    const folder = this.#folder
    const objects = folder.objects(await this.#manifestTo(offset + 1), offset)
    const { value: object } = await objects.next()
    if (object === undefined || object.baseOffset > offset) throw notListed(folder, offset)
    const { ranges, aborts } = await folder.trailer(object)
    const index = ranges.findIndex(([rangeEnd]) => rangeEnd > offset)
    const [baseOffset, position] = ranges[index - 1] ?? [object.baseOffset, 0]
    const last = Math.min(ranges.length, (Math.floor(index / rangeCount) + 1) * rangeCount) - 1
    const [endOffset, endPosition] = ranges[last] ?? [object.endOffset, object.sizeBytes]
    const following = this.#boundaries(ranges, last).slice(0, DOWNLOADS_AHEAD)
    for await (const next of objects) {
      if (following.length === DOWNLOADS_AHEAD) break
      following.push(next.endOffset)
    }
    const objectKey = folder.prefix + object.name
    const key = `${this.#keyPrefix}${objectKey}@${position}-${endPosition}`
    const download = async (): Promise<void> => {
      await this.#dependencies.throttle(endPosition - position)
      const batches = await folder.store.read(objectKey, position, endPosition - position)
      if (!holdsBatches(batches, baseOffset, endOffset)) {
        throw new ObjectStoreError(
          'ObjectDamaged',
          `${objectKey} is damaged between offsets ${baseOffset} and ${endOffset}`,
        )
      }
      const overlapping = aborts.filter((txn) => txn.lastOffset >= baseOffset && txn.firstOffset < endOffset)
      this.#ranges.set(key, {
        key,
        baseOffset,
        endOffset,
        batches: new DownloadedBytes(batches),
        aborts: overlapping,
        following,
      })
    }
    await this.#dependencies.cache.load(key, endPosition - position, download, () => {
      this.#ranges.get(key)?.batches.release()
      this.#ranges.delete(key)
    })
  }

  /** The end of the range `from`, and the ends of the downloads that would read ahead from there. */
  #boundaries(ranges: Trailer['ranges'], from: number): number[] {
    const isEnd = (i: number): boolean => i === from || i === ranges.length - 1 || (i + 1) % this.#rangesAhead === 0
    return ranges.flatMap(([endOffset], i) => (i >= from && isEnd(i) ? [endOffset] : []))
  }

  async #manifestTo(endOffset: number): Promise<Manifest> {
    const known = this.#folder.manifest
    const manifest = known !== undefined && known.endOffset >= endOffset ? known : await this.#dependencies.refresh()
    if (manifest.endOffset < endOffset) throw notListed(this.#folder, endOffset - 1)
    return manifest
  }
}

/**
 * Several trailers may list one transaction, with another marker after B5, or a later first offset if its start was deleted.
 * librdkafka would apply a second entry to the producer's next transaction.
 */
function withoutRepeats(aborts: readonly AbortedTxn[]): AbortedTxn[] {
  const previous = new Map<number, AbortedTxn>()
  return aborts.filter((txn) => {
    const before = previous.get(txn.producerId)
    previous.set(txn.producerId, txn)
    return txn.firstOffset !== before?.firstOffset && txn.lastOffset !== before?.lastOffset
  })
}

/** Whether these are whole, valid batches whose offsets ascend from `baseOffset` to exactly `endOffset`. */
function holdsBatches(batches: Buffer, baseOffset: number, endOffset: number): boolean {
  let nextOffset = baseOffset
  let position = 0
  while (position + recordBatch.RECORD_BATCH_OVERHEAD <= batches.length) {
    const end = position + recordBatch.sizeInBytes(batches, position)
    if (end > batches.length || !recordBatch.isValid(batches, position)) return false
    // An object's first batch may begin before the log start.
    const first = position === 0 ? recordBatch.lastOffset(batches, 0) : recordBatch.baseOffset(batches, position)
    if (first < nextOffset) return false
    nextOffset = recordBatch.nextOffset(batches, position)
    position = end
  }
  return position === batches.length && nextOffset === endOffset
}

function notListed({ prefix }: RemoteFolder, offset: number): Error {
  return new ObjectStoreError('ObjectMissing', `the manifest in ${prefix} lists no object with offset ${offset}`)
}

function nothingAt(offset: number): ReadResult {
  return { ok: true, buffers: [], blocks: [], sizeBytes: 0, nextOffset: offset }
}

/** Never OFFSET_OUT_OF_RANGE, which would reset the consumer. */
function failed({ message }: Error): ReadResult {
  return { ok: false, errorCode: ErrorCode.KAFKA_STORAGE_ERROR, message, isRemote: true }
}
