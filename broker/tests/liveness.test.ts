import assert from 'node:assert/strict'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { systemClock } from '../../common/clock.ts'
import { TimingWheel } from '../../common/timing-wheel.ts'
import type { HealthProbe } from '../metadata/health-probe.ts'
import { TestCluster } from '../testing/test-cluster.ts'

/** A disk that a test makes hang. */
class HangingProbe implements HealthProbe {
  #hanging: PromiseWithResolvers<undefined> | undefined

  hang(): void {
    this.#hanging = Promise.withResolvers()
  }

  goOn(): void {
    this.#hanging?.resolve(undefined)
    this.#hanging = undefined
  }

  async check(): Promise<void> {
    await this.#hanging?.promise
  }

  close(): void {
    this.goOn()
  }
}

describe('a cluster of three brokers', function () {
  this.timeout(60_000)
  it('fences a broker whose disk hangs, goes on without it, and takes it back', async () => {
    const probes = [0, 1, 2].map(() => new HangingProbe())
    const cluster = await TestCluster.start({
      brokers: 3,
      config: { 'broker.session.timeout.ms': '1000', 'broker.heartbeat.interval.ms': '100' },
      probeOf: (brokerId) => probes[brokerId] ?? new HangingProbe(),
    })
    const { metadata } = cluster.broker
    const timers = new TimingWheel(systemClock)
    const until = async (what: string, condition: () => boolean): Promise<void> => {
      assert.ok(await metadata.waitFor(condition, { timers, timeoutMs: 30_000 }), `still not so: ${what}`)
    }
    const entries = (): NonNullable<ReturnType<typeof metadata.entry>>[] =>
      [...metadata.keys()].flatMap((key) => metadata.entry(key) ?? [])
    try {
      await cluster.createTopic('orders', {
        partitions: 6,
        replicas: 3,
        configs: { 'min.insync.replicas': '2' },
      })
      assert.ok(entries().some(({ leader }) => leader === 1))
      probes[1]?.hang()
      await until('1 is fenced', () => metadata.brokers()[1]?.isFenced === true)
      await until('others lead, without 1', () =>
        entries().every(
          ({ leader, isr, elr }) =>
            leader !== 1 && leader !== -1 && [...isr].sort().join() === '0,2' && elr.length === 0,
        ),
      )
      probes[1]?.goOn()
      await until('1 lives again', () => metadata.brokers()[1]?.isFenced === false)
      await until('1 is in all ISRs again', () => entries().every(({ isr }) => isr.length === 3))
    } finally {
      for (const probe of probes) probe.goOn()
      timers.close()
      await cluster.close()
    }
  })

  it('fences a broker whose data dir is offline, although it runs and its disk is well again', async () => {
    let isBroken = false
    const disk = new MemoryDisk({
      folders: ['/data'],
      fault: ({ path }) => (isBroken && path.startsWith('/data/broker-1/') ? 'EIO' : undefined),
    })
    const config = { 'broker.session.timeout.ms': '1000', 'broker.heartbeat.interval.ms': '100' }
    const cluster = await TestCluster.start({ brokers: 3, disk, config })
    const { metadata } = cluster.broker
    const timers = new TimingWheel(systemClock)
    try {
      await cluster.createTopic('orders', { partitions: 3, replicas: 3 })
      isBroken = true
      const { logs } = cluster.brokers[1] ?? cluster.broker
      for (const log of logs.logs()) await log.truncateFullyAndStartAt(7).catch(() => undefined)
      assert.ok(logs.isOffline)
      isBroken = false
      const isFenced = (): boolean => metadata.brokers()[1]?.isFenced === true
      assert.ok(await metadata.waitFor(isFenced, { timers, timeoutMs: 30_000 }), 'it is not fenced')
    } finally {
      timers.close()
      await cluster.close()
    }
  })
})
