/** Direct I/O needs memory, file positions and lengths that are multiples of this. */
export const ALIGNMENT_BYTES = 4096
const WASM_PAGE_BYTES = 65_536

declare const WebAssembly: { Memory: new (pages: { initial: number; maximum: number }) => { buffer: ArrayBuffer } }

/** Zeroed memory that starts on a page boundary. Node.js has no aligned allocator, but it maps WebAssembly memory by pages. */
export function alignedBuffer(bytes: number): Buffer {
  const pages = Math.ceil(bytes / WASM_PAGE_BYTES)
  return Buffer.from(new WebAssembly.Memory({ initial: pages, maximum: pages }).buffer, 0, bytes)
}

export function alignUp(bytes: number): number {
  return Math.ceil(bytes / ALIGNMENT_BYTES) * ALIGNMENT_BYTES
}
