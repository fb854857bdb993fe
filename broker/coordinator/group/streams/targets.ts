/** When a streams group begins a new epoch, and when that epoch gets its targets (G3, G4, G7). */
import { isDeepStrictEqual } from 'node:util'
import { noRecords } from '../../runtime/coordinator-shard.ts'
import { NO_PARTITIONS, type TargetAssignment } from '../assignor/partition-assignor.ts'
import type { GroupShardContext } from '../group-shard-context.ts'
import { existingTopics, metadataHash } from '../topic-directory.ts'
import { requireRoomForTasks } from './limits.ts'
import { NOT_VALIDATED, type Configuration, type StreamsGroup } from './streams-group.ts'
import type { StreamsChange } from './streams-group-manager.ts'
import { streamsRecords } from './streams-records.ts'
import { assignTasks } from './task-assignor.ts'
import { ofRole, taskKey, type Role } from './tasks.ts'
import { configureTopology } from './topology-configuration.ts'

const INITIAL_DELAY = 'streams.initial.rebalance.delay.ms'
const INTERVAL = 'streams.assignment.interval.ms'

/** The group's topology, applied to the topics as they are now. */
export function configurationOf(group: StreamsGroup): Configuration {
  if (group.configuration !== undefined && !group.isMetadataStale) return group.configuration
  const topics = existingTopics(group.topics, group.topicNames)
  const hash = metadataHash(topics)
  if (group.configuration?.metadataHash !== hash) {
    const counts = new Map(topics.map(({ topicName, partitionCount }) => [topicName, partitionCount]))
    group.configuration = { ...configureTopology(group.topology, (name) => counts.get(name)), metadataHash: hash }
  }
  group.isMetadataStale = false
  return group.configuration
}

/** Adds the records of a new epoch and its targets, as far as they are due. Returns the config that delays the targets, if one does. */
export function refreshTargets(
  context: GroupShardContext,
  change: StreamsChange,
  hasMemberChanged: boolean,
): string | undefined {
  const { group } = change
  const { groupId } = group
  const { status, subtopologies, metadataHash: hash } = configurationOf(group)
  const standbyCount = context.boundedConfig(groupId, 'streams.num.standby.replicas')
  const basis = {
    validatedTopologyEpoch: status === undefined ? group.topology.epoch : NOT_VALIDATED,
    lastAssignmentConfigs: [{ key: 'num.standby.replicas', value: String(standbyCount) }],
  }
  change.refreshEpoch(hash, hasMemberChanged || !isDeepStrictEqual(basis, group.basis), streamsRecords(basis))
  if (change.groupEpoch === change.targetEpoch) return undefined
  if (awaitsFirstMembers(context, group)) return INITIAL_DELAY
  const nowMs = context.clock.wallMs()
  // The last coordinator's clock may have been ahead. Targets for other topics may name tasks that are gone, so they never stay.
  const isRecent = Math.abs(nowMs - group.targetTimestampMs) < context.boundedConfig(groupId, INTERVAL)
  if (isRecent && group.memberCount > 0 && hash === group.metadataHash) return INTERVAL

  const members = [...change.currentMembers()].map(({ memberId, processId }) => {
    const tasks = (role: Role) => new Map(ofRole(role, group.targetOf(memberId)))
    return { memberId, processId, previous: { active: tasks('active'), standby: tasks('standby') } }
  })
  const targets = new Map(members.map(({ memberId }) => [memberId, NO_PARTITIONS]))
  if (status === undefined && subtopologies !== undefined) {
    if (group.taskCount === 0) requireRoomForTasks(context)
    for (const [memberId, { active, standby }] of assignTasks({ members, subtopologies, standbyCount }))
      targets.set(memberId, new Map([...inRole('active', active), ...inRole('standby', standby)]))
  }
  change.putTargets(targets, nowMs)
  return undefined
}

/** A join to an empty group starts the wait. It is a timer, since a new group's object is replaced when it is replayed. */
function awaitsFirstMembers(
  { timer, boundedConfig }: GroupShardContext,
  { groupId, memberCount }: StreamsGroup,
): boolean {
  const key = `streams initial delay ${groupId}`
  if (memberCount === 0) {
    const delayMs = boundedConfig(groupId, INITIAL_DELAY)
    if (delayMs > 0) timer.schedule(key, delayMs, () => noRecords(undefined))
    else timer.cancel(key)
  }
  return timer.isScheduled(key)
}

function inRole(role: Role, tasks: TargetAssignment) {
  return [...tasks].map(([subtopologyId, partitions]) => [taskKey(role, subtopologyId), partitions] as const)
}
