/** A member of a group by the classic protocol, which every broker serves, with the range assignor, which most clients offer. */
import {
  assignedPartitions,
  CONSUMER_PROTOCOL_TYPE,
  encodeAssignment,
  encodeSubscription,
  subscribedTopics,
} from '../../broker/coordinator/group/classic/consumer-protocol.ts'
import { ErrorCode, KafkaError } from '../../broker/protocol/error-codes.ts'
import { joinGroupApi, type JoinGroupResponse } from '../../broker/protocol/messages/11-join-group.ts'
import { heartbeatApi } from '../../broker/protocol/messages/12-heartbeat.ts'
import { leaveGroupApi } from '../../broker/protocol/messages/13-leave-group.ts'
import { syncGroupApi } from '../../broker/protocol/messages/14-sync-group.ts'
import { asError } from '../../common/as-error.ts'
import { checked, type Client } from '../client/client.ts'
import { commitOffsets, type Position } from '../client/group-offsets.ts'
import { sortedBy, warn } from '../client/output.ts'

const SESSION_MS = 45_000
const REBALANCE_MS = 300_000
const HEARTBEAT_MS = 2000
const REJOIN_CODES: readonly number[] = [
  ErrorCode.MEMBER_ID_REQUIRED,
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.UNKNOWN_MEMBER_ID,
]

export class GroupMember {
  readonly group: string
  mustJoin = true
  readonly #client: Client
  readonly #identity: { readonly groupId: string; memberId: string; generationId: number }
  #heartbeats: NodeJS.Timeout | undefined

  constructor(client: Client, group: string) {
    this.group = group
    this.#client = client
    this.#identity = { groupId: group, memberId: '', generationId: -1 }
  }

  /** Resolves with this member's partitions. Heartbeats then go on while the output blocks. */
  async join(topic: string): Promise<readonly number[]> {
    clearInterval(this.#heartbeats)
    for (;;) {
      try {
        const assignment = await this.#client.retrying(() => this.#joinAndSync(topic))
        this.mustJoin = false
        this.#heartbeats = setInterval(() => void this.#heartbeat(), HEARTBEAT_MS)
        return assignedPartitions(assignment)?.find(({ topicName }) => topicName === topic)?.partitions ?? []
      } catch (error) {
        this.#expectRebalance(error)
      }
    }
  }

  /** `isLast`: no later commit can make up for this one. */
  async commit(positions: readonly Position[], isLast: boolean): Promise<void> {
    if (positions.length === 0) return
    const { memberId, generationId } = this.#identity
    try {
      await commitOffsets(this.#client, this.group, positions, { memberId, generationIdOrMemberEpoch: generationId })
    } catch (error) {
      this.#expectRebalance(error)
      const message = `group ${this.group} rebalanced before a commit, so it will read the latest records again`
      if (isLast) this.#client.incomplete(message)
      else warn(message)
    }
  }

  async leave(): Promise<void> {
    clearInterval(this.#heartbeats)
    if (this.#identity.memberId === '') return
    try {
      checked(await this.#client.send(this, [leaveGroupApi, 0, 2], this.#identity), `group ${this.group}`)
    } catch (error) {
      warn(`the group may keep this member for ${SESSION_MS / 1000} s: ${asError(error).message}`)
    }
  }

  async #joinAndSync(topic: string): Promise<Buffer> {
    const identity = this.#identity
    const request = {
      ...identity,
      sessionTimeoutMs: SESSION_MS,
      rebalanceTimeoutMs: REBALANCE_MS,
      protocolType: CONSUMER_PROTOCOL_TYPE,
      protocols: [{ name: 'range', metadata: encodeSubscription([topic]) }],
    }
    const joined = await this.#client.send(this, [joinGroupApi, 4, 7], request, REBALANCE_MS)
    identity.memberId ||= joined.memberId
    identity.generationId = checked(joined, `group ${this.group}`).generationId
    const assignments = await this.#assign(joined.members)
    const synced = await this.#client.send(this, [syncGroupApi, 2, 4], { ...identity, assignments }, REBALANCE_MS)
    return checked(synced, `group ${this.group}`).assignment
  }

  /** Only the leader is given members. They may subscribe to other topics. */
  async #assign(joined: JoinGroupResponse['members']): Promise<{ memberId: string; assignment: Buffer }[]> {
    const members = sortedBy(joined, (each) => each.groupInstanceId ?? each.memberId).map(({ memberId, metadata }) => ({
      memberId,
      topics: subscribedTopics(metadata) ?? [],
    }))
    const { topics } = await this.#client.metadata([...new Set(members.flatMap((each) => each.topics))])
    return members.map((member) => {
      const ranges = member.topics.map((topicName) => {
        const readers = members.filter((each) => each.topics.includes(topicName))
        const all = [...(topics.find(({ name }) => name === topicName)?.partitions.keys() ?? [])]
        return {
          topicName,
          partitions: all.filter((index) => readers[Math.floor((index * readers.length) / all.length)] === member),
        }
      })
      return { memberId: member.memberId, assignment: encodeAssignment(0, ranges) }
    })
  }

  async #heartbeat(): Promise<void> {
    try {
      checked(await this.#client.send(this, [heartbeatApi, 2, 4], this.#identity), `group ${this.group}`)
    } catch {
      // Joining again either recovers from the failure or reports it.
      this.mustJoin = true
    }
  }

  #expectRebalance(error: unknown): void {
    if (!(error instanceof KafkaError && REJOIN_CODES.includes(error.code))) throw error
    if (error.code === ErrorCode.UNKNOWN_MEMBER_ID) this.#identity.memberId = ''
    this.mustJoin = true
  }
}
