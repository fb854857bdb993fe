import assert from 'node:assert/strict'
import { isFenced } from '../../../crds/types/broker.ts'
import { finalizableFeatures, HOLD_FEATURES_ANNOTATION, SUPPORTED_FEATURES } from '../../../crds/rules/features.ts'
import { ref, untilAsync, World } from '../testing/world.ts'

const UPGRADED = { features: { supported: SUPPORTED_FEATURES, onVolume: {} }, tieredStorage: {} }

describe('feature finalization', () => {
  let world: World
  beforeEach(async () => {
    world = await World.open()
    const spec = { clusterId: 'c', brokers: 2, config: {}, nextProducerId: 0 }
    await world.store.create({ kind: 'ClusterState', metadata: ref('ottla'), spec })
    world.startControllers()
    for (const brokerId of [0, 1]) await world.startBroker(brokerId)
  })
  afterEach(() => world.close())

  const finalized = async () => (await world.store.get('ClusterState', ref('ottla')))?.spec.features
  const hold = (isHeld: boolean) =>
    world.store.patch('ClusterState', ref('ottla'), [
      { op: 'add', path: '/metadata/annotations', value: { [HOLD_FEATURES_ANNOTATION]: String(isHeld) } },
    ])

  it('waits for the last broker, and then refuses older releases', async () => {
    await world.startBroker(0, UPGRADED)
    assert.equal(await finalized(), undefined)
    await world.startBroker(1, UPGRADED)
    assert.deepEqual(await finalized(), finalizableFeatures({ status: UPGRADED }))
    await world.registerBroker(0)
    // Brokers are acknowledged in order, so broker 0 has had its turn.
    await world.startBroker(1, UPGRADED)
    assert.ok(isFenced((await world.store.get('Broker', ref('broker-0'))) ?? assert.fail()))
    await world.startBroker(0, UPGRADED)
  })

  it('finalizes tiered storage once every broker has a bucket, and still accepts a broker without one', async () => {
    const untiered = { features: UPGRADED.features }
    await world.startBroker(0, UPGRADED)
    await world.startBroker(1, untiered)
    assert.deepEqual(await finalized(), { 'transaction.version': 2 })
    await world.startBroker(1, UPGRADED)
    assert.deepEqual(await finalized(), { 'transaction.version': 2, 'tiered.storage.version': 1 })
    await world.startBroker(1, untiered)
    assert.deepEqual(await finalized(), finalizableFeatures({ status: UPGRADED }))
  })

  it('finalizes mirroring with the first Mirror', async () => {
    for (const brokerId of [0, 1]) await world.startBroker(brokerId, UPGRADED)
    assert.equal((await finalized())?.['mirror.version'], undefined)
    const spec = { source: { bootstrapServers: ['source:9092'] }, topics: ['*'] }
    await world.store.create({ kind: 'Mirror', metadata: ref('old'), spec })
    await untilAsync(async () => (await finalized())?.['mirror.version'] === 1)
  })

  it('allows a rollback while it is held', async () => {
    await hold(true)
    for (const status of [UPGRADED, {}, UPGRADED])
      for (const brokerId of [0, 1]) await world.startBroker(brokerId, status)
    assert.equal(await finalized(), undefined)
    await hold(false)
    await untilAsync(async () => (await finalized()) !== undefined)
  })

  it('is restored from a single volume, held or not', async () => {
    await hold(true)
    await world.startBroker(0, { features: { supported: SUPPORTED_FEATURES, onVolume: SUPPORTED_FEATURES } })
    assert.deepEqual(await finalized(), SUPPORTED_FEATURES)
  })
})
