import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'
import { systemClock } from '../common/clock.ts'
import { silentLogger } from '../common/logger.ts'
import { SeededRandom } from '../common/random.ts'
import { MemoryDisk } from '../common/testing/memory-disk.ts'
import { TimingWheel } from '../common/timing-wheel.ts'
import { clusterStateRef } from '../crds/types/cluster-state.ts'
import { BrokerConfig } from '../config/resolve.ts'
import { openLocalStore } from '../store/local/local-store.ts'
import { LOCAL_NAMESPACE } from '../crds/types/resource.ts'
import { BrokerServer, defaultListener } from '../broker/broker-server.ts'
import { shareMetrics } from '../broker/metrics/share-metrics.ts'
import { mirrorMetrics } from '../broker/metrics/mirror-metrics.ts'
import { tlsMetrics } from '../broker/metrics/tls-metrics.ts'
import { MemoryObjectStore } from '../broker/storage/remote/testing/memory-object-store.ts'
import { freePort } from '../common/testing/net.ts'
import { startControllers } from '../operator/controllers/controller-manager.ts'
import { OperatorMetrics } from '../operator/kubernetes/metrics.ts'

const folder = join(import.meta.dirname, 'ottla', 'monitoring')
const HOST = '127.0.0.1'

interface Rule {
  readonly alert: string
  readonly expr: string
  readonly labels: Readonly<Record<string, string>>
  readonly annotations: Readonly<Record<string, string>>
}

function alerts(): readonly Rule[] {
  const { groups } = parse(readFileSync(join(folder, 'alerts.yaml'), 'utf8')) as {
    readonly groups: readonly { readonly rules: readonly Rule[] }[]
  }
  return groups.flatMap(({ rules }) => rules)
}

interface Dashboard {
  readonly uid: string
  readonly panels: readonly {
    readonly id: number
    readonly title: string
    readonly targets: readonly { readonly expr: string }[]
  }[]
  readonly templating: {
    readonly list: readonly { readonly name: string; readonly query: string | { query: string } }[]
  }
}

function dashboards(): readonly Dashboard[] {
  return globSync('dashboards/*.json', { cwd: folder }).map(
    (name) => JSON.parse(readFileSync(join(folder, name), 'utf8')) as Dashboard,
  )
}

/** The metrics that an expression names: all of ours have one of these beginnings, and so has one label. */
function metricsOf(expr: string): string[] {
  const names = expr.match(/\b(?:kafka|ottla|process|nodejs)_[a-z0-9_]+\b/g) ?? []
  return names.filter((name) => name !== 'ottla_cluster')
}

/** What a broker tells a scrape, by name. */
async function brokerMetrics(isPerPartition: boolean): Promise<ReadonlySet<string>> {
  const timers = new TimingWheel(systemClock)
  const disk = new MemoryDisk()
  const dependencies = { disk, clock: systemClock, timers, random: new SeededRandom(5), logger: silentLogger }
  const store = await openLocalStore({ ...dependencies, folder: '/data/metadata' })
  const spec = { clusterId: 'Cluster-0', brokers: 1, config: {}, nextProducerId: 0 }
  await store.create({ kind: 'ClusterState', metadata: clusterStateRef(LOCAL_NAMESPACE), spec })
  const config = new BrokerConfig({ staticBroker: { 'ottla.metrics.partition.enable': String(isPerPartition) } })
  const controllers = startControllers({ ...dependencies, store, config })
  const port = await freePort(2)
  const server = new BrokerServer(
    {
      ...{ brokerId: 0, clusterId: 'Cluster-0', folder: '/data/broker-0', version: '0', config },
      ...{ host: HOST, advertisedHost: HOST, listeners: [defaultListener(port, HOST)], httpPort: port + 1 },
    },
    { ...dependencies, store, objectStore: new MemoryObjectStore() },
  )
  try {
    await server.listen()
    await server.join()
    await server.serve()
    const text = await (await fetch(`http://${HOST}:${port + 1}/metrics`)).text()
    const withTls = [
      text,
      ...tlsMetrics(new Map()),
      ...shareMetrics({ sessionCount: 0, views: () => [] }, isPerPartition),
      ...mirrorMetrics({ mirrors: [], partitions: [], nowMs: 0 }),
    ].join('')
    return new Set([...withTls.matchAll(/^# TYPE (\S+) /gm)].map(([, name = '']) => name))
  } finally {
    await server.close()
    await controllers.close()
    await store.close()
    timers.close()
  }
}

async function operatorMetrics(): Promise<ReadonlySet<string>> {
  const metrics = new OperatorMetrics(systemClock, () => ({ isLeader: true, clusters: [], topics: [] }))
  metrics.addApiContact(() => 0)
  const families = await metrics.registry.getMetricsAsJSON()
  return new Set(families.flatMap(({ name }) => [name, `${name}_bucket`]))
}

describe('monitoring in the chart', () => {
  let known: ReadonlySet<string>
  /** What is gone with `ottla.metrics.partition.enable=false`. */
  let ofPartitions: ReadonlySet<string>

  before(async () => {
    const [all, totals] = [await brokerMetrics(true), await brokerMetrics(false)]
    known = all.union(totals).union(await operatorMetrics())
    ofPartitions = all.difference(totals)
  })

  const unknownOf = (expr: string): string[] => metricsOf(expr).filter((name) => !known.has(name))

  it('alerts on metrics that there are', () => {
    assert.deepEqual(unknownOf('sum by (ottla_cluster) (kafka_brokers) > kafka_other'), ['kafka_other'])
    for (const { alert, expr } of alerts()) assert.deepEqual([alert, unknownOf(expr)], [alert, []])
  })

  it('shows metrics that there are', () => {
    for (const { uid, panels, templating } of dashboards()) {
      assert.ok(panels.length > 5)
      assert.equal(new Set(panels.map(({ id }) => id)).size, panels.length, `${uid}: panels have ids of their own`)
      for (const { title, targets } of panels) {
        assert.ok(targets.length > 0)
        for (const { expr } of targets) assert.deepEqual([uid, title, unknownOf(expr)], [uid, title, []])
      }
      for (const { name, query } of templating.list) {
        const text = typeof query === 'string' ? query : query.query
        assert.deepEqual([uid, name, unknownOf(text)], [uid, name, []])
      }
    }
  })

  it('needs no series of partitions', () => {
    assert.ok(ofPartitions.has('kafka_log_log_size'))
    const targets = dashboards().flatMap(({ panels }) => panels.flatMap((panel) => panel.targets))
    for (const { expr } of [...alerts(), ...targets]) {
      const withoutFallbacks = expr.replaceAll(/\w+\{[^}]*\} or ottla_topic_/g, 'ottla_topic_')
      assert.deepEqual(
        metricsOf(withoutFallbacks).filter((name) => ofPartitions.has(name)),
        [],
        expr,
      )
    }
  })

  it('says of each alert what it means and what to do, there and in the documentation', () => {
    const page = readFileSync(join(import.meta.dirname, '..', 'docs/operate/monitoring.md'), 'utf8')
    for (const { alert, labels, annotations } of alerts()) {
      assert.match(labels['severity'] ?? '', /^(?:critical|warning|info)$/, alert)
      assert.ok((annotations['summary'] ?? '').length > 10, alert)
      assert.ok((annotations['description'] ?? '').length > 40, alert)
      assert.equal(annotations['runbook'], `docs/operate/monitoring.md#${alert.toLowerCase()}`)
      assert.ok(page.includes(`\n### ${alert}\n`), `docs/operate/monitoring.md tells of ${alert}`)
    }
  })
})
