/** Writes a response that contains file regions to a plaintext socket. */
import type { Socket } from 'node:net'
import { type Chunk, type FileRegion, isInMemory } from '../../common/file-region.ts'
import { framePool } from './frame-decoder.ts'
import { descriptorOf } from './read-buffer.ts'
import { queueWrite } from './socket-writes.ts'

const COPY_BYTES = 32 * 1024

/**
 * Nothing else may write to the socket meanwhile. The first chunk is in memory, so its write waits for earlier responses.
 * Resolves early if the socket closes. Rejects if a region fails, which leaves the response incomplete.
 */
export async function sendWithRegions(socket: Socket, chunks: readonly Chunk[], onProgress: () => void): Promise<void> {
  let buffers: Uint8Array[] = []
  for (const chunk of chunks) {
    if (isInMemory(chunk)) {
      buffers.push(chunk)
      continue
    }
    await write(socket, buffers)
    // A client cannot use a response without its last byte, so that waits until the region is confirmed.
    const end = chunk.length - 1
    for (let offset = 0; offset < end && socket.writable;) {
      offset += await chunk.sendTo(descriptorOf(socket), offset, end - offset)
      // An ordinary write is the only way in Node to wait until a full socket has room.
      if (offset < end) offset += await copyPiece(socket, chunk, offset, end)
      onProgress()
    }
    if (!socket.writable) return
    const lastByte = Buffer.allocUnsafe(1)
    await chunk.read(lastByte, end)
    buffers = [lastByte]
  }
  await write(socket, buffers)
}

async function copyPiece(socket: Socket, region: FileRegion, offset: number, end: number): Promise<number> {
  const block = framePool.take(COPY_BYTES)
  try {
    const piece = block.bytes.subarray(0, Math.min(COPY_BYTES, end - offset))
    await region.read(piece, offset)
    await write(socket, [piece])
    return piece.length
  } finally {
    block.release()
  }
}

/** Resolves once the kernel has the bytes or the socket has failed, which its `error` event reports. */
function write(socket: Socket, buffers: readonly Uint8Array[]): Promise<unknown> {
  if (buffers.length === 0 || !socket.writable) return Promise.resolve()
  return new Promise<void>((resolve) => queueWrite(socket, buffers, resolve))
}
