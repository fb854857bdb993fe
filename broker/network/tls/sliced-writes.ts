/** Node encrypts each write whole, which would keep a second copy of every large response outside the memory budget. */
import type { Writable } from 'node:stream'

export const SLICE_BYTES = 256 * 1024

type Chunk = { chunk: Buffer; encoding: BufferEncoding }
type Done = (error?: Error | null) => void

const heldBack = new WeakMap<Writable, { bytes: number }>()

/** Makes `socket` pass its buffers on one slice at a time. A write's callback runs after its last slice, or when one fails. */
export function sliceWrites(socket: Writable): void {
  const writev = socket._writev?.bind(socket)
  if (writev === undefined) return
  const held = { bytes: 0 }
  heldBack.set(socket, held)
  const write = (chunks: readonly Chunk[], done: Done): void => {
    held.bytes = chunks.reduce((sum, { chunk }) => sum + chunk.length, 0)
    let index = 0
    let offset = 0
    const writeSlice = (): void => {
      // `allBuffers` selects Node's path without string conversion.
      const slice = Object.assign([] as Chunk[], { allBuffers: true })
      for (let room = SLICE_BYTES, next = chunks[index]; next !== undefined && room > 0; next = chunks[index]) {
        const part = next.chunk.subarray(offset, offset + room)
        slice.push({ chunk: part, encoding: next.encoding })
        room -= part.length
        held.bytes -= part.length
        offset += part.length
        if (offset === next.chunk.length) [index, offset] = [index + 1, 0]
      }
      writev(slice, held.bytes === 0 ? done : (error) => (error || socket.destroyed ? done(error) : writeSlice()))
    }
    writeSlice()
  }
  socket._writev = write
  socket._write = (chunk: Buffer, encoding, done) => write([{ chunk, encoding }], done)
}

/** The part of the current write that is not encrypted yet. */
export function heldBackBytes(socket: Writable): number {
  return heldBack.get(socket)?.bytes ?? 0
}
