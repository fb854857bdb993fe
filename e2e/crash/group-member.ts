/**
 * Members of groups, as raw requests, so that each answer is seen: they outlive the broker, and can be told to leave, or
 * die without a word. What they are told goes to the ledger of their group.
 */
import { randomUUID } from 'node:crypto'

import { ErrorCode, errorInfo } from '../../broker/protocol/error-codes.ts'
import { joinGroupApi } from '../../broker/protocol/messages/11-join-group.ts'
import { heartbeatApi } from '../../broker/protocol/messages/12-heartbeat.ts'
import { leaveGroupApi } from '../../broker/protocol/messages/13-leave-group.ts'
import { syncGroupApi } from '../../broker/protocol/messages/14-sync-group.ts'
import { consumerGroupHeartbeatApi } from '../../broker/protocol/messages/68-consumer-group-heartbeat.ts'
import type { Api, Decoded, Input, Message } from '../../broker/protocol/schema.ts'
import { type Address, WireClient } from '../bench/wire-client.ts'
import { sleep } from '../../common/testing/wait.ts'
import { isLoading } from './coordinator.ts'
import type { GroupLedger, MemberView } from './group-ledger.ts'

/** Short, so that groups miss their dead soon. */
export const sessionTimeoutMs = 1000
export const heartbeatMs = 150

const rebalanceTimeoutMs = 5000
const retryMs = 50

export interface Subscription {
  readonly topic: string
  readonly topicId: string
  readonly partitions: number
}

export interface GroupMember {
  readonly view: MemberView
  readonly isRebalancing: boolean
  /** Joins, and goes on until it leaves or is killed. Whatever should not happen is in the ledger. */
  run(): Promise<void>
  leave(): Promise<void>
  /** It falls silent. */
  kill(): Promise<void>
}

/** The broker is gone, or the member is dead. */
class ConnectionLostError extends Error {
  override readonly name = 'ConnectionLostError'
}

/** A connection that is made anew when the broker was gone. */
class Connection {
  readonly #address: Address
  #client: WireClient | undefined
  #isClosed = false

  constructor(address: Address) {
    this.#address = address
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** Throws a {@link ConnectionLostError}. */
  async call<Request extends Message, Response extends Message>(
    messages: Api<Request, Response>,
    version: number,
    body: Input<Request>,
  ): Promise<Decoded<Response>> {
    try {
      if (this.#isClosed) throw new Error('closed')
      const client = (this.#client ??= await WireClient.connect(this.#address))
      // Closed while it was being made.
      if (this.#hasClosed()) await client.close()
      return await client.call(messages, version, body)
    } catch (error) {
      this.#client = undefined
      throw new ConnectionLostError(String(error))
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#client?.close()
  }

  #hasClosed(): boolean {
    return this.#isClosed
  }
}

export class ClassicMember implements GroupMember {
  readonly #connection: Connection
  readonly #ledger: GroupLedger
  readonly #subscription: Subscription
  #memberId = ''
  /** 0: it has to join. */
  #generation = 0
  #owned: readonly number[] = []
  #isLeaving = false

  constructor(address: Address, ledger: GroupLedger, subscription: Subscription) {
    this.#connection = new Connection(address)
    this.#ledger = ledger
    this.#subscription = subscription
  }

  get view(): MemberView {
    return { id: this.#memberId, epoch: this.#generation, owned: this.#owned }
  }

  get isRebalancing(): boolean {
    return this.#generation === 0
  }

  run(): Promise<void> {
    return runSteps(this.#connection, this.#ledger, async () => {
      if (this.#isLeaving) return false
      if (this.#generation === 0) {
        await this.#rebalance()
      } else {
        await sleep(heartbeatMs)
        if (!this.#hasLeft()) await this.#beat()
      }
      return true
    })
  }

  async leave(): Promise<void> {
    this.#isLeaving = true
    this.#ledger.gone(this.#memberId)
    const members = [{ memberId: this.#memberId, groupInstanceId: null }]
    await sayGoodbye(this.#connection, this.#ledger, async () => {
      if (this.#memberId === '') return 0
      const request = { groupId: this.#ledger.group, members }
      const { errorCode } = await this.#connection.call(leaveGroupApi, 4, request)
      return errorCode
    })
  }

  async kill(): Promise<void> {
    this.#isLeaving = true
    this.#ledger.gone(this.#memberId)
    await this.#connection.close()
  }

  #hasLeft(): boolean {
    return this.#isLeaving
  }

  async #rebalance(): Promise<void> {
    const joined = await this.#connection.call(joinGroupApi, 7, {
      ...{ groupId: this.#ledger.group, sessionTimeoutMs, rebalanceTimeoutMs },
      ...{ memberId: this.#memberId, groupInstanceId: null, protocolType: 'consumer' },
      protocols: [{ name: 'cards', metadata: subscriptionTo(this.#subscription.topic) }],
    })
    if (this.#hasLeft()) return
    if (joined.errorCode === ErrorCode.MEMBER_ID_REQUIRED) this.#memberId = joined.memberId
    else if (joined.errorCode !== 0) await this.#heed('JoinGroup', joined.errorCode)
    else await this.#sync(joined)
  }

  async #sync({ generationId, leader, memberId, members }: Decoded<typeof joinGroupApi.response>): Promise<void> {
    this.#memberId = memberId
    const isLeader = leader === memberId
    const mark = this.#ledger.mark()
    const synced = await this.#connection.call(syncGroupApi, 5, {
      ...{ groupId: this.#ledger.group, generationId, memberId, groupInstanceId: null },
      ...{ protocolType: 'consumer', protocolName: 'cards' },
      assignments: isLeader ? this.#deal(members.map((member) => member.memberId)) : [],
    })
    if (this.#hasLeft()) return
    if (synced.errorCode !== 0) {
      await this.#heed('SyncGroup', synced.errorCode)
      return
    }
    const { assignment } = synced
    this.#owned = Array.from({ length: assignment.length / 4 }, (_, index) => assignment.readInt32LE(index * 4))
    this.#generation = generationId
    this.#ledger.joined(memberId, generationId, mark)
    this.#ledger.given(memberId, generationId, this.#owned, mark)
  }

  /** Deals the partitions out like cards. */
  #deal(memberIds: readonly string[]): { memberId: string; assignment: Buffer }[] {
    return memberIds.map((memberId, place) => {
      const all = Array.from({ length: this.#subscription.partitions }, (_, index) => index)
      const own = all.filter((index) => index % memberIds.length === place)
      return { memberId, assignment: Buffer.from(Int32Array.from(own).buffer) }
    })
  }

  async #beat(): Promise<void> {
    const body = { groupId: this.#ledger.group, generationId: this.#generation, memberId: this.#memberId }
    const mark = this.#ledger.mark()
    const request = { ...body, groupInstanceId: null }
    const { errorCode } = await this.#connection.call(heartbeatApi, 3, request)
    if (this.#hasLeft()) return
    if (errorCode === 0) this.#ledger.confirmed(this.#memberId, this.#generation, mark)
    else await this.#heed('Heartbeat', errorCode)
  }

  /** Does what an error asks for. */
  async #heed(what: string, code: number): Promise<void> {
    if (isLoading(code)) {
      await sleep(retryMs)
      return
    }
    const mayKeepId = code === ErrorCode.REBALANCE_IN_PROGRESS || code === ErrorCode.ILLEGAL_GENERATION
    if (!mayKeepId && code !== ErrorCode.UNKNOWN_MEMBER_ID) {
      this.#ledger.fail(`${what} of ${this.#memberId} was answered with ${errorInfo(code).name}`)
      await sleep(retryMs)
    }
    this.#ledger.gone(this.#memberId)
    if (!mayKeepId) this.#memberId = ''
    this.#generation = 0
    this.#owned = []
  }
}

export class ConsumerMember implements GroupMember {
  readonly #connection: Connection
  readonly #ledger: GroupLedger
  readonly #subscription: Subscription
  readonly #memberId = randomUUID()
  #epoch = 0
  #owned: readonly number[] = []
  /** It has got partitions, and has not said so yet. */
  #hasNews = false
  #isLeaving = false

  constructor(address: Address, ledger: GroupLedger, subscription: Subscription) {
    this.#connection = new Connection(address)
    this.#ledger = ledger
    this.#subscription = subscription
  }

  get view(): MemberView {
    return { id: this.#memberId, epoch: this.#epoch, owned: this.#owned }
  }

  get isRebalancing(): boolean {
    return this.#epoch === 0 || this.#hasNews
  }

  run(): Promise<void> {
    return runSteps(this.#connection, this.#ledger, async () => {
      if (this.#isLeaving) return false
      await this.#beat()
      if (!this.#hasNews && this.#epoch > 0) await sleep(heartbeatMs)
      return true
    })
  }

  async leave(): Promise<void> {
    this.#isLeaving = true
    this.#ledger.gone(this.#memberId)
    await sayGoodbye(this.#connection, this.#ledger, async () => {
      const { errorCode } = await this.#call(-1)
      return errorCode
    })
  }

  async kill(): Promise<void> {
    this.#isLeaving = true
    this.#ledger.gone(this.#memberId)
    await this.#connection.close()
  }

  #hasLeft(): boolean {
    return this.#isLeaving
  }

  /** Always says everything, as clients do after a failure: an answer may have been lost. */
  #call(memberEpoch: number): Promise<Decoded<typeof consumerGroupHeartbeatApi.response>> {
    const { topic, topicId } = this.#subscription
    const topicPartitions = this.#owned.length === 0 ? [] : [{ topicId, partitions: [...this.#owned] }]
    return this.#connection.call(consumerGroupHeartbeatApi, 1, {
      ...{ groupId: this.#ledger.group, memberId: this.#memberId, memberEpoch },
      ...(memberEpoch < 0 ? {} : { rebalanceTimeoutMs, subscribedTopicNames: [topic], topicPartitions }),
    })
  }

  async #beat(): Promise<void> {
    const mark = this.#ledger.mark()
    const isJoining = this.#epoch === 0
    const answer = await this.#call(this.#epoch)
    if (this.#hasLeft()) return
    if (answer.errorCode !== 0) {
      await this.#heed(answer.errorCode, answer.errorMessage)
      return
    }
    this.#epoch = answer.memberEpoch
    if (isJoining) this.#ledger.joined(this.#memberId, this.#epoch, mark)
    const owned = answer.assignment?.topicPartitions.flatMap(({ partitions }) => partitions)
    // Whoever says everything is told everything.
    this.#hasNews = owned !== undefined && !isSame(owned, this.#owned)
    if (owned !== undefined && this.#hasNews) {
      this.#owned = owned
      this.#ledger.given(this.#memberId, this.#epoch, owned, mark)
    } else {
      this.#ledger.confirmed(this.#memberId, this.#epoch, mark)
    }
  }

  async #heed(code: number, message: string | null): Promise<void> {
    if (isLoading(code)) {
      await sleep(retryMs)
      return
    }
    if (code !== ErrorCode.FENCED_MEMBER_EPOCH && code !== ErrorCode.UNKNOWN_MEMBER_ID) {
      this.#ledger.fail(
        `the heartbeat of ${this.#memberId} was answered with ${errorInfo(code).name}: ${message ?? ''}`,
      )
      await sleep(retryMs)
    }
    this.#ledger.gone(this.#memberId)
    this.#epoch = 0
    this.#owned = []
    this.#hasNews = false
  }
}

/** Does one step after the other until one says that it was the last, or the connection is closed for good. */
async function runSteps(connection: Connection, ledger: GroupLedger, step: () => Promise<boolean>): Promise<void> {
  while (!connection.isClosed) {
    try {
      if (!(await step())) return
    } catch (error) {
      if (!(error instanceof ConnectionLostError)) {
        ledger.fail(`a member could not go on: ${String(error)}`)
        return
      }
      await sleep(retryMs)
    }
  }
}

/** Whoever can't say goodbye is missed after its session. */
async function sayGoodbye(connection: Connection, ledger: GroupLedger, say: () => Promise<number>): Promise<void> {
  try {
    const code = await say()
    if (code !== 0 && code !== ErrorCode.UNKNOWN_MEMBER_ID && !isLoading(code)) {
      ledger.fail(`leaving was answered with ${errorInfo(code).name}`)
    }
  } catch (error) {
    if (!(error instanceof ConnectionLostError)) throw error
  } finally {
    await connection.close()
  }
}

function isSame(some: readonly number[], others: readonly number[]): boolean {
  return some.length === others.length && some.every((each) => others.includes(each))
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
