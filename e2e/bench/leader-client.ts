/** A producer of raw requests that goes where the leaders are, as fast as what brokers tell allows. */
import { produceApi } from '../../broker/protocol/messages/00-produce.ts'
import { metadataApi } from '../../broker/protocol/messages/03-metadata.ts'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import type { Api, Decoded, Input, Message } from '../../broker/protocol/schema.ts'
import { sleep } from '../../common/testing/wait.ts'
import { type Address, WireClient } from './wire-client.ts'

export interface LedPartition {
  readonly index: number
  /** Negative: none. */
  readonly leader: number
  readonly leaderEpoch: number
  readonly isr: readonly number[]
}

/** What became of one batch; `leader` is where the broker that was asked says that the leader is now. */
interface Answer {
  readonly isAcknowledged: boolean
  readonly leader: number | undefined
}

interface Connection {
  readonly connecting: Promise<WireClient>
  /** Once it is connected. */
  client: WireClient | undefined
}

const RETRY_MS = 5
/** At least so long between two looks at the metadata of all partitions; and longer where they would keep brokers busy. */
const METADATA_MS = 20
const METADATA_SHARE = 0.2
const GIVE_UP_MS = 120_000
const PARTITIONS_PER_REQUEST = 100

export class LeaderClient {
  readonly #addresses: readonly Address[]
  readonly #connections = new Map<number, Connection>()
  /** A search for the leaders of a topic that is under way: whoever needs one shares it. */
  #search: { readonly name: string; readonly leaders: Promise<ReadonlyMap<number, LedPartition>> } | undefined

  /** `addresses`: by broker id. */
  constructor(addresses: readonly Address[]) {
    this.#addresses = addresses
  }

  async call<Request extends Message, Response extends Message>(
    brokerId: number,
    api: Api<Request, Response>,
    version: number,
    body: Input<Request>,
  ): Promise<Decoded<Response>> {
    return await (await this.#connect(brokerId)).call(api, version, body)
  }

  async partitions(brokerId: number, name: string): Promise<readonly LedPartition[]> {
    const { topics } = await this.call(brokerId, metadataApi, 9, {
      topics: [{ name }],
      allowAutoTopicCreation: false,
    })
    return (topics[0]?.partitions ?? []).map(({ partitionIndex, leaderId, leaderEpoch, isrNodes }) => {
      return { index: partitionIndex, leader: leaderId, leaderEpoch, isr: isrNodes }
    })
  }

  /** Sends a record to each partition in one request with acks=all; an answer each, in their order. */
  async append(brokerId: number, name: string, indexes: readonly number[]): Promise<readonly Answer[]> {
    const timestamp = Date.now()
    const records = encodeBatch({ records: [{ timestamp, key: null, value: Buffer.from('a record') }] })
    const partitionData = indexes.map((index) => ({ index, records }))
    const { responses } = await this.call(brokerId, produceApi, 10, {
      ...{ transactionalId: null, acks: -1, timeoutMs: 30_000 },
      topicData: [{ name, partitionData }],
    })
    const found = new Map(responses[0]?.partitionResponses.map((each) => [each.index, each]))
    return indexes.map((index) => {
      const { errorCode = -1, currentLeader } = found.get(index) ?? {}
      const leader = currentLeader?.leaderId ?? -1
      return { isAcknowledged: errorCode === 0, leader: leader >= 0 ? leader : undefined }
    })
  }

  /** Sends records to one partition, one after the other, until `isDone`; gives the longest wait for an acknowledgement. */
  async longestWaitMs(name: string, index: number, firstLeader: number, isDone: () => boolean): Promise<number> {
    let leader: number | undefined = firstLeader
    let longestMs = 0
    while (!isDone()) {
      const startedMs = performance.now()
      for (;;) {
        const answer: Answer | undefined =
          leader === undefined ? undefined : await this.append(leader, name, [index]).then(first, () => undefined)
        if (answer?.isAcknowledged === true) break
        if (performance.now() - startedMs > GIVE_UP_MS) throw new Error(`${name}-${index} takes nothing`)
        leader = answer?.leader ?? (await this.#findLeader(name, index, leader))
        if (answer?.leader === undefined) await sleep(RETRY_MS)
      }
      longestMs = Math.max(longestMs, performance.now() - startedMs)
      await sleep(10)
    }
    return longestMs
  }

  /**
   * Sends a record to each partition until all have taken one from another leader than `deadId`; resolves with when the first
   * did, by `performance.now()`.
   */
  async untilTakenByOthers(name: string, partitionCount: number, deadId: number, anyId: number): Promise<number> {
    const left = new Set(Array.from({ length: partitionCount }, (_, index) => index))
    const startedMs = performance.now()
    let firstMs: number | undefined
    while (left.size > 0) {
      if (performance.now() - startedMs > GIVE_UP_MS) throw new Error(`${left.size} partitions of ${name} take nothing`)
      const led = new Map<number, number[]>()
      const lookMs = performance.now()
      const partitions = await this.partitions(anyId, name).catch(() => [])
      const pauseMs = Math.max(METADATA_MS, (performance.now() - lookMs) / METADATA_SHARE)
      for (const { index, leader } of partitions) {
        if (leader < 0 || leader === deadId || !left.has(index)) continue
        led.set(leader, [...(led.get(leader) ?? []), index])
      }
      const taken = await Promise.all([...led].map(([leader, indexes]) => this.appendToAll(leader, name, indexes)))
      for (const index of taken.flat()) left.delete(index)
      if (taken.flat().length > 0) firstMs ??= performance.now()
      if (led.size === 0) await sleep(pauseMs)
    }
    return firstMs ?? performance.now()
  }

  /** As {@link append}, in requests of a hundred partitions; gives those that acknowledged it. */
  async appendToAll(brokerId: number, name: string, indexes: readonly number[]): Promise<readonly number[]> {
    const parts = Array.from({ length: Math.ceil(indexes.length / PARTITIONS_PER_REQUEST) }, (_, part) =>
      indexes.slice(part * PARTITIONS_PER_REQUEST, (part + 1) * PARTITIONS_PER_REQUEST),
    )
    const taken = await Promise.all(
      parts.map(async (part) => {
        const answers = await this.append(brokerId, name, part).catch(() => [])
        return part.filter((_, i) => answers[i]?.isAcknowledged === true)
      }),
    )
    return taken.flat()
  }

  async close(): Promise<void> {
    for (const { client } of this.#connections.values()) await client?.close()
  }

  /** The connection to a broker; another one where that has ended. */
  async #connect(brokerId: number): Promise<WireClient> {
    const known = this.#connections.get(brokerId)
    if (known !== undefined && known.client?.hasFailed !== true) return await known.connecting
    const address = this.#addresses[brokerId]
    if (address === undefined) throw new Error(`there is no broker ${brokerId}`)
    const connection: Connection = { connecting: WireClient.connect(address), client: undefined }
    this.#connections.set(brokerId, connection)
    try {
      connection.client = await connection.connecting
      return connection.client
    } catch (error) {
      this.#connections.delete(brokerId)
      throw error
    }
  }

  /** Undefined where no broker that answers knows of one. `failedId` is not asked: it may be long in saying nothing. */
  async #findLeader(name: string, index: number, failedId: number | undefined): Promise<number | undefined> {
    if (this.#search?.name !== name) {
      const leaders = this.#findLeaders(name, failedId).finally(() => (this.#search = undefined))
      this.#search = { name, leaders }
    }
    return (await this.#search.leaders).get(index)?.leader
  }

  /** The newest that any broker knows, by partition. */
  async #findLeaders(name: string, failedId: number | undefined): Promise<ReadonlyMap<number, LedPartition>> {
    const others = [...this.#addresses.keys()].filter((brokerId) => brokerId !== failedId)
    const answers = await Promise.allSettled(others.map((brokerId) => this.partitions(brokerId, name)))
    const leaders = new Map<number, LedPartition>()
    for (const partition of answers.flatMap((each) => (each.status === 'fulfilled' ? each.value : []))) {
      const known = leaders.get(partition.index)
      if (partition.leader >= 0 && partition.leaderEpoch >= (known?.leaderEpoch ?? 0)) {
        leaders.set(partition.index, partition)
      }
    }
    return leaders
  }
}

function first<T>([value]: readonly T[]): T | undefined {
  return value
}
