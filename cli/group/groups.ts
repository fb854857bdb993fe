/** Reads groups of every type into one shape. */
import {
  assignedPartitions,
  CONSUMER_PROTOCOL_TYPE,
  type TopicPartitions,
} from '../../broker/coordinator/group/classic/consumer-protocol.ts'
import type { GroupMemberView } from '../../broker/coordinator/group/group.ts'
import { EARLIEST, LATEST } from '../../broker/protocol/messages/02-list-offsets.ts'
import { describeGroupsApi } from '../../broker/protocol/messages/15-describe-groups.ts'
import { listGroupsApi } from '../../broker/protocol/messages/16-list-groups.ts'
import { consumerGroupDescribeApi } from '../../broker/protocol/messages/69-consumer-group-describe.ts'
import { shareGroupDescribeApi } from '../../broker/protocol/messages/77-share-group-describe.ts'
import { streamsGroupDescribeApi } from '../../broker/protocol/messages/89-streams-group-describe.ts'
import { describeShareGroupOffsetsApi } from '../../broker/protocol/messages/90-describe-share-group-offsets.ts'
import { allFinished, checked, type Client } from '../client/client.ts'
import { fetchOffsets, type Position } from '../client/group-offsets.ts'
import { sortedBy } from '../client/output.ts'
import { keyOf, listOffsets, type TopicPartition } from '../client/topics.ts'

export interface Group {
  readonly groupId: string
  readonly type: string
  readonly protocolType: string
  readonly state: string
}

interface Member extends Pick<GroupMemberView, 'tasks'> {
  readonly memberId: string
  readonly instanceId: string | null
  readonly clientId: string
  readonly clientHost: string
  readonly assignment: readonly TopicPartition[]
}

interface PartitionLag extends TopicPartition {
  readonly offset: number | null
  readonly endOffset: number | null
  readonly lag: number | null
  /** Without an offset, counted from the log start: only the member knows whether it started there. */
  readonly maxLag: number | null
}

export interface GroupProgress extends Group {
  readonly positions: readonly (Position & { lag?: number })[]
  /** Undefined if unknown. */
  readonly assigned: readonly TopicPartition[] | undefined
}

export interface GroupLag extends Group {
  /** Null without partitions, or if the lag of one is unknown. */
  readonly lag: number | null
  /** The bounds of the lag. The upper one is null if a partition's end is unknown. */
  readonly minLag: number
  readonly maxLag: number | null
  readonly partitions: readonly PartitionLag[]
}

async function groupsAt(client: Client, target: number | { group: string }): Promise<Group[]> {
  const { groups } = checked(await client.send(target, [listGroupsApi, 4, 5], {}), 'listing groups')
  return groups.map(({ groupId, groupType, protocolType, groupState }) => ({
    groupId,
    type: groupType.toLowerCase() || 'classic',
    protocolType,
    state: groupState,
  }))
}

export function allGroups(client: Client): Promise<Group[]> {
  return client.retrying(async () => {
    const { brokers } = await client.metadata([])
    const groups = (await allFinished(brokers.map(({ nodeId }) => groupsAt(client, nodeId)))).flat()
    return sortedBy(new Map(groups.map((each) => [each.groupId, each])).values(), ({ groupId }) => groupId)
  })
}

/** Only the list tells a group's type. */
export async function findGroup(client: Client, group: string): Promise<Group | undefined> {
  return (await client.retrying(() => groupsAt(client, { group }))).find(({ groupId }) => groupId === group)
}

/** Null for a type that this release does not know. */
export function membersOf(client: Client, { groupId: group, type, protocolType }: Group): Promise<Member[] | null> {
  const subject = `group ${group}`
  return client.retrying(async () => {
    if (type === 'classic') {
      const { groups } = await client.send({ group }, [describeGroupsApi, 4, 5], { groups: [group] })
      const isConsumer = protocolType === CONSUMER_PROTOCOL_TYPE
      return checked(groups[0], subject).members.map((each) =>
        member(each, each.groupInstanceId, isConsumer ? assignedPartitions(each.memberAssignment) : []),
      )
    }
    if (type === 'consumer') {
      const { groups } = await client.send({ group }, [consumerGroupDescribeApi, 0, 1], { groupIds: [group] })
      return checked(groups[0], subject).members.map((each) =>
        member(each, each.instanceId, each.assignment.topicPartitions),
      )
    }
    if (type === 'streams') return await streamsMembers(client, group)
    if (type !== 'share') return null
    const { groups } = await client.send({ group }, [shareGroupDescribeApi, 1, 1], { groupIds: [group] })
    return checked(groups[0], subject).members.map((each) => member(each, null, each.assignment.topicPartitions))
  })
}

/** A task reads its partition of each input topic of its subtopology, if the topic has that many. */
async function streamsMembers(client: Client, group: string): Promise<Member[]> {
  const { groups } = await client.send({ group }, [streamsGroupDescribeApi, 0, 0], { groupIds: [group] })
  const { topology, members } = checked(groups[0], `group ${group}`)
  const inputs = new Map(
    topology?.subtopologies?.map(({ subtopologyId, sourceTopics, repartitionSourceTopics }) => [
      subtopologyId,
      [...sourceTopics, ...repartitionSourceTopics.map(({ name }) => name)],
    ]),
  )
  const { topics } = await client.metadata([...new Set([...inputs.values()].flat())])
  const partitionCounts = new Map(topics.map(({ name, partitions }) => [name, partitions.length]))
  return members.map((each) => {
    const { activeTasks: active, standbyTasks: standby } = each.assignment
    const assigned = active.flatMap(({ subtopologyId, partitions }) =>
      (inputs.get(subtopologyId) ?? []).map((topicName) => ({
        topicName,
        partitions: partitions.filter((partition) => partition < (partitionCounts.get(topicName) ?? 0)),
      })),
    )
    return { ...member(each, each.instanceId, assigned), tasks: { processId: each.processId, active, standby } }
  })
}

function member(
  { memberId, clientId, clientHost }: Omit<Member, 'instanceId' | 'assignment'>,
  instanceId: string | null,
  topics: readonly TopicPartitions[] = [],
): Member {
  const assignment = topics.flatMap(({ topicName, partitions }) =>
    partitions.map((partition) => ({ topic: topicName, partition })),
  )
  return { memberId, instanceId, clientId, clientHost, assignment: inOrder(assignment) }
}

/** Only the broker knows a share group's lag, since records are acknowledged out of order. It is negative if unknown. */
export function positionsOf(client: Client, { groupId: group, type }: Group): Promise<(Position & { lag?: number })[]> {
  if (type !== 'share') return fetchOffsets(client, group)
  return client.retrying(async () => {
    const { groups } = await client.send({ group }, [describeShareGroupOffsetsApi, 0, 1], {
      groups: [{ groupId: group, topics: null }],
    })
    return checked(groups[0], `group ${group}`)
      .topics.flatMap(({ topicName, partitions }) =>
        partitions.map((each) => ({
          topic: topicName,
          partition: each.partitionIndex,
          offset: checked(each, `group ${group}`).startOffset,
          lag: each.lag,
        })),
      )
      .filter(({ offset }) => offset >= 0)
  })
}

/** By name, the partitions of the topics in which these groups have an offset. */
async function topicsReadBy(client: Client, groups: readonly GroupProgress[]): Promise<Map<string, TopicPartition[]>> {
  const names = new Set(groups.flatMap(({ positions }) => positions.map(({ topic }) => topic)))
  if (names.size === 0) return new Map()
  const { topics } = await client.retrying(() => client.metadata([...names]))
  const all = topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex }) => ({ topic: name ?? '', partition: partitionIndex })),
  )
  return Map.groupBy(all, ({ topic }) => topic)
}

/**
 * Partitions that are `assigned` are listed even without an offset. With none assigned, so are the other partitions of the group's
 * topics that have records. Those count only toward `maxLag`.
 */
export async function withLag(client: Client, groups: readonly GroupProgress[]): Promise<GroupLag[]> {
  const topics = await topicsReadBy(
    client,
    groups.filter(({ assigned }) => assigned?.length === 0),
  )
  const read = groups.map(({ positions, assigned, ...group }) => {
    const isIdle = assigned?.length === 0
    const expected = isIdle
      ? [...new Set(positions.map(({ topic }) => topic))].flatMap((topic) => topics.get(topic) ?? [])
      : (assigned ?? [])
    const rows = inOrder<TopicPartition & { offset?: number; lag?: number }>([...expected, ...positions])
    return { group, rows, isIdle, isComplete: assigned !== undefined && rows.length > 0 }
  })
  const all = read.flatMap(({ rows }) => rows)
  const uncommitted = all.filter(({ offset }) => offset === undefined)
  const starts =
    uncommitted.length > 0 ? await listOffsets(client, uncommitted, EARLIEST, { skipsOffline: true }) : undefined
  const ends = await listOffsets(client, all, LATEST, { skipsOffline: true })
  return read.map(({ group, rows, isIdle, isComplete }) => {
    const lags = rows.map(({ topic, partition, offset = null, lag }): PartitionLag => {
      const key = keyOf({ topic, partition })
      const [from, end] = [offset ?? starts?.get(key)?.offset, ends.get(key)]
      if (end && from !== undefined)
        lag ??= Math.max(0, (end.recordEndOffset < 0 ? end.offset : end.recordEndOffset) - from)
      const maxLag = lag === undefined || lag < 0 ? null : lag
      return { topic, partition, offset, endOffset: end?.offset ?? null, lag: offset === null ? null : maxLag, maxLag }
    })
    const isCounted = ({ offset }: PartitionLag): boolean => !isIdle || offset !== null
    const partitions = lags.filter((each) => isCounted(each) || each.maxLag !== 0)
    const isKnown = isComplete && lags.filter(isCounted).every(({ lag, maxLag }) => lag !== null || maxLag === 0)
    const minLag = partitions.reduce((sum, { lag }) => sum + (lag ?? 0), 0)
    const bound = partitions.reduce((sum, { maxLag }) => sum + (maxLag ?? Infinity), 0)
    const maxLag = isComplete && bound < Infinity ? bound : null
    return { ...group, lag: isKnown ? minLag : null, minLag, maxLag, partitions }
  })
}

/** One word, so that the columns of a table stay apart: `7`, `0..100`, or `7..` without an upper bound. */
export function lagText({
  lag,
  minLag = 0,
  maxLag,
}: Pick<GroupLag, 'lag' | 'maxLag'> & { minLag?: number }): string | number | null {
  if (lag !== null && lag === maxLag) return lag
  return lag !== null || minLag || maxLag ? `${minLag}..${maxLag ?? ''}` : null
}

/** Sorted, with only the last entry for each partition. */
export function inOrder<T extends TopicPartition>(items: readonly T[]): T[] {
  const distinct = [...new Map(items.map((each) => [keyOf(each), each])).values()]
  return sortedBy(
    distinct.sort((a, b) => a.partition - b.partition),
    ({ topic }) => topic,
  )
}
