/**
 * A share group (KIP-932), as its records describe it: members, their assignments, and the delivery state of each partition.
 * After compaction the records come in any order, so each stands alone.
 */
import { ErrorCode, KafkaError } from '../../../protocol/error-codes.ts'
import { NO_PARTITIONS, type TargetAssignment } from '../assignor/partition-assignor.ts'
import { limitReached, notOfType, type Group, type GroupMemberView } from '../group.ts'
import type { GroupShardContext } from '../group-shard-context.ts'
import type { CommittedOffsetView } from '../group-view.ts'
import { blankMember, type Member } from '../membership/member.ts'
import { commonRecords, listed, targetFrom, type MembershipRecords } from '../membership/membership-records.ts'
import { ModernGroup } from '../membership/modern-group.ts'
import type { GroupRecord } from '../records/group-record.ts'
import type { SharePartitionState } from '../records/share-schemas.ts'
import { finishedCount, pendingDeadLetterCount, reported } from './stored-state.ts'

export type ShareGroupRecord = Extract<GroupRecord, { readonly type: `Share${string}` }>

export function isShareRecord(record: GroupRecord): record is ShareGroupRecord {
  return record.type.startsWith('Share')
}

export interface ShareMember extends Member {
  /** Sorted. */
  readonly subscribedTopicNames: readonly string[]
  readonly assigned: TargetAssignment
}

export function newMember(memberId: string): ShareMember {
  return { ...blankMember(memberId), subscribedTopicNames: [], assigned: NO_PARTITIONS }
}

const SHARE_RECORDS: MembershipRecords<ShareMember> = {
  ...commonRecords('ShareGroup'),
  member(groupId, { memberId, rackId, clientId, clientHost, subscribedTopicNames }) {
    const value = { rackId, clientId, clientHost, subscribedTopicNames }
    return { type: 'ShareGroupMemberMetadata', key: { groupId, memberId }, value }
  },
  assignment(groupId, { memberId, memberEpoch, previousMemberEpoch, assigned }) {
    const value = { memberEpoch, previousMemberEpoch, state: 0, assignedPartitions: listed(assigned) }
    return { type: 'ShareGroupCurrentMemberAssignment', key: { groupId, memberId }, value }
  },
}

export class ShareGroup extends ModernGroup<ShareMember> implements Group {
  readonly type = 'share'
  readonly protocolType = 'share'
  readonly records = SHARE_RECORDS
  /** By topic id and partition. */
  readonly states = new Map<string, Map<number, SharePartitionState>>()
  /** As in Kafka, the first member gets epoch 2. */
  override groupEpoch = 1
  override targetEpoch = 1
  readonly #context: GroupShardContext

  constructor(groupId: string, context: GroupShardContext) {
    super(groupId, context.topics)
    this.#context = context
  }

  get stateName(): string {
    return this.memberCount === 0 ? 'Empty' : 'Stable'
  }

  get stateCount(): number {
    let count = 0
    for (const partitions of this.states.values()) count += partitions.size
    return count
  }

  validateOffsetCommit(): never {
    throw new KafkaError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${this.groupId} is not a consumer group.`)
  }

  validateOffsetFetch(): void {
    // As in Kafka, it is answered like a group without offsets.
  }

  validateOffsetDelete(): never {
    this.validateOffsetCommit()
  }

  isSubscribedTo(topicName: string): boolean {
    return this.membersById.values().some((member) => member.subscribedTopicNames.includes(topicName))
  }

  offsetExpirationBase(): undefined {
    return undefined
  }

  tombstones(): GroupRecord[] {
    return this.records.groupTombstones(this.groupId, [], [])
  }

  members(): GroupMemberView[] {
    return [...this.allMembers].map((member) => this.viewOf(member, member.assigned))
  }

  topicNames(): string[] {
    return [...this.states.keys()].flatMap((topicId) => this.topics.topicNameById(topicId) ?? [])
  }

  *offsets(): Generator<CommittedOffsetView, void> {
    for (const [topicId, partitions] of this.states) {
      const topicName = this.topics.topicNameById(topicId)
      if (topicName === undefined) continue
      for (const [partition, state] of partitions) {
        const progress = reported(state, this.#context.groupConfig(this.groupId))
        const { startOffset: offset } = progress
        if (offset < 0) continue
        const counts = {
          finishedCount: finishedCount(progress),
          pendingDeadLetterCount: pendingDeadLetterCount(progress),
        }
        yield { topicName, partition, offset, commitTimestampMs: state.writeTimestamp, metadata: '', ...counts }
      }
    }
  }

  /** The partitions that have Archiving records. */
  *archiving(): Generator<{ topicId: string; partition: number }, void> {
    for (const [topicId, partitions] of this.states)
      for (const [partition, state] of partitions) if (pendingDeadLetterCount(state) > 0) yield { topicId, partition }
  }

  replay(record: ShareGroupRecord): void {
    switch (record.type) {
      case 'SharePartitionState': {
        const { topicId, partition } = record.key
        const partitions = this.states.get(topicId) ?? new Map<number, SharePartitionState>()
        if (record.value === null) partitions.delete(partition)
        else partitions.set(partition, record.value)
        if (partitions.size === 0) this.states.delete(topicId)
        else this.states.set(topicId, partitions)
        if (record.value === null) this.isMetadataStale = true
        return
      }
      case 'ShareGroupMetadata':
        this.groupEpoch = record.value?.epoch ?? 0
        this.metadataHash = record.value?.metadataHash ?? 0
        return
      case 'ShareGroupTargetAssignmentMetadata':
        this.targetEpoch = record.value?.assignmentEpoch ?? 0
        return
      case 'ShareGroupMemberMetadata':
        if (record.value === null) {
          this.setMember(record.key.memberId, undefined)
          this.targets.delete(record.key.memberId)
        } else this.#update(record.key.memberId, record.value)
        return
      // A member's tombstones are written together, and the one above removes it.
      case 'ShareGroupTargetAssignmentMember':
        if (record.value === null) return
        this.#update(record.key.memberId, {})
        this.targets.set(record.key.memberId, targetFrom(record.value.topicPartitions))
        return
      case 'ShareGroupCurrentMemberAssignment': {
        if (record.value === null) return
        const { memberEpoch, previousMemberEpoch, assignedPartitions } = record.value
        this.#update(record.key.memberId, {
          memberEpoch,
          previousMemberEpoch,
          assigned: targetFrom(assignedPartitions),
        })
      }
    }
  }

  #update(memberId: string, fields: Partial<ShareMember>): void {
    this.setMember(memberId, { ...(this.member(memberId) ?? newMember(memberId)), ...fields })
  }
}

/** Throws GROUP_ID_NOT_FOUND. */
export function requireShareGroup({ groups }: GroupShardContext, groupId: string): ShareGroup {
  const group = groups.get(groupId)
  if (group instanceof ShareGroup) return group
  throw notOfType('share', groupId, group)
}

/** On one coordinator. Share groups never expire, so these bound its memory. */
export const MAX_SHARE_GROUPS = 10_000
export const MAX_SHARE_STATES = 200_000

/** As for a GroupConfig. A leader holds the id once per partition. */
const MAX_GROUP_ID_LENGTH = 1000
export const MAX_MEMBER_ID_LENGTH = 36

/** Throws INVALID_REQUEST. */
export function checkShareGroupId(groupId: string): void {
  if (groupId.length > MAX_GROUP_ID_LENGTH)
    throw new KafkaError(ErrorCode.INVALID_REQUEST, `A share group's id has at most ${MAX_GROUP_ID_LENGTH} characters.`)
}

/** A new group joins the shard with its first record. Throws INVALID_REQUEST, GROUP_ID_NOT_FOUND and GROUP_MAX_SIZE_REACHED. */
export function shareGroupOrNew(context: GroupShardContext, groupId: string): ShareGroup {
  checkShareGroupId(groupId)
  if (context.groups.has(groupId)) return requireShareGroup(context, groupId)
  if (context.shareTotals().groupCount >= MAX_SHARE_GROUPS)
    throw limitReached('share', `${MAX_SHARE_GROUPS} share groups`)
  return new ShareGroup(groupId, context)
}
