/** Authorization of the APIs that describe, create and delete topics. */
import { ErrorCode } from '../../protocol/error-codes.ts'
import { ZERO_UUID } from '../../protocol/wire/uuid.ts'
import { metadataApi } from '../../protocol/messages/03-metadata.ts'
import { createTopicsApi } from '../../protocol/messages/19-create-topics.ts'
import { deleteTopicsApi } from '../../protocol/messages/20-delete-topics.ts'
import { createPartitionsApi } from '../../protocol/messages/37-create-partitions.ts'
import { describeTopicPartitionsApi } from '../../protocol/messages/75-describe-topic-partitions.ts'
import { defineRule, denial, DENIED, handleEach, mapReply, narrowOperations } from './rule.ts'

const FIRST_CREATE_VERSION_WITH_CONFIGS = 5
const FIRST_DELETE_VERSION_WITH_IDS = 6

export const metadata = defineRule(metadataApi, (request, call) => {
  const { access, broker } = call
  const isAutoCreating = request.allowAutoTopicCreation && broker.config.get('auto.create.topics.enable')
  const isAllowed = (name: string): boolean =>
    access.allows('Describe', 'Topic', name) &&
    (!isAutoCreating || broker.metadata.topic(name) !== undefined || access.allowsOnClusterOrTopic('Create', name))
  const requested = request.topics ?? []
  // If there are ids, the handler ignores the names.
  const isById = requested.some(({ topicId }) => topicId !== ZERO_UUID)
  const denied = new Set(isById ? [] : requested.map(({ name }) => name ?? '').filter((name) => !isAllowed(name)))
  const topics = request.topics?.filter(({ name }) => !denied.has(name ?? '')) ?? null
  // In version 0, the empty list that is left would ask for all topics.
  const isAllDenied = denied.size > 0 && topics?.length === 0
  return mapReply(
    call.handle({ ...request, topics, allowAutoTopicCreation: isAutoCreating && !isById }),
    (response) => {
      const described = (isAllDenied ? [] : (response.topics ?? [])).flatMap((topic): (typeof topic)[] => {
        const name = topic.name ?? ''
        if (topic.errorCode === ErrorCode.UNKNOWN_TOPIC_ID) return [topic]
        if (isById && !access.allows('Describe', 'Topic', name))
          return [{ errorCode: DENIED.Topic, name: null, topicId: topic.topicId }]
        if (requested.length === 0 && !access.sees('Describe', 'Topic', name)) return []
        return [
          {
            ...topic,
            topicAuthorizedOperations: narrowOperations(call, topic.topicAuthorizedOperations, 'Topic', name),
          },
        ]
      })
      return {
        ...response,
        topics: [...described, ...[...denied].map((name) => ({ errorCode: DENIED.Topic, name }))],
        clusterAuthorizedOperations: narrowOperations(call, response.clusterAuthorizedOperations, 'Cluster'),
      }
    },
  )
})

/** A request for all topics becomes one for the visible topics, so that no page or cursor names another. */
export const describeTopicPartitions = defineRule(describeTopicPartitionsApi, (request, call) => {
  const { access, broker } = call
  const isVisible = (name: string): boolean =>
    access.sees('Describe', 'Topic', name) && broker.metadata.listedTopic(name) !== undefined
  const isAll = request.topics.length === 0
  const topics = isAll ? [...broker.metadata.topicNames()].filter(isVisible).map((name) => ({ name })) : request.topics
  const handle: typeof call.handle = ({ cursor, ...allowed }) => {
    // The cursor's own topic may be hidden or gone.
    const [next] = allowed.topics
      .map(({ name }) => name)
      .filter((name) => name >= (cursor?.topicName ?? ''))
      .sort()
    if (next === undefined) return { topics: [], nextCursor: null }
    return call.handle({
      ...allowed,
      cursor: next === cursor?.topicName ? cursor : { topicName: next, partitionIndex: 0 },
    })
  }
  const reply = handleEach({ ...request, topics }, { ...call, handle }, ['topics', 'topics'], ({ name }) =>
    isAll ? undefined : denial(call, 'Describe', 'Topic', name),
  )
  return mapReply(reply, (response) => ({
    ...response,
    topics: response.topics?.map((topic) => ({
      ...topic,
      topicAuthorizedOperations: narrowOperations(call, topic.topicAuthorizedOperations, 'Topic', topic.name ?? ''),
    })),
  }))
})

export const createTopics = defineRule(createTopicsApi, (request, call) => {
  const { access, context } = call
  const reply = handleEach(request, call, ['topics', 'topics'], ({ name }) =>
    access.allowsOnClusterOrTopic('Create', name) ? undefined : DENIED.Topic,
  )
  if (context.apiVersion < FIRST_CREATE_VERSION_WITH_CONFIGS) return reply
  return mapReply(reply, (response) => ({
    ...response,
    topics: response.topics?.map((topic) => {
      const { name = '', topicId, errorCode, errorMessage } = topic
      if (errorCode !== ErrorCode.NONE || access.sees('DescribeConfigs', 'Topic', name)) return topic
      return { name, topicId, errorCode, errorMessage, topicConfigErrorCode: DENIED.Topic }
    }),
  }))
})

/** A client that may only describe a topic is told whether it exists, and the name of its id. */
export const deleteTopics = defineRule(deleteTopicsApi, (request, call) => {
  const { access, broker, context } = call
  const errorOf = (name: string | undefined): ErrorCode | undefined => {
    if (name === undefined) return undefined
    const isVisible = access.isGranted('Delete', 'Cluster') || access.allows('Describe', 'Topic', name)
    if (!isVisible) return DENIED.Topic
    if (access.allowsOnClusterOrTopic('Delete', name)) return undefined
    return broker.metadata.topic(name) === undefined ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : DENIED.Topic
  }
  if (context.apiVersion < FIRST_DELETE_VERSION_WITH_IDS)
    return handleEach(request, call, ['topicNames', 'responses'], errorOf)
  const visibleName = (topicId: string): string | null => {
    const name = broker.metadata.topicNameById(topicId)
    return name !== undefined && access.sees('Describe', 'Topic', name) ? name : null
  }
  const refuse: typeof call.refuse = (denied, errorCode) =>
    call.refuse(
      {
        ...denied,
        topics: denied.topics.map(({ name, topicId }) => ({ name: name ?? visibleName(topicId), topicId })),
      },
      errorCode,
    )
  return handleEach(request, { ...call, refuse }, ['topics', 'responses'], ({ name, topicId }) =>
    errorOf(name ?? broker.metadata.topicNameById(topicId)),
  )
})

export const createPartitions = defineRule(createPartitionsApi, (request, call) =>
  handleEach(request, call, ['topics', 'results'], ({ name }) => denial(call, 'Alter', 'Topic', name)),
)
