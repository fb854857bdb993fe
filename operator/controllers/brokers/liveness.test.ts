import assert from 'node:assert/strict'
import type { Clock } from '../../../common/clock.ts'
import { silentLogger } from '../../../common/logger.ts'
import { SeededRandom } from '../../../common/random.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import { MemoryDisk } from '../../../common/testing/memory-disk.ts'
import { recordingLogger } from '../../../common/testing/recording-logger.ts'
import { brokerObjectName, type Broker, type BrokerStatus } from '../../../crds/types/broker.ts'
import { LiveConfig } from '../../../config/live-config.ts'
import { BrokerConfig } from '../../../config/resolve.ts'
import { leaseName } from '../../../crds/types/lease.ts'
import { openLocalStore, type LocalStore } from '../../../store/local/local-store.ts'
import { entryPointer, type PartitionEntry } from '../../../crds/types/partition-slice.ts'
import { LOCAL_NAMESPACE, type ObjectRef } from '../../../crds/types/resource.ts'
import { StoreError, type ResourceStore } from '../../../store/resource-store.ts'
import { TOPIC_FINALIZER } from '../../../crds/types/topic.ts'
import { BrokerController } from './broker-controller.ts'
import { startControllers, type Controllers } from '../controller-manager.ts'
import { LivenessController } from './liveness-controller.ts'
import { SettlementController } from '../settlement-controller.ts'
import { SliceCache } from '../slice-cache.ts'

const ref = (name: string): ObjectRef => ({ namespace: LOCAL_NAMESPACE, name })

/** Controllers on a local store, and brokers that do nothing but renew their leases, in time that the test moves. */
class World {
  readonly time = new ManualTime()
  readonly store: LocalStore
  /** What the controllers work on; may be taken away. */
  readonly outage = { isOn: false, patches: 0 }
  readonly log = recordingLogger()
  readonly events: string[] = []
  readonly #renewing = new Map<number, string>()
  readonly #controllers: Controllers[] = []
  #incarnations = 0

  constructor(store: LocalStore) {
    this.store = store
  }

  static async open(): Promise<World> {
    const clock = new ManualTime()
    const random = new SeededRandom(7)
    const store = await openLocalStore({
      disk: new MemoryDisk(),
      folder: '/m',
      clock,
      random,
      logger: silentLogger,
    })
    return new World(store)
  }

  startControllers(store: ResourceStore = this.#withOutages()): Controllers {
    const { time } = this
    const controllers = startControllers({
      store,
      clock: time,
      timers: time,
      logger: this.log.logger,
      notices: { tell: ({ metadata }, { message }) => this.events.push(`${metadata.name} ${message}`) },
      random: new SeededRandom(3),
      config: new BrokerConfig(),
    })
    this.#controllers.push(controllers)
    return controllers
  }

  async close(): Promise<void> {
    this.#renewing.clear()
    await Promise.all(this.#controllers.map((controllers) => controllers.close()))
    await this.store.close()
  }

  /** A new process of a broker: takes the lease, registers, renews from now on. */
  async startBroker(brokerId: number, directoryId = `directory-${brokerId}`): Promise<string> {
    const incarnation = `${brokerId}.${++this.#incarnations}`
    await this.takeLease(brokerId, incarnation)
    const name = ref(brokerObjectName(brokerId))
    if ((await this.store.get('Broker', name)) === undefined) {
      await this.store.create({ kind: 'Broker', metadata: name, spec: { brokerId } })
    }
    const { acknowledged, conditions } = (await this.broker(brokerId)).status ?? {}
    const value = { incarnation, directoryId, acknowledged, conditions }
    await this.store.patch('Broker', name, [{ op: 'add', path: '/status', value }], { subresource: 'status' })
    await this.time.advance(0)
    assert.equal((await this.broker(brokerId)).status?.acknowledged?.incarnation, incarnation)
    return incarnation
  }

  async takeLease(brokerId: number, incarnation: string): Promise<void> {
    const lease = ref(leaseName(brokerId))
    const spec = { holderIdentity: incarnation, leaseDurationSeconds: 6, renewTime: this.#now() }
    if ((await this.store.get('Lease', lease)) === undefined) {
      await this.store.create({ kind: 'Lease', metadata: lease, spec })
    } else {
      await this.store.patch('Lease', lease, [{ op: 'replace', path: '/spec', value: spec }])
    }
    this.renew(brokerId, incarnation)
  }

  /** Renews every 2 s, while it holds the lease and lives. */
  renew(brokerId: number, incarnation: string): void {
    this.#renewing.set(brokerId, incarnation)
    this.time.schedule(2000, () => {
      if (this.#renewing.get(brokerId) !== incarnation) return
      void this.store
        .patch('Lease', ref(leaseName(brokerId)), [
          { op: 'test', path: '/spec/holderIdentity', value: incarnation },
          { op: 'replace', path: '/spec/renewTime', value: this.#now() },
        ])
        .then(() => this.renew(brokerId, incarnation))
    })
  }

  /** Returns the incarnation that renews no more. */
  stopRenewing(brokerId: number): string {
    const incarnation = this.#renewing.get(brokerId)
    assert.ok(incarnation)
    this.#renewing.delete(brokerId)
    return incarnation
  }

  async setStatus(brokerId: number, change: Partial<BrokerStatus>): Promise<void> {
    const operations = Object.entries(change).map(([field, value]) => {
      return { op: 'add', path: `/status/${field}`, value } as const
    })
    await this.store.patch('Broker', ref(brokerObjectName(brokerId)), operations, { subresource: 'status' })
    await this.time.advance(0)
  }

  async broker(brokerId: number): Promise<Broker> {
    const broker = await this.store.get('Broker', ref(brokerObjectName(brokerId)))
    assert.ok(broker)
    return broker
  }

  async fenced(brokerId: number): Promise<string> {
    const condition = (await this.broker(brokerId)).status?.conditions?.find(({ type }) => type === 'Fenced')
    return `${condition?.status ?? ''} ${condition?.reason ?? ''}`
  }

  async createTopic(name: string, partitions: number, minIsr = 1): Promise<void> {
    await this.store.create({
      kind: 'Topic',
      metadata: { ...ref(name), finalizers: [TOPIC_FINALIZER] },
      spec: { partitions, replicas: 3, config: { 'min.insync.replicas': String(minIsr) } },
    })
    await this.time.advance(100)
    assert.equal((await this.entries()).filter(([key]) => key.startsWith(`${name}-`)).length, partitions)
  }

  async entries(): Promise<[string, PartitionEntry][]> {
    return (await this.store.list('PartitionSlice')).flatMap(({ spec }) => Object.entries(spec.entries))
  }

  async numberOf(brokerId: number, entry: PartitionEntry): Promise<boolean> {
    const epoch = (await this.broker(brokerId)).status?.acknowledged?.brokerEpoch
    return entry.brokerEpochs[entry.replicas.indexOf(brokerId)] === epoch
  }

  #now(): string {
    return new Date(this.time.wallMs()).toISOString().replace('Z', '000Z')
  }

  #withOutages(): ResourceStore {
    const { store, outage } = this
    const guard = async <T>(operation: () => Promise<T>): Promise<T> => {
      if (outage.isOn) throw new StoreError('Unavailable', 'away')
      return await operation()
    }
    return {
      namespace: store.namespace,
      get: (...args) => guard(() => store.get(...args)),
      list: (...args) => guard(() => store.list(...args)),
      create: (...args) => guard(() => store.create(...args)),
      patch: (...args) => {
        if (args[0] === 'PartitionSlice') outage.patches++
        return guard(() => store.patch(...args))
      },
      delete: (...args) => guard(() => store.delete(...args)),
      watch: (...args) => store.watch(...args),
    }
  }
}

describe('liveness', () => {
  let world: World
  beforeEach(async () => {
    world = await World.open()
  })
  afterEach(async () => {
    await world.close()
  })

  const startThree = async (): Promise<void> => {
    for (const brokerId of [0, 1, 2]) await world.startBroker(brokerId)
  }
  const startWithoutControllers = async (): Promise<void> => {
    const controllers = world.startControllers()
    await startThree()
    await controllers.close()
  }
  const isDoneBy = (entries: readonly [string, PartitionEntry][], brokerId: number): boolean =>
    entries.every(([, entry]) => {
      const number = entry.brokerEpochs[entry.replicas.indexOf(brokerId)]
      return number === -1 && entry.leader !== brokerId && entry.leader !== -1 && !entry.isr.includes(brokerId)
    })

  it('says why each leader moved, in the log and on the Topic', async () => {
    world.startControllers()
    await startThree()
    await world.createTopic('orders', 1)
    world.stopRenewing(0)
    await world.time.advance(10_000)
    await world.setStatus(1, { offline: ['orders-0'] })
    assert.deepEqual(
      world.log.lines.flatMap(({ changes }) => changes ?? []),
      [
        'leader 0 -> 1, isr [0,1,2] -> [1,2]: broker 0 is fenced (LeaseExpired)',
        'leader 1 -> 2, isr [1,2] -> [2]: broker 1 reports its replica as offline',
      ].map((change) => ({ change, partitions: ['orders-0'] })),
    )
    assert.match(world.events.join('\n'), /^orders .* partition 0, leader 0 -> 1: broker 0 is fenced/m)
  })

  it('fences a broker that died: all its partitions in one patch a slice', async () => {
    world.startControllers()
    await startThree()
    await world.createTopic('orders', 100, 2)
    await world.time.advance(60_000)
    assert.equal(await world.fenced(1), 'False Acknowledged')
    const slices = (await world.store.list('PartitionSlice')).length
    world.stopRenewing(1)
    await world.time.advance(5_000)
    assert.ok(!isDoneBy(await world.entries(), 1))
    world.outage.patches = 0
    await world.time.advance(4_000)
    assert.equal(await world.fenced(1), 'True LeaseExpired')
    assert.ok(isDoneBy(await world.entries(), 1))
    assert.equal(world.outage.patches, slices)
    assert.ok((await world.entries()).every(([, { isr, elr }]) => isr.length === 2 && elr.length === 0))
    await world.time.advance(60_000)
    assert.equal(world.outage.patches, slices, 'and nothing more')
  })

  it('gives a fenced broker its number back when it renews again', async () => {
    world.startControllers()
    await startThree()
    await world.createTopic('orders', 10)
    const incarnation = world.stopRenewing(2)
    await world.time.advance(10_000)
    assert.ok(isDoneBy(await world.entries(), 2))
    world.renew(2, incarnation)
    await world.time.advance(4_000)
    assert.equal(await world.fenced(2), 'False LeaseRenewed')
    for (const [, entry] of await world.entries()) {
      assert.ok(await world.numberOf(2, entry))
      assert.ok(!entry.isr.includes(2), 'the leader decides of the ISR')
    }
  })

  it('elects a leader as soon as an eligible replica lives again', async () => {
    world.startControllers()
    await startThree()
    await world.createTopic('orders', 6)
    world.stopRenewing(0)
    await world.time.advance(10_000)
    world.stopRenewing(1)
    await world.time.advance(10_000)
    const incarnation = world.stopRenewing(2)
    await world.time.advance(30_000)
    assert.equal(await world.fenced(2), 'False Acknowledged', 'nobody could take over')
    await world.startBroker(0)
    await world.time.advance(10_000)
    // Only 2 holds everything.
    assert.ok((await world.entries()).every(([, { leader, isr }]) => leader === -1 && isr.join() === '2'))
    world.renew(2, incarnation)
    await world.time.advance(4_000)
    assert.ok((await world.entries()).every(([, { leader }]) => leader === 2))
  })

  it('lets replicas lead that were not there when the partition was made, once the one that was is lost', async () => {
    world.startControllers()
    await startThree()
    for (const brokerId of [1, 2]) {
      world.stopRenewing(brokerId)
      await world.time.advance(10_000)
    }
    await world.createTopic('orders', 3, 2)
    for (const [, { replicas, isr, elr }] of await world.entries()) {
      assert.deepEqual([isr, elr], [[0], replicas.filter((id) => id !== 0)])
    }
    await world.startBroker(0, 'another')
    assert.ok((await world.entries()).every(([, { leader }]) => leader === -1))
    await world.startBroker(1)
    for (const [, { leader, isr, elr }] of await world.entries()) assert.deepEqual([leader, isr, elr], [1, [1], [2]])
  })

  it('keeps eligible replicas when min.insync.replicas changes, as long as the ISR is too small', async () => {
    world.startControllers()
    await startThree()
    await world.createTopic('orders', 3, 2)
    for (const brokerId of [1, 2]) {
      world.stopRenewing(brokerId)
      await world.time.advance(10_000)
    }
    for (const [minIsr, elr] of [
      [3, 1],
      [2, 1],
      [1, 0],
      [2, 0],
    ] as const) {
      const value = { 'min.insync.replicas': String(minIsr) }
      await world.store.patch('Topic', ref('orders'), [{ op: 'replace', path: '/spec/config', value }])
      await world.time.advance(100)
      for (const [, entry] of await world.entries()) {
        assert.deepEqual([entry.minIsr, entry.isr, entry.elr.length], [minIsr, [0], elr])
      }
    }
  })

  for (const [who, brokerId] of [
    ['an eligible replica', 1],
    ['the last in-sync replica', 0],
  ] as const) {
    it(`lets ${who} lead when min.insync.replicas was lowered while nobody led`, async () => {
      world.startControllers()
      await startThree()
      await world.createTopic('orders', 3, 2)
      // Somebody has to be alive.
      await world.startBroker(3)
      for (const dying of [2, 1, 0]) {
        world.stopRenewing(dying)
        await world.time.advance(10_000)
      }
      for (const [, { leader, isr, elr }] of await world.entries()) assert.deepEqual([leader, isr, elr], [-1, [0], [1]])
      const value = { 'min.insync.replicas': '1' }
      await world.store.patch('Topic', ref('orders'), [{ op: 'replace', path: '/spec/config', value }])
      await world.time.advance(1000)
      assert.ok((await world.entries()).every(([, { minIsr }]) => minIsr === 2))
      await world.startBroker(brokerId)
      await world.time.advance(1000)
      for (const [, { leader, isr, elr, minIsr }] of await world.entries()) {
        assert.deepEqual([leader, isr, elr, minIsr], [brokerId, [brokerId], [], 1])
      }
    })
  }

  it('takes a new holder of the lease for the end of the old one', async () => {
    world.startControllers()
    await startThree()
    await world.createTopic('orders', 10)
    await world.takeLease(0, 'other')
    await world.time.advance(3_000)
    assert.equal(await world.fenced(0), 'True LeaseTaken')
    assert.ok(isDoneBy(await world.entries(), 0))
  })

  it('elects others for a dead broker while the acknowledgement of another one is stuck', async () => {
    const { store, time } = world
    let isSlow = false
    const slow: ResourceStore = {
      namespace: store.namespace,
      get: (...args) => store.get(...args),
      list: async (...args) => {
        // Many Topics are more than a busy API server can list in time.
        if (!isSlow || args[0] !== 'Topic') return await store.list(...args)
        await new Promise<void>((resolve) => time.schedule(10_000, resolve))
        throw new StoreError('Unavailable', 'it took too long')
      },
      create: (...args) => store.create(...args),
      patch: (...args) => store.patch(...args),
      delete: (...args) => store.delete(...args),
      watch: (...args) => store.watch(...args),
    }
    world.startControllers(slow)
    await startThree()
    await world.createTopic('orders', 10)
    isSlow = true
    world.stopRenewing(0)
    await time.advance(5_000)
    await world.setStatus(2, { incarnation: 'next' })
    while (!(await world.fenced(0)).startsWith('True')) await time.advance(100)
    await time.advance(100)
    assert.ok((await world.entries()).every(([, { leader }]) => leader !== 0))
    isSlow = false
    await time.advance(25_000)
    assert.equal((await world.broker(2)).status?.acknowledged?.incarnation, 'next')
  })

  it('makes one event of a restart that is faster than detection', async () => {
    world.startControllers()
    await startThree()
    await world.createTopic('orders', 10)
    const before = (await world.entries()).map(([, { partitionEpoch }]) => partitionEpoch)
    world.stopRenewing(1)
    await world.time.advance(3_000)
    await world.startBroker(1)
    await world.time.advance(20_000)
    const entries = await world.entries()
    assert.ok(entries.every(([, { partitionEpoch }], index) => partitionEpoch === (before[index] ?? 0) + 1))
    for (const [, entry] of entries) {
      assert.ok(await world.numberOf(1, entry))
      assert.ok(entry.isr.includes(1) && entry.leader !== -1)
    }
  })

  it('ends the fencing of a broker that starts again, with its acknowledgement', async () => {
    world.startControllers()
    await startThree()
    await world.createTopic('orders', 10)
    world.stopRenewing(1)
    await world.time.advance(10_000)
    await world.startBroker(1)
    assert.equal(await world.fenced(1), 'False Acknowledged')
    for (const [, entry] of await world.entries()) assert.ok(await world.numberOf(1, entry))
  })

  it('shows topics as not ready while no broker runs, also to a new operator, and keeps their entries', async () => {
    const reasons = async (): Promise<unknown[]> => {
      const topics = await world.store.list('Topic')
      return [...new Set(topics.map(({ status }) => status?.conditions?.find(({ type }) => type === 'Ready')?.reason))]
    }
    world.startControllers()
    await startThree()
    await world.createTopic('silent', 3)
    const before = await world.entries()
    const ids = (await world.store.list('Broker')).map(({ spec }) => spec.brokerId)
    const stopped = ids.map((brokerId) => [brokerId, world.stopRenewing(brokerId)] as const)
    await world.time.advance(10_000)
    assert.deepEqual(await reasons(), ['LeaderDown'])
    const brokers = await world.store.list('Broker')
    world.startControllers()
    await world.time.advance(3000)
    assert.deepEqual(await world.store.list('Broker'), brokers)
    for (const [brokerId, incarnation] of stopped) world.renew(brokerId, incarnation)
    await world.time.advance(5000)
    assert.deepEqual(await reasons(), ['Placed'])
    assert.deepEqual(await world.entries(), before)
  })

  it('fences nobody after an outage of the store', async () => {
    world.startControllers()
    await startThree()
    await world.createTopic('orders', 10)
    const incarnations = [0, 1, 2].map((brokerId) => world.stopRenewing(brokerId))
    world.outage.isOn = true
    await world.time.advance(120_000)
    world.outage.isOn = false
    world.outage.patches = 0
    await world.time.advance(4_000)
    incarnations.forEach((incarnation, brokerId) => world.renew(brokerId, incarnation))
    await world.time.advance(60_000)
    assert.equal(world.outage.patches, 0)
    for (const brokerId of [0, 1, 2]) assert.equal(await world.fenced(brokerId), 'False Acknowledged')
  })

  it('fences nobody when the operator itself was frozen', async () => {
    world.startControllers()
    await startThree()
    world.outage.patches = 0
    await world.time.freeze(3_600_000)
    await world.time.advance(10_000)
    for (const brokerId of [0, 1, 2]) assert.equal(await world.fenced(brokerId), 'False Acknowledged')
  })

  it('fences nobody by what it had read before it was frozen', async () => {
    const frozen = { isArmed: false, readings: 0, aheadMs: 0 }
    const clock: Clock = {
      wallMs: () => world.time.wallMs(),
      monotonicMs: () => {
        // The third reading of a look comes when its reads are judged, before anything is written.
        if (frozen.isArmed && ++frozen.readings === 3) frozen.aheadMs += 60_000
        return world.time.monotonicMs() + frozen.aheadMs
      },
    }
    await startWithoutControllers()
    const controller = new LivenessController({
      store: world.store,
      namespace: LOCAL_NAMESPACE,
      clock,
      timers: world.time,
      logger: silentLogger,
      sessionTimeoutMs: 6000,
    })
    controller.start()
    controller.lead()
    await world.time.advance(4_000)
    world.stopRenewing(1)
    await world.time.advance(3_500)
    for (let look = 0; look < 10; look++) {
      Object.assign(frozen, { isArmed: true, readings: 0 })
      await world.time.advance(1_000)
    }
    await controller.close()
    assert.notEqual(await world.fenced(1), 'True LeaseExpired')
  })

  it('fences no incarnation but the one that it judged', async () => {
    const incarnation = 'another'
    const { store } = world
    const racing: ResourceStore = {
      namespace: store.namespace,
      get: (...args) => store.get(...args),
      list: (...args) => store.list(...args),
      create: (...args) => store.create(...args),
      patch: async (...args) => {
        const isFencing = args[2].some(({ path }) => path === '/status/conditions')
        if (isFencing) {
          const registration = { op: 'add', path: '/status/incarnation', value: incarnation } as const
          await store.patch('Broker', ref(brokerObjectName(1)), [registration], { subresource: 'status' })
        }
        return await store.patch(...args)
      },
      delete: (...args) => store.delete(...args),
      watch: (...args) => store.watch(...args),
    }
    await startWithoutControllers()
    const { clock, timers } = { clock: world.time, timers: world.time }
    const namespace = LOCAL_NAMESPACE
    const options = { store: racing, namespace, clock, timers, logger: silentLogger, sessionTimeoutMs: 6000 }
    const controller = new LivenessController(options)
    controller.start()
    controller.lead()
    await world.time.advance(4_000)
    world.stopRenewing(1)
    await world.time.advance(20_000)
    await controller.close()
    assert.equal((await world.broker(1)).status?.incarnation, incarnation)
    assert.notEqual(await world.fenced(1), 'True LeaseExpired')
  })

  describe('beside another operator', () => {
    /**
     * Broker 1 starts again, and another operator acknowledges it with 100, entries first, right after the `nth` list of a
     * controller; returns the numbers that the controller has given to it, and the one it has in the end.
     */
    const race = async (
      nth: number,
      run: (store: ResourceStore) => Promise<unknown>,
    ): Promise<{ given: readonly unknown[]; atEnd: unknown }> => {
      const { store } = world
      const [[key, before] = []] = await world.entries()
      assert.ok(key !== undefined && before !== undefined)
      const slice = ref((await store.list('PartitionSlice'))[0]?.metadata.name ?? '')
      const index = before.replicas.indexOf(1)
      const restart = async (): Promise<void> => {
        const brokerEpochs = before.brokerEpochs.with(index, 100)
        const value = { ...before, brokerEpochs, partitionEpoch: before.partitionEpoch + 1 }
        await world.setStatus(1, { incarnation: 'next' })
        await store.patch('PartitionSlice', slice, [{ op: 'replace', path: entryPointer(key), value }])
        await world.setStatus(1, { acknowledged: { incarnation: 'next', brokerEpoch: 100 } })
      }
      let lists = 0
      const given: unknown[] = []
      await run({
        namespace: store.namespace,
        get: (...args) => store.get(...args),
        list: async (...args) => {
          const objects = await store.list(...args)
          if (++lists === nth) await restart()
          return objects
        },
        create: (...args) => store.create(...args),
        patch: async (...args) => {
          const patched = await store.patch(...args)
          if (patched.kind === 'PartitionSlice') given.push(patched.spec.entries[key]?.brokerEpochs[index])
          return patched
        },
        delete: (...args) => store.delete(...args),
        watch: (...args) => store.watch(...args),
      })
      assert.ok(lists >= nth)
      return { given, atEnd: (await world.entries())[0]?.[1].brokerEpochs[index] }
    }
    const namespace = LOCAL_NAMESPACE
    beforeEach(async () => {
      const first = world.startControllers()
      await startThree()
      await world.createTopic('orders', 1)
      await first.close()
    })

    it('never gives a replica the number of an earlier incarnation when it settles', async () => {
      for (const nth of [1, 2]) {
        const { given, atEnd } = await race(nth, (store) =>
          new SettlementController({
            store,
            slices: new SliceCache(store),
            timers: world.time,
          }).settle(),
        )
        assert.deepEqual([given, atEnd], [[], 100], `after list ${nth}`)
      }
    })

    for (const nth of [1, 2, 3]) {
      it(`acknowledges no incarnation that is over (after list ${nth})`, async () => {
        await world.setStatus(1, { incarnation: 'soon over' })
        const config = new LiveConfig(new BrokerConfig(), silentLogger)
        const clock = world.time
        const { given, atEnd } = await race(nth, async (store) => {
          await new BrokerController({
            store,
            slices: new SliceCache(store),
            namespace,
            clock,
            logger: silentLogger,
            config,
          }).process(['1'])
        })
        assert.deepEqual([given, atEnd], [[], 100])
      })
    }
  })

  it('repairs what a crash left half done', async () => {
    const first = world.startControllers()
    await startThree()
    await world.createTopic('orders', 100)
    await first.close()
    // The condition was written, and one of the slices.
    await world.setStatus(1, {
      conditions: [
        {
          type: 'Fenced',
          status: 'True',
          reason: 'LeaseExpired',
          message: '',
          lastTransitionTime: '2026-01-01T00:00:00Z',
        },
      ],
    })
    world.stopRenewing(1)
    const [slice] = await world.store.list('PartitionSlice')
    const [[key, entry] = []] = Object.entries(slice?.spec.entries ?? {})
    assert.ok(slice !== undefined && key !== undefined && entry !== undefined)
    const brokerEpochs = entry.brokerEpochs.with(entry.replicas.indexOf(1), -1)
    await world.store.patch('PartitionSlice', ref(slice.metadata.name), [
      {
        op: 'replace',
        path: entryPointer(key),
        value: { ...entry, brokerEpochs, partitionEpoch: entry.partitionEpoch + 1 },
      },
    ])
    world.startControllers()
    await world.time.advance(100)
    assert.ok(isDoneBy(await world.entries(), 1))
  })

  it('comes to the same end with two operators', async () => {
    world.startControllers()
    world.startControllers()
    await startThree()
    await world.createTopic('orders', 70)
    world.stopRenewing(0)
    await world.time.advance(10_000)
    assert.ok(isDoneBy(await world.entries(), 0))
    for (const [, entry] of await world.entries()) assert.ok(entry.leaderEpoch <= 1, 'one election each')
    await world.startBroker(0)
    await world.time.advance(10_000)
    for (const [, entry] of await world.entries()) assert.ok(await world.numberOf(0, entry))
  })

  describe('controlled shutdown', () => {
    it('moves the leaders of a broker that wants to stop, and takes it out of the ISRs', async () => {
      world.startControllers()
      await startThree()
      await world.createTopic('orders', 30)
      const { incarnation } = (await world.broker(1)).status ?? {}
      assert.ok(incarnation)
      await world.setStatus(1, { shuttingDown: incarnation })
      assert.ok(isDoneBy(await world.entries(), 1))
    })

    it('is over with the incarnation that asked for it', async () => {
      world.startControllers()
      await startThree()
      await world.createTopic('orders', 3)
      await world.setStatus(1, { shuttingDown: 'an earlier one' })
      await world.time.advance(10_000)
      for (const [, entry] of await world.entries()) assert.ok(await world.numberOf(1, entry))
    })

    it('changes nothing when all brokers stop at once', async () => {
      world.startControllers()
      await startThree()
      await world.createTopic('orders', 30)
      const before = await world.entries()
      const incarnations = await Promise.all([0, 1, 2].map((id) => world.broker(id)))
      await Promise.all(
        incarnations.map(({ spec, status }) => {
          const { incarnation } = status ?? {}
          assert.ok(incarnation)
          return world.setStatus(spec.brokerId, { shuttingDown: incarnation })
        }),
      )
      await world.time.advance(2_000)
      assert.deepEqual(await world.entries(), before)
    })
  })

  it('fences a broker whose object is gone, and nobody when all objects are', async () => {
    world.startControllers()
    await startThree()
    await world.createTopic('orders', 6)
    await world.store.delete('Broker', ref(brokerObjectName(1)))
    await world.time.advance(100)
    assert.ok(isDoneBy(await world.entries(), 1))
    const before = await world.entries()
    await Promise.all([0, 2].map((id) => world.store.delete('Broker', ref(brokerObjectName(id)))))
    await world.time.advance(60_000)
    assert.deepEqual(await world.entries(), before)
  })

  it('elects around entries that a broker says it can not serve', async () => {
    world.startControllers()
    await startThree()
    await world.createTopic('orders', 6)
    const led = (await world.entries()).filter(([, { leader }]) => leader === 2).map(([key]) => key)
    const [first = '', ...others] = led
    assert.ok(others.length > 0)
    await world.setStatus(2, { offline: [first] })
    const after = new Map(await world.entries())
    assert.notEqual(after.get(first)?.leader, 2)
    assert.ok(!after.get(first)?.isr.includes(2))
    for (const key of others) assert.equal(after.get(key)?.leader, 2)
  })
})
