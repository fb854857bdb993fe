/** `ottla topic produce`. What arrives during one request forms the next, so a typed line leaves at once, and a file in large batches. */
import { isUtf8 } from 'node:buffer'
import { fstatSync } from 'node:fs'
import { compressionTypes } from '../../broker/protocol/compression/compression.ts'
import { ErrorCode, KafkaError } from '../../broker/protocol/error-codes.ts'
import { counted } from '../../broker/web/health/problems.ts'
import type { Invocation } from '../client/actions.ts'
import { line, someOf, warn } from '../client/output.ts'
import { requireUnreadInput } from '../client/read-input.ts'
import { findTopic, partitionsOf } from '../client/topics.ts'
import { MAX_INT32, type Arguments } from '../shared/arguments.ts'
import type { Result } from '../shared/command.ts'
import { UsageError } from '../shared/errors.ts'
import { delimiterOf } from './delimiter.ts'
import { Producer, type ProducerRecord, type Progress } from './producer.ts'
import { readLines, unitOf, type Framing } from './read-lines.ts'
import { isRecordJson, parseRecordJson, type InputRecord } from './record-json.ts'

/** Of up to 64 KiB each. */
const MAX_WAITING_CHUNKS = 12
const MAX_NAMED_PARTITIONS = 100
const [TAB, CR, ESCAPE, SPACE] = [0x09, 0x0d, 0x1b, 0x20]

export async function produce({ args, client, name }: Invocation): Promise<Result> {
  requireUnreadInput('records')
  // Node reads a directory as an empty file.
  if (fstatSync(0).isDirectory()) throw new UsageError('standard input is a directory')
  const framing = framingOf(args)
  const parse = recordParser(args, framing)
  const compression = args.choice('compression', compressionTypes) ?? 'none'
  const topic = await findTopic(client, name, 'create')
  partitionsOf(topic, args.integers('partition', 0))
  const producer = await Producer.open(client, topic, compression)
  if (process.stdin.isTTY) warn(`type ${framing === 'lines' ? 'one record a line' : 'the input'}, and end with Ctrl-D`)
  try {
    await sendAll(
      readLines(process.stdin, (bytes, lineNumber) => parse(bytes, lineNumber, topic.partitions.length), framing),
      producer,
    )
  } catch (error) {
    warn(`stopped after ${counted(producer.recordCount, 'acknowledged record')}`)
    if (error instanceof KafkaError && error.code === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER)
      warn('the cluster may have lost some of them, as in a restore from an older copy: check the topic')
    else if (!(error instanceof UsageError)) warn(progressText(producer.progress(), unitOf(framing)))
    throw error
  }
  const { recordCount } = producer
  return { json: { topic: name, recordCount }, text: line(`Produced ${counted(recordCount, 'record')} to ${name}.`) }
}

function progressText({ line: first, isRefused, ahead }: Progress, unit: string): string {
  const later = someOf(
    ahead.map(({ partition, lastLine }) => `those of partition ${partition} up to ${unit} ${lastLine}`),
    MAX_NAMED_PARTITIONS,
  )
  const earlier = first > 1 ? `every ${unit} before ${unit} ${first} is stored; ` : ''
  if (!isRefused) return `${earlier}from ${unit} ${first} on, check the topic before you send again`
  return `${earlier}the broker refused ${unit} ${first}; ${later ? `later ${unit}s are stored too: ${later}` : `no later ${unit} is stored`}`
}

async function sendAll(chunks: AsyncIterable<ProducerRecord[]>, producer: Producer): Promise<void> {
  const waiting: ProducerRecord[][] = []
  let current = Promise.resolve()
  let next = current
  try {
    for await (const records of chunks) {
      if (waiting.push(records) === 1) {
        current = next
        next = current.then(() => producer.send(waiting.splice(0)))
        // Ends the wait for input. The failure is thrown below.
        next.catch(() => process.stdin.destroy())
      }
      if (waiting.length >= MAX_WAITING_CHUNKS) await current
    }
  } finally {
    await next
  }
}

function framingOf(args: Arguments): Framing {
  args.atMostOne('whole', 'delimiter')
  const delimiter = delimiterOf(args)
  if (delimiter?.length === 0) throw args.error('--delimiter is empty; for one record, use --whole')
  return delimiter ?? (args.has('whole') ? 'whole' : 'lines')
}

function recordParser(
  args: Arguments,
  framing: Framing,
): (bytes: Buffer, lineNumber: number, partitionCount: number) => ProducerRecord | undefined {
  args.atMostOne('key', 'key-separator')
  args.atMostOne('partition', 'repartition')
  const isJson = args.choice('input', ['text', 'json']) === 'json'
  const [key, separator] = [args.text('key'), args.text('key-separator')].map((text) =>
    text ? Buffer.from(text) : undefined,
  )
  if (isJson && separator) throw args.error('--key-separator applies only to --input text')
  const headers = args.pairs('header').map(({ name, value }) => ({ key: name, value: Buffer.from(value) }))
  const fixedPartition = args.integer('partition', 0, MAX_INT32)
  const keepsPartition = !args.has('repartition')
  let hasWarned = false
  let mayBeCut = framing === 'lines' && !isJson
  return (bytes, lineNumber, partitionCount) => {
    if (lineNumber === 1 && args.text('input') === undefined && isRecordJson(bytes)) {
      const advice =
        "looks like the output of 'consume -o json': add --input json to copy its records, or --input text to store it as it is"
      if (args.has('json')) throw new UsageError(`--json sets only the output, and the input ${advice}`)
      warn(`the input ${advice}`)
    }
    const record = isJson ? parseRecordJson(bytes) : parseText(bytes, separator)
    if (record === undefined) return undefined
    if (mayBeCut && isPartOfDocument(record, lineNumber)) {
      mayBeCut = false
      warn(
        `line ${lineNumber} looks like binary data or indented JSON, but each line becomes a record, without its line end: see --whole and --delimiter`,
      )
    }
    if (!hasWarned && record.timestamp !== undefined && record.timestamp >= 1e9 && record.timestamp < 1e10) {
      hasWarned = true
      warn('a timestamp looks like seconds, but counts as milliseconds: retention may soon delete a record from 1970')
    }
    const partition = fixedPartition ?? (keepsPartition ? record.partition : undefined)
    if (partition !== undefined && partition >= partitionCount)
      throw new UsageError(`the topic has no partition ${partition}; add --repartition to choose by key`)
    return {
      line: lineNumber,
      partition,
      timestamp: record.timestamp ?? Date.now(),
      key: record.key ?? key ?? null,
      value: record.value,
      headers: record.headers?.concat(headers) ?? headers,
    }
  }
}

function isPartOfDocument({ key, value }: InputRecord, lineNumber: number): boolean {
  return isBinary(key) || isBinary(value) || (lineNumber === 1 && /^[{[]\s*$/.test(String(value)))
}

/** Logs have tabs and colours. */
function isBinary(bytes: Buffer | null): boolean {
  if (bytes === null) return false
  let isAscii = true
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at] ?? 0
    if (byte < SPACE && (byte < TAB || byte > CR) && byte !== ESCAPE) return true
    if (byte > 0x7f) isAscii = false
  }
  return !isAscii && !isUtf8(bytes)
}

function parseText(bytes: Buffer, separator: Buffer | undefined): InputRecord {
  if (separator === undefined) return { key: null, value: bytes }
  const at = bytes.indexOf(separator)
  if (at < 0) throw new UsageError('it has no key separator')
  return { key: bytes.subarray(0, at), value: bytes.subarray(at + separator.length) }
}
