/** DeleteRecords, versions 0 to 2 (KIP-107). */
import { partitionKey } from '../../crds/types/partition-slice.ts'
import { isGrantedAway } from '../admin/own-topic.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { deleteRecordsApi } from '../protocol/messages/21-delete-records.ts'
import { deleteRecordsOnLeader, failedDeletion, type DeleteRecordsResult } from '../replication/delete-records.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'

/** What the disk and other replicas get at least. */
const MIN_WAIT_MS = 1000

export function deleteRecordsHandler(broker: BrokerContext): ApiHandler {
  const deleteOne = async (
    topic: string,
    partition: number,
    offset: number,
    timeoutMs: number,
  ): Promise<DeleteRecordsResult> => {
    const owner = broker.metadata.topicResource(topic)?.metadata.namespace
    // A retained topic has no Topic resource, so its prefix decides.
    const isForeign = owner === undefined ? isGrantedAway(broker.store, topic) : owner !== broker.store.namespace
    if (isForeign && broker.configs.current.get('ottla.topic.grants.strict'))
      return failedDeletion(ErrorCode.TOPIC_AUTHORIZATION_FAILED)
    const found = broker.replicas.findLeader(topic, partition, -1)
    if (typeof found === 'number') return failedDeletion(found)
    try {
      return await deleteRecordsOnLeader(found, offset, broker.timers, timeoutMs)
    } catch (error) {
      broker.logger.error({ partition: found.key, offset, err: error }, 'records could not be deleted')
      return failedDeletion(ErrorCode.KAFKA_STORAGE_ERROR)
    }
  }

  return defineApi(deleteRecordsApi, {
    handle: async ({ topics, timeoutMs }) => {
      // Of a partition that is named more than once the last mention counts, as in Kafka.
      const deletions = new Map<string, { name: string; partitionIndex: number; offset: number }>()
      for (const { name, partitions } of topics) {
        for (const { partitionIndex, offset } of partitions) {
          deletions.set(partitionKey(name, partitionIndex), { name, partitionIndex, offset })
        }
      }
      const waitMs = Math.max(MIN_WAIT_MS, timeoutMs)
      const results = await Promise.all(
        [...deletions.values()].map(async ({ name, partitionIndex, offset }) => ({
          name,
          partition: { partitionIndex, ...(await deleteOne(name, partitionIndex, offset, waitMs)) },
        })),
      )
      const byTopic = Map.groupBy(results, ({ name }) => name)
      return {
        topics: [...byTopic].map(([name, ofTopic]) => ({
          name,
          partitions: ofTopic.map(({ partition }) => partition),
        })),
      }
    },
    errorResponse: ({ topics }, errorCode) => ({
      topics: topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, lowWatermark: -1, errorCode })),
      })),
    }),
  })
}
