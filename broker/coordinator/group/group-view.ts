/**
 * What may be looked at of the groups that this broker coordinates: for metrics, and for the page and API of the web port.
 *
 * Read-only and synchronous: what one turn of the event loop reads belongs together. It shows the state as it is, also
 * what is not committed yet; a group whose shard is being loaded is not there.
 */
import { CONSUMER_PROTOCOL_TYPE, type TopicPartitions } from './classic/consumer-protocol.ts'
import type { GroupMemberView, GroupType } from './group.ts'

export interface CommittedOffsetView {
  readonly topicName: string
  readonly partition: number
  readonly offset: number
  /** Milliseconds since 1970. */
  readonly commitTimestampMs: number
  readonly metadata: string
  /** Of a share group, whose `offset` is its start offset: the finished records above it. */
  readonly finishedCount?: number
  /** Of a share group: the records that wait for their dead letter to be written. */
  readonly pendingDeadLetterCount?: number
}

export interface GroupView {
  readonly groupId: string
  readonly type: GroupType
  /** As ListGroups tells it: `Stable`, `Empty`, ... */
  readonly stateName: string
  /** `consumer`, `connect`, ...; empty while nobody said. */
  readonly protocolType: string
  readonly memberCount: number
  members(): readonly GroupMemberView[]
  /** Topics with committed offsets. */
  topicNames(): Iterable<string>
  /** In no order. Walks the state itself: for groups with many offsets nothing is copied. */
  offsets(): Iterable<CommittedOffsetView>
}

export interface GroupViews {
  readonly groupCount: number
  /** In no order. */
  groups(): Iterable<GroupView>
  group(groupId: string): GroupView | undefined
}

/** The topics in which these groups have offsets. */
export function topicsOf(groups: Pick<GroupViews, 'groups'>): Set<string> {
  const topics = new Set<string>()
  for (const group of groups.groups()) for (const name of group.topicNames()) topics.add(name)
  return topics
}

/** The topics in which these groups have offsets or assignments. */
export function topicsReadBy(groups: readonly GroupView[]): Set<string> {
  const topics = topicsOf({ groups: () => groups })
  for (const group of groups) for (const { topicName } of assignmentsOf(group)) topics.add(topicName)
  return topics
}

/** The assigned partitions without a committed offset, each once. A classic group can assign some that do not exist. */
export function* uncommittedOf(group: GroupView): Generator<{ topicName: string; partition: number }> {
  const byTopic = new Map<string, Set<number>>()
  for (const [topicName, assigned] of Map.groupBy(assignmentsOf(group), (each) => each.topicName))
    byTopic.set(topicName, new Set(assigned.flatMap(({ partitions }) => partitions)))
  if (byTopic.size === 0) return
  for (const { topicName, partition } of group.offsets()) byTopic.get(topicName)?.delete(partition)
  for (const [topicName, partitions] of byTopic) for (const partition of partitions) yield { topicName, partition }
}

function assignmentsOf(group: GroupView): TopicPartitions[] {
  if (group.type === 'classic' && group.protocolType !== CONSUMER_PROTOCOL_TYPE) return []
  return group.members().flatMap(({ assignment }) => assignment)
}

/** The offset that lag is measured from. */
export function progressOf({ offset, finishedCount = 0 }: CommittedOffsetView): number {
  return offset + finishedCount
}
