/** Writes to one topic, idempotently: a partition has one batch in flight, and a retry sends the same bytes. */
import type { CompressionType } from '../../broker/protocol/compression/compression.ts'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { produceApi } from '../../broker/protocol/messages/00-produce.ts'
import { initProducerIdApi } from '../../broker/protocol/messages/22-init-producer-id.ts'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import { incrementSequence } from '../../broker/protocol/records/record-batch.ts'
import type { DecodedRecord } from '../../broker/protocol/records/record.ts'
import type { Decoded } from '../../broker/protocol/schema.ts'
import { partitionForKey } from '../../common/partition-for-key.ts'
import { checked, type Client } from '../client/client.ts'
import { atLeaders, keyOf, refreshTopic, type Topic, type TopicPartition } from '../client/topics.ts'

export type ProducerRecord = Omit<DecodedRecord, 'offset'> & {
  readonly partition: number | undefined
  /** Its place in the input. */
  readonly line: number
}

/** How far the input is stored after a failure. */
export interface Progress {
  /** The first that is not acknowledged. */
  readonly line: number
  /** The broker has refused that very line, and has answered for all that was sent. */
  readonly isRefused: boolean
  /** The partitions that got further, each with all its records up to `lastLine`. */
  readonly ahead: readonly { readonly partition: number; readonly lastLine: number }[]
}

type PartitionResult = Decoded<typeof produceApi.response>['responses'][number]['partitionResponses'][number]

interface BatchSettings {
  readonly producerId: number
  readonly producerEpoch: number
  readonly compression: CompressionType
}

interface Queue extends TopicPartition {
  readonly records: ProducerRecord[]
  sequence: number
  /** Of the last acknowledged record. */
  lastLine: number
}

interface Batch extends TopicPartition {
  readonly queue: Queue
  readonly count: number
  /** An estimate, before compression. */
  readonly plainBytes: number
  readonly bytes: Buffer
}

const RECORD_OVERHEAD_BYTES = 12
/** One record can cause these, and the broker then stores nothing of its batch. */
const REFUSALS: readonly number[] = [
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.INVALID_RECORD,
  ErrorCode.INVALID_TIMESTAMP,
]
const METADATA_MAX_AGE_MS = 60_000

export class Producer {
  /** Acknowledged so far. */
  recordCount = 0
  readonly #client: Client
  readonly #settings: BatchSettings
  readonly #queues = new Map<number, Queue>()
  #topic: Topic
  #refreshedAtMs = performance.now()
  /** Shrinks if the topic's limit is lower, which a producer may not be allowed to read. */
  #maxBatchBytes = 1_000_000
  /** The earliest record that the broker has refused. Only those before it are still sent. */
  #refusal: { readonly line: number; readonly batch: Batch; readonly result: PartitionResult } | undefined
  #isStoppedByRefusal = false

  private constructor(client: Client, topic: Topic, settings: BatchSettings) {
    this.#client = client
    this.#topic = topic
    this.#settings = settings
  }

  static async open(client: Client, topic: Topic, compression: CompressionType): Promise<Producer> {
    const { producerId, producerEpoch } = await client.retrying(async () =>
      checked(
        await client.send('any', [initProducerIdApi, 0, 4], { transactionalId: null }),
        `writing to topic ${topic.name}`,
      ),
    )
    return new Producer(client, topic, { producerId, producerEpoch, compression })
  }

  /** Resolves once all are acknowledged. One call at a time, and none after a failure. */
  async send(chunks: readonly (readonly ProducerRecord[])[]): Promise<void> {
    if (performance.now() - this.#refreshedAtMs > METADATA_MAX_AGE_MS) await this.#refresh()
    const { partitions } = this.#topic
    const online = partitions.filter(({ leaderId }) => leaderId >= 0)
    const sticky = online[Math.floor(Math.random() * online.length)]?.partitionIndex ?? 0
    for (const records of chunks) {
      for (const record of records)
        this.#queue(
          record.partition ?? (record.key ? partitionForKey(record.key, partitions.length) : sticky),
        ).records.push(record)
    }
    for (;;) {
      const batches = new Set(
        this.#queues
          .values()
          .filter(({ records }) => this.#isDue(records[0]))
          .map((queue) => this.#nextBatch(queue)),
      )
      if (batches.size === 0) break
      await this.#client.retrying(async (isRetry) => {
        if (isRetry) await this.#refresh()
        await atLeaders(
          batches,
          ({ partition }) => this.#topic.partitions[partition]?.leaderId,
          (leaderId, led) => this.#write(leaderId, led, batches),
        )
      })
    }
    if (this.#refusal === undefined) return
    this.#isStoppedByRefusal = true
    checkResult(this.#refusal.batch, this.#refusal.result)
  }

  progress(): Progress {
    const queues = [...this.#queues.values()].sort((a, b) => a.partition - b.partition)
    const waiting = queues.reduce((first, { records }) => Math.min(first, records[0]?.line ?? Infinity), Infinity)
    const line = waiting < Infinity ? waiting : queues.reduce((last, { lastLine }) => Math.max(last, lastLine), 0) + 1
    return { line, isRefused: this.#isStoppedByRefusal, ahead: queues.filter(({ lastLine }) => lastLine > line) }
  }

  #isDue(record: ProducerRecord | undefined): boolean {
    return record !== undefined && record.line < (this.#refusal?.line ?? Infinity)
  }

  async #refresh(): Promise<void> {
    this.#topic = await refreshTopic(this.#client, this.#topic)
    this.#refreshedAtMs = performance.now()
  }

  #queue(partition: number): Queue {
    let queue = this.#queues.get(partition)
    if (queue === undefined)
      this.#queues.set(
        partition,
        (queue = { topic: this.#topic.name, partition, records: [], sequence: 0, lastLine: 0 }),
      )
    return queue
  }

  #nextBatch(queue: Queue): Batch {
    let count = 0
    let plainBytes = 0
    for (const record of queue.records) {
      const size = record.headers.reduce((sum, header) => sum + sizeOf(header), sizeOf(record))
      if (!this.#isDue(record) || (count > 0 && plainBytes + size > this.#maxBatchBytes)) break
      plainBytes += size
      count++
    }
    const bytes = encodeBatch({
      ...this.#settings,
      baseSequence: queue.sequence,
      records: queue.records.slice(0, count),
    })
    return { topic: queue.topic, partition: queue.partition, queue, count, plainBytes, bytes }
  }

  /** Removes from `pending` each batch that must not be sent again. */
  async #write(leaderId: number, batches: readonly Batch[], pending: Set<Batch>): Promise<void> {
    const partitionData = batches.map(({ partition, bytes }) => ({ index: partition, records: bytes }))
    const body = {
      acks: -1,
      timeoutMs: this.#client.brokerTimeoutMs,
      topicData: [{ name: this.#topic.name, partitionData }],
    }
    const { responses } = await this.#client.send(leaderId, [produceApi, 7, 11], body)
    const results = new Map(responses[0]?.partitionResponses.map((each) => [each.index, each]))
    for (const batch of batches) {
      const { queue, count } = batch
      const result = results.get(batch.partition)
      const code = result?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR
      if (code === ErrorCode.NONE || code === ErrorCode.DUPLICATE_SEQUENCE_NUMBER) {
        queue.lastLine = queue.records.splice(0, count).at(-1)?.line ?? queue.lastLine
        queue.sequence = incrementSequence(queue.sequence, count)
        this.recordCount += count
      } else if (result && REFUSALS.includes(code)) this.#findRefused(batch, result)
      else continue
      pending.delete(batch)
    }
    for (const batch of batches.filter((each) => pending.has(each))) checkResult(batch, results.get(batch.partition))
  }

  /** If the broker names no record, smaller batches either fit or single it out. */
  #findRefused(batch: Batch, result: PartitionResult): void {
    const index = batch.count === 1 ? 0 : (result.recordErrors[0]?.batchIndex ?? -1)
    const record = index < batch.count ? batch.queue.records[index] : undefined
    if (record === undefined) this.#maxBatchBytes = Math.min(this.#maxBatchBytes, batch.plainBytes / 2)
    else if (this.#isDue(record)) this.#refusal = { line: record.line, batch, result }
  }
}

function checkResult(batch: Batch, result: PartitionResult | undefined): void {
  checked(
    result && { ...result, errorMessage: result.recordErrors[0]?.batchIndexErrorMessage ?? result.errorMessage },
    keyOf(batch),
  )
}

function sizeOf({ key, value }: { readonly key: Buffer | string | null; readonly value: Buffer | null }): number {
  return RECORD_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0)
}
