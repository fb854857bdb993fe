/** StreamsGroupHeartbeat: stores what the member says of itself, refreshes the targets, and moves the member one step to its own. */
import { isDeepStrictEqual } from 'node:util'
import {
  StreamsStatus,
  type StreamsGroupHeartbeatRequest,
  type StreamsGroupHeartbeatResponseInput,
} from '../../../protocol/messages/88-streams-group-heartbeat.ts'
import type { CoordinatorResult } from '../../runtime/coordinator-shard.ts'
import { requireValid, type GroupClient } from '../group.ts'
import { hasSamePartitions, LEAVE_EPOCH, ownedAt, owns } from '../membership/member.ts'
import { MembershipChange } from '../membership/membership-change.ts'
import { targetFrom } from '../membership/membership-records.ts'
import { checkEpoch, reconcile, type ReportedPartitions } from '../membership/reconcile.ts'
import type { GroupRecord } from '../records/group-record.ts'
import { endpointsOf } from './endpoints.ts'
import { MAX_MEMBERS, requireRoomForGroup } from './limits.ts'
import { StreamsGroup } from './streams-group.ts'
import type { StreamsChange, StreamsGroupManager } from './streams-group-manager.ts'
import { metadataOf, type StreamsMember } from './streams-records.ts'
import { configurationOf, refreshTargets } from './targets.ts'
import { keyed, subtopologyOf, taskLists, withoutEpochs } from './tasks.ts'
import { isSameTopology, type TopicInfo, type Topology } from './topology.ts'

export interface StreamsHeartbeatReply {
  readonly response: StreamsGroupHeartbeatResponseInput
  /** For the handler to create (G5). */
  readonly topicsToCreate: readonly TopicInfo[]
}

type Result = CoordinatorResult<GroupRecord, StreamsHeartbeatReply>

/** For a valid request, in which only a join has a topology. Throws the KafkaError that it is answered with. */
export function heartbeat(
  manager: StreamsGroupManager,
  request: StreamsGroupHeartbeatRequest,
  client: GroupClient,
): Result {
  const { groupId, memberId, memberEpoch, topology, activeTasks, standbyTasks } = request
  if (memberEpoch === LEAVE_EPOCH) return leave(manager, request)
  const { context } = manager
  const isJoining = topology !== null
  const change: StreamsChange = isJoining
    ? beginJoin(manager, request, topology)
    : new MembershipChange(manager.requireGroup(groupId))
  const { group } = change
  const before = isJoining ? group.memberOrNew(memberId) : group.requireMember(memberId)
  const reported = activeTasks === null ? null : keyed(activeTasks, standbyTasks ?? [])
  if (!isJoining) checkEpoch(group.type, before, memberEpoch, reported)
  checkTasks(group, before, reported)

  const updated = withRequest(before, request, client)
  const hasChanged = !isDeepStrictEqual(metadataOf(before), metadataOf(updated))
  if (hasChanged) change.putMember(updated)
  const delayedBy = refreshTargets(context, change, hasChanged)
  const member = reconcile(change, updated, reported)

  if (member !== updated) manager.timers.watchRevocation(groupId, member)
  manager.startSession(groupId, memberId)
  if (request.shutdownApplication) group.shutdownMemberId ??= memberId
  // After a lost response, a client reports its tasks again.
  const knowsTasks =
    memberEpoch === before.memberEpoch &&
    hasSamePartitions(member.assigned, before.assigned) &&
    (reported === null || hasSamePartitions(member.assigned, ownedAt(targetFrom(reported), memberEpoch)))
  const response = {
    memberId,
    memberEpoch: member.memberEpoch,
    heartbeatIntervalMs: context.boundedConfig(groupId, 'streams.heartbeat.interval.ms'),
    status: [...statusesOf(group, member, delayedBy)],
    ...((isJoining || !knowsTasks) && taskLists(withoutEpochs(member.assigned))),
    ...endpointsOf(change, request.endpointInformationEpoch),
  }
  return { records: change.records, reply: { response, topicsToCreate: configurationOf(group).topicsToCreate } }
}

function leave(manager: StreamsGroupManager, request: StreamsGroupHeartbeatRequest): Result {
  const { groupId, memberId, memberEpoch, shutdownApplication } = request
  const group = manager.requireGroup(groupId)
  group.requireMember(memberId)
  if (shutdownApplication) group.shutdownMemberId ??= memberId
  const response = { memberId, memberEpoch, status: [] }
  return { records: manager.removal(group, memberId), reply: { response, topicsToCreate: [] } }
}

/** G1 and G13. A new group joins the shard with its first record. */
function beginJoin(
  manager: StreamsGroupManager,
  { groupId, memberId }: StreamsGroupHeartbeatRequest,
  topology: Topology,
): StreamsChange {
  const { context } = manager
  const group = manager.groupToJoin(groupId)
  if (group === undefined) {
    requireRoomForGroup(context)
    const change: StreamsChange = new MembershipChange(new StreamsGroup(groupId, context.topics))
    const record = { type: 'StreamsGroupTopology', key: { groupId }, value: topology } as const
    change.group.replay(record)
    change.records.push(...(context.groups.get(groupId)?.tombstones() ?? []), record)
    return change
  }
  group.requireRoom(Math.min(context.config().streamsMaxSize, MAX_MEMBERS), memberId, null)
  requireValid(
    topology.epoch < group.topology.epoch || isSameTopology(topology, group.topology),
    `Group ${groupId} has another topology. To replace it and keep the offsets, stop all instances and run the application once with group.protocol=classic.`,
  )
  return new MembershipChange(group)
}

/** G8. A member may still hold tasks of a topic that was recreated with fewer partitions. */
function checkTasks(group: StreamsGroup, member: StreamsMember, reported: ReportedPartitions): void {
  const { status, subtopologies } = configurationOf(group)
  if (status !== undefined) return
  for (const { topicId: key, partitions } of reported ?? []) {
    const id = subtopologyOf(key)
    const count = subtopologies?.get(id)?.taskCount ?? 0
    requireValid(count > 0, `The topology has no subtopology ${id}.`)
    const unknown = partitions.find(
      (partition) => (partition < 0 || partition >= count) && !owns(member, key, partition),
    )
    requireValid(unknown === undefined, `Subtopology ${id} has ${count} tasks, and no task ${String(unknown)}.`)
  }
}

/** Null means unchanged, but a join without an endpoint has none. */
function withRequest(
  member: StreamsMember,
  request: StreamsGroupHeartbeatRequest,
  { clientId, clientHost }: GroupClient,
): StreamsMember {
  return {
    ...member,
    clientId,
    clientHost,
    rackId: request.rackId ?? member.rackId,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs === -1 ? member.rebalanceTimeoutMs : request.rebalanceTimeoutMs,
    topologyEpoch: request.topology?.epoch ?? member.topologyEpoch,
    processId: request.processId ?? member.processId,
    userEndpoint: request.userEndpoint ?? (request.topology === null ? member.userEndpoint : null),
    clientTags: request.clientTags ?? member.clientTags,
  }
}

function* statusesOf(group: StreamsGroup, { topologyEpoch }: StreamsMember, delayedBy: string | undefined) {
  const { topology, shutdownMemberId } = group
  if (topologyEpoch < topology.epoch) {
    const statusDetail = `The member has topology epoch ${topologyEpoch}, and the group has ${topology.epoch}.`
    yield { statusCode: StreamsStatus.STALE_TOPOLOGY, statusDetail }
  }
  if (delayedBy !== undefined)
    yield { statusCode: StreamsStatus.ASSIGNMENT_DELAYED, statusDetail: `The assignment waits for ${delayedBy}.` }
  const { status } = configurationOf(group)
  if (status !== undefined) yield status
  if (shutdownMemberId !== undefined) {
    const statusDetail = `Member ${shutdownMemberId} asked the whole application to shut down.`
    yield { statusCode: StreamsStatus.SHUTDOWN_APPLICATION, statusDetail }
  }
}
