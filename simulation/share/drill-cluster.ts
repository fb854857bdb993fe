/** Three brokers in known roles, one partition with one share group, and the steps that share drills are made of. */
import assert from 'node:assert/strict'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { electLeadersApi } from '../../broker/protocol/messages/43-elect-leaders.ts'
import { alterPartitionReassignmentsApi } from '../../broker/protocol/messages/45-alter-partition-reassignments.ts'
import { ConfigResourceType } from '../../broker/admin/config-resources.ts'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import { Admin } from '../admin.ts'
import type { BrokerNode } from '../broker-node.ts'
import type { SimClient } from '../client.ts'
import { valueOf, type TopicPartition } from '../invariants.ts'
import type { InterceptedRequest } from '../network.ts'
import { produce } from '../transactions/apis.ts'
import { alterConfigs } from './apis.ts'
import type { GroupPlan, ShareContext } from './context.ts'
import { deadLetterPlan } from './dead-letters.ts'
import { SimShareGroup } from './group.ts'
import type { FetchOptions, SimMember } from './member.ts'

const QUEUE = 'queue'
const ELECT = { ...electLeadersApi, apiVersion: 2 }
const REASSIGN = { ...alterPartitionReassignmentsApi, apiVersion: 1 }

export interface DrillOptions {
  readonly autoOffsetReset?: GroupPlan['autoOffsetReset']
  /** The partition has two replicas, and may be elected uncleanly. */
  readonly isUnclean?: boolean
}

export class DrillCluster {
  readonly context: ShareContext
  readonly client: SimClient
  readonly group: SimShareGroup
  #first = -1
  #topicId = ''
  #valueCount = 0

  constructor(context: ShareContext, { autoOffsetReset = 'earliest' }: DrillOptions) {
    this.context = context
    this.client = context.newClient()
    const plan = { groupId: 'drill', topicName: QUEUE, isCompacted: false, lockMs: 30_000, deliveryLimit: 5 }
    this.group = new SimShareGroup(context, { ...plan, autoOffsetReset })
  }

  /** Coordinates the group, and leads the dead-letter topic. */
  get coordinator(): BrokerNode {
    return this.#node(0)
  }

  /** Leads the partition at first. */
  get leader(): BrokerNode {
    return this.#node(1)
  }

  /** Next in line to lead it. */
  get follower(): BrokerNode {
    return this.#node(2)
  }

  get at(): TopicPartition {
    return { topicId: this.#topicId, partition: 0 }
  }

  /** As the store says. */
  get leaderId(): number {
    return this.context.probe.leader(QUEUE, 0)?.entry.leader ?? -1
  }

  async start({ isUnclean = false }: DrillOptions): Promise<void> {
    const { client, group } = this
    await group.configure()
    while ((await client.coordinator(group.plan.groupId)) === undefined) await client.sleep(300)
    await this.client.untilSeen(() => group.coordinatorId !== undefined)
    this.#first = group.coordinatorId ?? -1
    const ids = (...nodes: BrokerNode[]): number[] => nodes.map(({ brokerId }) => brokerId)
    const letters = deadLetterPlan(3)
    await new Admin().createTopic(client, { ...letters, assignment: ids(this.coordinator, this.follower, this.leader) })
    await new Admin().createTopic(client, {
      ...{ ...letters, name: QUEUE, minIsr: isUnclean ? 1 : 2 },
      configs: { 'unclean.leader.election.enable': String(isUnclean) },
      assignment: ids(this.leader, this.follower, ...(isUnclean ? [] : [this.coordinator])),
    })
    await this.client.untilSeen(() => this.leaderId >= 0)
    this.#topicId = this.context.probe.leader(QUEUE, 0)?.topicId ?? ''
  }

  /** Appends one batch. */
  async produce(count: number): Promise<void> {
    const values = Array.from({ length: count }, () => valueOf('drill', this.#valueCount++))
    const records = encodeBatch({
      records: values.map((value) => ({ timestamp: this.client.process.wallMs(), key: null, value })),
    })
    const body = { acks: -1, timeoutMs: 4000, topicData: [{ name: QUEUE, partitionData: [{ index: 0, records }] }] }
    const result = await this.client.call(
      this.leaderId,
      produce,
      body,
      ({ responses }) => responses[0]?.partitionResponses[0],
    )
    assert.equal(result?.errorCode, ErrorCode.NONE)
    for (const [index, value] of values.entries())
      this.context.ledger.acknowledged(this.at, result.baseOffset + index, value)
  }

  async join(): Promise<SimMember> {
    const member = this.group.newMember()
    while (!(await member.heartbeat())) await this.client.sleep(300)
    return member
  }

  /** The offsets that one fetch acquires. It outlasts a new leader's wait for its predecessor (Q16). */
  async fetch(member: SimMember, options?: FetchOptions, brokerId = this.leaderId): Promise<number[]> {
    const [acquired] = (await member.fetch(brokerId, [this.at], { maxWaitMs: 1500, ...options })) ?? []
    return [...(acquired?.values.keys() ?? [])]
  }

  /** Through the coordinator. Empty: none. */
  async setDeadLetterTopic(value: string): Promise<void> {
    const configs = [{ name: 'errors.deadletterqueue.topic.name', value }]
    const resources = [{ resourceType: ConfigResourceType.Group, resourceName: this.group.plan.groupId, configs }]
    const { brokerId } = this.coordinator
    const errorCode = await this.client.call(
      brokerId,
      alterConfigs,
      { resources },
      ({ responses }) => responses[0]?.errorCode,
    )
    assert.equal(errorCode, ErrorCode.NONE)
  }

  reassign(...nodes: BrokerNode[]): Promise<void> {
    return this.move(QUEUE, 0, nodes)
  }

  async move(name: string, partitionIndex: number, nodes: readonly BrokerNode[]): Promise<void> {
    const partitions = [{ partitionIndex, replicas: nodes.map(({ brokerId }) => brokerId) }]
    await this.client.call(this.coordinator.brokerId, REASSIGN, { topics: [{ name, partitions }] }, () => true)
  }

  acknowledge(
    member: SimMember,
    type: number,
    offsets: readonly number[],
    brokerId = this.leaderId,
  ): Promise<number | undefined> {
    return member.acknowledge(brokerId, { at: this.at, types: new Map(offsets.map((offset) => [offset, type])) })
  }

  /** Takes the leader's requests of this name off the network: the next one, or all until `failOver`. */
  intercept(name: string, isLasting = false): Promise<InterceptedRequest> {
    const { network } = this.context.world
    return new Promise((resolve) => {
      network.interceptor = (request) => {
        if (request.name !== name || request.from !== this.leader.name) return false
        if (!isLasting) network.interceptor = undefined
        resolve(request)
        return true
      }
    })
  }

  /** Kills the first leader, and returns once the follower leads. */
  async failOver(): Promise<void> {
    this.leader.crash(false)
    this.context.world.network.interceptor = undefined
    await this.client.untilSeen(() => this.leaderId === this.follower.brokerId)
  }

  /** Has the follower elected, while the first leader lives on. */
  async electFollower(): Promise<void> {
    const { client, follower, leader, coordinator } = this
    await this.reassign(follower, leader, coordinator)
    while (this.leaderId !== follower.brokerId) {
      await client.call(
        coordinator.brokerId,
        ELECT,
        { topicPartitions: [{ topic: QUEUE, partitions: [0] }] },
        () => true,
      )
      await client.sleep(100)
    }
  }

  #node(role: number): BrokerNode {
    return this.context.brokers[(this.#first + role) % 3] ?? assert.fail('the drill has not started')
  }
}
