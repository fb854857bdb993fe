import pLimit from 'p-limit'
import type { TaskIds } from '../../broker/coordinator/group/group.ts'
import { ErrorCode, KafkaError } from '../../broker/protocol/error-codes.ts'
import { GROUP_METADATA_TOPIC } from '../../crds/types/topic.ts'
import { clientCommand, type Invocation } from '../client/actions.ts'
import type { Client } from '../client/client.ts'
import { CONFIRM_OPTIONS } from '../client/confirm.ts'
import { printable, table, warn } from '../client/output.ts'
import { byTopic, reportUnknownEnds } from '../client/topics.ts'
import type { Result } from '../shared/command.ts'
import { UsageError } from '../shared/errors.ts'
import { deleteGroups, resetGroup } from './change-groups.ts'
import { allGroups, findGroup, lagText, membersOf, positionsOf, withLag, type GroupLag } from './groups.ts'

const CONCURRENT_GROUPS = 8
/** A user may list more groups than they may describe, and a listed group may have been deleted since. */
const UNREADABLE: readonly number[] = [
  ErrorCode.GROUP_AUTHORIZATION_FAILED,
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.GROUP_ID_NOT_FOUND,
]

export const groupCommand = clientCommand({
  list: {
    summary: 'Lists the groups of every type, with their lag.',
    options: { '--topic TOPIC': 'only groups that read this topic, and their lag on it' },
    run: listGroups,
  },
  describe: { operands: 'GROUP', summary: "Shows a group's offsets, lag and members.", run: describeGroup },
  reset: {
    operands: 'GROUP',
    summary: 'Moves the offsets of a group that has no members.',
    options: {
      '--topic TOPIC[:0,1]...': 'a topic, or some of its partitions',
      '--all-topics': 'every topic on which the group has offsets',
      '--to-earliest': 'read everything again',
      '--to-latest': 'skip everything',
      '--to-offset N': 'go to this offset',
      '--to-datetime TIME': 'go to a time (2026-01-31T08:00:00Z) or an age (15m, 2h, 7d)',
      '--shift-by N': 'skip N offsets, or go back if N is negative',
      ...CONFIRM_OPTIONS,
    },
    run: resetGroup,
  },
  delete: {
    operands: 'GROUP...',
    summary: 'Deletes groups that have no members, and their offsets.',
    options: CONFIRM_OPTIONS,
    run: deleteGroups,
  },
})

async function listGroups({ args, client }: Invocation): Promise<Result> {
  const topic = args.text('topic')
  const limit = pLimit(CONCURRENT_GROUPS)
  const isWanted = (each: { topic: string }): boolean => topic === undefined || each.topic === topic
  const unreadable = (error: unknown): undefined => {
    if (!(error instanceof KafkaError && UNREADABLE.includes(error.code))) throw error
    if (error.code === ErrorCode.GROUP_ID_NOT_FOUND) warn(error.message)
    else client.incomplete(error.message)
  }
  await checkCoordinators(client)
  const read = await limit.map(await allGroups(client), async (group) => {
    const positions = await positionsOf(client, group).catch(unreadable)
    const members = positions && (group.state === 'Empty' ? [] : await membersOf(client, group).catch(unreadable))
    const assigned = members?.flatMap(({ assignment }) => assignment).filter(isWanted)
    return { ...group, positions: positions?.filter(isWanted) ?? [], assigned }
  })
  const groups = await withLag(
    client,
    read.filter(({ positions, assigned = [] }) => topic === undefined || positions.length + assigned.length > 0),
  )
  reportUnknownEnds(
    client,
    groups.flatMap(({ partitions }) => partitions),
  )
  return { json: { groups: groups.map((group) => ({ ...group, partitions: undefined })) }, text: summary(groups) }
}

/** No broker lists the groups of an offline partition. */
async function checkCoordinators(client: Client): Promise<void> {
  const { topics } = await client.metadata(null)
  const partitions = topics.flatMap((topic) => topic.partitions)
  // Asking by name puts a denial in the audit log, so that waits for a sign of an outage.
  if (partitions.every(({ leaderId, offlineReplicas }) => leaderId >= 0 && offlineReplicas.length === 0)) return
  const [offsets] = (await client.metadata([GROUP_METADATA_TOPIC])).topics
  if (offsets?.errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED)
    client.incomplete(`groups may be missing: replicas are offline, and you may not describe ${GROUP_METADATA_TOPIC}`)
  else if (offsets?.partitions.some(({ leaderId }) => leaderId < 0))
    client.incomplete(`groups may be missing: a partition of ${GROUP_METADATA_TOPIC} has no leader`)
}

async function describeGroup({ client, name }: Invocation): Promise<Result> {
  const found = await findGroup(client, name)
  if (found === undefined) throw new UsageError(printable(`group ${name} does not exist`))
  const members = await membersOf(client, found)
  const positions = await positionsOf(client, found)
  const groups = await withLag(client, [
    { ...found, positions, assigned: members?.flatMap(({ assignment }) => assignment) },
  ])
  if (members === null)
    client.incomplete(`the members of a ${found.type} group are not shown: that needs a newer ottla`)
  reportUnknownEnds(
    client,
    groups.flatMap(({ partitions }) => partitions),
  )
  const offsetRows = groups
    .flatMap(({ partitions }) => partitions)
    .map((each) => [each.topic, each.partition, each.offset, each.endOffset, lagText(each)])
  const memberRows = (members ?? []).map(({ memberId, clientId, clientHost, assignment }) => {
    const topics = byTopic(assignment, ({ partition }) => partition).map(
      (each) => `${each.name}:${each.partitions.join()}`,
    )
    return [memberId, clientId, clientHost, topics.join(' ')]
  })
  const taskRows = (members ?? []).flatMap(({ memberId, tasks }) =>
    tasks ? [[memberId, tasks.processId, tasksText(tasks.active), tasksText(tasks.standby)]] : [],
  )
  const tables = [summary(groups)]
  if (offsetRows.length > 0) tables.push(table('TOPIC PARTITION OFFSET END LAG', offsetRows))
  if (memberRows.length > 0) tables.push(table('MEMBER CLIENT HOST ASSIGNMENT', memberRows))
  if (taskRows.length > 0) tables.push(table('MEMBER PROCESS ACTIVE STANDBY', taskRows))
  return { json: { ...groups[0], members }, text: tables.join('\n') }
}

function tasksText(tasks: readonly TaskIds[]): string {
  return tasks.map(({ subtopologyId, partitions }) => `${subtopologyId}:${partitions.join()}`).join(' ')
}

function summary(groups: readonly GroupLag[]): string {
  return table(
    'GROUP TYPE STATE LAG',
    groups.map((each) => [each.groupId, each.type, each.state, lagText(each)]),
  )
}
