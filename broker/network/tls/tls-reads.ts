/**
 * The TLS counterpart of `readIntoBuffer`. Node ignores `onread` for a server's TLS sockets and allocates a buffer for every 16 KiB
 * record, so this sets the socket's internal fields as that option would. Without those fields, reads come as `data` events.
 */
import type { Socket } from 'node:net'

const TLS_RECORD_BYTES = 16 * 1024

type WithHandle = { _handle?: { useUserBuffer?: (buffer: Buffer) => void } | null }

/**
 * The first `length` bytes of the buffer are valid only during the call. Each socket has its own buffer: records that were already received are decrypted
 * into it even after the socket is paused or destroyed.
 */
export function readTlsIntoBuffer(socket: Socket, onBytes: (buffer: Buffer, length: number) => void): void {
  const { _handle: handle } = socket as unknown as WithHandle
  const symbols = Object.getOwnPropertySymbols(socket)
  const [bufferField, callbackField] = ['kBuffer', 'kBufferCb'].map((name) =>
    symbols.find(({ description }) => description === name),
  )
  if (!bufferField || !callbackField || handle?.useUserBuffer === undefined || socket.readableLength > 0) {
    socket.on('data', (bytes: Buffer) => onBytes(bytes, bytes.length))
    return
  }
  const buffer = Buffer.allocUnsafeSlow(TLS_RECORD_BYTES)
  const callback = (bytesRead: number): void => onBytes(buffer, bytesRead)
  Object.assign(socket, { [bufferField]: buffer, [callbackField]: callback })
  handle.useUserBuffer(buffer)
}
