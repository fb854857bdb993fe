/**
 * Which member serves which partitions, for interactive queries (G11). Their epoch is a hash of them, so it means the same
 * on every coordinator and needs no record.
 */
import { createHash } from 'node:crypto'
import type { StreamsGroupHeartbeatResponseInput } from '../../../protocol/messages/88-streams-group-heartbeat.ts'
import type { TaskIds } from '../group.ts'
import type { StreamsChange } from './streams-group-manager.ts'
import type { StreamsMember } from './streams-records.ts'
import { configurationOf } from './targets.ts'
import { taskLists, withoutEpochs } from './tasks.ts'

/** Members are immutable. */
const hashes = new WeakMap<StreamsMember, number>()

/** The epoch, and the endpoints unless `knownEpoch` is that one. Without endpoints it is 0. */
export function endpointsOf(change: StreamsChange, knownEpoch: number): StreamsGroupHeartbeatResponseInput {
  const { group } = change
  let sum = 0
  for (const member of change.currentMembers()) if (member.userEndpoint !== null) sum += hashOf(member)
  const endpointInformationEpoch = sum === 0 ? 0 : 1 + ((sum + configurationOf(group).metadataHash) % (2 ** 31 - 1))
  if (endpointInformationEpoch === knownEpoch) return { endpointInformationEpoch }
  const served = (tasks: readonly TaskIds[]) =>
    group.partitionsOf(tasks).map(({ topicName, partitions }) => ({ topic: topicName, partitions }))
  const partitionsByUserEndpoint = [...change.currentMembers()].flatMap(({ userEndpoint, assigned }) => {
    if (userEndpoint === null) return []
    const { activeTasks, standbyTasks } = taskLists(withoutEpochs(assigned))
    return { userEndpoint, activePartitions: served(activeTasks), standbyPartitions: served(standbyTasks) }
  })
  return { endpointInformationEpoch, partitionsByUserEndpoint }
}

function hashOf(member: StreamsMember): number {
  let hash = hashes.get(member)
  if (hash === undefined) {
    const text = JSON.stringify([member.userEndpoint, taskLists(withoutEpochs(member.assigned))])
    hashes.set(member, (hash = createHash('sha1').update(text).digest().readUInt32BE()))
  }
  return hash
}
