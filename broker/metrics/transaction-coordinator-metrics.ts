/** Metrics of the transaction coordinator. */
import { Counter, Gauge, type Registry } from 'prom-client'
import type { TransactionCoordinator } from '../coordinator/transaction/transaction-coordinator.ts'
import { TRANSACTION_STATES } from '../coordinator/transaction/transaction-metadata.ts'

export function addTransactionCoordinatorMetrics(registry: Registry, coordinator: TransactionCoordinator): void {
  const registers = [registry]
  const gauge = (name: string, help: string, value: () => number): void => {
    new Gauge({
      name,
      help,
      registers,
      collect() {
        this.set(value())
      },
    })
  }
  gauge('ottla_transactions_enabled', '1 once transaction.version is finalized', () => Number(coordinator.isEnabled))
  gauge('ottla_transaction_state_bytes', 'Estimated memory of the transactional ids', () => coordinator.sizeBytes)
  gauge('ottla_transaction_state_limit_bytes', 'The size at which new ids are refused', () => coordinator.maxSizeBytes)
  gauge(
    'ottla_transaction_oldest_prepare_seconds',
    'The longest current wait of a decided transaction for its markers',
    () => Math.max(0, ...coordinator.shards.map((shard) => shard.oldestPrepareAgeMs / 1000)),
  )
  gauge(
    'kafka_server_transaction_coordinator_metrics_partition_load_time_max',
    'Longest load since the start, in ms',
    () => coordinator.runtimeStats.maxLoadMs,
  )
  new Gauge({
    name: 'ottla_transactional_ids',
    help: 'Transactional ids that this broker coordinates, by state',
    labelNames: ['state'],
    registers,
    collect() {
      const counts = new Map<string, number>()
      for (const shard of coordinator.shards) {
        for (const { state } of shard.transactions.values()) counts.set(state, (counts.get(state) ?? 0) + 1)
      }
      for (const state of TRANSACTION_STATES) this.set({ state }, counts.get(state) ?? 0)
    },
  })
  new Counter({
    name: 'ottla_transactions_total',
    help: 'Transactions that this broker decided, by outcome',
    labelNames: ['outcome'],
    registers,
    collect() {
      const { commits, aborts, timeouts } = coordinator.stats
      this.reset()
      this.inc({ outcome: 'commit' }, commits)
      this.inc({ outcome: 'abort' }, aborts - timeouts)
      this.inc({ outcome: 'timeout' }, timeouts)
    },
  })
}
