/**
 * The members, targets and epochs of a group whose assignment the coordinator computes. Only replay changes them.
 *
 * Epochs: `groupEpoch` grows with each change of members, subscriptions or topics; `targetEpoch` is the group epoch for which
 * the target assignment was worked out; each member has the epoch of the target that it has reached.
 */
import { ErrorCode, KafkaError } from '../../../protocol/error-codes.ts'
import { NO_PARTITIONS, type TargetAssignment } from '../assignor/partition-assignor.ts'
import type { GroupMemberView, GroupType } from '../group.ts'
import type { TopicDirectory } from '../group-shard-context.ts'
import { isReconciledTo, type Member, type OwningMember } from './member.ts'
import type { MembershipRecords } from './membership-records.ts'

export abstract class ModernGroup<M extends Member> {
  abstract readonly type: GroupType
  abstract readonly records: MembershipRecords<M>
  readonly groupId: string
  readonly topics: TopicDirectory
  groupEpoch = 0
  targetEpoch = 0
  metadataHash = 0
  /** Soft: the subscribed topics may not be any more what the metadata hash says. */
  isMetadataStale = true
  protected readonly membersById = new Map<string, M>()
  protected readonly targets = new Map<string, TargetAssignment>()
  /** Member id by instance id. */
  readonly #staticMembers = new Map<string, string>()

  constructor(groupId: string, topics: TopicDirectory) {
    this.groupId = groupId
    this.topics = topics
  }

  get memberCount(): number {
    return this.membersById.size
  }

  get allMembers(): Iterable<M> {
    return this.membersById.values()
  }

  member(memberId: string): M | undefined {
    return this.membersById.get(memberId)
  }

  /** Throws UNKNOWN_MEMBER_ID. */
  requireMember(memberId: string): M {
    const member = this.membersById.get(memberId)
    if (member === undefined) {
      throw new KafkaError(ErrorCode.UNKNOWN_MEMBER_ID, `Member ${memberId} is not a member of group ${this.groupId}.`)
    }
    return member
  }

  staticMember(instanceId: string): M | undefined {
    const memberId = this.#staticMembers.get(instanceId)
    return memberId === undefined ? undefined : this.membersById.get(memberId)
  }

  /** Throws GROUP_MAX_SIZE_REACHED. A member, or a static one that comes back, takes no room that was not its own. */
  requireRoom(maxSize: number, memberId: string, instanceId: string | null, advice = ''): void {
    if (this.memberCount < maxSize || this.member(memberId) !== undefined) return
    if (instanceId !== null && this.staticMember(instanceId) !== undefined) return
    throw new KafkaError(
      ErrorCode.GROUP_MAX_SIZE_REACHED,
      `The ${this.type} group has reached its maximum capacity of ${maxSize} members.${advice}`,
    )
  }

  /** The member of a request. Throws UNKNOWN_MEMBER_ID, or FENCED_INSTANCE_ID where another one has the instance id. */
  requireMemberOf(memberId: string, instanceId: string | null): M {
    if (instanceId === null) return this.requireMember(memberId)
    const member = this.staticMember(instanceId)
    if (member === undefined) throw new KafkaError(ErrorCode.UNKNOWN_MEMBER_ID, `Instance id ${instanceId} is unknown.`)
    if (member.memberId !== memberId) {
      throw new KafkaError(
        ErrorCode.FENCED_INSTANCE_ID,
        `Static member ${memberId} with instance id ${instanceId} was fenced by member ${member.memberId}.`,
      )
    }
    return member
  }

  validateDelete(): void {
    if (this.memberCount > 0) throw new KafkaError(ErrorCode.NON_EMPTY_GROUP)
  }

  targetOf(memberId: string): TargetAssignment {
    return this.targets.get(memberId) ?? NO_PARTITIONS
  }

  /** Without the topics that are gone. */
  named(assignment: TargetAssignment): { topicId: string; topicName: string; partitions: readonly number[] }[] {
    return [...assignment].flatMap(([topicId, partitions]) => {
      const topicName = this.topics.topicNameById(topicId)
      return topicName === undefined ? [] : [{ topicId, topicName, partitions }]
    })
  }

  protected viewOf({ memberId, instanceId, clientId, clientHost }: M, owned: TargetAssignment): GroupMemberView {
    const assignment = this.named(owned).map(({ topicName, partitions }) => ({ topicName, partitions }))
    return { memberId, groupInstanceId: instanceId, clientId, clientHost, assignment }
  }

  /** Stores a member with new metadata, or removes it. */
  protected setMember(memberId: string, member: M | undefined): void {
    const oldId = this.member(memberId)?.instanceId ?? null
    if (oldId !== null && this.#staticMembers.get(oldId) === memberId) this.#staticMembers.delete(oldId)
    if (member === undefined) this.membersById.delete(memberId)
    else this.membersById.set(memberId, member)
    if (member !== undefined && member.instanceId !== null) this.#staticMembers.set(member.instanceId, memberId)
  }
}

export type GroupState = 'Empty' | 'Assigning' | 'Reconciling' | 'Stable' | 'Dead'

export function stateOf({ memberCount, allMembers, groupEpoch, targetEpoch }: ModernGroup<OwningMember>): GroupState {
  if (memberCount === 0) return 'Empty'
  if (groupEpoch > targetEpoch) return 'Assigning'
  for (const member of allMembers) if (!isReconciledTo(member, targetEpoch)) return 'Reconciling'
  return 'Stable'
}
