/**
 * GET /api/v1/groups and /api/v1/group?id=ID: the groups that this broker coordinates, their members and their lag. An id may
 * be any text, also '' and '..', which no path can hold.
 */
import type { GroupMemberView } from '../../coordinator/group/group.ts'
import {
  progressOf,
  type CommittedOffsetView,
  topicsReadBy,
  uncommittedOf,
  type GroupView,
} from '../../coordinator/group/group-view.ts'
import type { ApiSources } from '../web-sources.ts'
import { notFound } from './api-error.ts'
import { authorize, narrowedGroup } from './authorize.ts'
import { namePage } from './query.ts'
import { findTopic } from './topics.ts'

export interface GroupsPage {
  readonly total: number
  readonly next: string | null
  readonly groups: readonly GroupSummary[]
  /** Ids of the other brokers, which may coordinate more. */
  readonly otherBrokers: readonly number[]
}

export interface GroupSummary {
  readonly groupId: string
  readonly type: string
  readonly state: string
  readonly protocolType: string
  readonly memberCount: number
  readonly topicCount: number
  /** Sum over the partitions whose lag is known. */
  readonly lag: number
  /** Partitions that are not in the sum: their leader does not respond, or they are assigned and have records but no commit. */
  readonly unknownLagCount: number
  /** The lag if the group reads those without a commit from their start. Null if a leader does not respond; absent from older brokers. */
  readonly maxLag?: number | null
}

export interface GroupDetails extends GroupSummary {
  /** Up to 1,000. */
  readonly members: readonly GroupMemberView[]
  /** Partitions that are assigned, have a commit, or count toward `maxLag`, sorted; up to 5,000. */
  readonly partitions: readonly GroupPartitionView[]
  readonly partitionCount: number
}

export interface GroupPartitionView {
  readonly topicName: string
  readonly partition: number
  /** Null: nothing was committed. Of a share group, its start offset. */
  readonly committedOffset: number | null
  readonly commitTimestampMs: number | null
  readonly metadata: string | null
  /** Null where the leader does not tell. */
  readonly logStartOffset: number | null
  /** The high watermark; null where the leader does not tell. */
  readonly endOffset: number | null
  readonly lag: number | null
  /** Without a commit, counted from the log start. */
  readonly maxLag?: number | null
  /** The member that it is assigned to; in a share group, one of them. */
  readonly memberId: string | null
  /** Of a share group. */
  readonly pendingDeadLetters?: number
}

const MAX_MEMBERS = 1000
const MAX_PARTITIONS = 5000
/** Group metadata of a commit may be 4 KiB by default, and is for people here. */
const MAX_METADATA_LENGTH = 500

export async function listGroups(sources: ApiSources, query: URLSearchParams): Promise<GroupsPage> {
  const { groups, broker } = sources
  const { total, names, next } = namePage(groupIds(sources), query)
  const listed = (): GroupView[] => names.flatMap((groupId) => groups.group(groupId) ?? [])
  await broker.ends.refresh(topicsReadBy(listed()))
  const summaries = listed().map((group) => summaryOf(sources, group))
  return { total, next, groups: summaries, otherBrokers: otherBrokers(sources) }
}

/** The groups that have offsets or assignments in a topic, with their lag in that topic alone. */
export async function listConsumers(sources: ApiSources, query: URLSearchParams): Promise<GroupsPage> {
  const name = query.get('topic') ?? ''
  authorize(sources.access, 'Describe', 'Topic', name)
  findTopic(sources, name)
  const readers = new Map<string, GroupView>()
  for (const whole of sources.groups.groups()) {
    const group = narrowedGroup(whole, (topicName) => topicName === name)
    if ([...group.topicNames()].length > 0 || group.members().some(({ assignment }) => assignment.length > 0))
      readers.set(group.groupId, group)
  }
  const groups = { groupCount: readers.size, groups: () => readers.values(), group: (id: string) => readers.get(id) }
  return await listGroups({ ...sources, groups }, query)
}

export async function describeGroup(sources: ApiSources, groupId: string): Promise<GroupDetails> {
  authorize(sources.access, 'Describe', 'Group', groupId)
  const before = sources.groups.group(groupId)
  if (before !== undefined) await sources.broker.ends.refresh(topicsReadBy([before]))
  const group = sources.groups.group(groupId)
  if (group === undefined) {
    throw notFound(`There is no group '${groupId.slice(0, 300)}'.`)
  }
  const members = group.members()
  return {
    ...summaryOf(sources, group),
    members: members.slice(0, MAX_MEMBERS),
    ...partitionsOf(sources, group, members),
  }
}

function otherBrokers({ broker, brokerId }: ApiSources): number[] {
  return broker.metadata.brokers().flatMap((other) => (other.brokerId === brokerId ? [] : [other.brokerId]))
}

function* groupIds({ groups }: ApiSources): Generator<string> {
  for (const { groupId } of groups.groups()) yield groupId
}

/** Of a group without members: the partitions of its topics that have no commit, and may have records. */
function* unreadOf(
  { metadata, ends }: ApiSources['broker'],
  group: GroupView,
): Generator<{ topicName: string; partition: number; behind: number | undefined }> {
  if (group.memberCount > 0) return
  for (const [topicName, offsets] of Map.groupBy(group.offsets(), (each) => each.topicName)) {
    const committed = new Set(offsets.map(({ partition }) => partition))
    for (const partition of metadata.topic(topicName)?.partitions.keys() ?? []) {
      if (committed.has(partition)) continue
      const behind = ends.lag(topicName, partition, 0, { skipsDeleted: true })
      if (behind !== 0 && behind !== 'no-partition') yield { topicName, partition, behind }
    }
  }
}

function summaryOf({ broker }: ApiSources, group: GroupView): GroupSummary {
  const topics = new Set<string>()
  let [lag, maxLag, unknownLagCount] = [0, 0, 0]
  const add = (topicName: string, partition: number, offset?: number): void => {
    const behind = broker.ends.lag(topicName, partition, offset ?? 0, { skipsDeleted: offset === undefined })
    if (behind === 'no-partition') return
    topics.add(topicName)
    maxLag += behind ?? Infinity
    if (behind !== undefined && offset !== undefined) lag += behind
    else if (behind !== 0) unknownLagCount++
  }
  for (const each of group.offsets()) add(each.topicName, each.partition, progressOf(each))
  for (const { topicName, partition } of uncommittedOf(group)) add(topicName, partition)
  for (const { behind } of unreadOf(broker, group)) maxLag += behind ?? Infinity
  const { groupId, type, stateName, protocolType, memberCount } = group
  const lags = { lag, unknownLagCount, maxLag: maxLag === Infinity ? null : maxLag }
  return { groupId, type, state: stateName, protocolType, memberCount, topicCount: topics.size, ...lags }
}

/** What a group has of one partition. */
interface Position {
  readonly committed: CommittedOffsetView | undefined
  readonly memberId?: string
}

/** Only the first {@link MAX_PARTITIONS} get a view: a group may read all partitions of the cluster. */
function partitionsOf(
  sources: ApiSources,
  group: GroupView,
  members: readonly GroupMemberView[],
): Pick<GroupDetails, 'partitions' | 'partitionCount'> {
  const byTopic = new Map<string, Map<number, Position>>()
  const put = (topicName: string, partition: number, position: Position): void => {
    const positions = byTopic.get(topicName) ?? new Map<number, Position>()
    byTopic.set(topicName, positions.set(partition, position))
  }
  for (const committed of group.offsets()) {
    const { topicName, partition } = committed
    if (sources.broker.ends.lag(topicName, partition, 0) !== 'no-partition') put(topicName, partition, { committed })
  }
  for (const { topicName, partition } of unreadOf(sources.broker, group))
    put(topicName, partition, { committed: undefined })
  for (const { memberId, assignment } of members) {
    for (const { topicName, partitions } of assignment) {
      for (const partition of partitions)
        put(topicName, partition, { committed: byTopic.get(topicName)?.get(partition)?.committed, memberId })
    }
  }
  const views = [...byTopic]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .values()
    .flatMap(([topicName, positions]) =>
      [...positions]
        .sort(([a], [b]) => a - b)
        .map(([partition, position]) => partitionView(sources, topicName, partition, position)),
    )
  return {
    partitions: views.take(MAX_PARTITIONS).toArray(),
    partitionCount: byTopic.values().reduce((count, { size }) => count + size, 0),
  }
}

function partitionView(
  { broker }: ApiSources,
  topicName: string,
  partition: number,
  { committed, memberId }: Position,
): GroupPartitionView {
  const lag = committed && broker.ends.lag(topicName, partition, progressOf(committed))
  const maxLag = lag ?? broker.ends.lag(topicName, partition, 0, { skipsDeleted: true })
  const pendingDeadLetters = committed?.pendingDeadLetterCount
  return {
    topicName,
    partition,
    committedOffset: committed?.offset ?? null,
    commitTimestampMs: committed?.commitTimestampMs ?? null,
    metadata: committed?.metadata.slice(0, MAX_METADATA_LENGTH) ?? null,
    logStartOffset: broker.ends.logStartOffset(topicName, partition) ?? null,
    endOffset: broker.ends.highWatermark(topicName, partition) ?? null,
    lag: typeof lag === 'number' ? lag : null,
    maxLag: typeof maxLag === 'number' ? maxLag : null,
    memberId: memberId ?? null,
    ...(pendingDeadLetters !== undefined && { pendingDeadLetters }),
  }
}
