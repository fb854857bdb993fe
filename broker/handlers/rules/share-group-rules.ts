/** Authorization of the coordinator's APIs for share groups. */
import { mergeBy } from '../../../common/duplicates.ts'
import { errorInfo } from '../../protocol/error-codes.ts'
import { shareGroupHeartbeatApi } from '../../protocol/messages/76-share-group-heartbeat.ts'
import { shareGroupDescribeApi } from '../../protocol/messages/77-share-group-describe.ts'
import { describeShareGroupOffsetsApi } from '../../protocol/messages/90-describe-share-group-offsets.ts'
import { alterShareGroupOffsetsApi } from '../../protocol/messages/91-alter-share-group-offsets.ts'
import { deleteShareGroupOffsetsApi } from '../../protocol/messages/92-delete-share-group-offsets.ts'
import { authorizeDescribe, authorizeHeartbeat } from './group-rules.ts'
import { defineRule, denial, DENIED, handleEach, mapReply } from './rule.ts'

const TOPIC_DENIED = { errorCode: DENIED.Topic, errorMessage: errorInfo(DENIED.Topic).message }

export const heartbeat = defineRule(shareGroupHeartbeatApi, authorizeHeartbeat)

export const describe = defineRule(shareGroupDescribeApi, authorizeDescribe)

/** A forbidden topic gets an error if the request named it, and is left out otherwise. */
export const describeOffsets = defineRule(describeShareGroupOffsetsApi, (request, call) => {
  const named = mergeBy(request.groups, ({ groupId, topics }) => [
    groupId,
    topics?.map(({ topicName }) => topicName) ?? [],
  ])
  const reply = handleEach(request, call, ['groups', 'groups'], ({ groupId }) =>
    denial(call, 'Describe', 'Group', groupId),
  )
  return mapReply(reply, (response) => ({
    ...response,
    groups: response.groups?.map((group) => ({
      ...group,
      topics: group.topics?.flatMap((topic) => {
        const { topicName = '', partitions = [] } = topic
        if (named.get(group.groupId ?? '')?.has(topicName) !== true)
          return call.access.sees('Describe', 'Topic', topicName) ? topic : []
        if (call.access.allows('Describe', 'Topic', topicName)) return topic
        return {
          topicName,
          partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, startOffset: -1, ...TOPIC_DENIED })),
        }
      }),
    })),
  }))
})

export const alterOffsets = defineRule(alterShareGroupOffsetsApi, (request, call) => {
  if (!call.access.allows('Read', 'Group', request.groupId)) return call.refuse(request, DENIED.Group)
  const refuse: typeof call.refuse = ({ topics }) => ({
    responses: topics.map(({ topicName, partitions }) => ({
      topicName,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...TOPIC_DENIED })),
    })),
  })
  return handleEach(request, { ...call, refuse }, ['topics', 'responses'], ({ topicName }) =>
    denial(call, 'Read', 'Topic', topicName),
  )
})

export const deleteOffsets = defineRule(deleteShareGroupOffsetsApi, (request, call) => {
  if (!call.access.allows('Delete', 'Group', request.groupId)) return call.refuse(request, DENIED.Group)
  const refuse: typeof call.refuse = ({ topics }) => ({
    responses: topics.map(({ topicName }) => ({ topicName, ...TOPIC_DENIED })),
  })
  return handleEach(request, { ...call, refuse }, ['topics', 'responses'], ({ topicName }) =>
    denial(call, 'Read', 'Topic', topicName),
  )
})
