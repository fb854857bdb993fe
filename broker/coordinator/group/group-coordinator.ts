/**
 * The group coordinator of a broker: routes each request to the shard of its group, and keeps the shards informed of topics.
 *
 * Place: between the request handlers and the coordinator runtime. A group belongs to the partition of `__consumer_offsets`
 * that the hash of its id names, the one that Kafka's clients and tools expect; who leads that partition coordinates it.
 * All methods reject with {@link KafkaError}.
 */
import type { Clock } from '../../../common/clock.ts'
import type { Logger } from '../../../common/logger.ts'
import { mapInTurns } from '../../../common/map-in-turns.ts'
import type { Random } from '../../../common/random.ts'
import type { Timers } from '../../../common/timers.ts'
import { boundedGroupConfig } from '../../../config/group-configs.ts'
import type { BrokerConfig } from '../../../config/resolve.ts'
import { SHARE_VERSION, STREAMS_VERSION } from '../../../crds/rules/features.ts'
import { parsePartitionKey } from '../../../crds/types/partition-slice.ts'
import { GROUP_METADATA_TOPIC, TRANSACTION_STATE_TOPIC } from '../../../crds/types/topic.ts'
import type { MetadataCache, MetadataDelta } from '../../metadata/metadata-cache.ts'
import { ErrorCode, KafkaError } from '../../protocol/error-codes.ts'
import type { OffsetCommitRequest, OffsetCommitResponseInput } from '../../protocol/messages/08-offset-commit.ts'
import type { JoinGroupRequest, JoinGroupResponseInput } from '../../protocol/messages/11-join-group.ts'
import type { HeartbeatRequest, HeartbeatResponseInput } from '../../protocol/messages/12-heartbeat.ts'
import type { LeaveGroupRequest, LeaveGroupResponseInput } from '../../protocol/messages/13-leave-group.ts'
import type { SyncGroupRequest, SyncGroupResponseInput } from '../../protocol/messages/14-sync-group.ts'
import type {
  TxnOffsetCommitRequest,
  TxnOffsetCommitResponseInput,
} from '../../protocol/messages/28-txn-offset-commit.ts'
import type { DeleteGroupsResponseInput } from '../../protocol/messages/42-delete-groups.ts'
import type { OffsetDeleteRequest, OffsetDeleteResponseInput } from '../../protocol/messages/47-offset-delete.ts'
import type {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponseInput,
} from '../../protocol/messages/68-consumer-group-heartbeat.ts'
import type {
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponseInput,
} from '../../protocol/messages/76-share-group-heartbeat.ts'
import type {
  ReadShareGroupStateRequest,
  ReadShareGroupStateResponseInput,
} from '../../protocol/messages/84-read-share-group-state.ts'
import type {
  WriteShareGroupStateRequest,
  WriteShareGroupStateResponseInput,
} from '../../protocol/messages/85-write-share-group-state.ts'
import type { StreamsGroupHeartbeatRequest } from '../../protocol/messages/88-streams-group-heartbeat.ts'
import type { DescribeShareGroupOffsetsRequest } from '../../protocol/messages/90-describe-share-group-offsets.ts'
import type {
  AlterShareGroupOffsetsRequest,
  AlterShareGroupOffsetsResponseInput,
} from '../../protocol/messages/91-alter-share-group-offsets.ts'
import type {
  DeleteShareGroupOffsetsRequest,
  DeleteShareGroupOffsetsResponseInput,
} from '../../protocol/messages/92-delete-share-group-offsets.ts'
import type { ReplicaManager } from '../../replication/replica-manager.ts'
import { CoordinatorRuntime, type CoordinatorStats, type ShardCounts } from '../runtime/coordinator-runtime.ts'
import type { CoordinatorResult, InitialRecords, TransactionMarker } from '../runtime/coordinator-shard.ts'
import { groupCoordinatorConfigOf, type GroupCoordinatorConfig } from './group-coordinator-config.ts'
import type { GroupClient } from './group.ts'
import type { GroupView, GroupViews } from './group-view.ts'
import type { DescribedConsumerGroup } from './consumer/consumer-group-manager.ts'
import { JOIN_EPOCH } from './membership/member.ts'
import type { GroupShardContext, TopicDirectory } from './group-shard-context.ts'
import { newGroupStats } from './group-stats.ts'
import { GroupShard, type DescribedClassicGroup, type ListedGroup } from './group-shard.ts'
import type { OffsetFetchGroup, OffsetFetchGroupResponse } from './offsets/offset-manager.ts'
import { groupRecordSerde } from './records/group-record-serde.ts'
import type { GroupRecord } from './records/group-record.ts'
import { validateHeartbeat, type DescribedShareGroup } from './share/share-group-manager.ts'
import { isShareRecord } from './share/share-group.ts'
import * as shareOffsets from './share/share-offsets.ts'
import type { DescribedStreamsGroup } from './streams/describe-group.ts'
import type { StreamsHeartbeatReply } from './streams/heartbeat.ts'
import type * as StreamsRequests from './streams/requests.ts'
import { topicDirectory } from './topic-directory.ts'

export interface GroupCoordinatorDependencies {
  readonly metadata: MetadataCache
  /** Whether the topic id was deleted and its name reused (docs/design/recovery.md, V15). */
  readonly isSuperseded: (topicName: string, topicId: string) => boolean
  readonly replicas: ReplicaManager
  /** Has a group type's feature finalized, if it can be. Until then, a broker that skips its records could take over. */
  readonly enableFeature: (feature: string) => true | Promise<boolean>
  readonly remindLeaders: GroupShardContext['remindLeaders']
  /** The broker's configs as of now. */
  readonly config: () => BrokerConfig
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
}

/** A tombstone for an offset that cannot exist. A deposed coordinator cannot commit it, so it returns no stale offset (T13). */
const READ_BARRIER: GroupRecord = { type: 'OffsetCommit', key: { group: '', topic: '', partition: 0 }, value: null }

interface FailedGroup {
  readonly groupId: string
  readonly errorCode: ErrorCode
  readonly errorMessage: string
}

export class GroupCoordinator implements GroupViews {
  readonly stats = newGroupStats()
  readonly #dependencies: GroupCoordinatorDependencies
  readonly #runtime: CoordinatorRuntime<GroupShard, GroupRecord>
  readonly #topics: TopicDirectory
  /** Of the topic in which groups are kept. */
  #partitionCount: number | undefined
  #config: { readonly of: BrokerConfig; readonly value: GroupCoordinatorConfig } | undefined
  #streams: Promise<typeof StreamsRequests> | undefined
  #unsubscribe: (() => void) | undefined

  constructor(dependencies: GroupCoordinatorDependencies) {
    this.#dependencies = dependencies
    const { replicas, metadata, clock, timers, random, logger } = dependencies
    const topics = topicDirectory(metadata, dependencies.isSuperseded)
    this.#topics = topics
    this.#runtime = new CoordinatorRuntime({
      topicName: GROUP_METADATA_TOPIC,
      replicas,
      clock,
      timers,
      logger,
      serde: groupRecordSerde,
      mayBeReplaced: (partition) => partition.mayBeReplaced,
      createShard: (timer) =>
        new GroupShard({
          clock,
          random,
          logger,
          timer,
          topics,
          config: () => this.#currentConfig(),
          groupConfig: (groupId) => metadata.groupConfig(groupId),
          boundedConfig: (groupId, name) =>
            boundedGroupConfig(name, metadata.groupConfig(groupId), dependencies.config()),
          shareTotals: () => this.#shareTotals(),
          remindLeaders: dependencies.remindLeaders,
          streamsGroups: () => [...this.#runtime.shards()].flatMap(([, shard]) => shard.streams.groups()),
          groups: new Map(),
          stats: this.stats,
        }),
    })
  }

  /** Coordinates from now on what this broker leads. */
  start(initialRecords?: InitialRecords<GroupShard, GroupRecord>): void {
    this.#runtime.start(
      initialRecords &&
        (async (...load) => {
          const records = await initialRecords(...load)
          // The restored metadata may be older than the first share group.
          if (records.some(isShareRecord)) await this.#dependencies.enableFeature(SHARE_VERSION)
          return records
        }),
    )
    this.#unsubscribe = this.#dependencies.metadata.subscribe((delta) => this.#onMetadata(delta))
  }

  /** Gives up all shards: who waits is told NOT_COORDINATOR. */
  close(): void {
    this.#unsubscribe?.()
    this.#runtime.close()
  }

  /** The broker that coordinates a group; undefined while nobody does. */
  coordinatorOf(groupId: string): number | undefined {
    const partition = this.partitionFor(groupId)
    if (partition === undefined) return undefined
    const leader = this.#dependencies.metadata.partition(GROUP_METADATA_TOPIC, partition)?.leader
    return leader === undefined || leader < 0 ? undefined : leader
  }

  /** May take as long as the rebalance timeouts of the group's members. */
  joinGroup(request: JoinGroupRequest, client: GroupClient): Promise<JoinGroupResponseInput> {
    return this.#writeAndAwait(request.groupId, (shard, respond) => shard.join(request, client, respond))
  }

  async syncGroup(request: SyncGroupRequest, client: GroupClient): Promise<SyncGroupResponseInput> {
    try {
      return await this.#writeAndAwait(request.groupId, (shard, respond) => shard.sync(request, client, respond))
    } catch (error) {
      // The rebalance went with the old state. Java's consumers don't expect to hear here that it is loaded, and give up.
      if (isError(error, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)) return { errorCode: ErrorCode.REBALANCE_IN_PROGRESS }
      throw error
    }
  }

  async heartbeat(request: HeartbeatRequest, client: GroupClient): Promise<HeartbeatResponseInput> {
    checkGroupId(request.groupId)
    try {
      return await this.#beat(request.groupId, (shard) => shard.heartbeat(request, client))
    } catch (error) {
      // Members stay what they are while their group is loaded.
      if (isError(error, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)) return { errorCode: ErrorCode.NONE }
      throw error
    }
  }

  async leaveGroup(request: LeaveGroupRequest, client: GroupClient): Promise<LeaveGroupResponseInput> {
    checkGroupId(request.groupId)
    return this.#write(request.groupId, (shard) => shard.leave(request, client))
  }

  async consumerGroupHeartbeat(
    request: ConsumerGroupHeartbeatRequest,
    client: GroupClient,
  ): Promise<ConsumerGroupHeartbeatResponseInput> {
    return this.#beat(request.groupId, (shard) => shard.consumerGroupHeartbeat(request, client))
  }

  async shareGroupHeartbeat(
    request: ShareGroupHeartbeatRequest,
    client: GroupClient,
  ): Promise<ShareGroupHeartbeatResponseInput> {
    validateHeartbeat(request)
    const beat = () => this.#beat(request.groupId, (shard) => shard.share.heartbeat(request, client))
    return request.memberEpoch === JOIN_EPOCH ? this.withShares(beat) : beat()
  }

  loadStreams(): Promise<typeof StreamsRequests> {
    return (this.#streams ??= import('./streams/requests.ts'))
  }

  async streamsGroupHeartbeat(
    request: StreamsGroupHeartbeatRequest,
    client: GroupClient,
  ): Promise<StreamsHeartbeatReply> {
    const requests = await this.loadStreams()
    requests.validateHeartbeat(request)
    const beat = () => this.#beat(request.groupId, ({ streams }) => requests.heartbeat(streams, request, client))
    if (request.memberEpoch !== JOIN_EPOCH) return beat()
    // The feature rules out a rollback, so a join that will be refused must not request it.
    if (this.#dependencies.metadata.cluster?.spec.features?.[STREAMS_VERSION] === undefined)
      await this.#read(request.groupId, ({ streams }) => streams.groupToJoin(request.groupId))
    return this.#withFeature(STREAMS_VERSION, 'Streams', beat)
  }

  /** In order. A repeated id is answered once, since a topology can be large. */
  async describeStreamsGroups(groupIds: readonly string[]): Promise<DescribedStreamsGroup[]> {
    const { describeGroup } = await this.loadStreams()
    return this.#describe([...new Set(groupIds)], ({ streams }, groupId) => {
      checkGroupId(groupId)
      return describeGroup(streams.requireGroup(groupId))
    })
  }

  /** Errors are in the response. */
  readShareState({ groupId, topics }: ReadShareGroupStateRequest): Promise<ReadShareGroupStateResponseInput> {
    return eachPartition(topics, async (topicId, read) => {
      const { stateEpoch, startOffset, stateBatches, deadLetterWriter } = await this.#write(groupId, ({ share }) =>
        share.states.read(groupId, topicId, read),
      )
      return { stateEpoch, startOffset, stateBatches, deadLetterWriter }
    })
  }

  /** Errors are in the response. */
  writeShareState({ groupId, topics }: WriteShareGroupStateRequest): Promise<WriteShareGroupStateResponseInput> {
    return eachPartition(topics, (topicId, write) =>
      this.#write(groupId, ({ share }) => share.states.write(groupId, topicId, write)),
    )
  }

  /** One description per group, in order. */
  async describeShareGroups(groupIds: readonly string[]): Promise<DescribedShareGroup[]> {
    return this.#describe(groupIds, (shard, groupId) => {
      checkGroupId(groupId)
      return shard.share.describe(groupId)
    })
  }

  /** One description per group, in order. */
  async describeShareOffsets(
    groups: DescribeShareGroupOffsetsRequest['groups'],
  ): Promise<(shareOffsets.GroupOffsets | FailedGroup)[]> {
    const described = await mapInTurns(groups, (group) =>
      this.#describe([group.groupId], ({ share }, groupId) => ({
        groupId,
        topics: shareOffsets.describeOffsets(share.states, this.#topics, group),
      })),
    )
    return described.flat()
  }

  async alterShareOffsets(request: AlterShareGroupOffsetsRequest): Promise<AlterShareGroupOffsetsResponseInput> {
    const write = this.#shareStatesOf(request.groupId)
    return this.withShares(() => shareOffsets.alterOffsets(write, this.#topics, request))
  }

  async deleteShareOffsets(request: DeleteShareGroupOffsetsRequest): Promise<DeleteShareGroupOffsetsResponseInput> {
    return shareOffsets.deleteOffsets(this.#shareStatesOf(request.groupId), this.#topics, request)
  }

  /** The empty group id is allowed, as it has always been. */
  async commitOffsets(request: OffsetCommitRequest, client: GroupClient): Promise<OffsetCommitResponseInput> {
    return this.#write(request.groupId, (shard) => shard.commitOffsets(request, client))
  }

  /** Checks the member and appends before it returns. The caller has verified the transaction in this turn (T5, T6). */
  async commitTransactionalOffsets(
    request: TxnOffsetCommitRequest,
    apiVersion: number,
  ): Promise<TxnOffsetCommitResponseInput> {
    checkGroupId(request.groupId)
    return this.#write(request.groupId, (shard) => shard.offsets.commitTransactional(request, apiVersion))
  }

  /** Appends a marker to a partition of `__consumer_offsets` before it returns; resolves once it is committed. */
  async completeTransaction(partitionIndex: number, marker: TransactionMarker): Promise<void> {
    const timeoutMs = this.#currentConfig().offsetsCommitTimeoutMs
    await this.#runtime.write(partitionIndex, timeoutMs, () => ({ records: [], reply: undefined, marker }))
  }

  /** What it answers is committed: it waits for commits under way, so that no offset it tells can be lost. */
  async fetchOffsets(request: OffsetFetchGroup, requireStable = false): Promise<OffsetFetchGroupResponse> {
    // Ordinary consumers set `requireStable` too, so a cluster without transactions is spared the write.
    const needsBarrier = requireStable && this.#dependencies.metadata.topic(TRANSACTION_STATE_TOPIC) !== undefined
    try {
      const response = await this.#read(request.groupId, (shard) => shard.fetchOffsets(request, requireStable))
      if (needsBarrier) await this.#write(request.groupId, () => ({ records: [READ_BARRIER], reply: undefined }))
      return response
    } catch (error) {
      // Java's consumers before 3.9 don't expect COORDINATOR_NOT_AVAILABLE here, and give up (KAFKA-17267).
      if (isError(error, ErrorCode.COORDINATOR_NOT_AVAILABLE)) throw new KafkaError(ErrorCode.NOT_COORDINATOR)
      throw error
    }
  }

  async deleteOffsets(request: OffsetDeleteRequest): Promise<OffsetDeleteResponseInput> {
    checkGroupId(request.groupId)
    return this.#write(request.groupId, (shard) => shard.deleteOffsets(request))
  }

  /** One result per group, in order. */
  async deleteGroups(groupIds: readonly string[]): Promise<NonNullable<DeleteGroupsResponseInput['results']>> {
    return mapInTurns(groupIds, async (groupId) => {
      const error = await outcomeOf(async () => {
        while (!(await this.#write(groupId, (shard) => shard.deleteGroup(groupId)))) continue
      })
      return { groupId, errorCode: error?.code ?? ErrorCode.NONE }
    })
  }

  /** One description per group, in order. The empty group id is allowed. */
  async describeClassicGroups(groupIds: readonly string[], apiVersion: number): Promise<DescribedClassicGroup[]> {
    return this.#describe(groupIds, (shard, groupId) => shard.describeClassic(groupId, apiVersion))
  }

  /** One description per group, in order. */
  async describeConsumerGroups(groupIds: readonly string[]): Promise<DescribedConsumerGroup[]> {
    return this.#describe(groupIds, (shard, groupId) => {
      checkGroupId(groupId)
      return shard.describeConsumer(groupId)
    })
  }

  /** Groups whose state and type are among the given ones, whatever their case; an empty list lets all pass. */
  async listGroups(states: readonly string[], types: readonly string[]): Promise<ListedGroup[]> {
    const lowerCase = (names: readonly string[]): Set<string> => new Set(names.map((name) => name.toLowerCase()))
    const [stateNames, typeNames] = [lowerCase(states), lowerCase(types)]
    const lists = await this.#runtime.readAll(this.#currentConfig().offsetsCommitTimeoutMs, (shard) =>
      shard.list(stateNames, typeNames),
    )
    return lists.flat()
  }

  /** Reads the shard of a partition of `__consumer_offsets`; resolves once what was read is committed. */
  readShard<T>(partition: number, operation: (shard: GroupShard) => T): Promise<T> {
    return this.#runtime.read(partition, this.#currentConfig().offsetsCommitTimeoutMs, operation)
  }

  /** Runs an operation on that shard before it returns; resolves once its records are committed. */
  writeShard<T>(partition: number, operation: (shard: GroupShard) => CoordinatorResult<GroupRecord, T>): Promise<T> {
    return this.#runtime.write(partition, this.#currentConfig().offsetsCommitTimeoutMs, operation)
  }

  /** Loads and batches of the shards since the start. */
  get runtimeStats(): Readonly<CoordinatorStats> {
    return this.#runtime.stats
  }

  get shardCounts(): ShardCounts {
    return this.#runtime.shardCounts
  }

  /** Committed offsets in all. */
  get offsetCount(): number {
    let count = 0
    for (const [, shard] of this.#runtime.shards()) count += shard.offsets.offsets.count
    return count
  }

  get groupCount(): number {
    let count = 0
    for (const [, shard] of this.#runtime.shards()) count += shard.groupCount
    return count
  }

  *groups(): Generator<GroupView, void> {
    for (const [, shard] of this.#runtime.shards()) yield* shard.views()
  }

  group(groupId: string): GroupView | undefined {
    const partition = this.partitionFor(groupId)
    return partition === undefined ? undefined : this.#runtime.shard(partition)?.view(groupId)
  }

  /** For operations that may create a share group. Once they are enabled, it runs `operation` before it returns. */
  withShares<T>(operation: () => Promise<T>): Promise<T> {
    return this.#withFeature(SHARE_VERSION, 'Share', operation)
  }

  async #withFeature<T>(feature: string, typeName: string, operation: () => Promise<T>): Promise<T> {
    const isEnabled = this.#dependencies.enableFeature(feature)
    if (isEnabled === true || (await isEnabled)) return operation()
    const message = `${typeName} groups are off until all brokers are upgraded and ${feature} is finalized.`
    throw new KafkaError(ErrorCode.COORDINATOR_NOT_AVAILABLE, message)
  }

  #shareStatesOf(groupId: string): shareOffsets.WriteStates {
    checkGroupId(groupId)
    return (operation) => this.#write(groupId, ({ share }) => operation(share.states))
  }

  #shareTotals(): { groupCount: number; stateCount: number } {
    const totals = { groupCount: 0, stateCount: 0 }
    for (const [, { share }] of this.#runtime.shards()) {
      totals.groupCount += share.groups.size
      totals.stateCount += share.stateCount
    }
    return totals
  }

  async #describe<T extends object>(
    groupIds: readonly string[],
    describe: (shard: GroupShard, groupId: string) => T,
  ): Promise<(T | FailedGroup)[]> {
    return mapInTurns(groupIds, async (groupId) => {
      try {
        return await this.#read(groupId, (shard) => describe(shard, groupId))
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error
        return { groupId, errorCode: error.code, errorMessage: error.message }
      }
    })
  }

  async #write<T>(groupId: string, operation: (shard: GroupShard) => CoordinatorResult<GroupRecord, T>): Promise<T> {
    return this.#runtime.write(this.#requirePartition(groupId), this.#currentConfig().offsetsCommitTimeoutMs, operation)
  }

  /** As {@link #write}, for a heartbeat: most need no commit, which would show that no other broker has the group by now. */
  async #beat<T>(groupId: string, operation: (shard: GroupShard) => CoordinatorResult<GroupRecord, T>): Promise<T> {
    const reply = await this.#write(groupId, operation)
    if (this.#runtime.mayBeReplaced(this.#requirePartition(groupId))) throw new KafkaError(ErrorCode.NOT_COORDINATOR)
    return reply
  }

  /** For an operation that responds by itself, maybe much later. */
  #writeAndAwait<Response>(
    groupId: string,
    operation: (shard: GroupShard, respond: (response: Response) => void) => CoordinatorResult<GroupRecord, undefined>,
  ): Promise<Response> {
    checkGroupId(groupId)
    const { promise, resolve, reject } = Promise.withResolvers<Response>()
    this.#write(groupId, (shard) => operation(shard, resolve)).catch(reject)
    return promise
  }

  async #read<T>(groupId: string, operation: (shard: GroupShard) => T): Promise<T> {
    return this.#runtime.read(this.#requirePartition(groupId), this.#currentConfig().offsetsCommitTimeoutMs, operation)
  }

  /**
   * Undefined while not all partitions are known: they come in several slices, one after the other, and a group must never be
   * looked for, or written, by a smaller number of them.
   */
  partitionFor(groupId: string): number | undefined {
    const { metadata } = this.#dependencies
    const count = metadata.topicResource(GROUP_METADATA_TOPIC)?.spec.partitions ?? this.#partitionCount
    if (count === undefined) return undefined
    this.#partitionCount = count
    const known = metadata.topic(GROUP_METADATA_TOPIC)?.partitions.size ?? 0
    return known < count ? undefined : groupPartition(groupId, count)
  }

  #requirePartition(groupId: string): number {
    const partition = this.partitionFor(groupId)
    if (partition === undefined) throw new KafkaError(ErrorCode.COORDINATOR_NOT_AVAILABLE)
    return partition
  }

  #currentConfig(): GroupCoordinatorConfig {
    const config = this.#dependencies.config()
    if (this.#config?.of !== config) this.#config = { of: config, value: groupCoordinatorConfigOf(config) }
    return this.#config.value
  }

  #onMetadata(delta: MetadataDelta): void {
    const topicNames = new Set(delta.topics)
    for (const key of delta.partitions) {
      const parsed = parsePartitionKey(key)
      if (parsed !== undefined) topicNames.add(parsed.topicName)
    }
    topicNames.delete(GROUP_METADATA_TOPIC)
    if (topicNames.size === 0) return
    for (const [partition, shard] of this.#runtime.shards()) {
      if (shard.groupCount > 0) void this.#tellOfTopics(partition, topicNames)
    }
  }

  async #tellOfTopics(partition: number, topicNames: ReadonlySet<string>): Promise<void> {
    const timeoutMs = this.#currentConfig().offsetsCommitTimeoutMs
    const error = await outcomeOf(async () => {
      while (!(await this.#runtime.write(partition, timeoutMs, (shard) => shard.onTopicsChanged(topicNames)))) continue
    })
    // A shard that moves or loads again looks at all topics itself.
    if (error !== undefined && error.code !== ErrorCode.NOT_COORDINATOR) {
      this.#dependencies.logger.warn({ partition, err: error }, 'could not update groups after a topic change')
    }
  }
}

/** The partition of `__consumer_offsets` of a group, as Kafka computes it: the absolute value of Java's string hash. */
export function groupPartition(groupId: string, partitionCount: number): number {
  let hash = 0
  for (let i = 0; i < groupId.length; i++) hash = (Math.imul(31, hash) + groupId.charCodeAt(i)) | 0
  return hash === -0x8000_0000 ? 0 : Math.abs(hash) % partitionCount
}

/** One operation per partition, since a partition's state may fill a batch of records. Small ones still share a batch. */
async function eachPartition<P extends { readonly partition: number }, T extends object | undefined>(
  topics: readonly { readonly topicId: string; readonly partitions: readonly P[] }[],
  run: (topicId: string, partition: P) => Promise<T>,
) {
  const results = await mapInTurns(topics, async ({ topicId, partitions }) => ({
    topicId,
    partitions: await mapInTurns(partitions, async (each) => {
      try {
        return { partition: each.partition, errorCode: ErrorCode.NONE, ...(await run(topicId, each)) }
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error
        return { partition: each.partition, errorCode: error.code, errorMessage: error.message }
      }
    }),
  }))
  return { results }
}

function checkGroupId(groupId: string): void {
  if (groupId === '') throw new KafkaError(ErrorCode.INVALID_GROUP_ID)
}

function isError(error: unknown, code: ErrorCode): boolean {
  return error instanceof KafkaError && error.code === code
}

/** Runs `action`; the KafkaError that it ended with, if it did. */
async function outcomeOf(action: () => Promise<void>): Promise<KafkaError | undefined> {
  try {
    await action()
    return undefined
  } catch (error) {
    if (error instanceof KafkaError) return error
    throw error
  }
}
