/** A record as one line of JSON: what `consume` prints and `produce` reads. No error quotes a record. Pure. */
import { isUtf8 } from 'node:buffer'
import type { DecodedRecord, RecordHeader } from '../../broker/protocol/records/record.ts'
import type { Decoded } from '../../broker/web/schemas/wire-format.ts'
import { printable } from '../client/output.ts'
import type { TopicPartition } from '../client/topics.ts'
import { UsageError } from '../shared/errors.ts'

export interface InputRecord {
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers?: readonly RecordHeader[]
  readonly partition?: number | undefined
  readonly timestamp?: number | undefined
}

export type Role = 'key' | 'value'
export type OutputRecord = DecodedRecord & { decoded?: Partial<Record<Role, Decoded>> }
type Fields = Readonly<Record<string, unknown>>

const HEADER_FIELDS = ['key', 'value', 'valueEncoding']
const RECORD_FIELDS = [
  ...HEADER_FIELDS,
  'keyEncoding',
  'headers',
  'partition',
  'timestamp',
  'topic',
  'offset',
  'decoded',
]

export function recordJson({ topic, partition }: TopicPartition, record: OutputRecord): string {
  const headers = record.headers.map(({ key, value }) => `{"key":${JSON.stringify(key)},${bytesJson('value', value)}}`)
  const place = `"topic":${JSON.stringify(topic)},"partition":${partition},"offset":${record.offset},"timestamp":${record.timestamp}`
  const decoded = record.decoded ? `,"decoded":{${Object.entries(record.decoded).map(decodedJson).join()}}` : ''
  return printable(
    `{${place},${bytesJson('key', record.key)},${bytesJson('value', record.value)},"headers":[${headers.join()}]${decoded}}`,
  )
}

/** Whether the line begins as those of {@link recordJson} do. */
export function isRecordJson(line: Buffer): boolean {
  return /^\{"topic":"[^"]+","partition":\d+,"offset":\d+,"timestamp":-?\d+,"key":/.test(line.toString('utf8', 0, 512))
}

function bytesJson(role: Role, bytes: Buffer | null): string {
  if (bytes === null || (isUtf8(bytes) && !bytes.includes(0)))
    return `"${role}":${JSON.stringify(bytes?.toString() ?? null)}`
  return `"${role}":"${bytes.toString('base64')}","${role}Encoding":"base64"`
}

/** The data is not parsed, which would round its 64-bit numbers. */
function decodedJson([role, decoded]: [string, Decoded]): string {
  const outcome = 'error' in decoded ? `"error":${JSON.stringify(decoded.error)}` : `"data":${decoded.json}`
  return `"${role}":{"schemaId":${decoded.schemaId},${outcome}}`
}

/** Undefined for a blank line. Errors: {@link UsageError}. */
export function parseRecordJson(line: Buffer): InputRecord | undefined {
  if (!isUtf8(line)) throw new UsageError('it is not UTF-8')
  const text = line.toString().trim()
  if (text === '') return undefined
  let parsed: unknown
  try {
    parsed = JSON.parse(text)
  } catch {
    throw new UsageError('it is not JSON; write one object a line, as jq -c does')
  }
  const fields = fieldsOf(parsed, 'a record', RECORD_FIELDS)
  const headers = fields['headers'] ?? []
  if (!Array.isArray(headers)) throw new UsageError('headers must be an array of {"key", "value"}')
  return {
    key: bytesOf(fields, 'key'),
    value: bytesOf(fields, 'value'),
    headers: headers.map((each) => {
      const header = fieldsOf(each, 'a header', HEADER_FIELDS)
      const key = bytesOf(header, 'key')?.toString()
      if (key === undefined) throw new UsageError('a header needs a key')
      return { key, value: bytesOf(header, 'value') }
    }),
    partition: integerOf(fields, 'partition', 0),
    timestamp: integerOf(fields, 'timestamp', -1),
  }
}

/** A forgotten or misspelt value must not become a tombstone. */
function fieldsOf(value: unknown, what: string, allowed: readonly string[]): Fields {
  if (typeof value !== 'object' || value === null || !('value' in value))
    throw new UsageError(`${what} must be an object with the field "value"`)
  if (Object.keys(value).some((name) => !allowed.includes(name)))
    throw new UsageError(`${what} may have only the fields ${allowed.join(', ')}`)
  return value
}

function bytesOf(fields: Fields, role: Role): Buffer | null {
  const [text = null, encoding = null] = [fields[role], fields[`${role}Encoding`]]
  if (text === null) return null
  if (typeof text !== 'string' || !text.isWellFormed()) throw new UsageError(`${role} must be a Unicode string or null`)
  if (encoding === null) return Buffer.from(text)
  if (encoding !== 'base64') throw new UsageError(`${role}Encoding must be "base64", or absent`)
  const bytes = Buffer.from(text, 'base64')
  if (bytes.toString('base64') !== text) throw new UsageError(`${role} is not padded base64`)
  return bytes
}

function integerOf(fields: Fields, name: string, min: number): number | undefined {
  const value = fields[name] ?? undefined
  if (value === undefined || (typeof value === 'number' && Number.isInteger(value) && value >= min && value <= 2 ** 52))
    return value
  throw new UsageError(`${name} must be a whole number from ${min} to 2^52`)
}
