/**
 * A member of a group as an immutable value: what it told of itself, and where its assignment stands.
 *
 * `assigned` is what it may work on, `pendingRevocation` what it still has to give up. Both are owned: nobody else gets these
 * partitions. Each partition carries the epoch at which the member got it, so that a commit that was sent before the member
 * heard of a newer epoch is still good for partitions that it had all along (KIP-1251).
 */
import type { TargetAssignment } from '../assignor/partition-assignor.ts'
import type { GroupRecordOf } from '../records/group-record.ts'

/** Partition to the epoch at which it was assigned, by topic id. No empty topics. */
export type OwnedPartitions = ReadonlyMap<string, ReadonlyMap<number, number>>

export const NOTHING_OWNED: OwnedPartitions = new Map()

/** As in records. */
export const MemberState = { STABLE: 0, UNREVOKED_PARTITIONS: 1, UNRELEASED_PARTITIONS: 2, UNKNOWN: 127 } as const
export type MemberState = (typeof MemberState)[keyof typeof MemberState]

export const JOIN_EPOCH = 0
export const LEAVE_EPOCH = -1
/** A static member leaves and will be back: its partitions stay its own until its session ends. */
export const STATIC_LEAVE_EPOCH = -2

export interface Member {
  readonly memberId: string
  readonly instanceId: string | null
  readonly rackId: string | null
  readonly clientId: string
  readonly clientHost: string
  readonly memberEpoch: number
  readonly previousMemberEpoch: number
}

/** A member that shares its partitions with no other. */
export interface OwningMember extends Member {
  readonly rebalanceTimeoutMs: number
  readonly state: MemberState
  readonly assigned: OwnedPartitions
  readonly pendingRevocation: OwnedPartitions
}

export function blankMember(memberId: string): Member {
  const client = { instanceId: null, rackId: null, clientId: '', clientHost: '' }
  return { memberId, ...client, memberEpoch: JOIN_EPOCH, previousMemberEpoch: JOIN_EPOCH }
}

export function blankOwner(memberId: string): OwningMember {
  const owned = { assigned: NOTHING_OWNED, pendingRevocation: NOTHING_OWNED }
  return { ...blankMember(memberId), rebalanceTimeoutMs: -1, state: MemberState.STABLE, ...owned }
}

/** Whether partitions are to be given up within the rebalance timeout: one that left for a while has given up its own. */
export function isRevoking({ state, memberEpoch }: OwningMember): boolean {
  return state === MemberState.UNREVOKED_PARTITIONS && memberEpoch !== STATIC_LEAVE_EPOCH
}

export function isSameClient(a: Member, b: Member): boolean {
  return (['instanceId', 'rackId', 'clientId', 'clientHost'] as const).every((field) => a[field] === b[field])
}

/** Whether a commit that carries this older epoch is good for the partition. */
export function hasOwnedSince(member: OwningMember, epoch: number, topicId: string, partition: number): boolean {
  const since = member.assigned.get(topicId)?.get(partition) ?? member.pendingRevocation.get(topicId)?.get(partition)
  return since !== undefined && since <= epoch
}

export function owns(member: OwningMember, topicId: string, partition: number): boolean {
  return hasOwnedSince(member, Infinity, topicId, partition)
}

/** Whether the member has reached the target of an epoch. */
export function isReconciledTo(member: OwningMember, targetEpoch: number): boolean {
  return member.state === MemberState.STABLE && member.memberEpoch === targetEpoch
}

export function withCurrentAssignment<M extends OwningMember>(member: M, value: RecordedAssignment): M {
  const { memberEpoch } = value
  return {
    ...member,
    memberEpoch,
    previousMemberEpoch: value.previousMemberEpoch,
    state: memberStateOf(value.state),
    assigned: ownedOf(value.assignedPartitions, memberEpoch),
    pendingRevocation: ownedOf(value.partitionsPendingRevocation, memberEpoch),
  }
}

/** All that a member owns, what it still has to give up included, by topic id. */
export function ownedPartitions({ assigned, pendingRevocation }: OwningMember): Map<string, number[]> {
  const owned = new Map<string, number[]>()
  for (const part of [assigned, pendingRevocation]) {
    for (const [topicId, partitions] of part) owned.set(topicId, [...(owned.get(topicId) ?? []), ...partitions.keys()])
  }
  return owned
}

/** All of `target`, got at `epoch`. */
export function ownedAt(target: TargetAssignment, epoch: number): OwnedPartitions {
  return new Map([...target].map(([topicId, partitions]) => [topicId, new Map(partitions.map((p) => [p, epoch]))]))
}

export function hasSamePartitions(a: OwnedPartitions, b: OwnedPartitions): boolean {
  if (a === b) return true
  if (a.size !== b.size) return false
  for (const [topicId, partitions] of a) {
    const others = b.get(topicId)
    if (others?.size !== partitions.size) return false
    for (const partition of partitions.keys()) if (!others.has(partition)) return false
  }
  return true
}

type RecordedAssignment = NonNullable<GroupRecordOf<'ConsumerGroupCurrentMemberAssignment'>['value']>

/** Records without assignment epochs, of an older program, are taken as of the member's epoch: commits are as strict as ever. */
function ownedOf(recorded: RecordedAssignment['assignedPartitions'], memberEpoch: number): OwnedPartitions {
  const owned = new Map<string, ReadonlyMap<number, number>>()
  for (const { topicId, partitions, assignmentEpochs } of recorded) {
    if (partitions.length === 0) continue
    const epochs = assignmentEpochs?.length === partitions.length ? assignmentEpochs : undefined
    owned.set(topicId, new Map(partitions.map((partition, i) => [partition, epochs?.[i] ?? memberEpoch])))
  }
  return owned
}

function memberStateOf(state: number): MemberState {
  for (const known of Object.values(MemberState)) if (known === state) return known
  return MemberState.UNKNOWN
}
