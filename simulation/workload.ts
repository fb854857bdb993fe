/** Clients that write, read and commit all along, and tell the ledger what they were told. */
import type { TopicPlan } from './topic-plan.ts'
import { ErrorCode } from '../broker/protocol/error-codes.ts'
import { produceApi } from '../broker/protocol/messages/00-produce.ts'
import { fetchApi } from '../broker/protocol/messages/01-fetch.ts'
import { offsetCommitApi } from '../broker/protocol/messages/08-offset-commit.ts'
import { offsetFetchApi } from '../broker/protocol/messages/09-offset-fetch.ts'
import { initProducerIdApi } from '../broker/protocol/messages/22-init-producer-id.ts'
import { encodeBatch, type RecordToEncode } from '../broker/protocol/records/encode-batch.ts'
import {
  batchPositions,
  isControlBatch,
  isValid,
  nextOffset as endOf,
} from '../broker/protocol/records/record-batch.ts'
import { decodeRecords } from '../broker/protocol/records/record.ts'
import { randomInt } from '../common/random.ts'
import type { SimClient, TopicView } from './client.ts'
import { isDeletion, keyOfValue, valueOf, type Ledger } from './invariants.ts'

const PRODUCE = { ...produceApi, apiVersion: 11 }
const FETCH = { ...fetchApi, apiVersion: 13 }
const OFFSET_COMMIT = { ...offsetCommitApi, apiVersion: 8 }
const OFFSET_FETCH = { ...offsetFetchApi, apiVersion: 7 }
const INIT_PRODUCER_ID = { ...initProducerIdApi, apiVersion: 4 }

/** Errors that say that an idempotent producer's state is not what it was told. */
const LOST_STATE: readonly number[] = [
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.UNKNOWN_PRODUCER_ID,
  ErrorCode.INVALID_PRODUCER_EPOCH,
]

/** What clients can't know. */
export interface OutsideView {
  /** The id of the topic that a broker holds under a name: producers name topics, and are not told ids. */
  topicIdAt(brokerId: number, name: string, partition: number): string | undefined
  /** Whether the store says that the broker coordinates the group. */
  isCoordinator(brokerId: number, group: string): boolean
}

interface Appended {
  readonly errorCode: number
  readonly errorMessage: string | null
  readonly baseOffset: number
  readonly topicId: string | undefined
}

export class Workload {
  readonly #ledger: Ledger
  readonly #outside: OutsideView
  /** How long a producer rests at most between two batches. */
  readonly #maxGapMs: number
  /** Producers and committers begin nothing more. */
  isPaused = false
  /** By topic, the partition that gets no records for now. */
  readonly resting = new Map<string, number>()
  /** Counts appends that were acknowledged, by partition, since it was last cleared. */
  readonly progress = new Map<string, number>()

  constructor(ledger: Ledger, outside: OutsideView, maxGapMs: number) {
    this.#ledger = ledger
    this.#outside = outside
    this.#maxGapMs = maxGapMs
  }

  /** Appends to one partition for ever; with `isIdempotent` each batch until it is acknowledged. */
  async produce(
    client: SimClient,
    producer: string,
    plan: TopicPlan,
    partition: number,
    isIdempotent: boolean,
  ): Promise<void> {
    let id = isIdempotent ? await this.producerId(client) : { producerId: -1, producerEpoch: -1 }
    let topic = await this.#find(client, plan)
    let next = 0
    let sequence = 0
    let lastTopicId: string | undefined
    for (;;) {
      await client.sleep(randomInt(client.random, 2, this.#maxGapMs))
      if (this.isPaused || this.resting.get(plan.name) === partition) continue
      const count = randomInt(client.random, 1, 3)
      const values = Array.from({ length: count }, (_, i) => valueOf(producer, next + i))
      next += count
      const timestamp = Math.floor(client.process.wallMs())
      const records = encodeBatch({
        records: values.map((value) => (plan.isCompacted ? keyed(timestamp, value) : { timestamp, key: null, value })),
        ...(isIdempotent ? { ...id, baseSequence: sequence } : {}),
      })
      for (;;) {
        const leader = topic.leaders.get(partition)
        const outcome =
          leader === undefined ? undefined : await this.append(client, leader, plan.name, partition, records)
        if (outcome?.errorCode === ErrorCode.NONE) {
          const { topicId, baseOffset } = outcome
          for (const [i, value] of values.entries()) {
            if (topicId !== undefined) this.#ledger.acknowledged({ topicId, partition }, baseOffset + i, value)
          }
          const key = `${plan.name}-${partition}`
          this.progress.set(key, (this.progress.get(key) ?? 0) + 1)
          lastTopicId = topicId
          if (isIdempotent && client.random.next() < 0.05) {
            // As if it had not heard of it: it sends the batch again.
            await client.sleep(randomInt(client.random, 20, 5000))
            topic = (await client.topic(plan.name)) ?? topic
            continue
          }
          sequence += count
          break
        }
        if (outcome !== undefined)
          client.trace.add(
            producer,
            `error ${outcome.errorCode} of broker ${leader ?? -1}: ${outcome.errorMessage ?? ''}`,
          )
        const isRefused = outcome !== undefined && LOST_STATE.includes(outcome.errorCode)
        if (isRefused) {
          // Metadata may lead to a broker that still has the topic of before.
          const topicId = outcome.topicId === topic.topicId ? outcome.topicId : undefined
          const refusal = { producer, sequence, topicId, lastTopicId }
          this.#ledger.producerRefused(refusal, `error ${outcome.errorCode} for ${values.join()}`)
          // As Kafka's clients do: it begins again with the next epoch.
          id = { ...id, producerEpoch: id.producerEpoch + 1 }
          sequence = 0
        }
        await client.sleep(randomInt(client.random, 20, 300))
        topic = (await client.topic(plan.name)) ?? topic
        // Whether it was written is not known: it is not sent again.
        if (!isIdempotent || isRefused) break
      }
    }
  }

  /** Reads one partition from its start to its end, and again, for ever. */
  async consume(client: SimClient, plan: TopicPlan, partition: number): Promise<void> {
    let topic = await this.#find(client, plan)
    let offset = 0
    for (;;) {
      const read = await this.fetch(client, topic, partition, offset, 500)
      if (read === undefined) {
        const { topicId } = topic
        topic = (await client.topic(plan.name)) ?? topic
        if (topic.topicId !== topicId) offset = 0
        await client.sleep(randomInt(client.random, 20, 300))
        continue
      }
      for (const [at, value] of read.records) this.#ledger.read({ topicId: topic.topicId, partition }, at, value)
      offset = read.nextOffset
      if (client.random.next() < 0.02) offset = randomInt(client.random, 0, offset)
      await client.sleep(randomInt(client.random, 1, 100))
    }
  }

  /** What one fetch brings; undefined if it fails. */
  async fetch(
    client: SimClient,
    { name, topicId, leaders }: TopicView,
    partition: number,
    offset: number,
    maxWaitMs: number,
  ): Promise<{ records: Map<number, string>; nextOffset: number; highWatermark: number } | undefined> {
    const leader = leaders.get(partition)
    if (leader === undefined) return undefined
    const partitions = [{ partition, fetchOffset: offset, partitionMaxBytes: 2000 }]
    const body = {
      maxWaitMs,
      minBytes: 1,
      maxBytes: 10_000,
      isolationLevel: 0,
      sessionId: 0,
      sessionEpoch: -1,
      topics: [{ topicId, partitions }],
      forgottenTopicsData: [],
      rackId: '',
    }
    const read = await client.call(leader, FETCH, body, ({ errorCode, responses }) => {
      const found = responses[0]?.partitions[0]
      const records = new Map<number, string>()
      if (found?.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) return 'out of range'
      if (errorCode !== 0 || found?.errorCode !== 0) return undefined
      const buffer = validBatches(found.records)
      let nextOffset = offset
      for (const position of batchPositions(buffer)) nextOffset = endOf(buffer, position)
      for (const [at, value] of valuesIn(buffer)) {
        if (at < offset) continue
        records.set(at, value)
        if (at >= found.highWatermark) {
          this.#ledger.fail(
            'consumers see what is committed',
            `${topicId}-${partition}@${at} was read, the high watermark is ${found.highWatermark}`,
          )
        }
      }
      return { records, nextOffset, highWatermark: found.highWatermark }
    })
    if (read !== 'out of range') return read
    const startOffset = await client.logStartOffset(leader, name, partition)
    if (startOffset === undefined || startOffset <= offset) return undefined
    return await this.fetch(client, { name, topicId, leaders }, partition, startOffset, maxWaitMs)
  }

  /** Commits growing offsets of a group for ever, each until it is acknowledged, and asks for them. */
  async commit(client: SimClient, group: string, plan: TopicPlan): Promise<void> {
    let offset = 0
    let coordinator: number | undefined
    for (;;) {
      await client.sleep(randomInt(client.random, 20, 500))
      if (this.isPaused) continue
      coordinator ??= await client.coordinator(group)
      if (coordinator === undefined) continue
      const isDone =
        client.random.next() < 0.5
          ? await this.commitOnce(client, coordinator, group, plan.name, offset)
          : await this.fetchCommitted(client, coordinator, group, plan.name)
      if (isDone === undefined) coordinator = undefined
      else if (isDone) offset++
    }
  }

  /** True once the offset is committed; undefined after an error. */
  async commitOnce(
    client: SimClient,
    coordinator: number,
    group: string,
    name: string,
    offset: number,
  ): Promise<true | undefined> {
    const partitions = [{ partitionIndex: 0, committedOffset: offset, committedMetadata: null }]
    const body = { groupId: group, memberId: '', topics: [{ name, partitions }] }
    const code = await client.call(
      coordinator,
      OFFSET_COMMIT,
      body,
      ({ topics: [topic] }) => topic?.partitions[0]?.errorCode,
    )
    if (code !== ErrorCode.NONE) return undefined
    client.trace.add(group, `committed ${offset} at broker ${coordinator}`)
    this.#ledger.groupCommitted(group, name, offset)
    return true
  }

  /** False once the committed offset was told; undefined after an error. */
  async fetchCommitted(
    client: SimClient,
    coordinator: number,
    group: string,
    name: string,
  ): Promise<false | undefined> {
    const atLeast = this.#ledger.committedOffset(group, name)
    const body = { groupId: group, topics: [{ name, partitionIndexes: [0] }], requireStable: false }
    const told = await client.call(coordinator, OFFSET_FETCH, body, ({ errorCode, topics: [topic] }) => {
      const found = topic?.partitions[0]
      return errorCode === 0 && found?.errorCode === 0 ? found.committedOffset : undefined
    })
    if (told === undefined) return undefined
    client.trace.add(group, `is told ${told} by broker ${coordinator}`)
    const isReplaced = !this.#outside.isCoordinator(coordinator, group)
    const nowMs = client.process.monotonicMs()
    this.#ledger.groupFetched({ group, topic: name, offset: Number(told), atLeast, coordinator, isReplaced, nowMs })
    return false
  }

  async append(
    client: SimClient,
    leader: number,
    name: string,
    index: number,
    records: Buffer,
  ): Promise<Appended | undefined> {
    const topicData = [{ name, partitionData: [{ index, records }] }]
    const body = { transactionalId: null, acks: -1, timeoutMs: 4000, topicData }
    const before = this.#outside.topicIdAt(leader, name, index)
    return await client.call(leader, PRODUCE, body, ({ responses }) => {
      const found = responses[0]?.partitionResponses[0]
      // Where the topic was replaced meanwhile, nobody can say which one has the records.
      const topicId = this.#outside.topicIdAt(leader, name, index) === before ? before : undefined
      return found && { ...found, topicId }
    })
  }

  async producerId(client: SimClient): Promise<{ producerId: number; producerEpoch: number }> {
    for (;;) {
      const body = { transactionalId: null, transactionTimeoutMs: 60_000 }
      const id = await client.call(
        client.anyBroker(),
        INIT_PRODUCER_ID,
        body,
        ({ errorCode, producerId, producerEpoch }) => (errorCode === 0 ? { producerId, producerEpoch } : undefined),
      )
      if (id !== undefined) return id
      await client.sleep(300)
    }
  }

  async #find(client: SimClient, plan: TopicPlan): Promise<TopicView> {
    for (;;) {
      const topic = await client.topic(plan.name)
      if (topic !== undefined) return topic
      await client.sleep(300)
    }
  }
}

/** As compacted topics have it: deletions tell their value in a header. */
function keyed(timestamp: number, value: string): RecordToEncode {
  const record = { timestamp, key: keyOfValue(value) }
  return isDeletion(value) ? { ...record, value: null, headers: [{ key: 'value', value }] } : { ...record, value }
}

/** A consumer stops at a batch with a wrong CRC, and fetches from there again. */
export function validBatches(records: Buffer | null): Buffer {
  if (records === null) return Buffer.alloc(0)
  const end = batchPositions(records).find((position) => !isValid(records, position))
  return records.subarray(0, end)
}

/** What producers have sent of whole batches, by offset. */
export function valuesIn(buffer: Buffer): Map<number, string> {
  const values = new Map<number, string>()
  for (const position of batchPositions(buffer)) {
    if (isControlBatch(buffer, position)) continue
    for (const { offset, value, headers } of decodeRecords(buffer, position)) {
      values.set(offset, (value ?? headers[0]?.value ?? '').toString())
    }
  }
  return values
}
