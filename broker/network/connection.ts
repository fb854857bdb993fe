/**
 * One client connection: frames in, responses out, in order.
 *
 * Requests of a connection are handled one after another, as Kafka does it, but for pipelined ones (Produce): these do
 * their ordered part when called and complete later, so that a producer's next batch is appended while the previous one
 * waits for its acknowledgement. Responses always leave in the order of the requests.
 *
 * Back-pressure: reading stops while the client does not take its responses, while too many requests of the connection
 * are unanswered, while its share of the produce window is full, while its client is over a quota,
 * and while the process holds too much memory for clients. What not reading can't bound (frames that
 * never become whole, responses that nobody takes) costs a client its connection once memory is short. What breaks the
 * protocol closes the connection. Either way there is one log line.
 */
import type { Socket } from 'node:net'
import { type Releasable, releaseAll } from '../../common/block-pool.ts'
import type { Clock } from '../../common/clock.ts'
import { type Chunk, isInMemory } from '../../common/file-region.ts'
import { invariant } from '../../common/invariant.ts'
import { type Linked, LinkedList } from '../../common/linked-list.ts'
import type { Logger } from '../../common/logger.ts'
import { runSoon } from '../../common/run-soon.ts'
import { sendfileLoadError } from '../../common/sendfile.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import type { ClientSignal } from '../replication/fetch/client-signal.ts'
import { type AppendFlowControl, NOTHING_HELD } from './client-request.ts'
import { FrameDecoder, FrameError } from './frame-decoder.ts'
import { Inbox } from './inbox.ts'
import type { MemoryBudget } from './memory-budget.ts'
import type { WindowHolder } from './produce-window.ts'
import { unwrittenBytes } from './read-buffer.ts'
import type { FrameHolder } from './receive-budget.ts'
import type { RequestGate } from './request-gate.ts'
import { sendWithRegions } from './send-regions.ts'
import { queueWrite, tryWrite } from './socket-writes.ts'

const NO_BUFFERS: readonly Uint8Array[] = []
/** How long requests that came together are started before other connections have a turn. */
const MAX_TURN_MS = 20
/** What tracking an append costs besides its records. */
const APPEND_OVERHEAD_BYTES = 256
/** How much is read of a new frame while memory for waiting frames is short, or if it is likely to be large. */
const SHORT_READ_BYTES = 16 * 1024

export interface ConnectionOptions {
  readonly listener: string
  readonly maxFrameBytes: number
  /** Unanswered requests at which the connection is read no further. */
  readonly maxInFlightRequests: number
  /** Never for TLS: file regions go straight to the socket's descriptor. */
  readonly sendsRegions?: boolean
}

/** A response in the order of its request; `buffers` is null until it is ready, and empty where there is none to send. */
interface ResponseSlot extends Linked<ResponseSlot> {
  buffers: readonly Chunk[] | null
  /** What `buffers` lie in. */
  held: readonly Releasable[]
  requestBytes: number
}

export class Connection implements ClientSignal, FrameHolder, WindowHolder, AppendFlowControl {
  readonly #socket: Socket
  readonly #processor: RequestGate
  readonly #memory: MemoryBudget
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #logger: Logger
  readonly #options: ConnectionOptions
  readonly #decoder: FrameDecoder
  readonly #inbox = new Inbox()
  readonly #closeListeners = new Set<() => void>()
  readonly remoteAddress: string
  unreplicatedBytes = 0
  readonly #slots = new LinkedList<ResponseSlot>()
  #slotCount = 0
  /** Of the request that is being handled, if it is not pipelined. */
  #busySlot: ResponseSlot | undefined
  /** Whether a pipelined request has yet to do its ordered part. */
  #isHeld = false
  /** While a response with file regions is sent, nothing else writes to the socket or ends it. */
  #isSendingRegions = false
  #isPumping = false
  #isFlushDue = false
  #isClosed = false
  #isEnding = false
  /** Whether the client sends no more. */
  #isHalfClosed: boolean
  #isPaused = false
  /** While it is set, no request is started: the client is over a quota. */
  #throttleTimer: TimerHandle | undefined
  #throttledUntilMs = 0
  #unsentBytes = 0
  /** When other connections have to get a turn; Infinity while the connection has started all that it got. */
  #turnEndMs = Infinity
  #lastActivityMs: number
  /** When the client last took bytes of its responses, or had all. */
  #lastTakenMs: number
  #lastUnwrittenBytes = 0

  constructor(
    socket: Socket,
    processor: RequestGate,
    memory: MemoryBudget,
    clock: Clock,
    timers: Timers,
    logger: Logger,
    options: ConnectionOptions,
  ) {
    this.#socket = socket
    this.#processor = processor
    this.#memory = memory
    this.#clock = clock
    this.#timers = timers
    this.#logger = logger
    this.#options = options
    this.#decoder = new FrameDecoder(options.maxFrameBytes)
    this.#lastActivityMs = clock.monotonicMs()
    this.#lastTakenMs = this.#lastActivityMs
    this.#isHalfClosed = socket.readableEnded
    this.remoteAddress = socket.remoteAddress ?? 'unknown'
    socket.setNoDelay(true)
    socket.on('drain', this.#resume)
    socket.on('end', () => this.#onEnd())
    socket.on('error', (error) => {
      // The peer went away; nothing is wrong with this process.
      this.#logger.debug({ remoteAddress: this.remoteAddress, error: error.message }, 'connection error')
    })
    socket.on('close', () => this.#onClose())
  }

  get sendsRegions(): boolean {
    return this.#options.sendsRegions === true && sendfileLoadError() === undefined
  }

  get flowControl(): AppendFlowControl {
    return this
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** Also called when the client sends no more: it may wait for what it asked for, but then it should get that soon. */
  onClose(listener: () => void): void {
    if (this.#isClosed || this.#isHalfClosed) listener()
    else this.#closeListeners.add(listener)
  }

  offClose(listener: () => void): void {
    this.#closeListeners.delete(listener)
  }

  /** When the connection last moved a byte in either direction (monotonic). */
  lastActivityMs(): number {
    return Math.max(this.#lastActivityMs, this.#unsentBytes === 0 ? 0 : this.#takenMs())
  }

  /** Since when the client has taken nothing of the responses that wait for it; undefined if none does. */
  stalledSinceMs(): number | undefined {
    return this.#unsentBytes === 0 ? undefined : this.#takenMs()
  }

  #takenMs(): number {
    const bytes = unwrittenBytes(this.#socket)
    if (bytes !== this.#lastUnwrittenBytes) {
      this.#lastUnwrittenBytes = bytes
      this.#lastTakenMs = this.#clock.monotonicMs()
    }
    return this.#lastTakenMs
  }

  /** Closes at once. */
  destroy(): void {
    this.#socket.destroy()
  }

  /** Takes no more requests, answers those that were taken, then closes. */
  end(): void {
    this.#isEnding = true
    // What is parked is answered with what there is.
    this.#tellListeners()
    this.#dropInbox()
    // What comes is ignored from now on, but the end of it has to be seen.
    this.#adjustReading()
    this.#finishIfDone()
  }

  /** Starts no request for that time: the client is over a quota. Responses still leave. */
  throttle(timeMs: number): void {
    if (this.#isClosed) return
    const untilMs = this.#clock.monotonicMs() + timeMs
    if (this.#throttleTimer !== undefined && untilMs <= this.#throttledUntilMs) return
    this.#throttledUntilMs = untilMs
    this.#throttleTimer?.cancel()
    this.#throttleTimer = this.#timers.schedule(timeMs, () => {
      this.#throttleTimer = undefined
      // Who is held up is not idle.
      this.#lastActivityMs = this.#clock.monotonicMs()
      this.#resume()
    })
  }

  /** Starts no further request until `work` has settled. */
  async holdFor<T>(work: Promise<T>): Promise<T> {
    this.#isHeld = true
    try {
      return await work
    } finally {
      this.#isHeld = false
      this.#flushSoon()
    }
  }

  /** Records count as memory only until they are written, so a partition that can't commit holds none of it. */
  appendStarted(recordBytes: number): void {
    const slot = this.#slots.last
    invariant(slot !== undefined && slot.requestBytes >= recordBytes, 'an append is tracked while its request starts')
    slot.requestBytes -= recordBytes
    this.#memory.unreplicated.take(this, recordBytes + APPEND_OVERHEAD_BYTES)
  }

  appendWritten(recordBytes: number): void {
    this.#memory.giveBack(recordBytes)
  }

  appendReplicated(recordBytes: number): void {
    this.#memory.unreplicated.release(this, recordBytes + APPEND_OVERHEAD_BYTES)
    if (this.#isPaused) this.#flushSoon()
  }

  /** The memory for the next read: the rest of a large frame, or as much of `shared` as the connection may fill. */
  nextReadTarget(shared: Buffer): Buffer {
    const { readTarget, missingBytes, lastFrameBytes } = this.#decoder
    if (readTarget !== undefined) return readTarget
    // What is read into `shared` of a frame that does not fit there has to be copied.
    const isShort = lastFrameBytes >= shared.length || this.#memory.received.isUnderPressure
    return isShort ? shared.subarray(0, missingBytes || SHORT_READ_BYTES) : shared
  }

  /** Takes the first `length` bytes of `chunk`; they are not looked at again after the call. */
  receive(chunk: Buffer, length = chunk.length): void {
    if (this.#isClosed) return
    this.#lastActivityMs = this.#clock.monotonicMs()
    if (this.#isEnding) return
    const knownBytes = this.#inbox.bytes
    try {
      this.#decoder.push(chunk, this.#inbox, length)
    } catch (error) {
      if (!(error instanceof FrameError)) throw error
      this.fail(error.message)
      return
    }
    const hasProgressed = this.#inbox.bytes > knownBytes
    this.#pump()
    this.#inbox.own()
    this.#countHeld(hasProgressed)
  }

  /** Tells what the connection holds of requests that are not worked on yet; may close it. */
  #countHeld(hasProgressed: boolean): void {
    if (this.#isClosed) return
    this.#memory.received.set(this, this.#decoder.pendingBytes + this.#inbox.bytes, hasProgressed)
  }

  evict(reason: string): void {
    this.fail(reason)
  }

  /** Lets go of responses that nobody takes any more; those that are not ready yet come here again. */
  #dropSlots(): void {
    for (let slot = this.#slots.first; slot !== undefined; slot = slot.next) {
      releaseAll(slot.held)
      slot.held = NOTHING_HELD
    }
  }

  #dropInbox(): void {
    this.#inbox.clear()
    this.#countHeld(false)
  }

  readonly #resume = (): void => {
    const waitingBytes = this.#inbox.bytes
    this.#pump()
    if (this.#inbox.bytes < waitingBytes) this.#countHeld(true)
  }

  readonly #onTurn = (): void => {
    this.#turnEndMs = Infinity
    this.#resume()
  }

  #pump(): void {
    if (this.#isPumping || this.#isClosed) return
    this.#isPumping = true
    try {
      for (
        let frame = this.#inbox.first;
        frame !== undefined && this.#canStart(frame.bytes);
        frame = this.#inbox.first
      ) {
        this.#inbox.removeFirst()
        // Responses may be ready before the event loop turns, and start the next request each: the turn counts, not the call.
        if (!this.#inbox.isEmpty && this.#turnEndMs === Infinity) {
          this.#turnEndMs = this.#clock.monotonicMs() + MAX_TURN_MS
          setImmediate(this.#onTurn)
        }
        this.#start(frame.bytes)
        frame.block?.release()
      }
    } finally {
      this.#isPumping = false
    }
    this.#adjustReading()
  }

  #canStart(frame: Buffer): boolean {
    if (this.#busySlot !== undefined || this.#isClosed || this.#throttleTimer !== undefined) return false
    if (this.#isHeld || this.#isSendingRegions) return false
    if (this.#turnEndMs !== Infinity && this.#clock.monotonicMs() >= this.#turnEndMs) return false
    if (this.#slotCount >= this.#options.maxInFlightRequests) return false
    if (this.#unsentBytes > 0 && this.#socket.writableNeedDrain) return false
    if (this.#memory.unreplicated.isFullFor(this)) return false
    if (this.#memory.isExhausted && !this.#hasPriority(frame)) {
      this.#memory.whenFree(this.#resume)
      return false
    }
    return true
  }

  /** Replication goes first, and so does one small request per connection. A consumer's Fetch is small, but its response is not. */
  #hasPriority(frame: Buffer): boolean {
    if (frame.length >= 2 && frame.readInt16BE(0) === ApiKey.Fetch) return this.#processor.isReplicaFetch(frame)
    return this.#slotCount === 0 && this.#memory.fitsReserve(frame.length)
  }

  #start(frame: Buffer): void {
    const slot: ResponseSlot = {
      buffers: null,
      held: NOTHING_HELD,
      requestBytes: frame.length,
      previous: undefined,
      next: undefined,
    }
    this.#slots.add(slot)
    this.#slotCount++
    this.#memory.take(frame.length)
    const outcome = this.#processor.process(frame, this, this.#options.listener, (buffers, held) => {
      slot.buffers = buffers ?? NO_BUFFERS
      slot.held = held
      this.#memory.giveBack(slot.requestBytes)
      slot.requestBytes = 0
      if (this.#busySlot === slot) this.#busySlot = undefined
      if (this.#isPumping) this.#sendReady()
      else this.#flushSoon()
    })
    if (typeof outcome === 'string') {
      this.#memory.giveBack(slot.requestBytes)
      this.fail(outcome)
      return
    }
    if (!outcome.isPipelined && slot.buffers === null) this.#busySlot = slot
  }

  /** Not at once: the caller may be in the middle of updating a partition, and may complete more requests of this connection. */
  #flushSoon(): void {
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    runSoon(this.#flush)
  }

  readonly #flush = (): void => {
    this.#isFlushDue = false
    this.#sendReady()
    this.#resume()
  }

  /** Sends the responses whose turn has come, in one write. */
  #sendReady(): void {
    if (this.#isClosed) {
      this.#dropSlots()
      return
    }
    if (this.#isSendingRegions) return
    let buffers: readonly Chunk[] = NO_BUFFERS
    let held = NOTHING_HELD
    for (let slot = this.#slots.first; slot !== undefined && slot.buffers !== null; slot = this.#slots.first) {
      buffers = joined(buffers, slot.buffers)
      held = joined(held, slot.held)
      this.#slots.delete(slot)
      this.#slotCount--
    }
    if (buffers.length === 0) releaseAll(held)
    else this.#send(buffers, held)
    this.#finishIfDone()
  }

  #send(buffers: readonly Chunk[], held: readonly Releasable[]): void {
    if (!buffers.every(isInMemory)) {
      void this.#sendRegions(buffers, this.#countUnsent(buffers), held)
      return
    }
    const rest = tryWrite(this.#socket, buffers)
    if (rest.length === 0) {
      this.#onSent(0, held)
      return
    }
    const bytes = this.#countUnsent(buffers)
    queueWrite(this.#socket, rest, () => this.#onSent(bytes, held))
  }

  /** Responses count as held memory until the kernel has them. Returns their size. */
  #countUnsent(buffers: readonly Chunk[]): number {
    let bytes = 0
    for (const buffer of buffers) bytes += buffer.length
    this.#memory.take(bytes)
    if (this.#unsentBytes === 0) this.#lastTakenMs = this.#clock.monotonicMs()
    this.#unsentBytes += bytes
    return bytes
  }

  async #sendRegions(chunks: readonly Chunk[], bytes: number, held: readonly Releasable[]): Promise<void> {
    this.#isSendingRegions = true
    try {
      await sendWithRegions(this.#socket, chunks, () => (this.#lastTakenMs = this.#clock.monotonicMs()))
    } catch (error) {
      this.fail(`sending records failed: ${String(error)}`)
    }
    const err = sendfileLoadError()
    if (err !== undefined) this.#logger.warn({ err }, 'sendfile is unavailable, so stored batches are copied')
    this.#isSendingRegions = false
    this.#onSent(bytes, held)
    this.#sendReady()
    this.#resume()
  }

  /** Also called when the bytes can't be sent any more: the kernel does not look at them then. */
  #onSent(bytes: number, held: readonly Releasable[]): void {
    releaseAll(held)
    if (this.#isClosed) return
    this.#lastTakenMs = this.#clock.monotonicMs()
    this.#lastActivityMs = this.#lastTakenMs
    this.#unsentBytes -= bytes
    this.#memory.giveBack(bytes)
  }

  #adjustReading(): void {
    const isWindowFull = !this.#isEnding && this.#memory.unreplicated.isFullFor(this)
    const shouldPause = (!this.#inbox.isEmpty || isWindowFull) && !this.#isClosed
    if (shouldPause === this.#isPaused) return
    this.#isPaused = shouldPause
    if (shouldPause) this.#socket.pause()
    else this.#socket.resume()
  }

  #onEnd(): void {
    // The client sends no more, and maybe is gone; what it asked for is still answered, but nothing is waited for.
    this.#isHalfClosed = true
    this.#tellListeners()
    this.#finishIfDone()
  }

  #finishIfDone(): void {
    if (this.#isSendingRegions) return
    if ((this.#isEnding || this.#isHalfClosed) && this.#slotCount === 0 && this.#inbox.isEmpty) this.#socket.end()
  }

  /** Closes at once because the client broke the protocol or can't be answered; one log line says why. */
  fail(reason: string): void {
    if (this.#isClosed) return
    this.#logger.warn({ remoteAddress: this.remoteAddress, reason }, 'closing a connection')
    this.#socket.destroy()
    this.#onClose()
  }

  #onClose(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#throttleTimer?.cancel()
    this.#memory.forget(this.#resume)
    this.#memory.giveBack(this.#unsentBytes)
    this.#unsentBytes = 0
    this.#inbox.clear()
    this.#memory.received.set(this, 0, false)
    this.#dropSlots()
    // Requests under way give their bytes back when they complete.
    this.#tellListeners()
  }

  #tellListeners(): void {
    const listeners = [...this.#closeListeners]
    this.#closeListeners.clear()
    for (const listener of listeners) listener()
  }
}

function joined<T>(first: readonly T[], second: readonly T[]): readonly T[] {
  return first.length === 0 ? second : first.concat(second)
}
