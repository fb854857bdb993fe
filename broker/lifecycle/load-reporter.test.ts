import assert from 'node:assert/strict'
import { silentLogger } from '../../common/logger.ts'
import { ManualTime } from '../../common/testing/manual-time.ts'
import { LiveConfig } from '../../config/live-config.ts'
import { BrokerConfig } from '../../config/resolve.ts'
import type { LoadReportSpec } from '../../crds/types/load-report.ts'
import { StoreError, type ResourceStore } from '../../store/resource-store.ts'
import type { Partition } from '../replication/partition.ts'
import { LoadReporter } from './load-reporter.ts'

const SAMPLE_MS = 15_000
const HOUR_MS = 3_600_000

class Replica {
  key = 't-0'
  isLeader = true
  entry = { isr: [0] }
  log = { sizeBytes: 100, appendedBytes: 0 }
  stats = { bytesOut: 0 }
}

describe('the load reporter', () => {
  let time: ManualTime
  let configs: LiveConfig
  let reports: LoadReportSpec[]
  let warnings: number
  let isForbidden: boolean
  let changed: (replica: Replica) => void

  /** Resolves at the first report. */
  async function start(replicas: readonly Replica[]): Promise<void> {
    time = new ManualTime()
    configs = new LiveConfig(new BrokerConfig({}), silentLogger)
    reports = []
    warnings = 0
    isForbidden = false
    const patch = (_kind: string, _ref: object, [{ value }]: [{ value: LoadReportSpec }]): void => {
      if (isForbidden) throw new StoreError('Unavailable', '403')
      reports.push(value)
    }
    new LoadReporter({
      ...{ brokerId: 0, incarnation: 'a', configs, clock: time, timers: time },
      queues: () => [],
      logs: { volume: { totalBytes: 10_000, freeBytes: 9000 } },
      logger: { ...silentLogger, warn: () => (warnings += 1) },
      store: { patch } as unknown as ResourceStore,
      replicas: {
        partitions: () => replicas as unknown as Partition[],
        subscribe: (listener) => {
          changed = (replica) => listener(replica as unknown as Partition)
          return () => undefined
        },
      },
    })
    await time.advance(2000)
    assert.equal(reports.length, 1)
  }

  async function traffic(replica: Replica, rateIn: number, rateOut: number): Promise<unknown> {
    replica.log.appendedBytes += (rateIn * SAMPLE_MS) / 1000
    replica.stats.bytesOut += (rateOut * SAMPLE_MS) / 1000
    await time.advance(SAMPLE_MS)
    const load = reports.at(-1)?.replicas[replica.key]
    return load && [load.bytesInPerSecond, load.bytesOutPerSecond]
  }

  it('writes once per interval at rest, and takes up a shorter interval at once', async () => {
    await start([new Replica()])
    await time.advance(SAMPLE_MS)
    reports = []
    await time.advance(HOUR_MS)
    assert.equal(reports.length, 12)
    configs.update({ dynamicDefault: { 'ottla.load.report.interval.ms': '1000' } })
    await time.advance(5000)
    assert.equal(reports.length, 17)
  })

  it('writes early for a material change only, and smooths a peak', async () => {
    const replica = new Replica()
    await start([replica])
    await time.advance(SAMPLE_MS + HOUR_MS)
    replica.log.sizeBytes *= 2
    assert.deepEqual(await traffic(replica, 100_000, 0), [0, 0])
    await traffic(replica, 100_000_000, 0)
    const rate = reports.at(-1)?.replicas['t-0']?.bytesInPerSecond ?? 0
    assert.ok(rate > 400_000 && rate < 1_000_000, `${rate}`)
  })

  it('has the true rates of a young replica, without its catching up or the consumers that have left it', async () => {
    const replica = Object.assign(new Replica(), { entry: { isr: [1] } })
    await start([replica])
    assert.equal(await traffic(replica, 1e9, 0), undefined)
    assert.equal(reports.at(-1)?.otherBytes, 900)
    replica.entry.isr.push(0)
    changed(replica)
    assert.deepEqual(await traffic(replica, 1000, 3000), [1000, 3000])
    replica.isLeader = false
    changed(replica)
    assert.deepEqual(await traffic(replica, 1000, 0), [1000, 0])
  })

  it('lists the largest and the busiest of many replicas, and averages the others', async () => {
    const [large, written, read] = [new Replica(), new Replica(), new Replica()]
    const all = [...Array.from({ length: 10_000 }, () => new Replica()), large, written, read]
    for (const [index, replica] of all.entries()) replica.key = `t-${index}`
    await start(all)
    large.log.sizeBytes = written.log.appendedBytes = read.stats.bytesOut = 1e6
    await time.advance(SAMPLE_MS)
    const { replicas = {}, unlisted } = reports.at(-1) ?? {}
    assert.equal(Object.keys(replicas).length, 400)
    assert.ok([large, written, read].every(({ key }) => key in replicas))
    assert.deepEqual(unlisted, { sizeBytes: 100, bytesInPerSecond: 0, bytesOutPerSecond: 0 })
  })

  it('warns once while the store refuses, and goes on afterwards', async () => {
    await start([new Replica()])
    isForbidden = true
    await time.advance(HOUR_MS)
    isForbidden = false
    await time.advance(300_000)
    assert.deepEqual([warnings, reports.length], [1, 2])
  })
})
