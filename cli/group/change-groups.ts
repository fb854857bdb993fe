/** `ottla group reset` and `delete`. */
import { ErrorCode, KafkaError } from '../../broker/protocol/error-codes.ts'
import { deleteGroupsApi } from '../../broker/protocol/messages/42-delete-groups.ts'
import { alterShareGroupOffsetsApi } from '../../broker/protocol/messages/91-alter-share-group-offsets.ts'
import { counted } from '../../broker/web/health/problems.ts'
import type { Invocation } from '../client/actions.ts'
import { checked, type Client } from '../client/client.ts'
import { applyInTurn, confirmed } from '../client/confirm.ts'
import { commitOffsets, type Position } from '../client/group-offsets.ts'
import { printable, table, warn } from '../client/output.ts'
import {
  byTopic,
  findTopic,
  keyOf,
  offsetRanges,
  partitionsOf,
  type OffsetRange,
  type TopicPartition,
} from '../client/topics.ts'
import type { Arguments } from '../shared/arguments.ts'
import type { Result } from '../shared/command.ts'
import { UsageError } from '../shared/errors.ts'
import { findGroup, inOrder, positionsOf, type Group } from './groups.ts'

const TARGETS = ['to-earliest', 'to-latest', 'to-offset', 'to-datetime', 'shift-by']

export async function resetGroup(invocation: Invocation): Promise<Result> {
  const { args, client, name } = invocation
  for (const names of [TARGETS, ['topic', 'all-topics']]) {
    args.atLeastOne(...names)
    args.atMostOne(...names)
  }
  const [targetOf, timeMs] = [target(args), args.timeMs('to-datetime')]
  const group = await findEmptyGroup(client, name)
  const positions = group ? await positionsOf(client, group) : []
  const current = new Map(positions.map((each) => [keyOf(each), each.offset]))
  const topics = args.has('topic') ? args.all('topic') : [...new Set(positions.map(({ topic }) => topic))]
  if (topics.length === 0) throw args.error(`group ${name} has no offsets: name a --topic`)
  if (group === undefined) warn(`group ${name} does not exist; a reset creates it as a consumer group`)
  if (group?.type === 'streams')
    warn(
      `group ${name} keeps its state, so records that it reads again count twice; kafka-streams-groups can reset both`,
    )
  const ranges = await offsetRanges(client, await chosenPartitions(invocation, topics), { timeMs })
  const partitions = ranges.map((range) => {
    const from = current.get(keyOf(range)) ?? null
    const wanted = targetOf(range, from)
    const to = Math.min(Math.max(wanted, range.start), range.end)
    if (to !== wanted) warn(`${keyOf(range)} has no offset ${wanted}; the nearest is ${to}`)
    return { topic: range.topic, partition: range.partition, from, to }
  })
  const offsets = partitions.map((each) => ({ ...each, offset: each.to }))
  return await confirmed(invocation, {
    json: { groupId: name, partitions },
    preview: table(
      'TOPIC PARTITION FROM TO',
      partitions.map((each) => [each.topic, each.partition, each.from, each.to]),
    ),
    question: `Reset ${counted(partitions.length, 'offset')}?`,
    apply: () => (group?.type === 'share' ? alterShareOffsets : commitOffsets)(client, name, offsets),
  })
}

function target(args: Arguments): (range: OffsetRange, current: number | null) => number {
  const offset = args.integer('to-offset', 0)
  const shift = args.integer('shift-by', Number.MIN_SAFE_INTEGER)
  return (range, current) => {
    if (shift === undefined) return offset ?? (args.has('to-earliest') ? range.start : range.atTime)
    if (current === null) throw new UsageError(printable(`the group has no offset to shift on ${keyOf(range)}`))
    return current + shift
  }
}

async function chosenPartitions({ args, client }: Invocation, topics: readonly string[]): Promise<TopicPartition[]> {
  const chosen: TopicPartition[][] = []
  for (const text of topics) {
    const [, name, numbers] = /^([^:]+)(?::(\d+(?:,\d+)*))?$/.exec(text) ?? []
    if (name === undefined) throw args.error(printable(`--topic takes TOPIC or TOPIC:0,1,2, not '${text}'`))
    chosen.push(partitionsOf(await findTopic(client, name), numbers?.split(',').map(Number)))
  }
  return inOrder(chosen.flat())
}

function alterShareOffsets(client: Client, group: string, positions: readonly Position[]): Promise<void> {
  const topics = byTopic(positions, ({ partition, offset }) => ({
    partitionIndex: partition,
    startOffset: offset,
  })).map(({ name, partitions }) => ({ topicName: name, partitions }))
  return client.retrying(async () => {
    const response = await client.send({ group }, [alterShareGroupOffsetsApi, 0, 0], { groupId: group, topics })
    for (const { topicName, partitions } of checked(response, `group ${group}`).responses)
      for (const each of partitions) checked(each, `group ${group}, topic ${topicName}`)
  })
}

export async function deleteGroups(invocation: Invocation): Promise<Result> {
  const { args, client } = invocation
  const groups: (Group & { topics: string[] })[] = []
  for (const name of new Set(args.operands)) {
    const group = await findEmptyGroup(client, name)
    if (group === undefined) throw new UsageError(printable(`group ${name} does not exist`))
    groups.push({ ...group, topics: [...new Set((await positionsOf(client, group)).map(({ topic }) => topic))].sort() })
  }
  return await confirmed(invocation, {
    json: { groups },
    preview: table(
      'GROUP TYPE TOPICS',
      groups.map((each) => [each.groupId, each.type, each.topics]),
    ),
    question: `Delete ${counted(groups.length, 'group')}, with all offsets?`,
    apply: () =>
      applyInTurn(
        groups,
        ({ groupId }) => groupId,
        async ({ groupId: group }) => {
          checked(
            (await client.send({ group }, [deleteGroupsApi, 0, 2], { groupsNames: [group] })).results[0],
            `group ${group}`,
          )
        },
      ),
  })
}

/** The broker checks this too, but only after the user has confirmed. */
async function findEmptyGroup(client: Client, name: string): Promise<Group | undefined> {
  const group = await findGroup(client, name)
  if (group === undefined || group.state === 'Empty') return group
  throw new KafkaError(ErrorCode.NON_EMPTY_GROUP, `group ${name} is ${group.state}: stop its members first`)
}
