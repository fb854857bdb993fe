/**
 * The TLS counterpart of `readIntoBuffer`. Node ignores `onread` for a server's TLS sockets and allocates a buffer for every 16 KiB
 * record, so this sets the socket's internal fields as that option would. Without those fields, reads come as `data` events.
 */
import type { Socket } from 'node:net'
import type { Connection } from '../connection.ts'

const TLS_RECORD_BYTES = 16 * 1024

type WithHandle = { _handle?: { useUserBuffer?: (buffer: Buffer) => void } | null }

/**
 * Large frames are decrypted straight into their memory. For the rest, each socket has its own buffer: records that were already received are
 * decrypted into it even after the socket is paused or destroyed.
 */
export function readTlsIntoBuffer(socket: Socket, connection: Connection): void {
  const { _handle: handle } = socket as unknown as WithHandle
  const symbols = Object.getOwnPropertySymbols(socket)
  const [bufferField, callbackField, nextField] = ['kBuffer', 'kBufferCb', 'kBufferGen'].map((name) =>
    symbols.find(({ description }) => description === name),
  )
  if (
    !bufferField ||
    !callbackField ||
    !nextField ||
    handle?.useUserBuffer === undefined ||
    socket.readableLength > 0
  ) {
    socket.on('data', (bytes: Buffer) => connection.receive(bytes))
    return
  }
  const buffer = Buffer.allocUnsafeSlow(TLS_RECORD_BYTES)
  Object.assign(socket, {
    [bufferField]: buffer,
    [callbackField]: (length: number, target: Buffer) => connection.receive(target, length),
    [nextField]: () => connection.nextReadTarget(buffer),
  })
  handle.useUserBuffer(buffer)
}
