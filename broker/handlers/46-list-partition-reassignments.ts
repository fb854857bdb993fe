/** ListPartitionReassignments, version 0 (KIP-455): partitions whose entry names replicas that come or go. */
import type { TopicImage } from '../metadata/metadata-cache.ts'
import {
  listPartitionReassignmentsApi,
  type ListPartitionReassignmentsResponseInput,
} from '../protocol/messages/46-list-partition-reassignments.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { mergeBy } from '../../common/duplicates.ts'
import type { BrokerContext } from './support/broker-context.ts'

type Topic = NonNullable<ListPartitionReassignmentsResponseInput['topics']>[number]

export function listPartitionReassignmentsHandler(broker: BrokerContext): ApiHandler {
  return defineApi(listPartitionReassignmentsApi, {
    handle: ({ topics }) => {
      const wanted = topics === null ? undefined : mergeBy(topics, (topic) => [topic.name, topic.partitionIndexes])
      const listed: Topic[] = []
      for (const image of broker.metadata.listedTopics()) {
        const indexes = wanted === undefined ? [...image.partitions.keys()] : (wanted.get(image.name) ?? [])
        const partitions = reassignments(image, new Set(indexes))
        if (partitions.length > 0) listed.push({ name: image.name, partitions })
      }
      return { errorMessage: null, topics: listed }
    },
    errorResponse: ({ topics }, errorCode, errorMessage) => ({
      errorCode,
      errorMessage,
      topics: topics?.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex })),
      })),
    }),
  })
}

function reassignments({ partitions }: TopicImage, indexes: ReadonlySet<number>): NonNullable<Topic['partitions']> {
  const under: NonNullable<Topic['partitions']>[number][] = []
  for (const partitionIndex of indexes) {
    const entry = partitions.get(partitionIndex)
    if (entry === undefined) continue
    const { replicas, addingReplicas = [], removingReplicas = [] } = entry
    if (addingReplicas.length === 0 && removingReplicas.length === 0) continue
    under.push({ partitionIndex, replicas, addingReplicas, removingReplicas })
  }
  return under
}
