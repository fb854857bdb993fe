/** DescribeShareGroupOffsets, versions 0 and 1: the start offsets of share groups (KIP-932), and their lag (KIP-1226). */
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { describeShareGroupOffsetsApi } from '../protocol/messages/90-describe-share-group-offsets.ts'
import type { BrokerContext } from './support/broker-context.ts'

const FIRST_VERSION_WITH_LAG = 1
const UNKNOWN_LAG = -1

export function describeShareGroupOffsetsHandler(broker: BrokerContext): ApiHandler {
  return defineApi(describeShareGroupOffsetsApi, {
    handle: async (request, { apiVersion }) => {
      const described = await broker.groups.describeShareOffsets(request.groups)
      const groups = described.map((group) => ({ topics: [], ...group }))
      if (apiVersion >= FIRST_VERSION_WITH_LAG)
        await broker.ends.refresh(new Set(groups.flatMap(({ topics }) => topics.map(({ topicName }) => topicName))))
      return {
        groups: groups.map((group) => ({
          ...group,
          topics: group.topics.map((topic) => ({
            ...topic,
            partitions: topic.partitions.map(({ finishedCount, ...partition }) => {
              const { partitionIndex, startOffset } = partition
              const end = startOffset < 0 ? undefined : broker.ends.highWatermark(topic.topicName, partitionIndex)
              return {
                ...partition,
                lag: end === undefined ? UNKNOWN_LAG : Math.max(0, end - startOffset - finishedCount),
              }
            }),
          })),
        })),
      }
    },
    errorResponse: ({ groups }, errorCode, errorMessage) => ({
      groups: groups.map(({ groupId }) => ({ groupId, errorCode, errorMessage })),
    }),
  })
}
