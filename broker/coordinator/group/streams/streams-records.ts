/** A streams group's members and epochs, to and from records. */
import { blankOwner, withCurrentAssignment, type OwnedPartitions, type OwningMember } from '../membership/member.ts'
import { lifecycleRecords, type MembershipRecords } from '../membership/membership-records.ts'
import type { GroupRecord, GroupRecordOf } from '../records/group-record.ts'
import { keyed, ofRole, taskLists, type Role } from './tasks.ts'

export type StreamsGroupRecord = Extract<GroupRecord, { readonly type: `Streams${string}` }>
type ValueOf<T extends StreamsGroupRecord['type']> = NonNullable<GroupRecordOf<T>['value']>
type MemberMetadata = ValueOf<'StreamsGroupMemberMetadata'>

/** A stream thread. */
export type StreamsMember = OwningMember & MemberMetadata

/** What a group epoch stands for, besides members and topics. */
export type EpochBasis = Omit<ValueOf<'StreamsGroupMetadata'>, 'epoch' | 'metadataHash'>

/** Kafka numbers the states of streams members from 1, and those of consumers from 0. */
const STATE_OFFSET = 1

export function isStreamsRecord(record: GroupRecord): record is StreamsGroupRecord {
  return record.type.startsWith('Streams')
}

export function newMember(memberId: string): StreamsMember {
  return { ...blankOwner(memberId), topologyEpoch: -1, processId: '', userEndpoint: null, clientTags: [] }
}

export function metadataOf(member: StreamsMember): MemberMetadata {
  const { instanceId, rackId, clientId, clientHost, rebalanceTimeoutMs } = member
  const { topologyEpoch, processId, userEndpoint, clientTags } = member
  const client = { instanceId, rackId, clientId, clientHost }
  return { ...client, rebalanceTimeoutMs, topologyEpoch, processId, userEndpoint, clientTags }
}

export function withTasks(member: StreamsMember, value: ValueOf<'StreamsGroupCurrentMemberAssignment'>): StreamsMember {
  return withCurrentAssignment(member, {
    ...value,
    state: value.state - STATE_OFFSET,
    assignedPartitions: keyed(value.activeTasks, value.standbyTasks),
    partitionsPendingRevocation: keyed(value.activeTasksPendingRevocation, value.standbyTasksPendingRevocation),
  })
}

/** The record of a new epoch carries `basis`. */
export function streamsRecords(basis: EpochBasis): MembershipRecords<StreamsMember> {
  return {
    ...RECORDS,
    group(groupId, epoch, metadataHash) {
      return { type: 'StreamsGroupMetadata', key: { groupId }, value: { ...basis, epoch, metadataHash } }
    },
  }
}

const RECORDS: Omit<MembershipRecords<StreamsMember>, 'group'> = {
  ...lifecycleRecords('StreamsGroup'),
  target(groupId, memberId, target) {
    return { type: 'StreamsGroupTargetAssignmentMember', key: { groupId, memberId }, value: taskLists(target) }
  },
  member(groupId, member) {
    return {
      type: 'StreamsGroupMemberMetadata',
      key: { groupId, memberId: member.memberId },
      value: metadataOf(member),
    }
  },
  assignment(groupId, { memberId, memberEpoch, previousMemberEpoch, state, assigned, pendingRevocation }) {
    const value = {
      memberEpoch,
      previousMemberEpoch,
      state: state + STATE_OFFSET,
      activeTasks: recorded('active', assigned),
      standbyTasks: recorded('standby', assigned),
      warmupTasks: [],
      activeTasksPendingRevocation: recorded('active', pendingRevocation),
      standbyTasksPendingRevocation: recorded('standby', pendingRevocation),
      warmupTasksPendingRevocation: [],
    }
    return { type: 'StreamsGroupCurrentMemberAssignment', key: { groupId, memberId }, value }
  },
}

function recorded(role: Role, owned: OwnedPartitions) {
  return ofRole(role, owned).map(([subtopologyId, partitions]) => ({
    subtopologyId,
    partitions: [...partitions.keys()],
    assignmentEpochs: role === 'active' ? [...partitions.values()] : null,
  }))
}
