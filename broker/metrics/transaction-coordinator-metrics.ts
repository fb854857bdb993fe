/** Metrics of the transaction coordinator. */
import type { Registry } from 'prom-client'
import { gauge, labelledCounter, labelledGauge } from './collected.ts'
import type { TransactionCoordinator } from '../coordinator/transaction/transaction-coordinator.ts'
import { TRANSACTION_STATES } from '../coordinator/transaction/transaction-metadata.ts'

export function addTransactionCoordinatorMetrics(registry: Registry, coordinator: TransactionCoordinator): void {
  gauge(registry, 'ottla_transactions_enabled', '1 once transaction.version is finalized', () =>
    Number(coordinator.isEnabled),
  )
  gauge(
    registry,
    'ottla_transaction_state_bytes',
    'Estimated memory of the transactional ids',
    () => coordinator.sizeBytes,
  )
  gauge(
    registry,
    'ottla_transaction_state_limit_bytes',
    'The size at which new ids are refused',
    () => coordinator.maxSizeBytes,
  )
  gauge(
    registry,
    'ottla_transaction_oldest_prepare_seconds',
    'The longest current wait of a decided transaction for its markers',
    () => Math.max(0, ...coordinator.shards.map((shard) => shard.oldestPrepareAgeMs / 1000)),
  )
  gauge(
    registry,
    'kafka_server_transaction_coordinator_metrics_partition_load_time_max',
    'Longest time to load a partition of the internal topic, in ms',
    () => coordinator.runtimeStats.maxLoadMs,
  )
  const idsHelp = 'Transactional ids that this broker coordinates, by state'
  labelledGauge(registry, 'ottla_transactional_ids', idsHelp, ['state'], () => {
    const counts = new Map(TRANSACTION_STATES.map((state) => [state, 0]))
    for (const shard of coordinator.shards)
      for (const { state } of shard.transactions.values()) counts.set(state, (counts.get(state) ?? 0) + 1)
    return counts
  })
  const outcomesHelp = 'Transactions that this broker decided, by outcome'
  labelledCounter(registry, 'ottla_transactions_total', outcomesHelp, ['outcome'], () => {
    const { commits, aborts, timeouts } = coordinator.stats
    return Object.entries({ commit: commits, abort: aborts - timeouts, timeout: timeouts })
  })
}
