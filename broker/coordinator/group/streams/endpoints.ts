/**
 * Which process serves which partitions, for interactive queries (G11). Their epoch is a hash of them, so it means the same
 * on every coordinator and needs no record.
 */
import { createHash } from 'node:crypto'
import { mergeBy } from '../../../../common/duplicates.ts'
import type { StreamsGroupHeartbeatResponseInput } from '../../../protocol/messages/88-streams-group-heartbeat.ts'
import { ownedPartitions } from '../membership/member.ts'
import type { StreamsGroup } from './streams-group.ts'
import type { StreamsChange } from './streams-group-manager.ts'
import type { StreamsMember } from './streams-records.ts'
import { configurationOf } from './targets.ts'
import { taskLists } from './tasks.ts'

interface Summary {
  readonly hash: number
  readonly activeCount: number
}

/** Members are immutable. */
const summaries = new WeakMap<StreamsMember, Summary>()

/** The epoch, and the endpoints unless the member is to keep those of `knownEpoch`. Without endpoints it is 0. */
export function endpointsOf(change: StreamsChange, knownEpoch: number): StreamsGroupHeartbeatResponseInput {
  const members = [...change.currentMembers()]
  const serving = members.filter(({ userEndpoint }) => userEndpoint !== null)
  const endpointInformationEpoch = serving.length === 0 ? 0 : (epochOf(change.group, members) ?? knownEpoch)
  if (endpointInformationEpoch === knownEpoch) return { endpointInformationEpoch }
  // Clients keep only the last entry of an endpoint.
  const processes = Map.groupBy(serving, ({ userEndpoint }) => JSON.stringify(userEndpoint))
  return {
    endpointInformationEpoch,
    partitionsByUserEndpoint: [...processes.values()].map((threads) => entryOf(change.group, threads)),
  }
}

/** Undefined while an active task has no owner: clients hash keys by the number of partitions that are listed. */
function epochOf(group: StreamsGroup, members: readonly StreamsMember[]): number | undefined {
  const { subtopologies, metadataHash } = configurationOf(group)
  const taskCount = subtopologies?.values().reduce((sum, each) => sum + each.taskCount, 0) ?? 0
  const total = (field: keyof Summary): number => members.reduce((sum, member) => sum + summaryOf(member)[field], 0)
  return total('activeCount') < taskCount ? undefined : 1 + ((total('hash') + metadataHash) % (2 ** 31 - 1))
}

function entryOf(group: StreamsGroup, threads: readonly StreamsMember[]) {
  const lists = threads.map((member) => taskLists(ownedPartitions(member)))
  const served = (role: 'activeTasks' | 'standbyTasks') => {
    const consumed = group.partitionsOf(lists.flatMap((each) => each[role]))
    const byTopic = mergeBy(consumed, ({ topicName, partitions }) => [topicName, partitions])
    return [...byTopic].map(([topic, partitions]) => ({ topic, partitions: [...partitions].sort((a, b) => a - b) }))
  }
  return {
    userEndpoint: threads[0]?.userEndpoint ?? {},
    activePartitions: served('activeTasks'),
    standbyPartitions: served('standbyTasks'),
  }
}

function summaryOf(member: StreamsMember): Summary {
  let summary = summaries.get(member)
  if (summary === undefined) {
    const tasks = taskLists(ownedPartitions(member))
    const text = JSON.stringify([member.userEndpoint, tasks])
    const hash = member.userEndpoint === null ? 0 : createHash('sha1').update(text).digest().readUInt32BE()
    const activeCount = tasks.activeTasks.reduce((sum, { partitions }) => sum + partitions.length, 0)
    summaries.set(member, (summary = { hash, activeCount }))
  }
  return summary
}
