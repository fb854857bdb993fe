/** The records that group types write alike, each under its own record types. */
import type { TargetAssignment } from '../assignor/partition-assignor.ts'
import type { GroupRecord } from '../records/group-record.ts'

type ListedPartitions = readonly { readonly topicId: string; readonly partitions: readonly number[] }[]

export interface CommonRecords {
  group(groupId: string, epoch: number, metadataHash: number): GroupRecord
  target(groupId: string, memberId: string, target: TargetAssignment): GroupRecord
  targetEpoch(groupId: string, assignmentEpoch: number, assignmentTimestamp: number): GroupRecord
  memberTombstones(groupId: string, memberId: string): GroupRecord[]
  groupTombstones(groupId: string, memberIds: readonly string[], others: readonly GroupRecord[]): GroupRecord[]
}

export interface MembershipRecords<M> extends CommonRecords {
  member(groupId: string, member: M): GroupRecord
  assignment(groupId: string, member: M): GroupRecord
}

/** In Kafka's order: its replay wants the assignments gone before the member. */
const MEMBER_RECORDS = ['CurrentMemberAssignment', 'TargetAssignmentMember', 'MemberMetadata'] as const

export function commonRecords(prefix: 'ConsumerGroup' | 'ShareGroup'): CommonRecords {
  return {
    ...lifecycleRecords(prefix),
    group(groupId, epoch, metadataHash) {
      return { type: `${prefix}Metadata`, key: { groupId }, value: { epoch, metadataHash } }
    },
    target(groupId, memberId, target) {
      const value = { topicPartitions: listed(target) }
      return { type: `${prefix}TargetAssignmentMember`, key: { groupId, memberId }, value }
    },
  }
}

/** Those that streams groups write alike too. */
export function lifecycleRecords(
  prefix: 'ConsumerGroup' | 'ShareGroup' | 'StreamsGroup',
): Omit<CommonRecords, 'group' | 'target'> {
  const tombstone = (name: (typeof MEMBER_RECORDS)[number], groupId: string, memberId: string): GroupRecord => {
    return { type: `${prefix}${name}`, key: { groupId, memberId }, value: null }
  }
  return {
    targetEpoch(groupId, assignmentEpoch, assignmentTimestamp) {
      const value = { assignmentEpoch, assignmentTimestamp }
      return { type: `${prefix}TargetAssignmentMetadata`, key: { groupId }, value }
    },
    memberTombstones: (groupId, memberId) => MEMBER_RECORDS.map((name) => tombstone(name, groupId, memberId)),
    /** In Kafka's order: the group's own record is the last. */
    groupTombstones: (groupId, memberIds, others) => [
      ...memberIds.map((id) => tombstone('CurrentMemberAssignment', groupId, id)),
      ...memberIds.map((id) => tombstone('TargetAssignmentMember', groupId, id)),
      { type: `${prefix}TargetAssignmentMetadata`, key: { groupId }, value: null },
      ...memberIds.map((id) => tombstone('MemberMetadata', groupId, id)),
      ...others,
      { type: `${prefix}Metadata`, key: { groupId }, value: null },
    ],
  }
}

export function listed(assignment: TargetAssignment): ListedPartitions {
  return [...assignment].map(([topicId, partitions]) => ({ topicId, partitions }))
}

export function targetFrom(recorded: ListedPartitions): TargetAssignment {
  const topics = recorded.filter(({ partitions }) => partitions.length > 0)
  return new Map(topics.map(({ topicId, partitions }) => [topicId, partitions.toSorted((a, b) => a - b)]))
}
