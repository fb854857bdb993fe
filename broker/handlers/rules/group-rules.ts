/** Authorization of the group coordinator's APIs. */
import { mergeBy } from '../../../common/duplicates.ts'
import type { DescribedStreamsGroup } from '../../coordinator/group/streams/describe-group.ts'
import type { Reply } from '../../network/api-handler.ts'
import type { ErrorCode } from '../../protocol/error-codes.ts'
import { offsetCommitApi } from '../../protocol/messages/08-offset-commit.ts'
import { offsetFetchApi, type OffsetFetchResponseInput } from '../../protocol/messages/09-offset-fetch.ts'
import { findCoordinatorApi } from '../../protocol/messages/10-find-coordinator.ts'
import { joinGroupApi } from '../../protocol/messages/11-join-group.ts'
import { heartbeatApi } from '../../protocol/messages/12-heartbeat.ts'
import { leaveGroupApi } from '../../protocol/messages/13-leave-group.ts'
import { syncGroupApi } from '../../protocol/messages/14-sync-group.ts'
import { describeGroupsApi } from '../../protocol/messages/15-describe-groups.ts'
import { listGroupsApi } from '../../protocol/messages/16-list-groups.ts'
import { deleteGroupsApi } from '../../protocol/messages/42-delete-groups.ts'
import { offsetDeleteApi } from '../../protocol/messages/47-offset-delete.ts'
import {
  consumerGroupHeartbeatApi,
  type ConsumerGroupHeartbeatRequest,
} from '../../protocol/messages/68-consumer-group-heartbeat.ts'
import {
  consumerGroupDescribeApi,
  type ConsumerGroupDescribeRequest,
  type ConsumerGroupDescribeResponseInput,
} from '../../protocol/messages/69-consumer-group-describe.ts'
import { streamsGroupHeartbeatApi } from '../../protocol/messages/88-streams-group-heartbeat.ts'
import { streamsGroupDescribeApi } from '../../protocol/messages/89-streams-group-describe.ts'
import { isUnknownTopicId } from '../support/topic-ids.ts'
import { defineRule, denial, DENIED, handleEach, handleUnless, mapReply, narrowOperations, type Call } from './rule.ts'

const FIRST_BATCHED_OFFSET_FETCH_VERSION = 8
const FIRST_BATCHED_FIND_COORDINATOR_VERSION = 4
const COORDINATOR_KEY_TYPES = ['Group', 'TransactionalId'] as const

export const findCoordinator = defineRule(findCoordinatorApi, (request, call) => {
  const type = COORDINATOR_KEY_TYPES[request.keyType]
  // The handler refuses other types.
  if (type === undefined) return call.handle(request)
  const errorOf = (key: string): ErrorCode | undefined => denial(call, 'Describe', type, key)
  if (call.context.apiVersion < FIRST_BATCHED_FIND_COORDINATOR_VERSION)
    return handleUnless(request, call, errorOf(request.key))
  return handleEach(request, call, ['coordinatorKeys', 'coordinators'], errorOf)
})

export const joinGroup = defineRule(joinGroupApi, (request, call) =>
  handleUnless(request, call, denial(call, 'Read', 'Group', request.groupId)),
)

export const heartbeat = defineRule(heartbeatApi, (request, call) =>
  handleUnless(request, call, denial(call, 'Read', 'Group', request.groupId)),
)

export const leaveGroup = defineRule(leaveGroupApi, (request, call) =>
  handleUnless(request, call, denial(call, 'Read', 'Group', request.groupId)),
)

export const syncGroup = defineRule(syncGroupApi, (request, call) =>
  handleUnless(request, call, denial(call, 'Read', 'Group', request.groupId)),
)

/** The coordinator filters what a regular expression matches. */
export const consumerGroupHeartbeat = defineRule(consumerGroupHeartbeatApi, authorizeHeartbeat)

/** For consumer groups and share groups. */
export function authorizeHeartbeat<
  Request extends Pick<ConsumerGroupHeartbeatRequest, 'groupId' | 'subscribedTopicNames'>,
  Response,
>(request: Request, call: Call<Request, Response>): Reply<Response> {
  return handleUnless(request, call, memberDenial(call, request.groupId, request.subscribedTopicNames ?? []))
}

/** The handler checks the right to create internal topics, once it knows which are missing. */
export const streamsGroupHeartbeat = defineRule(streamsGroupHeartbeatApi, (request, call) =>
  handleUnless(request, call, memberDenial(call, request.groupId, namedTopics(request.topology))),
)

function memberDenial(
  call: Pick<Call<unknown, unknown>, 'access'>,
  groupId: string,
  topicNames: Iterable<string>,
): ErrorCode | undefined {
  let errorCode = denial(call, 'Read', 'Group', groupId)
  for (const name of topicNames) errorCode ??= denial(call, 'Describe', 'Topic', name)
  return errorCode
}

export const offsetCommit = defineRule(offsetCommitApi, (request, call) => {
  if (!call.access.allows('Read', 'Group', request.groupId)) return call.refuse(request, DENIED.Group)
  return handleEach(request, call, ['topics', 'topics'], ({ name }) =>
    isUnknownTopicId('OffsetCommit', call.context.apiVersion, name) ? undefined : denial(call, 'Read', 'Topic', name),
  )
})

export const offsetDelete = defineRule(offsetDeleteApi, (request, call) => {
  if (!call.access.allows('Delete', 'Group', request.groupId)) return call.refuse(request, DENIED.Group)
  const refuse: typeof call.refuse = ({ topics }, errorCode) => ({
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
    })),
  })
  return handleEach(request, { ...call, refuse }, ['topics', 'topics'], ({ name }) =>
    denial(call, 'Read', 'Topic', name),
  )
})

export const offsetFetch = defineRule(offsetFetchApi, (request, call) => {
  const { access, context } = call
  if (context.apiVersion < FIRST_BATCHED_OFFSET_FETCH_VERSION) {
    if (!access.allows('Describe', 'Group', request.groupId)) return call.refuse(request, DENIED.Group)
    const named = new Set(request.topics?.map(({ name }) => name))
    return mapReply(call.handle(request), (response) => ({
      ...response,
      topics: visibleOffsets(call, response.topics, named),
    }))
  }
  const named = mergeBy(request.groups, ({ groupId, topics }) => [groupId, topics?.map(({ name }) => name) ?? []])
  const reply = handleEach(request, call, ['groups', 'groups'], ({ groupId }) =>
    denial(call, 'Describe', 'Group', groupId),
  )
  return mapReply(reply, (response) => ({
    ...response,
    groups: response.groups?.map((group) => ({
      ...group,
      topics: visibleOffsets(call, group.topics, named.get(group.groupId ?? '')),
    })),
  }))
})

type TopicOffsets = OffsetFetchResponseInput['topics']

/** A forbidden topic gets an error if the request named it, and is left out otherwise. */
function visibleOffsets(
  { access, context }: Pick<Call<unknown, unknown>, 'access' | 'context'>,
  topics: TopicOffsets,
  named: ReadonlySet<string> | undefined,
): TopicOffsets {
  return topics?.flatMap((topic) => {
    const { name = '', partitions = [] } = topic
    if (isUnknownTopicId('OffsetFetch', context.apiVersion, name)) return topic
    if (named?.has(name) !== true) return access.sees('Describe', 'Topic', name) ? topic : []
    if (access.allows('Describe', 'Topic', name)) return topic
    const refusal = { committedOffset: -1, metadata: '', errorCode: DENIED.Topic }
    return { ...topic, partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...refusal })) }
  })
}

export const describeGroups = defineRule(describeGroupsApi, (request, call) => {
  const reply = handleEach(request, call, ['groups', 'groups'], (groupId) => denial(call, 'Describe', 'Group', groupId))
  return mapReply(reply, (response) => ({
    ...response,
    groups: response.groups?.map((group) => ({
      ...group,
      authorizedOperations: narrowOperations(call, group.authorizedOperations, 'Group', group.groupId),
    })),
  }))
})

export const consumerGroupDescribe = defineRule(consumerGroupDescribeApi, authorizeDescribe)

/** For consumer groups and share groups, whose response has a subset of these fields. */
export function authorizeDescribe(
  request: ConsumerGroupDescribeRequest,
  call: Call<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponseInput>,
): Reply<ConsumerGroupDescribeResponseInput> {
  return describeVisible(request, call, ({ members = [] }) =>
    members
      .flatMap(({ assignment, targetAssignment }) => [assignment, targetAssignment])
      .flatMap((assignment) => assignment?.topicPartitions ?? [])
      .map(({ topicName = '' }) => topicName),
  )
}

export const streamsGroupDescribe = defineRule(streamsGroupDescribeApi, (request, call) =>
  describeVisible(request, call, ({ topology }) => namedTopics(topology)),
)

/** Of a topology in a request or a response. */
function namedTopics(topology: DescribedStreamsGroup['topology']): string[] {
  return (topology?.subtopologies ?? []).flatMap((each) => {
    const {
      sourceTopics = [],
      repartitionSinkTopics = [],
      repartitionSourceTopics = [],
      stateChangelogTopics = [],
    } = each
    const internal = [...repartitionSourceTopics, ...stateChangelogTopics].map(({ name = '' }) => name)
    return [...sourceTopics, ...repartitionSinkTopics, ...internal]
  })
}

type DescribedGroup = Pick<DescribedStreamsGroup, 'groupId' | 'authorizedOperations'>

/** A group is described to clients that may describe it and all its topics. */
function describeVisible<Response extends { readonly groups?: readonly DescribedGroup[] | undefined }>(
  request: ConsumerGroupDescribeRequest,
  call: Call<ConsumerGroupDescribeRequest, Response>,
  topicsOf: (group: NonNullable<Response['groups']>[number]) => string[],
): Reply<Response> {
  const reply = handleEach(request, call, ['groupIds', 'groups'], (groupId) =>
    denial(call, 'Describe', 'Group', groupId),
  )
  return mapReply(reply, (response) => ({
    ...response,
    groups: response.groups?.map((group) => {
      const { groupId, authorizedOperations } = group
      if (topicsOf(group).every((name) => call.access.allows('Describe', 'Topic', name))) {
        return { ...group, authorizedOperations: narrowOperations(call, authorizedOperations, 'Group', groupId) }
      }
      return {
        groupId,
        errorCode: DENIED.Topic,
        errorMessage: 'The group is assigned topics that the client may not describe.',
      }
    }),
  }))
}

export const listGroups = defineRule(listGroupsApi, (request, { access, handle }) => {
  if (access.sees('Describe', 'Cluster')) return handle(request)
  return mapReply(handle(request), (response) => ({
    ...response,
    groups: response.groups?.filter(({ groupId = '' }) => access.sees('Describe', 'Group', groupId)),
  }))
})

export const deleteGroups = defineRule(deleteGroupsApi, (request, call) =>
  handleEach(request, call, ['groupsNames', 'results'], (groupId) => denial(call, 'Delete', 'Group', groupId)),
)
