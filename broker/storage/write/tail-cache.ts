/**
 * One memory budget for the tails of all logs, which are write buffer and read cache at once.
 *
 * - Over the budget, the oldest chunk of any log is evicted.
 * - Journaled bytes are durable, so they are buffered until there are enough for a large write: until they fill half the budget,
 *   or their chunk is evicted, or their log is idle.
 */
import type { Block, BlockPool } from '../../../common/block-pool.ts'
import { forEachConcurrently } from '../../../common/for-each-concurrently.ts'
import { type Linked, LinkedList } from '../../../common/linked-list.ts'
import type { Chunk } from './chunk.ts'

export interface ChunkOwner {
  /** Calls `remove`, and releases the chunk once it is written. */
  evict(chunk: Chunk<ChunkOwner>): void
}

export interface BufferingLog extends Linked<BufferingLog> {
  /** Kept by the cache: the number of the idle check before which the log began to buffer. */
  bufferedSince: number
  /** Starts the write, and calls `unbuffer`. */
  writeBuffered(): void
  /** The same, and resolves when the write has ended. */
  whenWritten(): Promise<void>
}

const CONCURRENT_IDLE_WRITES = 4

export class TailCache {
  readonly #pool: BlockPool
  readonly #budgetBytes: number
  /** Both oldest first. */
  readonly #chunks = new LinkedList<Chunk<ChunkOwner>>()
  readonly #buffering = new LinkedList<BufferingLog>()
  #sizeBytes = 0
  #bufferedBytes = 0
  #unwrittenBytes = 0
  #idleChecks = 0

  constructor(pool: BlockPool, budgetBytes: number) {
    this.#pool = pool
    this.#budgetBytes = budgetBytes
  }

  /** The capacity of the chunks that are not evicted. */
  get sizeBytes(): number {
    return this.#sizeBytes
  }

  /** Segment writes have fallen behind, so producers have to wait for them. */
  get isBacklogged(): boolean {
    return this.#unwrittenBytes > 2 * this.#budgetBytes
  }

  allocate(minBytes: number, wantedBytes: number): Block {
    return this.#pool.take(Math.max(minBytes, Math.min(wantedBytes, this.#pool.blockBytes)))
  }

  add(chunk: Chunk<ChunkOwner>): void {
    this.#chunks.add(chunk)
    this.#sizeBytes += chunk.bytes.length
  }

  remove(chunk: Chunk<ChunkOwner>): void {
    if (this.#chunks.delete(chunk)) this.#sizeBytes -= chunk.bytes.length
  }

  buffer(log: BufferingLog, bytes: number): void {
    if (this.#buffering.add(log)) log.bufferedSince = this.#idleChecks
    this.#bufferedBytes += bytes
    this.#unwrittenBytes += bytes
  }

  unbuffer(log: BufferingLog, bytes: number): void {
    this.#buffering.delete(log)
    this.#bufferedBytes -= bytes
  }

  noteWritten(bytes: number): void {
    this.#unwrittenBytes -= bytes
  }

  /** The limit on buffered bytes spreads out the writes of logs that began together. */
  enforceBudget(): void {
    while (this.#bufferedBytes > this.#budgetBytes / 2) this.#buffering.first?.writeBuffered()
    while (this.#sizeBytes > this.#budgetBytes) this.#chunks.first?.owner.evict(this.#chunks.first)
  }

  /** Writes what was buffered before the previous call. */
  async writeIdle(): Promise<void> {
    const idle: BufferingLog[] = []
    for (let log = this.#buffering.first; log !== undefined && log.bufferedSince < this.#idleChecks; log = log.next) {
      idle.push(log)
    }
    this.#idleChecks++
    await forEachConcurrently(idle, CONCURRENT_IDLE_WRITES, (log) => log.whenWritten())
  }
}
