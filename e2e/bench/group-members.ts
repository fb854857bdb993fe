/** Members of groups as raw requests, many in one process: of the classic protocol, and of the consumer protocol (KIP-848). */
import { randomUUID } from 'node:crypto'

import { consumerGroupHeartbeatApi } from '../../broker/protocol/messages/68-consumer-group-heartbeat.ts'
import { heartbeatApi } from '../../broker/protocol/messages/12-heartbeat.ts'
import { joinGroupApi } from '../../broker/protocol/messages/11-join-group.ts'
import { leaveGroupApi } from '../../broker/protocol/messages/13-leave-group.ts'
import { syncGroupApi } from '../../broker/protocol/messages/14-sync-group.ts'
import type { Decoded, Input } from '../../broker/protocol/schema.ts'
import { sleep } from '../../common/testing/wait.ts'
import type { WireClient } from './wire-client.ts'

/** Members ask this often whether there is news. */
const HEARTBEAT_MS = 100
const REBALANCE_TIMEOUT_MS = 60_000
const SESSION_TIMEOUT_MS = 30_000

const REBALANCE_IN_PROGRESS = 27
const MEMBER_ID_REQUIRED = 79

export interface Membership {
  readonly groupId: string
  readonly topic: string
  readonly partitions: number
}

export interface Member {
  /** Which rebalance it has ended: members of one group that all say the same are of one mind. */
  readonly epoch: number
  readonly owned: readonly number[]
  /** Joins, and goes on until it is to leave. */
  run(): Promise<void>
  leave(): Promise<void>
}

export class ClassicMember implements Member {
  /** 0 while it rebalances. */
  epoch = 0
  owned: readonly number[] = []
  readonly #client: WireClient
  readonly #membership: Membership
  #memberId = ''
  #isLeaving = false

  constructor(client: WireClient, membership: Membership) {
    this.#client = client
    this.#membership = membership
  }

  async run(): Promise<void> {
    while (!this.#isLeaving) {
      this.epoch = 0
      const joined = await this.#join()
      const assignment = await this.#sync(joined)
      if (assignment === undefined) continue
      this.owned = assignment
      this.epoch = joined.generationId
      while (await this.#isStable(joined.generationId)) await sleep(HEARTBEAT_MS)
    }
  }

  async leave(): Promise<void> {
    this.#isLeaving = true
    const { groupId } = this.#membership
    const members = [{ memberId: this.#memberId, groupInstanceId: null }]
    const left = await this.#client.call(leaveGroupApi, 4, { groupId, members })
    expectNone('LeaveGroup', left.errorCode)
  }

  async #join(): Promise<Decoded<typeof joinGroupApi.response>> {
    const metadata = subscriptionTo(this.#membership.topic)
    for (;;) {
      const joined = await this.#client.call(joinGroupApi, 7, {
        groupId: this.#membership.groupId,
        ...{ sessionTimeoutMs: SESSION_TIMEOUT_MS, rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS },
        ...{ memberId: this.#memberId, groupInstanceId: null, protocolType: 'consumer' },
        protocols: [{ name: 'bench', metadata }],
      })
      this.#memberId = joined.memberId
      if (joined.errorCode === MEMBER_ID_REQUIRED) continue
      expectNone('JoinGroup', joined.errorCode)
      return joined
    }
  }

  /** What it is assigned; undefined if there is another rebalance by now. The leader deals partitions out like cards. */
  async #sync({ generationId, leader, members }: Decoded<typeof joinGroupApi.response>): Promise<number[] | undefined> {
    const { groupId, partitions } = this.#membership
    const assignments = members.map(({ memberId }, place) => {
      const own = Array.from({ length: partitions }, (_, index) => index).filter(
        (index) => index % members.length === place,
      )
      return { memberId, assignment: Buffer.from(Int32Array.from(own).buffer) }
    })
    const synced = await this.#client.call(syncGroupApi, 5, {
      ...{ groupId, generationId, memberId: this.#memberId, groupInstanceId: null },
      ...{ protocolType: 'consumer', protocolName: 'bench' },
      assignments: leader === this.#memberId ? assignments : [],
    })
    if (synced.errorCode === REBALANCE_IN_PROGRESS) return undefined
    expectNone('SyncGroup', synced.errorCode)
    const { assignment } = synced
    return Array.from({ length: assignment.length / 4 }, (_, index) => assignment.readInt32LE(index * 4))
  }

  #hasLeft(): boolean {
    return this.#isLeaving
  }

  async #isStable(generationId: number): Promise<boolean> {
    if (this.#isLeaving) return false
    const { groupId } = this.#membership
    const body = { groupId, generationId, memberId: this.#memberId, groupInstanceId: null }
    const { errorCode } = await this.#client.call(heartbeatApi, 3, body)
    // What a member hears that has left meanwhile doesn't matter.
    if (this.#hasLeft() || errorCode === REBALANCE_IN_PROGRESS) return false
    expectNone('Heartbeat', errorCode)
    return true
  }
}

export class ConsumerMember implements Member {
  epoch = 0
  owned: readonly number[] = []
  readonly #client: WireClient
  readonly #membership: Membership
  readonly #memberId = randomUUID()
  #isLeaving = false

  constructor(client: WireClient, membership: Membership) {
    this.#client = client
    this.#membership = membership
  }

  async run(): Promise<void> {
    await this.#beat({ memberEpoch: 0, subscribedTopicNames: [this.#membership.topic], topicPartitions: [] })
    while (!this.#isLeaving) {
      await sleep(HEARTBEAT_MS)
      if (!this.#hasLeft()) await this.#beat({ memberEpoch: this.epoch })
    }
  }

  async leave(): Promise<void> {
    this.#isLeaving = true
    await this.#beat({ memberEpoch: -1 })
  }

  #hasLeft(): boolean {
    return this.#isLeaving
  }

  /** One heartbeat, and more as long as they bring a new assignment, each of which is taken at once. */
  async #beat(first: Omit<Input<typeof consumerGroupHeartbeatApi.request>, 'groupId' | 'memberId'>): Promise<void> {
    const identity = { groupId: this.#membership.groupId, memberId: this.#memberId }
    const rebalanceTimeoutMs = first.memberEpoch === 0 ? REBALANCE_TIMEOUT_MS : -1
    for (let said = first; ;) {
      const answer = await this.#client.call(consumerGroupHeartbeatApi, 0, { ...identity, rebalanceTimeoutMs, ...said })
      if (this.#hasLeft()) return
      expectNone('ConsumerGroupHeartbeat', answer.errorCode)
      this.epoch = answer.memberEpoch
      if (answer.assignment === null) return
      const { topicPartitions } = answer.assignment
      this.owned = topicPartitions.flatMap((topic) => topic.partitions)
      said = { memberEpoch: this.epoch, topicPartitions }
    }
  }
}

/** All say that they have ended the same rebalance, and each partition is with one of them, in fair shares. */
export function areOfOneMind(members: readonly Member[], partitions: number): boolean {
  const [first] = members
  if (first === undefined || first.epoch === 0 || members.some(({ epoch }) => epoch !== first.epoch)) return false
  const leastShare = Math.floor(partitions / members.length)
  if (members.some((member) => member.owned.length < leastShare)) return false
  const owned = members.flatMap((member) => member.owned)
  return owned.length === partitions && new Set(owned).size === partitions
}

/** As the consumer protocol of the clients has it: version 1, no user data, nothing owned. */
function subscriptionTo(topic: string): Buffer {
  const bytes = Buffer.alloc(16 + topic.length)
  bytes.writeInt16BE(1, 0)
  bytes.writeInt32BE(1, 2)
  bytes.writeInt16BE(topic.length, 6)
  bytes.write(topic, 8)
  bytes.writeInt32BE(-1, 8 + topic.length)
  return bytes
}

function expectNone(what: string, errorCode: number): void {
  if (errorCode !== 0) throw new Error(`${what} was answered with error ${errorCode}`)
}
