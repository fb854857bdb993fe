/** The timers of group members. What becomes of a member whose time is over is the caller's business. */
import type { CoordinatorResult } from '../../runtime/coordinator-shard.ts'
import type { GroupShardContext } from '../group-shard-context.ts'
import type { GroupRecord } from '../records/group-record.ts'
import { isRevoking, type OwningMember } from './member.ts'

/**
 * - session: heard nothing of it;
 * - rebalance: it does not give up partitions;
 * - join, sync: a classic member does not join again, or does not fetch its assignment.
 */
const KINDS = ['session', 'rebalance', 'join', 'sync'] as const
export type MemberTimerKind = (typeof KINDS)[number]

export type ExpireMember = (
  groupId: string,
  memberId: string,
  kind: MemberTimerKind,
) => CoordinatorResult<GroupRecord, unknown>

export class MemberTimers {
  readonly #timer: GroupShardContext['timer']
  readonly #expire: ExpireMember

  constructor(timer: GroupShardContext['timer'], expire: ExpireMember) {
    this.#timer = timer
    this.#expire = expire
  }

  start(kind: MemberTimerKind, groupId: string, memberId: string, timeoutMs: number): void {
    // Clients may say any number.
    const delayMs = Math.max(0, timeoutMs)
    this.#timer.schedule(keyOf(kind, groupId, memberId), delayMs, () => this.#expire(groupId, memberId, kind))
  }

  startUnlessRunning(kind: MemberTimerKind, groupId: string, memberId: string, timeoutMs: number): void {
    if (!this.#timer.isScheduled(keyOf(kind, groupId, memberId))) this.start(kind, groupId, memberId, timeoutMs)
  }

  /** Starts or stops the rebalance timer, for a member whose assignment has changed or was loaded. */
  watchRevocation(groupId: string, member: OwningMember): void {
    if (isRevoking(member)) this.start('rebalance', groupId, member.memberId, member.rebalanceTimeoutMs)
    else this.stop('rebalance', groupId, member.memberId)
  }

  stop(kind: MemberTimerKind, groupId: string, memberId: string): void {
    this.#timer.cancel(keyOf(kind, groupId, memberId))
  }

  stopAll(groupId: string, memberId: string): void {
    for (const kind of KINDS) this.stop(kind, groupId, memberId)
  }
}

function keyOf(kind: MemberTimerKind, groupId: string, memberId: string): string {
  return `consumer ${kind} ${groupId.length} ${groupId} ${memberId}`
}
