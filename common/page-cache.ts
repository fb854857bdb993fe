/**
 * Tells which bytes of a file can be read without waiting for the disk. The event loop may read those itself, which is much cheaper
 * than a trip to the thread pool. Where the kernel cannot tell, nothing counts as cached.
 */
import { loadLibc } from './libc.ts'

const RWF_NOWAIT = 8
const POSIX_FADV_SEQUENTIAL = 2
/** Where pages are larger, `isCached` counts too few and says no. */
const PAGE_BYTES = 4096

/** A `struct iovec` or a `struct cachestat_range`: a start and a length. */
const range = new BigUint64Array(2)
/** A `struct cachestat`, which starts with the number of cached pages. */
const counts = new BigUint64Array(5)
const probe = Buffer.allocUnsafeSlow(1)

/** Fills `target` and returns true, unless that would take the disk or fails. */
export function readCached(fd: number, target: Uint8Array, position: number): boolean {
  const libc = loadLibc()
  if (libc instanceof Error) return false
  // A small array may lie on the JavaScript heap, where it can move. Asking for its buffer takes it off the heap.
  range[0] = libc.addressOf(new Uint8Array(target.buffer, target.byteOffset, target.length))
  range[1] = BigInt(target.length)
  return libc.preadv2(fd, range, 1, position, RWF_NOWAIT) === target.length
}

/** Needs Linux 6.5. `length` is at least 1. */
export function isCached(fd: number, position: number, length: number): boolean {
  const libc = loadLibc()
  if (libc instanceof Error) return false
  range[0] = BigInt(position)
  range[1] = BigInt(length)
  const pages = Math.ceil((position + length) / PAGE_BYTES) - Math.floor(position / PAGE_BYTES)
  if (libc.cachestat(fd, range, counts) !== 0 || Number(counts[0]) < pages) return false
  // The count includes pages whose readahead is still under way. Those mostly complete in order.
  return readCached(fd, probe, position + length - 1)
}

/** Doubles the file's readahead window, if the kernel takes the advice. */
export function adviseSequential(fd: number): void {
  const libc = loadLibc()
  if (!(libc instanceof Error)) libc.fadvise(fd, 0, 0, POSIX_FADV_SEQUENTIAL)
}
