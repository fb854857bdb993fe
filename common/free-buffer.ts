/** Frees a buffer's memory without a garbage collection, unless it lies in a slab that other buffers share. */
export function freeBuffer({ buffer, length }: Buffer): void {
  if (buffer instanceof ArrayBuffer && buffer.byteLength === length) buffer.transfer(0)
}
