import assert from 'node:assert/strict'
import { selectorLabels, selectorText } from '../../resources/names.ts'
import { services } from '../../resources/services.ts'
import { POD, SERVICE, SERVICE_ACCOUNT, VOLUME_CLAIM } from '../api.ts'
import { TestWorld } from '../testing/test-world.ts'

describe('the Cluster controller on different platforms', () => {
  let world: TestWorld
  beforeEach(() => {
    world = new TestWorld({ listeners: [{ name: 'A', type: 'NodePort' }] })
  })
  afterEach(() => world.store.close())

  async function endpointsOf(name: string): Promise<string[]> {
    const service = services(await world.cluster(), 3).find(({ metadata }) => metadata.name === name)
    const { items } = await world.api.list(POD, { labelSelector: selectorText(service?.spec?.selector ?? {}) })
    return items.map(({ metadata }) => metadata.name).sort()
  }

  it('keeps fenced brokers out of bootstrap Services, but not lagging ones, and never all', async () => {
    await world.rounds(4)
    await world.place({ 't-0': [[0, 1, 2], [0], 2] })
    await world.fence([1])
    await world.rounds(1)
    for (const name of ['ottla', 'ottla-a']) assert.deepEqual(await endpointsOf(name), ['ottla-0', 'ottla-2'])
    assert.equal((await endpointsOf('ottla-brokers')).length, 3)
    await world.fence([0, 2])
    await world.rounds(1)
    assert.equal((await endpointsOf('ottla')).length, 3)
  })

  it("gives brokers the operator's pull secrets, beside their ServiceAccount's, unless the template has some", async () => {
    world.store.close()
    world = new TestWorld({}, { installation: { namespace: 'system', userIds: 'fixed', pullSecrets: ['chart'] } })
    const secrets = async (): Promise<unknown> => {
      await world.rounds(10)
      return (await world.api.get(POD, { namespace: 'kafka', name: 'ottla-0' }))?.spec.imagePullSecrets
    }
    assert.deepEqual(await secrets(), [{ name: 'chart' }])
    const value = [{ name: 'account' }, { name: 'chart' }]
    const account = { namespace: 'kafka', name: 'ottla-broker' }
    await world.api.patch(SERVICE_ACCOUNT, account, [{ op: 'add', path: '/imagePullSecrets', value }])
    assert.deepEqual(await secrets(), [{ name: 'chart' }, { name: 'account' }])
    await world.change({ template: { spec: { imagePullSecrets: [{ name: 'own' }] } } })
    assert.deepEqual(await secrets(), [{ name: 'own' }])
  })

  it('gives every Service the ipFamilyPolicy, and none by default', async () => {
    const policies = async (): Promise<unknown[]> => {
      await world.rounds(2)
      return [...new Set((await world.api.list(SERVICE)).items.map(({ spec }) => spec.ipFamilyPolicy))]
    }
    assert.deepEqual(await policies(), [undefined])
    await world.change({ ipFamilyPolicy: 'PreferDualStack' })
    assert.deepEqual([await policies(), world.evictions()], [['PreferDualStack'], []])
  })

  it('warns when brokers share a node', async () => {
    await world.rounds(4)
    assert.equal(await world.eventCount('BrokersShareNode'), 0)
    world.nodeName = 'only'
    await world.change({ brokers: 5 })
    await world.rounds(3)
    assert.equal(await world.eventCount('BrokersShareNode'), 1)
  })

  it("protects existing PVCs from Argo CD once, keeping the user's annotations", async () => {
    const ref = { namespace: 'kafka', name: 'data-ottla-0' }
    const annotations = { team: 'a', 'argocd.argoproj.io/sync-options': 'Delete=confirm' }
    const metadata = { ...ref, uid: 'claim', generation: 1, labels: selectorLabels(await world.cluster()), annotations }
    world.api.put(VOLUME_CLAIM, { metadata, spec: {} })
    await world.rounds(2)
    assert.deepEqual((await world.api.get(VOLUME_CLAIM, ref))?.metadata.annotations, {
      team: 'a',
      'argocd.argoproj.io/sync-options': 'Delete=confirm,Prune=false',
      'argocd.argoproj.io/compare-options': 'IgnoreExtraneous',
    })
    assert.equal(world.api.writes.filter((write) => write.endsWith(ref.name)).length, 1)
  })

  it('restarts an unready broker that no partition needs, although the budget is used up', async () => {
    await world.rounds(4)
    await world.place({ 't-0': [[0, 1, 2], [0, 2], 2] })
    world.api.mayEvict = () => false
    await world.change({ image: 'ottla:2' })
    await world.rounds(1)
    for (const pod of (await world.api.list(POD)).items) {
      world.api.put(POD, { ...pod, status: { ...pod.status, conditions: [{ type: 'Ready', status: 'False' }] } })
    }
    await world.controller.reconcile()
    assert.deepEqual(await world.podNames(), ['ottla-0', 'ottla-2'])
  })

  it('passes the cluster domain to brokers and reports it in the status', async () => {
    await world.change({ clusterDomain: 'east.example' })
    await world.rounds(4)
    const [pod] = (await world.api.list(POD)).items
    assert.partialDeepStrictEqual(pod?.spec.containers, [
      { env: [{ name: 'OTTLA_CLUSTER_DOMAIN', value: 'east.example' }] },
    ])
    assert.equal((await world.cluster()).status?.listeners?.[0]?.bootstrapServers, 'ottla.kafka.svc.east.example:9092')
  })

  for (const [limit, expected] of [
    [{ type: 'Container', default: { memory: '200Mi' } }, {}],
    [{ type: 'PersistentVolumeClaim', max: { storage: '1Ti' } }, { requests: { cpu: '100m', memory: '256Mi' } }],
  ] as const) {
    it(`sets requests that fit a LimitRange of type ${limit.type}`, async () => {
      const kind = { apiVersion: 'v1', kind: 'LimitRange', plural: 'limitranges' }
      world.api.put(kind, {
        metadata: { namespace: 'kafka', name: 'small', uid: 'small', generation: 1 },
        spec: { limits: [limit] },
      })
      await world.rounds(4)
      const [pod] = (await world.api.list(POD)).items
      assert.deepEqual(pod?.spec.containers[0]?.resources, expected)
    })
  }
})
