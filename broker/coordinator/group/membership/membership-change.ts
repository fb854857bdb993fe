/**
 * A change of a group while it is worked out: the records so far, and the group as they will leave it. Operations
 * change nothing that is replicated, so what they decide next must see what they have decided already.
 */
import { ErrorCode, KafkaError } from '../../../protocol/error-codes.ts'
import { isSameTarget, type TargetAssignment } from '../assignor/partition-assignor.ts'
import type { GroupRecord } from '../records/group-record.ts'
import { JOIN_EPOCH, STATIC_LEAVE_EPOCH, type Member } from './member.ts'
import type { CommonRecords } from './membership-records.ts'
import type { ModernGroup } from './modern-group.ts'

export class MembershipChange<M extends Member, G extends ModernGroup<M>> {
  readonly group: G
  readonly records: GroupRecord[] = []
  /** Undefined: removed. */
  protected readonly changedMembers = new Map<string, M | undefined>()
  readonly #targets = new Map<string, TargetAssignment>()
  #groupEpoch: number
  #targetEpoch: number

  constructor(group: G) {
    this.group = group
    this.#groupEpoch = group.groupEpoch
    this.#targetEpoch = group.targetEpoch
  }

  get groupEpoch(): number {
    return this.#groupEpoch
  }

  get targetEpoch(): number {
    return this.#targetEpoch
  }

  /** Adds a member, or changes what is known of it. */
  putMember(member: M): void {
    this.changedMembers.set(member.memberId, member)
    this.records.push(this.group.records.member(this.group.groupId, member))
  }

  putAssignment(member: M): void {
    this.changedMembers.set(member.memberId, member)
    this.records.push(this.group.records.assignment(this.group.groupId, member))
  }

  removeMember(memberId: string): void {
    this.changedMembers.set(memberId, undefined)
    this.records.push(...this.group.records.memberTombstones(this.group.groupId, memberId))
  }

  /**
   * The member that joins: `fresh`, one that is known, or a static one that is back, perhaps under another id. Throws
   * UNRELEASED_INSTANCE_ID if the holder of the instance id has not left, unless `canReplace` allows that.
   */
  join(fresh: M, instanceId: string | null, canReplace: (old: M) => boolean): { member: M; isNew: boolean } {
    const { memberId } = fresh
    const known = this.group.member(memberId)
    const old = instanceId === null ? undefined : this.group.staticMember(instanceId)
    if (old === undefined) return { member: known ?? fresh, isNew: known === undefined }
    const member = { ...old, memberId, memberEpoch: JOIN_EPOCH, previousMemberEpoch: JOIN_EPOCH }
    if (old.memberId === memberId) return { member, isNew: false }
    if (old.memberEpoch !== STATIC_LEAVE_EPOCH && !canReplace(old)) {
      throw new KafkaError(
        ErrorCode.UNRELEASED_INSTANCE_ID,
        `Static member ${memberId} with instance id ${instanceId ?? ''} cannot join the group because the instance id is owned by ${old.memberId} member.`,
      )
    }
    this.removeMember(old.memberId)
    this.putMember(member)
    this.#putTarget(memberId, this.group.targetOf(old.memberId))
    this.putAssignment(member)
    return { member, isNew: false }
  }

  targetOf(memberId: string): TargetAssignment {
    return this.#targets.get(memberId) ?? this.group.targetOf(memberId)
  }

  *currentMembers(): Generator<M, void> {
    for (const member of this.group.allMembers) if (!this.changedMembers.has(member.memberId)) yield member
    for (const member of this.changedMembers.values()) if (member !== undefined) yield member
  }

  /** Begins a new epoch if the topics' hash has changed, or `isForced`. Returns whether it did. */
  refreshEpoch(metadataHash: number, isForced: boolean, records: CommonRecords = this.group.records): boolean {
    if (!isForced && metadataHash === this.group.metadataHash) return false
    this.#groupEpoch = this.group.groupEpoch + 1
    this.records.push(records.group(this.group.groupId, this.#groupEpoch, metadataHash))
    return true
  }

  /** Sets the targets of the group's epoch. Only those that changed are written. */
  putTargets(targets: Iterable<readonly [memberId: string, target: TargetAssignment]>, nowMs: number): void {
    for (const [id, target] of targets) if (!isSameTarget(target, this.targetOf(id))) this.#putTarget(id, target)
    this.#targetEpoch = this.#groupEpoch
    this.records.push(this.group.records.targetEpoch(this.group.groupId, this.#targetEpoch, nowMs))
  }

  #putTarget(memberId: string, target: TargetAssignment): void {
    this.#targets.set(memberId, target)
    this.records.push(this.group.records.target(this.group.groupId, memberId, target))
  }
}
