/**
 * Reads the newest records of a partition, or those from an offset on, for people to look at.
 *
 * Place: beside the data path, under limits of its own: whole batches are read, decompressed and walked here on the event
 * loop, so each step is bounded, and what exceeds the bounds is left out with a note. Reads committed records alone
 * (below the high watermark), as consumers do; markers of transactions are no records.
 *
 * The newest records can't be found by counting back: after compaction offsets are missing, and batches differ in size. So
 * it begins as many offsets before the end as records are wanted, comes nearer while more bytes would be read than
 * allowed, and goes further back while there are too few.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { releaseAll } from '../../common/block-pool.ts'
import { compressionTypeOf, type CompressionType } from '../protocol/compression/compression.ts'
import * as recordBatch from '../protocol/records/record-batch.ts'
import { decompressedRecords, RecordCursor } from '../protocol/records/record.ts'
import { RecordsError } from '../protocol/records/records-error.ts'
import type { ReadResult } from '../storage/log/log-types.ts'
import type { AbortedTxn } from '../storage/segment/transaction-index.ts'
import { bytesView, cutText, type BytesView } from './bytes-view.ts'
import { KeptRecords, type KeepOptions } from './kept-records.ts'

export interface RecordView {
  readonly partition: number
  readonly offset: number
  /** Milliseconds since 1970; -1: none. */
  readonly timestampMs: number
  readonly timestampType: 'CreateTime' | 'LogAppendTime'
  readonly key: BytesView | null
  readonly value: BytesView | null
  /** The whole value, if it was asked for and is not null. */
  readonly valueBase64?: string | undefined
  readonly headers: readonly { readonly key: string; readonly value: BytesView | null }[]
  /** There are more headers than those shown. */
  readonly hasMoreHeaders: boolean
  /** Of its batch: `none`, `gzip`, ... */
  readonly compression: string
  /** Of the record in its uncompressed batch. */
  readonly sizeBytes: number
  /** Absent for a record outside of transactions. */
  readonly transaction?: 'committed' | 'aborted' | 'open'
}

/** What is needed of a log; a UnifiedLog is one. */
export interface ReadableRecords {
  readonly logStartOffset: number
  readonly localLogStartOffset: number
  readonly remote?: { readonly endOffset: number; readonly sizeBytes: number } | undefined
  readonly highWatermark: number
  read(
    startOffset: number,
    options: {
      readonly maxBytes: number
      readonly minOneMessage: boolean
      readonly upperBoundOffset: number
      readonly acceptsAnyEpoch: boolean
    },
    done: (result: ReadResult) => void,
  ): void
  estimateBytesBetween(startOffset: number, endOffset: number): number
  abortedTransactions(startOffset: number, endOffset: number): Promise<readonly AbortedTxn[]>
  producerEntry(producerId: number): { readonly currentTxnFirstOffset: number } | undefined
}

export interface ReadRecordsLimits extends KeepOptions {
  /** Read from the log, for all records together; a batch that is larger is left out. */
  readonly maxBytes: number
  /** Of one batch without its compression. */
  readonly maxDecompressedBytes: number
  /** What may still be decompressed, over all batches of a request: counted down. */
  readonly decompression: { leftBytes: number }
  /** The newest records are those below this offset. */
  readonly endOffset?: number
  readonly includesRaw?: boolean
}

export interface PartitionRecords {
  /** In offset order. */
  readonly records: readonly RecordView[]
  /** What was left out, as sentences for people. */
  readonly notes: readonly string[]
  /** Where a search would continue, unless it has found `maxRecords`. */
  readonly searchedTo?: number
}

const MAX_HEADERS = 50
const MAX_HEADER_KEY_LENGTH = 200
const MAX_HEADER_VALUE_BYTES = 1024
const MAX_ATTEMPTS = 12
const TURN_MS = 2

/** The last `limits.maxRecords` committed records, fewer when they would exceed the limits. */
export async function readNewestRecords(
  log: ReadableRecords,
  partition: number,
  limits: ReadRecordsLimits,
): Promise<PartitionRecords> {
  let best: PartitionRecords | undefined
  let distance = limits.maxRecords
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const endOffset = Math.min(log.highWatermark, limits.endOffset ?? Infinity)
    const startOffset = Math.max(log.logStartOffset, endOffset - distance)
    if (startOffset >= endOffset) break
    const isTooMuch = estimateBytes(log, startOffset, endOffset) > limits.maxBytes
    if (isTooMuch && endOffset - startOffset > 1 && best === undefined) {
      distance = Math.ceil((endOffset - startOffset) / 4)
      continue
    }
    if (isTooMuch && best !== undefined) return withNote(best, partition, limits)
    const scan = await scanRecords(log, partition, startOffset, endOffset, limits, 'newest')
    if (scan.end === 'failed') return scan
    if (scan.end === 'too-much' && endOffset - startOffset > 1) {
      // The estimate was wrong: what was read is not the end of the log.
      if (best !== undefined) return withNote(best, partition, limits)
      distance = Math.ceil((endOffset - startOffset) / 4)
      continue
    }
    best = scan
    if (scan.records.length >= limits.maxRecords || startOffset === log.logStartOffset) break
    distance = Math.max(distance, 1) * 4
  }
  return best ?? { records: [], notes: [] }
}

/** The first `limits.maxRecords` committed records from `startOffset` on; from the log's start if that is later. */
export async function readRecordsFrom(
  log: ReadableRecords,
  partition: number,
  startOffset: number,
  limits: ReadRecordsLimits,
): Promise<PartitionRecords> {
  const first = Math.max(startOffset, log.logStartOffset)
  if (first >= log.highWatermark) return { records: [], notes: [] }
  const { records, notes, nextOffset, end } = await scanRecords(
    log,
    partition,
    first,
    log.highWatermark,
    limits,
    'first',
  )
  if (end !== 'too-much' || nextOffset === first) return { records, notes }
  return { records, notes: [`Read only offsets ${first} to ${nextOffset - 1} of partition ${partition}.`, ...notes] }
}

/** Searches from `startOffset` on, or else the end of the log. A note gives the range if the limits cut it short. */
export async function searchRecords(
  log: ReadableRecords,
  partition: number,
  startOffset: number | undefined,
  limits: ReadRecordsLimits & { readonly maxOffsets: number },
): Promise<PartitionRecords> {
  const { logStartOffset } = log
  const highWatermark = Math.min(log.highWatermark, limits.endOffset ?? Infinity)
  const isTail = startOffset === undefined
  let first = Math.max(logStartOffset, startOffset ?? highWatermark - limits.maxOffsets)
  const end = Math.min(highWatermark, first + limits.maxOffsets)
  while (isTail && end - first > 1 && estimateBytes(log, first, end) > limits.maxBytes)
    first += Math.ceil((end - first) / 4)
  const { records, notes, nextOffset } = await scanRecords(
    log,
    partition,
    first,
    end,
    limits,
    isTail ? 'newest' : 'first',
  )
  const reached = Math.min(nextOffset, end)
  const isComplete = isTail
    ? first === logStartOffset && reached === highWatermark
    : reached === highWatermark || records.length >= limits.maxRecords
  const searchedTo = isTail ? first : reached
  if (isComplete || reached <= first) return { records, notes, searchedTo }
  return {
    records,
    searchedTo,
    notes: [`Searched only offsets ${first} to ${reached - 1} of partition ${partition}.`, ...notes],
  }
}

/** In tiered storage, from the average size of an offset. A scan keeps to its limit even if this is too low. */
function estimateBytes(log: ReadableRecords, startOffset: number, endOffset: number): number {
  const { logStartOffset, localLogStartOffset, remote } = log
  const localBytes = log.estimateBytesBetween(Math.max(startOffset, localLogStartOffset), endOffset)
  const remoteCount = Math.min(endOffset, localLogStartOffset) - startOffset
  if (remoteCount <= 0 || remote === undefined || remote.endOffset <= logStartOffset) return localBytes
  return localBytes + (remoteCount * remote.sizeBytes) / (remote.endOffset - logStartOffset)
}

/** Says that there are older records that would have been wanted. */
function withNote(
  { records, notes }: PartitionRecords,
  partition: number,
  limits: ReadRecordsLimits,
): PartitionRecords {
  const limit = `no more than ${limits.maxBytes} bytes are read at once`
  return {
    records,
    notes: [...notes, `Of partition ${partition} only the last ${records.length} are shown: ${limit}.`],
  }
}

interface Scan extends PartitionRecords {
  readonly nextOffset: number
  /** Whether all was read, more than may be read at once would have to be, or the log could not be read. */
  readonly end: 'complete' | 'too-much' | 'failed'
}

/** What one read returned, and the offset that it was asked for. */
type Batches = Extract<ReadResult, { ok: true }> & { readonly startOffset: number }

/**
 * Reads `[startOffset, endOffset)`; keeps the `first` or the `newest` records of it. For the newest it reads all, and then
 * opens the batches backwards, so that it is the oldest that miss out on decompression and decoding.
 */
async function scanRecords(
  log: ReadableRecords,
  partition: number,
  startOffset: number,
  endOffset: number,
  limits: ReadRecordsLimits,
  kept: 'first' | 'newest',
): Promise<Scan> {
  const records = new KeptRecords<RecordView>(kept, limits)
  const notes: string[] = []
  const held: Batches[] = []
  let bytesLeft = limits.maxBytes
  let offset = startOffset
  let end: Scan['end'] = 'complete'
  let turnEndMs = performance.now() + TURN_MS
  const inOrder = <Item>(items: Iterable<Item>): Iterable<Item> => (kept === 'first' ? items : [...items].reverse())
  const addBatches = async ({ buffers, remoteAborts, startOffset }: Batches): Promise<void> => {
    for (const buffer of inOrder(buffers)) {
      for (const position of inOrder(recordBatch.batchPositions(buffer))) {
        if (records.hasEnough()) return
        if (recordBatch.baseOffset(buffer, position) >= endOffset) continue
        const transaction = recordBatch.isTransactional(buffer, position)
          ? await outcomeOf(log, buffer, position, remoteAborts)
          : undefined
        const range = { partition, startOffset, endOffset, transaction }
        const problem = await addRecords(buffer, position, range, limits, records)
        if (problem !== undefined) notes.push(problem)
        // Each batch that costs time leaves the event loop to others.
        if (performance.now() < turnEndMs) continue
        await nextTurn()
        turnEndMs = performance.now() + TURN_MS
      }
    }
  }
  try {
    while (offset < endOffset && !records.hasEnough()) {
      const result = await read(log, offset, endOffset, bytesLeft)
      if (!result.ok) {
        const source = result.isRemote === true ? ' from tiered storage' : ''
        notes.push(`Partition ${partition} can't be read${source} at offset ${offset}: ${result.message}.`)
        end = 'failed'
        // The newest records do not depend on the bucket.
        if (kept === 'first' || result.isRemote !== true || offset >= log.localLogStartOffset) break
        offset = log.localLogStartOffset
        continue
      }
      const batches = { ...result, startOffset: offset }
      held.push(batches)
      if (result.nextOffset === offset) {
        // A batch that is larger than what is left. Its end is not known without reading it.
        const limit = `larger than the ${limits.maxBytes} bytes that are read at once`
        if (bytesLeft === limits.maxBytes) {
          notes.push(`The batch at offset ${offset} of partition ${partition} is ${limit}, and is not shown.`)
        }
        end = 'too-much'
        break
      }
      if (kept === 'first') {
        await addBatches(batches)
        held.pop()
        releaseAll(batches.blocks)
      }
      bytesLeft -= result.sizeBytes
      offset = result.nextOffset
    }
    if (kept === 'newest') for (const batches of inOrder(held)) await addBatches(batches)
  } finally {
    for (const { blocks } of held) releaseAll(blocks)
  }
  return { records: await records.all(), notes, nextOffset: offset, end }
}

async function outcomeOf(
  log: ReadableRecords,
  buffer: Buffer,
  position: number,
  remoteAborts: readonly AbortedTxn[] | undefined,
): Promise<RecordView['transaction']> {
  if (recordBatch.isControlBatch(buffer, position)) return undefined
  const producerId = recordBatch.producerId(buffer, position)
  const offset = recordBatch.baseOffset(buffer, position)
  const openFrom = log.producerEntry(producerId)?.currentTxnFirstOffset ?? -1
  if (openFrom >= 0 && openFrom <= offset) return 'open'
  const aborted = remoteAborts ?? (await log.abortedTransactions(offset, offset + 1))
  const holdsBatch = (txn: AbortedTxn): boolean =>
    txn.producerId === producerId && txn.firstOffset <= offset && offset <= txn.lastOffset
  return aborted.some(holdsBatch) ? 'aborted' : 'committed'
}

/** Adds the records of one batch; returns a sentence where it can't be looked into. */
async function addRecords(
  buffer: Buffer,
  position: number,
  range: {
    readonly partition: number
    readonly startOffset: number
    readonly endOffset: number
    readonly transaction: RecordView['transaction']
  },
  limits: ReadRecordsLimits,
  records: KeptRecords<RecordView>,
): Promise<string | undefined> {
  if (recordBatch.isControlBatch(buffer, position)) return undefined
  const { partition, startOffset, endOffset, transaction } = range
  const { maxValueBytes } = limits
  try {
    const compression = compressionTypeOf(recordBatch.compressionId(buffer, position))
    const timestampType = recordBatch.isLogAppendTime(buffer, position) ? 'LogAppendTime' : 'CreateTime'
    const cursor = cursorOf(buffer, position, sectionOf(buffer, position, compression, limits))
    const viewOf = (): RecordView => {
      const headers = cursor.headerCount === 0 ? [] : cursor.headers(MAX_HEADERS)
      return {
        partition,
        offset: cursor.offset,
        timestampMs: cursor.timestamp,
        timestampType,
        key: bytesView(cursor.key(), maxValueBytes),
        value: bytesView(cursor.value(), maxValueBytes),
        ...(limits.includesRaw === true && { valueBase64: cursor.value()?.toString('base64') }),
        headers: headers.map(({ key, value }) => ({
          key: cutText(key, MAX_HEADER_KEY_LENGTH),
          value: bytesView(value, Math.min(maxValueBytes, MAX_HEADER_VALUE_BYTES)),
        })),
        hasMoreHeaders: cursor.headerCount > MAX_HEADERS,
        compression,
        sizeBytes: cursor.sizeInBytes,
        ...(transaction !== undefined && { transaction }),
      }
    }
    while (!records.isComplete() && cursor.next()) {
      if (cursor.offset < startOffset || cursor.offset >= endOffset) continue
      records.offer(cursor, viewOf)
      if (records.mustDecode()) await records.decode()
    }
    return undefined
  } catch (error) {
    if (!(error instanceof RecordsError)) throw error
    return `The batch at offset ${recordBatch.baseOffset(buffer, position)} of partition ${partition} is not shown: ${error.message}.`
  }
}

/** The records without their compression. What fails has cost as much as it was allowed. */
function sectionOf(buffer: Buffer, position: number, compression: CompressionType, limits: ReadRecordsLimits): Buffer {
  if (compression === 'none') return decompressedRecords(buffer, position)
  const { decompression } = limits
  const maxBytes = Math.min(limits.maxDecompressedBytes, decompression.leftBytes)
  if (maxBytes <= 0) throw new RecordsError('MESSAGE_TOO_LARGE', 'no more is decompressed for one request')
  decompression.leftBytes -= maxBytes
  const section = decompressedRecords(buffer, position, maxBytes)
  decompression.leftBytes += maxBytes - section.length
  return section
}

function cursorOf(buffer: Buffer, position: number, records: Buffer): RecordCursor {
  const section = {
    records,
    count: recordBatch.recordsCount(buffer, position),
    baseOffset: recordBatch.baseOffset(buffer, position),
    baseTimestamp: recordBatch.baseTimestamp(buffer, position),
  }
  return recordBatch.isLogAppendTime(buffer, position)
    ? new RecordCursor({ ...section, logAppendTime: recordBatch.maxTimestamp(buffer, position) })
    : new RecordCursor(section)
}

function read(log: ReadableRecords, offset: number, endOffset: number, maxBytes: number): Promise<ReadResult> {
  return new Promise((resolve) => {
    // A batch may reach beyond the end that was taken, if more was committed meanwhile.
    const upperBoundOffset = Math.max(endOffset, log.highWatermark)
    log.read(offset, { maxBytes, minOneMessage: false, upperBoundOffset, acceptsAnyEpoch: true }, resolve)
  })
}
