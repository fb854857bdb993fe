/** A client of a simulated cluster: requests to brokers by name, and what every Kafka client knows of topics. */
import type { Decoded, Input, Message } from '../broker/protocol/schema.ts'
import { listOffsetsApi } from '../broker/protocol/messages/02-list-offsets.ts'
import { metadataApi } from '../broker/protocol/messages/03-metadata.ts'
import { findCoordinatorApi } from '../broker/protocol/messages/10-find-coordinator.ts'
import type { PeerApi, PeerConnection, PeerNetwork } from '../broker/peers/peer-network.ts'
import { randomInt, type Random } from '../common/random.ts'
import { InvariantViolation } from './invariants.ts'
import { endpointOf } from './network.ts'
import type { SimProcess } from './sim-process.ts'
import type { Trace } from './trace.ts'

const EARLIEST_TIMESTAMP = -2
/** Followers answer it too. */
const DEBUGGING_REPLICA_ID = -2

const LIST_OFFSETS = { ...listOffsetsApi, apiVersion: 6 }
const METADATA = { ...metadataApi, apiVersion: 12 }
const FIND_COORDINATOR = { ...findCoordinatorApi, apiVersion: 4 }

export interface TopicView {
  readonly name: string
  readonly topicId: string
  /** By partition; undefined while there is none. */
  readonly leaders: ReadonlyMap<number, number>
}

export type Condition<T> = () => Promise<T | false | undefined> | T | false | undefined

export class SimClient {
  readonly process: SimProcess
  readonly random: Random
  readonly trace: Trace
  readonly #network: PeerNetwork
  readonly #brokerCount: number
  readonly #connections = new Map<number, PeerConnection>()
  /** By topic id and partition: the newest leader that the client has heard of. */
  readonly #leaders = new Map<string, { readonly leaderId: number; readonly leaderEpoch: number }>()

  constructor(process: SimProcess, network: PeerNetwork, random: Random, trace: Trace, brokerCount: number) {
    this.trace = trace
    this.process = process
    this.random = random
    this.#network = network
    this.#brokerCount = brokerCount
  }

  /** As a client that is started anew. */
  forgetLeaders(): void {
    this.#leaders.clear()
  }

  anyBroker(): number {
    return randomInt(this.random, 0, this.#brokerCount - 1)
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.process.schedule(ms, resolve)
    })
  }

  /** Returns the first result that is neither false nor undefined. `describe` adds to the message of a time-out. */
  async until<T>(
    what: string,
    probe: Condition<T>,
    { intervalMs = 100, patienceMs = 180_000, describe = (): unknown => '' } = {},
  ): Promise<T> {
    for (const endMs = this.process.monotonicMs() + patienceMs; this.process.monotonicMs() < endMs;) {
      const found = await probe()
      if (found !== undefined && found !== false) return found
      await this.sleep(intervalMs)
    }
    throw new InvariantViolation(what, `not within ${patienceMs} ms: ${what} ${JSON.stringify(await describe())}`)
  }

  /** Also leaves time for all brokers to see the change. */
  async untilSeen(holds: () => boolean, what = String(holds)): Promise<void> {
    await this.until(what, holds, { intervalMs: 200 })
    await this.sleep(1000)
  }

  /** The response as `read` sees it, whose views are valid only then; undefined if there is none. */
  call<Request extends Message, Response extends Message, T>(
    brokerId: number,
    api: PeerApi<Request, Response>,
    body: Input<Request>,
    read: (response: Decoded<Response>) => T,
    timeoutMs = 5000,
  ): Promise<T | undefined> {
    let connection = this.#connections.get(brokerId)
    if (connection === undefined) {
      connection = this.#network.connect(endpointOf(brokerId))
      this.#connections.set(brokerId, connection)
    }
    const { promise, resolve, reject } = Promise.withResolvers<T | undefined>()
    connection.send(api, body, timeoutMs, (outcome) => {
      if (!outcome.ok && !outcome.error.message.includes('refuses'))
        this.trace.add('client', `${api.request.name} to broker ${brokerId}: ${outcome.error.message}`)
      try {
        resolve(outcome.ok ? read(outcome.response) : undefined)
      } catch (error) {
        reject(error instanceof Error ? error : new Error(String(error)))
      }
    })
    return promise
  }

  /**
   * As some broker knows it; undefined if it doesn't, or doesn't answer. What the client has heard of newer leaders stands, as
   * in clients that know leader epochs (KIP-320).
   */
  topic(name: string): Promise<TopicView | undefined> {
    const body = {
      topics: [{ topicId: NO_TOPIC_ID, name }],
      allowAutoTopicCreation: false,
      includeTopicAuthorizedOperations: false,
    }
    return this.call(this.anyBroker(), METADATA, body, ({ topics: [topic] }) => {
      if (topic?.errorCode !== 0) return undefined
      if (topic.partitions.some(({ partitionIndex }, index) => partitionIndex !== index))
        throw new InvariantViolation('clients see only states that existed', `the partitions of ${name} have a gap`)
      const leaders = new Map<number, number>()
      for (const { partitionIndex, leaderId, leaderEpoch } of topic.partitions) {
        const key = `${topic.topicId}-${partitionIndex}`
        const known = this.#leaders.get(key)
        const newest = known !== undefined && known.leaderEpoch > leaderEpoch ? known : { leaderId, leaderEpoch }
        this.#leaders.set(key, newest)
        if (newest.leaderId >= 0) leaders.set(partitionIndex, newest.leaderId)
      }
      return { name, topicId: topic.topicId, leaders }
    })
  }

  /** Where a consumer resumes after OFFSET_OUT_OF_RANGE; undefined if the request fails. */
  logStartOffset(brokerId: number, name: string, partitionIndex: number): Promise<number | undefined> {
    const topics = [{ name, partitions: [{ partitionIndex, timestamp: EARLIEST_TIMESTAMP }] }]
    const body = { replicaId: DEBUGGING_REPLICA_ID, isolationLevel: 0, topics }
    return this.call(brokerId, LIST_OFFSETS, body, ({ topics: [topic] }) => {
      const found = topic?.partitions[0]
      return found?.errorCode === 0 ? found.offset : undefined
    })
  }

  /** The broker that coordinates a group or a transactional id; undefined if nobody says so. */
  coordinator(key: string, type: 'group' | 'transaction' = 'group'): Promise<number | undefined> {
    const body = { keyType: type === 'group' ? 0 : 1, coordinatorKeys: [key] }
    return this.call(this.anyBroker(), FIND_COORDINATOR, body, ({ coordinators: [found] }) =>
      found?.errorCode === 0 ? found.nodeId : undefined,
    )
  }
}

const NO_TOPIC_ID = 'AAAAAAAAAAAAAAAAAAAAAA'
