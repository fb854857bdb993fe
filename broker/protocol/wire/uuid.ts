/**
 * UUIDs as Kafka prints them: 22 characters of base64url. Most requests and responses name topics by one, and to convert
 * so few bytes here takes a fraction of a call into the runtime.
 */

/** The UUID of all zeros, which stands for "no id". */
export const ZERO_UUID = 'AAAAAAAAAAAAAAAAAAAAAA'
export const UUID_BYTES = 16

const ALPHABET = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_'
/** By character code; -1 for no digit. As in the runtime, the two other digits of plain base64 count too. */
const DIGITS = Int8Array.from({ length: 128 }, (_, code) =>
  ALPHABET.indexOf(String.fromCharCode(code).replace('+', '-').replace('/', '_')),
)

/** The UUIDs that were read last, each at the place of its last byte, with their bytes. */
const cachedTexts = new Array<string>(256).fill(ZERO_UUID)
const cachedBytes = new Uint8Array(256 * UUID_BYTES)

export function readUuid(buffer: Buffer, position: number): string {
  const place = buffer[position + UUID_BYTES - 1] as number
  let difference = 0
  for (let i = 0; i < UUID_BYTES; i++) {
    difference |= (buffer[position + i] as number) ^ (cachedBytes[place * UUID_BYTES + i] as number)
  }
  if (difference !== 0) {
    buffer.copy(cachedBytes, place * UUID_BYTES, position, position + UUID_BYTES)
    cachedTexts[place] = buffer.toString('base64url', position, position + UUID_BYTES)
  }
  return cachedTexts[place] as string
}

/** False if `text` is no UUID. */
export function writeUuid(text: string, buffer: Uint8Array, position: number): boolean {
  if (text.length !== ZERO_UUID.length) return false
  let bits = 0
  let bitCount = 0
  for (let i = 0; i < text.length; i++) {
    const digit = DIGITS[text.charCodeAt(i)] ?? -1
    if (digit < 0) return false
    bits = (bits << 6) | digit
    bitCount += 6
    if (bitCount >= 8) buffer[position++] = bits >> (bitCount -= 8)
  }
  return true
}
