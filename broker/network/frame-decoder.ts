import { Block, BlockPool } from '../../common/block-pool.ts'

const EMPTY = Buffer.alloc(0)
/** What is taken at first for a frame that did not come in one piece; it grows fourfold from there. */
const FIRST_BYTES = 256 * 1024
const GROWTH = 4
/** A shorter rest of a frame is cheaper to copy than to read apart from the frames behind it. */
const MIN_DIRECT_READ_BYTES = 32 * 1024

/** Shared by all connections of the process. A standard block holds clients' default request limit. */
export const framePool = new BlockPool({ blockBytes: 1024 * 1024 + 32 * 1024, maxFreeBlocks: 4 })

export interface Frame {
  /** Without the size prefix. */
  bytes: Buffer
  /** The memory of `bytes`, to be released after use. Undefined for a view of a chunk. */
  block: Block | undefined
  /** For the list that the frame waits in. */
  previous: Frame | undefined
  next: Frame | undefined
}

export interface FrameSink {
  push(frame: Frame): unknown
}

/** Moves the frame to memory that outlives its chunk. */
export function ownFrame(frame: Frame): void {
  if (frame.block !== undefined) return
  const { bytes } = frame
  // Node packs small buffers into slabs, where each block would take a kilobyte.
  const block =
    bytes.length < 1024 ? new Block(undefined, Buffer.allocUnsafe(bytes.length)) : framePool.take(bytes.length)
  frame.bytes = block.bytes.subarray(0, bytes.copy(block.bytes))
  frame.block = block
}

/**
 * Cuts a TCP byte stream into Kafka frames (int32 size, then that many bytes).
 *
 * A frame that lies within one chunk is a view of it; one that is spread over chunks is assembled in a pooled block. Nothing
 * of a chunk is kept: its memory may be used again once `push` returned and the frames were handled or copied. Memory
 * grows only with bytes that have arrived, of this frame or the last, whatever size a client announces.
 */
export class FrameDecoder {
  readonly #maxFrameBytes: number
  readonly #prefix = Buffer.alloc(4)
  #prefixBytes = 0
  /** Size of the unfinished frame without its prefix; -1 while the prefix is incomplete. */
  #frameBytes = -1
  /** What came of the unfinished frame, at its start. */
  #frame: Buffer = EMPTY
  #block: Block | undefined
  #filledBytes = 0
  #lastFrameBytes = 0

  constructor(maxFrameBytes: number) {
    this.#maxFrameBytes = maxFrameBytes
  }

  /** Memory held for a frame that is not complete. */
  get pendingBytes(): number {
    return this.#prefixBytes + this.#frame.length
  }

  /** Size of the last complete frame. */
  get lastFrameBytes(): number {
    return this.#lastFrameBytes
  }

  /** What the unfinished frame still lacks; 0 between frames. */
  get missingBytes(): number {
    return this.#frameBytes < 0 ? 0 : this.#frameBytes - this.#filledBytes
  }

  /** Where the next bytes can be read to, so that `push` need not copy them. Valid until the next `push`. */
  get readTarget(): Buffer | undefined {
    const isWorthIt = this.#frame.length - this.#filledBytes >= MIN_DIRECT_READ_BYTES
    return isWorthIt ? this.#frame.subarray(this.#filledBytes) : undefined
  }

  /** Appends the frames that `chunk`, up to `end`, completes, without their size prefix, to `frames`. Errors: {@link FrameError}; the stream can't go on after it. */
  push(chunk: Buffer, frames: FrameSink, end = chunk.length): void {
    let position = 0
    while (position < end) {
      if (this.#frameBytes < 0) {
        position = this.#readPrefix(chunk, position, end)
        if (this.#frameBytes < 0) return
      }
      const missingBytes = this.#frameBytes - this.#filledBytes
      if (this.#filledBytes === 0 && end - position >= missingBytes) {
        frames.push({
          bytes: chunk.subarray(position, position + missingBytes),
          block: undefined,
          previous: undefined,
          next: undefined,
        })
        this.#lastFrameBytes = missingBytes
        this.#frameBytes = -1
        position += missingBytes
        continue
      }
      const bytes = Math.min(missingBytes, end - position)
      this.#fill(chunk, position, bytes)
      position += bytes
      if (bytes === missingBytes) this.#finish(frames)
    }
    // A frame of no bytes is complete with its prefix.
    if (this.#frameBytes === 0) this.#finish(frames)
  }

  /** Reads what is there of the prefix; returns the position after it. */
  #readPrefix(chunk: Buffer, position: number, end: number): number {
    if (this.#prefixBytes === 0 && end - position >= 4) {
      this.#frameBytes = this.#checked(chunk, position)
      return position + 4
    }
    const bytes = Math.min(4 - this.#prefixBytes, end - position)
    chunk.copy(this.#prefix, this.#prefixBytes, position, position + bytes)
    this.#prefixBytes += bytes
    if (this.#prefixBytes === 4) {
      this.#frameBytes = this.#checked(this.#prefix, 0)
      this.#prefixBytes = 0
    }
    return position + bytes
  }

  #fill(chunk: Buffer, position: number, bytes: number): void {
    const neededBytes = this.#filledBytes + bytes
    const isInPlace = chunk.buffer === this.#frame.buffer
    if (neededBytes > this.#frame.length) this.#grow(neededBytes)
    if (!isInPlace) chunk.copy(this.#frame, this.#filledBytes, position, position + bytes)
    this.#filledBytes = neededBytes
  }

  #grow(neededBytes: number): void {
    const bytes = Math.min(
      this.#frameBytes,
      Math.max(FIRST_BYTES, Math.max(neededBytes, this.#lastFrameBytes) * GROWTH),
    )
    const grown = framePool.take(bytes)
    this.#frame.copy(grown.bytes, 0, 0, this.#filledBytes)
    this.#block?.release()
    this.#block = grown
    this.#frame = grown.bytes.subarray(0, bytes)
  }

  #finish(frames: FrameSink): void {
    frames.push({ bytes: this.#frame, block: this.#block, previous: undefined, next: undefined })
    this.#block = undefined
    this.#lastFrameBytes = this.#frameBytes
    this.#frameBytes = -1
    this.#frame = EMPTY
    this.#filledBytes = 0
  }

  #checked(buffer: Buffer, position: number): number {
    const frameBytes = buffer.readInt32BE(position)
    if (frameBytes >= 0 && frameBytes <= this.#maxFrameBytes) return frameBytes
    const start = buffer.toString('latin1', position, position + 4)
    if (/^(GET |POST|PUT |HEAD|DELE|OPTI|PATC)/.test(start)) {
      throw new FrameError('an HTTP request on the Kafka port')
    }
    if (buffer[position] === 0x16 && buffer[position + 1] === 0x03) {
      throw new FrameError('a TLS handshake on a plaintext Kafka port')
    }
    throw new FrameError(`a frame of ${frameBytes} bytes, but the allowed size is 0 to ${this.#maxFrameBytes}`)
  }
}

/** The byte stream is not Kafka's protocol. */
export class FrameError extends Error {
  override readonly name = 'FrameError'
}
