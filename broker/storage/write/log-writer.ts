/**
 * Makes the appends of one log readable and durable. They are copied into the log's tail, and leave it by one of two routes
 * (docs/design/storage.md):
 * - through the journal: the `SegmentWriter` writes them later, together with others;
 * - bypassing it: the `SegmentWriter` writes them at once, and fsyncs them as the flush policy says.
 *
 * Invariants:
 * - `durableOffset <= writtenOffset <= logEndOffset`.
 * - An append enters the journal only if everything before it is flushed, and its segment's directory entry is durable.
 * - Pending appends end the tail and lie in one segment, since a roll bypasses the journal.
 */
import { invariant } from '../../../common/invariant.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import type { EarlyLog, EarlyWrites } from './early-writes.ts'
import type { FrameBuilder } from './journal/journal-frame.ts'
import type { Journal, JournaledLog } from './journal/journal.ts'
import type { LogSegment } from '../segment/log-segment.ts'
import { LogTail } from './log-tail.ts'
import { SegmentWriter, type SegmentWriterOptions } from './segment-writer.ts'
import type { BufferingLog, TailCache } from './tail-cache.ts'

export interface LogWriterEvents {
  /** One of the offsets moved. */
  onProgress(): void
  onFailure(error: Error): void
}

export interface LogWriterOptions extends Omit<SegmentWriterOptions, 'events' | 'tail'> {
  readonly events: LogWriterEvents
  readonly journal: Journal
  readonly tailCache: TailCache
  readonly earlyWrites: EarlyWrites
  readonly key: Buffer
}

/** A larger write is hardly cheaper per byte. */
const MAX_BUFFERED_BYTES = 512 * 1024
/** The journal's writes queue behind a segment's fsync, so that has to be short. */
const MAX_UNSYNCED_BYTES = 1024 * 1024
/** Where no fsync is needed, writing this much twice costs more than a trip to the thread pool. */
const LARGE_RELAXED_BYTES = 16 * 1024

export class LogWriter implements JournaledLog, BufferingLog, EarlyLog {
  readonly key: Buffer
  readonly tail: LogTail
  previous: BufferingLog | undefined = undefined
  next: BufferingLog | undefined = undefined
  bufferedSince = 0
  isQueued = false
  readonly #events: LogWriterEvents
  readonly #journal: Journal
  readonly #cache: TailCache
  readonly #earlyWrites: EarlyWrites
  readonly #segments: SegmentWriter
  #flushMessages: number
  /** Of the latest append or roll. */
  #segment: LogSegment | undefined
  /** The last bytes of the tail: those that the segment writer was not asked for, and those that wait for a frame. */
  #bufferedBytes = 0
  #pendingBytes = 0
  #unwrittenBytes = 0
  /** Handed to the segment writer since this class last asked it for an fsync. */
  #unsyncedBytes = 0
  #nextOffset: number
  #logEndOffset: number
  /** The end of the appends that bypassed the journal. */
  #bypassedOffset = 0
  /** The end of the appends that went into a frame, and of those whose frame is durable. */
  #framedOffset = 0
  #journaledOffset = 0
  /** The same for frames that follow durable appends. With relaxed flushing, a power loss may leave a hole before an entry. */
  #durablyFramedOffset = 0
  #durablyJournaledOffset = 0

  constructor(options: LogWriterOptions) {
    this.key = options.key
    this.tail = new LogTail(options.tailCache, () => this.writeBuffered())
    this.#events = options.events
    this.#journal = options.journal
    this.#cache = options.tailCache
    this.#earlyWrites = options.earlyWrites
    this.#nextOffset = options.logEndOffset
    this.#logEndOffset = options.logEndOffset
    this.#flushMessages = options.flushMessages
    this.#segments = new SegmentWriter({
      ...options,
      tail: this.tail,
      flushMessages: this.#flushesEachAppend ? Infinity : options.flushMessages,
      events: {
        onWritten: (bytes) => this.#onWritten(bytes),
        onProgress: () => this.#onSegmentProgress(),
        onFailure: (error) => this.#onFailure(error),
      },
    })
  }

  /** Readers see what is below. */
  get logEndOffset(): number {
    return this.#logEndOffset
  }

  /** What is below can be read from the segment files. */
  get segmentEndOffset(): number {
    return this.#segments.logEndOffset
  }

  /** What is below survives the end of the process. */
  get writtenOffset(): number {
    return Math.max(this.#segments.logEndOffset, this.#journaledOffset)
  }

  /** What is below survives a power loss. */
  get durableOffset(): number {
    return Math.max(this.#segments.durableOffset, this.#durablyJournaledOffset)
  }

  /** Bytes past `segmentEndOffset`. */
  get unwrittenBytes(): number {
    return this.#unwrittenBytes
  }

  get readyBytes(): number {
    const flushedOffset = this.#flushesEachAppend ? this.#segments.durableOffset : this.#segments.logEndOffset
    return flushedOffset >= this.#bypassedOffset ? this.#pendingBytes : 0
  }

  get isSegmentDurable(): boolean {
    return this.#segment?.isOnDisk === true && this.#segments.isFolderSynced
  }

  get prefersSegment(): boolean {
    if (this.#flushesEachAppend) return false
    const isFlushDue = this.#nextOffset - this.#segments.durableOffset >= this.#flushMessages
    return isFlushDue || this.#earlyWrites.hasRoom || this.#pendingBytes >= LARGE_RELAXED_BYTES
  }

  get failure(): Error | undefined {
    return this.#segments.failure
  }

  get #flushesEachAppend(): boolean {
    return this.#flushMessages <= 1
  }

  setFlushMessages(flushMessages: number): void {
    if (flushMessages === this.#flushMessages) return
    this.#flushMessages = flushMessages
    this.#segments.setFlushMessages(this.#flushesEachAppend ? Infinity : flushMessages)
    this.bypassJournal()
  }

  /** Copies the batch at `position`, which the segment's `sizeBytes` already includes. {@link submit} follows the last one. */
  add(source: Buffer, position: number, segment: LogSegment): void {
    const sizeBytes = recordBatch.sizeInBytes(source, position)
    this.tail.add(source, position, segment, this.#nextOffset)
    this.#cache.buffer(this, sizeBytes)
    this.#segment = segment
    this.#nextOffset = recordBatch.nextOffset(source, position)
    this.#bufferedBytes += sizeBytes
    this.#pendingBytes += sizeBytes
    this.#unwrittenBytes += sizeBytes
  }

  /** Has the file of a new segment made, once the batches before it are written. */
  roll(segment: LogSegment): void {
    this.#segment = segment
    this.#segments.create(segment)
    this.submit()
  }

  /** Sends what was added on its route. */
  submit(): void {
    if (!this.#journal.admit(this)) this.bypassJournal()
    else if (this.#bufferedBytes >= MAX_BUFFERED_BYTES) this.writeBuffered()
    if (!this.#flushesEachAppend) this.writeSoon()
    this.#journal.schedule(this)
  }

  publish(): void {
    if (this.#logEndOffset === this.#nextOffset || this.failure !== undefined) return
    this.#logEndOffset = this.#nextOffset
    this.#events.onProgress()
  }

  addPendingTo(frame: FrameBuilder): void {
    const segment = this.#segment
    invariant(segment !== undefined, 'a log that is ready has pending appends')
    frame.beginWrite(this.key, segment.baseOffset, segment.sizeBytes - this.#pendingBytes, this.#pendingBytes)
    let position = this.tail.end - this.#pendingBytes
    for (let chunk = this.tail.chunkAt(position); chunk !== undefined; chunk = this.tail.chunkAt(position)) {
      frame.add(chunk.bytes, position - chunk.start, chunk.sizeBytes)
      position = chunk.end
    }
    this.#framedOffset = this.#nextOffset
    if (this.#flushesEachAppend) this.#durablyFramedOffset = this.#nextOffset
    this.#pendingBytes = 0
    this.#releaseWritten()
  }

  onJournaled(): void {
    if (this.failure !== undefined) return
    this.#journaledOffset = this.#framedOffset
    this.#durablyJournaledOffset = this.#durablyFramedOffset
    this.#events.onProgress()
  }

  bypassJournal(): void {
    if (this.failure !== undefined) return
    this.#pendingBytes = 0
    this.#releaseWritten()
    this.writeBuffered()
    this.#bypassedOffset = this.#nextOffset
    this.#requestSync()
  }

  async syncJournaled(): Promise<void> {
    if (this.#segments.durableOffset < this.#framedOffset) await this.flushTo(this.#framedOffset)
  }

  /** Call before the segments up to `maxBaseOffset` are cut, replaced or moved: afterwards no replay writes to them. */
  async revokeJournaled(maxBaseOffset = Infinity): Promise<void> {
    if (maxBaseOffset === Infinity && this.#pendingBytes > 0) this.bypassJournal()
    if (this.#journal.holds(this)) await this.#journal.revoke(this, maxBaseOffset)
  }

  /** Moves `writtenOffset` past all appends so far, without depending on the journal. */
  writeSoon(): void {
    this.#earlyWrites.request(this)
  }

  writeEarly(): Promise<void> | undefined {
    if (this.writtenOffset >= this.#nextOffset) return undefined
    if (!this.#flushesEachAppend) this.bypassJournal()
    return this.whenWritten()
  }

  writeBuffered(): void {
    if (this.#bufferedBytes === 0) return
    this.#segments.requestWrite(this.#nextOffset)
    this.#cache.unbuffer(this, this.#bufferedBytes)
    this.#unsyncedBytes += this.#bufferedBytes
    this.#bufferedBytes = 0
    if (this.#unsyncedBytes >= MAX_UNSYNCED_BYTES) this.#requestSync()
  }

  #requestSync(): void {
    this.#unsyncedBytes = 0
    if (this.#flushesEachAppend) this.#segments.requestFlush(this.#nextOffset)
  }

  /** Resolves once the segment files hold all appends so far. */
  whenWritten(): Promise<void> {
    this.writeBuffered()
    return this.#segments.whenWritten(this.#nextOffset)
  }

  /** Resolves once everything before `offset` is durable in the segment files themselves. */
  flushTo(offset: number): Promise<void> {
    this.writeBuffered()
    return this.#segments.flushTo(offset)
  }

  /** See `SegmentWriter.hold`. */
  hold(): Promise<void> {
    this.writeBuffered()
    return this.#segments.hold()
  }

  resume(): void {
    this.#segments.resume()
    this.bypassJournal()
  }

  whenCreated(segment: LogSegment): Promise<void> {
    return this.#segments.whenCreated(segment)
  }

  /** After a truncation, while held. */
  reset(logEndOffset: number): void {
    this.#nextOffset = logEndOffset
    this.#logEndOffset = logEndOffset
    this.#framedOffset = 0
    this.#journaledOffset = 0
    this.#durablyFramedOffset = 0
    this.#durablyJournaledOffset = 0
    this.#segments.reset(logEndOffset)
  }

  fail(error: Error): void {
    this.#segments.fail(error)
  }

  #releaseWritten(): void {
    this.tail.noteWritten(this.tail.end - Math.max(this.#unwrittenBytes, this.#pendingBytes))
  }

  #onWritten(bytes: number): void {
    this.#unwrittenBytes -= bytes
    this.#cache.noteWritten(bytes)
    this.#releaseWritten()
  }

  #onSegmentProgress(): void {
    this.#logEndOffset = Math.max(this.#logEndOffset, this.#segments.logEndOffset)
    if (this.readyBytes > 0) this.#journal.schedule(this)
    // A write or fsync of appends that the journal made durable moves none of the log's offsets.
    if (this.#segments.logEndOffset > this.#durablyJournaledOffset) this.#events.onProgress()
  }

  #onFailure(error: Error): void {
    this.tail.abandon()
    this.#cache.unbuffer(this, this.#bufferedBytes)
    this.#cache.noteWritten(this.#unwrittenBytes)
    this.#bufferedBytes = 0
    this.#pendingBytes = 0
    this.#unwrittenBytes = 0
    this.#events.onFailure(error)
    // The journal may hold the only copy of this log's records, so it must not retire anything.
    if (this.#journal.holds(this)) this.#journal.fail(error)
  }
}
