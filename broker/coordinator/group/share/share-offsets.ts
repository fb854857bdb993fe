/** DescribeShareGroupOffsets, AlterShareGroupOffsets and DeleteShareGroupOffsets, as operations on a group's stored state. */
import { distinctBy, mergeBy } from '../../../../common/duplicates.ts'
import { ErrorCode, errorInfo } from '../../../protocol/error-codes.ts'
import type { DescribeShareGroupOffsetsRequest } from '../../../protocol/messages/90-describe-share-group-offsets.ts'
import type {
  AlterShareGroupOffsetsRequest,
  AlterShareGroupOffsetsResponseInput,
} from '../../../protocol/messages/91-alter-share-group-offsets.ts'
import type {
  DeleteShareGroupOffsetsRequest,
  DeleteShareGroupOffsetsResponseInput,
} from '../../../protocol/messages/92-delete-share-group-offsets.ts'
import { ZERO_UUID } from '../../../protocol/wire/uuid.ts'
import type { CoordinatorResult } from '../../runtime/coordinator-shard.ts'
import type { TopicDirectory } from '../group-shard-context.ts'
import type { GroupRecord } from '../records/group-record.ts'
import { statesPerOperation, type OffsetReset, type ShareStates } from './share-states.ts'
import { finishedCount, NO_START_OFFSET } from './stored-state.ts'

export interface GroupOffsets {
  readonly groupId: string
  readonly topics: {
    readonly topicName: string
    readonly topicId: string
    readonly partitions: Record<'partitionIndex' | 'startOffset' | 'leaderEpoch' | 'finishedCount', number>[]
  }[]
}

/** Runs an operation on the group's shard, and resolves once it is committed. */
export type WriteStates = <T>(operation: (states: ShareStates) => CoordinatorResult<GroupRecord, T>) => Promise<T>

const failure = (errorCode: ErrorCode, errorMessage = errorInfo(errorCode).message) => ({ errorCode, errorMessage })
const UNKNOWN = failure(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)

/** A group, topic or partition without state has the start offset -1, which is no error. */
export function describeOffsets(
  states: ShareStates,
  topics: TopicDirectory,
  request: DescribeShareGroupOffsetsRequest['groups'][number],
): GroupOffsets['topics'] {
  const byTopic = states.of(request.groupId)
  const wanted =
    request.topics ??
    [...(byTopic ?? [])].flatMap(([topicId, partitions]) => {
      const topicName = topics.topicNameById(topicId)
      return topicName === undefined ? [] : [{ topicName, partitions: [...partitions.keys()].sort((a, b) => a - b) }]
    })
  return [...mergeBy(wanted, ({ topicName, partitions }) => [topicName, partitions])].map(([topicName, partitions]) => {
    const topicId = topics.topic(topicName)?.topicId ?? ZERO_UUID
    return {
      topicName,
      topicId,
      partitions: Array.from(partitions, (partitionIndex) => {
        const state = byTopic?.get(topicId)?.get(partitionIndex)
        const progress = state && states.reported(request.groupId, state)
        return {
          partitionIndex,
          startOffset: progress?.startOffset ?? NO_START_OFFSET,
          leaderEpoch: Math.max(0, state?.leaderEpoch ?? 0),
          finishedCount: progress === undefined ? 0 : finishedCount(progress),
        }
      }),
    }
  })
}

export async function alterOffsets(
  write: WriteStates,
  topics: TopicDirectory,
  { groupId, topics: wanted }: AlterShareGroupOffsetsRequest,
): Promise<AlterShareGroupOffsetsResponseInput> {
  const resets: OffsetReset[] = []
  const byTopic = mergeBy(wanted, ({ topicName, partitions }) => [topicName, partitions])
  const responses = Array.from(byTopic, ([topicName, partitions]) => {
    const topic = topics.topic(topicName)
    return {
      topicName,
      topicId: topic?.topicId,
      partitions: Array.from(partitions, ({ partitionIndex, startOffset }) => {
        if (topic === undefined || partitionIndex < 0 || partitionIndex >= topic.partitionCount)
          return { partitionIndex, ...UNKNOWN }
        if (startOffset < NO_START_OFFSET || !Number.isSafeInteger(startOffset))
          return {
            partitionIndex,
            ...failure(ErrorCode.INVALID_REQUEST, 'The start offset must be between -1 and 2^53 - 1.'),
          }
        resets.push({ topic: { ...topic, topicName }, partition: partitionIndex, startOffset })
        return { partitionIndex }
      }),
    }
  })
  do {
    const part = resets.splice(0, statesPerOperation(groupId))
    await write((states) => states.reset(groupId, part))
  } while (resets.length > 0)
  return { responses }
}

export async function deleteOffsets(
  write: WriteStates,
  topics: TopicDirectory,
  { groupId, topics: wanted }: DeleteShareGroupOffsetsRequest,
): Promise<DeleteShareGroupOffsetsResponseInput> {
  const named = distinctBy(wanted, ({ topicName }) => topicName).map(({ topicName }) => ({
    topicName,
    topicId: topics.topic(topicName)?.topicId,
  }))
  const topicIds = new Set(named.flatMap(({ topicId }) => topicId ?? []))
  const deleted = new Set<string>()
  for (;;) {
    const part = await write((states) => states.delete(groupId, topicIds))
    if (part.size === 0) break
    for (const topicId of part) deleted.add(topicId)
  }
  return {
    responses: named.map(({ topicName, topicId }) => {
      if (topicId === undefined) return { topicName, ...UNKNOWN }
      return deleted.has(topicId)
        ? { topicName, topicId }
        : { topicName, ...UNKNOWN, errorMessage: 'There is no offset information to delete.' }
    }),
  }
}
