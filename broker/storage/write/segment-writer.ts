/**
 * Brings the appends of one log to its segment files, and makes them durable.
 *
 * The bytes come from the log's tail. One `writev` is in flight; what is requested meanwhile forms the next vector. One flush
 * (fdatasync of each segment with new bytes, and the folder if it has a new file) is in flight; it covers what was written
 * before it began.
 *
 * Invariants:
 * - `logEndOffset` moves only when a vector was written whole, `durableOffset` only when everything before it, directory
 *   entries included, was fsynced. `durableOffset <= logEndOffset`.
 * - The first failed write or fsync ends it all: what is queued is dropped, and nothing is written any more. Nothing is
 *   retried, since after a failed fsync the kernel may call pages clean that never reached the disk.
 */
import type { Disk } from '../../../common/disk.ts'
import { invariant } from '../../../common/invariant.ts'
import { runSoon } from '../../../common/run-soon.ts'
import { datasync } from '../../../common/disk-calls.ts'
import type { LogSegment } from '../segment/log-segment.ts'
import type { LogTail } from './log-tail.ts'

export interface SegmentWriterEvents {
  /** Bytes of the tail were written; before `onProgress`. */
  onWritten(bytes: number): void
  /** `logEndOffset` or `durableOffset` moved. */
  onProgress(): void
  onFailure(error: Error): void
}

export interface SegmentWriterOptions {
  readonly disk: Disk
  readonly events: SegmentWriterEvents
  readonly folder: string
  readonly tail: LogTail
  readonly logEndOffset: number
  readonly flushMessages: number
  /** Whether the files that are there are in the folder durably; if not, the first flush syncs it. */
  readonly isFolderSynced: boolean
}

const MAX_VECTOR_BYTES = 8 * 1024 * 1024
const MAX_VECTOR_BUFFERS = 512

interface Waiter {
  readonly offset: number
  readonly resolve: () => void
  readonly reject: (error: Error) => void
}

export class SegmentWriter {
  readonly #disk: Disk
  readonly #events: SegmentWriterEvents
  readonly #folder: string
  readonly #tail: LogTail
  #logEndOffset: number
  #durableOffset: number
  #flushMessages: number
  #failure: Error | undefined
  /** Positions in the tail: up to where it is written, and is to be. */
  #writtenPosition = 0
  #requestedPosition = 0
  #requestedOffset = 0
  /** Segments whose files are yet to be made, in offset order. */
  readonly #uncreated: LogSegment[] = []
  #isPumpDue = false
  #isWriting = false
  #vector: Buffer[] = []
  #vectorBytes = 0
  #vectorSegment: LogSegment | undefined
  #vectorEndOffset = 0
  /** Segments with bytes that were written and not fsynced, in offset order. */
  #dirty: LogSegment[] = []
  /** A file was made since the folder was synced. */
  #isFolderDirty: boolean
  #isSyncingFolder = false
  #isFlushing = false
  #flushTarget = 0
  #flushBytes = 0
  /** Flushes are due up to here, whatever the policy says. */
  #wantedOffset = 0
  #waiters: Waiter[] = []
  #idleWaiters: Waiter[] = []
  #writeWaiters: Waiter[] = []
  #creationWaiters: Waiter[] = []
  /** A truncation is under way. */
  #isHeld = false

  constructor(options: SegmentWriterOptions) {
    this.#disk = options.disk
    this.#events = options.events
    this.#folder = options.folder
    this.#tail = options.tail
    this.#logEndOffset = options.logEndOffset
    this.#durableOffset = options.logEndOffset
    this.#flushMessages = options.flushMessages
    this.#isFolderDirty = !options.isFolderSynced
  }

  get logEndOffset(): number {
    return this.#logEndOffset
  }

  get durableOffset(): number {
    return this.#durableOffset
  }

  get failure(): Error | undefined {
    return this.#failure
  }

  /** Whether the directory entries of all segment files are durable. */
  get isFolderSynced(): boolean {
    return !this.#isFolderDirty && !this.#isSyncingFolder
  }

  setFlushMessages(flushMessages: number): void {
    this.#flushMessages = flushMessages
    this.#flushIfDue()
  }

  /** Writes the tail up to its present end, which is at `nextOffset`. */
  requestWrite(nextOffset: number): void {
    this.#requestedPosition = this.#tail.end
    this.#requestedOffset = nextOffset
    this.#schedulePump()
  }

  /** Makes a segment's file, after the requested writes to earlier segments. */
  create(segment: LogSegment): void {
    this.#uncreated.push(segment)
    this.#schedulePump()
  }

  #schedulePump(): void {
    if (this.#isWriting || this.#isPumpDue) return
    // After this turn of the event loop: appends of several pipelined requests go in one vector.
    this.#isPumpDue = true
    runSoon(this.#pump)
  }

  /** Resolves once everything before `offset` is durable. */
  flushTo(offset: number): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    if (offset <= this.#durableOffset && !this.#isFolderDirty) return Promise.resolve()
    return new Promise((resolve, reject) => {
      this.#waiters.push({ offset, resolve, reject })
      this.requestFlush(offset)
    })
  }

  /** As {@link flushTo}, reported only through `onProgress`. */
  requestFlush(offset: number): void {
    this.#wantedOffset = Math.max(this.#wantedOffset, offset)
    // Otherwise the end of the write starts it.
    if (offset <= this.#logEndOffset) this.#flushIfDue()
  }

  /** Resolves once everything before `offset`, which is queued, is written. */
  whenWritten(offset: number): Promise<void> {
    if (offset <= this.#logEndOffset) return Promise.resolve()
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    return new Promise((resolve, reject) => this.#writeWaiters.push({ offset, resolve, reject }))
  }

  /**
   * Resolves once nothing is queued, being written or being flushed, and lets no flush begin until {@link resume}; the
   * caller sees to it that nothing is appended.
   */
  hold(): Promise<void> {
    this.#isHeld = true
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    if (this.#isIdle) return Promise.resolve()
    return new Promise((resolve, reject) => this.#idleWaiters.push({ offset: 0, resolve, reject }))
  }

  resume(): void {
    this.#isHeld = false
    this.#flushIfDue()
  }

  /** Resolves once the file of a queued segment was made. */
  whenCreated(segment: LogSegment): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    if (segment.isOnDisk) return Promise.resolve()
    return new Promise((resolve, reject) => {
      this.#creationWaiters.push({ offset: segment.baseOffset, resolve, reject })
    })
  }

  /** After a truncation, while held. */
  reset(logEndOffset: number): void {
    invariant(this.#isHeld && this.#isIdle, 'a log is truncated while nothing is being written')
    this.#logEndOffset = logEndOffset
    this.#durableOffset = Math.min(this.#durableOffset, logEndOffset)
    this.#wantedOffset = 0
    this.#dirty = this.#dirty.filter(
      (segment) => !segment.file.isDropped && segment.durableBytes < segment.writtenBytes,
    )
    if (this.#dirty.length === 0) this.#durableOffset = logEndOffset
    // Whoever waits for what was cut off waits for nothing.
    for (const waiter of this.#waiters) this.#wantedOffset = Math.max(this.#wantedOffset, waiter.offset)
    this.#wantedOffset = Math.min(this.#wantedOffset, logEndOffset)
    const cut = this.#waiters.filter((waiter) => waiter.offset > logEndOffset)
    this.#waiters = this.#waiters.filter((waiter) => waiter.offset <= logEndOffset)
    for (const waiter of cut) waiter.resolve()
    this.#tellFlushed()
  }

  /** Ends everything. */
  fail(error: Error): void {
    if (this.#failure !== undefined) return
    this.#failure = error
    const waiters = [...this.#waiters, ...this.#idleWaiters, ...this.#creationWaiters, ...this.#writeWaiters]
    this.#writeWaiters = []
    this.#waiters = []
    this.#creationWaiters = []
    this.#idleWaiters = []
    for (const waiter of waiters) waiter.reject(error)
    this.#events.onFailure(error)
  }

  get #isIdle(): boolean {
    const isQueued = this.#writtenPosition < this.#requestedPosition || this.#uncreated.length > 0
    return !isQueued && !this.#isWriting && !this.#isFlushing
  }

  readonly #pump = (): void => {
    this.#isPumpDue = false
    if (this.#isWriting || this.#failure !== undefined) return
    const isRequested = this.#writtenPosition < this.#requestedPosition
    const segment = isRequested ? this.#tail.chunkAt(this.#writtenPosition)?.segment : undefined
    const [uncreated] = this.#uncreated
    if (uncreated !== undefined && uncreated.baseOffset <= (segment?.baseOffset ?? Infinity)) {
      this.#createFile(uncreated)
    } else if (segment !== undefined) {
      this.#isWriting = true
      this.#gather(segment)
      segment.file.pin()
      segment.file.use(this.#write)
    }
  }

  /** Collects what is requested for `segment`, within limits. */
  #gather(segment: LogSegment): void {
    this.#vectorSegment = segment
    this.#vectorBytes = 0
    while (this.#vectorBytes < MAX_VECTOR_BYTES && this.#vector.length < MAX_VECTOR_BUFFERS) {
      const position = this.#writtenPosition + this.#vectorBytes
      const chunk = this.#tail.chunkAt(position)
      if (position === this.#requestedPosition || chunk?.segment !== segment) break
      const end = Math.min(chunk.end, this.#requestedPosition)
      this.#vector.push(chunk.bytes.subarray(position - chunk.start, end - chunk.start))
      this.#vectorBytes += end - position
      this.#vectorEndOffset = end === chunk.end ? chunk.nextOffset : this.#requestedOffset
    }
  }

  readonly #write: Parameters<LogSegment['file']['use']>[0] = (error, file) => {
    if (file === undefined) {
      this.#isWriting = false
      this.fail(error ?? new Error('no file'))
    } else if (this.#failure !== undefined) {
      // It failed while the file was being opened.
      this.#isWriting = false
      this.#vectorSegment?.file.release()
    } else {
      file.writev(this.#vector, this.#vectorSegment?.writtenBytes ?? 0, this.#written)
    }
  }

  readonly #written = (error: Error | null): void => {
    const segment = this.#vectorSegment
    invariant(segment !== undefined, 'a write has a segment')
    segment.file.release()
    this.#isWriting = false
    this.#vector = []
    if (this.#failure !== undefined) return
    if (error !== null) {
      this.fail(error)
      return
    }
    if (segment.writtenBytes === segment.durableBytes && !this.#dirty.includes(segment)) this.#dirty.push(segment)
    segment.writtenBytes += this.#vectorBytes
    this.#writtenPosition += this.#vectorBytes
    this.#logEndOffset = this.#vectorEndOffset
    this.#events.onWritten(this.#vectorBytes)
    while ((this.#writeWaiters[0]?.offset ?? Infinity) <= this.#logEndOffset) this.#writeWaiters.shift()?.resolve()
    // Only an fsync unpins the file.
    if (this.#disk.hasTooManyOpenFiles === true) this.#wantedOffset = Math.max(this.#wantedOffset, this.#logEndOffset)
    // The disk first, then whoever waits: their work overlaps with the next write.
    this.#pump()
    this.#flushIfDue()
    this.#events.onProgress()
    this.#tellIdle()
  }

  #createFile(segment: LogSegment): void {
    this.#isWriting = true
    this.#vectorSegment = segment
    this.#disk.open(segment.path('.log'), 'create').then(
      (file) => {
        segment.isOnDisk = true
        segment.file.adopt(file)
        this.#isFolderDirty = true
        this.#isWriting = false
        this.#uncreated.shift()
        this.#tellCreated(segment)
        this.#pump()
        this.#flushIfDue()
        this.#tellIdle()
      },
      (error: unknown) => {
        this.#isWriting = false
        this.fail(error instanceof Error ? error : new Error(String(error)))
      },
    )
  }

  #tellCreated(segment: LogSegment): void {
    const due = this.#creationWaiters.filter((waiter) => waiter.offset === segment.baseOffset)
    this.#creationWaiters = this.#creationWaiters.filter((waiter) => waiter.offset !== segment.baseOffset)
    for (const waiter of due) waiter.resolve()
  }

  #flushIfDue(): void {
    if (this.#isFlushing || this.#isHeld || this.#failure !== undefined) return
    const pending = this.#logEndOffset - this.#durableOffset
    const isWanted = this.#durableOffset < Math.min(this.#wantedOffset, this.#logEndOffset)
    const isFolderWanted = this.#isFolderDirty && this.#waiters.length > 0
    if (!isWanted && !isFolderWanted && (pending === 0 || pending < this.#flushMessages)) return
    this.#isFlushing = true
    this.#flushTarget = this.#logEndOffset
    const [segment] = this.#dirty
    if (this.#isFolderDirty || this.#dirty.length !== 1 || segment === undefined) {
      this.#flushAll().then(
        () => this.#flushed(null),
        (error: unknown) => this.#flushed(error instanceof Error ? error : new Error(String(error))),
      )
      return
    }
    // The common case, without promises: one segment has new bytes.
    this.#flushBytes = segment.writtenBytes
    segment.file.use((error, file) => {
      if (file === undefined) {
        this.#flushed(error)
        return
      }
      file.datasync((syncError) => {
        segment.file.release()
        if (syncError === null) this.#segmentFlushed(segment, this.#flushBytes)
        this.#flushed(syncError)
      })
    })
  }

  async #flushAll(): Promise<void> {
    for (const segment of [...this.#dirty]) {
      const bytes = segment.writtenBytes
      await segment.withFile(datasync)
      this.#segmentFlushed(segment, bytes)
    }
    if (this.#isFolderDirty) {
      this.#isFolderDirty = false
      this.#isSyncingFolder = true
      await this.#disk.syncFolder(this.#folder)
      this.#isSyncingFolder = false
    }
  }

  #segmentFlushed(segment: LogSegment, bytes: number): void {
    segment.durableBytes = bytes
    if (segment.writtenBytes > bytes) return
    this.#dirty = this.#dirty.filter((each) => each !== segment)
    // A write that is under way needs the file pinned; it will be flushed in turn.
    if (!this.#isWriting || this.#vectorSegment !== segment) segment.file.unpin()
  }

  #flushed(error: Error | null): void {
    this.#isFlushing = false
    if (this.#failure !== undefined) return
    if (error !== null) {
      this.fail(error)
      return
    }
    this.#durableOffset = Math.max(this.#durableOffset, this.#flushTarget)
    if (this.#waiters.length > 0) this.#tellFlushed()
    this.#flushIfDue()
    this.#events.onProgress()
    this.#tellIdle()
  }

  #tellFlushed(): void {
    const due = this.#waiters.filter((waiter) => waiter.offset <= this.#durableOffset)
    if (due.length === 0) return
    this.#waiters = this.#waiters.filter((waiter) => waiter.offset > this.#durableOffset)
    for (const waiter of due) waiter.resolve()
  }

  #tellIdle(): void {
    if (this.#idleWaiters.length === 0 || !this.#isIdle) return
    const waiters = this.#idleWaiters
    this.#idleWaiters = []
    for (const waiter of waiters) waiter.resolve()
  }
}
