/** A connection to one of the two brokers, and the topics, groups and transactions that test requests refer to. */
import assert from 'node:assert/strict'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { decodeResponse } from '../../broker/protocol/frame.ts'
import { encodeBatch, type EncodeBatchOptions } from '../../broker/protocol/records/encode-batch.ts'
import { allApiMessages } from '../../broker/protocol/registry.ts'
import type { Api } from '../../broker/protocol/schema.ts'
import { ZERO_UUID } from '../../broker/protocol/wire/uuid.ts'
import { frameOf, RawClient } from '../../broker/testing/raw-client.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { forVersion, type Struct } from './edge-values.ts'

export const TIMEOUT_MS = 10_000
export const TIMESTAMP = 1_700_000_000_000
const UNKNOWN_TOPIC_ID = 'AAAAAAAAAAAAAAAAAAABAA'

/** Errors of a topic or coordinator that is still being created. */
const NOT_READY: readonly unknown[] = [
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
]

export function apiNamed(name: string): Api {
  const api = allApiMessages.find(({ request }) => request.name === `${name}Request`)
  assert.ok(api, `unknown API ${name}`)
  return api
}

/** The values of all fields whose name matches, at any depth. */
export function valuesOf(value: unknown, name: RegExp): unknown[] {
  if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return []
  return Object.entries(value as Struct).flatMap(([key, child]) => (name.test(key) ? [child] : valuesOf(child, name)))
}

export function batch(options: Partial<EncodeBatchOptions> = {}): Buffer {
  return encodeBatch({
    records: [0, 1, 2].map((i) => ({ timestamp: TIMESTAMP + i, key: 'k', value: 'v' })),
    ...options,
  })
}

export function produceBody(topic: string | TestTopic, records: Buffer): Struct {
  const named = typeof topic === 'string' ? { name: topic } : topic
  return { acks: -1, timeoutMs: TIMEOUT_MS, topicData: [{ ...named, partitionData: [{ index: 0, records }] }] }
}

export function joinBody(groupId: string): Struct {
  const protocols = [{ name: 'range', metadata: Buffer.from('000000000000ffffffff', 'hex') }]
  return { groupId, sessionTimeoutMs: 600_000, rebalanceTimeoutMs: 60_000, protocolType: 'consumer', protocols }
}

/** Has a topic's name under both field names that the protocol uses. */
type TestTopic = Readonly<{ name: string; topic: string; topicId: unknown }>

export class Session {
  readonly port: number
  readonly #topics = new Map<string, TestTopic>()
  readonly #connect: () => Promise<RawClient>
  #client: RawClient | undefined

  constructor(port: number, connect = () => RawClient.connect(port)) {
    this.#connect = connect
    this.port = port
  }

  /** Returns the response, or the error code `closed` or `silent`. Fields that the version lacks are dropped. */
  async send(api: string, version: number, body: Struct, timeoutMs = 2 * TIMEOUT_MS): Promise<Struct> {
    const { request, response } = apiNamed(api)
    const client = (this.#client ??= await this.#connect())
    await client.send(
      frameOf(request, version, forVersion({ kind: 'struct', fields: request.fields }, version, body) as Struct),
    )
    // There is no response, so another request shows whether the connection is still open.
    if (body['acks'] === 0) return this.send('Metadata', 12, { topics: [] })
    const frame = await client.nextFrame(timeoutMs).catch(() => undefined)
    if (frame !== undefined) return decodeResponse(response, version, frame)
    const errorCode = client.isEnded ? 'closed' : 'silent'
    await this.close()
    return { errorCode }
  }

  /** Sends a setup request, which must succeed. */
  require(api: string, version: number, body: Struct): Promise<Struct> {
    const attempt = async (): Promise<Struct | undefined> => {
      const response = await this.send(api, version, body)
      const errors = valuesOf(response, /errorCode$/i).filter((code) => code !== ErrorCode.NONE)
      assert.ok(
        errors.every((code) => NOT_READY.includes(code)),
        `${api} failed with ${errors.join()}`,
      )
      return errors.length === 0 ? response : undefined
    }
    return waitFor(`${api} to succeed`, 3 * TIMEOUT_MS, attempt, 5)
  }

  /** Creates the topic on first use, with batches of three records in its first partition. */
  async topic(name: string, config: Struct = {}, batchCount = 1, numPartitions = 1): Promise<TestTopic> {
    const known = this.#topics.get(name)
    if (known !== undefined) return known
    const configs = Object.entries({ 'retention.ms': '-1', ...config }).map(([key, value]) => ({ name: key, value }))
    const topics = [{ name, numPartitions, replicationFactor: 1, configs }]
    const [topicId] = valuesOf(await this.require('CreateTopics', 7, { topics, timeoutMs: TIMEOUT_MS }), /^topicId$/)
    for (let i = 0; i < batchCount; i++) await this.require('Produce', 9, produceBody(name, batch()))
    const topic = { name, topic: name, topicId }
    this.#topics.set(name, topic)
    return topic
  }

  /** A topic that may not exist, under its name and its id. */
  async named(name: string): Promise<TestTopic> {
    const metadata = await this.send('Metadata', 12, { topics: [{ name }], allowAutoTopicCreation: false })
    const [topicId] = valuesOf(metadata, /^topicId$/)
    return { name, topic: name, topicId: topicId === ZERO_UUID ? UNKNOWN_TOPIC_ID : topicId }
  }

  /** The only member of a new classic group, before SyncGroup. */
  async joinedMember(groupId: string): Promise<Struct> {
    const { memberId, generationId } = await this.require('JoinGroup', 3, joinBody(groupId))
    const assignments = [{ memberId, assignment: Buffer.from('assignment') }]
    return { groupId, memberId, generationId, generationIdOrMemberEpoch: generationId, assignments }
  }

  async stableMember(groupId: string): Promise<Struct> {
    const member = await this.joinedMember(groupId)
    await this.require('SyncGroup', 3, member)
    return member
  }

  async producer(
    transactionalId: string | null,
  ): Promise<{ transactionalId: string | null; producerId: number; producerEpoch: number }> {
    // The first look-up creates the coordinator's topic.
    if (transactionalId !== null) await this.require('FindCoordinator', 3, { key: transactionalId, keyType: 1 })
    const response = await this.require('InitProducerId', 4, { transactionalId, transactionTimeoutMs: 600_000 })
    return {
      transactionalId,
      producerId: Number(response['producerId']),
      producerEpoch: Number(response['producerEpoch']),
    }
  }

  /** An open transaction that includes the offsets of the group with the same id. */
  async transaction(id: string): Promise<Struct> {
    const transaction = { ...(await this.producer(id)), groupId: id }
    await this.require('AddOffsetsToTxn', 3, transaction)
    return transaction
  }

  async close(): Promise<void> {
    await this.#client?.close()
    this.#client = undefined
  }
}
