/**
 * Offset commits of all groups of a shard: OffsetCommit, OffsetFetch, OffsetDelete, and expiry (KIP-211).
 *
 * Place: a part of the group coordinator's state machine. Operations return records; only `replay` changes offsets.
 * Invariants:
 * - An offset belongs to one topic id. When the topic is deleted, or another one stands under its name, the offset goes,
 *   so that a successor never starts where its predecessor's consumers stood.
 * - Offsets of topics that a group subscribes to don't expire, nor are they deleted by clients.
 * - A group without members that has lost its last offset to expiry goes with it.
 * - An offset in a transaction is pending until its marker. It does not expire, and deletions cover it (T13).
 */
import { ErrorCode, KafkaError } from '../../../protocol/error-codes.ts'
import type { OffsetCommitRequest, OffsetCommitResponseInput } from '../../../protocol/messages/08-offset-commit.ts'
import type { OffsetFetchRequest, OffsetFetchResponseInput } from '../../../protocol/messages/09-offset-fetch.ts'
import type {
  TxnOffsetCommitRequest,
  TxnOffsetCommitResponseInput,
} from '../../../protocol/messages/28-txn-offset-commit.ts'
import type { OffsetDeleteRequest, OffsetDeleteResponseInput } from '../../../protocol/messages/47-offset-delete.ts'
import { ZERO_UUID } from '../../../protocol/wire/uuid.ts'
import type { CoordinatorResult } from '../../runtime/coordinator-shard.ts'
import { groupIdNotFound, type CommittedPartition, type Group, type GroupClient } from '../group.ts'
import type { CommittedOffsetView } from '../group-view.ts'
import type { GroupShardContext } from '../group-shard-context.ts'
import type { GroupRecord, GroupRecordOf } from '../records/group-record.ts'
import { GroupOffsets, type CommittedOffset } from './group-offsets.ts'
import { commitMirrored, type MirroredCommit, type MirroredTopicOffsets } from './mirrored-offsets.ts'
import { PendingOffsets } from './pending-offsets.ts'
import { RemovalBatch } from './removal-batch.ts'

interface CommitRequest {
  readonly groupId: string
  readonly topics: readonly (TxnOffsetCommitRequest['topics'][number] & { readonly topicId?: string })[]
}
export type OffsetFetchGroup = OffsetFetchRequest['groups'][number]
export type OffsetFetchGroupResponse = NonNullable<OffsetFetchResponseInput['groups']>[number]

/** From this version on an unknown group is called so; older clients are told that their generation is. */
const FIRST_VERSION_WITH_GROUP_ID_NOT_FOUND = 9
const FIRST_VERSION_WITH_TOPIC_IDS = 10
const NO_OFFSET = -1
const EXPIRY_TIMER = 'expire-offsets'
const LOST_TIMER = 'remove-offsets-of-lost-topics'

export class OffsetManager {
  readonly offsets = new GroupOffsets()
  readonly #pending = new PendingOffsets()
  readonly #context: GroupShardContext
  readonly #createSimpleGroup: (groupId: string) => Group

  /** `createSimpleGroup`: makes the group of a client that commits without being a member of any. */
  constructor(context: GroupShardContext, createSimpleGroup: (groupId: string) => Group) {
    this.#context = context
    this.#createSimpleGroup = createSimpleGroup
  }

  /** OffsetCommit, versions 2 to 10. Errors of the whole request are thrown; those of a partition are in the response. */
  commit(request: OffsetCommitRequest, client: GroupClient): CoordinatorResult<GroupRecord, OffsetCommitResponseInput> {
    this.#validateCommit(request, client)
    return this.#commit(request, request.retentionTimeMs, client.apiVersion >= FIRST_VERSION_WITH_TOPIC_IDS)
  }

  /** TxnOffsetCommit. Errors as for {@link commit}. */
  commitTransactional(
    request: TxnOffsetCommitRequest,
    apiVersion: number,
  ): CoordinatorResult<GroupRecord, TxnOffsetCommitResponseInput> {
    this.#validateTransactionalCommit(request, apiVersion)
    const { producerId, producerEpoch } = request
    return { ...this.#commit(request, -1), producer: { producerId, producerEpoch } }
  }

  commitMirrored(
    groupId: string,
    topics: readonly MirroredTopicOffsets[],
    isAwaited = false,
  ): CoordinatorResult<GroupRecord, MirroredCommit> {
    return commitMirrored(
      this.#context,
      { committed: this.offsets, pending: this.#pending.byPartition },
      groupId,
      topics,
      isAwaited,
    )
  }

  #commit(request: CommitRequest, retentionTimeMs: number, isById = false) {
    const { clock, topics } = this.#context
    const nowMs = clock.wallMs()
    const expireTimestamp = retentionTimeMs < 0 ? -1 : Math.min(nowMs + retentionTimeMs, Number.MAX_SAFE_INTEGER)
    const maxMetadataBytes = this.#context.config().offsetMetadataMaxBytes
    const records: GroupRecord[] = []
    const responses = request.topics.filter(hasPartitions).map(({ name, topicId, partitions }) => {
      const topic = topics.topic(name)
      return {
        name,
        ...(isById && { topicId }),
        partitions: partitions.map((wanted) => {
          const { partitionIndex } = wanted
          const metadata = wanted.committedMetadata ?? ''
          if (isById && topic?.topicId !== topicId) return { partitionIndex, errorCode: ErrorCode.UNKNOWN_TOPIC_ID }
          if (topic === undefined || partitionIndex < 0 || partitionIndex >= topic.partitionCount) {
            return { partitionIndex, errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION }
          }
          if (metadata.length > maxMetadataBytes) {
            return { partitionIndex, errorCode: ErrorCode.OFFSET_METADATA_TOO_LARGE }
          }
          records.push({
            type: 'OffsetCommit',
            key: { group: request.groupId, topic: name, partition: partitionIndex },
            value: {
              offset: wanted.committedOffset,
              leaderEpoch: wanted.committedLeaderEpoch,
              metadata,
              commitTimestamp: nowMs,
              expireTimestamp,
              topicId: topic.topicId,
              isMirrored: false,
            },
          })
          return { partitionIndex, errorCode: ErrorCode.NONE }
        }),
      }
    })
    this.#context.stats.offsetCommits += records.length
    return { records, reply: { topics: responses } }
  }

  /** OffsetFetch of one group. A group that is not known has no offsets, which is no error. */
  fetch(request: OffsetFetchGroup, requireStable = false): OffsetFetchGroupResponse {
    const { groupId, memberId, memberEpoch } = request
    const group = this.#context.groups.get(groupId)
    group?.validateOffsetFetch(memberId, memberEpoch)
    const offsets = this.offsets.of(groupId)
    const answer = (topicName: string, partition: number, offset: CommittedOffset | undefined) =>
      requireStable && this.#isPending(groupId, topicName, partition)
        ? { ...fetched(partition, undefined), errorCode: ErrorCode.UNSTABLE_OFFSET_COMMIT }
        : fetched(partition, offset)
    const topics =
      request.topics === null
        ? [...offsets].flatMap(([name, partitions]) => {
            const present = [...partitions].filter(([, offset]) => !this.#isReplaced(name, offset))
            const topicId = this.#context.topics.topic(name)?.topicId ?? present[0]?.[1].topicId
            if (present.length === 0) return []
            return [
              { name, topicId, partitions: present.map(([partition, offset]) => answer(name, partition, offset)) },
            ]
          })
        : request.topics.map(({ name, topicId, partitionIndexes }) => {
            const partitions = partitionIndexes.map((partition) => {
              const offset = offsets.get(name)?.get(partition)
              const isOfOther = offset && (this.#isReplaced(name, offset) || differ(topicId, offset.topicId))
              return answer(name, partition, isOfOther ? undefined : offset)
            })
            return { name, topicId, partitions }
          })
    return { groupId, topics, errorCode: ErrorCode.NONE }
  }

  /** OffsetDelete (KIP-496). */
  delete(request: OffsetDeleteRequest): CoordinatorResult<GroupRecord, OffsetDeleteResponseInput> {
    const { groupId } = request
    const group = this.#context.groups.get(groupId)
    if (group === undefined) throw groupIdNotFound(groupId)
    group.validateOffsetDelete()
    const records: GroupRecord[] = []
    const topics = request.topics.filter(hasPartitions).map(({ name, partitions }) => {
      const known = this.#context.topics.topic(name)
      const isSubscribed = group.isSubscribedTo(name)
      return {
        name,
        partitions: partitions.map(({ partitionIndex }) => {
          if (known === undefined || partitionIndex < 0 || partitionIndex >= known.partitionCount)
            return { partitionIndex, errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION }
          if (isSubscribed) return { partitionIndex, errorCode: ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC }
          if (
            this.offsets.get(groupId, name, partitionIndex) !== undefined ||
            this.#isPending(groupId, name, partitionIndex)
          )
            records.push(removal(groupId, name, partitionIndex))
          return { partitionIndex, errorCode: ErrorCode.NONE }
        }),
      }
    })
    this.#context.stats.offsetDeletions += records.length
    return { records, reply: { errorCode: ErrorCode.NONE, topics } }
  }

  /** Removes offsets of a group, which is itself to be removed. */
  removeAll(groupId: string): RemovalBatch {
    const batch = new RemovalBatch()
    for (const { topicName, partition } of this.#partitionsOf(groupId)) batch.add(groupId, topicName, partition)
    return batch
  }

  /** Where the group stands. Clients commit a negative offset to have none, and read it so, as Kafka's tools do. */
  *views(groupId: string): Generator<CommittedOffsetView, void> {
    for (const [topicName, partitions] of this.offsets.of(groupId)) {
      for (const [partition, { offset, commitTimestamp, metadata }] of partitions)
        if (offset >= 0)
          yield { topicName, partition, offset: Number(offset), commitTimestampMs: commitTimestamp, metadata }
    }
  }

  replay({ key, value }: GroupRecordOf<'OffsetCommit'>, transactionalProducerId?: number): void {
    if (value === null) {
      this.offsets.remove(key.group, key.topic, key.partition)
      this.#pending.remove(key)
      return
    }
    this.#ensureGroup(key.group)
    if (transactionalProducerId === undefined) {
      this.offsets.put(key.group, key.topic, key.partition, value)
      this.#pending.supersede(key)
    } else this.#pending.add(transactionalProducerId, key, value)
  }

  replayMarker(producerId: number, isCommit: boolean): void {
    for (const { key, value } of this.#pending.complete(producerId, isCommit)) {
      this.#ensureGroup(key.group)
      this.offsets.put(key.group, key.topic, key.partition, value)
    }
  }

  #ensureGroup(groupId: string): void {
    const { groups } = this.#context
    if (!groups.has(groupId)) groups.set(groupId, this.#createSimpleGroup(groupId))
  }

  onLoaded(): void {
    this.#scheduleExpiry(this.#context.config().offsetsRetentionCheckIntervalMs)
    // Topics may have been deleted or replaced while nobody watched.
    this.#scheduleRemovalOfLost()
  }

  /** Removes offsets of topics that are gone: of those with the given names, or of any. */
  removeLost(topicNames?: ReadonlySet<string>): RemovalBatch {
    const batch = new RemovalBatch()
    const pending = this.#pending.byPartition
    for (const groupId of new Set([...this.offsets.groupIds(), ...pending.groupIds()])) {
      for (const { topicName, partition } of this.#partitionsOf(groupId, topicNames)) {
        // A tombstone removes the committed offset and all pending ones.
        const committed = this.offsets.get(groupId, topicName, partition)
        if (committed !== undefined && !this.#isLost(topicName, committed)) continue
        const others = pending.get(groupId, topicName, partition) ?? []
        if (others.every(({ value }) => this.#isLost(topicName, value))) batch.add(groupId, topicName, partition)
      }
      if (batch.isFull) break
    }
    return batch
  }

  /** The partitions with a committed or pending offset: of the given topics, or of all. */
  *#partitionsOf(groupId: string, topicNames?: ReadonlySet<string>): Generator<CommittedPartition, void> {
    for (const source of [this.offsets, this.#pending.byPartition]) {
      for (const [topicName, partitions] of source.of(groupId)) {
        if (topicNames?.has(topicName) === false) continue
        for (const partition of partitions.keys()) {
          const isRepeated = source !== this.offsets && this.offsets.get(groupId, topicName, partition) !== undefined
          if (!isRepeated) yield { topicName, partition }
        }
      }
    }
  }

  #isPending(groupId: string, topicName: string, partition: number): boolean {
    return this.#pending.byPartition.get(groupId, topicName, partition) !== undefined
  }

  /** Mere absence proves nothing: another topic stands under the name, or the deletion was seen. */
  #isLost(topicName: string, offset: CommittedOffset): boolean {
    const { topics } = this.#context
    return topics.topic(topicName) === undefined
      ? topics.wasDeleted(offset.topicId)
      : this.#isReplaced(topicName, offset)
  }

  /** Whether it is of a predecessor of the topic that has the name now; its removal may have to wait. */
  #isReplaced(topicName: string, { topicId }: CommittedOffset): boolean {
    const currentId = this.#context.topics.topic(topicName)?.topicId
    return currentId !== undefined && differ(topicId, currentId)
  }

  #validateCommit(request: OffsetCommitRequest, { apiVersion }: GroupClient): void {
    const { groupId, memberId, groupInstanceId, generationIdOrMemberEpoch } = request
    const group = this.#context.groups.get(groupId)
    if (group === undefined) {
      // Without a generation it comes from a tool, or from a consumer that assigns itself: replay makes its group.
      if (generationIdOrMemberEpoch < 0) return
      if (apiVersion >= FIRST_VERSION_WITH_GROUP_ID_NOT_FOUND) throw groupIdNotFound(groupId)
      throw new KafkaError(ErrorCode.ILLEGAL_GENERATION)
    }
    group.validateOffsetCommit(
      { memberId, groupInstanceId, generationIdOrMemberEpoch, apiVersion },
      committedPartitions(request),
    )
  }

  #validateTransactionalCommit(request: TxnOffsetCommitRequest, apiVersion: number): void {
    const { groupId, memberId, groupInstanceId, generationId } = request
    const group = this.#context.groups.get(groupId)
    // Producers before KIP-447 name no member; only their epoch fences them.
    if (generationId < 0 && memberId === '' && groupInstanceId === null && group?.type !== 'share') return
    if (group === undefined && generationId >= 0) throw new KafkaError(ErrorCode.ILLEGAL_GENERATION)
    try {
      group?.validateOffsetCommit(
        { memberId, groupInstanceId, generationIdOrMemberEpoch: generationId, apiVersion, isTransactional: true },
        committedPartitions(request),
      )
    } catch (error) {
      const isStale = error instanceof KafkaError && error.code === ErrorCode.STALE_MEMBER_EPOCH
      throw isStale ? new KafkaError(ErrorCode.ILLEGAL_GENERATION) : error
    }
  }

  #scheduleRemovalOfLost(): void {
    this.#context.timer.schedule(LOST_TIMER, 0, () => {
      const batch = this.removeLost()
      if (batch.isFull) this.#scheduleRemovalOfLost()
      return { records: batch.records, reply: undefined }
    })
  }

  #scheduleExpiry(delayMs: number): void {
    this.#context.timer.schedule(EXPIRY_TIMER, delayMs, () => {
      const batch = this.#removeExpired()
      this.#context.stats.offsetExpirations += batch.records.filter(({ type }) => type === 'OffsetCommit').length
      this.#scheduleExpiry(batch.isFull ? 0 : this.#context.config().offsetsRetentionCheckIntervalMs)
      return { records: batch.records, reply: undefined }
    })
  }

  #removeExpired(): RemovalBatch {
    const batch = new RemovalBatch()
    for (const [groupId, group] of this.#context.groups) {
      // Share groups never expire.
      if (group.type !== 'share') this.#addExpired(batch, groupId, group)
      if (batch.isFull) break
    }
    return batch
  }

  #addExpired(batch: RemovalBatch, groupId: string, group: Group): void {
    const nowMs = this.#context.clock.wallMs()
    const retentionMs = this.#context.config().offsetsRetentionMs
    const base = group.offsetExpirationBase()
    let hasOthers = (base === undefined && this.offsets.has(groupId)) || this.#pending.byPartition.has(groupId)
    if (base !== undefined) {
      for (const [topicName, partitions] of this.offsets.of(groupId)) {
        if (group.isSubscribedTo(topicName)) {
          hasOthers = true
          continue
        }
        for (const [partition, offset] of partitions) {
          if (isExpired(group, offset, base, nowMs, retentionMs) && !this.#isPending(groupId, topicName, partition))
            batch.add(groupId, topicName, partition)
          else hasOthers = true
        }
      }
    }
    // In a full batch some of the group's offsets may not have found room.
    if (!hasOthers && !batch.isFull && isRemovable(group)) batch.records.push(...group.tombstones())
  }
}

function* committedPartitions({ topics }: CommitRequest): Generator<CommittedPartition, void> {
  for (const { name, partitions } of topics) {
    for (const { partitionIndex } of partitions) yield { topicName: name, partition: partitionIndex }
  }
}

/** Requests and offsets of older versions have no topic id. */
function differ(topicId: string, otherId: string): boolean {
  return topicId !== otherId && topicId !== ZERO_UUID && otherId !== ZERO_UUID
}

function hasPartitions({ partitions }: { readonly partitions: readonly unknown[] }): boolean {
  return partitions.length > 0
}

function isExpired(
  group: Group,
  offset: CommittedOffset,
  base: number | 'commit',
  nowMs: number,
  retentionMs: number,
): boolean {
  if (offset.expireTimestamp >= 0) return nowMs >= offset.expireTimestamp
  // As in Kafka, a commit to an empty classic group renews nothing. A Mirror's does, however long the group has been empty.
  const renewedMs = offset.isMirrored || group.type !== 'classic' ? offset.commitTimestamp : -Infinity
  const baseMs = base === 'commit' ? offset.commitTimestamp : Math.max(base, renewedMs)
  return nowMs - baseMs >= retentionMs
}

function isRemovable(group: Group): boolean {
  try {
    group.validateDelete()
    return true
  } catch (error) {
    if (error instanceof KafkaError) return false
    throw error
  }
}

function fetched(partitionIndex: number, offset: CommittedOffset | undefined) {
  return {
    partitionIndex,
    committedOffset: offset?.offset ?? NO_OFFSET,
    committedLeaderEpoch: offset?.leaderEpoch ?? -1,
    metadata: offset?.metadata ?? '',
    errorCode: ErrorCode.NONE,
  }
}

function removal(group: string, topic: string, partition: number): GroupRecord {
  return { type: 'OffsetCommit', key: { group, topic, partition }, value: null }
}
