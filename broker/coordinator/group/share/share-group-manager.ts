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
import { compareText, isSameTarget } from '../assignor/partition-assignor.ts'
import { simpleAssignor } from '../assignor/simple-assignor.ts'
import { requireValid, type GroupClient } from '../group.ts'
import type { GroupShardContext } from '../group-shard-context.ts'
import { isSameClient, JOIN_EPOCH, LEAVE_EPOCH } from '../membership/member.ts'
import { MemberTimers } from '../membership/member-timers.ts'
import { MembershipChange } from '../membership/membership-change.ts'
import { listed } from '../membership/membership-records.ts'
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
type ShareChange = MembershipChange<ShareMember, ShareGroup>
export type DescribedShareGroup = NonNullable<ShareGroupDescribeResponseInput['groups']>[number]

const FULL_GROUP_ADVICE = ' Run fewer consumers, or raise group.share.max.size.'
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
    if (isJoining) group.requireRoom(this.#context.config().shareMaxSize, memberId, null, FULL_GROUP_ADVICE)
    const before = isJoining ? (group.member(memberId) ?? newMember(memberId)) : group.requireMember(memberId)
    if (memberEpoch === LEAVE_EPOCH)
      return { records: removal(group, memberId, this.#context.clock.wallMs()), reply: { memberId, memberEpoch } }
    if (!isJoining) checkEpoch(before, memberEpoch)

    const change: ShareChange = new MembershipChange(group)
    const after = {
      ...before,
      rackId: request.rackId ?? before.rackId,
      clientId: client.clientId,
      clientHost: client.clientHost,
      subscribedTopicNames:
        subscribedTopicNames === null
          ? before.subscribedTopicNames
          : [...new Set(subscribedTopicNames)].sort(compareText),
    }
    const isResubscribed = !isSameList(after.subscribedTopicNames, before.subscribedTopicNames)
    if (isResubscribed || !isSameClient(before, after)) change.putMember(after)
    this.#refreshTargets(change, after, isResubscribed)
    const { records, targetEpoch: epoch } = change
    const target = change.targetOf(memberId)
    if (epoch !== before.memberEpoch)
      change.putAssignment({ ...after, memberEpoch: epoch, previousMemberEpoch: before.memberEpoch, assigned: target })
    this.#startSession(groupId, memberId)
    const isTold =
      subscribedTopicNames !== null || memberEpoch !== before.memberEpoch || !isSameTarget(target, before.assigned)
    return {
      records,
      reply: {
        memberId,
        memberEpoch: epoch,
        heartbeatIntervalMs: this.#context.boundedConfig(groupId, 'share.heartbeat.interval.ms'),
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
      members: [...group.allMembers].map(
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
    for (const { groupId, allMembers } of this.#groups.values())
      for (const { memberId } of allMembers) this.#startSession(groupId, memberId)
    // Topics may have been deleted while nobody watched.
    this.onTopicsChanged()
    if (this.#stateCount > 0) this.#scheduleReminder(0)
  }

  /** Adds the records of a new epoch if one is due. */
  #refreshTargets(change: ShareChange, member: ShareMember, isResubscribed: boolean): void {
    const { group, records } = change
    if (!isResubscribed && !group.isMetadataStale && group.targetEpoch === group.groupEpoch) return
    const members = [...new Map([...group.allMembers, member].map((each) => [each.memberId, each])).values()]
    const topics = existingTopics(this.#context.topics, new Set(members.flatMap((each) => each.subscribedTopicNames)))
    const { records: initial, ready, isDone } = this.states.initialize(group, topics, isResubscribed)
    records.push(...initial)
    const hash = metadataHash(ready)
    // It stays stale until a heartbeat finds nothing to write, since these records may be refused.
    group.isMetadataStale = hash !== group.metadataHash || !isDone
    change.refreshEpoch(hash, isResubscribed)
    if (change.groupEpoch === change.targetEpoch) return
    change.putTargets(assign(group, members, ready), this.#context.clock.wallMs())
  }

  #startSession(groupId: string, memberId: string): void {
    this.#timers.start('session', groupId, memberId, this.#context.boundedConfig(groupId, 'share.session.timeout.ms'))
  }

  #expire(groupId: string, memberId: string): Result<undefined> {
    const group = this.#groups.get(groupId)
    if (group?.member(memberId) === undefined) return noRecords(undefined)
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

/** The targets, in the order of `members`. */
function assign(group: ShareGroup, members: readonly ShareMember[], topics: readonly NamedTopic[]) {
  const ids = new Map(topics.map(({ topicName, topicId }) => [topicName, topicId]))
  const targets = simpleAssignor.assign({
    members: members.map(({ memberId, subscribedTopicNames }) => ({
      memberId,
      instanceId: null,
      topicIds: new Set(subscribedTopicNames.flatMap((name) => ids.get(name) ?? [])),
      previous: group.targetOf(memberId),
    })),
    partitionCounts: new Map(topics.map(({ topicId, partitionCount }) => [topicId, partitionCount])),
  })
  return members.map(({ memberId }) => [memberId, targets.get(memberId) ?? group.targetOf(memberId)] as const)
}

/** The next heartbeat of another member computes the new epoch's target. An empty group has its target at once. */
function removal(group: ShareGroup, memberId: string, nowMs: number): GroupRecord[] {
  const change: ShareChange = new MembershipChange(group)
  change.removeMember(memberId)
  change.refreshEpoch(group.metadataHash, true)
  if (group.memberCount === 1) change.putTargets([], nowMs)
  return change.records
}

/** Throws INVALID_REQUEST. */
export function validateHeartbeat({
  groupId,
  memberId,
  memberEpoch,
  rackId,
  subscribedTopicNames,
}: ShareGroupHeartbeatRequest): void {
  requireValid(
    memberId !== '' && memberId.length <= MAX_MEMBER_ID_LENGTH,
    `The member id must have 1 to ${MAX_MEMBER_ID_LENGTH} characters.`,
  )
  requireValid(memberId.trim() !== '', "MemberId can't be empty.")
  requireValid(groupId.trim() !== '', "GroupId can't be empty.")
  requireValid(rackId?.trim() !== '', "RackId can't be empty.")
  requireValid(memberEpoch >= LEAVE_EPOCH, 'MemberEpoch is invalid.')
  if (memberEpoch === JOIN_EPOCH)
    requireValid(Boolean(subscribedTopicNames?.length), 'SubscribedTopicNames must be set in first request.')
}

/** The previous epoch passes too: the response with the current one may have been lost. */
function checkEpoch({ memberEpoch, previousMemberEpoch }: ShareMember, received: number): void {
  if (received === memberEpoch || received === previousMemberEpoch) return
  throw new KafkaError(
    ErrorCode.FENCED_MEMBER_EPOCH,
    `The member's epoch is ${memberEpoch}, not ${received}. It must give up its partitions and rejoin.`,
  )
}

function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a === b || (a.length === b.length && a.every((each, index) => each === b[index]))
}
