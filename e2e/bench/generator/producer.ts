/**
 * Sends ready-made batches with acks=all in the Java producer's request shape: five requests in flight per
 * connection, each of up to 1 MiB with at most one batch per partition. Nothing is retried: any error fails the run.
 */
import { produceApi } from '../../../broker/protocol/messages/00-produce.ts'
import { NO_PRODUCER_ID } from '../../../broker/protocol/records/record-batch.ts'
import { sleep } from '../../../common/testing/wait.ts'
import type { WireClient } from '../wire-client.ts'
import type { Batches } from './batches.ts'
import { checkError, type Leader, type Topic, withConnection } from './topic.ts'

export interface ProduceOptions {
  readonly batches: Batches
  readonly seconds: number
  /** Stops early after this many bytes of values. */
  readonly maxBytes?: number | undefined
  /** Open loop: batches fall due at this rate, however slowly the broker responds. Default: as fast as possible. */
  readonly bytesPerSecond?: number | undefined
  /** Per leader; default 1. Kafka serves one request per connection at a time, so one cannot saturate it. */
  readonly connections?: number
  /** Gives each partition to one connection, so that batches are appended in the order sent, as exact latencies need. */
  readonly isOrdered?: boolean
  readonly onSend?: (partition: number, dueMs: number, producerId: number) => void
}

export interface Transfer {
  /** Of uncompressed record values. */
  readonly bytes: number
  readonly seconds: number
}

const MAX_REQUEST_BYTES = 1024 * 1024
const MAX_IN_FLIGHT = 5

/** Resolves when everything sent has been acknowledged. */
export async function produce(topic: Topic, options: ProduceOptions): Promise<Transfer> {
  const { batches, seconds, maxBytes = Infinity, bytesPerSecond, onSend } = options
  const { pool, valueBytes } = batches
  const assignments = topic.leaders.flatMap((leader) => assignConnections(leader, options))
  const partitionCount = assignments.reduce((sum, leader) => sum + leader.partitions.length, 0)
  const maxBatches = Math.max(1, Math.floor(MAX_REQUEST_BYTES / Math.max(...pool.map((batch) => batch.length))))
  const startMs = performance.now()
  let bytes = 0

  async function produceTo(connection: WireClient, partitions: readonly number[]): Promise<void> {
    const share = partitions.length / partitionCount
    const intervalMs = bytesPerSecond === undefined ? 0 : (1000 * valueBytes) / (bytesPerSecond * share)
    const inFlight: Promise<void>[] = []
    let sent = 0
    // An open loop sends its whole schedule, even late: dropping the backlog would hide the worst latencies.
    const hasMore = (): boolean =>
      bytes < maxBytes && (intervalMs > 0 ? sent * intervalMs : performance.now() - startMs) < seconds * 1000
    while (hasMore()) {
      if (inFlight.length === MAX_IN_FLIGHT) await inFlight.shift()
      const nowMs = performance.now()
      const partitionData = []
      while (partitionData.length < Math.min(maxBatches, partitions.length) && startMs + sent * intervalMs <= nowMs) {
        const index = partitions[sent % partitions.length] ?? 0
        onSend?.(index, intervalMs > 0 ? startMs + sent * intervalMs : nowMs, NO_PRODUCER_ID)
        partitionData.push({ index, records: pool[sent++ % pool.length] ?? null })
        bytes += valueBytes
      }
      if (partitionData.length === 0) await sleep(1)
      else inFlight.push(send(connection, topic.name, partitionData))
    }
    await Promise.all(inFlight)
  }

  await Promise.all(
    assignments.map(({ address, partitions }) =>
      withConnection(address, (connection) => produceTo(connection, partitions)),
    ),
  )
  return { bytes, seconds: (performance.now() - startMs) / 1000 }
}

function assignConnections(
  { address, partitions }: Leader,
  { connections = 1, isOrdered = false }: ProduceOptions,
): Leader[] {
  return Array.from({ length: connections }, (_, connection) => {
    if (isOrdered) return { address, partitions: partitions.filter((_, index) => index % connections === connection) }
    // Independent producers do not visit the partitions in step.
    const first = Math.floor((connection * partitions.length) / connections)
    return { address, partitions: [...partitions.slice(first), ...partitions.slice(0, first)] }
  }).filter((assignment) => assignment.partitions.length > 0)
}

/** Sends one Produce request. The caller may await the result later: a rejection is kept until then. */
export function send(
  connection: WireClient,
  name: string,
  partitionData: readonly { index: number; records: Buffer | null }[],
): Promise<void> {
  const body = { transactionalId: null, acks: -1, timeoutMs: 30_000, topicData: [{ name, partitionData }] }
  const acknowledged = connection.exchange(produceApi, 9, body, ({ responses }) => {
    for (const { partitionResponses } of responses) {
      for (const { errorCode } of partitionResponses) checkError('Produce', errorCode)
    }
  })
  acknowledged.catch(() => undefined)
  return acknowledged
}
