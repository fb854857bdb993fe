/**
 * /metrics: everything a scrape gets, in chunks. The offsets of replicas and groups are taken in one turn of the event loop;
 * the text is made while it is sent, a little at a time, so that a scrape of 10,000 replicas delays no client.
 */
import type { Registry } from 'prom-client'
import { createTurnQueue } from '../../common/turn-queue.ts'
import { topicsOf } from '../coordinator/group/group-view.ts'
import { createBrokerMetrics } from '../metrics/broker-metrics.ts'
import { groupMetrics } from '../metrics/group-metrics.ts'
import { stallMetrics } from '../metrics/group-stalls.ts'
import { partitionMetrics } from '../metrics/partition-metrics.ts'
import { auditMetrics } from '../metrics/audit-metrics.ts'
import { quotaMetrics } from '../metrics/quota-metrics.ts'
import { tlsMetrics } from '../metrics/tls-metrics.ts'
import type { WebSources } from './web-sources.ts'

export class MetricsText {
  readonly #registry: Registry
  readonly #sources: WebSources
  readonly #snapshots = createTurnQueue()

  constructor(sources: WebSources) {
    this.#sources = sources
    this.#registry = createBrokerMetrics(sources)
  }

  get contentType(): string {
    return this.#registry.contentType
  }

  async chunks(): Promise<Iterable<string>> {
    const { broker, brokerId, groups, history, clock } = this.#sources
    const { metadata, replicas, configs } = broker
    const maxSeries = configs.current.get('ottla.metrics.group.series.max')
    const isPerPartition = configs.current.get('ottla.metrics.partition.enable')
    await broker.ends.refresh(topicsOf(groups))
    const byTier =
      (broker.tiering ?? broker.logNeedingBucket) &&
      (await import('../metrics/tiering-metrics.ts')).tieringMetrics(broker, broker.tiering, clock)
    const byShare =
      broker.shares && (await import('../metrics/share-metrics.ts')).shareMetrics(broker.shares, isPerPartition)
    const byMirror =
      broker.mirroring &&
      (await import('../metrics/mirror-metrics.ts')).mirrorMetrics({
        mirrors: broker.mirroring.mirrors,
        partitions: replicas.partitions(),
        nowMs: clock.wallMs(),
      })
    const [byPartition, byGroup] = await this.#snapshots(
      () =>
        [
          partitionMetrics({ brokerId, metadata, replicas, isPerPartition }),
          groupMetrics({ groups, metadata, ends: broker.ends.all(), maxSeries, isPerPartition }),
        ] as const,
    )
    const ofBroker = `${await this.#snapshots(() => this.#registry.metrics())}\n`
    return concat(
      ofBroker,
      byPartition,
      byGroup,
      stallMetrics(history.stalls.current, maxSeries),
      byShare ?? [],
      byTier ?? [],
      byMirror ?? [],
      quotaMetrics(broker.quotas),
      auditMetrics(broker.access?.audit),
      tlsMetrics(this.#sources.certificates?.()),
    )
  }
}

function* concat(first: string, ...others: readonly Iterable<string>[]): Generator<string, void> {
  yield first
  for (const other of others) yield* other
}
