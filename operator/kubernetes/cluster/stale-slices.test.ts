import assert from 'node:assert/strict'
import { SliceCache } from '../../controllers/slice-cache.ts'
import { IN_SYNC_GATE } from '../../resources/names.ts'
import { POD, podCondition } from '../api.ts'
import { TestWorld } from '../testing/test-world.ts'

describe('a Cluster whose slice watch is silent (R7)', () => {
  let world: TestWorld
  /** The watch delivers the slices once more, and then nothing. */
  let freeze: () => Promise<void>

  beforeEach(async () => {
    const options: { slices?: SliceCache } = {}
    world = new TestWorld({ brokers: 4 }, options)
    const slices = (options.slices = new SliceCache(world.store))
    freeze = async () => slices.apply({ type: 'sync', items: await world.store.list('PartitionSlice') })
    await world.restartOperator()
    await world.rounds(4)
    await world.place({ 't-0': [[0, 1, 2], [0, 1, 2], 2] })
    await freeze()
  })
  afterEach(() => world.store.close())

  it('reads no slices to write its status', async () => {
    world.api.isAllowed = (_verb, plural) => plural !== 'partitionslices'
    await world.rounds(1)
    assert.equal(await world.reason('Ready'), 'BrokersReady')
  })

  it('keeps a broker whose replica it has not seen', async () => {
    await world.place({ 't-0': [[0, 3], [0, 3], 1] })
    await world.change({ brokers: 3 })
    await world.rounds(2)
    await world.sayDrained(3)
    await world.rounds(12)
    assert.equal((await world.podNames()).length, 4)
  })

  it('lets no new pod become ready whose lag it has not seen', async () => {
    const ref = { namespace: 'kafka', name: 'ottla-2' }
    await world.place({ 't-0': [[0, 1, 2], [0, 1], 2] })
    world.api.remove(POD, ref)
    await world.settle()
    await world.controller.reconcile()
    assert.equal(podCondition((await world.api.get(POD, ref)) ?? assert.fail(), IN_SYNC_GATE)?.status, 'False')
  })

  it('restarts no broker that an unseen partition needs', async () => {
    await world.place({ 't-0': [[0, 1, 3], [0, 3], 2] })
    await world.change({ image: 'ottla:2' })
    await world.rounds(3)
    assert.equal(world.evictions()[0], 'ottla-2')
    assert.ok(!world.evictions().includes('ottla-3'))
  })
})
