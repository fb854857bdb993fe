/** What is wrong with a StreamsGroupHeartbeat, whatever the group. */
import type { StreamsGroupHeartbeatRequest } from '../../../protocol/messages/88-streams-group-heartbeat.ts'
import { requireValid } from '../group.ts'
import { JOIN_EPOCH, LEAVE_EPOCH } from '../membership/member.ts'
import { MAX_TASKS } from './topology-configuration.ts'
import { validateTopology } from './topology-validation.ts'

const MAX_TEXT_LENGTH = 255
const MAX_CLIENT_TAGS = 32

/** Throws INVALID_REQUEST or STREAMS_INVALID_TOPOLOGY. */
export function validateHeartbeat(request: StreamsGroupHeartbeatRequest): void {
  const { memberEpoch, topology } = request
  const taskLists = [request.activeTasks, request.standbyTasks, request.warmupTasks]
  requireValid(request.memberId.trim() !== '', "MemberId can't be empty.")
  requireValid(request.groupId.trim() !== '', "GroupId can't be empty.")
  requireValid(request.rackId?.trim() !== '', "RackId can't be empty.")
  requireValid(
    request.instanceId === null,
    'Streams groups have no static members. Unset group.instance.id, or set group.protocol=classic.',
  )
  requireValid(memberEpoch >= LEAVE_EPOCH, 'MemberEpoch is invalid.')
  requireValid(request.taskOffsets === null && request.taskEndOffsets === null, 'Task offsets are not supported.')
  requireValid((request.warmupTasks ?? []).length === 0, 'Warm-up tasks are not supported.')
  requireValid(
    !taskLists.includes(null) || taskLists.every((list) => list === null),
    'Send all three task lists, or none.',
  )
  requireValid(
    (memberEpoch === JOIN_EPOCH) === (topology !== null),
    'A join must carry the topology, and no other heartbeat may.',
  )
  checkSizes(request)
  if (topology === null) return
  requireValid(request.rebalanceTimeoutMs !== -1, 'RebalanceTimeoutMs must be provided in first request.')
  requireValid(
    taskLists.every((list) => list?.length === 0),
    'The task lists of a join must be empty.',
  )
  requireValid(topology.epoch >= 0, 'The topology epoch must not be negative.')
  validateTopology(topology)
}

function checkSizes(request: StreamsGroupHeartbeatRequest): void {
  const { groupId, memberId, rackId, processId, userEndpoint } = request
  const checkText = (name: string, text: string | null | undefined): void =>
    requireValid((text ?? '').length <= MAX_TEXT_LENGTH, `The ${name} has more than ${MAX_TEXT_LENGTH} characters.`)
  checkText('group id', groupId)
  checkText('member id', memberId)
  checkText('rack id', rackId)
  checkText('process id', processId)
  checkText('endpoint host', userEndpoint?.host)
  const tags = request.clientTags ?? []
  requireValid(tags.length <= MAX_CLIENT_TAGS, `A member has at most ${MAX_CLIENT_TAGS} client tags.`)
  for (const { key, value } of tags) checkText('client tag', key + value)
  for (const list of [request.activeTasks, request.standbyTasks]) {
    const count = list?.reduce((sum, { partitions }) => sum + Math.max(1, partitions.length), 0) ?? 0
    requireValid(count <= MAX_TASKS, `A task list has more than ${MAX_TASKS} tasks.`)
    for (const { subtopologyId } of list ?? []) checkText('subtopology id', subtopologyId)
  }
}
