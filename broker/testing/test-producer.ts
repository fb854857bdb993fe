/** A transactional producer for tests of whole brokers. Methods resolve with the name of the error. */
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Broker } from '../broker.ts'
import { errorInfo } from '../protocol/error-codes.ts'
import { produceApi } from '../protocol/messages/00-produce.ts'
import { findCoordinatorApi } from '../protocol/messages/10-find-coordinator.ts'
import { initProducerIdApi } from '../protocol/messages/22-init-producer-id.ts'
import { addPartitionsToTxnApi } from '../protocol/messages/24-add-partitions-to-txn.ts'
import { addOffsetsToTxnApi } from '../protocol/messages/25-add-offsets-to-txn.ts'
import { endTxnApi } from '../protocol/messages/26-end-txn.ts'
import { txnOffsetCommitApi } from '../protocol/messages/28-txn-offset-commit.ts'
import { encodeBatch } from '../protocol/records/encode-batch.ts'
import type { Api, Decoded, Input, Message } from '../protocol/schema.ts'
import type { TestCluster } from './test-cluster.ts'

export class TestProducer {
  readonly identity: { transactionalId: string; producerId: number; producerEpoch: number }
  cluster: TestCluster
  readonly #isVersion2: boolean
  readonly #sequences = new Map<string, number>()

  constructor(cluster: TestCluster, transactionalId: string, transactionVersion: 1 | 2) {
    this.cluster = cluster
    this.identity = { transactionalId, producerId: -1, producerEpoch: -1 }
    this.#isVersion2 = transactionVersion === 2
  }

  init(transactionTimeoutMs = 60_000): Promise<string> {
    return withRetries(async () => {
      const response = await this.callCoordinator(initProducerIdApi, 5, {
        ...this.identity,
        transactionTimeoutMs,
      })
      return this.#adopt(response)
    })
  }

  /** Adds the partition as its protocol requires, and writes one record. */
  async send(topic: string, partition: number, value: string): Promise<void> {
    if (!this.#isVersion2) assert.equal(await this.add(topic, partition), 'NONE')
    const key = `${topic} ${partition} ${this.identity.producerId} ${this.identity.producerEpoch}`
    const sequence = this.#sequences.get(key) ?? 0
    this.#sequences.set(key, sequence + 1)
    assert.equal(await withRetries(() => this.#produce(topic, partition, value, sequence)), 'NONE')
  }

  add(name: string, partition: number): Promise<string> {
    return withRetries(async () => {
      const response = await this.callCoordinator(addPartitionsToTxnApi, 3, {
        v3AndBelowTransactionalId: this.identity.transactionalId,
        v3AndBelowProducerId: this.identity.producerId,
        v3AndBelowProducerEpoch: this.identity.producerEpoch,
        v3AndBelowTopics: [{ name, partitions: [partition] }],
      })
      return response.resultsByTopicV3AndBelow[0]?.resultsByPartition[0]?.partitionErrorCode ?? -1
    })
  }

  /** One Produce request, without retries. */
  async produce(topic: string, partition: number, value: string, sequence: number, version?: number): Promise<string> {
    return errorInfo(await this.#produce(topic, partition, value, sequence, version)).name
  }

  async sendOffset(groupId: string, name: string, committedOffset: number): Promise<string> {
    const { cluster } = this
    const body = { ...this.identity, groupId, topics: [{ name, partitions: [{ partitionIndex: 0, committedOffset }] }] }
    return withRetries(async () => {
      const broker = await this.#find(0, groupId)
      if (!this.#isVersion2) {
        const { errorCode } = await this.callCoordinator(addOffsetsToTxnApi, 4, body)
        if (errorCode !== 0) return errorCode
      }
      const { topics } = await cluster.call(txnOffsetCommitApi, this.#isVersion2 ? 5 : 4, body, undefined, broker)
      return topics[0]?.partitions[0]?.errorCode ?? -1
    })
  }

  end(committed: boolean, version = this.#isVersion2 ? 5 : 4): Promise<string> {
    return withRetries(async () =>
      this.#adopt(await this.callCoordinator(endTxnApi, version, { ...this.identity, committed })),
    )
  }

  /** Another instance with the same id and epoch. */
  clone(): TestProducer {
    const clone = new TestProducer(this.cluster, '', this.#isVersion2 ? 2 : 1)
    Object.assign(clone.identity, this.identity)
    return clone
  }

  async callCoordinator<Request extends Message, Response extends Message>(
    messages: Api<Request, Response>,
    version: number,
    body: Input<Request>,
  ): Promise<Decoded<Response>> {
    return this.cluster.call(messages, version, body, undefined, await this.#find(1, this.identity.transactionalId))
  }

  async #find(keyType: number, key: string): Promise<Broker | undefined> {
    const { nodeId } = await this.cluster.call(findCoordinatorApi, 3, { keyType, key })
    return this.cluster.brokers[nodeId]
  }

  async #produce(
    name: string,
    index: number,
    value: string,
    baseSequence: number,
    version = this.#isVersion2 ? 12 : 11,
  ): Promise<number> {
    const { cluster, identity } = this
    const records = encodeBatch({
      ...identity,
      baseSequence,
      isTransactional: true,
      records: [{ key: null, value, timestamp: Date.now() }],
    })
    const body = {
      ...identity,
      acks: -1,
      timeoutMs: 10_000,
      topicData: [{ name, partitionData: [{ index, records }] }],
    }
    const leader = cluster.brokers[cluster.broker.metadata.partition(name, index)?.leader ?? 0]
    const { responses } = await cluster.call(produceApi, version, body, undefined, leader)
    return responses[0]?.partitionResponses[0]?.errorCode ?? -1
  }

  #adopt({ errorCode, producerId, producerEpoch }: Decoded<typeof endTxnApi.response>): number {
    if (producerId >= 0) Object.assign(this.identity, { producerId, producerEpoch })
    return errorCode
  }
}

async function withRetries(attempt: () => Promise<number>): Promise<string> {
  for (let attempts = 1; ; attempts++) {
    const { name } = errorInfo(await attempt())
    if (!/COORDINATOR|CONCURRENT|NOT_LEADER|NOT_ENOUGH/.test(name) || attempts === 1000) return name
    await sleep(10)
  }
}
