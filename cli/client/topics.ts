/** Looks up topics: their partitions, leaders and offsets. */
import { ErrorCode, KafkaError } from '../../broker/protocol/error-codes.ts'
import { EARLIEST, LATEST, listOffsetsApi } from '../../broker/protocol/messages/02-list-offsets.ts'
import type { MetadataResponse } from '../../broker/protocol/messages/03-metadata.ts'
import { UsageError } from '../shared/errors.ts'
import { allFinished, checked, type Client } from './client.ts'
import { printable, someOf } from './output.ts'

/** Its partitions are in order. */
export type Topic = MetadataResponse['topics'][number] & { readonly name: string }

export interface TopicPartition {
  readonly topic: string
  readonly partition: number
}

export interface OffsetRange extends TopicPartition {
  readonly start: number
  readonly end: number
  /** Of the first record at or after the time that was asked for, or else the end. */
  readonly atTime: number
}

interface OffsetQuery {
  readonly isolationLevel?: number
  /** Leaves out the partitions without a leader, instead of waiting for one. */
  readonly skipsOffline?: boolean
}

interface ListedOffset {
  readonly offset: number
  /** The end without trailing transaction markers, if Ottla reports one; or else -1. */
  readonly recordEndOffset: number
}

export const TOPIC_RESOURCE = 2

export function keyOf({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`
}

/** In the shape that requests have. */
export function byTopic<T extends TopicPartition, P>(
  items: readonly T[],
  convert: (item: T) => P,
): { name: string; partitions: P[] }[] {
  return [...Map.groupBy(items, ({ topic }) => topic)].map(([name, all]) => ({ name, partitions: all.map(convert) }))
}

/** If it is missing, `create` asks the broker to create it, and `wait` expects that it has just been created. */
export function findTopic(client: Client, name: string, ifMissing?: 'create' | 'wait'): Promise<Topic> {
  // Kafka also reports a topic as unknown while it creates it.
  const waitUntilMs = performance.now() + (ifMissing === 'wait' ? Infinity : ifMissing ? client.brokerTimeoutMs / 8 : 0)
  return client.retrying(async () => {
    const [found] = (await client.metadata([name], ifMissing === 'create')).topics
    if (found?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && performance.now() >= waitUntilMs)
      throw new UsageError(printable(`topic ${name} does not exist`))
    const topic = checked(found, `topic ${name}`)
    return { ...topic, name, partitions: topic.partitions.toSorted((a, b) => a.partitionIndex - b.partitionIndex) }
  })
}

/** The same topic with its current leaders. A broker that has just restarted may not know it yet. */
export async function refreshTopic(client: Client, { name, topicId }: Topic): Promise<Topic> {
  const topic = await findTopic(client, name, 'wait')
  if (topic.topicId !== topicId) throw new UsageError(printable(`topic ${name} was deleted and created again`))
  return topic
}

/** Those that are `chosen`, or else all. */
export function partitionsOf({ name, partitions }: Topic, chosen: readonly number[] = []): TopicPartition[] {
  const missing = chosen.find((partition) => partition >= partitions.length)
  if (missing !== undefined)
    throw new UsageError(printable(`topic ${name} has no partition ${missing}: its last is ${partitions.length - 1}`))
  return [...(chosen.length > 0 ? new Set(chosen) : partitions.keys())].map((partition) => ({ topic: name, partition }))
}

/** Calls `work` for all leaders at once, each with its items. It fails, retriably, if an item has no leader. */
export async function atLeaders<T extends TopicPartition>(
  items: Iterable<T>,
  leaderOf: (item: T) => number | undefined,
  work: (leaderId: number, items: T[]) => Promise<void>,
): Promise<void> {
  await allFinished(
    [...Map.groupBy(items, (item) => leaderOf(item) ?? -1)].map(async ([leaderId, led]) => {
      if (leaderId < 0)
        throw new KafkaError(ErrorCode.LEADER_NOT_AVAILABLE, `no leader for ${led.slice(0, 5).map(keyOf).join(', ')}`)
      await work(leaderId, led)
    }),
  )
}

/** By {@link keyOf}. */
export function listOffsets(
  client: Client,
  wanted: readonly TopicPartition[],
  timestamp: number,
  { isolationLevel = 0, skipsOffline = false }: OffsetQuery,
): Promise<Map<string, ListedOffset>> {
  const distinct = [...new Map(wanted.map((each) => [keyOf(each), each])).values()]
  return client.retrying(async () => {
    const metadata = await client.metadata([...new Set(wanted.map(({ topic }) => topic))])
    const leaders = new Map(
      metadata.topics.flatMap(({ name, partitions }) =>
        partitions.map((each) => [keyOf({ topic: name ?? '', partition: each.partitionIndex }), each.leaderId]),
      ),
    )
    const leaderOf = (each: TopicPartition): number => leaders.get(keyOf(each)) ?? -1
    const asked = distinct.filter((each) => !skipsOffline || leaderOf(each) >= 0)
    const offsets = new Map<string, ListedOffset>()
    await atLeaders(asked, leaderOf, async (leaderId, led) => {
      const topics = byTopic(led, ({ partition }) => ({ partitionIndex: partition, timestamp }))
      const body = { replicaId: -1, isolationLevel, topics, includeRecordEnd: timestamp === LATEST }
      for (const { name, partitions } of (await client.send(leaderId, [listOffsetsApi, 4, 7], body)).topics) {
        for (const each of partitions) {
          const key = keyOf({ topic: name, partition: each.partitionIndex })
          offsets.set(key, checked(each, key))
        }
      }
    })
    for (const key of asked.map(keyOf)) if (!offsets.has(key)) checked(undefined, key)
    return offsets
  })
}

/** For a command that shows offsets which it read with `skipsOffline`. */
export function reportUnknownEnds(
  client: Client,
  partitions: readonly (TopicPartition & { readonly endOffset: number | null })[],
): void {
  const unknown = new Set(partitions.filter(({ endOffset }) => endOffset === null).map(keyOf))
  if (unknown.size > 0) client.incomplete(`found no leader for ${someOf([...unknown])}, so the end offsets are unknown`)
}

export async function offsetRanges(
  client: Client,
  wanted: readonly TopicPartition[],
  query: OffsetQuery & { readonly timeMs?: number | undefined } = {},
): Promise<OffsetRange[]> {
  const starts = await listOffsets(client, wanted, EARLIEST, query)
  const ends = await listOffsets(client, wanted, LATEST, query)
  const timed = query.timeMs === undefined ? undefined : await listOffsets(client, wanted, query.timeMs, query)
  return wanted.flatMap(({ topic, partition }) => {
    const [start, end, found = -1] = [starts, ends, timed].map((each) => each?.get(keyOf({ topic, partition }))?.offset)
    return start === undefined || end === undefined
      ? []
      : { topic, partition, start, end, atTime: found < 0 ? end : found }
  })
}
