/** The Linux system calls that Node does not expose. The native module Koffi, which makes them, loads at the first use. */
import { createRequire } from 'node:module'
import { promisify } from 'node:util'
import type Koffi from 'koffi'
import { asError } from './as-error.ts'

export const hasLibc: boolean = process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch)

/** Each call returns what its C function does. A struct of 64-bit fields is passed as an array. */
export interface Libc {
  readonly addressOf: (memory: Uint8Array) => bigint
  readonly cachestat: (fd: number, range: BigUint64Array, counts: BigUint64Array) => number
  readonly dup: (fd: number) => number
  readonly fadvise: (fd: number, position: number, length: number, advice: number) => number
  readonly madvise: (memory: Uint8Array, length: number, advice: number) => number
  readonly preadv2: (fd: number, vector: BigUint64Array, count: number, position: number, flags: number) => number
  readonly sendfile: (socketFd: number, fileFd: number, position: [number], length: number) => number
  /** Runs on libuv's thread pool. */
  readonly sendfileAsync: (socketFd: number, fileFd: number, position: [number], length: number) => Promise<number>
}

/** The same on x64 and arm64. The C library has no wrapper for it. */
const SYS_CACHESTAT = 451

let libc: Libc | Error | undefined

/** An error means that the caller has to do without. */
export function loadLibc(): Libc | Error {
  if (libc !== undefined) return libc
  try {
    libc = hasLibc ? bind() : new Error(`no system call bindings for ${process.platform} on ${process.arch}`)
  } catch (error) {
    libc = asError(error)
  }
  return libc
}

function bind(): Libc {
  const koffi = createRequire(import.meta.url)('koffi') as typeof Koffi
  const library = koffi.load(null)
  const syscall = library.func('long syscall(long, long, void *, void *, long)')
  const sendfile = library.func('long sendfile(int, int, int64_t *, size_t)')
  return {
    addressOf: koffi.address,
    cachestat: (fd, range, counts) => syscall(SYS_CACHESTAT, fd, range, counts, 0) as number,
    dup: library.func('int dup(int)'),
    fadvise: library.func('int posix_fadvise(int, int64_t, int64_t, int)'),
    madvise: library.func('int madvise(void *, size_t, int)'),
    preadv2: library.func('long preadv2(int, void *, int, int64_t, int)'),
    sendfile,
    sendfileAsync: promisify(sendfile.async) as Libc['sendfileAsync'],
  }
}
