/** sendfile(2), which Node does not expose, called on libuv's thread pool. The binding is loaded at the first call. */
import { closeSync } from 'node:fs'
import { createRequire } from 'node:module'
import { promisify } from 'node:util'
import type Koffi from 'koffi'
import { asError } from './as-error.ts'

export const hasSendfile: boolean = process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch)

/** Koffi refuses more than 256 pending calls. */
const MAX_PENDING_CALLS = 64

interface Libc {
  readonly dup: (fd: number) => number
  readonly sendfile: (socketFd: number, fileFd: number, position: [number], length: number) => Promise<number>
}

let libc: Libc | Error | undefined
let pendingCalls = 0

/** Set once the binding has failed to load. From then on {@link sendfile} sends nothing. */
export function sendfileLoadError(): Error | undefined {
  return libc instanceof Error ? libc : undefined
}

/**
 * Resolves with the bytes that the non-blocking socket took. 0 stands for a full socket and for any failure of the system call:
 * the caller continues with an ordinary read and write, which wait or report the error. `fileFd` must stay open meanwhile.
 */
export async function sendfile(socketFd: number, fileFd: number, position: number, length: number): Promise<number> {
  if (pendingCalls >= MAX_PENDING_CALLS) return 0
  libc ??= loadLibc()
  if (libc instanceof Error) return 0
  // If the socket closes while the call is queued, its number may go to another client or to a segment file.
  const ownFd = libc.dup(socketFd)
  if (ownFd < 0) return 0
  pendingCalls++
  try {
    return Math.max(0, await libc.sendfile(ownFd, fileFd, [position], length))
  } finally {
    pendingCalls--
    closeSync(ownFd)
  }
}

function loadLibc(): Libc | Error {
  try {
    const library = (createRequire(import.meta.url)('koffi') as typeof Koffi).load(null)
    return {
      dup: library.func('int dup(int)'),
      sendfile: promisify(library.func('long sendfile(int, int, int64_t *, size_t)').async) as Libc['sendfile'],
    }
  } catch (error) {
    return asError(error)
  }
}
