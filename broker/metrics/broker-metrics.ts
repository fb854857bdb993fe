/**
 * A broker's Prometheus metrics of the broker as a whole, under the names that Kafka dashboards and alerts use (the JMX
 * exporter rules of Strimzi). Values are collected when they are scraped, from counts that the data path keeps as plain
 * numbers, so that a record or request costs nothing here. Series per partition, topic and group are made elsewhere in
 * this folder.
 */
import { collectDefaultMetrics, Registry } from 'prom-client'
import { counter, gauge, labelledCounter, labelledGauge } from './collected.ts'
import { addBuildInfo } from '../../common/build-info.ts'
import { NO_LEADER } from '../../crds/types/partition-slice.ts'
import type { CleanerStats } from '../storage/log-cleaner/log-cleaner.ts'
import type { Partition } from '../replication/partition.ts'
import type { Broker } from '../broker.ts'
import { addCoordinatorMetrics } from './coordinator-metrics.ts'
import { idleShare } from './idle-share.ts'
import { errorInfo } from '../protocol/error-codes.ts'
import type { MemoryBudget } from '../network/memory-budget.ts'
import type { SocketServer } from '../network/socket-server.ts'
import { addTransactionCoordinatorMetrics } from './transaction-coordinator-metrics.ts'

export interface MetricsSources {
  readonly broker: Broker
  readonly server: SocketServer
  readonly memory: MemoryBudget
}

const QUANTILES = [0.5, 0.75, 0.95, 0.98, 0.99, 0.999]

export function createBrokerMetrics(sources: MetricsSources): Registry {
  const registry = new Registry()
  addBuildInfo(registry)
  addReplicaMetrics(registry, sources)
  addClusterMetrics(registry, sources)
  addLogMetrics(registry, sources)
  addOrphanedDataMetrics(registry, sources)
  addCleanerMetrics(registry, sources)
  addRequestMetrics(registry, sources)
  addServerMetrics(registry, sources)
  addCoordinatorMetrics(registry, sources.broker.groups)
  addTransactionCoordinatorMetrics(registry, sources.broker.transactions.coordinator)
  gauge(registry, 'ottla_broker_api_contact_age_seconds', 'Time since the last successful write of the Lease', () => {
    return sources.broker.storeContactAgeMs / 1000
  })
  gauge(
    registry,
    'ottla_broker_unreachable_peers',
    'Unfenced brokers that do not answer the probes of this one',
    () => {
      const { metadata, replication } = sources.broker
      const { unreachable } = replication.reachability()
      return metadata.brokers().filter(({ brokerId, isFenced }) => !isFenced && unreachable.includes(brokerId)).length
    },
  )
  return Registry.merge([metricsOfProcess(), registry])
}

let ofProcess: Registry | undefined

/** Made once: they observe the process until it ends, and would keep what shares their registry, such as a stopped broker. */
function metricsOfProcess(): Registry {
  if (ofProcess === undefined) {
    ofProcess = new Registry()
    collectDefaultMetrics({ register: ofProcess })
  }
  return ofProcess
}

function addReplicaMetrics(registry: Registry, { broker: { replicas, configs } }: MetricsSources): void {
  const counting = (name: string, help: string, counts: (partition: Partition) => boolean): void => {
    gauge(registry, `kafka_server_replicamanager_${name}`, help, () => {
      let count = 0
      for (const partition of replicas.partitions()) if (counts(partition)) count++
      return count
    })
  }
  counting('partitioncount', 'Replicas on this broker', () => true)
  counting('leadercount', 'Partitions that this broker leads', ({ isLeader }) => isLeader)
  counting(
    'underreplicatedpartitions',
    'Led partitions with replicas out of the ISR',
    ({ isUnderReplicated }) => isUnderReplicated,
  )
  counting(
    'underminisrpartitioncount',
    'Led partitions with an ISR below min.insync.replicas',
    ({ isUnderMinIsr }) => isUnderMinIsr,
  )
  counting(
    'atminisrpartitioncount',
    'Led partitions with an ISR of exactly min.insync.replicas',
    ({ isAtMinIsr }) => isAtMinIsr,
  )
  counting(
    'partitionswithlatetransactionscount',
    'Led partitions with a transaction that has outlived transaction.max.timeout.ms',
    ({ isLeader, log }) => isLeader && log.hasLateTransaction(configs.current.get('transaction.max.timeout.ms')),
  )
  const changes = 'kafka_server_replicamanager_isr'
  counter(
    registry,
    `${changes}shrinks_total`,
    'ISR shrinks of partitions that this broker leads',
    () => replicas.isrShrinks,
  )
  counter(
    registry,
    `${changes}expands_total`,
    'ISR expansions of partitions that this broker leads',
    () => replicas.isrExpands,
  )
  counter(
    registry,
    'kafka_controller_controllerstats_uncleanleaderelections_total',
    'Times that this broker was elected although it may lack committed records',
    () => replicas.uncleanElections,
  )
  gauge(
    registry,
    'ottla_last_unclean_election_timestamp_seconds',
    'When this process last won an unclean election; 0 if never',
    () => replicas.lastUncleanElectionMs / 1000,
  )
  gauge(registry, 'kafka_server_replicamanager_offlinereplicacount', 'Replicas that cannot be served', () => {
    return replicas.offlineReplicaCount
  })
}

function addClusterMetrics(registry: Registry, { broker: { metadata } }: MetricsSources): void {
  const prefix = 'kafka_controller_kafkacontroller_'
  gauge(registry, `${prefix}globaltopiccount`, 'Topics of the cluster', () => metadata.topicCount)
  gauge(registry, `${prefix}globalpartitioncount`, 'Partitions of the cluster', () => metadata.partitionCount)
  gauge(registry, `${prefix}offlinepartitionscount`, 'Partitions without a leader', () => {
    let count = 0
    for (const { partitions } of metadata.topics())
      for (const { leader } of partitions.values()) if (leader === NO_LEADER) count++
    return count
  })
  const brokerCount = (isFenced: boolean): number =>
    metadata.brokers().filter((one) => one.isFenced === isFenced).length
  gauge(registry, `${prefix}activebrokercount`, 'Brokers that are not fenced', () => brokerCount(false))
  gauge(registry, 'kafka_brokers', 'Brokers that are not fenced', () => brokerCount(false))
  gauge(registry, `${prefix}fencedbrokercount`, 'Brokers that are fenced', () => brokerCount(true))
}

function addOrphanedDataMetrics(registry: Registry, { broker: { reclaimer, metadata } }: MetricsSources): void {
  gauge(
    registry,
    'ottla_stray_partitions',
    'Partition directories that no metadata refers to',
    () => reclaimer.totals.strayPartitions,
  )
  gauge(registry, 'ottla_stray_bytes', 'Size of the stray directories', () => reclaimer.totals.strayBytes)
  gauge(
    registry,
    'ottla_retained_partitions',
    'Replicas whose records were kept when their Topic was deleted',
    () => reclaimer.totals.retainedPartitions,
  )
  gauge(registry, 'ottla_retained_bytes', 'Size of the retained replicas', () => reclaimer.totals.retainedBytes)
  gauge(
    registry,
    'ottla_pending_topic_deletions',
    'Deletions that not every broker has confirmed',
    () => metadata.orderedDeletions().length,
  )
}

function addLogMetrics(registry: Registry, { broker: { logs } }: MetricsSources): void {
  gauge(registry, 'kafka_log_logmanager_offlinelogdirectorycount', 'Log directories that failed', () =>
    logs.isOffline ? 1 : 0,
  )
  gauge(registry, 'ottla_damaged_segments', 'Segments found damaged or unreadable', () => logs.damagedSegments.length)
  gauge(registry, 'ottla_data_volume_size_bytes', 'Size of the data volume', () => logs.volume.totalBytes)
  gauge(registry, 'ottla_data_volume_free_bytes', 'Bytes free on the data volume', () => logs.volume.freeBytes)
  gauge(
    registry,
    'ottla_producer_states',
    'Remembered producers, summed over partitions',
    () => logs.producerLimit.count,
  )
  counter(
    registry,
    'ottla_producer_states_evicted_total',
    'Producers forgotten early, for lack of memory',
    () => logs.producerLimit.evictedCount,
  )
  labelledCounter(
    registry,
    'ottla_journal_bypasses_total',
    'Times that a log wrote and fsynced its own segment instead of using the journal, by reason: ' +
      'flush_policy (flush.messages is above 1, and the load is light or the append large), new_segment (its directory entry needs an fsync), disabled (ottla.journal.bytes is 0), ' +
      'low_space (no room for the journal), not_started (too few appends so far), revocation (a truncation or deletion went first), ' +
      'write_backlog (segment writes have fallen behind), large_write (256 KiB or more were waiting)',
    ['reason'],
    () => logs.journalBypasses,
  )
}

function addCleanerMetrics(registry: Registry, { broker: { logs } }: MetricsSources): void {
  const cleaner = (name: string, help: string, stat: keyof CleanerStats): void => {
    gauge(registry, `kafka_log_${name}`, help, () => logs.cleanerStats[stat])
  }
  cleaner('logcleaner_cleaner_recopy_percent', 'Share of the last compacted log that was kept', 'cleanerRecopyPercent')
  cleaner('logcleaner_deadthreadcount', '1 while the log cleaner fails as a whole', 'deadThreadCount')
  cleaner(
    'logcleaner_max_buffer_utilization_percent',
    'Share of log.cleaner.dedupe.buffer.size that the last pass used',
    'maxBufferUtilizationPercent',
  )
  cleaner('logcleaner_max_clean_time_secs', 'Seconds that the last pass took', 'maxCleanTimeSecs')
  cleaner(
    'logcleaner_max_compaction_delay_secs',
    'By how much a log exceeds max.compaction.lag.ms, in seconds',
    'maxCompactionDelaySecs',
  )
  cleaner('logcleanermanager_max_dirty_percent', 'Share of the dirtiest log not compacted yet', 'maxDirtyPercent')
  cleaner(
    'logcleanermanager_time_since_last_run_ms',
    'Milliseconds since the log cleaner last ran',
    'timeSinceLastRunMs',
  )
  const ofLogDirectory = (name: string, help: string, stat: keyof CleanerStats): void => {
    labelledGauge(registry, `kafka_log_logcleanermanager_${name}`, help, ['logdirectory'], () => [
      [logs.folder, logs.cleanerStats[stat]],
    ])
  }
  ofLogDirectory(
    'uncleanable_partitions_count',
    'Logs whose compaction fails; it is tried again',
    'uncleanablePartitionsCount',
  )
  ofLogDirectory('uncleanable_bytes', 'Bytes of logs whose compaction fails', 'uncleanableBytes')
}

function addRequestMetrics(registry: Registry, { broker: { requests } }: MetricsSources): void {
  const times = (name: string, help: string, part: 'total' | 'local'): void => {
    labelledGauge(registry, `kafka_network_requestmetrics_${name}`, help, ['request', 'quantile'], function* () {
      for (const [request, measured] of requests.entries()) {
        const values = measured[part].percentilesMs(QUANTILES.map((quantile) => quantile * 100))
        for (const [i, quantile] of QUANTILES.entries()) yield [request, String(quantile), values[i] ?? 0]
      }
    })
  }
  times('totaltimems', 'Milliseconds from the arrival of a request to its response', 'total')
  times('localtimems', 'Milliseconds of processing before a request first waited', 'local')
  const counts = (name: string, help: string, field: 'count' | 'errorCount'): void => {
    labelledCounter(registry, `kafka_network_requestmetrics_${name}_total`, help, ['request'], function* () {
      for (const [request, measured] of requests.entries()) yield [request, measured[field]]
    })
  }
  counts('requests', 'Requests answered', 'count')
  counts('errors', 'Requests that failed as a whole', 'errorCount')
  const help = 'Error codes in responses, including those of single partitions'
  labelledCounter(registry, 'ottla_network_response_errors_total', help, ['request', 'error'], function* () {
    for (const [request, { errorCounts }] of requests.entries())
      for (const [code, count] of errorCounts) yield [request, errorInfo(code).name, count]
  })
}

function addServerMetrics(registry: Registry, { broker: { fetchSessions }, server, memory }: MetricsSources): void {
  const connections = 'kafka_server_socket_server_metrics_connection_count'
  labelledGauge(registry, connections, 'Open client connections', ['listener'], () => server.connectionCounts)
  // One event loop does both kinds of work, so all these gauges show what it has left.
  const idle = idleShare(() => performance.eventLoopUtilization())
  for (const name of [
    'kafka_network_socketserver_networkprocessoravgidle_percent',
    'kafka_server_socketserver_networkprocessoravgidle_percent',
    'kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent',
  ]) {
    gauge(registry, name, 'Idle share of the event loop, over at least the last 30 seconds', idle)
  }
  gauge(
    registry,
    'ottla_server_client_memory_bytes',
    'Bytes held for requests and responses',
    () => memory.usedBytes + memory.received.usedBytes,
  )
  gauge(
    registry,
    'ottla_server_unreplicated_bytes',
    'Produced bytes that wait for the disk or for followers',
    () => memory.unreplicated.usedBytes,
  )
  gauge(
    registry,
    'kafka_server_fetchsessioncache_numincrementalfetchsessions',
    'Incremental fetch sessions',
    () => fetchSessions.size,
  )
  gauge(
    registry,
    'kafka_server_fetchsessioncache_numincrementalfetchpartitionscached',
    'Partitions of incremental fetch sessions',
    () => fetchSessions.partitionCount,
  )
}
