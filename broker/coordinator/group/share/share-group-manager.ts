/**
 * The membership of a shard's share groups (KIP-932). Partitions are shared, so a member takes its target at its next heartbeat
 * and waits for no revocation. A partition is assigned only once it has a state, which is committed with the assignment.
 */
import { backoffMs } from '../../../../common/backoff.ts'
import { ErrorCode, KafkaError } from '../../../protocol/error-codes.ts'
import type {
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponseInput,
} from '../../../protocol/messages/76-share-group-heartbeat.ts'
import type { ShareGroupDescribeResponseInput } from '../../../protocol/messages/77-share-group-describe.ts'
import { noRecords, type CoordinatorResult } from '../../runtime/coordinator-shard.ts'
import { compareText, isSameTarget, type TargetAssignment } from '../assignor/partition-assignor.ts'
import { simpleAssignor } from '../assignor/simple-assignor.ts'
import { JOIN_EPOCH, LEAVE_EPOCH } from '../consumer/consumer-group-member.ts'
import { MemberTimers } from '../consumer/member-timers.ts'
import type { GroupClient } from '../group.ts'
import type { GroupShardContext } from '../group-shard-context.ts'
import type { GroupRecord } from '../records/group-record.ts'
import { existingTopics, metadataHash, type NamedTopic } from '../topic-directory.ts'
import {
  MAX_MEMBER_ID_LENGTH,
  newMember,
  requireShareGroup,
  ShareGroup,
  shareGroupOrNew,
  type ShareGroupRecord,
  type ShareMember,
} from './share-group.ts'
import { ShareStates } from './share-states.ts'
import { pendingDeadLetterCount } from './stored-state.ts'

type Result<Reply> = CoordinatorResult<GroupRecord, Reply>
export type DescribedShareGroup = NonNullable<ShareGroupDescribeResponseInput['groups']>[number]

const LOST_TIMER = 'remove-share-state-of-lost-topics'
const REMINDER_TIMER = 'remind-leaders-of-dead-letters'
const FIRST_REMINDER_MS = 50
const REMINDER_INTERVAL_MS = 5000

export class ShareGroupManager {
  readonly states: ShareStates
  readonly #context: GroupShardContext
  readonly #timers: MemberTimers
  /** The share groups among the context's groups. */
  readonly #groups = new Map<string, ShareGroup>()
  #stateCount = 0

  constructor(context: GroupShardContext) {
    this.#context = context
    this.states = new ShareStates(context)
    this.#timers = new MemberTimers(context.timer, (groupId, memberId) => this.#expire(groupId, memberId))
  }

  get groups(): ReadonlyMap<string, ShareGroup> {
    return this.#groups
  }

  get stateCount(): number {
    return this.#stateCount
  }

  /** For a request that has passed {@link validateHeartbeat}. Throws the KafkaError that it is answered with. */
  heartbeat(request: ShareGroupHeartbeatRequest, client: GroupClient): Result<ShareGroupHeartbeatResponseInput> {
    const { groupId, memberId, memberEpoch, subscribedTopicNames } = request
    const isJoining = memberEpoch === JOIN_EPOCH
    const group = isJoining ? shareGroupOrNew(this.#context, groupId) : requireShareGroup(this.#context, groupId)
    const known = group.membersById.get(memberId)
    if (known === undefined) this.#checkNewcomer(group, request)
    if (memberEpoch === LEAVE_EPOCH)
      return { records: removal(group, memberId, this.#context.clock.wallMs()), reply: { memberId, memberEpoch } }
    const before = known ?? newMember(memberId)
    if (!isJoining) checkEpoch(before, memberEpoch)

    const key = { groupId, memberId }
    const records: GroupRecord[] = []
    const metadata = {
      rackId: request.rackId ?? before.rackId,
      clientId: client.clientId,
      clientHost: client.clientHost,
      subscribedTopicNames:
        subscribedTopicNames === null
          ? before.subscribedTopicNames
          : [...new Set(subscribedTopicNames)].sort(compareText),
    }
    const isResubscribed = !isSameList(metadata.subscribedTopicNames, before.subscribedTopicNames)
    if (
      isResubscribed ||
      (['rackId', 'clientId', 'clientHost'] as const).some((field) => metadata[field] !== before[field])
    )
      records.push({ type: 'ShareGroupMemberMetadata', key, value: metadata })
    const { epoch, target } = this.#refreshTarget(group, { ...before, ...metadata }, isResubscribed, records)
    if (epoch !== before.memberEpoch) {
      const value = {
        memberEpoch: epoch,
        previousMemberEpoch: before.memberEpoch,
        state: 0,
        assignedPartitions: listed(target),
      }
      records.push({ type: 'ShareGroupCurrentMemberAssignment', key, value })
    }
    this.#startSession(groupId, memberId)
    const isTold =
      subscribedTopicNames !== null || memberEpoch !== before.memberEpoch || !isSameTarget(target, before.assigned)
    return {
      records,
      reply: {
        memberId,
        memberEpoch: epoch,
        heartbeatIntervalMs: this.#context.shareConfig(groupId, 'share.heartbeat.interval.ms'),
        assignment: isTold ? { topicPartitions: listed(target) } : null,
      },
    }
  }

  /** Throws GROUP_ID_NOT_FOUND. */
  describe(groupId: string): DescribedShareGroup {
    const group = requireShareGroup(this.#context, groupId)
    return {
      groupId,
      groupState: group.stateName,
      groupEpoch: group.groupEpoch,
      assignmentEpoch: group.targetEpoch,
      assignorName: simpleAssignor.name,
      members: [...group.membersById.values()].map(
        ({ memberId, rackId, memberEpoch, clientId, clientHost, subscribedTopicNames, assigned }) => ({
          ...{ memberId, rackId, memberEpoch, clientId, clientHost, subscribedTopicNames },
          assignment: { topicPartitions: group.named(assigned) },
        }),
      ),
    }
  }

  /** Removes an empty group, a part of its state at a time: the reply says whether all is done. */
  delete(group: ShareGroup): Result<boolean> {
    const { records } = this.states.delete(group.groupId)
    const isDone = records.length === group.stateCount
    return { records: isDone ? [...records, ...group.tombstones()] : records, reply: isDone }
  }

  onTopicsChanged(): void {
    if (this.#groups.size === 0) return
    for (const group of this.#groups.values()) group.isMetadataStale = true
    if (!this.#context.timer.isScheduled(LOST_TIMER)) this.#scheduleRemovalOfLost()
  }

  replay(record: ShareGroupRecord): void {
    const { groups, timer } = this.#context
    const { groupId } = record.key
    let group = this.#groups.get(groupId)
    if (group === undefined) {
      if (record.value === null) return
      group = new ShareGroup(groupId, this.#context)
      groups.set(groupId, group)
      this.#groups.set(groupId, group)
    }
    if (record.type === 'SharePartitionState') {
      const existed = group.states.get(record.key.topicId)?.has(record.key.partition) === true
      this.#stateCount += Number(record.value !== null) - Number(existed)
      if (record.value !== null && !timer.isScheduled(REMINDER_TIMER) && pendingDeadLetterCount(record.value) > 0)
        this.#scheduleReminder(Infinity)
    }
    group.replay(record)
    if (record.value !== null) return
    if (record.type === 'ShareGroupMemberMetadata') this.#timers.stop('session', groupId, record.key.memberId)
    if (record.type === 'ShareGroupMetadata') {
      this.#groups.delete(groupId)
      if (groups.get(groupId) === group) groups.delete(groupId)
    }
  }

  onLoaded(): void {
    for (const { groupId, membersById } of this.#groups.values())
      for (const memberId of membersById.keys()) this.#startSession(groupId, memberId)
    // Topics may have been deleted while nobody watched.
    this.onTopicsChanged()
    if (this.#stateCount > 0) this.#scheduleReminder(0)
  }

  #checkNewcomer({ groupId, memberCount }: ShareGroup, { memberId, memberEpoch }: ShareGroupHeartbeatRequest): void {
    if (memberEpoch !== JOIN_EPOCH)
      throw new KafkaError(ErrorCode.UNKNOWN_MEMBER_ID, `Member ${memberId} is not a member of group ${groupId}.`)
    const { shareMaxSize } = this.#context.config()
    if (memberCount >= shareMaxSize)
      throw new KafkaError(
        ErrorCode.GROUP_MAX_SIZE_REACHED,
        `The share group has reached its maximum capacity of ${shareMaxSize} members. Run fewer consumers, or raise group.share.max.size.`,
      )
  }

  /** Adds the records of a new epoch if one is due. Returns the epoch and the member's target in it. */
  #refreshTarget(group: ShareGroup, member: ShareMember, isResubscribed: boolean, records: GroupRecord[]) {
    const { groupId, groupEpoch, targetEpoch } = group
    const unchanged = { epoch: targetEpoch, target: member.target }
    if (!isResubscribed && !group.isMetadataStale && targetEpoch === groupEpoch) return unchanged
    const members = [...new Map(group.membersById).set(member.memberId, member).values()]
    const topics = existingTopics(this.#context.topics, new Set(members.flatMap((each) => each.subscribedTopicNames)))
    const { records: initial, ready, isDone } = this.states.initialize(group, topics, isResubscribed)
    records.push(...initial)
    const hash = metadataHash(ready)
    // It stays stale until a heartbeat finds nothing to write, since these records may be refused.
    group.isMetadataStale = hash !== group.metadataHash || !isDone
    const epoch = groupEpoch + Number(isResubscribed || hash !== group.metadataHash)
    if (epoch === targetEpoch) return unchanged
    if (epoch > groupEpoch)
      records.push({ type: 'ShareGroupMetadata', key: { groupId }, value: { epoch, metadataHash: hash } })
    const targets = assign(members, ready)
    for (const { memberId, target: previous } of members) {
      const target = targets.get(memberId) ?? previous
      if (!isSameTarget(target, previous))
        records.push({
          type: 'ShareGroupTargetAssignmentMember',
          key: { groupId, memberId },
          value: { topicPartitions: listed(target) },
        })
    }
    const value = { assignmentEpoch: epoch, assignmentTimestamp: this.#context.clock.wallMs() }
    records.push({ type: 'ShareGroupTargetAssignmentMetadata', key: { groupId }, value })
    return { epoch, target: targets.get(member.memberId) ?? member.target }
  }

  #startSession(groupId: string, memberId: string): void {
    this.#timers.start('session', groupId, memberId, this.#context.shareConfig(groupId, 'share.session.timeout.ms'))
  }

  #expire(groupId: string, memberId: string): Result<undefined> {
    const group = this.#groups.get(groupId)
    if (group?.membersById.has(memberId) !== true) return noRecords(undefined)
    this.#context.logger.info(
      { groupId, memberId },
      'removing a share group member that sent no heartbeat within share.session.timeout.ms',
    )
    return { records: removal(group, memberId, this.#context.clock.wallMs()), reply: undefined }
  }

  /** Until no dead letter is pending, since any leader may be replaced by one that no member fetches from (Q18). */
  #scheduleReminder(sentCount: number): void {
    this.#context.timer.schedule(REMINDER_TIMER, backoffMs(sentCount, FIRST_REMINDER_MS, REMINDER_INTERVAL_MS), () => {
      for (const group of this.#groups.values()) {
        const partitions = [...group.archiving()]
        if (partitions.length === 0) continue
        this.#context.remindLeaders(group.groupId, partitions)
        this.#scheduleReminder(sentCount + 1)
      }
      return noRecords(undefined)
    })
  }

  #scheduleRemovalOfLost(): void {
    this.#context.timer.schedule(LOST_TIMER, 0, () => {
      for (const group of this.#groups.values()) {
        const records = this.states.removeLost(group)
        if (records.length === 0) continue
        const whenSettled = (errorCode: number): void => {
          if (errorCode === ErrorCode.NONE) this.#scheduleRemovalOfLost()
        }
        return { records, reply: undefined, whenSettled }
      }
      return noRecords(undefined)
    })
  }
}

function assign(members: readonly ShareMember[], topics: readonly NamedTopic[]): Map<string, TargetAssignment> {
  const ids = new Map(topics.map(({ topicName, topicId }) => [topicName, topicId]))
  return simpleAssignor.assign({
    members: members.map(({ memberId, subscribedTopicNames, target }) => ({
      memberId,
      instanceId: null,
      topicIds: new Set(subscribedTopicNames.flatMap((name) => ids.get(name) ?? [])),
      previous: target,
    })),
    partitionCounts: new Map(topics.map(({ topicId, partitionCount }) => [topicId, partitionCount])),
  })
}

/** The next heartbeat of another member computes the new epoch's target. An empty group has its target at once. */
function removal(group: ShareGroup, memberId: string, nowMs: number): GroupRecord[] {
  const { groupId, metadataHash } = group
  const key = { groupId, memberId }
  const epoch = group.groupEpoch + 1
  const target = { assignmentEpoch: epoch, assignmentTimestamp: nowMs }
  return [
    { type: 'ShareGroupCurrentMemberAssignment', key, value: null },
    { type: 'ShareGroupTargetAssignmentMember', key, value: null },
    { type: 'ShareGroupMemberMetadata', key, value: null },
    { type: 'ShareGroupMetadata', key: { groupId }, value: { epoch, metadataHash } },
    ...(group.memberCount === 1
      ? [{ type: 'ShareGroupTargetAssignmentMetadata', key: { groupId }, value: target } as const]
      : []),
  ]
}

/** Throws INVALID_REQUEST. */
export function validateHeartbeat({
  groupId,
  memberId,
  memberEpoch,
  rackId,
  subscribedTopicNames,
}: ShareGroupHeartbeatRequest): void {
  const require = (condition: boolean, message: string): void => {
    if (!condition) throw new KafkaError(ErrorCode.INVALID_REQUEST, message)
  }
  require(memberId !== '' &&
    memberId.length <= MAX_MEMBER_ID_LENGTH, `The member id must have 1 to ${MAX_MEMBER_ID_LENGTH} characters.`)
  require(memberId.trim() !== '', "MemberId can't be empty.")
  require(groupId.trim() !== '', "GroupId can't be empty.")
  require(rackId?.trim() !== '', "RackId can't be empty.")
  require(memberEpoch >= LEAVE_EPOCH, 'MemberEpoch is invalid.')
  if (memberEpoch === JOIN_EPOCH)
    require(Boolean(subscribedTopicNames?.length), 'SubscribedTopicNames must be set in first request.')
}

/** The previous epoch passes too: the response with the current one may have been lost. */
function checkEpoch({ memberEpoch, previousMemberEpoch }: ShareMember, received: number): void {
  if (received === memberEpoch || received === previousMemberEpoch) return
  throw new KafkaError(
    ErrorCode.FENCED_MEMBER_EPOCH,
    `The member's epoch is ${memberEpoch}, not ${received}. It must give up its partitions and rejoin.`,
  )
}

function listed(assignment: TargetAssignment) {
  return [...assignment].map(([topicId, partitions]) => ({ topicId, partitions }))
}

function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a === b || (a.length === b.length && a.every((each, index) => each === b[index]))
}
