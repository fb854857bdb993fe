import type { Block } from '../../../common/block-pool.ts'
import { lastIndexWhere } from '../../../common/binary-search.ts'
import type { Linked } from '../../../common/linked-list.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import type { LogSegment } from '../segment/log-segment.ts'

export const INDEX_ENTRY_BYTES = 4

/**
 * Consecutive batches of one segment, in a pooled block. They fill it from the front, and their positions fill it from the back.
 * Bytes never change once added, so readers and the kernel may use them while more follow.
 */
export class Chunk<Owner> implements Linked<Chunk<Owner>> {
  previous: Chunk<Owner> | undefined = undefined
  next: Chunk<Owner> | undefined = undefined
  readonly owner: Owner
  readonly block: Block
  readonly bytes: Buffer
  readonly segment: LogSegment
  /** How many bytes the log's tail had taken before this chunk. */
  readonly start: number
  /** The first offset whose read begins here. After compaction, the first batch may begin later. */
  readonly startOffset: number
  nextOffset: number
  sizeBytes = 0
  /** It has left the cache's budget, takes no more batches, and stays only until it is written. */
  isEvicted = false
  #batchCount = 0

  constructor(owner: Owner, block: Block, segment: LogSegment, start: number, startOffset: number) {
    this.owner = owner
    this.block = block
    this.bytes = block.bytes
    this.segment = segment
    this.start = start
    this.startOffset = startOffset
    this.nextOffset = startOffset
  }

  get end(): number {
    return this.start + this.sizeBytes
  }

  hasRoomFor(sizeBytes: number): boolean {
    return !this.isEvicted && this.sizeBytes + sizeBytes <= this.#entryAt(this.#batchCount)
  }

  add(source: Buffer, position: number, sizeBytes: number, nextOffset: number): void {
    this.bytes.writeInt32BE(this.sizeBytes, this.#entryAt(this.#batchCount++))
    this.sizeBytes += source.copy(this.bytes, this.sizeBytes, position, position + sizeBytes)
    this.nextOffset = nextOffset
  }

  /** Where the first batch that ends after `offset` begins; `sizeBytes` if none does. */
  positionOf(offset: number): number {
    if (offset >= this.nextOffset) return this.sizeBytes
    const isBefore = (index: number): boolean => recordBatch.nextOffset(this.bytes, this.#positionAt(index)) <= offset
    return this.#positionAt(lastIndexWhere(this.#batchCount, isBefore) + 1)
  }

  /** The last batch boundary at or before `position`. */
  boundaryBefore(position: number): number {
    if (position >= this.sizeBytes) return this.sizeBytes
    return this.#positionAt(lastIndexWhere(this.#batchCount, (index) => this.#positionAt(index) <= position))
  }

  /** The offset after the batch that ends at `position`. */
  offsetAt(position: number): number {
    if (position === this.sizeBytes) return this.nextOffset
    return recordBatch.nextOffset(this.bytes, this.boundaryBefore(position - 1))
  }

  #positionAt(index: number): number {
    return this.bytes.readInt32BE(this.#entryAt(index))
  }

  #entryAt(index: number): number {
    return this.bytes.length - INDEX_ENTRY_BYTES * (index + 1)
  }
}
