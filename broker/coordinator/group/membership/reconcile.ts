/**
 * One step of a member towards its target (KIP-848).
 *
 * 1. What it has and should not have, it is asked to give up: it stays at its epoch, UNREVOKED_PARTITIONS, until it says by
 *    the partitions that it owns that it has.
 * 2. Then it reaches the target's epoch and gets what it should have and nobody owns: STABLE, or UNRELEASED_PARTITIONS while
 *    others still hold some of it. It asks again with each heartbeat.
 * A partition therefore has one owner at a time, whatever gets lost on the way.
 */
import { ErrorCode, KafkaError } from '../../../protocol/error-codes.ts'
import type { GroupType } from '../group.ts'
import {
  hasSamePartitions,
  isReconciledTo,
  MemberState,
  NOTHING_OWNED,
  type OwnedPartitions,
  type OwningMember,
} from './member.ts'
import type { MembershipChange } from './membership-change.ts'
import type { OwningGroup } from './owning-group.ts'

/** What a member says that it owns; null: it did not say. */
export type ReportedPartitions = readonly { readonly topicId: string; readonly partitions: readonly number[] }[] | null

type Change<M extends OwningMember> = MembershipChange<M, OwningGroup<M>>

/**
 * Adds the member's next step to the change. Returns the same member if there is none. Throws FENCED_MEMBER_EPOCH where it
 * can't go on with what it has.
 */
export function reconcile<M extends OwningMember>(change: Change<M>, member: M, reported: ReportedPartitions): M {
  const next = canStep(change, member, reported) ? nextStep(change, member, reported) : member
  if (next !== member) change.putAssignment(next)
  return next
}

function canStep<M extends OwningMember>(change: Change<M>, member: M, reported: ReportedPartitions): boolean {
  switch (member.state) {
    case MemberState.STABLE:
      return !isReconciledTo(member, change.targetEpoch)
    case MemberState.UNREVOKED_PARTITIONS:
      return !reportsAnyOf(reported, member.pendingRevocation)
    case MemberState.UNRELEASED_PARTITIONS:
      return true
    case MemberState.UNKNOWN:
      // A newer program wrote it.
      if (reported?.length !== 0) {
        throw new KafkaError(
          ErrorCode.FENCED_MEMBER_EPOCH,
          `The ${change.group.type} group member is in an unknown state. It must abandon all its partitions and rejoin.`,
        )
      }
      return true
  }
}

/** Throws FENCED_MEMBER_EPOCH, unless the epoch is the member's own or, its last answer being lost, the one before. */
export function checkEpoch(
  type: GroupType,
  member: OwningMember,
  received: number,
  reported: ReportedPartitions,
): void {
  const { memberEpoch, previousMemberEpoch, assigned } = member
  if (received === memberEpoch) return
  if (received < memberEpoch && received === previousMemberEpoch && isSubset(reported, assigned)) return
  throw new KafkaError(
    ErrorCode.FENCED_MEMBER_EPOCH,
    `The ${type} group member has a ${received < memberEpoch ? 'smaller' : 'greater'} member epoch (${received}) than the one known by the group coordinator (${memberEpoch}). The member must abandon all its partitions and rejoin.`,
  )
}

function isSubset(reported: ReportedPartitions, owned: OwnedPartitions): boolean {
  return (
    reported?.every(({ topicId, partitions }) => {
      const some = owned.get(topicId)
      return partitions.every((partition) => some?.has(partition) === true)
    }) ?? false
  )
}

function nextStep<M extends OwningMember>(change: Change<M>, member: M, reported: ReportedPartitions): M {
  const { group, targetEpoch } = change
  const target = change.targetOf(member.memberId)
  const kept = new Map<string, Map<number, number>>()
  const revoked = new Map<string, Map<number, number>>()
  for (const [topicId, partitions] of member.assigned) {
    const wanted = new Set(target.get(topicId))
    for (const [partition, epoch] of partitions) put(wanted.has(partition) ? kept : revoked, topicId, partition, epoch)
  }
  if (revoked.size > 0 && reportsAnyOf(reported, revoked)) {
    return changed(member, MemberState.UNREVOKED_PARTITIONS, member.memberEpoch, kept, revoked)
  }

  let isWaiting = false
  for (const [topicId, partitions] of target) {
    for (const partition of partitions) {
      if (kept.get(topicId)?.has(partition) === true) continue
      if (group.isFree(member, topicId, partition)) put(kept, topicId, partition, targetEpoch)
      else isWaiting = true
    }
  }
  const state = isWaiting ? MemberState.UNRELEASED_PARTITIONS : MemberState.STABLE
  return changed(member, state, targetEpoch, kept, NOTHING_OWNED)
}

function changed<M extends OwningMember>(
  member: M,
  state: MemberState,
  memberEpoch: number,
  assigned: OwnedPartitions,
  pendingRevocation: OwnedPartitions,
): M {
  const isSame =
    state === member.state &&
    memberEpoch === member.memberEpoch &&
    hasSamePartitions(assigned, member.assigned) &&
    hasSamePartitions(pendingRevocation, member.pendingRevocation)
  if (isSame) return member
  // The previous epoch stays what the member may still have in hand while answers get lost.
  const previousMemberEpoch = memberEpoch === member.memberEpoch ? member.previousMemberEpoch : member.memberEpoch
  return { ...member, state, memberEpoch, previousMemberEpoch, assigned, pendingRevocation }
}

/** A member that does not say what it owns may own all of it. */
function reportsAnyOf(reported: ReportedPartitions, owned: OwnedPartitions): boolean {
  if (reported === null) return true
  for (const { topicId, partitions } of reported) {
    const some = owned.get(topicId)
    if (some !== undefined && partitions.some((partition) => some.has(partition))) return true
  }
  return false
}

function put(owned: Map<string, Map<number, number>>, topicId: string, partition: number, epoch: number): void {
  const partitions = owned.get(topicId)
  if (partitions === undefined) owned.set(topicId, new Map([[partition, epoch]]))
  else partitions.set(partition, epoch)
}
