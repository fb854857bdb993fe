import assert from 'node:assert/strict'
import { silentLogger } from '../../../common/logger.ts'
import { SeededRandom } from '../../../common/random.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import { MemoryDisk } from '../../../common/testing/memory-disk.ts'
import { brokerObjectName } from '../../../crds/types/broker.ts'
import { LiveConfig } from '../../../config/live-config.ts'
import { BrokerConfig } from '../../../config/resolve.ts'
import { openLocalStore, type LocalStore } from '../../../store/local/local-store.ts'
import { LOCAL_NAMESPACE, type ObjectRef } from '../../../crds/types/resource.ts'
import type { Kind, Kinds, ResourceStore } from '../../../store/resource-store.ts'
import { TOPIC_FINALIZER, type TopicStatus } from '../../../crds/types/topic.ts'
import type { Notice, Notices } from '../notices.ts'
import { TopicController } from './topic-controller.ts'
import { TopicView } from './topic-view.ts'
import { SliceCache } from '../slice-cache.ts'

const ref = (name: string): { namespace: string; name: string } => ({ namespace: LOCAL_NAMESPACE, name })
const TOPIC = [`${LOCAL_NAMESPACE}/t`]

describe('the topic controller', () => {
  let store: LocalStore
  const time = new ManualTime()

  beforeEach(async () => {
    const random = new SeededRandom(7)
    store = await openLocalStore({ disk: new MemoryDisk(), folder: '/m', clock: time, random, logger: silentLogger })
    await registerBroker(0)
    const metadata = { ...ref('t'), finalizers: [TOPIC_FINALIZER] }
    await store.create({ kind: 'Topic', metadata, spec: { partitions: 2, replicas: 1, config: {} } })
  })
  afterEach(() => store.close())

  async function registerBroker(brokerId: number): Promise<void> {
    const broker = ref(brokerObjectName(brokerId))
    await store.create({ kind: 'Broker', metadata: broker, spec: { brokerId } })
    const value = { incarnation: 'i', acknowledged: { incarnation: 'i', brokerEpoch: 0 } }
    await store.patch('Broker', broker, [{ op: 'add', path: '/status', value }], { subresource: 'status' })
  }

  function controller(seen: ResourceStore = store, topics = new TopicView(), notices?: Notices): TopicController {
    const config = new LiveConfig(new BrokerConfig(), silentLogger)
    const random = new SeededRandom(1)
    const shared = { namespace: LOCAL_NAMESPACE, clock: time, timers: time, random, logger: silentLogger, config }
    return new TopicController({ ...shared, store: seen, slices: new SliceCache(seen), topics, notices })
  }

  /** The store of an operator that is held up once, before it reads the slices or makes one, while `meanwhile` happens. */
  function heldUp(before: 'list' | 'create', meanwhile: () => Promise<void>): ResourceStore {
    let isDue = true
    const hold = async (call: typeof before, kind: Kind): Promise<void> => {
      if (!isDue || call !== before || kind !== 'PartitionSlice') return
      isDue = false
      await meanwhile()
    }
    return {
      namespace: store.namespace,
      get: (kind, at) => store.get(kind, at),
      list: async <K extends Kind>(kind: K): Promise<readonly Kinds[K][]> => {
        await hold('list', kind)
        return await store.list(kind)
      },
      watch: (kind, listener) => store.watch(kind, listener),
      create: async (resource) => {
        await hold('create', resource.kind)
        return await store.create(resource)
      },
      patch: (kind, at, operations, options) => store.patch(kind, at, operations, options),
      delete: (kind, at, preconditions) => store.delete(kind, at, preconditions),
    }
  }

  async function deleteTopic(): Promise<void> {
    await store.delete('Topic', ref('t'))
    await controller().process(TOPIC)
    assert.equal(await store.get('Topic', ref('t')), undefined)
  }

  for (const [what, isPlaced, before] of [
    ['was placed', true, 'list'],
    ['was only recorded', false, 'create'],
  ] as const) {
    it(`gives no entries to a topic that ${what}, and that another operator has deleted meanwhile`, async () => {
      if (isPlaced) await controller().process(TOPIC)
      const outcomes = await controller(heldUp(before, deleteTopic)).process(TOPIC)
      assert.deepEqual([...outcomes.values()], ['again'])
      const slices = await store.list('PartitionSlice')
      assert.deepEqual(
        slices.map(({ spec }) => spec.entries),
        [{}],
      )
    })
  }

  it('spreads a topic that is placed in several steps as one', async () => {
    for (const brokerId of [1, 2]) await registerBroker(brokerId)
    await store.patch('Topic', ref('t'), [{ op: 'replace', path: '/spec/partitions', value: 1002 }])
    await controller().process(TOPIC)
    const slices = await store.list('PartitionSlice')
    const leaders = slices.flatMap(({ spec }) => Object.values(spec.entries).map(({ leader }) => leader))
    const led = [0, 1, 2].map((brokerId) => leaders.filter((leader) => leader === brokerId).length)
    assert.deepEqual([led, slices.length], [[334, 334, 334], 18])
  })

  it('gives a topic the number of replicas that is asked for while its first entries are made', async () => {
    const seen = heldUp('create', async () => {
      await store.patch('Topic', ref('t'), [{ op: 'replace', path: '/spec/replicas', value: 2 }])
    })
    await registerBroker(1)
    for (let look = 0; look < 3; look++) await controller(seen).process(TOPIC)
    const entries = (await store.list('PartitionSlice')).flatMap(({ spec }) => Object.values(spec.entries))
    assert.deepEqual(
      entries.map(({ replicas }) => replicas.length),
      [2, 2],
    )
  })

  it('takes back a number of replicas that only some partitions have come to', async () => {
    await registerBroker(1)
    await controller().process(TOPIC)
    const replicasOf = async (): Promise<number[]> =>
      (await store.list('PartitionSlice')).flatMap(({ spec }) =>
        Object.values(spec.entries).map(({ replicas }) => replicas.length),
      )
    // The partition there can have one more replica, the other one has nowhere to go.
    await store.patch('Broker', ref(brokerObjectName(0)), [{ op: 'add', path: '/spec/drain', value: true }])
    const ask = async (value: number): Promise<void> => {
      await store.patch('Topic', ref('t'), [{ op: 'replace', path: '/spec/replicas', value }])
      await controller().process(TOPIC)
    }
    await ask(2)
    assert.deepEqual((await replicasOf()).sort(), [1, 2])
    await ask(1)
    assert.deepEqual(await replicasOf(), [1, 1])
  })

  it('tells that a Topic takes up other records than it had, as after a restore of the metadata alone', async () => {
    await controller().process(TOPIC)
    const value = { topicId: 'BBBBBBBBBBBBBBBBBBBBBB' }
    await store.patch('Topic', ref('t'), [{ op: 'add', path: '/status', value }], { subresource: 'status' })
    const told: string[] = []
    const notices = { tell: (_: unknown, { reason }: Notice) => void told.push(reason) }
    for (let look = 0; look < 2; look++) await controller(store, new TopicView(), notices).process(TOPIC)
    assert.deepEqual(told, ['OtherRecords'])
  })

  it('has not failed at a topic that waits for more brokers', async () => {
    await controller().process(TOPIC)
    await store.patch('Topic', ref('t'), [{ op: 'replace', path: '/spec/replicas', value: 2 }])
    const outcomes = await controller().process(TOPIC)
    assert.deepEqual([...outcomes.values()], ['waiting'])
  })

  /** Another Topic that names t; `status`: an earlier release let it adopt the entries. */
  async function createOther(status?: TopicStatus): Promise<ObjectRef> {
    const other = { namespace: 'team', name: 't' }
    const spec = { clusterNamespace: LOCAL_NAMESPACE, partitions: 2, replicas: 1, config: {} }
    await store.create({ kind: 'Topic', metadata: { ...other, finalizers: [TOPIC_FINALIZER] }, spec })
    if (status !== undefined) {
      await store.patch('Topic', other, [{ op: 'add', path: '/status', value: status }], { subresource: 'status' })
    }
    return other
  }

  for (const [status, what] of [
    [undefined, 'there is another one of its name'],
    [{ topicId: 'BBBBBBBBBBBBBBBBBBBBBB' }, 'another one of its name comes from another cluster'],
  ] as const) {
    it(`leaves data to a Topic that watches have not shown yet when ${what}`, async () => {
      await controller().process(TOPIC)
      const before = await store.list('PartitionSlice')
      const other = await createOther(status)
      await controller().process(['team/t'])
      assert.deepEqual(await store.list('PartitionSlice'), before)
      assert.equal((await store.get('Topic', other))?.status?.topicId, undefined)
    })
  }

  for (const [what, isSeen] of [
    ['watches have not shown yet', false],
    ['can not be read any more', true],
  ] as const) {
    it(`leaves data to a Topic that ${what} when another one of its name is deleted`, async () => {
      await controller().process(TOPIC)
      const owner = await store.get('Topic', ref('t'))
      assert.ok(owner)
      const before = await store.list('PartitionSlice')
      const other = await createOther(owner.status)
      await store.delete('Topic', other)
      const topics = new TopicView()
      if (isSeen) topics.apply({ type: 'sync', items: [owner] })
      const isListed = (each: Kinds[Kind]): boolean => !isSeen || each.metadata.uid !== owner.metadata.uid
      const list: ResourceStore['list'] = async (kind) => (await store.list(kind)).filter(isListed)
      await controller({ ...heldUp('list', () => Promise.resolve()), list }, topics).process(['team/t'])
      assert.deepEqual(await store.list('PartitionSlice'), before)
      assert.equal(await store.get('Topic', other), undefined)
    })
  }
})
