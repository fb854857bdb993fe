/** DescribeTopicPartitions, version 0: topics page by page, with eligible leader replicas (KIP-966). */
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import {
  describeTopicPartitionsApi,
  type DescribeTopicPartitionsRequest,
  type DescribeTopicPartitionsResponseInput,
} from '../protocol/messages/75-describe-topic-partitions.ts'
import { isInternalTopic, topicNameProblem } from '../../crds/types/topic.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { ALL_TOPIC_OPERATIONS } from './support/authorized-operations.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { describePartition } from './support/describe-topic.ts'

type TopicResponse = NonNullable<DescribeTopicPartitionsResponseInput['topics']>[number]

export function describeTopicPartitionsHandler(broker: BrokerContext): ApiHandler {
  return defineApi(describeTopicPartitionsApi, {
    handle: (request, { listener }) => describe(broker, request, listener),
    errorResponse: (request, errorCode) => ({ topics: request.topics.map(({ name }) => ({ name, errorCode })) }),
  })
}

function describe(
  broker: BrokerContext,
  request: DescribeTopicPartitionsRequest,
  listener: string,
): DescribeTopicPartitionsResponseInput {
  const { cursor } = request
  const { metadata } = broker
  const isAll = request.topics.length === 0
  const names = isAll
    ? metadata.listedTopics().map(({ name }) => name)
    : [...new Set(request.topics.map(({ name }) => name))].sort()
  if (cursor !== null && (cursor.partitionIndex < 0 || (!isAll && !names.includes(cursor.topicName))))
    throw new KafkaError(ErrorCode.INVALID_REQUEST)
  let left = Math.min(
    broker.config.get('max.request.partition.size.limit'),
    Math.max(1, request.responsePartitionLimit),
  )
  const topics: TopicResponse[] = []
  for (const name of names) {
    if (cursor !== null && name < cursor.topicName) continue
    const firstPartition = cursor !== null && name === cursor.topicName ? cursor.partitionIndex : 0
    if (left === 0) return { topics, nextCursor: { topicName: name, partitionIndex: firstPartition } }
    const topic = metadata.listedTopic(name)
    if (topic === undefined) {
      const errorCode =
        topicNameProblem(name) === undefined ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.INVALID_TOPIC_EXCEPTION
      topics.push({ errorCode, name, topicAuthorizedOperations: ALL_TOPIC_OPERATIONS })
      continue
    }
    const indexes = [...topic.partitions.keys()].filter((index) => index >= firstPartition).sort((a, b) => a - b)
    const told = indexes.slice(0, left)
    left -= told.length
    topics.push({
      errorCode: ErrorCode.NONE,
      name,
      topicId: topic.topicId,
      isInternal: isInternalTopic(name),
      topicAuthorizedOperations: ALL_TOPIC_OPERATIONS,
      partitions: told.flatMap((index) => {
        const entry = topic.partitions.get(index)
        if (entry === undefined) return []
        return {
          ...describePartition(metadata.brokersById(), index, entry, listener),
          eligibleLeaderReplicas: entry.elr,
          lastKnownElr: [],
        }
      }),
    })
    const next = indexes[told.length]
    if (next !== undefined) return { topics, nextCursor: { topicName: name, partitionIndex: next } }
  }
  return { topics, nextCursor: null }
}
