/**
 * Fetches with the Java consumer's defaults: a fetch session and one request in flight per leader, 1 MiB per partition,
 * 50 MiB per response. Reads batch headers only, and checks that offsets are contiguous.
 */
import { createHistogram } from 'node:perf_hooks'

import { fetchApi } from '../../../broker/protocol/messages/01-fetch.ts'
import { baseOffset, batchPositions, nextOffset, producerId } from '../../../broker/protocol/records/record-batch.ts'
import { WireClient } from '../wire-client.ts'
import type { ProduceOptions, Transfer } from './producer.ts'
import { checkError, endOffsets, type Offsets, type Topic, withConnection } from './topic.ts'

export interface Latency {
  readonly p50Ms: number
  readonly p99Ms: number
}

interface Reader {
  /** The next offset to fetch, by partition. */
  readonly positions: Map<number, number>
  readonly isDone: () => boolean
  readonly onBatch?: (partition: number, producerId: number) => void
}

const MIB = 1024 * 1024

/** Reads the whole topic once. */
export async function consume(topic: Topic, recordBytes: number): Promise<Transfer> {
  const ends = await endOffsets(topic)
  const positions = new Map([...ends.keys()].map((partition) => [partition, 0]))
  const startMs = performance.now()
  await Promise.all(
    topic.leaders.map(({ address, partitions }) => {
      const isDone = (): boolean => partitions.every((index) => (positions.get(index) ?? 0) >= (ends.get(index) ?? 0))
      return withConnection(address, (connection) =>
        fetchLoop(connection, topic.name, partitions, { positions, isDone }),
      )
    }),
  )
  return { bytes: sumOffsets(positions) * recordBytes, seconds: (performance.now() - startMs) / 1000 }
}

export function sumOffsets(offsets: Offsets): number {
  return [...offsets.values()].reduce((sum, offset) => sum + offset, 0)
}

/**
 * Runs `produce` while consumers follow the log end, each on its share of the partitions. Latency runs from when a batch
 * was due until it is fetched.
 */
export async function tail(
  topic: Topic,
  produce: (onSend: NonNullable<ProduceOptions['onSend']>) => Promise<Transfer>,
  consumers = 1,
): Promise<Transfer & Latency> {
  const positions = new Map(await endOffsets(topic))
  // Only one producer's batches for one partition arrive in the order sent.
  const dueTimes = new Map<number, number[]>()
  const dueTimesOf = (partition: number, producer: number): number[] => {
    const key = producer * positions.size + partition
    const times = dueTimes.get(key) ?? []
    dueTimes.set(key, times)
    return times
  }
  const latenciesUs = createHistogram()
  const caughtUp = Promise.withResolvers<undefined>()
  let unread = 0
  let isProduced = false
  const isDone = (): boolean => isProduced && unread === 0
  const onSend = (partition: number, dueMs: number, producer: number): void => {
    dueTimesOf(partition, producer).push(dueMs)
    unread++
  }
  const onBatch = (partition: number, producer: number): void => {
    const dueMs = dueTimesOf(partition, producer).shift()
    if (dueMs === undefined) throw new Error(`${topic.name}-${partition} returned a batch that was not sent`)
    latenciesUs.record(Math.max(1, Math.round((performance.now() - dueMs) * 1000)))
    unread--
    if (isDone()) caughtUp.resolve(undefined)
  }
  const connections: WireClient[] = []
  const produceAll = async (): Promise<number> => {
    for (const { address, partitions } of topic.leaders) {
      for (const assigned of Map.groupBy(partitions, (_, index) => index % consumers).values()) {
        const connection = await WireClient.connect(address)
        connections.push(connection)
        fetchLoop(connection, topic.name, assigned, { positions, isDone, onBatch }).catch(caughtUp.reject)
      }
    }
    const { bytes } = await produce(onSend)
    isProduced = true
    if (isDone()) caughtUp.resolve(undefined)
    return bytes
  }
  try {
    const startMs = performance.now()
    const [bytes] = await Promise.all([produceAll(), caughtUp.promise])
    const seconds = (performance.now() - startMs) / 1000
    return { bytes, seconds, p50Ms: latenciesUs.percentile(50) / 1000, p99Ms: latenciesUs.percentile(99) / 1000 }
  } finally {
    for (const connection of connections) await connection.close()
  }
}

async function fetchLoop(
  connection: WireClient,
  topic: string,
  assigned: readonly number[],
  { positions, isDone, onBatch }: Reader,
): Promise<void> {
  let sessionId = 0
  let sessionEpoch = 0
  let advanced: number[] = []
  while (!isDone()) {
    const partitions = (sessionId === 0 ? assigned : advanced).map((partition) => {
      return { partition, fetchOffset: positions.get(partition) ?? 0, partitionMaxBytes: MIB }
    })
    const topics = partitions.length > 0 ? [{ topic, partitions }] : []
    const body = { maxWaitMs: 500, minBytes: 1, maxBytes: 50 * MIB, sessionId, sessionEpoch, topics }
    await connection.exchange(fetchApi, 12, body, (response) => {
      checkError('Fetch', response.errorCode)
      sessionId = response.sessionId
      sessionEpoch = sessionId === 0 ? 0 : sessionEpoch + 1
      advanced = []
      for (const { partitionIndex, errorCode, records } of response.responses.flatMap((each) => each.partitions)) {
        checkError('Fetch', errorCode)
        if (records === null || records.length === 0) continue
        advanced.push(partitionIndex)
        for (const position of batchPositions(records)) {
          if (baseOffset(records, position) !== positions.get(partitionIndex)) {
            throw new Error(`${topic}-${partitionIndex} returned offset ${baseOffset(records, position)} out of order`)
          }
          positions.set(partitionIndex, nextOffset(records, position))
          onBatch?.(partitionIndex, producerId(records, position))
        }
      }
    })
  }
}
