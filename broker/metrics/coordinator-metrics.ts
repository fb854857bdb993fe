/** Metrics of the group coordinator under Kafka's names, as the JMX exporter rules of Strimzi write them. */
import { Gauge, type Registry } from 'prom-client'
import { counter, gauge, labelledGauge } from './collected.ts'
import type { GroupType } from '../coordinator/group/group.ts'
import type { GroupCoordinator } from '../coordinator/group/group-coordinator.ts'

const PREFIX = 'kafka_server_group_coordinator_metrics_'
const STATES: Readonly<Record<GroupType, readonly string[]>> = {
  classic: ['PreparingRebalance', 'CompletingRebalance', 'Stable', 'Dead', 'Empty'],
  consumer: ['Empty', 'Assigning', 'Reconciling', 'Stable', 'Dead'],
  share: ['Empty', 'Stable', 'Dead'],
  streams: ['Empty', 'NotReady', 'Assigning', 'Reconciling', 'Stable', 'Dead'],
}

export function addCoordinatorMetrics(registry: Registry, groups: GroupCoordinator): void {
  const count = (name: string, help: string, value: () => number): void => counter(registry, PREFIX + name, help, value)
  addGroupCounts(registry, groups)
  gauge(
    registry,
    'kafka_coordinator_group_groupmetadatamanager_numoffsets',
    'Committed offsets',
    () => groups.offsetCount,
  )
  count('offset_commit_count', 'Offsets that clients committed', () => groups.stats.offsetCommits)
  count('offset_expiration_count', 'Offsets that expired', () => groups.stats.offsetExpirations)
  count('offset_deletion_count', 'Offsets that clients deleted', () => groups.stats.offsetDeletions)
  count(
    'group_completed_rebalance_count',
    'Rebalances of classic groups that were completed',
    () => groups.stats.classicRebalances,
  )
  const help = 'Partitions of __consumer_offsets that this broker leads, by state'
  labelledGauge(registry, `${PREFIX}num_partitions`, help, ['state'], () => Object.entries({ ...groups.shardCounts }))
  const { runtimeStats: stats } = groups
  const average = (total: number, count: number): number => (count === 0 ? 0 : total / count)
  gauge(
    registry,
    `${PREFIX}partition_load_time_max`,
    'Longest time to load a partition of the internal topic, in ms',
    () => stats.maxLoadMs,
  )
  gauge(
    registry,
    `${PREFIX}partition_load_time_avg`,
    'Mean time to load a partition of __consumer_offsets, in ms',
    () => average(stats.totalLoadMs, stats.loadCount),
  )
  gauge(
    registry,
    `${PREFIX}batch_flush_time_ms_max`,
    'Longest commit of a batch since the start',
    () => stats.maxFlushMs,
  )
  count('batch_flush_count', 'Batches that were committed', () => stats.flushCount)
  count('batch_flush_time_ms_sum', 'Milliseconds from append to commit, of all batches', () => stats.totalFlushMs)
  count('failed_load_count', 'Failed loads of partitions of __consumer_offsets', () => stats.failedLoadCount)
  count(
    'lost_state_count',
    'Reloads of a partition of __consumer_offsets after its in-memory state was discarded',
    () => stats.lostStateCount,
  )
}

/** One walk over the groups gives all their counts. */
function addGroupCounts(registry: Registry, groups: GroupCoordinator): void {
  const ofProtocol = new Gauge({
    name: `${PREFIX}group_count`,
    help: 'Groups that this broker coordinates',
    labelNames: ['protocol'],
    registers: [registry],
    collect: () => {
      const counts = countGroups(groups)
      const count = (key: string): number => counts.get(key) ?? 0
      for (const protocol of Object.keys(STATES)) ofProtocol.set({ protocol }, count(protocol))
      allClassic.set(count('classic'))
      for (const [state, ofState] of classicByState) ofState.set(count(`classic ${state}`))
      for (const [type, byState] of typesByState) {
        for (const state of STATES[type]) byState.set({ state: stateLabel(state) }, count(`${type} ${state}`))
      }
    },
  })
  const manager = 'kafka_coordinator_group_groupmetadatamanager_numgroups'
  const registers = [registry]
  const allClassic = new Gauge({ name: manager, help: 'Classic groups', registers })
  const classicByState = STATES.classic.map((state) => {
    const name = `${manager}${state.toLowerCase()}`
    return [state, new Gauge({ name, help: `Classic groups in state ${state}`, registers })] as const
  })
  const typesByState = (['consumer', 'streams'] as const).map((type) => {
    const help = `Groups of the ${type} protocol by state`
    return [type, new Gauge({ name: `${PREFIX}${type}_group_count`, help, labelNames: ['state'], registers })] as const
  })
}

/** `NotReady` is `not_ready`. */
function stateLabel(state: string): string {
  return state.replace(/\B[A-Z]/g, '_$&').toLowerCase()
}

/** By type, and by type and state: `classic` and `classic Stable`. */
function countGroups(groups: GroupCoordinator): ReadonlyMap<string, number> {
  const counts = new Map<string, number>()
  for (const { type, stateName } of groups.groups()) {
    for (const key of [type, `${type} ${stateName}`]) counts.set(key, (counts.get(key) ?? 0) + 1)
  }
  return counts
}
