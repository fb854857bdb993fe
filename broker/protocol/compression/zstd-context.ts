/**
 * Decompresses zstd with one context into one buffer, at half the cost of `zstdDecompressSync`, which allocates both for each
 * call. This takes the stream's undocumented native handle. Anything but one whole, valid frame that fits is left to the
 * public call, and so is everything if a Node release changes the handle.
 */
import type * as Zlib from 'node:zlib'

const FRAME_MAGIC = 0xfd2fb528
const SINGLE_SEGMENT = 0x20
const CONTENT_CHECKSUM = 0x04
const RLE_BLOCK = 1

interface NativeStream extends Zlib.ZstdDecompress {
  readonly _handle?: {
    writeSync?(
      flush: number,
      input: Buffer,
      start: number,
      length: number,
      output: Buffer,
      at: number,
      room: number,
    ): void
  }
  /** After a write: the unused output bytes, and the unread input bytes. */
  readonly _writeState?: Uint32Array
}

export class ZstdContext {
  readonly #zlib: typeof Zlib
  /** Always between two frames. */
  #stream: NativeStream | undefined

  constructor(zlib: typeof Zlib) {
    this.#zlib = zlib
  }

  /** Returns the size. Undefined: use the public call, which also reports what is wrong. */
  decompressInto(compressed: Buffer, output: Buffer): number | undefined {
    if (!isOneFrame(compressed)) return undefined
    const stream: NativeStream = (this.#stream ??= this.#zlib.createZstdDecompress().on('error', () => undefined))
    const { _handle: handle, _writeState: state } = stream
    if (handle?.writeSync === undefined || state === undefined) return undefined
    handle.writeSync(this.#zlib.constants.ZSTD_e_end, compressed, 0, compressed.length, output, 0, output.length)
    const unusedBytes = state[0] ?? 0
    if (!stream.destroyed && unusedBytes > 0 && state[1] === 0) return output.length - unusedBytes
    stream.destroy()
    this.#stream = undefined
    return undefined
  }
}

/** Walks the block headers (RFC 8878, 3.1.1). After a truncated frame, the context would take the next batch for its rest. */
function isOneFrame(frame: Buffer): boolean {
  if (frame.length < 5 || frame.readUInt32LE(0) !== FRAME_MAGIC) return false
  const descriptor = frame.readUInt8(4)
  const isSingleSegment = (descriptor & SINGLE_SEGMENT) !== 0
  const dictionaryIdBytes = (1 << (descriptor & 3)) >> 1
  const contentSizeBytes = descriptor >> 6 === 0 ? Number(isSingleSegment) : 1 << (descriptor >> 6)
  let position = (isSingleSegment ? 5 : 6) + dictionaryIdBytes + contentSizeBytes
  while (position + 3 <= frame.length) {
    const header = frame.readUIntLE(position, 3)
    position += 3 + (((header >> 1) & 3) === RLE_BLOCK ? 1 : header >> 3)
    if ((header & 1) === 1) return position + ((descriptor & CONTENT_CHECKSUM) === 0 ? 0 : 4) === frame.length
  }
  return false
}
