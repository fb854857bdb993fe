import assert from 'node:assert/strict'
import type { Clock } from '../../common/clock.ts'
import { silentLogger } from '../../common/logger.ts'
import { SeededRandom } from '../../common/random.ts'
import { ManualTime, settle } from '../../common/testing/manual-time.ts'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { recordingLogger } from '../../common/testing/recording-logger.ts'
import { brokerObjectName } from '../../crds/types/broker.ts'
import { leaseName, type Lease } from '../../crds/types/lease.ts'
import { openLocalStore, type LocalStore } from '../../store/local/local-store.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { StoreError, type ResourceStore, type StoreErrorReason } from '../../store/resource-store.ts'
import type { HealthProbe } from './health-probe.ts'
import { LeaseKeeper, type LeaseLostError } from './lease-keeper.ts'

const ref = { namespace: LOCAL_NAMESPACE, name: leaseName(3) }

/** A probe that a test answers. */
class TestProbe implements HealthProbe {
  answer: 'well' | 'failing' | 'hanging' = 'well'
  checks = 0
  readonly #hanging: PromiseWithResolvers<undefined>[] = []

  check(): Promise<void> {
    this.checks++
    if (this.answer === 'well') return Promise.resolve()
    if (this.answer === 'failing') return Promise.reject(new Error('EIO'))
    const hanging = Promise.withResolvers<undefined>()
    this.#hanging.push(hanging)
    return hanging.promise.then(() => undefined)
  }

  goOn(): void {
    this.answer = 'well'
    for (const hanging of this.#hanging.splice(0)) hanging.resolve(undefined)
  }

  close(): void {
    // Holds nothing.
  }
}

describe('LeaseKeeper', () => {
  let time: ManualTime
  let store: LocalStore
  let probe: TestProbe
  let lost: LeaseLostError[]
  let outage: StoreErrorReason | undefined

  beforeEach(async () => {
    time = new ManualTime()
    probe = new TestProbe()
    lost = []
    outage = undefined
    const random = new SeededRandom(1)
    store = await openLocalStore({ disk: new MemoryDisk(), folder: '/m', clock: time, random, logger: silentLogger })
  })

  const keeper = (incarnation: string, clock: Clock = time, logger = silentLogger): LeaseKeeper => {
    const failing: ResourceStore = {
      namespace: store.namespace,
      get: (...args) => (outage === undefined ? store.get(...args) : Promise.reject(new StoreError(outage, 'away'))),
      list: (...args) => store.list(...args),
      create: (...args) => store.create(...args),
      patch: (...args) =>
        outage === undefined ? store.patch(...args) : Promise.reject(new StoreError(outage, 'away')),
      delete: (...args) => store.delete(...args),
      watch: (...args) => store.watch(...args),
    }
    return new LeaseKeeper({
      store: failing,
      namespace: LOCAL_NAMESPACE,
      brokerId: 3,
      incarnation,
      clock,
      timers: time,
      logger,
      probe,
      heartbeatIntervalMs: 2000,
      sessionTimeoutMs: 6000,
      onLost: (reason) => lost.push(reason),
    })
  }
  const lease = async (): Promise<Lease['spec'] | undefined> => (await store.get('Lease', ref))?.spec

  it('makes the lease, and renews it at each interval after a probe', async () => {
    const kept = keeper('a')
    await kept.acquire()
    const first = await lease()
    assert.deepEqual(first, {
      holderIdentity: 'a',
      leaseDurationSeconds: 6,
      renewTime: '2026-01-01T00:00:00.000000Z',
    })
    await time.advance(1999)
    assert.equal(probe.checks, 0)
    await time.advance(1)
    assert.deepEqual(await lease(), { ...first, renewTime: '2026-01-01T00:00:02.000000Z' })
    await time.advance(8000)
    assert.equal(probe.checks, 5)
    assert.equal((await lease())?.renewTime, '2026-01-01T00:00:10.000000Z')
    kept.close()
    assert.equal(time.pendingCount, 0)
  })

  it('renews once at each interval, though it was acquired again when the rest of a registration failed', async () => {
    const kept = keeper('a')
    await kept.acquire()
    await time.advance(500)
    await kept.acquire()
    await time.advance(8000)
    assert.equal(probe.checks, 4)
    kept.close()
    assert.equal(time.pendingCount, 0)
  })

  it('writes another time with each renewal, also where the wall clock goes back', async () => {
    let wallMs = Date.UTC(2026, 0, 1)
    await keeper('a', { wallMs: () => wallMs, monotonicMs: () => time.monotonicMs() }).acquire()
    const seen = new Set([(await lease())?.renewTime])
    for (const stepMs of [0, -3_600_000, 0]) {
      wallMs += stepMs
      await time.advance(2000)
      seen.add((await lease())?.renewTime)
    }
    assert.equal(seen.size, 4)
  })

  it('renews nothing while the probe fails or hangs', async () => {
    const kept = keeper('a')
    await kept.acquire()
    probe.answer = 'failing'
    await time.advance(4000)
    assert.ok(probe.checks > 1, 'it is tried again')
    assert.equal((await lease())?.renewTime, '2026-01-01T00:00:00.000000Z')
    probe.answer = 'well'
    await time.advance(500)
    const renewed = (await lease())?.renewTime
    assert.notEqual(renewed, '2026-01-01T00:00:00.000000Z')
    probe.answer = 'hanging'
    await time.advance(2000)
    const { checks } = probe
    await time.advance(60_000)
    assert.equal(probe.checks, checks, 'one check at a time')
    assert.equal((await lease())?.renewTime, renewed)
    assert.equal(lost.length, 0)
  })

  it('says that it runs while the probe does not pass, until it renews again', async () => {
    const marks = async (): Promise<string | undefined> =>
      (await store.get('Lease', ref))?.metadata.annotations?.['ottla.dev/unhealthy']
    const kept = keeper('a')
    await kept.acquire()
    await time.advance(10_000)
    assert.equal(await marks(), undefined)
    for (const answer of ['failing', 'hanging'] as const) {
      probe.answer = answer
      await time.advance(6000)
      const first = await marks()
      assert.ok(first, answer)
      await time.advance(3000)
      assert.notEqual(await marks(), first, 'it says so again and again')
      probe.goOn()
      await time.advance(2500)
      assert.equal(await marks(), undefined)
      assert.equal(Date.parse((await lease())?.renewTime ?? '') > time.wallMs() - 2500, true)
    }
    assert.equal(lost.length, 0)
  })

  it('logs once why it reports a failed disk, and when that ends', async () => {
    const { logger, lines } = recordingLogger()
    await keeper('a', time, logger).acquire()
    for (const [answer, line] of [
      ['failing', 'the disk check failed'],
      ['hanging', 'the disk check is slow'],
    ] as const) {
      probe.answer = answer
      await time.advance(9000)
      probe.goOn()
      await time.advance(2500)
      assert.deepEqual(
        lines.splice(0).map(({ msg }) => msg.split(',')[0]),
        [line, "the broker's Lease is renewed again"],
      )
    }
  })

  it('ends also while its probe hangs', async () => {
    const old = keeper('a')
    await old.acquire()
    probe.answer = 'hanging'
    await time.advance(3000)
    await keeper('b').acquire()
    await time.advance(10_000)
    assert.equal(lost.length, 1)
    probe.goOn()
    await time.advance(10_000)
    assert.equal(lost.length, 1)
    assert.equal((await lease())?.holderIdentity, 'b')
  })

  it('ends when a new incarnation has taken the lease, and not before', async () => {
    const old = keeper('a')
    await old.acquire()
    const successor = keeper('b')
    await successor.acquire()
    assert.equal(lost.length, 0)
    await time.advance(2000)
    assert.equal(lost.length, 1)
    assert.match(String(lost.at(0)), /broker 3 was taken over by another process \(b holds the Lease, not a\)/)
    await time.advance(10_000)
    assert.equal(lost.length, 1, 'it says so once')
    const kept = await lease()
    assert.deepEqual([kept?.holderIdentity, kept?.renewTime], ['b', '2026-01-01T00:00:12.000000Z'])
    // It ends in order now, which must not end its successor.
    await old.release()
    assert.equal((await lease())?.holderIdentity, 'b')
  })

  for (const reason of ['Unavailable', 'UnknownOutcome'] as const) {
    it(`outlives an outage of the store (${reason}), and renews soon after it`, async () => {
      await keeper('a').acquire()
      outage = reason
      await time.advance(120_000)
      assert.equal(lost.length, 0)
      outage = undefined
      await time.advance(500)
      assert.equal(Date.parse((await lease())?.renewTime ?? ''), time.wallMs() - (time.monotonicMs() % 500))
    })
  }

  it('makes a lease again that someone removed, unless a successor has registered', async () => {
    await keeper('a').acquire()
    await store.delete('Lease', ref)
    await time.advance(2000)
    assert.equal((await lease())?.holderIdentity, 'a')
    const broker = { namespace: LOCAL_NAMESPACE, name: brokerObjectName(3) }
    await store.create({ kind: 'Broker', metadata: broker, spec: { brokerId: 3 } })
    const status = { incarnation: 'b' }
    await store.patch('Broker', broker, [{ op: 'add', path: '/status', value: status }], { subresource: 'status' })
    await store.delete('Lease', ref)
    await time.advance(2000)
    assert.equal(await lease(), undefined)
    assert.equal(lost.length, 1)
  })

  it('gives the lease up when it stops in order, after a renewal that is under way', async () => {
    const kept = keeper('a')
    await kept.acquire()
    const advancing = time.advance(2000)
    const released = kept.release()
    await Promise.all([advancing, released])
    assert.equal((await lease())?.holderIdentity, '')
    await time.advance(10_000)
    await settle()
    assert.equal((await lease())?.holderIdentity, '')
    assert.equal(lost.length, 0)
    const next = keeper('b')
    await next.acquire()
    assert.equal((await lease())?.holderIdentity, 'b')
  })
})
