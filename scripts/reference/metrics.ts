/** The reference of all metrics, from the code that exports them. */
import type { Registry } from 'prom-client'
import { auditMetrics } from '../../broker/metrics/audit-metrics.ts'
import { createBrokerMetrics } from '../../broker/metrics/broker-metrics.ts'
import { groupMetrics } from '../../broker/metrics/group-metrics.ts'
import { stallMetrics, type Stall } from '../../broker/metrics/group-stalls.ts'
import { mirrorMetrics } from '../../broker/metrics/mirror-metrics.ts'
import { partitionMetrics } from '../../broker/metrics/partition-metrics.ts'
import { quotaMetrics } from '../../broker/metrics/quota-metrics.ts'
import { shareMetrics } from '../../broker/metrics/share-metrics.ts'
import { tieringMetrics } from '../../broker/metrics/tiering-metrics.ts'
import { tlsMetrics } from '../../broker/metrics/tls-metrics.ts'
import { newShareCounts } from '../../broker/share/share-view.ts'
import { systemClock } from '../../common/clock.ts'
import { distinctBy } from '../../common/duplicates.ts'
import { OperatorMetrics } from '../../operator/kubernetes/metrics.ts'
import { code, codeList, page, prose, table } from './markdown.ts'

export interface Metric {
  readonly name: string
  readonly type: string
  readonly help: string
  readonly labelNames: readonly string[]
}

/** prom-client's own, which differ between operating systems. */
const RUNTIME_METRIC = /^(process|nodejs)_/

const SHARE_VIEW = {
  groupId: 'g',
  topicName: 't',
  partition: 0,
  inFlightCount: 0,
  counts: newShareCounts(),
}
const isOfShareGroups = ({ name }: Metric): boolean => name.includes('sharegroup')

export function metricReference(): string {
  return page('Metrics', 'the help texts of the metrics', [
    'Brokers and the operator serve these at `/metrics` on port 8080. [Monitoring](../operate/monitoring.md) covers scraping, dashboards and alerts.',
    ...[...metricSections()].flatMap(([title, { note, metrics }]) => [
      `## ${title}`,
      note,
      table(
        ['Metric', 'Type', 'Labels', 'Description'],
        metrics
          .toSorted((a, b) => (a.name < b.name ? -1 : 1))
          .map(({ name, type, labelNames, help }) => [code(name), type, codeList(labelNames), prose(help)]),
      ),
    ]),
  ])
}

export function metricSections(): Map<string, { readonly note: string; readonly metrics: readonly Metric[] }> {
  const operator = new OperatorMetrics(systemClock, unread)
  operator.addApiContact(unread)
  const { partitions, groups, quotas, tiering, security } = exampleScrapes()
  return new Map(
    Object.entries({
      Broker: {
        note: "Brokers also export prom-client's standard `process_*` and `nodejs_*` metrics. Counters and timings cover the time since the broker started.",
        metrics: registered(createBrokerMetrics(unread)),
      },
      'Topics and partitions': {
        note: '`kafka_log_*` series come from every replica. Each `kafka_topic_*` and `kafka_cluster_*` series comes from one broker. Series with a `partition` can be [turned off](../operate/monitoring.md#large-clusters).',
        metrics: scraped(partitions),
      },
      'Consumer groups': {
        note: "Each group's coordinator exports these. See [Lag](../use/groups.md#lag).",
        metrics: scraped(groups).filter((metric) => !isOfShareGroups(metric)),
      },
      'Share groups': {
        note: "The group's coordinator exports lag, start offsets, pending dead letters and members. Partition leaders export the others, and a former leader keeps its counters, so sum them across brokers. See [Share groups](../use/share-groups.md#administer).",
        metrics: [
          ...scraped(groups).filter(isOfShareGroups),
          ...scraped(shareMetrics({ sessionCount: 0, views: () => [SHARE_VIEW] })),
        ],
      },
      Quotas: {
        note: 'Exported for each active user, client id or pair that has a [quota](../operate/quotas.md), in the unit of that quota.',
        metrics: scraped(quotas),
      },
      'Tiered storage': {
        note: 'Exported with [tiered storage](../use/tiered-storage.md). Series with a `topic` cover the partitions that the broker leads. `kafka_log_log_size` is the size on the volume.',
        metrics: scraped(tiering),
      },
      Mirroring: {
        note: 'Exported for each [Mirror](../operate/mirroring.md). Series with a `topic` cover the partitions that the broker leads, until their promotion. Copied records also count in `kafka_server_brokertopicmetrics_bytesin_total` and `..._messagesin_total`.',
        metrics: scraped(exampleMirrorScrape()),
      },
      Security: { note: 'Exported when security is configured.', metrics: scraped(security) },
      Operator: { note: "The `strimzi_*` metrics serve Strimzi's dashboards.", metrics: registered(operator.registry) },
    }),
  )
}

/** Stands in for sources that registering a metric may destructure, but only a scrape reads. */
const unread = new Proxy({}, { get: (): unknown => unread }) as never

function registered(registry: Registry): Metric[] {
  // The library's types omit `labelNames`.
  return (registry.getMetricsAsArray() as unknown as Metric[]).filter(({ name }) => !RUNTIME_METRIC.test(name))
}

/** These metrics have no registry and declare no labels, so each is rendered from the least state that gives it a series. */
function exampleScrapes(): Record<'partitions' | 'groups' | 'quotas' | 'tiering' | 'security', Iterable<string>> {
  const entry = { leader: 0, replicas: [0], isr: [0] }
  const metadata = {
    brokers: () => [{ brokerId: 0 }],
    topics: () => [{ name: 't', partitions: new Map([[0, entry]]) }],
    partition: () => entry,
  }
  const stats = new Proxy({}, { get: () => 0 })
  const log = { hasMarkers: true, highWatermark: 0, lastStableOffset: 0, logStartOffset: 0, logEndOffset: 0 }
  const replica = {
    topicName: 't',
    partition: 0,
    isLeader: true,
    stats,
    log: { ...log, sizeBytes: 0, segmentCount: 1, remote: stats },
  }
  const replicas = { partitions: () => [replica], formerStats: () => stats }
  const group = {
    groupId: 'g',
    memberCount: 0,
    offsets: () => [{ topicName: 't', partition: 0, offset: 0, pendingDeadLetterCount: 0 }],
  }
  const groups = { groups: () => [group, { ...group, type: 'share' }] }
  const stall: Stall = { group: 'g', isShare: false, topic: 't', reason: 'NoProgress', partitions: [0] }
  const use = { quota: 'q', user: 'u', clientId: 'c', limit: 0, rate: 0, throttledCount: 0, throttledMs: 0 }
  const broker = { replicas, configs: { current: { get: () => 1 } }, backup: { savedAtMs: 0, resourcesSavedAtMs: 0 } }
  const certificate = { current: { leaf: { validToDate: new Date(0) } } }
  return {
    partitions: [true, false].flatMap((isPerPartition) => [
      ...partitionMetrics({ brokerId: 0, metadata, replicas, isPerPartition } as never),
    ]),
    groups: [
      ...groupMetrics({ groups, metadata, ends: new Map([['t', [0]]]), maxSeries: 1 } as never),
      ...stallMetrics([stall, { ...stall, isShare: true }], 1),
    ],
    quotas: quotaMetrics({ uses: () => [use] } as never),
    tiering: tieringMetrics(
      broker as never,
      { stats, problems: { reasons: ['r'] }, backupOf: () => undefined } as never,
      systemClock,
    ),
    security: [
      ...auditMetrics({ counts: { Allowed: 0 } } as never),
      ...tlsMetrics(new Map([['l', certificate as never]])),
    ],
  }
}

function exampleMirrorScrape(): readonly string[] {
  const topics = { t: { partitions: 1, lag: 0, caughtUpAt: '2026-01-01', problem: { reason: 'r' } } }
  const mirror = { name: 'm', report: { topics, offsets: { groups: 0, skippedGroups: 0 } }, offsets: { ageMs: 0 } }
  return mirrorMetrics({ mirrors: [mirror as never], partitions: [], nowMs: 0 })
}

function scraped(chunks: Iterable<string>): Metric[] {
  const families = [...chunks].join('').matchAll(/^# HELP (\S+) (.*)\n# TYPE \1 (\w+)\n(\1\b.*)?/gm)
  const metrics = Array.from(families, ([, name = '', help = '', type = '', sample]) => {
    if (sample === undefined) throw new Error(`${name} has no series to take its labels from: extend exampleScrapes`)
    return { name, type, help, labelNames: Array.from(sample.matchAll(/(\w+)="/g), ([, label = '']) => label) }
  })
  return distinctBy(metrics, ({ name }) => name)
}
