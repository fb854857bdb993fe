import { loadLibc } from './libc.ts'

/** Direct I/O needs memory, file positions and lengths that are multiples of this. */
export const ALIGNMENT_BYTES = 4096
const WASM_PAGE_BYTES = 65_536
const HUGE_PAGE_BYTES = 2 * 1024 * 1024
const MADV_HUGEPAGE = 14

declare const WebAssembly: { Memory: new (pages: { initial: number; maximum: number }) => { buffer: ArrayBuffer } }

/** Zeroed memory that starts on a page boundary. Node.js has no aligned allocator, but it maps WebAssembly memory by pages. */
export function alignedBuffer(bytes: number): Buffer {
  const pages = Math.ceil(bytes / WASM_PAGE_BYTES)
  return Buffer.from(new WebAssembly.Memory({ initial: pages, maximum: pages }).buffer, 0, bytes)
}

/**
 * As {@link alignedBuffer}, in transparent huge pages if the kernel has them. A direct write from small pages scatters into one
 * descriptor per page, which can halve a virtual disk's bandwidth.
 */
export function contiguousBuffer(bytes: number): Buffer {
  if (bytes < HUGE_PAGE_BYTES) return alignedBuffer(bytes)
  const libc = loadLibc()
  if (libc instanceof Error) return alignedBuffer(bytes)
  const memory = alignedBuffer(bytes + HUGE_PAGE_BYTES)
  const start = HUGE_PAGE_BYTES - Number(libc.addressOf(memory) % BigInt(HUGE_PAGE_BYTES))
  const buffer = memory.subarray(start, start + bytes)
  libc.madvise(buffer, bytes, MADV_HUGEPAGE)
  return buffer
}

export function alignUp(bytes: number): number {
  return Math.ceil(bytes / ALIGNMENT_BYTES) * ALIGNMENT_BYTES
}
