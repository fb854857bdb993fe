/**
 * The operator's metrics. The reconciliations are also told by the names that dashboards for Kafka on Kubernetes ask for.
 */
import { Counter, Gauge, Histogram, Registry } from 'prom-client'
import { addBuildInfo } from '../../common/build-info.ts'
import type { Clock } from '../../common/clock.ts'
import { BALANCED_CONDITION, isActive, type ClusterBalanceStatus } from '../../crds/types/cluster-balance.ts'
import type { Connector } from '../../crds/types/connect.ts'
import type { WorkObserver } from '../controllers/work-queue.ts'
import { registerConnectorMetrics } from './connect/metrics.ts'
import type { Incident } from './incidents.ts'

/** What there is, at the time of a scrape. */
export interface OperatorCounts {
  readonly isLeader: boolean
  readonly clusters: Iterable<Counted>
  readonly topics: Iterable<Counted>
  readonly connectors?: Iterable<Connector>
}

export interface Counted {
  readonly namespace: string
  readonly isReady: boolean
  /** Of a Cluster. */
  readonly incidents?: readonly Incident[]
  /** Of a Cluster that this operator has reconciled. */
  readonly collocatedPartitions?: number | undefined
  readonly balance?: ClusterBalanceStatus | undefined
  readonly isStopped?: boolean
}

const DURATION_BUCKETS_SECONDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30]

const CLUSTER_GAUGES: readonly [name: string, help: string, valueOf: (cluster: Counted) => number | undefined][] = [
  [
    'ottla_operator_collocated_partitions',
    'Partitions with two replicas on one node although another node is free.',
    ({ collocatedPartitions }) => collocatedPartitions,
  ],
  [
    'ottla_operator_cluster_stopped',
    '1 for a Cluster with spec.stopped.',
    ({ isStopped }) => Number(isStopped === true),
  ],
  [
    'ottla_operator_balanced',
    '1 if the condition Balanced is true, 0 if it is false.',
    ({ balance }) => {
      const status = balance?.conditions?.find(({ type }) => type === BALANCED_CONDITION)?.status ?? 'Unknown'
      return status === 'Unknown' ? undefined : Number(status === 'True')
    },
  ],
  [
    'ottla_operator_rebalance_remaining_bytes',
    'Bytes of the moves that the running rebalance has not finished.',
    ({ balance }) => {
      const progress = balance?.rebalance
      return balance && (progress !== undefined && isActive(progress) ? progress.bytes - progress.doneBytes : 0)
    },
  ],
]

export class OperatorMetrics implements WorkObserver {
  readonly registry = new Registry()
  readonly #clock: Clock
  readonly #queues = new Map<{ readonly size: number }, string>()
  readonly #total: Counter<'controller'>
  readonly #failed: Counter<'controller'>
  readonly #duration: Histogram<'controller'>
  readonly #compatible: Record<'total' | 'successful' | 'failed', Counter<'kind'>>

  constructor(clock: Clock, counts: () => OperatorCounts) {
    this.#clock = clock
    addBuildInfo(this.registry)
    const registers = [this.registry]
    const counter = <L extends string>(name: string, help: string, label: L): Counter<L> =>
      new Counter({ name, help, labelNames: [label], registers })
    this.#total = counter('ottla_operator_reconciliations_total', 'Reconciled objects.', 'controller')
    this.#failed = counter(
      'ottla_operator_reconciliations_failed_total',
      'Reconciles that failed and are retried.',
      'controller',
    )
    this.#duration = new Histogram({
      name: 'ottla_operator_reconciliation_duration_seconds',
      help: 'Duration of a reconcile, which may cover many objects.',
      labelNames: ['controller'],
      buckets: DURATION_BUCKETS_SECONDS,
      registers,
    })
    this.#compatible = {
      total: counter('strimzi_reconciliations_total', 'As ottla_operator_reconciliations_total.', 'kind'),
      successful: counter('strimzi_reconciliations_successful_total', 'Reconciles that succeeded.', 'kind'),
      failed: counter(
        'strimzi_reconciliations_failed_total',
        'As ottla_operator_reconciliations_failed_total.',
        'kind',
      ),
    }
    const gauge = (name: string, help: string, labelNames: string[], collect: (gauge: Gauge) => void): void => {
      new Gauge({
        name,
        help,
        labelNames,
        registers,
        collect() {
          this.reset()
          collect(this)
        },
      })
    }
    gauge('ottla_operator_leader', '1 on the replica that leads.', [], (it) => it.set(counts().isLeader ? 1 : 0))
    gauge('ottla_operator_clusters', 'Clusters.', ['namespace', 'ready'], (it) => count(it, counts().clusters))
    gauge('ottla_operator_topics', 'Topics.', ['namespace', 'ready'], (it) => count(it, counts().topics))
    registerConnectorMetrics(this.registry, () => counts().connectors ?? [])
    // Prometheus sets `pod`, and often `node`, to those of the operator.
    const incidentLabels = ['namespace', 'broker_pod', 'broker_node', 'reason']
    gauge(
      'ottla_operator_broker_incident',
      '1 for each node, network or disk fault of a broker.',
      incidentLabels,
      (it) => {
        for (const { namespace, incidents = [] } of counts().clusters) {
          for (const { pod, node, reason } of incidents)
            it.set({ namespace, broker_pod: pod, broker_node: node, reason }, 1)
        }
      },
    )
    for (const [name, help, valueOf] of CLUSTER_GAUGES) {
      gauge(name, help, ['namespace'], (it) => {
        for (const cluster of counts().clusters) {
          const value = valueOf(cluster)
          if (value !== undefined) it.set({ namespace: cluster.namespace }, value)
        }
      })
    }
    gauge(
      'ottla_operator_load_skew',
      'The load of the most loaded broker over the mean.',
      ['namespace', 'measure'],
      (it) => {
        for (const { namespace, balance } of counts().clusters) {
          if (balance?.load === undefined) continue
          const { disk, bytesIn, bytesOut } = balance.load.skew
          for (const [measure, value] of Object.entries({ disk, bytes_in: bytesIn, bytes_out: bytesOut }))
            it.set({ namespace, measure }, value)
        }
      },
    )
    gauge('ottla_operator_queue_length', 'Pending reconciles.', ['controller'], (it) => {
      for (const [queue, controller] of this.#queues) it.inc({ controller }, queue.size)
    })
    gauge('strimzi_resources', 'Clusters and Topics.', ['kind', 'namespace'], (it) => {
      const { clusters, topics } = counts()
      for (const { namespace } of clusters) it.inc({ kind: 'Kafka', namespace })
      for (const { namespace } of topics) it.inc({ kind: 'KafkaTopic', namespace })
    })
  }

  addApiContact(ageMs: () => number): void {
    new Gauge({
      name: 'ottla_operator_api_contact_age_seconds',
      help: 'Time since the leader last renewed the operator Lease, or since a standby last read it.',
      registers: [this.registry],
      collect() {
        this.set(ageMs() / 1000)
      },
    })
  }

  opened(name: string, queue: { readonly size: number }): void {
    this.#queues.set(queue, name)
  }

  closed(_name: string, queue: { readonly size: number }): void {
    this.#queues.delete(queue)
  }

  begin(controller: string): (keys: number, failed: number) => void {
    const startMs = this.#clock.monotonicMs()
    return (keys, failed) => {
      this.#total.inc({ controller }, keys)
      this.#failed.inc({ controller }, failed)
      this.#duration.observe({ controller }, (this.#clock.monotonicMs() - startMs) / 1000)
      const kind = COMPATIBLE_KINDS[controller]
      if (kind === undefined) return
      this.#compatible.total.inc({ kind }, keys)
      this.#compatible.failed.inc({ kind }, failed)
      this.#compatible.successful.inc({ kind }, keys - failed)
    }
  }
}

const COMPATIBLE_KINDS: Readonly<Record<string, string>> = { clusters: 'Kafka', topics: 'KafkaTopic' }

function count(gauge: Gauge, objects: Iterable<Counted>): void {
  for (const { namespace, isReady } of objects) gauge.inc({ namespace, ready: String(isReady) })
}
