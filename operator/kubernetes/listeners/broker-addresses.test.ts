import assert from 'node:assert/strict'
import { brokerObjectName, type Broker } from '../../../crds/types/broker.ts'
import type { ClusterSpec } from '../../../crds/types/cluster.ts'
import { NODE, SERVICE } from '../api.ts'
import { TestWorld } from '../testing/test-world.ts'

describe('the addresses of brokers', () => {
  let world: TestWorld
  const start = async (spec: Partial<ClusterSpec> = {}): Promise<void> => {
    world = new TestWorld(spec)
    world.nodeName = 'node'
    putNode('a')
    await world.rounds(4)
  }
  const putNode = (zone: string, name = 'node', address = '1.2.3.4'): void => {
    const labels = { 'topology.kubernetes.io/zone': zone }
    const status = { addresses: [{ type: 'ExternalIP', address }] }
    world.api.put(NODE, { metadata: { name, namespace: '', labels }, status })
  }
  const told = async (brokerId: number): Promise<Broker['spec'] | undefined> =>
    (await world.store.get('Broker', { namespace: 'kafka', name: brokerObjectName(brokerId) }))?.spec
  afterEach(() => world.store.close())

  it('begin with where their node is, also when it is replaced by one of the same name', async () => {
    await start()
    assert.equal((await told(0))?.rack, 'a')
    putNode('b')
    await world.time.advance(60_000)
    await world.controller.reconcile()
    assert.equal((await told(0))?.rack, 'b')
  })

  it('stay for a listener that runs, while the spec is wrong', async () => {
    await start({ listeners: [{ name: 'EXTERNAL', type: 'NodePort', advertisedPort: 30_000 }] })
    const before = { EXTERNAL: { host: '1.2.3.4', port: 30_000 } }
    assert.deepEqual((await told(0))?.endpoints, before)
    const nodePort = [{ op: 'add', path: '/spec/ports/0/nodePort', value: 32_000 }] as const
    await world.api.patch(SERVICE, { namespace: 'kafka', name: 'ottla-external' }, nodePort)
    await world.rounds(1)
    const { status } = await world.cluster()
    assert.equal(status?.listeners?.[1]?.bootstrapServers, '1.2.3.4:32000')
    const listeners = [{ name: 'PUBLIC', type: 'NodePort', advertisedPort: 31_000 }] as const
    await world.change({ config: { 'num.partitions': '0' }, listeners })
    await world.rounds(2)
    assert.equal(await world.reason('Ready'), 'InvalidConfig')
    assert.deepEqual((await told(0))?.endpoints, before)
    assert.deepEqual((await world.cluster()).status?.listeners, status.listeners)
    await world.change({ config: {} })
    await world.rounds(2)
    assert.deepEqual((await told(0))?.endpoints, { PUBLIC: { host: '1.2.3.4', port: 31_000 } })
  })

  it('stay as they are told while a change of them is refused, but for nodes that a broker moves to', async () => {
    await start({ listeners: [{ name: 'EXTERNAL', type: 'NodePort', advertisedPort: 30_000 }] })
    await world.change({ listeners: [{ name: 'EXTERNAL', type: 'NodePort', advertisedPort: 65_534 }] })
    await world.rounds(2)
    assert.equal(await world.reason('Ready'), 'InvalidPort')
    assert.deepEqual((await told(0))?.endpoints, { EXTERNAL: { host: '1.2.3.4', port: 30_000 } })
    const status = { addresses: [{ type: 'ExternalIP', address: '5.6.7.8' }] }
    world.api.put(NODE, { metadata: { name: 'node', namespace: '' }, status })
    await world.time.advance(60_000)
    await world.rounds(1)
    assert.deepEqual((await told(0))?.endpoints, { EXTERNAL: { host: '5.6.7.8', port: 30_000 } })
  })

  it('are told of every node with a broker, for clients that begin while one of them is down', async () => {
    await start({ listeners: [{ name: 'EXTERNAL', type: 'NodePort' }] })
    const nodePort = [{ op: 'add', path: '/spec/ports/0/nodePort', value: 32_000 }] as const
    await world.api.patch(SERVICE, { namespace: 'kafka', name: 'ottla-external' }, nodePort)
    putNode('b', 'other', 'fd00::2')
    world.nodeName = 'other'
    await world.change({ brokers: 4 })
    await world.rounds(4)
    const { status } = await world.cluster()
    assert.equal(status?.listeners?.[1]?.bootstrapServers, '1.2.3.4:32000,[fd00::2]:32000')
  })

  it('are none for a broker that is to go and has no port left', async () => {
    await start({ brokers: 4 })
    await world.place({ 't-0': [[3], [3], 1] })
    await world.change({ brokers: 3, listeners: [{ name: 'EXTERNAL', type: 'NodePort', advertisedPort: 65_533 }] })
    await world.rounds(2)
    assert.deepEqual((await told(2))?.endpoints, { EXTERNAL: { host: '1.2.3.4', port: 65_535 } })
    assert.equal((await told(3))?.endpoints, undefined)
  })
})
