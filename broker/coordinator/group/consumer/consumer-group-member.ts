/** A member of a consumer group (KIP-848): its subscription, and its protocol. */
import { compareText } from '../assignor/partition-assignor.ts'
import type { ClassicProtocol } from '../classic/classic-member.ts'
import { blankOwner, isSameClient, type OwningMember } from '../membership/member.ts'
import type { GroupRecordOf } from '../records/group-record.ts'

/** What a member wants. The topic names are sorted, each once. `key` is the same for, and only for, equal subscriptions. */
export interface Subscription {
  readonly key: string
  readonly topicNames: readonly string[]
  readonly regex: string | null
}

/** A member that speaks the classic protocol, in a group that was migrated. */
export interface ClassicMetadata {
  readonly sessionTimeoutMs: number
  /** Best first; never empty. */
  readonly supportedProtocols: readonly ClassicProtocol[]
}

export interface ConsumerGroupMember extends OwningMember {
  readonly serverAssignor: string | null
  readonly subscription: Subscription
  /** Null: it speaks the consumer protocol. */
  readonly classic: ClassicMetadata | null
}

export function subscriptionOf(topicNames: Iterable<string>, regex: string | null): Subscription {
  const names = [...new Set(topicNames)].sort(compareText)
  const wanted = regex === '' ? null : regex
  return { key: JSON.stringify([wanted, names]), topicNames: names, regex: wanted }
}

const NO_SUBSCRIPTION = subscriptionOf([], null)

export function newMember(memberId: string): ConsumerGroupMember {
  return { ...blankOwner(memberId), serverAssignor: null, subscription: NO_SUBSCRIPTION, classic: null }
}

/** Whether two states of a member differ in what ConsumerGroupMemberMetadata says. */
export function hasSameMetadata(a: ConsumerGroupMember, b: ConsumerGroupMember): boolean {
  return (
    isSameClient(a, b) &&
    a.rebalanceTimeoutMs === b.rebalanceTimeoutMs &&
    a.serverAssignor === b.serverAssignor &&
    a.subscription.key === b.subscription.key &&
    hasSameClassicMetadata(a.classic, b.classic)
  )
}

export function withMetadata(
  member: ConsumerGroupMember,
  value: NonNullable<GroupRecordOf<'ConsumerGroupMemberMetadata'>['value']>,
): ConsumerGroupMember {
  const classic = value.classicMemberMetadata
  return {
    ...member,
    instanceId: value.instanceId,
    rackId: value.rackId,
    clientId: value.clientId,
    clientHost: value.clientHost,
    rebalanceTimeoutMs: value.rebalanceTimeoutMs,
    serverAssignor: value.serverAssignor,
    subscription: subscriptionOf(value.subscribedTopicNames, value.subscribedTopicRegex),
    classic: classic === null || classic.supportedProtocols.length === 0 ? null : classic,
  }
}

function hasSameClassicMetadata(a: ClassicMetadata | null, b: ClassicMetadata | null): boolean {
  if (a === null || b === null) return a === b
  return (
    a.sessionTimeoutMs === b.sessionTimeoutMs &&
    a.supportedProtocols.length === b.supportedProtocols.length &&
    a.supportedProtocols.every(({ name, metadata }, i) => {
      const other = b.supportedProtocols[i]
      return other?.name === name && other.metadata.equals(metadata)
    })
  )
}
