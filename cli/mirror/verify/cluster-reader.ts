/** Reads the partitions of one cluster as a `read_committed` consumer without a group, from Kafka 2.1 on. */
import { setTimeout as sleep } from 'node:timers/promises'
import { SourceError } from '../../../broker/peers/source-error.ts'
import { ErrorCode, KafkaError } from '../../../broker/protocol/error-codes.ts'
import { fetchApi } from '../../../broker/protocol/messages/01-fetch.ts'
import { LATEST } from '../../../broker/protocol/messages/02-list-offsets.ts'
import { describeConfigsApi } from '../../../broker/protocol/messages/32-describe-configs.ts'
import { upConvert } from '../../../broker/protocol/records/legacy-messages.ts'
import type { DecodedRecord } from '../../../broker/protocol/records/record.ts'
import { RecordsError } from '../../../broker/protocol/records/records-error.ts'
import { TokenBucket } from '../../../common/token-bucket.ts'
import { checked, type Client } from '../../client/client.ts'
import { printable } from '../../client/output.ts'
import {
  findTopic,
  keyOf,
  listOffsets,
  offsetRanges,
  partitionsOf,
  refreshTopic,
  TOPIC_RESOURCE,
  type Topic,
  type TopicPartition,
} from '../../client/topics.ts'
import { CommandFailure, UsageError } from '../../shared/errors.ts'
import { fetchedRecords, type Fetched } from '../../topic/fetched-records.ts'
import type { Cleanup, Log } from './compare-partition.ts'

export interface ReadLimits {
  readonly fetchBytes: number
  readonly bytesPerSecond: number | undefined
}

type Bounds = TopicPartition & Pick<Log, 'start' | 'end' | 'highWatermark'>
/** `topic` has the leaders. */
type OpenTopic = { topic: Topic; readonly isCompacted: boolean }

const READ_COMMITTED = { isolationLevel: 1 }
const MAX_WAIT_MS = 200
const MAX_THROTTLE_MS = 60_000
/** Compaction can leave nothing between an offset and the end. So many empty responses in a row are taken for that. */
const EMPTY_TAIL_FETCHES = 5

/** Errors of all methods, and of its logs: CommandFailure, which names the cluster. */
export class ClusterReader {
  bytesRead = 0
  readonly #name: string
  readonly #client: Client
  readonly #limits: ReadLimits
  readonly #throttle = new TokenBucket()

  constructor(name: string, client: Client, limits: ReadLimits) {
    this.#name = name
    this.#client = client
    this.#limits = limits
  }

  clusterId(): Promise<string | null> {
    return this.#named(async () => (await this.#client.metadata([])).clusterId)
  }

  /** Without internal topics. */
  topicNames(): Promise<string[]> {
    return this.#named(async () =>
      (await this.#client.metadata(null)).topics.flatMap(({ name, isInternal }) => (isInternal ? [] : (name ?? []))),
    )
  }

  cleanup(topic: string): Promise<Cleanup> {
    return this.#named(async () => {
      const resources = [{ resourceType: TOPIC_RESOURCE, resourceName: topic, configurationKeys: null }]
      const { results } = await this.#client.retrying(() =>
        this.#client.send('any', [describeConfigsApi, 1, 4], { resources }),
      )
      const config = new Map(checked(results[0], "the topic's configs").configs.map(({ name, value }) => [name, value]))
      const limit = (name: string): number => (Number(config.get(name) ?? -1) < 0 ? Infinity : Number(config.get(name)))
      const policy = config.get('cleanup.policy') ?? ''
      const retentionMs = limit('retention.bytes') === Infinity ? limit('retention.ms') : -Infinity
      return {
        isCompacted: policy.includes('compact'),
        retentionMs: policy.includes('delete') ? retentionMs : Infinity,
        tombstoneRetentionMs: limit('delete.retention.ms'),
      }
    })
  }

  /** By partition. */
  logs(name: string, isCompacted: boolean): Promise<Log[]> {
    return this.#named(async () => {
      const open = { topic: await findTopic(this.#client, name), isCompacted }
      return (await this.#bounds(partitionsOf(open.topic))).map((bounds) => {
        const log: Log & Bounds = {
          ...bounds,
          refresh: () => this.#named(() => this.#refresh(log)),
          read: (from, to) => this.#read(open, log, from, to),
        }
        return log
      })
    })
  }

  async #bounds(partitions: readonly TopicPartition[]): Promise<Bounds[]> {
    const ranges = await offsetRanges(this.#client, partitions, READ_COMMITTED)
    const ends = await listOffsets(this.#client, partitions, LATEST, {})
    return ranges.map((range) => ({ ...range, highWatermark: ends.get(keyOf(range))?.offset ?? range.end }))
  }

  async #refresh(log: Bounds): Promise<void> {
    Object.assign(log, ...(await this.#bounds([log])))
  }

  async *#read(open: OpenTopic, log: Bounds, from: number, to: number): AsyncGenerator<DecodedRecord[]> {
    let offset = from
    try {
      while ((offset = Math.max(offset, log.start)) < to) {
        const fetchOffset = offset
        const fetched = await this.#fetch(open, log, fetchOffset)
        if (fetched === 'end') return
        if (fetched === 'again') continue
        for (const { records, nextOffset } of fetchedRecords(fetched, fetchOffset, to)) {
          yield records
          offset = Math.max(offset, nextOffset)
        }
        if (offset === fetchOffset)
          throw new RecordsError('CORRUPT_MESSAGE', 'the response has no whole batch from there on')
      }
    } catch (error) {
      throw this.#failure(error, ` in partition ${log.partition} at offset ${offset}`)
    }
  }

  #fetch(open: OpenTopic, log: Bounds, fetchOffset: number): Promise<Fetched | 'again' | 'end'> {
    const { topic, partition } = log
    const maxBytes = Math.min(this.#limits.fetchBytes, this.#limits.bytesPerSecond ?? Infinity)
    const topics = [{ topic, partitions: [{ partition, fetchOffset, partitionMaxBytes: maxBytes }] }]
    const request = { ...READ_COMMITTED, maxWaitMs: MAX_WAIT_MS, minBytes: 1, maxBytes, topics }
    let emptyFetches = 0
    return this.#client.retrying(async (isRetry) => {
      if (isRetry) open.topic = await refreshTopic(this.#client, open.topic)
      const leaderId = open.topic.partitions[partition]?.leaderId ?? -1
      const { responses, throttleTimeMs } = checked(
        await this.#client.send(leaderId, [fetchApi, 10, 12], request),
        'the fetch',
      )
      const fetched = responses[0]?.partitions[0]
      await this.#pause(fetched?.records?.length ?? 0, throttleTimeMs)
      if (throttleTimeMs > 0 && !fetched?.records?.length) return 'again'
      if (fetched?.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) await this.#refresh(log)
      if (fetchOffset < log.start) return 'again'
      const data = checked(fetched, 'the fetch')
      if (data.records?.length) return { ...data, records: upConvert(data.records) }
      if (open.isCompacted && data.lastStableOffset >= log.end && ++emptyFetches === EMPTY_TAIL_FETCHES) return 'end'
      throw new KafkaError(ErrorCode.OFFSET_NOT_AVAILABLE, 'the leader returns no records')
    })
  }

  /** For the command's own limit, and for the cluster's quota. */
  async #pause(bytes: number, throttleTimeMs: number): Promise<void> {
    const rate = this.#limits.bytesPerSecond
    const ownMs =
      rate === undefined ? 0 : ((bytes - this.#throttle.left(rate, rate / 10, performance.now())) / rate) * 1000
    this.#throttle.take(bytes)
    this.bytesRead += bytes
    const pauseMs = Math.max(ownMs, Math.min(throttleTimeMs, MAX_THROTTLE_MS))
    if (pauseMs > 0) await sleep(pauseMs)
  }

  async #named<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work()
    } catch (error) {
      throw this.#failure(error)
    }
  }

  #failure(error: unknown, where = ''): unknown {
    const isExpected =
      error instanceof KafkaError ||
      error instanceof SourceError ||
      error instanceof RecordsError ||
      error instanceof UsageError
    return isExpected
      ? new CommandFailure(`cannot read ${this.#name}${where}: ${printable(error.message)}`, { cause: error })
      : error
  }
}
