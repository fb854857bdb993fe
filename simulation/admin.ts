/** Administers topics all along: makes them, moves their replicas, deletes their oldest records, or them, and makes them again. */
import type { TopicPlan } from './topic-plan.ts'
import { ErrorCode } from '../broker/protocol/error-codes.ts'
import { createTopicsApi } from '../broker/protocol/messages/19-create-topics.ts'
import { deleteTopicsApi } from '../broker/protocol/messages/20-delete-topics.ts'
import { deleteRecordsApi } from '../broker/protocol/messages/21-delete-records.ts'
import { electLeadersApi } from '../broker/protocol/messages/43-elect-leaders.ts'
import { alterPartitionReassignmentsApi } from '../broker/protocol/messages/45-alter-partition-reassignments.ts'
import { randomInt } from '../common/random.ts'
import type { SimClient } from './client.ts'
import type { Ledger } from './invariants.ts'
import type { Workload } from './workload.ts'

const CREATE_TOPICS = { ...createTopicsApi, apiVersion: 7 }
const DELETE_TOPICS = { ...deleteTopicsApi, apiVersion: 5 }
const DELETE_RECORDS = { ...deleteRecordsApi, apiVersion: 2 }
const ELECT_LEADERS = { ...electLeadersApi, apiVersion: 2 }
export const reassignApi = { ...alterPartitionReassignmentsApi, apiVersion: 1 }

export class Admin {
  /** Nothing is moved or deleted any more. */
  isDone = false

  /** Returns once the topic is there, whoever made it. */
  async createTopic(client: SimClient, plan: TopicPlan): Promise<void> {
    const { name, partitions, replicas, minIsr, isCompacted, assignment } = plan
    const placement =
      assignment === undefined
        ? { numPartitions: partitions, replicationFactor: replicas, assignments: [] }
        : { numPartitions: -1, replicationFactor: -1, assignments: [{ partitionIndex: 0, brokerIds: assignment }] }
    for (;;) {
      const configs = [
        { name: 'min.insync.replicas', value: String(minIsr) },
        { name: 'cleanup.policy', value: isCompacted ? 'compact,delete' : 'delete' },
        ...Object.entries(plan.configs ?? {}).map(([key, value]) => ({ name: key, value })),
      ]
      const topics = [{ name, ...placement, configs }]
      const code = await client.call(
        client.anyBroker(),
        CREATE_TOPICS,
        { topics, timeoutMs: 5000, validateOnly: false },
        ({ topics: [created] }) => created?.errorCode,
        10_000,
      )
      if (code === ErrorCode.NONE || code === ErrorCode.TOPIC_ALREADY_EXISTS) return
      await client.sleep(300)
    }
  }

  /** Deletes the topic now and then, and makes it again under its name. */
  async recreate(client: SimClient, plan: TopicPlan): Promise<void> {
    const { random } = client
    for (;;) {
      await client.sleep(randomInt(random, 500, 15_000))
      if (!this.isDone) {
        const code = await client.call(
          client.anyBroker(),
          DELETE_TOPICS,
          { topicNames: [plan.name], timeoutMs: 5000 },
          ({ responses }) => responses[0]?.errorCode,
          10_000,
        )
        client.trace.add('admin', `${plan.name} is to be deleted: ${code ?? 'no answer'}`)
      }
      // A deletion that nobody heard of may still come.
      await this.createTopic(client, plan)
    }
  }

  /**
   * Deletes the oldest records of a partition now and then: up to any that was acknowledged, in whatever batch it is, or all that
   * there are; then the log stays empty for a while.
   */
  async trim(client: SimClient, plan: TopicPlan, ledger: Ledger, workload: Workload): Promise<void> {
    const { random } = client
    for (;;) {
      await client.sleep(randomInt(random, 1000, 15_000))
      workload.resting.delete(plan.name)
      const partition = randomInt(random, 0, plan.partitions - 1)
      const isAll = !this.isDone && random.next() < 0.4
      if (isAll) {
        workload.resting.set(plan.name, partition)
        await client.sleep(500)
      }
      const topic = await client.topic(plan.name)
      const leader = topic?.leaders.get(partition)
      if (this.isDone || topic === undefined || leader === undefined) continue
      const at = { topicId: topic.topicId, partition }
      const { acknowledged, read } = ledger.known(at)
      const offsets = [...acknowledged.keys()]
      const offset = isAll
        ? Math.max(-1, ...offsets, ...read.keys()) + 1
        : (offsets[randomInt(random, 0, Math.max(0, offsets.length - 1))] ?? 0)
      ledger.deletionBegins(at, offset)
      const topics = [{ name: plan.name, partitions: [{ partitionIndex: partition, offset }] }]
      const code = await client.call(
        leader,
        DELETE_RECORDS,
        { topics, timeoutMs: 5000 },
        ({ topics: [deleted] }) => deleted?.partitions[0]?.errorCode,
        10_000,
      )
      client.trace.add('admin', `${plan.name}-${partition} is to begin at ${offset}: ${code ?? 'no answer'}`)
    }
  }

  /**
   * Moves replicas, sometimes to more or fewer brokers than before, takes moves back and has preferred leaders elected, now and
   * then, until it is done. There are never fewer replicas than `min.insync.replicas`, on which all promises rest.
   */
  async administer(client: SimClient, plan: TopicPlan, brokerCount: number): Promise<void> {
    const { random } = client
    for (;;) {
      await client.sleep(randomInt(random, 1000, 15_000))
      if (this.isDone) continue
      const partition = randomInt(random, 0, plan.partitions - 1)
      const kind = random.next()
      if (kind < 0.3) {
        const topicPartitions = [{ topic: plan.name, partitions: [partition] }]
        const body = { electionType: 0, topicPartitions, timeoutMs: 5000 }
        await client.call(client.anyBroker(), ELECT_LEADERS, body, () => true, 10_000)
        continue
      }
      const all = Array.from({ length: brokerCount }, (_, brokerId) => ({ brokerId, order: random.next() }))
      const count = random.next() < 0.3 ? randomInt(random, plan.minIsr, brokerCount) : plan.replicas
      const target = all.sort((a, b) => a.order - b.order).slice(0, count)
      const replicas = kind < 0.5 ? null : target.map(({ brokerId }) => brokerId)
      const topics = [{ name: plan.name, partitions: [{ partitionIndex: partition, replicas }] }]
      const body = { timeoutMs: 5000, allowReplicationFactorChange: true, topics }
      const code = await client.call(
        client.anyBroker(),
        reassignApi,
        body,
        ({ responses }) => responses[0]?.partitions[0]?.errorCode,
        10_000,
      )
      const what = replicas === null ? 'is not to move' : `is to move to ${replicas.join()}`
      client.trace.add('admin', `${plan.name}-${partition} ${what}: ${code ?? 'no answer'}`)
    }
  }
}
