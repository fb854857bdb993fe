/** The consumer protocol (KIP-848). The member takes its time to give up revoked partitions. */
import { JOIN_EPOCH, LEAVE_EPOCH, STATIC_LEAVE_EPOCH } from '../../broker/coordinator/group/membership/member.ts'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { consumerGroupHeartbeatApi } from '../../broker/protocol/messages/68-consumer-group-heartbeat.ts'
import { REBALANCE_TIMEOUT_MS, TOPIC } from './application.ts'
import type { Membership, SimConsumer } from './consumer.ts'

const HEARTBEAT = { ...consumerGroupHeartbeatApi, apiVersion: 1 }

export class ConsumerMembership implements Membership {
  readonly memberId: string
  epoch: number = JOIN_EPOCH
  readonly #consumer: SimConsumer
  #topicId = ''
  #assigned: readonly number[] = []
  /** Like Kafka's client, it sends all fields only after a failure, and its partitions also after a change. */
  #due: 'all' | 'partitions' | 'nothing' = 'all'

  constructor(consumer: SimConsumer) {
    this.#consumer = consumer
    this.memberId = consumer.name
  }

  async poll(coordinator: number): Promise<number | undefined> {
    const { client, partitions, name } = this.#consumer
    const body = {
      ...this.#request(this.epoch),
      ...(this.#due === 'all' && { rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS, subscribedTopicNames: [TOPIC] }),
      ...(this.#due !== 'nothing' && {
        topicPartitions: partitions.length === 0 ? [] : [{ topicId: this.#topicId, partitions }],
      }),
    }
    const response = await client.call(coordinator, HEARTBEAT, body, (answer) => answer)
    this.#due = 'all'
    if (response?.errorCode !== ErrorCode.NONE) return response?.errorCode
    this.epoch = response.memberEpoch
    if (response.assignment !== null) {
      const [topic] = response.assignment.topicPartitions
      this.#topicId = topic?.topicId ?? this.#topicId
      this.#assigned = topic?.partitions ?? []
      client.trace.add(name, `epoch ${this.epoch}: assigned [${this.#assigned.join()}]`)
    }
    const isRevoking = partitions.some((partition) => !this.#assigned.includes(partition))
    if (!isRevoking || client.random.next() < 0.4) this.#consumer.hold(this.#assigned)
    const hasNews = response.assignment !== null || this.#consumer.partitions.join() !== partitions.join()
    this.#due = hasNews ? 'partitions' : 'nothing'
    return ErrorCode.NONE
  }

  recover(errorCode: number): boolean {
    const { instanceId, history } = this.#consumer
    this.epoch = JOIN_EPOCH
    this.#consumer.hold([])
    // Kafka's client gives up on these three, and is restarted.
    if (errorCode === ErrorCode.GROUP_ID_NOT_FOUND) return history.groupId === 'migrating'
    if (errorCode === ErrorCode.UNRELEASED_INSTANCE_ID || errorCode === ErrorCode.FENCED_INSTANCE_ID)
      return instanceId !== null
    return errorCode === ErrorCode.FENCED_MEMBER_EPOCH || errorCode === ErrorCode.UNKNOWN_MEMBER_ID
  }

  async leave(coordinator: number): Promise<void> {
    const { client, instanceId } = this.#consumer
    await client.call(
      coordinator,
      HEARTBEAT,
      this.#request(instanceId === null ? LEAVE_EPOCH : STATIC_LEAVE_EPOCH),
      () => true,
    )
  }

  #request(memberEpoch: number): { groupId: string; memberId: string; instanceId: string | null; memberEpoch: number } {
    const { history, instanceId } = this.#consumer
    return { groupId: history.groupId, memberId: this.memberId, instanceId, memberEpoch }
  }
}
