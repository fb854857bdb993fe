/**
 * Metrics per topic and partition: Kafka's own (by the names of the JMX exporter's usual rules) and kafka_exporter's.
 *
 * The replicas' numbers are taken in one turn of the event loop, so that offsets in different metrics fit together; the
 * rest is read while the text is made. Each series comes from one broker of a cluster, so that sums over brokers are right: that of a
 * partition from its leader, that of a partition without one from the first broker that is alive.
 */
import { NO_LEADER, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import type { MetadataCache } from '../metadata/metadata-cache.ts'
import { sumOfStats, type PartitionStats } from '../replication/partition.ts'
import type { ReplicaManager } from '../replication/replica-manager.ts'
import { familiesText, labelsOf, labelText, type LabelledRow, type MetricFamily } from './metric-family.ts'

/** A replica of this broker. */
interface ReplicaRow extends LabelledRow {
  readonly isLeader: boolean
  readonly isUnderMinIsr: boolean
  readonly isAtMinIsr: boolean
  readonly highWatermark: number
  /** Undefined for a partition without transactions. */
  readonly lastStableOffsetLag: number | undefined
  readonly logStartOffset: number
  readonly logEndOffset: number
  readonly sizeBytes: number
  readonly segmentCount: number
}

/** A partition that this broker tells of. */
interface ClusterRow extends LabelledRow {
  readonly entry: PartitionEntry
}

interface TopicRow extends LabelledRow {
  readonly stats: Readonly<PartitionStats>
}

/** What stands in for the series of a topic's partitions. */
interface TotalsRow extends LabelledRow {
  /** Undefined without a replica here. */
  sizeBytes: number | undefined
  /** Undefined where this broker tells of none of its partitions. */
  underReplicatedCount: number | undefined
}

interface TopicSizeRow extends LabelledRow {
  readonly partitionCount: number
}

export interface PartitionSources {
  readonly brokerId: number
  readonly metadata: MetadataCache
  readonly replicas: ReplicaManager
  /** `ottla.metrics.partition.enable`; default: true. */
  readonly isPerPartition?: boolean
}

/** The text of all metrics per topic and partition, with the offsets as of the call. */
export function partitionMetrics(sources: PartitionSources): Iterable<string> {
  return textOf(sources, sources.isPerPartition === false ? undefined : replicaRows(sources))
}

function* textOf(sources: PartitionSources, replicas: readonly ReplicaRow[] | undefined): Generator<string, void> {
  yield* familiesText(TOPIC_FAMILIES, topicRows(sources), labelsOf)
  if (replicas === undefined) yield* familiesText(TOTALS_FAMILIES, totalsRows(sources), labelsOf)
  else yield* familiesText(REPLICA_FAMILIES, replicas, labelsOf)
  yield* familiesText(TOPIC_SIZE_FAMILIES, topicSizeRows(sources), labelsOf)
  if (replicas !== undefined) yield* familiesText(CLUSTER_FAMILIES, clusterRows(sources), labelsOf)
}

function topicRows({ replicas }: PartitionSources): TopicRow[] {
  const rows = new Map<string, TopicRow>()
  for (const { topicName, stats } of replicas.partitions()) {
    const row = rows.get(topicName)
    const before = row?.stats ?? replicas.formerStats(topicName)
    rows.set(topicName, {
      labels: row?.labels ?? labelText({ topic: topicName }),
      stats: before === undefined ? { ...stats } : sumOfStats(before, stats),
    })
  }
  return [...rows.values()]
}

function replicaRows({ replicas }: PartitionSources): ReplicaRow[] {
  return Array.from(replicas.partitions(), ({ topicName, partition, log, isLeader, isUnderMinIsr, isAtMinIsr }) => {
    const { highWatermark, lastStableOffset, logStartOffset, logEndOffset, sizeBytes, segmentCount } = log
    return {
      labels: labelText({ topic: topicName, partition }),
      isLeader,
      isUnderMinIsr,
      isAtMinIsr,
      highWatermark,
      lastStableOffsetLag:
        log.hasMarkers || lastStableOffset < highWatermark ? highWatermark - lastStableOffset : undefined,
      logStartOffset,
      logEndOffset,
      sizeBytes,
      segmentCount,
    }
  })
}

function firstAliveId(metadata: MetadataCache): number | undefined {
  return metadata.brokers().find(({ isFenced }) => !isFenced)?.brokerId
}

function topicSizeRows({ brokerId, metadata }: PartitionSources): TopicSizeRow[] {
  if (firstAliveId(metadata) !== brokerId) return []
  return metadata
    .topics()
    .map(({ name, partitions }) => ({ labels: labelText({ topic: name }), partitionCount: partitions.size }))
}

/** The partitions that this broker tells of. */
function* toldEntries({
  brokerId,
  metadata,
}: PartitionSources): Generator<{ topic: string; partition: number; entry: PartitionEntry }> {
  const firstAlive = firstAliveId(metadata)
  for (const { name: topic, partitions } of metadata.topics()) {
    for (const [partition, entry] of partitions) {
      if ((entry.leader === NO_LEADER ? firstAlive : entry.leader) === brokerId) yield { topic, partition, entry }
    }
  }
}

function clusterRows(sources: PartitionSources): ClusterRow[] {
  return Array.from(toldEntries(sources), ({ topic, partition, entry }) => ({
    labels: labelText({ topic, partition }),
    entry,
  }))
}

function totalsRows(sources: PartitionSources): TotalsRow[] {
  const rows = new Map<string, TotalsRow>()
  const rowOf = (topic: string): TotalsRow => {
    const row = rows.get(topic) ?? {
      labels: labelText({ topic }),
      sizeBytes: undefined,
      underReplicatedCount: undefined,
    }
    rows.set(topic, row)
    return row
  }
  for (const { topicName, log } of sources.replicas.partitions()) {
    const row = rowOf(topicName)
    row.sizeBytes = (row.sizeBytes ?? 0) + log.sizeBytes
  }
  for (const { topic, entry } of toldEntries(sources)) {
    const row = rowOf(topic)
    row.underReplicatedCount = (row.underReplicatedCount ?? 0) + Number(entry.isr.length < entry.replicas.length)
  }
  return [...rows.values()]
}

const topicCounter = (name: string, help: string, field: keyof PartitionStats): MetricFamily<TopicRow> => ({
  name: `kafka_server_brokertopicmetrics_${name}_total`,
  type: 'counter',
  help,
  value: ({ stats }) => stats[field],
})

const TOPIC_FAMILIES: readonly MetricFamily<TopicRow>[] = [
  topicCounter('messagesin', 'Records received from producers', 'recordsIn'),
  topicCounter('bytesin', 'Bytes received from producers', 'bytesIn'),
  topicCounter('bytesout', 'Bytes sent to consumers', 'bytesOut'),
  topicCounter('totalproducerequests', 'Partitions of Produce requests', 'produceRequests'),
  topicCounter('totalfetchrequests', 'Partitions read for Fetch requests', 'fetchRequests'),
  topicCounter('failedproducerequests', 'Partitions of Produce requests that failed', 'failedProduceRequests'),
  topicCounter('failedfetchrequests', 'Partitions of Fetch requests that failed', 'failedFetchRequests'),
]

const REPLICA_FAMILIES: readonly MetricFamily<ReplicaRow>[] = [
  {
    name: 'kafka_cluster_partition_underminisr',
    type: 'gauge',
    help: '1 while the ISR is below min.insync.replicas',
    value: (row) => (row.isLeader ? Number(row.isUnderMinIsr) : undefined),
  },
  {
    name: 'kafka_cluster_partition_atminisr',
    type: 'gauge',
    help: '1 while the ISR is exactly min.insync.replicas',
    value: (row) => (row.isLeader ? Number(row.isAtMinIsr) : undefined),
  },
  {
    name: 'kafka_cluster_partition_laststableoffsetlag',
    type: 'gauge',
    help: 'Offsets that open transactions hide from read_committed consumers',
    value: (row) => (row.isLeader ? row.lastStableOffsetLag : undefined),
  },
  { name: 'kafka_log_log_size', type: 'gauge', help: 'Bytes of all segments', value: (row) => row.sizeBytes },
  {
    name: 'kafka_log_log_logendoffset',
    type: 'gauge',
    help: 'The offset after the last record',
    value: (row) => row.logEndOffset,
  },
  { name: 'kafka_log_log_logstartoffset', type: 'gauge', help: 'The first offset', value: (row) => row.logStartOffset },
  { name: 'kafka_log_log_numlogsegments', type: 'gauge', help: 'Segments', value: (row) => row.segmentCount },
  {
    name: 'kafka_topic_partition_current_offset',
    type: 'gauge',
    help: 'The offset after the last committed record: the high watermark',
    value: (row) => (row.isLeader ? row.highWatermark : undefined),
  },
  {
    name: 'kafka_topic_partition_oldest_offset',
    type: 'gauge',
    help: 'The first offset',
    value: (row) => (row.isLeader ? row.logStartOffset : undefined),
  },
]

const TOTALS_FAMILIES: readonly MetricFamily<TotalsRow>[] = [
  {
    name: 'ottla_topic_log_size_bytes',
    type: 'gauge',
    help: "Bytes of the topic's replicas on this broker; only without ottla.metrics.partition.enable",
    value: (row) => row.sizeBytes,
  },
  {
    name: 'ottla_topic_under_replicated_partitions',
    type: 'gauge',
    help: 'Partitions with replicas out of the ISR, each counted by one broker; only without ottla.metrics.partition.enable',
    value: (row) => row.underReplicatedCount,
  },
]

const TOPIC_SIZE_FAMILIES: readonly MetricFamily<TopicSizeRow>[] = [
  {
    name: 'kafka_topic_partitions',
    type: 'gauge',
    help: 'Partitions of the topic',
    value: ({ partitionCount }) => partitionCount,
  },
]

const CLUSTER_FAMILIES: readonly MetricFamily<ClusterRow>[] = [
  {
    name: 'kafka_topic_partition_leader',
    type: 'gauge',
    help: 'Broker id of the leader; -1: there is none',
    value: ({ entry }) => entry.leader,
  },
  {
    name: 'kafka_topic_partition_leader_is_preferred',
    type: 'gauge',
    help: '1 while the first replica leads',
    value: ({ entry }) => Number(entry.leader === entry.replicas[0]),
  },
  {
    name: 'kafka_topic_partition_replicas',
    type: 'gauge',
    help: 'Replicas of the partition',
    value: ({ entry }) => entry.replicas.length,
  },
  {
    name: 'kafka_topic_partition_in_sync_replica',
    type: 'gauge',
    help: 'Replicas in the ISR',
    value: ({ entry }) => entry.isr.length,
  },
  {
    name: 'kafka_topic_partition_under_replicated_partition',
    type: 'gauge',
    help: '1 while replicas are out of the ISR',
    value: ({ entry }) => Number(entry.isr.length < entry.replicas.length),
  },
]
