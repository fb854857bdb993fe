import assert from 'node:assert/strict'
import { ALLOW_NEW_CREDENTIALS_ANNOTATION } from '../../../crds/types/cluster-security.ts'
import { API_VERSION, refOf } from '../../../crds/types/resource.ts'
import { annotate } from '../../../store/annotations.ts'
import { CLUSTER_STATE } from '../api.ts'
import { ref, SECURED, SecureWorld } from '../testing/secure-world.ts'
import { SECRET } from './secrets.ts'

describe('a secured Cluster on existing volumes', () => {
  /** As after a rotation, whose generation must not count as a request for new CAs. */
  const spec = { ...SECURED, security: { ...SECURED.security, certificateAuthority: { generation: 2 } } }
  let former: SecureWorld
  let world: SecureWorld

  before(async () => {
    former = new SecureWorld(spec)
    await former.rounds(1)
  })
  beforeEach(() => {
    world = new SecureWorld(spec)
    world.giveVolumes([0, 1, 2], '1Gi')
  })
  afterEach(() => world.store.close())
  after(() => former.store.close())

  for (const order of [
    ['ottla-ca', 'ottla-verifiers'],
    ['ottla-broker-config', 'ottla-verifiers', 'ottla-ca'],
  ]) {
    it(`waits for its Secrets, which return as ${order.join(', ')}`, async () => {
      for (const name of order) {
        await world.rounds(1)
        assert.deepEqual([await world.api.get(SECRET, ref(name)), await world.podNames()], [undefined, []])
        assert.match(await world.message('Ready'), new RegExp(`Secret ${order.at(-1)}.*allow-new-credentials=true`))
        world.api.put(SECRET, (await former.api.get(SECRET, ref(name))) ?? assert.fail())
      }
      await world.rounds(1)
      assert.deepEqual([await world.reason('Ready'), (await world.podNames()).length], ['Recovering', 3])
      assert.equal(await world.file('cluster-ca.crt'), await former.file('cluster-ca.crt'))
    })
  }

  for (const [volumes, hasCa] of [
    ['new', true],
    ['retained', false],
  ] as const) {
    it(`${hasCa ? 'creates' : 'waits for'} the CA if no broker started on ${volumes} volumes before spec.security was added`, async () => {
      world.store.close()
      world = new SecureWorld()
      if (volumes === 'retained') world.giveVolumes([0, 1, 2], '1Gi')
      await world.controller.reconcile()
      if (volumes === 'new')
        for (const id of [0, 1, 2]) await world.giveClaim(id, '1Gi', { volumeName: `pvc-claim-${id}` })
      await world.change(SECURED)
      await world.controller.reconcile()
      assert.equal((await world.api.get(SECRET, ref('ottla-ca'))) !== undefined, hasCa)
    })
  }

  describe('that began without security, and on which its brokers do not start', () => {
    const begin = (image?: string): void => {
      world.store.close()
      world = new SecureWorld(image === undefined ? {} : { image })
      for (const id of [0, 1, 2]) world.unschedulable.add(id)
    }
    const assertWaits = async (): Promise<void> => {
      await world.rounds(2)
      await world.change({ ...SECURED, image: undefined as never })
      await world.rounds(2)
      assert.deepEqual([await world.reason('Ready'), await world.files('ottla-ca')], ['CaMissing', {}])
    }

    it('waits after a pinned image is unpinned', async () => {
      begin('ottla:pinned')
      world.giveVolumes([0, 1, 2], '1Gi')
      await assertWaits()
    })

    it('waits although a broker with a blank volume has started', async () => {
      begin('ottla:pinned')
      world.giveVolumes([1, 2], '1Gi')
      world.unschedulable.delete(0)
      await assertWaits()
    })

    it('waits if the StatefulSet has adopted the PVCs', async () => {
      begin('ottla:pinned')
      await world.rounds(1)
      world.giveVolumes([0, 1, 2], '1Gi', [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'ottla', uid: 'set' }])
      await assertWaits()
    })

    it('waits if new PVCs were bound to former volumes', async () => {
      begin()
      await world.rounds(1)
      for (const id of [0, 1, 2]) await world.giveClaim(id, '1Gi', { volumeName: `former-${id}` })
      await assertWaits()
    })
  })

  it('creates the CA for unsecured brokers that have run, whatever a scale-in left behind', async () => {
    world.store.close()
    world = new SecureWorld()
    await world.rounds(2)
    world.giveVolumes([0, 1, 2, 3], '1Gi')
    await world.change(SECURED)
    await world.rounds(1)
    assert.equal(await world.eventCount('CaCreated'), 1)
  })

  it('does not take Brokers that were restored with their status for running ones', async () => {
    world.store.close()
    world = new SecureWorld({ ...SECURED, image: 'ottla:pinned' })
    world.giveVolumes([0, 1, 2], '1Gi')
    for (const broker of await former.store.list('Broker')) {
      world.api.put({ apiVersion: API_VERSION, kind: 'Broker', plural: 'brokers' }, broker)
    }
    await world.rounds(1)
    assert.deepEqual([await world.reason('Ready'), await world.files('ottla-ca')], ['CaMissing', {}])
  })

  it('creates new ones once per request', async () => {
    await world.rounds(1)
    assert.equal(await world.reason('Ready'), 'CaMissing')
    const state = (await world.api.get(CLUSTER_STATE, ref('ottla'))) ?? assert.fail()
    await world.api.patch(
      CLUSTER_STATE,
      refOf(state),
      annotate(state.metadata, ALLOW_NEW_CREDENTIALS_ANNOTATION, 'true'),
    )
    await world.rounds(1)
    assert.deepEqual([await world.reason('Ready'), (await world.files('ottla-ca'))['generation']], ['Recovering', '2'])
    world.api.remove(SECRET, ref('ottla-ca'))
    await world.rounds(1)
    assert.deepEqual([await world.reason('Ready'), await world.files('ottla-ca')], ['CaMissing', {}])
  })
})
