/**
 * A shard's streams groups (docs/design/streams-groups.md): their replay, and their members' timers. The code that answers
 * requests is behind `requests.ts`, which a broker loads at the first one.
 */
import { noRecords, type CoordinatorResult } from '../../runtime/coordinator-shard.ts'
import { notOfType } from '../group.ts'
import type { GroupShardContext } from '../group-shard-context.ts'
import { isRevoking } from '../membership/member.ts'
import { MemberTimers, type MemberTimerKind } from '../membership/member-timers.ts'
import { MembershipChange } from '../membership/membership-change.ts'
import type { GroupRecord } from '../records/group-record.ts'
import { StreamsGroup } from './streams-group.ts'
import type { StreamsGroupRecord, StreamsMember } from './streams-records.ts'

export type StreamsChange = MembershipChange<StreamsMember, StreamsGroup>

export class StreamsGroupManager {
  readonly context: GroupShardContext
  readonly timers: MemberTimers

  constructor(context: GroupShardContext) {
    this.context = context
    this.timers = new MemberTimers(context.timer, (groupId, memberId, kind) => this.#expire(groupId, memberId, kind))
  }

  groups(): StreamsGroup[] {
    return [...this.context.groups.values()].filter((group) => group instanceof StreamsGroup)
  }

  /** Throws GROUP_ID_NOT_FOUND. */
  requireGroup(groupId: string): StreamsGroup {
    const group = this.context.groups.get(groupId)
    if (group instanceof StreamsGroup) return group
    throw notOfType('streams', groupId, group)
  }

  /** Undefined if a join creates the group, maybe in place of an empty classic one (G13). Throws GROUP_ID_NOT_FOUND. */
  groupToJoin(groupId: string): StreamsGroup | undefined {
    const known = this.context.groups.get(groupId)
    return known === undefined || (known.type === 'classic' && known.memberCount === 0)
      ? undefined
      : this.requireGroup(groupId)
  }

  startSession(groupId: string, memberId: string): void {
    this.timers.start('session', groupId, memberId, this.context.boundedConfig(groupId, 'streams.session.timeout.ms'))
  }

  /** The next heartbeat of another member computes the new epoch's target. */
  removal(group: StreamsGroup, memberId: string): GroupRecord[] {
    const change: StreamsChange = new MembershipChange(group)
    change.removeMember(memberId)
    change.refreshEpoch(group.metadataHash, true)
    if (group.memberCount === 1)
      change.records.push(group.records.targetEpoch(group.groupId, group.targetEpoch, this.context.clock.wallMs()))
    return change.records
  }

  onTopicsChanged(topicNames: ReadonlySet<string>): void {
    for (const group of this.groups()) group.isMetadataStale ||= !group.topicNames.isDisjointFrom(topicNames)
  }

  replay(record: StreamsGroupRecord): void {
    const { groups, topics } = this.context
    const { groupId } = record.key
    const known = groups.get(groupId)
    // A group of another type has replaced this one, or is replaced by it. Its tombstones may be compacted away (G13).
    if (record.value === null && !(known instanceof StreamsGroup)) return
    const group = known instanceof StreamsGroup ? known : new StreamsGroup(groupId, topics)
    groups.set(groupId, group)
    group.replay(record)
    if (record.value !== null) return
    if (record.type === 'StreamsGroupMemberMetadata') this.timers.stopAll(groupId, record.key.memberId)
    if (record.type === 'StreamsGroupMetadata') groups.delete(groupId)
  }

  onLoaded(): void {
    for (const { groupId, allMembers } of this.groups()) {
      for (const member of allMembers) {
        this.startSession(groupId, member.memberId)
        this.timers.watchRevocation(groupId, member)
      }
    }
  }

  #expire(groupId: string, memberId: string, kind: MemberTimerKind): CoordinatorResult<GroupRecord, undefined> {
    const group = this.context.groups.get(groupId)
    if (!(group instanceof StreamsGroup)) return noRecords(undefined)
    const member = group.member(memberId)
    if (member === undefined || (kind === 'rebalance' && !isRevoking(member))) return noRecords(undefined)
    this.context.logger.info({ groupId, memberId, timer: kind }, 'fenced a member of a streams group')
    return { records: this.removal(group, memberId), reply: undefined }
  }
}
