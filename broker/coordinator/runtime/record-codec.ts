/** The framing of coordinator records: an int16, the key's type or the value's version, followed by a message. */
import { decodeMessage, encodeMessage } from '../../protocol/codec.ts'
import type { DecodedFields, Fields, Message } from '../../protocol/schema.ts'
import type { Reader } from '../../protocol/wire/reader.ts'
import { Writer } from '../../protocol/wire/writer.ts'

export function encodePrefixed(prefix: number, schema: Message, version: number, value: object): Buffer {
  const writer = new Writer()
  writer.int16(prefix)
  encodeMessage(schema, version, writer, value)
  return Buffer.concat(writer.finish())
}

/** Throws RangeError for an unknown version: skipping the value would silently lose state. */
export function decodeVersioned<F extends Fields>(schema: Message<F>, reader: Reader): DecodedFields<F> {
  const version = reader.int16()
  const { first, last } = schema.versions
  if (version < first || version > last) throw new RangeError(`${schema.name} of unknown version ${version}`)
  return decodeMessage(schema, version, reader)
}
