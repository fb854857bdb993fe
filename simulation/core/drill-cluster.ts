/** Three brokers and topics of one partition, for drills that place their faults exactly. The ledger hears all that clients do. */
import assert from 'node:assert/strict'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { produceApi } from '../../broker/protocol/messages/00-produce.ts'
import { deleteRecordsApi } from '../../broker/protocol/messages/21-delete-records.ts'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import type { Partition } from '../../broker/replication/partition.ts'
import type { BrokerNode } from '../broker-node.ts'
import type { Condition, SimClient } from '../client.ts'
import type { SimCluster } from '../cluster.ts'
import { valueOf } from '../invariants.ts'
import type { TopicPlan } from '../topic-plan.ts'
import { valuesIn } from '../workload.ts'

const PRODUCE = { ...produceApi, apiVersion: 11 }
const DELETE_RECORDS = { ...deleteRecordsApi, apiVersion: 2 }
const PATIENCE_MS = 40_000
export const TOPIC = 'orders'

export class DrillCluster {
  readonly cluster: SimCluster
  readonly client: SimClient
  readonly #plans: TopicPlan[] = []
  #valueCount = 0

  constructor(cluster: SimCluster) {
    this.cluster = cluster
    this.client = cluster.newClient()
  }

  node(brokerId: number): BrokerNode {
    return this.cluster.brokers[brokerId] ?? assert.fail(`no broker ${brokerId}`)
  }

  async createTopic(assignment = [0, 1, 2], name = TOPIC, configs: TopicPlan['configs'] = {}): Promise<void> {
    const replicas = assignment.length
    const plan = { name, partitions: 1, replicas, minIsr: Math.min(2, replicas), isCompacted: false, assignment }
    await this.until('all brokers join', () => this.cluster.brokers.every(({ broker }) => broker !== undefined))
    await this.cluster.admin.createTopic(this.client, { ...plan, configs })
    this.#plans.push(plan)
  }

  leader(name = TOPIC): Promise<Partition> {
    return this.until('a partition gets a leader', () => this.cluster.probe.leader(name, 0))
  }

  /** Three new records. With `producerId`, they are that producer's first. */
  batch(producerId?: number): Buffer {
    const timestamp = Math.floor(this.client.process.wallMs())
    const records = Array.from({ length: 3 }, () => ({
      timestamp,
      key: null,
      value: valueOf('drill', this.#valueCount++),
    }))
    return encodeBatch({ records, ...(producerId !== undefined && { producerId, producerEpoch: 0, baseSequence: 0 }) })
  }

  /** Sends a batch once, with `acks=all`. Returns whether it was acknowledged. */
  async send(records = this.batch(), name = TOPIC): Promise<boolean> {
    const leader = await this.leader(name)
    const body = { acks: -1, timeoutMs: 1000, topicData: [{ name, partitionData: [{ index: 0, records }] }] }
    const answer = await this.client.call(
      leader.entry.leader,
      PRODUCE,
      body,
      ({ responses }) => responses[0]?.partitionResponses[0],
    )
    if (answer?.errorCode !== ErrorCode.NONE) return false
    for (const [delta, value] of valuesIn(records))
      this.cluster.ledger.acknowledged(leader, answer.baseOffset + delta, value)
    return true
  }

  async write(batchCount = 1, name = TOPIC): Promise<void> {
    for (let left = batchCount; left > 0; left--)
      await this.until('a partition takes records', () => this.send(this.batch(), name))
  }

  async deleteRecords(offset: number): Promise<void> {
    const leader = await this.leader()
    this.cluster.ledger.deletionBegins(leader, offset)
    const body = { timeoutMs: 4000, topics: [{ name: TOPIC, partitions: [{ partitionIndex: 0, offset }] }] }
    const answer = await this.client.call(
      leader.entry.leader,
      DELETE_RECORDS,
      body,
      ({ topics }) => topics[0]?.partitions[0],
    )
    assert.equal(answer?.errorCode, ErrorCode.NONE)
  }

  /** Only these brokers' replica fetches fail from now on. Resolves once those that wait at a leader have run out. */
  async stopFetches(...brokerIds: number[]): Promise<void> {
    this.cluster.world.network.interceptor = ({ name, from, fail }) => {
      const isStopped = name === 'FetchRequest' && brokerIds.some((brokerId) => this.node(brokerId).name === from)
      if (isStopped) fail()
      return isStopped
    }
    await this.client.sleep(1000)
  }

  resumeFetches(): void {
    this.cluster.world.network.interceptor = undefined
  }

  /** Leaves a live follower out of the ISR, and behind, until fetches resume. */
  async leaveBehind(brokerId: number): Promise<void> {
    await this.stopFetches(brokerId)
    await this.write(2)
  }

  /** Nothing survives that was not synced. */
  powerCycle(...brokerIds: number[]): void {
    for (const brokerId of brokerIds) {
      this.node(brokerId).disk.powerLoss()
      this.node(brokerId).crash(true)
    }
    for (const brokerId of brokerIds) this.node(brokerId).start()
  }

  replaceDisk(brokerId: number): void {
    const node = this.node(brokerId)
    node.crash(true)
    node.loseDisk()
    node.start()
  }

  /** A consumer must get all that was acknowledged. */
  async read(name = TOPIC): Promise<void> {
    const { ledger, workload } = this.cluster
    const records = new Map<number, string>()
    let offset = 0
    await this.until('a partition can be read', async () => {
      const { topicId, entry, isEndOffsetKnown } = await this.leader(name)
      const topic = { name, topicId, leaders: new Map([[0, entry.leader]]) }
      const read = isEndOffsetKnown ? await workload.fetch(this.client, topic, 0, offset, 0) : undefined
      if (read === undefined) return false
      for (const [at, value] of read.records) records.set(at, value)
      offset = read.nextOffset
      return offset >= read.highWatermark
    })
    const leader = await this.leader(name)
    ledger.readWhole(leader, ledger.known(leader), records, offset)
  }

  async untilInSync(): Promise<void> {
    await this.until('every replica rejoins the ISR', () => this.cluster.probe.isWhole(this.#plans))
  }

  /** Ends all faults. The replicas must then become equal, with every acknowledged record. */
  async verify(): Promise<void> {
    const { brokers, probe, world } = this.cluster
    this.resumeFetches()
    world.network.mendAll()
    for (const node of brokers) {
      node.diskDelayMs = node.storeLink.delayMs = 0
      if (!node.isStarted) node.start()
    }
    for (const { name } of this.#plans) await this.read(name)
    await this.untilInSync()
    await this.until(
      'replicas become equal',
      () => new Promise<boolean>((resolve) => probe.compareReplicas(this.#plans, resolve)),
    )
  }

  until<T>(invariant: string, condition: Condition<T>): Promise<T> {
    return this.client.until(invariant, condition, { intervalMs: 20, patienceMs: PATIENCE_MS })
  }
}
