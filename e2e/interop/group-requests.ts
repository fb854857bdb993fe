/**
 * Requests about groups as no client would send them: made by hand, answered by any broker. Each answer is kept as the
 * names of its errors, with what the request was about in front, so that two brokers can be compared.
 */
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { offsetCommitApi } from '../../broker/protocol/messages/08-offset-commit.ts'
import { offsetFetchApi } from '../../broker/protocol/messages/09-offset-fetch.ts'
import { joinGroupApi } from '../../broker/protocol/messages/11-join-group.ts'
import { heartbeatApi } from '../../broker/protocol/messages/12-heartbeat.ts'
import { leaveGroupApi } from '../../broker/protocol/messages/13-leave-group.ts'
import { syncGroupApi } from '../../broker/protocol/messages/14-sync-group.ts'
import { describeGroupsApi } from '../../broker/protocol/messages/15-describe-groups.ts'
import { deleteGroupsApi } from '../../broker/protocol/messages/42-delete-groups.ts'
import { offsetDeleteApi } from '../../broker/protocol/messages/47-offset-delete.ts'
import { consumerGroupHeartbeatApi } from '../../broker/protocol/messages/68-consumer-group-heartbeat.ts'
import { consumerGroupDescribeApi } from '../../broker/protocol/messages/69-consumer-group-describe.ts'
import type { Decoded, Input } from '../../broker/protocol/schema.ts'
import type { RawClient } from '../../broker/testing/raw-client.ts'

type Body<Request extends Parameters<RawClient['call']>[0]['request']> = Omit<Input<Request>, 'groupId'>

const errorNames = new Map(Object.entries(ErrorCode).map(([name, code]) => [code as number, name]))

/** What a member of the classic protocol may say; `range` of the consumer protocol, with nothing in it that matters. */
export const RANGE = { name: 'range', metadata: Buffer.from('000100000000ffffffff00000000', 'hex') }

export class GroupRequests {
  /** `what it was about: errors of the answer`. */
  readonly answers: string[] = []
  readonly #client: RawClient
  readonly #groupId: string

  constructor(client: RawClient, groupId: string) {
    this.#client = client
    this.#groupId = groupId
  }

  async join(
    about: string,
    body: Body<typeof joinGroupApi.request> = {},
    version = 9,
  ): Promise<Decoded<typeof joinGroupApi.response>> {
    const answer = await this.#client.call(joinGroupApi, version, {
      ...{ sessionTimeoutMs: 30_000, rebalanceTimeoutMs: 30_000, protocolType: 'consumer', protocols: [RANGE] },
      ...body,
      groupId: this.#groupId,
    })
    this.#note(`join ${about}`, answer.errorCode)
    return answer
  }

  /** Joins as a new member that does what it has to. */
  async joinProperly(
    about: string,
    body: Body<typeof joinGroupApi.request> = {},
  ): Promise<Decoded<typeof joinGroupApi.response>> {
    const first = await this.join(about, body)
    if (first.errorCode !== ErrorCode.MEMBER_ID_REQUIRED) return first
    return this.join(about, { ...body, memberId: first.memberId })
  }

  async sync(about: string, body: Body<typeof syncGroupApi.request>): Promise<void> {
    const answer = await this.#client.call(syncGroupApi, 5, {
      ...{ protocolType: 'consumer', protocolName: 'range' },
      ...body,
      groupId: this.#groupId,
    })
    this.#note(`sync ${about}`, answer.errorCode)
  }

  async heartbeat(about: string, body: Body<typeof heartbeatApi.request>): Promise<void> {
    const request = { ...body, groupId: this.#groupId }
    const { errorCode } = await this.#client.call(heartbeatApi, 4, request)
    this.#note(`heartbeat ${about}`, errorCode)
  }

  async leave(about: string, body: Body<typeof leaveGroupApi.request>, version = 5): Promise<void> {
    const request = { ...body, groupId: this.#groupId }
    const answer = await this.#client.call(leaveGroupApi, version, request)
    this.#note(`leave ${about}`, answer.errorCode, ...answer.members.map(({ errorCode }) => errorCode))
  }

  async commit(
    about: string,
    topic: string,
    body: Body<typeof offsetCommitApi.request> = {},
    version = 9,
    partition: Partial<{ partitionIndex: number; committedOffset: number; committedMetadata: string | null }> = {},
  ): Promise<void> {
    const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '', ...partition }]
    const answer = await this.#client.call(offsetCommitApi, version, {
      ...body,
      groupId: this.#groupId,
      topics: [{ name: topic, partitions }],
    })
    this.#note(`commit ${about}`, ...answer.topics.flatMap((each) => each.partitions.map((p) => p.errorCode)))
  }

  async fetch(
    about: string,
    topic: string,
    identity: { readonly memberId?: string | null; readonly memberEpoch?: number } = {},
  ): Promise<void> {
    const topics = [{ name: topic, partitionIndexes: [0, 99] }]
    const answer = await this.#client.call(offsetFetchApi, 9, {
      groups: [{ groupId: this.#groupId, ...identity, topics }],
    })
    const [group] = answer.groups
    const partitions = group?.topics.flatMap((each) =>
      each.partitions.map(({ errorCode, committedOffset }) => `${nameOf(errorCode)} at ${committedOffset}`),
    )
    this.answers.push(`fetch ${about}: ${[nameOf(group?.errorCode ?? -2), ...(partitions ?? [])].join(', ')}`)
  }

  async deleteOffsets(about: string, topic: string, partitionIndex = 0): Promise<void> {
    const answer = await this.#client.call(offsetDeleteApi, 0, {
      groupId: this.#groupId,
      topics: [{ name: topic, partitions: [{ partitionIndex }] }],
    })
    const ofPartitions = answer.topics.flatMap((each) => each.partitions.map(({ errorCode }) => errorCode))
    this.#note(`delete offsets ${about}`, answer.errorCode, ...ofPartitions)
  }

  async deleteGroup(about: string): Promise<void> {
    const request = { groupsNames: [this.#groupId] }
    const { results } = await this.#client.call(deleteGroupsApi, 2, request)
    this.#note(`delete ${about}`, ...results.map(({ errorCode }) => errorCode))
  }

  async describe(about: string): Promise<void> {
    const classic = describeGroupsApi
    for (const version of [5, 6]) {
      const { groups } = await this.#client.call(classic, version, { groups: [this.#groupId] })
      const states = groups.map(({ errorCode, groupState }) => `${nameOf(errorCode)} ${groupState}`)
      this.answers.push(`describe ${about}, version ${version}: ${states.join()}`)
    }
    const consumer = consumerGroupDescribeApi
    const { groups } = await this.#client.call(consumer, 1, { groupIds: [this.#groupId] })
    this.#note(`describe ${about}, as a consumer group`, ...groups.map(({ errorCode }) => errorCode))
  }

  /** A heartbeat of the consumer protocol; with epoch 0, by default a whole and good one. */
  async beat(
    about: string,
    body: Body<typeof consumerGroupHeartbeatApi.request>,
    version = 1,
  ): Promise<Decoded<typeof consumerGroupHeartbeatApi.response>> {
    const joining = { rebalanceTimeoutMs: 30_000, subscribedTopicNames: ['none'], topicPartitions: [] }
    const answer = await this.#client.call(consumerGroupHeartbeatApi, version, {
      ...((body.memberEpoch ?? 0) === 0 ? joining : {}),
      ...body,
      groupId: this.#groupId,
    })
    this.#note(`beat ${about}`, answer.errorCode)
    return answer
  }

  #note(about: string, ...errorCodes: readonly number[]): void {
    this.answers.push(`${about}: ${errorCodes.map(nameOf).join(', ')}`)
  }
}

function nameOf(errorCode: number): string {
  return errorNames.get(errorCode) ?? String(errorCode)
}
