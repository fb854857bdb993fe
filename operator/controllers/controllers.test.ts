import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '../../common/clock.ts'
import { NodeDisk } from '../../common/disk-node.ts'
import { silentLogger } from '../../common/logger.ts'
import { SeededRandom } from '../../common/random.ts'
import { openLocalStore } from '../../store/local/local-store.ts'
import { brokerObjectName } from '../../crds/types/broker.ts'
import { partitionKey } from '../../crds/types/partition-slice.ts'
import { StoreError, type ResourceStore } from '../../store/resource-store.ts'
import { until } from '../../store/testing/store-contract.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { TOPIC_FINALIZER } from '../../crds/types/topic.ts'
import { REASSIGN_ANNOTATION } from '../../crds/rules/topic-commands.ts'
import { ManualTime } from '../../common/testing/manual-time.ts'
import { BrokerConfig } from '../../config/resolve.ts'
import { entry as storedEntry } from '../../store/testing/store-contract.ts'
import { startControllers, type StandbyControllers } from './controller-manager.ts'
import { readyReason, ref, untilAsync, World, wrapped } from './testing/world.ts'

describe('controllers', () => {
  let world: World
  beforeEach(async () => {
    world = await World.open()
  })
  afterEach(async () => {
    await world.close()
  })

  it('give a topic its id, its entries and their leaders', async () => {
    world.startControllers()
    const epochs = [await world.startBroker(0), await world.startBroker(1)]
    await world.createTopic('Orders', { partitions: 4, config: { 'min.insync.replicas': '2' } })
    const topic = await world.ready('Orders')
    const { topicId, slices, summary } = topic.status ?? {}
    assert.match(topicId ?? '', /^[A-Za-z0-9_-]{22}$/)
    assert.deepEqual(summary, { partitions: 4, offline: 0, underReplicated: 0 })
    assert.deepEqual(slices, { 'broker-0-0': [0, 2], 'broker-1-0': [1, 3] })
    const entries = await world.entries()
    assert.equal(entries.size, 4)
    for (let partition = 0; partition < 4; partition++) {
      const broker = partition % 2
      assert.deepEqual(entries.get(partitionKey('Orders', partition)), {
        topicId,
        replicas: [broker],
        brokerEpochs: [epochs[broker]],
        leader: broker,
        leaderEpoch: 0,
        isr: [broker],
        elr: [],
        minIsr: 2,
        partitionCount: 4,
        partitionEpoch: 0,
      })
    }
  })

  it('get the partitions that an earlier Topic had begun to add', async () => {
    world.startControllers()
    await world.startBroker(0)
    const entries = { 't-1': storedEntry({ partitionCount: 3 }) }
    await world.store.create({ kind: 'PartitionSlice', metadata: ref('begun'), spec: { allocationEpoch: 0, entries } })
    await world.createTopic('t', { partitions: 1 })
    await world.condition('t', ({ status }) => status?.summary !== undefined)
    assert.deepEqual(
      [...(await world.entries()).values()].map(({ partitionCount }) => partitionCount),
      [3, 3, 3],
    )
  })

  it('wait until assigned brokers have been accepted, so that a lost disk leaves a replica to elect (R9)', async () => {
    world.startControllers()
    await world.startBroker(0, { directoryId: 'first' })
    const metadata = ref(brokerObjectName(1))
    await world.store.create({ kind: 'Broker', metadata, spec: { brokerId: 1 } })
    await world.createTopic('early', { replicas: 2, assignments: [[0, 1]], config: { 'min.insync.replicas': '2' } })
    await world.condition('early', (topic) => topic.status?.conditions !== undefined)
    await world.startBroker(1)
    await world.ready('early')
    await world.startBroker(0, { directoryId: 'second' })
    await untilAsync(async () => (await world.entry('early-0')).leader === 1)
  })

  it('wait for a broker, and for enough of them', async () => {
    world.startControllers()
    await world.createTopic('one')
    await world.createTopic('two', { replicas: 2 })
    await world.condition('one', (topic) => readyReason(topic) === 'NoBrokers')
    await world.startBroker(0)
    await world.ready('one')
    const two = await world.condition('two', (topic) => readyReason(topic) === 'InvalidReplicationFactor')
    assert.match(two.status?.conditions?.[0]?.message ?? '', /replication factor 2 is larger than .* 1/)
    await world.startBroker(1)
    await world.ready('two')
    const entry = await world.entry('two-0')
    assert.deepEqual(
      [[...entry.replicas].sort(), [...entry.isr].sort()],
      [
        [0, 1],
        [0, 1],
      ],
    )
  })

  it('say of a topic that it can not have more replicas than there are brokers', async () => {
    world.startControllers()
    await world.startBroker(0)
    await world.createTopic('t')
    await world.ready('t')
    await world.store.patch('Topic', ref('t'), [{ op: 'replace', path: '/spec/replicas', value: 2 }])
    await world.condition('t', (topic) => readyReason(topic) === 'InvalidReplicationFactor')
    await world.startBroker(1)
    await world.ready('t')
    assert.deepEqual((await world.entry('t-0')).replicas, [0, 1])
  })

  it('say why a topic can not be, and make it once that is mended', async () => {
    world.startControllers()
    await world.startBroker(0)
    await world.createTopic('config', { config: { 'retention.ms': '-2' } })
    await world.createTopic('assigned', { assignments: [[7]] })
    await world.store.create({
      kind: 'Topic',
      metadata: ref('alias'),
      spec: { topicName: 'config', partitions: 1, replicas: 1, config: {} },
    })
    const config = await world.condition('config', (topic) => readyReason(topic) === 'InvalidConfig')
    assert.match(config.status?.conditions?.[0]?.message ?? '', /Value must be at least -1/)
    await world.condition('assigned', (topic) => readyReason(topic) === 'InvalidAssignment')
    await world.condition('alias', (topic) => readyReason(topic) === 'NameConflict')
    assert.equal((await world.entries()).size, 0)
    await world.store.patch('Topic', ref('config'), [
      { op: 'replace', path: '/spec/config', value: { 'retention.ms': '1' } },
    ])
    await world.ready('config')
    assert.deepEqual([...(await world.entries()).keys()], ['config-0'])
  })

  it('grow a topic, honouring assignments, and leave the old partitions alone', async () => {
    world.startControllers()
    await world.startBroker(0)
    await world.startBroker(1)
    await world.createTopic('grows', { partitions: 2 })
    const before = await world.ready('grows')
    const entriesBefore = await world.entries()
    await world.store.patch('Topic', ref('grows'), [
      { op: 'replace', path: '/spec/partitions', value: 4 },
      { op: 'add', path: '/spec/assignments', value: [[0], [1], [1], [1]] },
    ])
    const after = await world.ready('grows')
    assert.equal(after.status?.topicId, before.status?.topicId)
    const entries = await world.entries()
    assert.equal(entries.size, 4)
    for (const [key, entry] of entriesBefore) assert.deepEqual(entries.get(key), entry)
    assert.deepEqual([entries.get('grows-2')?.replicas, entries.get('grows-3')?.replicas], [[1], [1]])
  })

  it('delete a topic, and give another id to the next of the name', async () => {
    world.startControllers()
    await world.startBroker(0)
    await world.createTopic('kept', { partitions: 3 })
    await world.createTopic('again', { partitions: 3 })
    const first = await world.ready('again')
    await world.ready('kept')
    await world.store.delete('Topic', ref('again'))
    await untilAsync(async () => (await world.topic('again')) === undefined)
    assert.deepEqual([...(await world.entries()).keys()].sort(), ['kept-0', 'kept-1', 'kept-2'])
    await world.createTopic('again')
    const second = await world.ready('again')
    assert.notEqual(second.status?.topicId, first.status?.topicId)
    assert.equal((await world.entry('again-0')).topicId, second.status?.topicId)
  })

  it('delete a topic that was never placed', async () => {
    world.startControllers()
    await world.createTopic('early')
    await world.condition('early', (topic) => readyReason(topic) === 'NoBrokers')
    await world.store.delete('Topic', ref('early'))
    await untilAsync(async () => (await world.topic('early')) === undefined)
  })

  for (const isNew of [true, false]) {
    it(`let no birth land after the deletion of its topic, in ${isNew ? 'a new' : 'an old'} slice`, async () => {
      const late: (() => Promise<unknown>)[] = []
      let isHeld = false
      const store = wrapped(world.store, async (_write, run, kind) => {
        if (kind !== 'PartitionSlice' || !isHeld) return await run()
        late.push(run)
        throw new StoreError('UnknownOutcome', 'held')
      })
      world.startControllers(store)
      await world.startBroker(0)
      if (!isNew) {
        await world.createTopic('other')
        await world.ready('other')
      }
      isHeld = true
      await world.createTopic('t', { partitions: 2 })
      await until(() => late.length > 0)
      await world.store.delete('Topic', ref('t'))
      isHeld = false
      await untilAsync(async () => (await world.topic('t')) === undefined)
      for (const run of late) await assert.rejects(run(), StoreError)
      assert.deepEqual([...(await world.entries()).keys()], isNew ? [] : ['other-0'])
    })
  }

  it('keep the entries of a topic that vanished without our finalizer, and of one that is retained', async () => {
    world.startControllers()
    await world.startBroker(0)
    await world.createTopic('stripped')
    await world.createTopic('retained', { deletionPolicy: 'Retain' })
    const stripped = await world.ready('stripped')
    await world.ready('retained')
    await world.store.patch('Topic', ref('stripped'), [{ op: 'remove', path: '/metadata/finalizers' }])
    await world.store.delete('Topic', ref('stripped'))
    await world.store.delete('Topic', ref('retained'))
    await untilAsync(async () => (await world.topic('retained')) === undefined)
    assert.deepEqual([...(await world.entries()).keys()].sort(), ['retained-0', 'stripped-0'])
    // A topic without a status adopts them, with their id.
    await world.createTopic('stripped', { partitions: 2 })
    const adopted = await world.ready('stripped')
    assert.equal(adopted.status?.topicId, stripped.status?.topicId)
    assert.equal((await world.entry('stripped-1')).topicId, stripped.status?.topicId)
  })

  it('give a Topic that comes from another cluster the records that are there under its name', async () => {
    world.startControllers()
    await world.startBroker(0)
    await world.createTopic('t')
    const { topicId } = (await world.ready('t')).status ?? {}
    const value = { topicId: 'BBBBBBBBBBBBBBBBBBBBBB' }
    await world.store.patch('Topic', ref('t'), [{ op: 'add', path: '/status', value }], { subresource: 'status' })
    assert.equal((await world.ready('t')).status?.topicId, topicId)
  })

  it('leave a topic to the Topic that has it, whatever happens to others of its name', async () => {
    world.startControllers()
    await world.startBroker(0)
    await world.createTopic('team.orders')
    const owner = await world.ready('team.orders')
    const before = await world.entry('team.orders-0')
    const other = { namespace: 'team', name: 'team.orders' }
    const reasonOfOther = async (): Promise<string | undefined> => {
      const topic = await world.store.get('Topic', other)
      return topic && readyReason(topic)
    }
    const spec = { clusterNamespace: LOCAL_NAMESPACE, partitions: 1, replicas: 1, config: {} }
    await world.store.create({ kind: 'Topic', metadata: { ...other, finalizers: [TOPIC_FINALIZER] }, spec })
    await untilAsync(async () => (await reasonOfOther()) === 'NameConflict')
    // Also one that an earlier release let adopt the entries.
    const value = { ...owner.status, conditions: [] }
    await world.store.patch('Topic', other, [{ op: 'add', path: '/status', value }], { subresource: 'status' })
    await untilAsync(async () => (await reasonOfOther()) === 'NameConflict')
    await world.store.delete('Topic', other)
    await untilAsync(async () => (await world.store.get('Topic', other)) === undefined)
    assert.deepEqual(await world.entry('team.orders-0'), before)
  })

  it('leave a topic to the Topic that has it, though an older one comes with the id that it had in another cluster', async () => {
    world.startControllers()
    await world.startBroker(0)
    await world.createTopic('team.orders')
    const owner = await world.ready('team.orders')
    // Of two that are made at once, this namespace goes first.
    const other = { namespace: 'a-team', name: 'team.orders' }
    const spec = { clusterNamespace: LOCAL_NAMESPACE, partitions: 1, replicas: 1, config: {} }
    await world.store.create({ kind: 'Topic', metadata: { ...other, finalizers: [TOPIC_FINALIZER] }, spec })
    const value = { topicId: 'BBBBBBBBBBBBBBBBBBBBBB' }
    await world.store.patch('Topic', other, [{ op: 'add', path: '/status', value }], { subresource: 'status' })
    await untilAsync(async () => {
      const topic = await world.store.get('Topic', other)
      return topic !== undefined && readyReason(topic) === 'NameConflict' && topic.status?.topicId === undefined
    })
    await world.store.patch('Topic', ref('team.orders'), [{ op: 'replace', path: '/spec/partitions', value: 2 }])
    await world.ready('team.orders')
    assert.equal((await world.entry('team.orders-1')).topicId, owner.status?.topicId)
  })

  it('hand a topic that is retained to another Topic of its name', async () => {
    world.startControllers()
    await world.startBroker(0)
    await world.createTopic('team.orders', { deletionPolicy: 'Retain' })
    await world.ready('team.orders')
    const before = await world.entry('team.orders-0')
    const other = { namespace: 'team', name: 'team.orders' }
    const spec = { clusterNamespace: LOCAL_NAMESPACE, partitions: 1, replicas: 1, config: {} }
    await world.store.create({ kind: 'Topic', metadata: other, spec })
    const isOther = async (reason: string): Promise<boolean> => {
      const topic = await world.store.get('Topic', other)
      return topic !== undefined && readyReason(topic) === reason
    }
    await untilAsync(() => isOther('NameConflict'))
    await world.store.delete('Topic', ref('team.orders'))
    await untilAsync(() => isOther('Placed'))
    assert.deepEqual(await world.entry('team.orders-0'), before)
  })

  it('carry out commands though new partitions can not be placed', async () => {
    world.startControllers()
    await world.startBroker(0)
    await world.startBroker(1)
    await world.createTopic('t', { assignments: [[0]] })
    await world.ready('t')
    await world.store.patch('Topic', ref('t'), [
      { op: 'replace', path: '/spec/partitions', value: 2 },
      { op: 'replace', path: '/spec/replicas', value: 5 },
    ])
    await world.condition('t', (topic) => readyReason(topic) === 'InvalidReplicationFactor')
    await reassign('t', { 0: [1] })
    await untilAsync(async () => (await world.entry('t-0')).addingReplicas?.[0] === 1)
  })

  it('move nothing to a broker that there is not', async () => {
    world.startControllers()
    await world.startBroker(0)
    await world.createTopic('t')
    await world.ready('t')
    const before = await world.entry('t-0')
    await reassign('t', { 0: [30] })
    await untilAsync(async () => (await world.topic('t'))?.metadata.annotations?.[REASSIGN_ANNOTATION] === undefined)
    assert.deepEqual(await world.entry('t-0'), before)
  })

  async function reassign(topic: string, replicas: Record<number, number[]>): Promise<void> {
    const value = { [REASSIGN_ANNOTATION]: JSON.stringify(replicas) }
    await world.store.patch('Topic', ref(topic), [{ op: 'add', path: '/metadata/annotations', value }])
  }

  it('elect uncleanly while the status of the Topic still says that it is ready', async () => {
    let isStatusHeld = false
    const refusal = new StoreError('Unavailable', 'held')
    world.startControllers(
      wrapped(world.store, (_write, run, kind) => (isStatusHeld && kind === 'Topic' ? Promise.reject(refusal) : run())),
    )
    const setStatus = (brokerId: number, field: string, value: unknown): Promise<unknown> =>
      world.store.patch('Broker', ref(brokerObjectName(brokerId)), [{ op: 'add', path: `/status/${field}`, value }], {
        subresource: 'status',
      })
    await world.startBroker(0)
    await world.startBroker(1)
    const config = { 'unclean.leader.election.enable': 'true', 'min.insync.replicas': '1' }
    await world.createTopic('t', { replicas: 2, assignments: [[0, 1]], config })
    await world.ready('t')
    isStatusHeld = true
    const brokerEpoch = await world.startBroker(1, { directoryId: 'empty' })
    await setStatus(0, 'offline', ['t-0'])
    await untilAsync(async () => (await world.entry('t-0')).leader === -1)
    const { topicId, leaderEpoch } = await world.entry('t-0')
    const end = { topicId, leaderEpoch, lastEpoch: -1, endOffset: 0, highWatermark: 0 }
    await setStatus(1, 'logEnds', { brokerEpoch, partitions: { 't-0': end } })
    await untilAsync(async () => (await world.entry('t-0')).leader === 1)
  })

  it('elect at once for a slice that arrives while the watch of the Brokers is behind', async () => {
    const first = world.startControllers()
    await world.startBroker(0)
    await world.startBroker(1)
    await world.createTopic('t', { replicas: 2, assignments: [[0, 1]] })
    await world.ready('t')
    await first.close()
    const store: ResourceStore = {
      ...wrapped(world.store, (_write, run) => run()),
      watch: (kind, listener) =>
        world.store.watch(kind, (event) => {
          if (kind !== 'Broker' || event.type === 'sync') listener(event)
        }),
    }
    const time = new ManualTime()
    const shared = { clock: time, timers: time, logger: silentLogger, random: new SeededRandom(1) }
    const second = startControllers({ ...shared, store, config: new BrokerConfig() })
    await time.advance(0)
    const offline = [{ op: 'add', path: '/status/offline', value: ['late-0'] }] as const
    await world.store.patch('Broker', ref(brokerObjectName(0)), offline, { subresource: 'status' })
    // The periodic pass reads that.
    await time.advance(31_000)
    const spec = { allocationEpoch: 0, entries: { 'late-0': await world.entry('t-0') } }
    await world.store.create({ kind: 'PartitionSlice', metadata: ref('broker-0-1'), spec })
    await time.advance(1000)
    await second.close()
    assert.equal((await world.entry('late-0')).leader, 1)
  })

  it('carry a change of min.insync.replicas into the entries', async () => {
    world.startControllers()
    await world.startBroker(0)
    await world.createTopic('t')
    await world.ready('t')
    await world.store.patch('Topic', ref('t'), [{ op: 'add', path: '/spec/config/min.insync.replicas', value: '2' }])
    await untilAsync(async () => (await world.entry('t-0')).minIsr === 2)
    assert.equal((await world.entry('t-0')).partitionEpoch, 1)
  })

  it('carry a change of what the Cluster sets for all topics into the entries', async () => {
    const controllers = world.startControllers() as StandbyControllers
    await world.startBroker(0)
    await world.createTopic('t')
    await world.ready('t')
    controllers.configure({ 'min.insync.replicas': '2' })
    await untilAsync(async () => (await world.entry('t-0')).minIsr === 2)
  })

  it('write nothing once everything is as it should be, also after a restart', async () => {
    const controllers = world.startControllers()
    await world.startBroker(0)
    await world.createTopic('t', { partitions: 3 })
    await world.ready('t')
    await controllers.close()
    const written = countWrites(world.store)
    world.startControllers(written.store)
    await world.createTopic('after')
    await world.ready('after')
    // The record, the entries, the status: for the new topic, and nothing for the old one.
    assert.equal(written.count(), 3)
  })

  it('make 1,000 topics at once in few writes', async () => {
    world.startControllers()
    for (let brokerId = 0; brokerId < 3; brokerId++) await world.startBroker(brokerId)
    await Promise.all(Array.from({ length: 1_000 }, (_, index) => world.createTopic(`t${index}`)))
    await untilAsync(async () => (await world.store.list('Topic')).every((topic) => readyReason(topic) === 'Placed'))
    assert.equal((await world.entries()).size, 1_000)
    const slices = await world.store.list('PartitionSlice')
    assert.ok(slices.length <= 18, `${slices.length} slices`)
    const changes = slices.reduce((sum, slice) => sum + slice.spec.allocationEpoch + 1, 0)
    assert.ok(changes <= 80, `${changes} writes of slices`)
  })

  it('do the same with two at once', async () => {
    world.startControllers()
    world.startControllers()
    await world.startBroker(0)
    await world.startBroker(1)
    await Promise.all(Array.from({ length: 30 }, (_, index) => world.createTopic(`t${index}`, { partitions: 5 })))
    await Promise.all(Array.from({ length: 30 }, (_, index) => world.ready(`t${index}`)))
    assert.equal((await world.entries()).size, 150)
    for (const name of ['t0', 't1']) await world.store.delete('Topic', ref(name))
    await world.startBroker(1)
    await untilAsync(async () => (await world.entries()).size === 140)
    for (const topic of await world.store.list('Topic')) {
      for (const entry of (await world.entries()).entries()) {
        if (entry[0].startsWith(`${topic.metadata.name}-`)) assert.equal(entry[1].topicId, topic.status?.topicId)
      }
    }
  })

  it('come to the same end when they die after any write', async () => {
    const flow = async (world: World): Promise<void> => {
      const epoch = await world.startBroker(0)
      await world.createTopic('a', { partitions: 70 })
      await world.createTopic('b', { partitions: 2 })
      const first = await world.ready('a')
      await world.store.patch('Topic', ref('b'), [{ op: 'replace', path: '/spec/partitions', value: 4 }])
      await world.ready('b')
      assert.ok((await world.startBroker(0)) > epoch)
      await world.store.delete('Topic', ref('a'))
      await untilAsync(async () => (await world.topic('a')) === undefined)
      await world.createTopic('a')
      const second = await world.ready('a')
      assert.notEqual(second.status?.topicId, first.status?.topicId)
      const entries = await world.entries()
      assert.deepEqual([...entries.keys()].sort(), ['a-0', 'b-0', 'b-1', 'b-2', 'b-3'])
      for (const entry of entries.values()) assert.equal(entry.leader, 0)
    }
    const counted = countWrites(world.store)
    world.startControllers(counted.store)
    await flow(world)
    const writes = counted.count()
    assert.ok(writes > 12, `${writes} writes`)
    for (const isAnswered of [true, false]) {
      for (let dieAt = 1; dieAt <= writes; dieAt++) {
        const other = await World.open()
        const dying = dyingStore(other.store, dieAt, isAnswered)
        other.startControllers(dying.store)
        void dying.died.then(() => other.startControllers())
        await flow(other)
        await other.close()
      }
    }
  }).timeout(60_000)

  it('come to the same end when every write may fail, be done unheard, or land late', async () => {
    for (let seed = 0; seed < 20; seed++) {
      const other = await World.open()
      other.startControllers(flakyStore(other.store, new SeededRandom(seed)))
      await other.startBroker(0)
      await Promise.all(['a', 'b', 'c'].map((name) => other.createTopic(name, { partitions: 3 })))
      await Promise.all(['a', 'b', 'c'].map((name) => other.ready(name)))
      await other.store.delete('Topic', ref('b'))
      await other.startBroker(0)
      await untilAsync(async () => (await other.topic('b')) === undefined)
      await other.createTopic('b', { partitions: 2 })
      const b = await other.ready('b')
      const entries = await other.entries()
      assert.equal(entries.size, 8, `seed ${seed}`)
      assert.equal(entries.get('b-0')?.topicId, b.status?.topicId)
      await other.close()
    }
  }).timeout(60_000)

  it('on a real disk make 1,000 topics ready', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'ottla-controllers-'))
    const random = new SeededRandom(3)
    const options = { disk: new NodeDisk(), folder, clock: systemClock, random, logger: silentLogger }
    const real = new World(await openLocalStore(options))
    try {
      real.startControllers()
      await real.startBroker(0)
      const start = performance.now()
      await Promise.all(Array.from({ length: 1_000 }, (_, index) => real.createTopic(`t${index}`)))
      await untilAsync(async () => (await real.store.list('Topic')).every((topic) => readyReason(topic) === 'Placed'))
      const tookMs = performance.now() - start
      if (process.env['OTTLA_MEASURE'] !== undefined) process.stdout.write(`1,000 topics: ${tookMs} ms\n`)
      assert.equal((await real.store.list('Topic')).length, 1_000)
    } finally {
      await real.close()
      await rm(folder, { recursive: true })
    }
  })
})

function countWrites(store: ResourceStore): { store: ResourceStore; count: () => number } {
  let count = 0
  return {
    store: wrapped(store, (_write, run) => {
      count++
      return run()
    }),
    count: () => count,
  }
}

/** Its user dies at the `dieAt`-th write, which is done or not; nothing is done or answered after that. */
function dyingStore(
  store: ResourceStore,
  dieAt: number,
  isDone: boolean,
): { store: ResourceStore; died: Promise<void> } {
  let count = 0
  const { promise: died, resolve } = Promise.withResolvers<undefined>()
  const dead = (): never => {
    throw new StoreError('Unavailable', 'dead')
  }
  return {
    store: wrapped(store, async (_write, run) => {
      count++
      if (count > dieAt) return dead()
      if (count < dieAt) return await run()
      if (isDone) await run().catch(() => undefined)
      resolve(undefined)
      return dead()
    }),
    died,
  }
}

function flakyStore(store: ResourceStore, random: SeededRandom): ResourceStore {
  return wrapped(store, async (_write, run) => {
    const fate = random.next()
    if (fate < 0.7) return await run()
    if (fate < 0.8) throw new StoreError('Unavailable', 'injected')
    if (fate < 0.9) await run()
    else setTimeout(() => void run().catch(() => undefined), random.next() * 30)
    throw new StoreError('UnknownOutcome', 'injected')
  })
}
