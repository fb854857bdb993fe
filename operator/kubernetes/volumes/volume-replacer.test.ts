import assert from 'node:assert/strict'
import type { ClusterStorage } from '../../../crds/types/cluster.ts'
import { ApiError } from '../../../store/kubernetes/api-error.ts'
import { CLUSTER, NODE, POD, STATEFUL_SET, VOLUME, VOLUME_CLAIM } from '../api.ts'
import { ref } from '../testing/secure-world.ts'
import { VolumeWorld } from '../testing/volume-world.ts'
import { removeDeletedData } from '../cluster/cluster-data.ts'
import { movePolicyOf } from '../cluster/move-policy.ts'

describe('replacing volumes', () => {
  let world: VolumeWorld
  let before: (string | undefined)[]
  beforeEach(async () => {
    world = await VolumeWorld.start()
    before = await world.bound()
  })

  const request = (storage: Partial<ClusterStorage> = {}): Promise<void> =>
    world.change({ storage: { size: '10Gi', storageClassName: 'fast', replaceVolumes: true, ...storage } })
  const volumes = async (): Promise<string[]> =>
    (await world.volumes()).map(({ spec }) => `${spec.storageClassName} ${spec.persistentVolumeReclaimPolicy}`)

  /** With a new operator for each reconcile. */
  async function until(goal: string | (() => boolean)): Promise<void> {
    for (let round = 0; round < 60; round++) {
      await world.restartOperator()
      await world.rounds(1)
      if (typeof goal === 'string' ? (await world.reason('ReplacingVolumes')) === goal : goal()) return
    }
    assert.fail(await world.message('ReplacingVolumes'))
  }

  async function assertAsBefore(): Promise<void> {
    await world.rounds(3)
    assert.deepEqual([await world.bound(), await volumes()], [before, Array(3).fill('slow Delete')])
    assert.deepEqual(
      (await world.api.list(POD)).items.flatMap(({ metadata }) => metadata.finalizers ?? []),
      [],
    )
  }

  function loseEverySecondStatus(): void {
    let count = 0
    world.api.failureOf = (_verb, resource) =>
      resource === 'clusters/status' && count++ % 2 === 0 ? new ApiError('Invalid', 'changed', 422) : undefined
  }

  describe('for another StorageClass', () => {
    const untilStopped = async (): Promise<void> => {
      await request()
      await until(() => world.evictions().length > 0)
    }

    it('changes only new PVCs without a request, also back to the default', async () => {
      await request({ replaceVolumes: false })
      await assertAsBefore()
      const { uid } = (await world.api.get(STATEFUL_SET, ref('ottla')))?.metadata ?? {}
      await world.change({ storage: { size: '10Gi' } })
      await assertAsBefore()
      assert.notEqual((await world.api.get(STATEFUL_SET, ref('ottla')))?.metadata.uid, uid)
      assert.deepEqual(world.evictions(), [])
    })

    it('does not wait for a terminating PVC to lose its owner', async () => {
      const claim = await world.claim(2)
      const metadata = { ...claim?.metadata, deletionTimestamp: 'now', ownerReferences: [{ kind: 'StatefulSet' }] }
      world.api.put(VOLUME_CLAIM, { ...claim, metadata })
      await request({ replaceVolumes: false })
      await world.rounds(1)
      assert.equal(await world.api.get(STATEFUL_SET, ref('ottla')), undefined)
    })

    it('recreates a PVC that an earlier class left unbound', async () => {
      await request({ replaceVolumes: false, storageClassName: 'broken' })
      await world.rounds(3)
      world.api.remove(VOLUME_CLAIM, ref('data-ottla-2'))
      await world.rounds(2)
      await request({ replaceVolumes: false })
      await world.rounds(4)
      assert.deepEqual(await volumes(), ['slow Delete', 'slow Delete', 'fast Delete'])
    })

    it('takes one broker at a time, although each step is repeated', async () => {
      loseEverySecondStatus()
      await request()
      await until('VolumesCurrent')
      assert.deepEqual(await volumes(), Array(3).fill('fast Delete'))
      assert.deepEqual([world.evictions(), world.smallestIsr], [['ottla-2', 'ottla-1', 'ottla-0'], 2])
    })

    it('keeps the former volume until the broker has caught up, and then honours a cancellation', async () => {
      await untilStopped()
      world.lagging.add(2)
      await world.rounds(3)
      await request({ replaceVolumes: false })
      await world.rounds(2)
      assert.deepEqual(await volumes(), ['slow Delete', 'slow Delete', 'slow Retain', 'fast Delete'])
      assert.equal(movePolicyOf(await world.cluster()).isRestarting, true)
      world.lagging.clear()
      await world.rounds(5)
      assert.deepEqual(await volumes(), ['slow Delete', 'slow Delete', 'fast Delete'])
    })

    const onAll = (storage: object) => Promise.all([0, 1, 2].map((id) => world.report(id, { storage })))
    const refusals: [string, string, () => unknown][] = [
      ['a misspelt class', 'StorageClassNotFound', () => request({ storageClassName: 'fsat' })],
      ['a smaller size', 'NewVolumeTooSmall', () => request({ size: '1Gi' })],
      ['stray data', 'LastCopy', () => onAll({ strayCount: 1, retainedTopics: [] })],
      ['a retained topic', 'LastCopy', () => onAll({ strayCount: 0, retainedTopics: ['old'] })],
      ['a high min ISR', 'TooFewReplicas', () => (world.partitions = { 'all-0': [[0, 1, 2], [0, 1, 2], 3] })],
      [
        'missing rights',
        'VolumesForbidden',
        () => (world.api.isAllowed = (verb, plural) => verb !== 'patch' || plural !== VOLUME.plural),
      ],
    ]
    for (const [what, reason, cause] of refusals) {
      it(`stops no broker with ${what}`, async () => {
        await request()
        await cause()
        await until(reason)
        await assertAsBefore()
        assert.deepEqual(world.evictions(), [])
      })
    }

    const races: [string, string, () => unknown][] = [
      ['a topic with one replica is created', 'LastCopy', () => (world.partitions = { 'new-0': [[2], [2], 1] })],
      ['an ISR shrinks', 'WaitingForReplicas', () => world.lagging.add(1)],
      ['the Cluster is paused', 'ReplacementHeld', () => world.change({ paused: true })],
      ['the request ends', 'ReplacementCancelled', () => request({ replaceVolumes: false })],
      [
        'a policy protects the PVC',
        'ReplacementFailed',
        () => (world.api.isAllowed = (verb, plural) => verb !== 'delete' || plural !== VOLUME_CLAIM.plural),
      ],
    ]
    for (const [what, reason, cause] of races) {
      it(`keeps the volume if ${what} while the broker stops`, async () => {
        await untilStopped()
        const preconditions = (await world.claim(2))?.metadata
        await cause()
        await world.settle()
        await until(reason)
        await request({ replaceVolumes: false })
        world.api.isAllowed = () => true
        await assert.rejects(world.api.delete(VOLUME_CLAIM, ref('data-ottla-2'), { preconditions }), {
          reason: 'Conflict',
        })
        await assertAsBefore()
        assert.equal(await world.reason('Ready'), 'BrokersReady')
      })
    }

    it('gives up on a broker that may not be evicted', async () => {
      world.api.mayEvict = () => false
      await request()
      await world.rounds(6)
      await world.time.advance(601_000)
      await until('ReplacementFailed')
      await assertAsBefore()
    })

    for (const end of ['times out', 'is cancelled']) {
      it(`reattaches the former volume when an unusable class ${end}`, async () => {
        loseEverySecondStatus()
        await request({ storageClassName: 'broken' })
        await until('CopyingReplicas')
        if (end === 'times out') await world.time.advance(601_000)
        else await request({ storageClassName: 'broken', replaceVolumes: false })
        await until('ReplacementFailed')
        await world.rounds(4)
        await assertAsBefore()
        assert.deepEqual(
          [(await world.claim(2))?.spec.storageClassName, await world.reason('Ready')],
          ['slow', 'BrokersReady'],
        )
      })
    }

    it('ends if new PVCs get the former class', async () => {
      world.forcedClass = 'slow'
      await request()
      await until('ReplacementFailed')
      await world.rounds(4)
      assert.deepEqual(world.evictions(), ['ottla-2'])
    })

    it('releases the pod of a deleted Cluster', async () => {
      await untilStopped()
      world.api.remove(CLUSTER, ref('ottla'))
      await removeDeletedData(world.api, 'kafka')
      assert.deepEqual((await world.api.get(POD, ref('ottla-2')))?.metadata.finalizers, [])
    })
  })

  describe('on a lost node', () => {
    const heal = (): Promise<void> => world.change({ healing: { delaySeconds: 60 } })
    async function pinTo(key: string, ...values: string[]): Promise<void> {
      const [, volume] = await world.volumes()
      const nodeSelectorTerms = [{ matchExpressions: [{ key, operator: 'In', values }] }]
      world.api.put(VOLUME, { ...volume, spec: { ...volume?.spec, nodeAffinity: { required: { nodeSelectorTerms } } } })
    }

    for (const key of ['kubernetes.io/hostname', 'disks.example.com/node']) {
      it(`needs healing, and retains a volume that is tied by ${key}`, async () => {
        await pinTo(key, 'node')
        await world.loseNode(1)
        await assertAsBefore()
        await heal()
        await until('VolumesCurrent')
        assert.deepEqual(await volumes(), ['slow Delete', 'slow Retain', 'slow Delete', 'slow Delete'])
        assert.equal(await world.reason('Ready'), 'BrokersReady')
      })
    }

    const labelled = () => ({ metadata: { name: 'other', labels: { 'kubernetes.io/hostname': before[1] } } })
    const obstacles: [string, string, () => unknown][] = [
      ['a Node has its label', 'VolumeMayReturn', () => world.api.put(NODE, labelled())],
      ['it is zonal', 'VolumeMayReturn', () => pinTo('topology.kubernetes.io/zone', 'a')],
      ['it has several nodes', 'VolumeMayReturn', () => pinTo('kubernetes.io/hostname', 'a', 'b')],
      ['it has the last in-sync replica', 'LastCopy', () => (world.partitions = { 'a-0': [[0, 1], [1], 1] })],
      ['most brokers are down', 'WaitingForBrokers', () => world.loseNode(2)],
      ['the Cluster is paused', 'ReplacementHeld', () => world.change({ paused: true })],
    ]
    for (const [what, reason, cause] of obstacles) {
      it(`keeps the volume if ${what}`, async () => {
        await heal()
        await cause()
        await world.loseNode(1)
        await until(reason)
        await assertAsBefore()
      })
    }

    it('keeps the volume if its Node registers again at the last moment', async () => {
      await heal()
      await world.loseNode(1)
      await until(() => world.api.writes.includes('DELETE pods/ottla-1'))
      world.api.put(NODE, { metadata: { name: before[1] } })
      await assertAsBefore()
      assert.equal(await world.reason('Ready'), 'BrokersReady')
    })

    it('reports missing rights beforehand', async () => {
      world.api.isAllowed = (verb, plural) => verb !== 'get' || plural !== VOLUME.plural
      await heal()
      await world.rounds(1)
      assert.match(await world.message('ReplacingVolumes'), /manageVolumes/)
    })
  })
})
