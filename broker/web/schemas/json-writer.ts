/**
 * Writes a record as JSON text while it is read. No value becomes an object or a double, so every key and number stays
 * as it is. Each value adds to the output, so the limit on the output also limits the time.
 */

const MAX_DEPTH = 200
const MAX_JSON_LENGTH = 4 * 1024 * 1024
/** A few bytes can stand for any number of Avro nulls, or for long field names. */
const MAX_EXPANSION = 256
const MIN_JSON_LENGTH = 64 * 1024
/** Printing a number takes more than linear time. */
const MAX_DECIMAL_DIGITS = 1000
/** Then they are joined, as a short string costs many times its length. */
const MAX_PIECES = 1000

export class JsonWriter {
  readonly #maxLength: number
  #joined = ''
  #pieces: string[] = []
  #length = 0
  #depth = 0
  #needsComma = false

  constructor(payloadBytes: number) {
    this.#maxLength = Math.min(MAX_JSON_LENGTH, MIN_JSON_LENGTH + MAX_EXPANSION * payloadBytes)
  }

  /** `json` is a whole value. */
  value(json: string): void {
    this.#write(this.#needsComma ? `,${json}` : json)
    this.#needsComma = true
  }

  key(name: string): void {
    this.value(`${JSON.stringify(name)}:`)
    this.#needsComma = false
  }

  open(bracket: '{' | '['): void {
    if (++this.#depth > MAX_DEPTH) throw new Error(`it is nested more than ${MAX_DEPTH} levels deep`)
    this.value(bracket)
    this.#needsComma = false
  }

  close(bracket: '}' | ']'): void {
    this.#depth--
    this.#write(bracket)
    this.#needsComma = true
  }

  toString(): string {
    return this.#joined + this.#pieces.join('')
  }

  #write(text: string): void {
    this.#length += text.length
    if (this.#length > this.#maxLength) throw new Error(`its JSON is longer than ${this.#maxLength} characters`)
    if (this.#pieces.push(text) < MAX_PIECES) return
    this.#joined = this.toString()
    this.#pieces = []
  }
}

export function hexJson(bytes: Buffer): string {
  return `"${bytes.toString('hex')}"`
}

export function doubleJson(value: number): string {
  if (Object.is(value, -0)) return '-0'
  return Number.isFinite(value) ? String(value) : `"${value}"`
}

/** With the fewest digits that identify the 32-bit value: 0.1, not 0.10000000149011612. */
export function floatJson(value: number): string {
  for (let digits = 1; digits <= 9 && value !== 0; digits++) {
    const short = Number(value.toPrecision(digits))
    if (Math.fround(short) === value) return doubleJson(short)
  }
  return doubleJson(value)
}

/** `unscaled`: big-endian two's complement. */
export function decimalJson(unscaled: Buffer, scale: number): string {
  if (unscaled.length > MAX_DECIMAL_DIGITS / 2 || Math.abs(scale) > MAX_DECIMAL_DIGITS) return hexJson(unscaled)
  return scaled(BigInt.asIntN(8 * unscaled.length, BigInt(`0x0${unscaled.toString('hex')}`)), scale)
}

/** `value` divided by ten to the power of `scale`. */
export function scaled(value: bigint, scale: number): string {
  if (scale <= 0) return String(value * 10n ** BigInt(-scale))
  const digits = String(value < 0n ? -value : value).padStart(scale + 1, '0')
  return `${value < 0n ? '-' : ''}${digits.slice(0, -scale)}.${digits.slice(-scale)}`
}

/** `2026-01-02T03:04:05.678` for a count of 10^-`digits` seconds since 1970. Undefined beyond the range of a Date. */
export function dateTime(count: bigint, digits: number): string | undefined {
  const unit = 10n ** BigInt(digits)
  const fraction = ((count % unit) + unit) % unit
  const date = new Date(Number((count - fraction) / unit) * 1000)
  if (Number.isNaN(date.getTime())) return undefined
  return `${date.toISOString().slice(0, -5)}.${String(fraction).padStart(digits, '0')}`
}
