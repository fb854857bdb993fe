/** Writes and reads the topics of the suite. */
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import { send } from '../bench/generator/producer.ts'
import { createTopic, endOffsets, openTopic, withConnection } from '../bench/generator/topic.ts'
import type { Address } from '../bench/wire-client.ts'
import type { KafkaTools } from '../kafka/tools.ts'
import type { ShareGroup } from '../lib/share-group.ts'

export interface LoggedRecord {
  /** `PARTITION:OFFSET`. */
  readonly id: string
  readonly headers: Readonly<Record<string, string>>
  readonly value: string
}

/** Members that were killed lose their partitions soon, and new members get theirs soon. */
export const PROMPT_MEMBERSHIP = {
  'group.share.min.heartbeat.interval.ms': '500',
  'group.share.heartbeat.interval.ms': '500',
  'group.share.min.session.timeout.ms': '10000',
  'group.share.session.timeout.ms': '10000',
}

/** One batch for partition 0 of a single broker. Each value is also its record's key. */
export function append(broker: Address, topic: string, values: readonly string[]): Promise<void> {
  const records = encodeBatch({ records: values.map((value) => ({ timestamp: Date.now(), key: value, value })) })
  return withConnection(broker, (connection) => send(connection, topic, [{ index: 0, records }]))
}

/** Creates the group's dead-letter topic, and returns its name. */
export async function enableDeadLetters(bootstrap: Address, group: ShareGroup, replicas: number): Promise<string> {
  const name = `dlq.${group.groupId}`
  await createTopic(bootstrap, name, 1, replicas, { 'errors.deadletterqueue.group.enable': 'true' })
  await group.configure({
    'errors.deadletterqueue.topic.name': name,
    'errors.deadletterqueue.copy.record.enable': 'true',
  })
  return name
}

/** All records of a topic without gaps, by Kafka's console consumer. */
export async function readTopic(tools: KafkaTools, bootstrap: Address, name: string): Promise<LoggedRecord[]> {
  const count = [...(await endOffsets(await openTopic(bootstrap, name))).values()].reduce((sum, end) => sum + end)
  if (count === 0) return []
  const properties = ['print.partition=true', 'print.offset=true', 'print.headers=true', 'headers.separator=|']
  const { stdout } = await tools.runOk('kafka-console-consumer', [
    ...['--bootstrap-server', `${bootstrap.host}:${bootstrap.port}`, '--topic', name, '--from-beginning'],
    ...['--max-messages', String(count), ...properties.flatMap((property) => ['--formatter-property', property])],
  ])
  const lines = stdout.matchAll(/^Partition:(\d+)\tOffset:(\d+)\t(.*)\t(.*)$/gm)
  const records = Array.from(lines, ([, partition = '', offset = '', headers = '', value = '']) => ({
    id: `${partition}:${offset}`,
    headers: Object.fromEntries(
      Array.from(headers.matchAll(/([^|:]+):([^|]*)/g), ([, key = '', text = '']) => [key, text]),
    ),
    value,
  }))
  if (records.length !== count)
    throw new Error(`expected ${count} records of ${name}, found:\n${stdout.slice(0, 1000)}`)
  return records
}

/** The values of dead letters, by the `PARTITION:OFFSET` of their source. */
export function bySource(letters: readonly LoggedRecord[]): Map<string, string> {
  const sourceOf = ({ headers }: LoggedRecord): string =>
    [headers['__dlq.errors.partition'], headers['__dlq.errors.offset']].join(':')
  return new Map(letters.map((letter) => [sourceOf(letter), letter.value]))
}
