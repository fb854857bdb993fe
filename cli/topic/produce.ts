/** `ottla topic produce`. What arrives during one request forms the next, so a typed line leaves at once, and a file in large batches. */
import { fstatSync } from 'node:fs'
import { compressionTypes } from '../../broker/protocol/compression/compression.ts'
import { ErrorCode, KafkaError } from '../../broker/protocol/error-codes.ts'
import { counted } from '../../broker/web/health/problems.ts'
import type { Invocation } from '../client/actions.ts'
import type { Result } from '../shared/command.ts'
import { MAX_INT32, type Arguments } from '../shared/arguments.ts'
import { line, warn } from '../client/output.ts'
import { requireUnreadInput } from '../client/read-input.ts'
import { findTopic, partitionsOf } from '../client/topics.ts'
import { UsageError } from '../shared/errors.ts'
import { Producer, type ProducerRecord } from './producer.ts'
import { readLines } from './read-lines.ts'
import { parseRecordJson, type InputRecord } from './record-json.ts'

/** Of up to 64 KiB each. */
const MAX_WAITING_CHUNKS = 12

export async function produce({ args, client, name }: Invocation): Promise<Result> {
  requireUnreadInput('records')
  // Node reads a directory as an empty file.
  if (fstatSync(0).isDirectory()) throw new UsageError('standard input is a directory')
  const parse = recordParser(args)
  const compression = args.choice('compression', compressionTypes) ?? 'none'
  const topic = await findTopic(client, name, 'create')
  partitionsOf(topic, args.integers('partition', 0))
  const producer = await Producer.open(client, topic, compression)
  if (process.stdin.isTTY) warn('type one record a line, and end with Ctrl-D')
  try {
    await sendAll(
      readLines(process.stdin, (bytes) => parse(bytes, topic.partitions.length)),
      producer,
    )
  } catch (error) {
    warn(`stopped after ${counted(producer.recordCount, 'acknowledged record')}`)
    if (error instanceof KafkaError && error.code === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER)
      warn('the cluster may have lost some of them, as in a restore from an older copy: check the topic')
    throw error
  }
  const { recordCount } = producer
  return { json: { topic: name, recordCount }, text: line(`Produced ${counted(recordCount, 'record')} to ${name}.`) }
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

function recordParser(args: Arguments): (bytes: Buffer, partitionCount: number) => ProducerRecord | undefined {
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
  return (bytes, partitionCount) => {
    const record = isJson ? parseRecordJson(bytes) : parseText(bytes, separator)
    if (record === undefined) return undefined
    if (!hasWarned && record.timestamp !== undefined && record.timestamp >= 1e9 && record.timestamp < 1e10) {
      hasWarned = true
      warn('a timestamp looks like seconds, but counts as milliseconds: retention may soon delete a record from 1970')
    }
    const partition = fixedPartition ?? (keepsPartition ? record.partition : undefined)
    if (partition !== undefined && partition >= partitionCount)
      throw new UsageError(`the topic has no partition ${partition}; add --repartition to choose by key`)
    return {
      partition,
      timestamp: record.timestamp ?? Date.now(),
      key: record.key ?? key ?? null,
      value: record.value,
      headers: record.headers?.concat(headers) ?? headers,
    }
  }
}

function parseText(bytes: Buffer, separator: Buffer | undefined): InputRecord {
  if (separator === undefined) return { key: null, value: bytes }
  const at = bytes.indexOf(separator)
  if (at < 0) throw new UsageError('it has no key separator')
  return { key: bytes.subarray(0, at), value: bytes.subarray(at + separator.length) }
}
