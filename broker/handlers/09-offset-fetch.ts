/** OffsetFetch, versions 1 to 10: the committed offsets of one group, from version 8 on of several (KIP-709). */
import { mapInTurns } from '../../common/map-in-turns.ts'
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import {
  offsetFetchApi,
  type OffsetFetchRequest,
  type OffsetFetchResponseInput,
} from '../protocol/messages/09-offset-fetch.ts'
import { ZERO_UUID } from '../protocol/wire/uuid.ts'
import type { OffsetFetchGroup, OffsetFetchGroupResponse } from '../coordinator/group/offsets/offset-manager.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import type { BrokerContext } from './support/broker-context.ts'
import { FIRST_VERSION_WITH_TOPIC_IDS } from './support/topic-ids.ts'

const FIRST_BATCHED_VERSION = 8
/** Before it, an error stands at each partition. */
const FIRST_VERSION_WITH_ERROR_CODE = 2

export function offsetFetchHandler(broker: BrokerContext): ApiHandler {
  return defineApi(offsetFetchApi, {
    isPipelined: true,
    handle: async (request, { apiVersion }) => {
      const groups = groupsOf(request, apiVersion)
      const fetched = await mapInTurns(groups, async (group) => {
        try {
          const mirroring = broker.mirroring()
          // Consumers name their partitions.
          if (mirroring !== undefined && group.topics !== null) {
            const names = group.topics.map(({ name }) => name)
            await mirroring.refreshOffsets('consumer', group.groupId, names)
          }
          const offsets = await broker.groups.fetchOffsets(group, request.requireStable)
          return apiVersion >= FIRST_VERSION_WITH_TOPIC_IDS.OffsetFetch ? byTopicId(group, offsets) : offsets
        } catch (error) {
          if (error instanceof KafkaError) return failed(group, error.code)
          throw error
        }
      })
      return answer(fetched, apiVersion)
    },
    errorResponse: (request, errorCode, _message, { apiVersion }) =>
      answer(
        groupsOf(request, apiVersion).map((group) => failed(group, errorCode)),
        apiVersion,
      ),
  })
}

function groupsOf(request: OffsetFetchRequest, apiVersion: number): readonly OffsetFetchGroup[] {
  if (apiVersion >= FIRST_BATCHED_VERSION) return request.groups
  const topics = request.topics?.map((topic) => ({ ...topic, topicId: ZERO_UUID })) ?? null
  return [{ groupId: request.groupId, memberId: null, memberEpoch: -1, topics }]
}

function byTopicId(request: OffsetFetchGroup, response: OffsetFetchGroupResponse): OffsetFetchGroupResponse {
  // Offsets without a topic id, of a topic that is gone, cannot be named.
  if (request.topics === null)
    return { ...response, topics: response.topics?.filter((each) => each.topicId !== ZERO_UUID) }
  const known = response.topics?.filter(({ name }) => name !== '') ?? []
  const unknown = request.topics.filter(({ name }) => name === '')
  return { ...response, topics: [...known, ...failedTopics(unknown, ErrorCode.UNKNOWN_TOPIC_ID)] }
}

function failed({ groupId, topics }: OffsetFetchGroup, errorCode: number): OffsetFetchGroupResponse {
  return { groupId, errorCode, topics: failedTopics(topics ?? [], errorCode) }
}

function failedTopics(
  topics: NonNullable<OffsetFetchGroup['topics']>,
  errorCode: number,
): NonNullable<OffsetFetchGroupResponse['topics']> {
  return topics.map(({ name, topicId, partitionIndexes }) => ({
    name,
    topicId,
    partitions: partitionIndexes.map((partitionIndex) => ({
      partitionIndex,
      committedOffset: -1,
      metadata: '',
      errorCode,
    })),
  }))
}

function answer(groups: readonly OffsetFetchGroupResponse[], apiVersion: number): OffsetFetchResponseInput {
  if (apiVersion >= FIRST_BATCHED_VERSION) {
    return {
      groups: groups.map((group) => (group.errorCode === ErrorCode.NONE ? group : { ...group, topics: [] })),
    }
  }
  const [group] = groups
  const errorCode = group?.errorCode ?? ErrorCode.NONE
  // From version 2 on, the error of the whole is said once.
  const topics = errorCode !== ErrorCode.NONE && apiVersion >= FIRST_VERSION_WITH_ERROR_CODE ? [] : group?.topics
  return { topics, errorCode }
}
