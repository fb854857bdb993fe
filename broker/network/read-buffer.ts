/**
 * Lets the accepted connections of a server read into one buffer that is used again for each read.
 *
 * Node gives every read of an accepted socket 64 KiB of new memory, which at broker rates keeps the garbage collector
 * busy. Its `onread` option avoids that, but Node offers it only to sockets that connect. So the accepted socket's handle
 * is moved to a new socket that has the option. The handle is no documented property; where it is missing or cannot be
 * moved, reads come as plain `data` events, which is slower and otherwise the same.
 */
import { Socket, type SocketConstructorOpts } from 'node:net'
import { heldBackBytes } from './tls/sliced-writes.ts'

/** Called with the first `length` bytes of `buffer`, which are valid only during the call. Returns the memory for the next read, which is not empty. */
export type BytesListener = (buffer: Buffer, length: number) => Buffer

type Handle = {
  readonly fd?: number
  readonly writeQueueSize?: number
  readonly useUserBuffer?: unknown
  readonly _parent?: Handle
}
type WithHandle = { _handle?: Handle | null }

/**
 * `accepted` must be paused (`pauseOnConnect`) and is not to be used any more; the returned socket takes its place and is
 * paused too: `resume` begins the reading. `buffer` may serve any number of sockets.
 */
export function readIntoBuffer(accepted: Socket, buffer: Buffer, onBytes: BytesListener): Socket {
  const { _handle: handle } = accepted as unknown as WithHandle
  const fallBack = (): Socket => accepted.on('data', (bytes: Buffer) => onBytes(bytes, bytes.length)).pause()
  if (typeof handle?.useUserBuffer !== 'function') return fallBack()
  let target = buffer
  const options = {
    handle,
    allowHalfOpen: true,
    readable: true,
    writable: true,
    onread: {
      buffer: () => target,
      callback: (bytesRead: number) => {
        target = onBytes(target, bytesRead)
        return true
      },
    },
  }
  const socket = new Socket(options as unknown as SocketConstructorOpts)
  if ((socket as unknown as WithHandle)._handle !== handle) return fallBack()
  ;(accepted as unknown as WithHandle)._handle = null
  return socket
}

/** -1 once the socket is closed, and where it has no descriptor. */
export function descriptorOf(socket: Socket): number {
  return (socket as unknown as WithHandle)._handle?.fd ?? -1
}

/**
 * Bytes written to a socket that its peer's window has not let the kernel take: it shrinks within a large write too, where
 * `writableLength` stands still until the end.
 */
export function unwrittenBytes(socket: Socket): number {
  const { _handle: handle } = socket as unknown as WithHandle
  // A TLS handle's own queue stands still during a write; that of its TCP handle moves.
  const queued = (handle?._parent ?? handle)?.writeQueueSize
  // What the stream holds and the handle does not know yet changes only as the handle's queue becomes empty.
  return typeof queued === 'number' ? queued + heldBackBytes(socket) : socket.writableLength
}
