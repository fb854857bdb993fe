/** GET /api/v1/overview: the broker and its cluster at a glance. */
import { isUnderReplicated } from '../../../crds/rules/in-sync-replicas.ts'
import { NO_LEADER } from '../../../crds/types/partition-slice.ts'
import { listenerAddresses, webUrlOf } from '../web-endpoint.ts'
import type { ApiSources } from '../web-sources.ts'
import { visibleTopicNames } from './authorize.ts'

export interface OverviewView {
  readonly brokerId: number
  readonly clusterId: string
  readonly version: string
  readonly uptimeMs: number
  readonly isReady: boolean
  /** Why it is not ready; null when it is. */
  readonly notReadyReason: string | null
  /** Whether /topics/.../records answers. */
  readonly recordsEnabled: boolean
  readonly brokers: readonly BrokerView[]
  readonly topicCount: number
  readonly partitionCount: number
  readonly offlinePartitionCount: number
  readonly underReplicatedPartitionCount: number
  /** Groups that this broker coordinates. */
  readonly groupCount: number
  /** Of this broker. */
  readonly replicaCount: number
  readonly sizeBytes: number
  readonly recordsIn: number
  readonly bytesIn: number
  readonly bytesOut: number
  /** Milliseconds of the broker's own clock, from an arbitrary start: for rates between two answers. */
  readonly monotonicMs: number
}

export interface BrokerView {
  readonly brokerId: number
  readonly isAlive: boolean
  readonly rack: string | null
  /** `host:port` of its Kafka listeners. */
  readonly endpoints: readonly string[]
  /** Of its web port; null where it has not told. */
  readonly webUrl: string | null
}

export type Totals = Pick<OverviewView, 'groupCount' | 'sizeBytes' | 'recordsIn' | 'bytesIn' | 'bytesOut'>

export function brokerTotals(sources: ApiSources): Totals {
  const sums = { sizeBytes: 0, recordsIn: 0, bytesIn: 0, bytesOut: 0 }
  for (const { topicName, log, stats } of sources.broker.replicas.partitions()) {
    if (sources.access?.sees('Describe', 'Topic', topicName) === false) continue
    sums.sizeBytes += log.sizeBytes
    sums.recordsIn += stats.recordsIn
    sums.bytesIn += stats.bytesIn
    sums.bytesOut += stats.bytesOut
  }
  return { groupCount: sources.groups.groupCount, ...sums }
}

export function overview(sources: ApiSources, startedMs: number): OverviewView {
  const { broker, brokerId, clusterId, version, clock } = sources
  const { metadata, replicas } = broker
  let partitionCount = 0
  let offlinePartitionCount = 0
  let underReplicatedPartitionCount = 0
  const topicNames = visibleTopicNames(sources)
  for (const name of topicNames) {
    for (const entry of metadata.listedTopic(name)?.partitions.values() ?? []) {
      partitionCount++
      if (entry.leader === NO_LEADER) offlinePartitionCount++
      if (isUnderReplicated(entry)) underReplicatedPartitionCount++
    }
  }
  const notReadyReason = sources.notReadyReason() ?? null
  const monotonicMs = clock.monotonicMs()
  return {
    brokerId,
    clusterId,
    version,
    uptimeMs: Math.round(monotonicMs - startedMs),
    isReady: notReadyReason === null,
    notReadyReason,
    recordsEnabled: broker.configs.current.get('ottla.web.records.enable'),
    brokers: metadata.brokers().map(({ brokerId: id, isFenced, rack, endpoints }) => ({
      brokerId: id,
      isAlive: !isFenced,
      rack: rack ?? null,
      endpoints: listenerAddresses(endpoints),
      webUrl: webUrlOf(endpoints),
    })),
    topicCount: topicNames.length,
    partitionCount,
    offlinePartitionCount,
    underReplicatedPartitionCount,
    replicaCount: replicas.partitionCount,
    ...brokerTotals(sources),
    monotonicMs,
  }
}
