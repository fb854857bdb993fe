import assert from 'node:assert/strict'
import { SUPPORTED_FEATURES } from '../../../crds/rules/features.ts'
import { runningConfig } from '../../../crds/rules/running-config.ts'
import { tieredDeletionsOf } from '../../../crds/types/deletions.ts'
import { readyReason, ref, untilAsync, World, wrapped } from '../testing/world.ts'

const UNTIERED = { features: { supported: SUPPORTED_FEATURES, onVolume: {} } }
const TIERED = { ...UNTIERED, tieredStorage: {} }
const ON = { 'remote.storage.enable': 'true', 'local.retention.ms': '1000' }

describe('tiered topics', () => {
  let world: World
  let wasEntryFirst: boolean
  beforeEach(async () => {
    world = await World.open()
    wasEntryFirst = false
    const spec = { clusterId: 'c', brokers: 1, config: {}, nextProducerId: 0 }
    await world.store.create({ kind: 'ClusterState', metadata: ref('ottla'), spec })
    world.startControllers(
      wrapped(world.store, async (_write, run) => {
        const result = await run()
        const topic = await world.topic('t')
        if (topic !== undefined && (await flags()).includes(true)) wasEntryFirst ||= topic.status?.tiered !== true
        return result
      }),
    )
  })
  afterEach(() => world.close())

  const flags = async () => [...(await world.entries()).values()].map(({ tiered }) => tiered)
  const set = (field: string, value: unknown) =>
    world.store.patch('Topic', ref('t'), [{ op: 'add', path: `/spec/${field}`, value }])
  const invalid = () => world.condition('t', (topic) => readyReason(topic) === 'InvalidConfig')

  it('keep their last config until every broker has a bucket', async () => {
    await world.startBroker(0, UNTIERED)
    await world.createTopic('t', { partitions: 2, config: { 'retention.ms': '-1' } })
    await world.ready('t')
    await set('config', ON)
    const refused = await invalid()
    assert.match(refused.status?.conditions?.[0]?.message ?? '', /Tiered Storage functionality is disabled/)
    assert.deepEqual(runningConfig(refused), { 'retention.ms': '-1' })
    assert.deepEqual(await flags(), [undefined, undefined])
    await world.startBroker(0, TIERED)
    assert.deepEqual(runningConfig(await world.ready('t')), ON)
    assert.deepEqual([await flags(), wasEntryFirst], [[true, true], false])
  })

  it('are turned off only with remote.log.delete.on.disable, and stay marked until their deletion', async () => {
    await world.startBroker(0, TIERED)
    await world.createTopic('t', { config: ON })
    await world.createTopic('plain')
    const topicId = (await world.ready('t')).status?.topicId
    await set('config', {})
    assert.deepEqual(runningConfig(await invalid()), ON)
    await set('config', { 'remote.log.delete.on.disable': 'true' })
    await set('partitions', 2)
    assert.equal((await world.ready('t')).status?.tiered, true)
    assert.deepEqual([(await world.entry('t-1')).tiered, wasEntryFirst], [true, false])
    for (const name of ['t', 'plain']) {
      await world.store.delete('Topic', ref(name))
      await untilAsync(async () => (await world.topic(name)) === undefined)
    }
    assert.deepEqual([...tieredDeletionsOf(await world.store.get('ClusterState', ref('ottla')))], [topicId])
  })

  it('stay marked when another Topic adopts their records', async () => {
    await world.startBroker(0, TIERED)
    await world.createTopic('t', { config: ON, deletionPolicy: 'Retain' })
    await world.ready('t')
    await world.store.delete('Topic', ref('t'))
    await untilAsync(async () => (await world.topic('t')) === undefined)
    await world.createTopic('t')
    assert.equal((await world.ready('t')).status?.tiered, true)
  })
})
