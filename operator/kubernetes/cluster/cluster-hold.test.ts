import assert from 'node:assert/strict'
import type { ClusterSpec } from '../../../crds/types/cluster.ts'
import { clusterStateRef } from '../../../crds/types/cluster-state.ts'
import { NODE, POD, SERVICE, STATEFUL_SET, VOLUME_CLAIM } from '../api.ts'
import { readSecret } from '../security/secrets.ts'
import { brokerSecretName } from '../../resources/security/names.ts'
import { ref, SECURE_LISTENER, SECURED } from '../testing/secure-world.ts'
import { TestWorld } from '../testing/test-world.ts'
import { isOwned } from '../volumes/volumes.ts'

const PODS = ['ottla-0', 'ottla-1', 'ottla-2']

async function running(spec: Partial<ClusterSpec> = {}): Promise<TestWorld> {
  const world = new TestWorld(spec)
  world.nodeName = 'node'
  world.api.put(NODE, { metadata: { namespace: '', name: 'node' } })
  await world.rounds(3)
  world.giveVolumes([0, 1, 2], '10Gi')
  return world
}

async function change(world: TestWorld, spec: Partial<ClusterSpec>, rounds = 3): Promise<void> {
  await world.change(spec)
  await world.rounds(rounds)
}

describe('a paused Cluster', () => {
  for (const brokers of [2, 4]) {
    it(`holds a new image and a change to ${brokers} brokers, also from a pod that is recreated`, async () => {
      const world = await running()
      await change(world, { paused: true, image: 'ottla:2', brokers })
      world.api.remove(POD, ref('ottla-1'))
      await world.rounds(3)
      assert.deepEqual(await world.podNames(), PODS)
      assert.deepEqual([await world.imageOf(1), world.evictions()], ['ottla:1', []])
      assert.deepEqual(
        (await world.store.list('Broker')).map(({ spec }) => spec.drain === true),
        [false, false, false],
      )
      assert.deepEqual([await world.reason('Ready'), await world.reason('Progressing')], ['BrokersReady', 'Paused'])
      assert.match(JSON.stringify((await world.api.get(POD, ref('ottla-1')))?.status), /InSync/)
      await change(world, { paused: false }, 6)
      assert.equal(await world.imageOf(1), 'ottla:2')
    })
  }

  it('interrupts a roll', async () => {
    const world = await running()
    await change(world, { image: 'ottla:2' }, 2)
    await change(world, { paused: true })
    assert.deepEqual(world.evictions(), ['ottla-2'])
  })

  it('expands volumes, and follows the deletion policy', async () => {
    const world = await running({ storage: { size: '10Gi', deletionPolicy: 'Delete' } })
    await change(world, { paused: true, storage: { size: '20Gi' } })
    assert.equal(await world.volumeSize(2), '20Gi')
    const set = await world.api.get(STATEFUL_SET, ref('ottla'))
    assert.equal(set?.spec.persistentVolumeClaimRetentionPolicy?.whenDeleted, 'Retain')
  })

  it('gets a missing StatefulSet back, at its present size', async () => {
    const world = await running()
    world.api.remove(STATEFUL_SET, ref('ottla'))
    await change(world, { paused: true, brokers: 5 })
    assert.equal((await world.api.get(STATEFUL_SET, ref('ottla')))?.spec.replicas, 3)
  })
})

describe('a stopped Cluster', () => {
  it('deletes nothing, and is scaled and upgraded when it starts', async () => {
    const world = await running({ storage: { size: '10Gi', deletionPolicy: 'Delete' } })
    const services = (await world.api.list(SERVICE)).items
    await change(world, { stopped: true }, 1)
    assert.equal(await world.reason('Stopped'), 'Stopping')
    await world.restartOperator()
    await change(world, { brokers: 2, image: 'ottla:2' }, 8)
    assert.deepEqual(await world.podNames(), [])
    assert.deepEqual([await world.reason('Stopped'), await world.reason('Degraded')], ['Stopped', 'NoIncident'])
    assert.deepEqual((await world.api.list(SERVICE)).items, services)
    assert.equal((await world.store.get('ClusterState', clusterStateRef('kafka')))?.spec.brokers, 3)
    await change(world, { stopped: false })
    assert.deepEqual([await world.podNames(), await world.imageOf(0)], [PODS, 'ottla:2'])
    assert.deepEqual([await world.reason('Stopped'), await world.reason('Progressing')], [undefined, 'ScalingIn'])
    assert.doesNotMatch(world.api.writes.join(), /DELETE|EVICT/)
  })

  for (const [what, spec] of Object.entries({ paused: { paused: true }, refused: { config: { nonsense: '1' } } })) {
    it(`stops, and starts as it was, while its spec is ${what}`, async () => {
      const world = await running()
      await change(world, { ...spec, stopped: true, brokers: 4, image: 'ottla:2' })
      assert.deepEqual(await world.podNames(), [])
      await change(world, { stopped: false })
      assert.deepEqual([await world.podNames(), await world.imageOf(0)], [PODS, 'ottla:1'])
    })
  }

  it('applies a new deletion policy to its PVCs', async () => {
    const world = await running()
    await change(world, { stopped: true })
    const owned = async (): Promise<number> => (await world.api.list(VOLUME_CLAIM)).items.filter(isOwned).length
    await change(world, { storage: { size: '10Gi', deletionPolicy: 'Delete' } }, 1)
    assert.equal(await owned(), 3)
    await change(world, { storage: { size: '10Gi' } }, 1)
    assert.equal(await owned(), 0)
  })

  it('stops pods that have no StatefulSet', async () => {
    const world = await running()
    world.api.remove(STATEFUL_SET, ref('ottla'))
    await change(world, { stopped: true })
    assert.deepEqual(await world.podNames(), [])
  })

  it('stays stopped after a restore, and recovers when it starts', async () => {
    const world = new TestWorld({ stopped: true })
    world.giveVolumes([0, 1, 2, 3], '10Gi')
    await world.rounds(2)
    assert.deepEqual([await world.podNames(), await world.reason('Ready')], [[], 'Stopped'])
    await change(world, { stopped: false })
    assert.deepEqual([await world.podNames(), await world.reason('Ready')], [[...PODS, 'ottla-3'], 'Recovering'])
  })

  it('keeps its addresses and certificates, and renews those in time', async () => {
    const listener = { name: 'OUT', type: 'ClusterIP', port: 9095, tls: {}, authentication: ['SCRAM-SHA-512'] } as const
    const world = await running({ ...SECURED, listeners: [SECURE_LISTENER, listener] })
    const before = await world.cluster()
    const files = async () => (await readSecret(world.api, ref(brokerSecretName(before))))?.files
    await change(world, { stopped: true })
    const issued = await files()
    assert.match(JSON.stringify(before.status?.listeners), /ottla-out/)
    await change(world, { stopped: false }, 1)
    assert.deepEqual([(await world.cluster()).status?.listeners, await files()], [before.status?.listeners, issued])
    await change(world, { stopped: true })
    await world.time.advance(360 * 86_400_000)
    await world.rounds(1)
    assert.notDeepEqual(await files(), issued)
  })
})
