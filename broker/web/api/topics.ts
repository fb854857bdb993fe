/** GET /api/v1/topics and /api/v1/topics/{name}: topics, their partitions, and the configs that differ from the defaults. */
import { isUnderReplicated } from '../../../crds/rules/in-sync-replicas.ts'
import { isReadOnly } from '../../../crds/types/mirror.ts'
import { NO_LEADER, type PartitionEntry } from '../../../crds/types/partition-slice.ts'
import { isInternalTopic } from '../../../crds/types/topic.ts'
import type { TopicImage } from '../../metadata/metadata-cache.ts'
import type { Partition } from '../../replication/partition.ts'
import type { ApiSources } from '../web-sources.ts'
import { notFound } from './api-error.ts'
import { authorize, visibleTopicNames } from './authorize.ts'
import { leaderReplica } from './leader-replica.ts'
import { integerParam, MAX_PAGE_SIZE, namePage } from './query.ts'

export interface TopicsView {
  readonly total: number
  readonly next: string | null
  readonly topics: readonly TopicSummary[]
  readonly monotonicMs: number
}

/** One broker's share, or the sum of all shares. */
export interface TopicSummary {
  readonly name: string
  readonly topicId: string
  readonly isInternal: boolean
  readonly partitionCount: number
  /** The lowest of its partitions, without the replicas that a move adds. */
  readonly replicationFactor: number
  /** Null without DescribeConfigs on the topic. */
  readonly cleanupPolicy: string | null
  /** Partitions that `records` and `sizeBytes` cover. */
  readonly ledHereCount: number
  readonly offlineCount: number
  readonly underReplicatedCount: number
  /** Offsets between the start and the end of the partitions: includes markers, aborted and compacted records. */
  readonly records: number
  /** On the leaders' disks. */
  readonly sizeBytes: number
  /** It has, or has had, tiered storage. */
  readonly isTiered: boolean
  /** Present while the topic is a read-only copy: the name of its Mirror, which may have been deleted. */
  readonly mirror?: string
  /** In tiered storage. Recent records count here and in `sizeBytes`. */
  readonly remoteSizeBytes: number
  /** Since the broker's start. */
  readonly recordsIn: number
  readonly bytesIn: number
  readonly bytesOut: number
}

export const TOPIC_SUMS = [
  'sizeBytes',
  'recordsIn',
  'bytesIn',
  'bytesOut',
  'records',
  'ledHereCount',
  'remoteSizeBytes',
] as const

export type TopicShare = Pick<TopicSummary, 'topicId'> & Partial<Pick<TopicSummary, (typeof TOPIC_SUMS)[number]>>

export interface TopicView extends TopicSummary {
  /** Sorted; up to 1,000 from the one that was asked for. */
  readonly partitions: readonly PartitionView[]
  /** To be given as `fromPartition` for more; null: there are none. */
  readonly nextPartition: number | null
  readonly configs: readonly ConfigView[]
  readonly monotonicMs: number
}

export interface PartitionView {
  readonly partition: number
  /** -1: nobody. */
  readonly leader: number
  readonly leaderEpoch: number
  /** The first of the replicas. */
  readonly preferredLeader: number
  /** In the order of assignment. */
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
  /** Eligible leader replicas (KIP-966): out of sync, and yet with all that was committed. */
  readonly elr: readonly number[]
  readonly minIsr: number
  /** The replicas but for the leader, in the order of assignment. */
  readonly followers: readonly FollowerView[]
  /** The rest is null where no leader reported it. */
  readonly logStartOffset: number | null
  readonly highWatermark: number | null
  readonly logEndOffset: number | null
  readonly sizeBytes: number | null
  readonly segmentCount: number | null
  /** Records below it are only in tiered storage. */
  readonly localLogStartOffset: number | null
  /** Also null without tiered storage. */
  readonly remote: RemoteView | null
}

export interface RemoteView {
  /** The offset after the last uploaded record; -1: there is none, or the leader has not read the bucket yet. */
  readonly endOffset: number
  readonly sizeBytes: number
  readonly objectCount: number
  /** Waiting for their upload. */
  readonly pendingBytes: number
}

export interface FollowerView {
  readonly brokerId: number
  readonly isInSync: boolean
  /** Offsets between what it has flushed and its leader's log end; null where its leader can't be asked or does not know. */
  readonly lag: number | null
}

export interface ConfigView {
  readonly name: string
  readonly value: string | null
  /** As in DescribeConfigs: `DYNAMIC_TOPIC_CONFIG`, `STATIC_BROKER_CONFIG`, ... */
  readonly source: string
}

export function listTopics(sources: ApiSources, query: URLSearchParams): TopicsView {
  const { metadata } = sources.broker
  const { total, names, next } = namePage(visibleTopicNames(sources), query)
  const topics: TopicSummary[] = []
  for (const name of names) {
    const topic = metadata.listedTopic(name)
    if (topic !== undefined) topics.push(summaryOf(sources, topic))
  }
  return { total, next, topics, monotonicMs: sources.clock.monotonicMs() }
}

/** What a page of topics needs of another broker: the sums that are not zero, for the topics that have any. */
export function listTopicShares(
  sources: ApiSources,
  query: URLSearchParams,
): { readonly topics: readonly TopicShare[] } {
  const { topics } = listTopics(sources, query)
  return {
    topics: topics.flatMap((topic) => {
      const sums = TOPIC_SUMS.filter((name) => topic[name] !== 0).map((name) => [name, topic[name]] as const)
      return sums.length === 0 ? [] : { topicId: topic.topicId, ...Object.fromEntries(sums) }
    }),
  }
}

export function describeTopic(sources: ApiSources, name: string, query: URLSearchParams): TopicView {
  authorize(sources.access, 'Describe', 'Topic', name)
  const showsConfigs = sources.access?.sees('DescribeConfigs', 'Topic', name) ?? true
  const topic = findTopic(sources, name)
  const first = integerParam(query, 'fromPartition', [0, Number.MAX_SAFE_INTEGER], 0)
  const indexes = [...topic.partitions.keys()].filter((partition) => partition >= first).sort((a, b) => a - b)
  return {
    ...summaryOf(sources, topic),
    partitions: indexes
      .slice(0, MAX_PAGE_SIZE)
      .flatMap((partition) => partitionView(sources, name, partition, topic.partitions.get(partition))),
    nextPartition: indexes[MAX_PAGE_SIZE] ?? null,
    configs: sources.broker.configs.current
      .describeTopic(sources.broker.metadata.topicConfig(name))
      .filter(({ isDefault }) => showsConfigs && !isDefault)
      .map(({ name: config, value, source }) => ({ name: config, value, source })),
    monotonicMs: sources.clock.monotonicMs(),
  }
}

/** Throws ApiError for a topic that does not exist. */
export function findTopic({ broker }: ApiSources, name: string): TopicImage {
  const topic = broker.metadata.listedTopic(name)
  if (topic === undefined) throw notFound(`There is no topic '${name.slice(0, 300)}'.`)
  return topic
}

function summaryOf(sources: ApiSources, { name, topicId, partitions }: TopicImage): TopicSummary {
  const sums = { ledHereCount: 0, offlineCount: 0, underReplicatedCount: 0 }
  const led = { records: 0, sizeBytes: 0, remoteSizeBytes: 0, recordsIn: 0, bytesIn: 0, bytesOut: 0 }
  let isTiered = false
  let replicationFactor = Infinity
  let mirror: string | undefined
  for (const [index, entry] of partitions) {
    replicationFactor = Math.min(replicationFactor, entry.replicas.length - (entry.addingReplicas?.length ?? 0))
    if (entry.tiered === true) isTiered = true
    if (isReadOnly(entry)) mirror = entry.mirror?.name
    if (entry.leader === NO_LEADER) sums.offlineCount++
    if (isUnderReplicated(entry)) sums.underReplicatedCount++
    const replica = sources.broker.replicas.partition(name, index)
    if (replica === undefined) continue
    const { log, stats } = replica
    // Former leaders count too, so that rates do not jump when leadership moves.
    led.recordsIn += stats.recordsIn
    led.bytesIn += stats.bytesIn
    led.bytesOut += stats.bytesOut
    if (!replica.isLeader) continue
    sums.ledHereCount++
    led.records += Math.max(0, log.highWatermark - log.logStartOffset)
    led.sizeBytes += log.sizeBytes
    led.remoteSizeBytes += log.remote?.sizeBytes ?? 0
  }
  return {
    name,
    topicId,
    isInternal: isInternalTopic(name),
    isTiered,
    ...(mirror !== undefined && { mirror }),
    partitionCount: partitions.size,
    replicationFactor,
    cleanupPolicy: cleanupPolicyOf(sources, name),
    ...sums,
    ...led,
  }
}

function cleanupPolicyOf({ broker, access }: ApiSources, name: string): string | null {
  if (access?.sees('DescribeConfigs', 'Topic', name) === false) return null
  return broker.metadata.topicConfig(name)['cleanup.policy'] ?? broker.configs.current.get('log.cleanup.policy').join()
}

function partitionView(
  sources: ApiSources,
  topicName: string,
  partition: number,
  entry: PartitionEntry | undefined,
): PartitionView[] {
  if (entry === undefined) return []
  const { leader, leaderEpoch, replicas, isr, elr, minIsr } = entry
  const replica = leaderReplica(sources, topicName, partition)
  const log = replica?.log
  return [
    {
      partition,
      leader,
      leaderEpoch,
      preferredLeader: replicas[0] ?? NO_LEADER,
      replicas,
      isr,
      elr,
      minIsr,
      followers: replicas
        .filter((brokerId) => brokerId !== leader)
        .map((brokerId) => ({ brokerId, isInSync: isr.includes(brokerId), lag: lagOf(replica, brokerId) })),
      logStartOffset: log?.logStartOffset ?? null,
      highWatermark: log?.highWatermark ?? null,
      logEndOffset: log?.logEndOffset ?? null,
      sizeBytes: log?.sizeBytes ?? null,
      segmentCount: log?.segmentCount ?? null,
      localLogStartOffset: log?.localLogStartOffset ?? null,
      remote: remoteView(replica),
    },
  ]
}

function remoteView(leader: Partition | undefined): RemoteView | null {
  const remote = leader?.log.remote
  if (remote === undefined) return null
  const { endOffset, sizeBytes, objectCount, pendingBytes } = remote
  return { endOffset, sizeBytes, objectCount, pendingBytes }
}

function lagOf(leader: Partition | undefined, brokerId: number): number | null {
  const flushedOffset = leader?.followerOffset(brokerId) ?? -1
  return leader === undefined || flushedOffset < 0 ? null : Math.max(0, leader.log.logEndOffset - flushedOffset)
}
