/** CRC-32C (Castagnoli) of a part of a buffer. */
import { crc32c as nativeCrc32c } from '@node-rs/crc32'

/** Below this size, tables take less time than a view and a native call. */
const MIN_NATIVE_BYTES = 256
const REVERSED_POLYNOMIAL = 0x82f63b78

/** Slicing-by-8: entry `256 * n + byte` is the remainder of that byte followed by `n` zero bytes. */
const TABLES = new Int32Array(8 * 256)
const entry = (index: number): number => TABLES[index] as number
for (let i = 0; i < TABLES.length; i++) {
  let remainder = i < 256 ? i : entry(i - 256)
  for (let bit = 0; bit < 8; bit++) remainder = (remainder >>> 1) ^ (remainder & 1 ? REVERSED_POLYNOMIAL : 0)
  TABLES[i] = remainder
}

/** Unsigned, of the bytes from `start` to `end` (exclusive) that the buffer has. `previous` is the CRC of what precedes them. */
export function crc32c(bytes: Uint8Array, start: number, end: number, previous = 0): number {
  const limit = Math.min(end, bytes.length)
  if (limit - start >= MIN_NATIVE_BYTES) {
    return nativeCrc32c(new Uint8Array(bytes.buffer, bytes.byteOffset + start, limit - start), previous)
  }
  let crc = ~previous
  let i = start
  for (; i + 8 <= limit; i += 8) {
    crc =
      entry(1792 + ((crc ^ (bytes[i] as number)) & 0xff)) ^
      entry(1536 + (((crc >>> 8) ^ (bytes[i + 1] as number)) & 0xff)) ^
      entry(1280 + (((crc >>> 16) ^ (bytes[i + 2] as number)) & 0xff)) ^
      entry(1024 + ((crc >>> 24) ^ (bytes[i + 3] as number))) ^
      entry(768 + (bytes[i + 4] as number)) ^
      entry(512 + (bytes[i + 5] as number)) ^
      entry(256 + (bytes[i + 6] as number)) ^
      entry(bytes[i + 7] as number)
  }
  for (; i < limit; i++) crc = (crc >>> 8) ^ entry((crc ^ (bytes[i] as number)) & 0xff)
  return ~crc >>> 0
}
