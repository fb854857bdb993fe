import assert from 'node:assert/strict'
import { silentLogger, type Logger } from '../../../common/logger.ts'
import { SeededRandom } from '../../../common/random.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import { MemoryDisk } from '../../../common/testing/memory-disk.ts'
import { brokerObjectName, type Broker } from '../../../crds/types/broker.ts'
import { BrokerConfig } from '../../../config/resolve.ts'
import { openLocalStore, type LocalStore } from '../../../store/local/local-store.ts'
import { entryPointer, type PartitionEntry } from '../../../crds/types/partition-slice.ts'
import { LOCAL_NAMESPACE } from '../../../crds/types/resource.ts'
import { startControllers, type Controllers } from '../controller-manager.ts'

const ref = (name: string): { namespace: string; name: string } => ({ namespace: LOCAL_NAMESPACE, name })

/** All controllers on a store: what is asked of a broker, and what becomes of the entries. */
describe('drain', () => {
  let store: LocalStore
  let time: ManualTime
  let controllers: Controllers
  const told: string[] = []
  const logger: Logger = {
    ...silentLogger,
    warn: (_fields, message) => told.push(message),
    child: () => logger,
  }

  beforeEach(async () => {
    time = new ManualTime()
    told.length = 0
    const random = new SeededRandom(7)
    store = await openLocalStore({ disk: new MemoryDisk(), folder: '/m', clock: time, random, logger: silentLogger })
    // Far longer than any test: nobody renews a lease here.
    const config = new BrokerConfig({ staticBroker: { 'broker.session.timeout.ms': '10000000' } })
    controllers = startControllers({ store, clock: time, timers: time, logger, random, config })
    for (const brokerId of [0, 1, 2]) {
      const name = ref(brokerObjectName(brokerId))
      await store.create({ kind: 'Broker', metadata: name, spec: { brokerId } })
      const value = { incarnation: `i${brokerId}`, directoryId: `d${brokerId}` }
      await store.patch('Broker', name, [{ op: 'add', path: '/status', value }], { subresource: 'status' })
    }
    await seconds(5)
    const spec = { partitions: 3, replicas: 2, config: {} }
    await store.create({ kind: 'Topic', metadata: ref('t'), spec })
    await seconds(5)
  })
  afterEach(async () => {
    await controllers.close()
    await store.close()
  })

  async function seconds(count: number): Promise<void> {
    for (let i = 0; i < count * 4; i++) await time.advance(250)
  }

  async function broker(brokerId: number): Promise<Broker> {
    const found = await store.get('Broker', ref(brokerObjectName(brokerId)))
    assert.ok(found)
    return found
  }

  async function set(brokerId: number, field: 'drain' | 'cordoned', value: boolean): Promise<void> {
    await store.patch('Broker', ref(brokerObjectName(brokerId)), [{ op: 'add', path: `/spec/${field}`, value }])
  }

  async function drained(brokerId: number): Promise<string | undefined> {
    return (await broker(brokerId)).status?.conditions?.find(({ type }) => type === 'Drained')?.reason
  }

  async function entries(): Promise<Map<string, PartitionEntry>> {
    const slices = await store.list('PartitionSlice')
    return new Map(slices.flatMap(({ spec }) => Object.entries(spec.entries)))
  }

  async function holding(brokerId: number): Promise<string[]> {
    return [...(await entries())].filter(([, { replicas }]) => replicas.includes(brokerId)).map(([key]) => key)
  }

  /** As leaders do: all that live are in the ISR. */
  async function catchUp(): Promise<void> {
    for (const { metadata, spec } of await store.list('PartitionSlice')) {
      for (const [key, from] of Object.entries(spec.entries)) {
        if (from.isr.length === from.replicas.length) continue
        const to = { ...from, isr: from.replicas, elr: [], partitionEpoch: from.partitionEpoch + 1 }
        const path = entryPointer(key)
        await store.patch('PartitionSlice', ref(metadata.name), [
          { op: 'test', path, value: from },
          { op: 'replace', path, value: to },
        ])
      }
    }
  }

  it('empties a broker, says so, and keeps it empty', async () => {
    assert.ok((await holding(0)).length > 0)
    await set(0, 'drain', true)
    await seconds(4)
    assert.equal(await drained(0), 'Draining')
    for (const { leader } of (await entries()).values()) assert.notEqual(leader, 0)
    await catchUp()
    await seconds(4)
    assert.deepEqual(await holding(0), [])
    assert.equal(await drained(0), 'Drained')
    for (const { replicas, isr } of (await entries()).values()) assert.deepEqual([replicas.length, isr.length], [2, 2])
    await store.create({ kind: 'Topic', metadata: ref('u'), spec: { partitions: 3, replicas: 2, config: {} } })
    await seconds(5)
    assert.equal((await entries()).size, 6)
    assert.deepEqual(await holding(0), [])
    assert.deepEqual(told, [])
  })

  it('reads all partitions less often while copies take long, and ends all the same', async () => {
    await set(0, 'drain', true)
    await seconds(90)
    let reads = 0
    const list = store.list.bind(store)
    store.list = (kind) => {
      if (kind === 'PartitionSlice') reads++
      return list(kind)
    }
    await seconds(60)
    assert.ok(reads <= 10, `${reads} reads in a minute`)
    await catchUp()
    await seconds(20)
    assert.equal(await drained(0), 'Drained')
  })

  it('says once where there are not enough brokers, and goes on when there are', async () => {
    await set(2, 'cordoned', true)
    await set(0, 'drain', true)
    await seconds(60)
    assert.equal(await drained(0), 'NotEnoughBrokers')
    assert.equal(told.length, 1, told.join())
    for (const { leader } of (await entries()).values()) assert.notEqual(leader, 0)
    await set(2, 'cordoned', false)
    await seconds(20)
    await catchUp()
    await seconds(5)
    assert.deepEqual(await holding(0), [])
    assert.equal(await drained(0), 'Drained')
  })

  it('begins no more moves once it is taken back, and ends those under way', async () => {
    const before = await holding(0)
    await set(0, 'drain', true)
    await seconds(4)
    await set(0, 'drain', false)
    await seconds(4)
    assert.equal(await drained(0), undefined)
    const moving = [...(await entries())].filter(([, entry]) => entry.removingReplicas !== undefined)
    assert.deepEqual(moving.map(([key]) => key).sort(), before.sort())
    await catchUp()
    await seconds(4)
    assert.deepEqual(await holding(0), [])
  })

  it('leaves what a cordoned broker has where it is', async () => {
    const before = await entries()
    await set(0, 'cordoned', true)
    await seconds(60)
    assert.deepEqual(await entries(), before)
    assert.equal(await drained(0), undefined)
  })

  it('gives no leadership back to a broker that is to be drained', async () => {
    await set(2, 'cordoned', true)
    await set(0, 'drain', true)
    await seconds(10)
    const before = await entries()
    assert.ok([...before.values()].some(({ replicas }) => replicas[0] === 0))
    await seconds(15 * 60)
    assert.deepEqual(await entries(), before)
  })
})
