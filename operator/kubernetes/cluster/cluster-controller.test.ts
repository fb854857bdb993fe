import assert from 'node:assert/strict'
import { clusterStateRef } from '../../../crds/types/cluster-state.ts'
import { ApiError } from '../../../store/kubernetes/api-error.ts'
import type { KubernetesObject } from '../../resources/kubernetes-object.ts'
import { CONFIG_HASH_ANNOTATION, IN_SYNC_GATE } from '../../resources/names.ts'
import { EVENT, POD, podCondition, STATEFUL_SET } from '../api.ts'
import { TestWorld } from '../testing/test-world.ts'

const ref = (name: string): { namespace: string; name: string } => ({ namespace: 'kafka', name })

describe('the Cluster controller', () => {
  let world: TestWorld
  const start = async (...spec: ConstructorParameters<typeof TestWorld>): Promise<void> => {
    world = new TestWorld(...spec)
    await world.rounds(4)
  }
  const gateOf = async (name: string): Promise<string | undefined> => {
    const pod = await world.api.get(POD, ref(name))
    return pod && podCondition(pod, IN_SYNC_GATE)?.status
  }
  afterEach(() => world.store.close())

  it('makes a cluster, then writes nothing more', async () => {
    await start()
    assert.deepEqual(await world.podNames(), ['ottla-0', 'ottla-1', 'ottla-2'])
    assert.equal(await world.reason('Ready'), 'BrokersReady')
    assert.equal(await world.reason('Progressing'), 'UpToDate')
    const state = await world.store.get('ClusterState', clusterStateRef('kafka'))
    assert.equal((await world.cluster()).status?.clusterId, state?.spec.clusterId)
    assert.deepEqual(state?.metadata.labels, { 'ottla.dev/cluster': 'ottla' }, 'none by which Argo CD would prune it')
    world.api.writes.length = 0
    await world.controller.reconcile()
    assert.deepEqual(world.api.writes, [])
  })

  it('leaves the rights of brokers to their pods as well, so that these have them to their end', async () => {
    await start()
    const pods = (await world.api.list(POD)).items.map(({ metadata }) => metadata.uid)
    const apiVersion = 'rbac.authorization.k8s.io/v1'
    for (const kind of [
      { apiVersion: 'v1', kind: 'ServiceAccount', plural: 'serviceaccounts' },
      { apiVersion, kind: 'Role', plural: 'roles' },
      { apiVersion, kind: 'RoleBinding', plural: 'rolebindings' },
    ]) {
      const found = await world.api.get<KubernetesObject>(kind, ref('ottla-broker'))
      assert.deepEqual(
        found?.metadata.ownerReferences?.map(({ uid }) => uid),
        ['cluster-uid', ...pods],
      )
    }
  })

  it('has config files refreshed when the ConfigMap has changed, not while the spec is refused', async () => {
    await start()
    const hashOfFile = async (): Promise<string | undefined> =>
      (await world.api.get(POD, ref('ottla-0')))?.metadata.annotations?.[CONFIG_HASH_ANNOTATION]
    const before = await hashOfFile()
    const config = { 'num.partitions': '3' }
    await world.change({ config, listeners: [{ name: 'A', type: 'NodePort', port: 9092 }] })
    await world.rounds(1)
    assert.equal(await world.reason('Ready'), 'ListenerConflict')
    assert.equal(await hashOfFile(), before)
    await world.change({ config, listeners: [] })
    await world.rounds(1)
    assert.notEqual(await hashOfFile(), before)
  })

  it('puts back what others change or remove', async () => {
    await start()
    const service = { apiVersion: 'v1', kind: 'Service', plural: 'services' } as const
    world.api.remove(service, ref('ottla'))
    const operations = [{ op: 'replace', path: '/spec/replicas', value: 1 }] as const
    await world.api.patch(STATEFUL_SET, ref('ottla'), operations)
    await world.controller.reconcile()
    assert.ok(await world.api.get(service, ref('ottla')))
    assert.equal((await world.api.get(STATEFUL_SET, ref('ottla')))?.spec.replicas, 3)
  })

  it('knows what it made, though its labels were edited', async () => {
    await start()
    const operations = [{ op: 'remove', path: '/metadata/labels' }] as const
    const { metadata } = await world.api.patch(STATEFUL_SET, ref('ottla'), operations)
    assert.equal(metadata.labels, undefined)
    await world.rounds(1)
    assert.equal(await world.reason('Ready'), 'BrokersReady')
    const labels = (await world.api.get(STATEFUL_SET, ref('ottla')))?.metadata.labels
    assert.equal(labels?.['app.kubernetes.io/managed-by'], 'ottla-operator')
  })

  it('tells what the API server has against an object that the spec leads to', async () => {
    await start()
    world.api.refusalOf = ({ kind }) =>
      kind === 'StatefulSet' ? new ApiError('Invalid', 'requests must be less than limits', 422) : undefined
    await world.change({ resources: { requests: { memory: '2Gi' }, limits: { memory: '1Gi' } } })
    await world.rounds(1)
    assert.match(await world.message('Ready'), /StatefulSet ottla .* requests must be less than limits/)
    world.api.refusalOf = () => undefined
    await world.change({ resources: {} })
    await world.rounds(1)
    assert.equal(await world.reason('Ready'), 'BrokersReady')
  })

  it('takes over nothing that others have made', async () => {
    world = new TestWorld()
    const metadata = ref('ottla')
    const kind = { apiVersion: 'v1', kind: 'ConfigMap', plural: 'configmaps' } as const
    const made = await world.api.create(kind, { ...kind, metadata })
    await world.rounds(1)
    assert.deepEqual(await world.api.get(kind, metadata), made)
    assert.equal(await world.reason('Ready'), 'NameConflict')
    assert.deepEqual(await world.podNames(), [])
  })

  it('lets brokers read the Topics of other namespaces for as long as these are granted', async () => {
    const roles = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'Role', plural: 'roles' } as const
    const rolesIn = async (namespace: string): Promise<number> =>
      (await world.api.list(roles, { namespace })).items.length
    await start({ topicNamespaces: [{ namespace: 'team', topicPrefix: 'team.' }] })
    assert.equal(await rolesIn('team'), 1)
    await world.change({ topicNamespaces: [] })
    await world.rounds(1)
    assert.equal(await rolesIn('team'), 0)
    assert.equal(await rolesIn('kafka'), 1)
  })

  for (const [what, reason, status] of [
    ['is being deleted', 'Unavailable', 403],
    ['is missing', 'Unavailable', 404],
    ['has a policy against it', 'Invalid', 400],
  ] as const) {
    it(`makes the cluster though a namespace that it grants ${what}`, async () => {
      world = new TestWorld({ topicNamespaces: [{ namespace: 'team', topicPrefix: 'team.' }] })
      world.api.refusalOf = ({ metadata }) =>
        metadata.namespace === 'team' ? new ApiError(reason, 'no namespace team', status) : undefined
      await world.rounds(4)
      assert.equal(await world.reason('Ready'), 'BrokersReady')
      await world.time.advance(120_000)
      await world.rounds(1)
      const notes = (await world.api.list(EVENT)).items as readonly { readonly note?: string }[]
      assert.ok(notes.some(({ note }) => note?.includes('no namespace team')))
    })
  }

  it('tries again what refers to an object that the server does not know yet, and tells nobody', async () => {
    world = new TestWorld({ topicNamespaces: [{ namespace: 'team', topicPrefix: 'team.' }] })
    world.api.refusalOf = ({ kind, metadata }) =>
      kind === 'RoleBinding' && metadata.namespace === 'team' ? new ApiError('NotFound', 'no such', 404) : undefined
    await assert.rejects(world.rounds(1), ApiError)
    world.api.refusalOf = () => undefined
    await world.rounds(4)
    assert.equal(await world.reason('Ready'), 'BrokersReady')
    const notes = (await world.api.list(EVENT)).items as readonly { readonly note?: string }[]
    assert.ok(!notes.some(({ note }) => note?.includes('no such')))
  })

  it('says of a broker that runs that it does not renew its lease', async () => {
    await start()
    const conditions = [{ type: 'Fenced', status: 'True', reason: 'LeaseExpired', message: '', lastTransitionTime: '' }]
    const fenced = [{ op: 'add', path: '/status/conditions', value: conditions }] as const
    await world.store.patch('Broker', ref('broker-1'), fenced, { subresource: 'status' })
    await world.controller.reconcile()
    assert.match(await world.message('Ready'), /^ottla-1 is running but does not renew its Lease/)
  })

  for (const kind of ['Service', 'StatefulSet']) {
    it(`tells what a quota is against, and lets pods get ready all the same: ${kind}`, async () => {
      await start()
      world.api.refusalOf = (object) =>
        object.kind === kind ? new ApiError('Unavailable', 'exceeded quota', 403) : undefined
      await world.change({ brokers: 4 })
      world.api.remove(POD, ref('ottla-1'))
      await world.settle()
      await world.controller.reconcile()
      assert.equal(await world.reason('Ready'), 'ForbiddenObject')
      assert.match(await world.message('Ready'), new RegExp(`the ${kind} ottla.* exceeded quota`))
      assert.equal(await gateOf('ottla-1'), 'True')
    })
  }

  it('lets pods get ready though the API fails in the midst of it, and does not hide that', async () => {
    await start()
    world.api.remove(POD, ref('ottla-1'))
    await world.settle()
    world.api.failureOf = (verb, resource) =>
      verb === 'get' && resource === 'services' ? new ApiError('Unavailable', 'no answer') : undefined
    await assert.rejects(world.controller.reconcile(), /no answer/)
    assert.equal(await gateOf('ottla-1'), 'True')
  })

  it('leaves everything as it is for a spec that is wrong, and says what', async () => {
    await start()
    await world.change({ brokers: 5, config: { 'num.partitons': '3' } })
    await world.rounds(2)
    assert.equal((await world.podNames()).length, 3)
    assert.match(await world.message('Ready'), /did you mean num.partitions/)
  })
})
