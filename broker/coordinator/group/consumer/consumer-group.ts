/**
 * A group of the consumer protocol (KIP-848): what the replayed records say of it. It decides nothing; only `replay` changes
 * what is replicated. The soft state beside it says what has to be looked at again at the next heartbeat.
 */
import { lastIndexWhere } from '../../../../common/binary-search.ts'
import { compareText } from '../assignor/partition-assignor.ts'
import { CONSUMER_PROTOCOL_TYPE } from '../classic/consumer-protocol.ts'
import type { Group, GroupMemberView } from '../group.ts'
import { LEAVE_EPOCH, NOTHING_OWNED, ownedPartitions, withCurrentAssignment } from '../membership/member.ts'
import { targetFrom } from '../membership/membership-records.ts'
import { stateOf, type GroupState } from '../membership/modern-group.ts'
import { OwningGroup } from '../membership/owning-group.ts'
import { PartitionOwners } from '../membership/partition-owners.ts'
import type { GroupRecord, GroupRecordOf } from '../records/group-record.ts'
import { newMember, withMetadata, type ConsumerGroupMember, type Subscription } from './consumer-group-member.ts'
import { CONSUMER_RECORDS, regexTombstone } from './consumer-group-records.ts'

export type ConsumerGroupRecord = Extract<GroupRecord, { readonly type: `ConsumerGroup${string}` }>

export function isConsumerRecord(record: GroupRecord): record is ConsumerGroupRecord {
  return record.type.startsWith('ConsumerGroup')
}

export class ConsumerGroup extends OwningGroup<ConsumerGroupMember> implements Group {
  readonly type = 'consumer'
  readonly protocolType = CONSUMER_PROTOCOL_TYPE
  readonly records = CONSUMER_RECORDS
  readonly #owners = new PartitionOwners()
  /** Of each distinct subscription, how many members have it. */
  readonly #subscriptions = new Map<string, { readonly subscription: Subscription; count: number }>()
  /** Of each regular expression, how many subscriptions have it. */
  readonly #regexCounts = new Map<string, number>()
  /** The topics that each regular expression matches, as far as it was worked out. */
  readonly #resolved = new Map<string, ReadonlySet<string>>()
  #classicMemberCount = 0
  #isDead = false
  #state: GroupState | undefined

  /** Soft: when all regular expressions were last matched with all topics, on the monotonic clock; undefined: not here yet. */
  regexesResolvedAtMs: number | undefined
  /** Soft: names that appeared or vanished and were not matched yet. */
  readonly changedTopicNames = new Set<string>()

  get classicMemberCount(): number {
    return this.#classicMemberCount
  }

  get resolvedRegexes(): ReadonlyMap<string, ReadonlySet<string>> {
    return this.#resolved
  }

  get subscriptions(): Iterable<{ readonly subscription: Subscription; readonly count: number }> {
    return this.#subscriptions.values()
  }

  get hasRegexes(): boolean {
    return this.#regexCounts.size > 0
  }

  /** Whether it is known of each regular expression what it matches. */
  get isResolved(): boolean {
    return this.#regexCounts.size === this.#resolved.size
  }

  get isDead(): boolean {
    return this.#isDead
  }

  get stateName(): GroupState {
    this.#state ??= this.#isDead ? 'Dead' : stateOf(this)
    return this.#state
  }

  ownerOf(topicId: string, partition: number): string | undefined {
    return this.#owners.ownerOf(topicId, partition)
  }

  isFree({ memberId }: ConsumerGroupMember, topicId: string, partition: number): boolean {
    return (this.ownerOf(topicId, partition) ?? memberId) === memberId
  }

  protected keyOf(topicName: string): string | undefined {
    return this.topics.topic(topicName)?.topicId
  }

  protected override isClassic({ classic }: ConsumerGroupMember): boolean {
    return classic !== null
  }

  isSubscribedTo(topicName: string): boolean {
    for (const { subscription } of this.#subscriptions.values()) {
      const { topicNames, regex } = subscription
      if (regex !== null && this.#resolved.get(regex)?.has(topicName) === true) return true
      if (includesSorted(topicNames, topicName)) return true
    }
    return false
  }

  tombstones(): GroupRecord[] {
    const regexes = [...this.#resolved.keys()].map((regex) => regexTombstone(this.groupId, regex))
    return this.records.groupTombstones(this.groupId, [...this.membersById.keys()], regexes)
  }

  members(): GroupMemberView[] {
    return [...this.allMembers].map((member) => this.viewOf(member, ownedPartitions(member)))
  }

  /** Applies a record of the group. After the tombstone of the group itself it is dead. */
  replay(record: ConsumerGroupRecord): void {
    this.#state = undefined
    switch (record.type) {
      case 'ConsumerGroupMetadata':
        if (record.value === null) this.#isDead = true
        this.groupEpoch = record.value?.epoch ?? 0
        this.metadataHash = record.value?.metadataHash ?? 0
        return
      case 'ConsumerGroupMemberMetadata':
        this.#replayMember(record)
        return
      case 'ConsumerGroupTargetAssignmentMetadata':
        this.targetEpoch = record.value?.assignmentEpoch ?? 0
        return
      case 'ConsumerGroupTargetAssignmentMember':
        if (record.value === null) this.targets.delete(record.key.memberId)
        else this.targets.set(record.key.memberId, targetFrom(record.value.topicPartitions))
        return
      case 'ConsumerGroupCurrentMemberAssignment':
        this.#replayAssignment(record)
        return
      case 'ConsumerGroupRegularExpression': {
        const { key, value } = record
        if (value === null) this.#resolved.delete(key.regularExpression)
        else this.#resolved.set(key.regularExpression, new Set(value.topics))
      }
    }
  }

  #replayMember({ key, value }: GroupRecordOf<'ConsumerGroupMemberMetadata'>): void {
    const { memberId } = key
    const old = this.member(memberId)
    if (old !== undefined) this.#forget(old)
    if (value === null) {
      this.setMember(memberId, undefined)
      return
    }
    const member = withMetadata(old ?? newMember(memberId), value)
    // Members with equal subscriptions share one.
    this.setMember(memberId, { ...member, subscription: this.#subscribe(member.subscription) })
    if (member.classic !== null) this.#classicMemberCount++
    this.#owners.own(member)
  }

  /** Undoes what a member's metadata counts for, and what it owns. */
  #forget(member: ConsumerGroupMember): void {
    this.#unsubscribe(member.subscription)
    if (member.classic !== null) this.#classicMemberCount--
    this.#owners.disown(member)
  }

  #replayAssignment({ key, value }: GroupRecordOf<'ConsumerGroupCurrentMemberAssignment'>): void {
    const { memberId } = key
    const known = this.member(memberId)
    if (known === undefined && value === null) return
    const old = known ?? this.#addUnknown(memberId)
    this.#owners.disown(old)
    const member =
      value === null
        ? {
            ...old,
            memberEpoch: LEAVE_EPOCH,
            previousMemberEpoch: LEAVE_EPOCH,
            assigned: NOTHING_OWNED,
            pendingRevocation: NOTHING_OWNED,
          }
        : withCurrentAssignment(old, value)
    this.membersById.set(memberId, member)
    this.#owners.own(member)
  }

  /** Compaction may leave a member's assignment in front of its metadata. */
  #addUnknown(memberId: string): ConsumerGroupMember {
    const member = newMember(memberId)
    return { ...member, subscription: this.#subscribe(member.subscription) }
  }

  #subscribe(subscription: Subscription): Subscription {
    const known = this.#subscriptions.get(subscription.key)
    if (known !== undefined) {
      known.count++
      return known.subscription
    }
    this.#subscriptions.set(subscription.key, { subscription, count: 1 })
    const { regex } = subscription
    if (regex !== null) this.#regexCounts.set(regex, (this.#regexCounts.get(regex) ?? 0) + 1)
    return subscription
  }

  #unsubscribe({ key, regex }: Subscription): void {
    const known = this.#subscriptions.get(key)
    if (known === undefined || --known.count > 0) return
    this.#subscriptions.delete(key)
    if (regex === null) return
    const count = this.#regexCounts.get(regex) ?? 0
    if (count > 1) this.#regexCounts.set(regex, count - 1)
    else this.#regexCounts.delete(regex)
  }
}

/** Whether something that is owned is still to come to a member that waits for others. */
export function isWaitingForOthers(group: ConsumerGroup, { memberId, assigned }: ConsumerGroupMember): boolean {
  for (const [topicId, partitions] of group.targetOf(memberId)) {
    const own = assigned.get(topicId)
    for (const partition of partitions) {
      if (own?.has(partition) !== true && group.ownerOf(topicId, partition) !== undefined) return true
    }
  }
  return false
}

function includesSorted(sorted: readonly string[], wanted: string): boolean {
  return sorted[lastIndexWhere(sorted.length, (i) => compareText(sorted[i] ?? '', wanted) <= 0)] === wanted
}
