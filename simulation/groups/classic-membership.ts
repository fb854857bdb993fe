/** The classic protocol. An eager member gives up its partitions before it joins, and a cooperative one only what it loses (KIP-429). */
import {
  assignedPartitions,
  CONSUMER_PROTOCOL_TYPE,
  encodeAssignment,
  encodeSubscription,
  parseSubscription,
} from '../../broker/coordinator/group/classic/consumer-protocol.ts'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { joinGroupApi, type JoinGroupResponse } from '../../broker/protocol/messages/11-join-group.ts'
import { heartbeatApi } from '../../broker/protocol/messages/12-heartbeat.ts'
import { leaveGroupApi } from '../../broker/protocol/messages/13-leave-group.ts'
import { syncGroupApi } from '../../broker/protocol/messages/14-sync-group.ts'
import { PARTITIONS, REBALANCE_TIMEOUT_MS, SESSION_TIMEOUT_MS, TOPIC } from './application.ts'
import type { Membership, SimConsumer } from './consumer.ts'

const JOIN = { ...joinGroupApi, apiVersion: 9 }
const HEARTBEAT = { ...heartbeatApi, apiVersion: 4 }
const LEAVE = { ...leaveGroupApi, apiVersion: 5 }
const SYNC = { ...syncGroupApi, apiVersion: 5 }
const JOIN_TIMEOUT_MS = REBALANCE_TIMEOUT_MS + 5000

export class ClassicMembership implements Membership {
  memberId = ''
  epoch = -1
  readonly #consumer: SimConsumer
  readonly #isCooperative: boolean
  #mustJoin = true

  constructor(consumer: SimConsumer) {
    this.#consumer = consumer
    // The stored subscription of an absent static member would claim partitions that nobody revokes.
    this.#isCooperative = consumer.instanceId === null && consumer.client.random.next() < 0.5
  }

  poll(coordinator: number): Promise<number | undefined> {
    if (this.#mustJoin) return this.#join(coordinator)
    const body = { ...this.#names(), generationId: this.epoch }
    return this.#consumer.client.call(coordinator, HEARTBEAT, body, ({ errorCode }) => errorCode)
  }

  recover(errorCode: number): boolean {
    this.#mustJoin = true
    if (errorCode === ErrorCode.REBALANCE_IN_PROGRESS || errorCode === ErrorCode.MEMBER_ID_REQUIRED) return true
    this.#consumer.hold([])
    if (errorCode === ErrorCode.ILLEGAL_GENERATION) return true
    this.memberId = ''
    // A fenced instance is restarted. Its own delayed join can fence it, as in Kafka.
    return errorCode === ErrorCode.UNKNOWN_MEMBER_ID || errorCode === ErrorCode.FENCED_INSTANCE_ID
  }

  async leave(coordinator: number): Promise<void> {
    const { groupId, ...member } = this.#names()
    if (member.groupInstanceId === null)
      await this.#consumer.client.call(coordinator, LEAVE, { groupId, members: [member] }, () => true)
  }

  async #join(coordinator: number): Promise<number | undefined> {
    const consumer = this.#consumer
    const { client } = consumer
    if (!this.#isCooperative) consumer.hold([])
    const owned = consumer.partitions
    const body = {
      ...this.#names(),
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
      protocolType: CONSUMER_PROTOCOL_TYPE,
      protocols: [{ name: 'roundrobin', metadata: subscription(owned) }],
    }
    const joined = await client.call(
      coordinator,
      JOIN,
      body,
      (answer) => ({ ...answer, assignments: assign(answer) }),
      JOIN_TIMEOUT_MS,
    )
    if (joined?.errorCode === ErrorCode.MEMBER_ID_REQUIRED) this.memberId = joined.memberId
    if (joined?.errorCode !== ErrorCode.NONE) return joined?.errorCode
    const { memberId, generationId, protocolType, protocolName, assignments } = joined
    this.memberId = memberId
    client.trace.add(consumer.name, `joins generation ${generationId} as ${memberId}`)
    if (client.random.next() < 0.3) await client.sleep(1000 * client.random.next())
    const synced = await client.call(
      coordinator,
      SYNC,
      { ...this.#names(), generationId, protocolType, protocolName, assignments },
      ({ errorCode, assignment }) => ({ errorCode, partitions: assignedPartitions(assignment)?.[0]?.partitions ?? [] }),
      JOIN_TIMEOUT_MS,
    )
    if (synced?.errorCode !== ErrorCode.NONE) return synced?.errorCode
    // Others may have had its partitions in a generation that it missed.
    if (generationId !== this.epoch && generationId !== this.epoch + 1) consumer.hold([])
    this.epoch = generationId
    consumer.hold(synced.partitions)
    this.#mustJoin = owned.some((partition) => !synced.partitions.includes(partition))
    return ErrorCode.NONE
  }

  #names(): { groupId: string; memberId: string; groupInstanceId: string | null } {
    const { history, instanceId } = this.#consumer
    return { groupId: history.groupId, memberId: this.memberId, groupInstanceId: instanceId }
  }
}

/** Version 1 adds the owned partitions, laid out as in an assignment between its version and its user data. */
function subscription(partitions: readonly number[]): Buffer {
  const owned = encodeAssignment(1, [{ topicName: TOPIC, partitions }])
  return Buffer.concat([owned.subarray(0, 2), encodeSubscription([TOPIC]).subarray(2), owned.subarray(2, -4)])
}

/** Round robin. A partition that another member still owns waits for the next rebalance. */
function assign({ members, skipAssignment }: JoinGroupResponse): { memberId: string; assignment: Buffer }[] {
  if (skipAssignment) return []
  const sorted = members.toSorted((a, b) => (a.memberId < b.memberId ? -1 : 1))
  const owned = sorted.map(({ metadata }) => parseSubscription(metadata)?.owned[0]?.partitions ?? [])
  return sorted.map(({ memberId }, index) => {
    const taken = owned.toSpliced(index, 1).flat()
    const partitions = PARTITIONS.filter((each) => each % sorted.length === index && !taken.includes(each))
    return { memberId, assignment: encodeAssignment(1, [{ topicName: TOPIC, partitions }]) }
  })
}
