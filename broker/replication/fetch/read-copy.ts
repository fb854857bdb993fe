/**
 * A consumer's read of a Mirror's copy (docs/design/mirroring.md, M16). The log has empty batches where the source has gaps, and
 * some clients fail on two of them in a row, or on a response that has nothing else.
 */
import { releaseAll } from '../../../common/block-pool.ts'
import type { PartitionMirror } from '../../../crds/types/mirror.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import type { ReadOptions, ReadResult } from '../../storage/log/log-types.ts'
import type { UnifiedLog } from '../../storage/log/unified-log.ts'
import type { FetchParams } from './fetch-types.ts'
import type { FetchPartitionResult } from './fetch-result.ts'

export interface CopyRead {
  readonly read: ReadResult
  readonly abortedTransactions?: FetchPartitionResult['abortedTransactions'] | undefined
  /** Set if the consumer gets no new record: there is none before this offset. */
  readonly gapEndOffset?: number
}

type Batches = Extract<ReadResult, { ok: true }>

/** Whether the offset lies before the partition's first local record. */
export function isCopiedOffset(mirror: PartitionMirror | undefined, offset: number): boolean {
  return mirror !== undefined && offset < (mirror.endOffset ?? Infinity) + (mirror.offsetGap ?? 0)
}

export async function readCopy(
  log: UnifiedLog,
  fetchOffset: number,
  readOptions: ReadOptions,
  { isReadCommitted, needsRecords = false }: Pick<FetchParams, 'isReadCommitted' | 'needsRecords'>,
): Promise<CopyRead> {
  const options = { ...readOptions, acceptsRegion: false }
  const found = await readPastGap(log, fetchOffset, options, isReadCommitted)
  const { read, gapEndOffset } = found
  if (!needsRecords || gapEndOffset === undefined || !read.ok || read.buffers[0] === undefined) return found
  // The client skips these records, because they lie before its fetch offset.
  const last = await readLastRecords(log, recordBatch.baseOffset(read.buffers[0], 0), options)
  if (last === 'none') return found
  if (last === 'unavailable') return { ...found, read: withBuffers(read, []) }
  const blocks = [...last.blocks, ...read.blocks]
  return { ...found, read: withBuffers({ ...read, blocks }, [...last.buffers, ...read.buffers]) }
}

/** Returns the next records; else the empty batch that reaches the bound; else nothing, as during a download. */
async function readPastGap(
  log: UnifiedLog,
  startOffset: number,
  options: ReadOptions,
  isReadCommitted: boolean,
): Promise<CopyRead> {
  for (let offset = startOffset; ;) {
    const found = await readOnce(log, offset, options, isReadCommitted)
    if (!found.read.ok) return found
    const read = withoutEmptyBatches(found.read)
    if (hasRecords(read)) return { ...found, read }
    offset = read.nextOffset
    if (read.sizeBytes === 0 || offset >= options.upperBoundOffset) return { read, gapEndOffset: offset }
    releaseAll(read.blocks)
  }
}

/** The last batch with records, given that none follows `endOffset`. The steps back double, since compaction leaves wide holes. */
async function readLastRecords(
  log: UnifiedLog,
  endOffset: number,
  options: ReadOptions,
): Promise<Batches | 'none' | 'unavailable'> {
  let last: Batches | undefined
  for (let low = log.logStartOffset, high = endOffset, step = 1; low < high; step *= 2) {
    const offset = Math.max(high - step, Math.floor((low + high) / 2))
    const { read } = await readPastGap(log, offset, { ...options, maxBytes: 1, minOneMessage: true }, false)
    if (!read.ok || read.sizeBytes === 0) {
      releaseAll(last?.blocks ?? [])
      return 'unavailable'
    }
    if (hasRecords(read)) {
      releaseAll(last?.blocks ?? [])
      last = read
      low = read.nextOffset
    } else {
      releaseAll(read.blocks)
      high = offset
    }
  }
  return last ?? 'none'
}

/** An empty batch stays only as the last one, where it moves the consumer's position past the gap. */
function withoutEmptyBatches(read: Batches): Batches {
  const kept: Buffer[] = []
  for (const [index, buffer] of read.buffers.entries()) {
    let start = 0
    for (let position = 0, end; position < buffer.length; position = end) {
      end = position + recordBatch.sizeInBytes(buffer, position)
      const isLast = end === buffer.length && index === read.buffers.length - 1
      if (isLast || recordBatch.recordsCount(buffer, position) > 0) continue
      if (position > start) kept.push(buffer.subarray(start, position))
      start = end
    }
    if (start < buffer.length) kept.push(buffer.subarray(start))
  }
  return withBuffers(read, kept)
}

function hasRecords({ buffers: [first] }: Batches): boolean {
  return first !== undefined && recordBatch.recordsCount(first, 0) > 0
}

function withBuffers(read: Batches, buffers: readonly Buffer[]): Batches {
  return { ...read, buffers, sizeBytes: buffers.reduce((sum, { length }) => sum + length, 0) }
}

function readOnce(log: UnifiedLog, offset: number, options: ReadOptions, isReadCommitted: boolean): Promise<CopyRead> {
  return new Promise((resolve) => {
    if (!isReadCommitted) log.read(offset, options, (read) => resolve({ read }))
    else log.readCommitted(offset, options, (read, abortedTransactions) => resolve({ read, abortedTransactions }))
  })
}
