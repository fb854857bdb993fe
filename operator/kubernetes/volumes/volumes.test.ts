import assert from 'node:assert/strict'
import { ApiError } from '../../../store/kubernetes/api-error.ts'
import { POD, STATEFUL_SET, VOLUME_CLAIM } from '../api.ts'
import { TestWorld } from '../testing/test-world.ts'

const BROKERS = [0, 1, 2]
const REF = { namespace: 'kafka', name: 'ottla' }

describe('the volumes of a Cluster', () => {
  let world: TestWorld

  beforeEach(async () => {
    world = new TestWorld({ storage: { size: '10Gi' } })
    await world.rounds(4)
    world.giveVolumes(BROKERS, '10Gi')
  })
  afterEach(() => world.store.close())

  const statefulSetUid = async (): Promise<string | undefined> => (await world.api.get(STATEFUL_SET, REF))?.metadata.uid
  const templateSize = async (): Promise<string | undefined> =>
    (await world.api.get(STATEFUL_SET, REF))?.spec.volumeClaimTemplates?.[0]?.spec?.resources?.requests?.['storage']
  async function resize(size: string): Promise<void> {
    await world.change({ storage: { size } })
    await world.rounds(4)
  }

  /** The answer to whoever wants to change a volume's claim. */
  function answerGrowth(status: number, message: string): void {
    world.api.failureOf = (verb, resource) =>
      verb === 'patch' && resource === 'persistentvolumeclaims'
        ? new ApiError('Unavailable', message, status)
        : undefined
  }

  for (const deletionPolicy of ['Retain', 'Delete'] as const) {
    it(`grow, and the StatefulSet is made anew around its pods: ${deletionPolicy}`, async () => {
      await world.change({ storage: { size: '10Gi', deletionPolicy } })
      await world.rounds(2)
      const before = await statefulSetUid()
      await world.change({ storage: { size: '20Gi', deletionPolicy } })
      await world.rounds(4)
      for (const ordinal of BROKERS) assert.equal(await world.volumeSize(ordinal), '20Gi')
      assert.notEqual(await statefulSetUid(), before)
      const set = await world.api.get(STATEFUL_SET, REF)
      assert.equal(set?.spec.persistentVolumeClaimRetentionPolicy?.whenDeleted, deletionPolicy)
      assert.equal((await world.podNames()).length, 3)
      assert.deepEqual(world.evictions(), [])
    })
  }

  it('are set free before the StatefulSet that they go with is made anew', async () => {
    await world.change({ storage: { size: '10Gi', deletionPolicy: 'Delete' } })
    await world.rounds(2)
    const uid = (await statefulSetUid()) ?? ''
    world.giveVolumes(BROKERS, '10Gi', [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'ottla', uid }])
    await world.change({ storage: { size: '20Gi', deletionPolicy: 'Delete' } })
    await world.rounds(5)
    assert.equal(await statefulSetUid(), uid)
    // Its controller sees that they are to be retained.
    world.giveVolumes(BROKERS, '20Gi')
    await world.rounds(2)
    assert.notEqual(await statefulSetUid(), uid)
  })

  for (const kind of ['Service', 'StatefulSet']) {
    it(`leave the StatefulSet in place, without which no pod comes back, while something else is refused: ${kind}`, async () => {
      const before = await statefulSetUid()
      world.api.refusalOf = (object) => (object.kind === kind ? new ApiError('Invalid', 'no', 422) : undefined)
      await world.change({ storage: { size: '20Gi' }, brokers: 4, resources: { limits: { memory: '1Gi' } } })
      await world.rounds(3)
      assert.equal(await world.reason('Ready'), 'InvalidObject')
      assert.equal(await statefulSetUid(), before)
      world.api.refusalOf = () => undefined
      await world.rounds(5)
      assert.notEqual(await statefulSetUid(), before)
      assert.equal((await world.podNames()).length, 4)
    })
  }

  it('grow beside a restart that was asked for, which every broker gets', async () => {
    const before = await statefulSetUid()
    const annotations = { 'kubectl.kubernetes.io/restartedAt': '2026-01-01T00:00:00Z' }
    const set = await world.api.get(STATEFUL_SET, REF)
    const template = { ...set?.spec.template, metadata: { ...set?.spec.template.metadata } }
    template.metadata.annotations = { ...template.metadata.annotations, ...annotations }
    await world.api.patch(STATEFUL_SET, REF, [{ op: 'replace', path: '/spec/template', value: template }])
    await world.change({ storage: { size: '20Gi' } })
    await world.rounds(1)
    assert.equal(await world.volumeSize(0), '20Gi')
    await world.rounds(10)
    assert.deepEqual(world.evictions(), ['ottla-2', 'ottla-1', 'ottla-0'])
    assert.notEqual(await statefulSetUid(), before)
  })

  it('are waited for while they are deleted with an earlier Cluster of the name', async () => {
    await world.change({ storage: { size: '10Gi', deletionPolicy: 'Delete' } })
    await world.rounds(2)
    const uid = await statefulSetUid()
    const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'ottla', uid: uid ?? '' }
    world.giveVolumes(BROKERS, '10Gi', [owner])
    await world.replaceCluster()
    const before = await world.api.get(STATEFUL_SET, REF)
    await world.controller.reconcile()
    assert.deepEqual(await world.api.get(STATEFUL_SET, REF), before)
    // The garbage collector comes by: first for the StatefulSet, then for its pods, and for the volumes when these are gone.
    world.api.remove(STATEFUL_SET, REF)
    for (const name of await world.podNames()) world.api.remove(POD, { ...REF, name })
    await world.rounds(2)
    assert.equal(await statefulSetUid(), undefined)
    for (const ordinal of BROKERS) world.api.remove(VOLUME_CLAIM, { ...REF, name: `data-ottla-${ordinal}` })
    await world.rounds(2)
    assert.equal((await world.podNames()).length, 3)
  })

  it('leave the StatefulSet alone where the API server writes their size in another form', async () => {
    await world.change({ storage: { size: '8.3T' } })
    await world.rounds(4)
    const before = await statefulSetUid()
    world.giveVolumes(BROKERS, '8300G')
    const path = '/spec/volumeClaimTemplates/0/spec/resources/requests/storage'
    await world.api.patch(STATEFUL_SET, REF, [{ op: 'replace', path, value: '8300G' }])
    await world.rounds(2)
    assert.equal(await statefulSetUid(), before)
    assert.equal(await world.volumeSize(0), '8300G')
  })

  it('keep their size where the Cluster asks for less, which is told once', async () => {
    await world.change({ storage: { size: '5Gi' } })
    await world.rounds(2)
    await world.time.advance(3_600_000)
    await world.rounds(2)
    for (const ordinal of BROKERS) assert.equal(await world.volumeSize(ordinal), '10Gi')
    assert.deepEqual([await templateSize(), world.evictions()], ['5Gi', []])
    assert.equal(await world.eventCount('VolumeNotShrinkable'), 1)
    assert.equal(await world.reason('Ready'), 'BrokersReady')
    assert.equal(await world.reason('Progressing'), 'UpToDate')
  })

  for (const [corrected, requested] of [
    ['20Gi', '20Gi'],
    ['10Gi', '10241Mi'],
  ] as const) {
    it(`follow a size that is corrected to ${corrected} before they have grown`, async () => {
      await resize('2000Gi')
      await resize(corrected)
      for (const ordinal of BROKERS) assert.equal(await world.volumeSize(ordinal), requested)
      assert.deepEqual([await templateSize(), world.evictions()], [corrected, []])
      assert.equal(await world.eventCount('VolumeNotShrinkable'), 0)
    })
  }

  it('keep a request that Kubernetes does not let go down, while new ones get the corrected size', async () => {
    await resize('2000Gi')
    answerGrowth(403, 'field can not be less than previous value')
    await resize('20Gi')
    assert.deepEqual([await world.volumeSize(0), await templateSize()], ['2000Gi', '20Gi'])
    assert.equal(await world.eventCount('VolumeNotShrinkable'), 1)
    assert.equal(await world.reason('Ready'), 'BrokersReady')
  })

  it('keep an expansion that has finished, or that a user requested', async () => {
    await resize('30Gi')
    const patch = (ordinal: number, path: string, value: string): Promise<unknown> =>
      world.api.patch(VOLUME_CLAIM, { ...REF, name: `data-ottla-${ordinal}` }, [{ op: 'add', path, value }], {
        ...(path.startsWith('/status') && { subresource: 'status' }),
      })
    await patch(0, '/status/capacity/storage', '30Gi')
    await patch(1, '/spec/resources/requests/storage', '50Gi')
    await resize('20Gi')
    assert.deepEqual(await Promise.all(BROKERS.map((each) => world.volumeSize(each))), ['30Gi', '50Gi', '20Gi'])
  })

  it('that can not grow hold up nothing else, until they are asked for no more', async () => {
    answerGrowth(403, 'only dynamically provisioned pvc can be resized')
    await world.change({ storage: { size: '20Gi' }, image: 'ottla:2' })
    await world.rounds(20)
    assert.equal(await world.reason('Ready'), 'VolumeNotExpandable')
    assert.equal(await world.reason('Progressing'), 'Blocked')
    assert.deepEqual(world.evictions(), ['ottla-2', 'ottla-1', 'ottla-0'], 'each broker restarts once')
    for (const ordinal of BROKERS) assert.equal(await world.imageOf(ordinal), 'ottla:2')
    await world.change({ storage: { size: '10Gi' } })
    await world.rounds(2)
    assert.equal(await world.reason('Ready'), 'BrokersReady')
  })

  it('are not said to be unable to grow when the API server has too much to do', async () => {
    answerGrowth(429, 'too many requests')
    await world.change({ storage: { size: '20Gi' } })
    await assert.rejects(world.controller.reconcile(), /too many requests/)
    assert.equal(await world.reason('Ready'), 'BrokersReady')
    world.api.failureOf = () => undefined
    await world.rounds(3)
    assert.equal(await world.volumeSize(0), '20Gi')
  })
})
