import assert from 'node:assert/strict'
import type { ClusterSpec } from '../../../crds/types/cluster.ts'
import { clusterStateRef } from '../../../crds/types/cluster-state.ts'
import { POD, STATEFUL_SET, VOLUME_CLAIM } from '../api.ts'
import { TestWorld } from '../testing/test-world.ts'

const STATE = clusterStateRef('kafka')
const ref = (name: string): { namespace: string; name: string } => ({ namespace: 'kafka', name })

describe('a cancelled scale-out', () => {
  let world: TestWorld

  beforeEach(async () => {
    world = new TestWorld({ storage: { size: '10Gi' } })
    await world.rounds(4)
    world.giveVolumes([0, 1, 2], '10Gi')
    await world.place({ 't-0': [[0, 1, 2], [0, 1, 2], 2] })
    world.unschedulable.add(3)
  })
  afterEach(() => world.store.close())

  async function scaleOut(): Promise<void> {
    await world.change({ brokers: 4 })
    await world.rounds(2)
    assert.equal((await world.podNames()).length, 4)
  }

  async function cancel(): Promise<void> {
    await world.change({ brokers: 3 })
    await world.rounds(1)
    await world.sayDrained(3)
    await world.rounds(10)
    assert.equal((await world.podNames()).length, 3)
    assert.equal(await world.store.get('Broker', ref('broker-3')), undefined)
  }

  const recover = (value: object = {}): Promise<unknown> =>
    world.store.patch('ClusterState', STATE, [{ op: 'add', path: '/spec/recovery', value }])
  const awaitedBrokers = async (): Promise<number | undefined> =>
    (await world.store.get('ClusterState', STATE))?.spec.brokers

  for (const [title, spec] of Object.entries({
    'was never bound': {},
    'got a new volume that no broker has opened': { volumeName: 'pvc-claim-3' },
  })) {
    it(`deletes a PVC that ${title}`, async () => {
      await scaleOut()
      await world.giveClaim(3, '10Gi', spec)
      await cancel()
      assert.equal(await world.volumeSize(3), undefined)
    })
  }

  for (const [title, spec] of Object.entries({
    'is bound to an existing volume': { volumeName: 'earlier' },
    'selects a volume': { selector: { matchLabels: { a: 'b' } } },
    'is restored from a snapshot': { volumeName: 'pvc-claim-3', dataSource: { kind: 'VolumeSnapshot', name: 's' } },
    'is populated': { dataSourceRef: { kind: 'Populator', name: 'p' } },
  })) {
    it(`keeps a PVC that ${title}`, async () => {
      await scaleOut()
      await world.giveClaim(3, '10Gi', spec)
      await cancel()
      assert.equal(await world.volumeSize(3), '10Gi')
    })
  }

  it('keeps a bound PVC that was there before', async () => {
    await world.giveClaim(3, '10Gi', { volumeName: 'pvc-claim-3' })
    await scaleOut()
    await cancel()
    assert.equal(await world.volumeSize(3), '10Gi')
  })

  it('keeps the PVC of a broker that has registered', async () => {
    world.unschedulable.clear()
    await scaleOut()
    await world.giveClaim(3, '10Gi', { volumeName: 'pvc-claim-3' })
    await cancel()
    assert.equal(await world.volumeSize(3), '10Gi')
  })

  it('keeps an unbound PVC that was there before', async () => {
    await world.giveClaim(3, '10Gi')
    await scaleOut()
    await cancel()
    assert.equal(await world.volumeSize(3), '10Gi')
  })

  it('deletes an unbound PVC after a restart of the operator', async () => {
    await scaleOut()
    await world.giveClaim(3, '10Gi')
    await world.rounds(1)
    await world.restartOperator()
    await cancel()
    assert.equal(await world.volumeSize(3), undefined)
  })

  it('does not add a broker to a recovery', async () => {
    await world.giveClaim(3, '10Gi')
    await recover()
    await world.rounds(3)
    assert.deepEqual([await awaitedBrokers(), (await world.podNames()).length], [3, 3])
  })

  it('can be cancelled during a recovery', async () => {
    await scaleOut()
    await world.giveClaim(3, '10Gi')
    await recover()
    await world.rounds(2)
    assert.equal(await awaitedBrokers(), 4)
    await world.change({ brokers: 3 })
    await world.rounds(3)
    assert.deepEqual([await awaitedBrokers(), (await world.podNames()).length], [3, 3])
  })

  it('lets a recovery give up a leftover volume for good', async () => {
    await world.giveClaim(3, '10Gi', { volumeName: 'on-a-dead-node' })
    await recover()
    await world.rounds(3)
    assert.equal(await awaitedBrokers(), 4)
    world.api.remove(POD, ref('ottla-3'))
    await world.giveClaim(3, '10Gi')
    await world.rounds(3)
    assert.deepEqual([await awaitedBrokers(), (await world.podNames()).length], [3, 3])
  })

  it('leaves a recovery the brokers that the volumes or the entries name', async () => {
    await scaleOut()
    await world.giveClaim(3, '10Gi')
    await recover({ brokers: 4 })
    await world.change({ brokers: 3 })
    await world.rounds(3)
    assert.equal(await awaitedBrokers(), 4)
    await world.place({ 't-0': [[0, 3], [0, 3], 1] })
    await recover({ brokers: 3 })
    await world.rounds(3)
    assert.equal(await awaitedBrokers(), 4)
  })

  it('is not needed for a mistyped size: the unbound PVC is replaced', async () => {
    await world.change({ storage: { size: '2000Gi' } })
    await world.rounds(4)
    await scaleOut()
    await world.giveClaim(3, '2000Gi')
    await world.change({ storage: { size: '20Gi' } })
    await world.rounds(1)
    assert.equal(await world.volumeSize(3), '2000Gi', 'the old StatefulSet would create it again')
    await world.rounds(3)
    assert.equal(await world.volumeSize(3), undefined)
    const statefulSet = await world.api.get(STATEFUL_SET, ref('ottla'))
    assert.equal(statefulSet?.spec.volumeClaimTemplates?.[0]?.spec?.resources?.requests?.['storage'], '20Gi')
    // A webhook rounds the new PVC up.
    await world.giveClaim(3, '50Gi')
    const later = { op: 'add', path: '/metadata/creationTimestamp', value: '2026-01-01T00:00:01Z' } as const
    await world.api.patch(VOLUME_CLAIM, ref('data-ottla-3'), [later])
    await world.rounds(2)
    assert.equal(await world.volumeSize(3), '50Gi')
  })
})

describe('the unbound PVCs of a new Cluster', () => {
  let world: TestWorld
  const begin = (spec: Partial<ClusterSpec> = {}): void => {
    world = new TestWorld({ storage: { size: '10Gi' }, ...spec })
    for (const brokerId of [0, 1, 2]) world.unschedulable.add(brokerId)
  }
  afterEach(() => world.store.close())

  for (const [title, spec] of Object.entries({ "the operator's image": {}, 'a pinned image': { image: 'ottla:0' } })) {
    it(`stay if another tool restored them, with ${title}`, async () => {
      begin(spec)
      for (const ordinal of [0, 1, 2, 3]) await world.giveClaim(ordinal, '5Gi')
      await world.rounds(4)
      assert.deepEqual([await world.volumeSize(0), await world.volumeSize(3)], ['5Gi', '5Gi'])
    })
  }

  it('are replaced after each mistyped size, except a restored copy', async () => {
    begin()
    for (const size of ['10Gi', '2000Gi']) {
      await world.rounds(1)
      for (const ordinal of size === '10Gi' ? [0, 1] : [0]) await world.giveClaim(ordinal, size)
      await world.rounds(1)
      await world.api.patch(VOLUME_CLAIM, ref('data-ottla-1'), [{ op: 'add', path: '/metadata/uid', value: 'copy' }])
      await world.change({ storage: { size: size === '10Gi' ? '2000Gi' : '20Gi' } })
      await world.rounds(4)
      assert.deepEqual([await world.volumeSize(0), await world.volumeSize(1)], [undefined, '10Gi'])
    }
  })
})
