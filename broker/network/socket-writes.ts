/** Writes to a socket, past its stream while that is empty: for a small message the stream costs more than all its encoding. */
import { writeSync, writevSync } from 'node:fs'
import type { Socket } from 'node:net'
import { descriptorOf } from './read-buffer.ts'

const NO_BUFFERS: readonly Uint8Array[] = []

/** Gives the kernel what it takes without waiting, and returns the rest for {@link queueWrite}: with TLS, everything. */
export function tryWrite(socket: Socket, buffers: readonly Uint8Array[]): readonly Uint8Array[] {
  if ('encrypted' in socket || socket.connecting || !socket.writable || socket.writableLength > 0) return buffers
  const fd = descriptorOf(socket)
  if (fd < 0) return buffers
  let bytes: number
  try {
    bytes = buffers.length === 1 ? writeSync(fd, buffers[0] as Uint8Array) : writevSync(fd, buffers)
  } catch {
    // The socket is full or broken. The stream's own write waits, or reports the error.
    return buffers
  }
  for (let i = 0; i < buffers.length; i++) {
    const buffer = buffers[i] as Uint8Array
    if (bytes < buffer.length) return [buffer.subarray(bytes), ...buffers.slice(i + 1)]
    bytes -= buffer.length
  }
  return NO_BUFFERS
}

/** One write of the stream. `done` is called once the kernel has the bytes or the socket has failed, unless there are no buffers. */
export function queueWrite(socket: Socket, buffers: readonly Uint8Array[], done?: () => void): void {
  const last = buffers.length - 1
  if (last > 0) socket.cork()
  for (let i = 0; i <= last; i++) socket.write(buffers[i] as Uint8Array, i === last ? done : undefined)
  if (last > 0) socket.uncork()
}
