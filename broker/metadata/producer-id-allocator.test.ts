import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { systemClock } from '../../common/clock.ts'
import { silentLogger } from '../../common/logger.ts'
import { SeededRandom } from '../../common/random.ts'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { clusterStateRef } from '../../crds/types/cluster-state.ts'
import { openLocalStore, type LocalStore } from '../../store/local/local-store.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { StoreError, type ResourceStore } from '../../store/resource-store.ts'
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import { ProducerIdAllocator } from './producer-id-allocator.ts'

const CLUSTER = clusterStateRef(LOCAL_NAMESPACE)

describe('ProducerIdAllocator', () => {
  let store: LocalStore
  let isAway: boolean

  beforeEach(async () => {
    isAway = false
    store = await newStore()
  })
  afterEach(() => store.close())

  async function newStore(): Promise<LocalStore> {
    const dependencies = { clock: systemClock, random: new SeededRandom(1), logger: silentLogger }
    const opened = await openLocalStore({ disk: new MemoryDisk(), folder: '/m', ...dependencies })
    const spec = { clusterId: 'c', brokers: 1, config: {}, nextProducerId: 0 }
    await opened.create({ kind: 'ClusterState', metadata: CLUSTER, spec })
    return opened
  }

  function allocator(highestKnownId = -1): ProducerIdAllocator {
    const get: ResourceStore['get'] = (...args) =>
      isAway ? Promise.reject(new StoreError('Unavailable', 'away')) : store.get(...args)
    const failing: ResourceStore = {
      namespace: store.namespace,
      get,
      list: (...args) => store.list(...args),
      create: (...args) => store.create(...args),
      patch: (...args) => store.patch(...args),
      delete: (...args) => store.delete(...args),
      watch: (...args) => store.watch(...args),
    }
    return new ProducerIdAllocator(failing, CLUSTER, () => highestKnownId, silentLogger)
  }

  it('gives each id once, above all that logs know', async () => {
    const [first, second, third] = [allocator(), allocator(), allocator(5000)]
    const ids = await Promise.all([first, second, first, second, third].map((each) => each.next()))
    assert.equal(new Set(ids).size, 5)
    assert.ok((ids.at(-1) ?? 0) > 5000)
  })

  it('gives no id again once the store went back to a backup, though logs know only some of those that were given', async () => {
    const running = [allocator(), allocator()]
    const ids = await Promise.all(running.map((each) => each.next()))
    await store.close()
    store = await newStore()
    const restarted = allocator(ids[0])
    for (const each of [restarted, ...running]) for (let i = 0; i < 110_000; i++) ids.push(await each.next())
    assert.equal(new Set(ids).size, ids.length)
  })

  it('gives ids on after a client has written with one that it made up, however large', async () => {
    for (const madeUp of [Number.MAX_SAFE_INTEGER - 1_000_000, 2 ** 52 - 1, 2 ** 51 - 1])
      assert.ok((await allocator(madeUp).next()) < 2 ** 52 - 1e15)
  })

  it('has producers try again while the store is away, but for those that it was prepared for', async () => {
    const [unprepared, prepared] = [allocator(), allocator()]
    await prepared.prepare()
    isAway = true
    await unprepared.prepare()
    await assert.rejects(unprepared.next(), (error) => {
      return error instanceof KafkaError && error.code === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
    })
    assert.equal(await prepared.next(), 0)
    isAway = false
    assert.equal(await unprepared.next(), 100_000)
  })

  it('prefetches the next block, so that at least 50,000 producers can start during an outage', async () => {
    const ids = allocator()
    for (let id = 0; id < 50_001; id++) assert.equal(await ids.next(), id)
    while ((await store.get('ClusterState', CLUSTER))?.spec.nextProducerId !== 200_000) await sleep(1)
    isAway = true
    for (let id = 50_001; id < 200_000; id++) assert.equal(await ids.next(), id)
    await assert.rejects(ids.next(), { code: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS })
    isAway = false
    assert.equal(await ids.next(), 200_000)
  })
})
