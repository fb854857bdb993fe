import assert from 'node:assert/strict'
import { brokerObjectName } from '../../../crds/types/broker.ts'
import { BrokerConfig } from '../../../config/resolve.ts'
import { entryPointer, type PartitionEntry } from '../../../crds/types/partition-slice.ts'
import { StoreError } from '../../../store/resource-store.ts'
import { until } from '../../../store/testing/store-contract.ts'
import { readyReason, ref, untilAsync, World, wrapped } from '../testing/world.ts'

describe('the broker controller', () => {
  let world: World
  beforeEach(async () => {
    world = await World.open()
  })
  afterEach(async () => {
    await world.close()
  })

  it('acknowledge a restart entry by entry, before it is announced, with a higher epoch each time', async () => {
    world.startControllers()
    const first = await world.startBroker(0)
    await world.createTopic('t', { partitions: 70 })
    await world.ready('t')
    let seen: Map<string, PartitionEntry> | undefined
    const watch = world.store.watch('Broker', (event) => {
      if (event.type === 'put' && event.object.status?.acknowledged?.incarnation === event.object.status?.incarnation) {
        void world.entries().then((entries) => (seen = entries))
      }
    })
    const second = await world.startBroker(0)
    assert.ok(second > first)
    await until(() => seen !== undefined)
    watch.close()
    for (const entry of seen?.values() ?? []) {
      assert.deepEqual([entry.brokerEpochs, entry.leader, entry.leaderEpoch, entry.isr], [[second], 0, 1, [0]])
    }
    const other = await world.startBroker(1)
    assert.ok(other > second)
  })

  it('lets a broker whose directory changed lead nothing that it held', async () => {
    world.startControllers()
    await world.startBroker(0)
    await world.createTopic('held')
    await world.ready('held')
    await world.startBroker(0, { directoryId: 'another' })
    const entry = await world.entry('held-0')
    assert.deepEqual([entry.leader, entry.isr, entry.leaderEpoch], [-1, [], 1])
    const topic = await world.condition('held', (each) => readyReason(each) === 'LeaderMissing')
    assert.deepEqual(topic.status?.summary, { partitions: 1, offline: 1, underReplicated: 1 })
    // The new directory is the broker's from now on: what it gets now is safe at the next restart.
    await world.createTopic('new')
    await world.ready('new')
    await world.startBroker(0, { directoryId: 'another' })
    assert.equal((await world.entry('new-0')).leader, 0)
    assert.equal((await world.entry('held-0')).leader, -1)
  })

  it('lets a broker whose Broker object was made anew lead nothing that it held', async () => {
    world.startControllers()
    await world.startBroker(0)
    await world.createTopic('held')
    await world.ready('held')
    await world.store.delete('Broker', ref(brokerObjectName(0)))
    await world.startBroker(0)
    assert.equal((await world.entry('held-0')).leader, -1)
  })

  it('takes a replica that lost what was durable out of the ISR, and lets one that lost all lead no more', async () => {
    world.startControllers()
    await world.startBroker(0)
    await world.startBroker(1)
    await world.createTopic('two', { replicas: 2, assignments: [[0, 1]] })
    await world.createTopic('one', { replicas: 1, partitions: 2, assignments: [[0], [0]] })
    await world.ready('two')
    await world.ready('one')
    await world.startBroker(0, { lost: { tails: ['two-0', 'one-0'], logs: ['one-1'] } })
    const two = await world.entry('two-0')
    assert.deepEqual([two.leader, two.isr, two.elr], [1, [1], []])
    assert.equal((await world.entry('one-0')).leader, 0, 'nobody holds more')
    const gone = await world.entry('one-1')
    assert.deepEqual([gone.leader, gone.isr], [-1, []])
  })

  it('moves leaders away from a replica that its broker can not serve', async () => {
    world.startControllers()
    await world.startBroker(0)
    await world.startBroker(1)
    await world.createTopic('t', { replicas: 2, assignments: [[0, 1]] })
    await world.ready('t')
    await world.store.patch(
      'Broker',
      ref(brokerObjectName(0)),
      [{ op: 'add', path: '/status/offline', value: ['t-0'] }],
      { subresource: 'status' },
    )
    await untilAsync(async () => (await world.entry('t-0')).leader === 1)
    assert.equal((await world.entry('t-0')).leaderEpoch, 1)
  })

  it('lets no acknowledgement land after the one that followed it', async () => {
    const late: (() => Promise<unknown>)[] = []
    const store = wrapped(world.store, async (_write, run, kind) => {
      if (kind !== 'Broker' || late.length === 2) return await run()
      late.push(run)
      throw new StoreError('UnknownOutcome', 'held')
    })
    await world.registerBroker(0)
    const controllers = world.startControllers()
    await world.startBroker(0)
    await world.createTopic('t')
    await world.ready('t')
    await controllers.close()
    world.startControllers(store)
    const epoch = await world.startBroker(0)
    assert.equal(late.length, 2)
    for (const run of late) await assert.rejects(run(), StoreError)
    const broker = await world.store.get('Broker', ref(brokerObjectName(0)))
    assert.equal(broker?.status?.acknowledged?.brokerEpoch, epoch)
    assert.deepEqual((await world.entry('t-0')).brokerEpochs, [epoch])
  })

  it('mends an entry that carries the epoch of an earlier incarnation', async () => {
    world.startControllers()
    await world.startBroker(0)
    await world.createTopic('t')
    await world.ready('t')
    const epoch = await world.startBroker(0)
    const stale = { ...(await world.entry('t-0')), brokerEpochs: [0], partitionEpoch: 50 }
    await world.store.patch('PartitionSlice', ref('broker-0-0'), [
      { op: 'replace', path: entryPointer('t-0'), value: stale },
    ])
    await untilAsync(async () => (await world.entry('t-0')).brokerEpochs[0] === epoch)
  })

  for (const restarts of [false, true]) {
    it(`lists the Topics once for brokers that crashed together${restarts ? ', and again for a later crash' : ''}`, async () => {
      const unclean = { cleanShutdownEpoch: 99 }
      const incarnations: string[] = []
      for (const brokerId of [0, 1, 2, 3]) incarnations.push(await world.registerBroker(brokerId, unclean))
      let lists = 0
      world.startControllers({
        ...wrapped(world.store, (_write, run) => run()),
        list: async (kind) => {
          if (kind === 'Topic' && ++lists === 1 && restarts) incarnations[3] = await world.registerBroker(3, unclean)
          return await world.store.list(kind)
        },
      })
      for (const [brokerId, incarnation] of incarnations.entries()) await world.acknowledgement(brokerId, incarnation)
      assert.equal(lists, restarts ? 2 : 1)
    })
  }

  for (const config of [{}, { 'flush.messages': '10000' }]) {
    const what = 'flush.messages' in config ? 'its own config' : 'the default'
    it(`takes a replica that may have lost its tail out of the ISR, though its Topic is gone: flushed by ${what}`, async () => {
      const isOwn = 'flush.messages' in config
      const brokers = new BrokerConfig(isOwn ? {} : { staticBroker: { 'log.flush.interval.messages': '10000' } })
      const controllers = world.startControllers(world.store, brokers)
      await world.startBroker(0)
      await world.startBroker(1)
      await world.createTopic('lazy', { replicas: 2, config })
      await world.ready('lazy')
      assert.deepEqual((await world.entry('lazy-0')).isr, [0, 1])
      await controllers.close()
      await world.store.patch('Topic', ref('lazy'), [{ op: 'add', path: '/metadata/finalizers', value: [] }])
      await world.store.delete('Topic', ref('lazy'))
      world.startControllers(world.store, brokers)
      await world.startBroker(1)
      assert.deepEqual((await world.entry('lazy-0')).isr, [0])
    })
  }
})
