/** sendfile(2). Cached bytes are sent at once, and others from libuv's thread pool, so that the event loop does not wait for the disk. */
import { closeSync } from 'node:fs'
import { setImmediate } from 'node:timers/promises'
import { loadLibc } from './libc.ts'
import { isCached } from './page-cache.ts'

/** Koffi refuses more than 256 pending calls. */
const MAX_PENDING_CALLS = 64
/** The most that a socket buffers by default. The event loop gets a turn whenever it has sent this much itself. */
const MAX_BYTES_PER_CALL = 4 * 1024 * 1024

let loadError: Error | undefined
let pendingCalls = 0
let bytesSinceTurn = 0

/** Set once {@link sendfile} has found no binding. From then on it sends nothing. */
export function sendfileLoadError(): Error | undefined {
  return loadError
}

/**
 * Resolves with the bytes that the non-blocking socket took. 0 stands for a full socket and for any failure of the system call:
 * the caller continues with an ordinary read and write, which wait or report the error. `fileFd` must stay open meanwhile.
 */
export async function sendfile(socketFd: number, fileFd: number, position: number, maxBytes: number): Promise<number> {
  const length = Math.min(maxBytes, MAX_BYTES_PER_CALL)
  const libc = loadLibc()
  if (libc instanceof Error) {
    loadError = libc
    return 0
  }
  if (isCached(fileFd, position, length)) {
    const sentBytes = Math.max(0, libc.sendfile(socketFd, fileFd, [position], length))
    bytesSinceTurn += sentBytes
    if (bytesSinceTurn >= MAX_BYTES_PER_CALL) {
      bytesSinceTurn = 0
      await setImmediate()
    }
    return sentBytes
  }
  if (pendingCalls >= MAX_PENDING_CALLS) return 0
  // If the socket closes while the call is queued, its number may go to another client or to a segment file.
  const ownFd = libc.dup(socketFd)
  if (ownFd < 0) return 0
  pendingCalls++
  try {
    return Math.max(0, await libc.sendfileAsync(ownFd, fileFd, [position], length))
  } finally {
    pendingCalls--
    closeSync(ownFd)
  }
}
