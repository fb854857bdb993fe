import assert from 'node:assert/strict'
import { brokerObjectName } from '../../../crds/types/broker.ts'
import { BrokerConfig } from '../../../config/resolve.ts'
import { GROUP_METADATA_TOPIC as OFFSETS, INTERNAL_LABEL, topicObjectName } from '../../../crds/types/topic.ts'
import { StoreError } from '../../../store/resource-store.ts'
import { SIZED_FOR_ANNOTATION } from './internal-topic-controller.ts'
import { ref, untilAsync, World } from '../testing/world.ts'

const TRANSACTIONS = '__transaction_state'

describe('internal topics in a growing cluster', () => {
  let world: World
  beforeEach(async () => {
    world = await World.open()
    world.startControllers(
      world.store,
      new BrokerConfig({ staticBroker: { 'transaction.state.log.replication.factor': '4' } }),
    )
    await world.startBroker(0)
    for (const name of [OFFSETS, TRANSACTIONS]) {
      await world.createTopic(name)
      await set(name, '/metadata/labels', { [INTERNAL_LABEL]: 'true' })
      await world.ready(name)
    }
  })
  afterEach(() => world.close())

  async function set(name: string, path: string, value: unknown): Promise<void> {
    await world.store.patch('Topic', ref(topicObjectName(name)), [{ op: 'add', path, value }])
  }

  async function replicasWhenSizedFor(name: string, brokers: number): Promise<number> {
    const topic = await world.condition(
      name,
      ({ metadata }) => metadata.annotations?.[SIZED_FOR_ANNOTATION] === String(brokers),
    )
    return topic.spec.replicas
  }

  it('gain replicas, each up to its configured factor', async () => {
    await world.startBroker(1)
    assert.equal(await replicasWhenSizedFor(OFFSETS, 2), 2)
    for (const brokerId of [2, 3]) await world.startBroker(brokerId)
    assert.equal(await replicasWhenSizedFor(TRANSACTIONS, 4), 4)
    assert.equal(await replicasWhenSizedFor(OFFSETS, 3), 3)
    await untilAsync(async () => (await world.entry(`${OFFSETS}-0`)).replicas.length === 3)
  })

  it('keep a factor that the user lowered to scale down, until the cluster grows again', async () => {
    await world.startBroker(1)
    await replicasWhenSizedFor(OFFSETS, 2)
    await set(OFFSETS, '/spec/replicas', 1)
    // Forces a tick that sees the lowered factor while both brokers are there.
    await set(TRANSACTIONS, '/metadata/annotations', {})
    await replicasWhenSizedFor(TRANSACTIONS, 2)
    await world.store.delete('Broker', ref(brokerObjectName(1)))
    assert.equal(await replicasWhenSizedFor(OFFSETS, 1), 1)
    await world.startBroker(1)
    assert.equal(await replicasWhenSizedFor(OFFSETS, 2), 2)
  })

  it('warn of a refused resize, but not of a version conflict', async () => {
    const patch = world.store.patch.bind(world.store)
    const disturbed = new Set<string>()
    world.store.patch = async (kind, target, operations, options) => {
      if (operations.some(({ path }) => path === '/spec/replicas') && !disturbed.has(target.name)) {
        disturbed.add(target.name)
        if (target.name !== topicObjectName(OFFSETS)) throw new StoreError('Invalid', 'denied by a webhook')
        await set(OFFSETS, '/metadata/labels/other', 'writer')
      }
      return await patch(kind, target, operations, options)
    }
    await world.startBroker(1)
    for (const name of [OFFSETS, TRANSACTIONS]) assert.equal(await replicasWhenSizedFor(name, 2), 2)
    const warned = world.log.lines.filter(({ msg }) => msg.includes('could not resize')).map(({ topic }) => topic)
    assert.deepEqual(warned, [TRANSACTIONS])
  })

  it('stay as a user declared them', async () => {
    await set(OFFSETS, '/metadata/labels', {})
    await world.startBroker(1)
    await replicasWhenSizedFor(TRANSACTIONS, 2)
    assert.equal((await world.topic(OFFSETS))?.spec.replicas, 1)
  })
})
