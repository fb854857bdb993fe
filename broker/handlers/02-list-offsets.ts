/** ListOffsets, versions 1 to 11: latest, earliest, of the largest timestamp (KIP-734), of the tiers, and by timestamp. */
import { forEachConcurrently } from '../../common/for-each-concurrently.ts'
import { InvariantError } from '../../common/invariant.ts'
import { partitionKey } from '../../crds/types/partition-slice.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import {
  DEBUGGING_REPLICA_ID,
  EARLIEST,
  EARLIEST_LOCAL,
  EARLIEST_PENDING_UPLOAD,
  LATEST,
  LATEST_TIERED,
  MAX_TIMESTAMP,
  listOffsetsApi,
  type ListOffsetsRequest,
} from '../protocol/messages/02-list-offsets.ts'
import { ZERO_UUID } from '../protocol/wire/uuid.ts'
import type { Partition } from '../replication/partition.ts'
import { refreshRecordEnd } from '../replication/record-ends.ts'
import type { UnifiedLog } from '../storage/log/unified-log.ts'
import { defineApi, type ApiHandler } from '../network/api-handler.ts'
import { BucketDeadline } from './support/bucket-deadline.ts'
import type { BrokerContext } from './support/broker-context.ts'
import type { Int64 } from '../protocol/wire/int64.ts'
import { distinctBy } from '../../common/duplicates.ts'

const FIRST_VERSION_WITH_EPOCHS = 4

const FIRST_VERSION_WITH_NOT_AVAILABLE = 5

type Wanted = ListOffsetsRequest['topics'][number]['partitions'][number]

interface Found {
  readonly errorCode: number
  readonly timestamp: Int64
  readonly offset: number
  readonly leaderEpoch: number
  readonly recordEndOffset?: number
  readonly logStartOffset?: number
}

const NOTHING: Found = { errorCode: ErrorCode.NONE, timestamp: -1, offset: -1, leaderEpoch: -1 }
const DUPLICATE: Found = { ...NOTHING, errorCode: ErrorCode.INVALID_REQUEST }
const TIMED_OUT: Found = { ...NOTHING, errorCode: ErrorCode.REQUEST_TIMED_OUT }

const CONCURRENT_LOOK_UPS = 16

export function listOffsetsHandler(broker: BrokerContext): ApiHandler {
  return defineApi(listOffsetsApi, {
    handle: async (request, { apiVersion }) => {
      const duplicates = duplicatePartitions(request)
      const mentioned = [...Map.groupBy(request.topics, (topic) => topic.name)].map(([name, mentions]) => {
        const partitions = mentions.flatMap((topic) => topic.partitions)
        const distinct = distinctBy(partitions, ({ partitionIndex }) => partitionIndex)
        return { name, lookUps: distinct.map((wanted) => ({ name, wanted, found: DUPLICATE })) }
      })
      const lookUps = mentioned.flatMap((topic) => topic.lookUps)
      using deadline = new BucketDeadline(broker.timers, request.timeoutMs)
      await forEachConcurrently(lookUps, CONCURRENT_LOOK_UPS, async (lookUp) => {
        const { name, wanted } = lookUp
        if (duplicates.has(`${name}-${wanted.partitionIndex}`)) return
        const search = (): Promise<Found> => findOrFail(broker, name, wanted, request, apiVersion)
        lookUp.found = mayNeedBucket(broker, name, wanted)
          ? ((await deadline.run(search)) ?? TIMED_OUT)
          : await search()
      })
      const answerOf = ({ wanted, found: { leaderEpoch, ...answer } }: (typeof lookUps)[number]) => ({
        partitionIndex: wanted.partitionIndex,
        ...answer,
        ...(apiVersion >= FIRST_VERSION_WITH_EPOCHS && { leaderEpoch }),
      })
      const answered = mentioned.filter((topic) => topic.lookUps.length > 0)
      return { topics: answered.map((topic) => ({ name: topic.name, partitions: topic.lookUps.map(answerOf) })) }
    },
    errorResponse: (request, errorCode) => ({
      topics: request.topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...NOTHING, errorCode })),
      })),
    }),
  })
}

function duplicatePartitions(request: ListOffsetsRequest): Set<string> {
  const seen = new Set<string>()
  const duplicates = new Set<string>()
  for (const { name, partitions } of request.topics) {
    for (const { partitionIndex } of partitions) {
      const key = `${name}-${partitionIndex}`
      if (seen.has(key)) duplicates.add(key)
      seen.add(key)
    }
  }
  return duplicates
}

function mayNeedBucket({ replicas }: BrokerContext, topicName: string, { partitionIndex, timestamp }: Wanted): boolean {
  const isLocal = timestamp === LATEST || timestamp === EARLIEST || timestamp === EARLIEST_LOCAL
  return !isLocal && replicas.partition(topicName, partitionIndex)?.log.remote !== undefined
}

/** As {@link find}; a partition that cannot be read keeps no offsets of others from the client. */
async function findOrFail(
  broker: BrokerContext,
  topicName: string,
  wanted: Wanted,
  request: ListOffsetsRequest,
  apiVersion: number,
): Promise<Found> {
  try {
    return await find(broker, topicName, wanted, request, apiVersion)
  } catch (error) {
    if (error instanceof InvariantError) throw error
    const partition = partitionKey(topicName, wanted.partitionIndex)
    broker.logger.error({ partition, timestamp: wanted.timestamp, err: error }, 'an offset lookup failed')
    return { ...NOTHING, errorCode: ErrorCode.KAFKA_STORAGE_ERROR }
  }
}

async function find(
  broker: BrokerContext,
  topicName: string,
  wanted: Wanted,
  request: ListOffsetsRequest,
  apiVersion: number,
): Promise<Found> {
  const partition = broker.replicas.find(topicName, wanted.partitionIndex)
  if (typeof partition === 'number') return { ...NOTHING, errorCode: partition }
  const isDebugging = request.replicaId === DEBUGGING_REPLICA_ID
  const { currentLeaderEpoch } = wanted
  const errorCode = isDebugging ? partition.checkReplica(currentLeaderEpoch) : partition.checkLeader(currentLeaderEpoch)
  if (errorCode !== ErrorCode.NONE) return { ...NOTHING, errorCode }
  const { log } = partition
  const committedOffset = request.isolationLevel === 1 ? log.lastStableOffset : log.highWatermark
  const upperBoundOffset = isDebugging ? log.logEndOffset : committedOffset
  // What the next leader might take back is not told to a client, nor that there is nothing where there may be (KIP-207).
  const nothing =
    isDebugging || partition.isEndOffsetKnown ? NOTHING : { ...NOTHING, errorCode: notYetKnown(apiVersion) }
  switch (wanted.timestamp) {
    case LATEST:
      if (nothing !== NOTHING) return nothing
      if (wanted.mirroredTopicId !== ZERO_UUID && !isConfirmedCopy(partition, wanted))
        return { ...NOTHING, errorCode: ErrorCode.OFFSET_NOT_AVAILABLE }
      return {
        ...NOTHING,
        offset: upperBoundOffset,
        leaderEpoch: partition.leaderEpoch,
        ...(request.includeRecordEnd && { logStartOffset: log.logStartOffset }),
        ...(request.includeRecordEnd && log.hasMarkers && { recordEndOffset: await refreshRecordEnd(log) }),
      }
    case EARLIEST:
      return withEpoch(log, log.logStartOffset)
    case EARLIEST_LOCAL:
      return withEpoch(log, log.localLogStartOffset)
    case LATEST_TIERED: {
      const endOffset = (await log.remote?.loadEndOffset()) ?? -1
      if (endOffset <= 0) return NOTHING
      return endOffset > log.logStartOffset ? withEpoch(log, endOffset - 1) : { ...NOTHING, offset: endOffset - 1 }
    }
    case EARLIEST_PENDING_UPLOAD: {
      if (log.remote === undefined || log.config.tiering === 'deleting') return NOTHING
      const offset = Math.max(await log.remote.loadEndOffset(), log.logStartOffset)
      // A leader that asks its followers takes -1 to mean that tiering is off there (B10).
      return visible(withEpoch(log, offset), isDebugging ? Infinity : upperBoundOffset) ?? nothing
    }
    case MAX_TIMESTAMP:
      return visible(await log.offsetOfMaxTimestamp(), upperBoundOffset) ?? nothing
    default:
      if (wanted.timestamp < 0) return { ...NOTHING, errorCode: ErrorCode.UNSUPPORTED_VERSION }
      return visible(await log.offsetForTimestamp(wanted.timestamp), upperBoundOffset) ?? nothing
  }
}

/** Whether the log holds only copied records, which the source still had in that epoch (docs/design/mirroring.md, M10). */
function isConfirmedCopy({ entry, leadership }: Partition, { mirroredTopicId, sourceLeaderEpoch }: Wanted): boolean {
  const isFollowing = entry.topicId === mirroredTopicId && entry.mirror?.state === 'following'
  return isFollowing && (leadership?.confirmedSourceEpoch ?? -Infinity) >= sourceLeaderEpoch
}

function notYetKnown(apiVersion: number): number {
  return apiVersion >= FIRST_VERSION_WITH_NOT_AVAILABLE
    ? ErrorCode.OFFSET_NOT_AVAILABLE
    : ErrorCode.LEADER_NOT_AVAILABLE
}

/** What lies at or above the reader's bound is not there for it yet. */
function visible(
  found: { readonly timestamp: Int64; readonly offset: number; readonly leaderEpoch: number } | undefined,
  upperBoundOffset: number,
): Found | undefined {
  if (found === undefined || found.offset >= upperBoundOffset) return undefined
  return { errorCode: ErrorCode.NONE, timestamp: found.timestamp, offset: found.offset, leaderEpoch: found.leaderEpoch }
}

/** `offset` with the epoch of its record, or of the current leader where there is none yet. */
function withEpoch(log: UnifiedLog, offset: number): Found {
  return { ...NOTHING, offset, leaderEpoch: log.epochForOffset(offset) ?? -1 }
}
