/**
 * Protobuf's binary encoding as JSON text. protobufjs parses the schema and reads single values; its own decoders are not
 * used, as they are code generated from the schema's names.
 *
 * Fields have the names of the .proto file, and those that are not in the record are left out. A field that the schema
 * does not describe is shown by its wire type.
 */
import protobuf, { type Field, type Reader, type Type } from 'protobufjs'
import { dateTime, decimalJson, doubleJson, floatJson, hexJson, JsonWriter, scaled } from './json-writer.ts'

const VARINT = 0
const I64 = 1
const LEN = 2
const GROUP = 3
const I32 = 5

type Range = readonly [start: number, end: number]
/** By field number, the position of each of the field's tags. */
type Tags = ReadonlyMap<number, readonly number[]>
type Scalar = readonly [wireType: number, read: (reader: Reader) => string]

const toBuffer = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
const signed = ({ low, high }: protobuf.Long): bigint => (BigInt(high | 0) << 32n) | BigInt(low >>> 0)
const unsigned = (value: protobuf.Long): bigint => BigInt.asUintN(64, signed(value))

const SCALARS = new Map<string, Scalar>([
  ['double', [I64, (reader) => doubleJson(reader.double())]],
  ['float', [I32, (reader) => floatJson(reader.float())]],
  ['int32', [VARINT, (reader) => String(reader.int32())]],
  ['uint32', [VARINT, (reader) => String(reader.uint32())]],
  ['sint32', [VARINT, (reader) => String(reader.sint32())]],
  ['fixed32', [I32, (reader) => String(reader.fixed32())]],
  ['sfixed32', [I32, (reader) => String(reader.sfixed32())]],
  ['int64', [VARINT, (reader) => String(signed(reader.int64()))]],
  ['uint64', [VARINT, (reader) => String(unsigned(reader.uint64()))]],
  ['sint64', [VARINT, (reader) => String(signed(reader.sint64()))]],
  ['fixed64', [I64, (reader) => String(unsigned(reader.fixed64()))]],
  ['sfixed64', [I64, (reader) => String(signed(reader.sfixed64()))]],
  ['bool', [VARINT, (reader) => String(reader.bool())]],
  ['string', [LEN, (reader) => JSON.stringify(toBuffer(reader.bytes()).toString())]],
  ['bytes', [LEN, (reader) => hexJson(toBuffer(reader.bytes()))]],
])
/** By wire type. */
const UNKNOWN_AS = ['uint64', 'fixed64', 'bytes', undefined, undefined, 'fixed32']
/** An absent scalar reads as these bytes. */
const ZEROS = Buffer.alloc(8)
/** Well-known types that are shown as their field 1. */
const WRAPPER = /^\.google\.protobuf\.(?:(?:Double|Float|U?Int(?:32|64)|Bool|String|Bytes|List)Value|Struct)$/

export function messageJson(type: Type, bytes: Buffer): string {
  const out = new JsonWriter(bytes.length)
  new MessageWriter(bytes, out).message(type, [[0, bytes.length]])
  return out.toString()
}

class MessageWriter {
  readonly #payload: Buffer
  readonly #out: JsonWriter

  constructor(payload: Buffer, out: JsonWriter) {
    this.#payload = payload
    this.#out = out
  }

  /** Several ranges merge, as the occurrences of a singular message do. Without a type, all fields are unknown. */
  message(type: Type | undefined, ranges: readonly Range[]): void {
    const tags = this.#scan(type, ranges)
    if (type !== undefined && this.#wellKnown(type, tags)) return
    this.#out.open('{')
    for (const [number, positions] of tags) {
      const field = type?.fieldsById[number]
      this.#out.key(field?.name ?? String(number))
      this.#field(field, positions)
    }
    this.#out.close('}')
  }

  #scan(type: Type | undefined, ranges: readonly Range[]): Tags {
    const tags = new Map<number, number[]>()
    for (const [start, end] of ranges) {
      const reader = this.#readerAt(start)
      reader.len = end
      while (reader.pos < end) {
        const position = reader.pos
        const tag = reader.uint32()
        const number = tag >>> 3
        reader.skipType(tag & 7, 0, number)
        const positions = tags.get(number)
        if (positions !== undefined) positions.push(position)
        else {
          // The last member of a oneof wins.
          for (const member of type?.fieldsById[number]?.partOf?.fieldsArray ?? []) tags.delete(member.id)
          tags.set(number, [position])
        }
      }
    }
    return tags
  }

  #field(field: Field | undefined, positions: readonly number[]): void {
    const out = this.#out
    const type = field && typeOf(field)
    const entry = field && entryOf(field, type)
    if (entry !== undefined) {
      out.open('{')
      for (const position of positions) {
        const tags = this.#scan(undefined, [this.#contents(position)])
        const key = this.#scalar(entry.key, tags.get(1)?.at(-1))
        out.key(key.startsWith('"') ? (JSON.parse(key) as string) : key)
        this.#single(entry.value, tags.get(2) ?? [])
      }
      out.close('}')
    } else if (field?.repeated ?? positions.length > 1) {
      out.open('[')
      for (const position of positions) this.#elements(type, position)
      out.close(']')
    } else this.#single(type, positions)
  }

  /** One element, or all that are packed. */
  #elements(type: Type | Scalar | undefined, position: number): void {
    const reader = this.#readerAt(position)
    const isDelimited = (reader.uint32() & 7) === LEN
    if (type === undefined || type instanceof protobuf.Type || type[0] === LEN || !isDelimited) {
      this.#single(type, [position])
      return
    }
    ;[reader.pos, reader.len] = this.#contents(position)
    while (reader.pos < reader.len) this.#out.value(type[1](reader))
  }

  #single(type: Type | Scalar | undefined, positions: readonly number[]): void {
    const last = positions.at(-1)
    const wireType = last === undefined ? VARINT : this.#readerAt(last).uint32() & 7
    const shownAs = type ?? SCALARS.get(UNKNOWN_AS[wireType] ?? '')
    if (shownAs === undefined || shownAs instanceof protobuf.Type) {
      const ranges = positions.map((position) => this.#contents(position))
      this.message(shownAs, ranges)
    } else this.#out.value(this.#scalar(shownAs, last))
  }

  #scalar(type: Type | Scalar | undefined, position: number | undefined): string {
    if (type === undefined || type instanceof protobuf.Type) throw new Error('a map key is not a scalar')
    return type[1](this.#valueAt(position, type[0]))
  }

  /** False if the type has no form of its own. */
  #wellKnown(type: Type, tags: Tags): boolean {
    const out = this.#out
    const last = (number: number, wireType: number): Reader => this.#valueAt(tags.get(number)?.at(-1), wireType)
    const nanoseconds = (): bigint => signed(last(1, VARINT).int64()) * 10n ** 9n + BigInt(last(2, VARINT).int32())
    const trimmed = (number: string): string => number.replace(/(?:\.000000000|000000|000)$/, '')
    switch (type.fullName) {
      case '.google.protobuf.Timestamp': {
        const time = dateTime(nanoseconds(), 9)
        if (time !== undefined) out.value(`"${trimmed(time)}Z"`)
        return time !== undefined
      }
      case '.google.protobuf.Duration':
        out.value(`"${trimmed(scaled(nanoseconds(), 9))}s"`)
        return true
      case '.confluent.type.Decimal':
        out.value(decimalJson(toBuffer(last(1, LEN).bytes()), last(3, VARINT).int32()))
        return true
      case '.google.protobuf.Any':
        return this.#any(type, toBuffer(last(1, LEN).bytes()).toString(), tags.get(2)?.at(-1))
      case '.google.protobuf.Value': {
        const [number, positions] = [...tags].at(-1) ?? [1, []]
        if (number === 1) out.value('null')
        else this.#field(type.fieldsById[number], positions)
        return true
      }
      default:
        if (!WRAPPER.test(type.fullName)) return false
        this.#field(type.fieldsById[1], tags.get(1) ?? [])
        return true
    }
  }

  /** Only a type of the schema or its imports is decoded: the URL is a name. */
  #any({ root }: Type, url: string, position: number | undefined): boolean {
    // Not `lookup`, which would cache every name that a record holds.
    let type: protobuf.ReflectionObject | null = root
    for (const name of url.slice(url.lastIndexOf('/') + 1).split('.'))
      type = type instanceof protobuf.Namespace ? type.get(name) : null
    if (!(type instanceof protobuf.Type)) return false
    this.#out.open('{')
    this.#out.key('@type')
    this.#out.value(JSON.stringify(url))
    this.#out.key('value')
    this.#single(type, position === undefined ? [] : [position])
    this.#out.close('}')
    return true
  }

  /** Of the message, group or packed list whose tag is at `position`. */
  #contents(position: number): Range {
    const reader = this.#readerAt(position)
    const tag = reader.uint32()
    if ((tag & 7) !== GROUP) {
      const value = this.#valueAt(position, LEN)
      const length = value.uint32()
      return [value.pos, value.pos + length]
    }
    const start = reader.pos
    reader.skipType(GROUP, 0, tag >>> 3)
    // The end tag is as long as the start tag.
    return [start, reader.pos - (start - position)]
  }

  #valueAt(position: number | undefined, wireType: number): Reader {
    if (position === undefined) return protobuf.Reader.create(ZEROS)
    const reader = this.#readerAt(position)
    const tag = reader.uint32()
    if ((tag & 7) !== wireType) throw new Error(`field ${tag >>> 3} has wire type ${tag & 7} instead of ${wireType}`)
    return reader
  }

  #readerAt(position: number): Reader {
    const reader = new protobuf.Reader(this.#payload)
    reader.pos = position
    return reader
  }
}

const fieldTypes = new WeakMap<Field, Type | Scalar | undefined>()

/** Undefined if the schema lacks the import that defines it. */
function typeOf(field: Field): Type | Scalar | undefined {
  if (!fieldTypes.has(field)) fieldTypes.set(field, SCALARS.get(field.type) ?? namedTypeOf(field))
  return fieldTypes.get(field)
}

function namedTypeOf(field: Field): Type | Scalar | undefined {
  const type = (field.declaringField ?? field).parent?.lookup(field.type, [protobuf.Type, protobuf.Enum])
  if (type instanceof protobuf.Type) return type
  if (!(type instanceof protobuf.Enum)) return undefined
  const read = (reader: Reader): string => {
    const number = reader.int32()
    return JSON.stringify(type.valuesById[number] ?? number)
  }
  return [VARINT, read]
}

/** The types of a map's entries. Text that was printed from a descriptor spells out the entry's message. */
function entryOf(field: Field, type: Type | Scalar | undefined): Record<'key' | 'value', typeof type> | undefined {
  if (field instanceof protobuf.MapField) return { key: SCALARS.get(field.keyType), value: type }
  if (!(type instanceof protobuf.Type) || type.getOption('map_entry') !== true) return undefined
  const { 1: key, 2: value } = type.fieldsById
  return key && value && { key: typeOf(key), value: typeOf(value) }
}
