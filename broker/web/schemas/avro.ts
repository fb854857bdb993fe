/**
 * Avro's binary encoding as JSON text. Libraries generate code from the schema and build objects for whatever counts a
 * record claims; this only walks the bytes. Defaults and aliases play no part, as the writer's own schema is used.
 */
import { dateTime, decimalJson, doubleJson, floatJson, hexJson, JsonWriter } from './json-writer.ts'
import type { Decode, Schema } from './schema.ts'

interface AvroType {
  /** Of a record, enum or fixed. */
  readonly fullName?: string
  readonly write: (input: AvroInput, out: JsonWriter) => void
}

type Definition = Readonly<Record<string, unknown>>

export function avroDecoder({ text, references }: Schema): Decode {
  const types = new AvroTypes()
  for (const reference of references) types.compile(parseSchema(reference.text), '')
  const definition = parseSchema(text)
  // Serializers write these without a length.
  if (definition === 'bytes' || (isDefinition(definition) && definition['type'] === 'bytes'))
    return isDefinition(definition) ? bytesFormat(definition) : hexJson
  const type = types.compile(definition, '')
  return (payload) => {
    const input = new AvroInput(payload)
    const out = new JsonWriter(payload.length)
    type.write(input, out)
    if (input.leftBytes > 0) throw new Error(`${input.leftBytes} bytes follow its end`)
    return out.toString()
  }
}

/** Java's parser allows comments, and a registry may return the text as it was registered. */
function parseSchema(text: string): unknown {
  return JSON.parse(text.replace(/("[^"\\]*(?:\\.[^"\\]*)*")|\/\/.*|\/\*[^]*?\*\/|^\ufeff/g, '$1'))
}

class AvroTypes {
  readonly #named = new Map<string, AvroType>()

  compile(definition: unknown, namespace: string): AvroType {
    if (Array.isArray(definition)) return union(definition.map((branch) => this.compile(branch, namespace)))
    if (typeof definition === 'string') return this.compile({ type: definition }, namespace)
    if (!isDefinition(definition)) throw new Error('a type is missing')
    const { type } = definition
    if (typeof type !== 'string') return this.compile(type, namespace)
    switch (type) {
      case 'null':
        return scalar(() => 'null')
      case 'boolean':
        return scalar((input) => choose(['false', 'true'], input.take(1).readUInt8(), 'boolean'))
      case 'int':
      case 'long': {
        const format = INTEGER_FORMATS.get(`${type} ${String(definition['logicalType'])}`)
        return scalar((input) => {
          const value = input.long()
          const readable = format?.(value)
          return readable === undefined ? String(value) : `"${readable}"`
        })
      }
      case 'float':
        return scalar((input) => floatJson(input.take(4).readFloatLE()))
      case 'double':
        return scalar((input) => doubleJson(input.take(8).readDoubleLE()))
      case 'string':
        return scalar((input) => JSON.stringify(input.bytes().toString()))
      case 'bytes': {
        const format = bytesFormat(definition)
        return scalar((input) => format(input.bytes()))
      }
      case 'array':
        return collection(this.compile(definition['items'], namespace), false)
      case 'map':
        return collection(this.compile(definition['values'], namespace), true)
      case 'record':
      case 'error':
      case 'enum':
      case 'fixed':
        return this.#define(definition, namespace)
      default: {
        const named = this.#named.get(qualify(type, namespace)) ?? this.#named.get(type)
        if (named === undefined) throw new Error(`the type '${type}' is not defined`)
        return named
      }
    }
  }

  #define(definition: Definition, enclosing: string): AvroType {
    const { type, name, namespace, size } = definition
    if (typeof name !== 'string') throw new Error('a named type has no name')
    const fullName = qualify(name, typeof namespace === 'string' ? namespace : enclosing)
    const define = ({ write }: AvroType): AvroType => {
      this.#named.set(fullName, { fullName, write })
      return { fullName, write }
    }
    if (type === 'enum') {
      const symbols = listOf(definition, 'symbols').map((symbol) => JSON.stringify(symbol))
      return define(scalar((input) => choose(symbols, input.count(), 'enum symbol')))
    }
    if (type === 'fixed') {
      const format = bytesFormat(definition)
      if (!Number.isInteger(Number(size))) throw new Error(`'${fullName}' has no size`)
      return define(scalar((input) => format(input.take(Number(size)))))
    }
    const fields: (readonly [name: string, type: AvroType])[] = []
    // Before its fields, which may refer to it.
    const record = define({ write: (input, out) => writeRecord(fields, input, out) })
    const inner = fullName.slice(0, Math.max(0, fullName.lastIndexOf('.')))
    for (const field of listOf(definition, 'fields')) {
      if (!isDefinition(field) || typeof field['name'] !== 'string')
        throw new Error(`a field of '${fullName}' has no name`)
      fields.push([field['name'], this.compile(field['type'], inner)])
    }
    return record
  }
}

function scalar(read: (input: AvroInput) => string): AvroType {
  return { write: (input, out) => out.value(read(input)) }
}

function writeRecord(fields: readonly (readonly [string, AvroType])[], input: AvroInput, out: JsonWriter): void {
  out.open('{')
  for (const [name, type] of fields) {
    out.key(name)
    type.write(input, out)
  }
  out.close('}')
}

/** The branch is named only where the value may not tell it: among several named types. */
function union(branches: readonly AvroType[]): AvroType {
  const isAmbiguous = branches.filter(({ fullName }) => fullName !== undefined).length > 1
  return {
    write: (input, out) => {
      const branch = choose(branches, input.count(), 'union branch')
      if (isAmbiguous && branch.fullName !== undefined) writeRecord([[branch.fullName, branch]], input, out)
      else branch.write(input, out)
    },
  }
}

function collection(item: AvroType, isMap: boolean): AvroType {
  return {
    write: (input, out) => {
      out.open(isMap ? '{' : '[')
      for (let count = input.count(); count !== 0; count = input.count()) {
        // The block's size in bytes follows a negative count.
        if (count < 0) input.long()
        for (let i = 0; i < Math.abs(count); i++) {
          if (isMap) out.key(input.bytes().toString())
          item.write(input, out)
        }
      }
      out.close(isMap ? '}' : ']')
    },
  }
}

const SECONDS_PER_DAY = 86_400n

function timeOfDay(count: bigint, digits: number): string | undefined {
  return count >= 0n && count < SECONDS_PER_DAY * 10n ** BigInt(digits) ? dateTime(count, digits)?.slice(11) : undefined
}

/** By type and logical type. A value that is out of range stays a number. */
const INTEGER_FORMATS = new Map<string, (value: bigint) => string | undefined>([
  ['int date', (days) => dateTime(days * SECONDS_PER_DAY, 0)?.split('T')[0]],
  ['int time-millis', (count) => timeOfDay(count, 3)],
  ['long time-micros', (count) => timeOfDay(count, 6)],
  ...Object.entries({ millis: 3, micros: 6, nanos: 9 }).flatMap(([unit, digits]) => [
    [`long timestamp-${unit}`, (count: bigint) => dateTime(count, digits)?.concat('Z')] as const,
    [`long local-timestamp-${unit}`, (count: bigint) => dateTime(count, digits)] as const,
  ]),
])

/** For bytes and fixed. As the specification asks, an invalid logical type is ignored. */
function bytesFormat({ logicalType, scale = 0, size }: Definition): (bytes: Buffer) => string {
  if (logicalType === 'decimal' && Number.isInteger(scale)) return (bytes) => decimalJson(bytes, Number(scale))
  if (logicalType === 'uuid' && size === 16)
    return (bytes) => hexJson(bytes).replace(/^(.{9})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
  if (logicalType === 'duration' && size === 12)
    return (bytes) =>
      JSON.stringify({ months: bytes.readUInt32LE(0), days: bytes.readUInt32LE(4), millis: bytes.readUInt32LE(8) })
  return hexJson
}

function choose<Option>(options: readonly Option[], index: number, what: string): Option {
  const option = options[index]
  if (option === undefined) throw new Error(`there is no ${what} ${index}`)
  return option
}

function qualify(name: string, namespace: string): string {
  return name.includes('.') || namespace === '' ? name.replace(/^\./, '') : `${namespace}.${name}`
}

function isDefinition(value: unknown): value is Definition {
  return typeof value === 'object' && value !== null
}

function listOf(definition: Definition, key: string): readonly unknown[] {
  const list = definition[key]
  if (!Array.isArray(list)) throw new Error(`'${String(definition['name'])}' has no ${key}`)
  return list
}

class AvroInput {
  readonly #bytes: Buffer
  #position = 0

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  get leftBytes(): number {
    return this.#bytes.length - this.#position
  }

  take(length: number): Buffer {
    if (length < 0) throw new Error('a length is negative')
    if (length > this.leftBytes) throw new Error('it ends too early')
    return this.#bytes.subarray(this.#position, (this.#position += length))
  }

  bytes(): Buffer {
    return this.take(this.count())
  }

  count(): number {
    return Number(this.long())
  }

  long(): bigint {
    let zigzag = 0n
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = this.#bytes[this.#position++]
      if (byte === undefined) throw new Error('it ends too early')
      zigzag |= BigInt(byte & 0x7f) << shift
      if (byte < 0x80 && zigzag >> 64n === 0n) return (zigzag >> 1n) ^ -(zigzag & 1n)
      if (byte < 0x80) break
    }
    throw new Error('an integer has more than 64 bits')
  }
}
