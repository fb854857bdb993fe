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

const retryMs = 50

export interface Subscription {
  readonly topic: string
  readonly partitions: number
  readonly heartbeatMs: number
  readonly sessionTimeoutMs: number
  readonly rebalanceTimeoutMs: number
  /** Heartbeats of the consumer protocol leave out what has not changed. Only for a broker that stays up. */
  readonly isBrief?: boolean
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

  async open(): Promise<WireClient> {
    if (this.#isClosed) throw new Error('closed')
    const client = (this.#client ??= await WireClient.connect(this.#address))
    // Closed while it was being made.
    if (this.#hasClosed()) await client.close()
    return client
  }

  /** Throws a {@link ConnectionLostError}. */
  async call<Request extends Message, Response extends Message>(
    messages: Api<Request, Response>,
    version: number,
    body: Input<Request>,
  ): Promise<Decoded<Response>> {
    try {
      return await (await this.open()).call(messages, version, body)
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

export abstract class GroupMember {
  protected readonly connection: Connection
  protected readonly ledger: GroupLedger
  protected readonly subscription: Subscription
  protected memberId = ''
  /** The generation, in the classic protocol. 0: it has to join. */
  protected epoch = 0
  protected owned: readonly number[] = []
  #isLeaving = false

  constructor(address: Address, ledger: GroupLedger, subscription: Subscription) {
    this.connection = new Connection(address)
    this.ledger = ledger
    this.subscription = subscription
  }

  get view(): MemberView {
    return { id: this.memberId, epoch: this.epoch, owned: this.owned }
  }

  get isRebalancing(): boolean {
    return this.epoch === 0
  }

  /** Optional: keeps the time for it out of a measurement. */
  async connect(): Promise<void> {
    await this.connection.open()
  }

  /** Joins, and goes on until it leaves or is killed. Whatever should not happen is in the ledger. */
  async run(): Promise<void> {
    while (!this.#isLeaving) {
      try {
        await this.step()
      } catch (error) {
        if (!(error instanceof ConnectionLostError)) {
          this.ledger.fail(`a member could not go on: ${String(error)}`)
          return
        }
        await sleep(retryMs)
      }
    }
  }

  /** Whoever can't say goodbye is missed after its session. */
  async leave(): Promise<void> {
    this.#isLeaving = true
    this.ledger.gone(this.memberId)
    try {
      const code = await this.sayGoodbye()
      if (code !== 0 && code !== ErrorCode.UNKNOWN_MEMBER_ID && !isLoading(code)) {
        this.ledger.fail(`leaving was answered with ${errorInfo(code).name}`)
      }
    } catch (error) {
      if (!(error instanceof ConnectionLostError)) throw error
    } finally {
      await this.connection.close()
    }
  }

  /** It falls silent. */
  async kill(): Promise<void> {
    this.#isLeaving = true
    this.ledger.gone(this.memberId)
    await this.connection.close()
  }

  protected hasLeft(): boolean {
    return this.#isLeaving
  }

  protected abstract step(): Promise<void>

  /** Returns the error code. */
  protected abstract sayGoodbye(): Promise<number>
}

export class ClassicMember extends GroupMember {
  protected async step(): Promise<void> {
    if (this.epoch === 0) {
      await this.#rebalance()
    } else {
      await sleep(this.subscription.heartbeatMs)
      if (!this.hasLeft()) await this.#beat()
    }
  }

  protected async sayGoodbye(): Promise<number> {
    if (this.memberId === '') return 0
    const request = { groupId: this.ledger.group, members: [{ memberId: this.memberId, groupInstanceId: null }] }
    return (await this.connection.call(leaveGroupApi, 4, request)).errorCode
  }

  async #rebalance(): Promise<void> {
    const { topic, sessionTimeoutMs, rebalanceTimeoutMs } = this.subscription
    const joined = await this.connection.call(joinGroupApi, 7, {
      ...{ groupId: this.ledger.group, sessionTimeoutMs, rebalanceTimeoutMs },
      ...{ memberId: this.memberId, groupInstanceId: null, protocolType: 'consumer' },
      protocols: [{ name: 'cards', metadata: subscriptionTo(topic) }],
    })
    if (this.hasLeft()) return
    if (joined.errorCode === ErrorCode.MEMBER_ID_REQUIRED) this.memberId = joined.memberId
    else if (joined.errorCode !== 0) await this.#heed('JoinGroup', joined.errorCode)
    else await this.#sync(joined)
  }

  async #sync({ generationId, leader, memberId, members }: Decoded<typeof joinGroupApi.response>): Promise<void> {
    this.memberId = memberId
    const isLeader = leader === memberId
    const mark = this.ledger.mark()
    const synced = await this.connection.call(syncGroupApi, 5, {
      ...{ groupId: this.ledger.group, generationId, memberId, groupInstanceId: null },
      ...{ protocolType: 'consumer', protocolName: 'cards' },
      assignments: isLeader ? this.#deal(members.map((member) => member.memberId)) : [],
    })
    if (this.hasLeft()) return
    if (synced.errorCode !== 0) {
      await this.#heed('SyncGroup', synced.errorCode)
      return
    }
    const { assignment } = synced
    this.owned = Array.from({ length: assignment.length / 4 }, (_, index) => assignment.readInt32LE(index * 4))
    this.epoch = generationId
    this.ledger.joined(memberId, generationId, mark)
    this.ledger.given(memberId, generationId, this.owned, mark)
  }

  /** Deals the partitions out like cards. */
  #deal(memberIds: readonly string[]): { memberId: string; assignment: Buffer }[] {
    return memberIds.map((memberId, place) => {
      const all = Array.from({ length: this.subscription.partitions }, (_, index) => index)
      const own = all.filter((index) => index % memberIds.length === place)
      return { memberId, assignment: Buffer.from(Int32Array.from(own).buffer) }
    })
  }

  async #beat(): Promise<void> {
    const body = { groupId: this.ledger.group, generationId: this.epoch, memberId: this.memberId }
    const mark = this.ledger.mark()
    const request = { ...body, groupInstanceId: null }
    const { errorCode } = await this.connection.call(heartbeatApi, 3, request)
    if (this.hasLeft()) return
    if (errorCode === 0) this.ledger.confirmed(this.memberId, this.epoch, mark)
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
      this.ledger.fail(`${what} of ${this.memberId} was answered with ${errorInfo(code).name}`)
      await sleep(retryMs)
    }
    this.ledger.gone(this.memberId)
    if (!mayKeepId) this.memberId = ''
    this.epoch = 0
    this.owned = []
  }
}

export class ConsumerMember extends GroupMember {
  protected override memberId: string = randomUUID()
  #topicId = ''
  /** It has got partitions, and has not said so yet. */
  #hasNews = false

  override get isRebalancing(): boolean {
    return this.epoch === 0 || this.#hasNews
  }

  protected async step(): Promise<void> {
    await this.#beat()
    if (!this.isRebalancing) await sleep(this.subscription.heartbeatMs)
  }

  protected async sayGoodbye(): Promise<number> {
    return (await this.#call(-1)).errorCode
  }

  /** By default it always says everything, as clients do after a failure: an answer may have been lost. */
  #call(memberEpoch: number): Promise<Decoded<typeof consumerGroupHeartbeatApi.response>> {
    const { topic, rebalanceTimeoutMs, isBrief = false } = this.subscription
    const topicPartitions = this.owned.length === 0 ? [] : [{ topicId: this.#topicId, partitions: [...this.owned] }]
    const saysAll = memberEpoch === 0 || (memberEpoch > 0 && !isBrief)
    return this.connection.call(consumerGroupHeartbeatApi, 1, {
      ...{ groupId: this.ledger.group, memberId: this.memberId, memberEpoch },
      ...(saysAll && { rebalanceTimeoutMs, subscribedTopicNames: [topic] }),
      ...((saysAll || (memberEpoch > 0 && this.#hasNews)) && { topicPartitions }),
    })
  }

  async #beat(): Promise<void> {
    const mark = this.ledger.mark()
    const isJoining = this.epoch === 0
    const answer = await this.#call(this.epoch)
    if (this.hasLeft()) return
    if (answer.errorCode !== 0) {
      await this.#heed(answer.errorCode, answer.errorMessage)
      return
    }
    this.epoch = answer.memberEpoch
    if (isJoining) this.ledger.joined(this.memberId, this.epoch, mark)
    this.#topicId = answer.assignment?.topicPartitions[0]?.topicId ?? this.#topicId
    const owned = answer.assignment?.topicPartitions.flatMap(({ partitions }) => partitions)
    // Whoever says everything is told everything.
    this.#hasNews = owned !== undefined && !isSame(owned, this.owned)
    if (owned !== undefined && this.#hasNews) {
      this.owned = owned
      this.ledger.given(this.memberId, this.epoch, owned, mark)
    } else {
      this.ledger.confirmed(this.memberId, this.epoch, mark)
    }
  }

  async #heed(code: number, message: string | null): Promise<void> {
    if (isLoading(code)) {
      await sleep(retryMs)
      return
    }
    if (code !== ErrorCode.FENCED_MEMBER_EPOCH && code !== ErrorCode.UNKNOWN_MEMBER_ID) {
      this.ledger.fail(`the heartbeat of ${this.memberId} was answered with ${errorInfo(code).name}: ${message ?? ''}`)
      await sleep(retryMs)
    }
    this.ledger.gone(this.memberId)
    this.epoch = 0
    this.owned = []
    this.#hasNews = false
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
