import assert from 'node:assert/strict'
import { createAuthority, issueCertificate } from '../../../common/certificates.ts'
import { GROUP_METADATA_TOPIC } from '../../../crds/types/topic.ts'
import { ApiError } from '../../../store/kubernetes/api-error.ts'
import { NODE, SERVICE } from '../api.ts'
import { ref, SECURE_LISTENER, SECURED, SecureWorld } from '../testing/secure-world.ts'
import { TestWorld } from '../testing/test-world.ts'

const LASTING_MS = 120_000

describe('what a Ready Cluster warns of', () => {
  let world: TestWorld
  afterEach(async () => {
    assert.equal(await world.reason('Ready'), 'BrokersReady')
    world.store.close()
  })

  async function later(): Promise<void> {
    await world.time.advance(LASTING_MS)
    await world.rounds(1)
  }

  it('names the load balancers that have no address', async () => {
    world = new TestWorld({ listeners: [{ name: 'OUT', type: 'LoadBalancer' }] })
    await world.rounds(4)
    const assign = async (...names: readonly string[]): Promise<void> => {
      const value = { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } }
      for (const name of names)
        await world.api.patch(SERVICE, ref(name), [{ op: 'add', path: '/status', value }], { subresource: 'status' })
      await world.rounds(1)
    }
    await assign('ottla-0-out', 'ottla-2-out')
    assert.equal(await world.reason('ListenersReady'), 'LoadBalancerPending')
    assert.match(await world.message('ListenersReady'), /^listener OUT: .* ottla-out, ottla-1-out\./)
    assert.equal(await world.eventCount('LoadBalancerPending'), 0, 'load balancers take a while')
    await later()
    assert.equal(await world.eventCount('LoadBalancerPending'), 1)
    await assign('ottla-out', 'ottla-1-out')
    assert.equal(await world.reason('ListenersReady'), 'ListenersReady')
  })

  for (const [listener, missing, complete] of [
    [SECURE_LISTENER, 'ottla.kafka.svc, ottla-1.kafka.svc, ottla-2.kafka.svc', '*.kafka.svc'],
    [
      { ...SECURE_LISTENER, type: 'NodePort', advertisedHost: 'b{ordinal}.example.com', advertisedPort: 30_000 },
      'b1.example.com, b2.example.com',
      '*.example.com',
    ],
  ] as const) {
    it(`names the hosts that the user's certificate of a ${listener.type} listener lacks`, async () => {
      const secure = new SecureWorld({ ...SECURED, listeners: [{ ...listener, tls: { secretName: 'own' } }] })
      world = secure
      world.nodeName = 'node'
      world.api.put(NODE, { metadata: ref('node', '') })
      const nowMs = world.time.wallMs()
      const authority = await createAuthority({ commonName: 'own', nowMs })
      const certify = async (...hosts: readonly string[]): Promise<void> => {
        const request = { commonName: 'own', usages: ['serverAuth'], hosts, nowMs } as const
        const { cert, key } = await issueCertificate(authority, request)
        await secure.putSecret('own', { 'tls.crt': cert, 'tls.key': key })
        await world.rounds(4)
      }
      await certify('ottla-0.kafka.svc', 'b0.example.com')
      assert.equal(await world.reason('ListenersReady'), 'CertificateLacksHosts')
      assert.ok((await world.message('ListenersReady')).includes(`Secret own does not name ${missing}.`))
      await later()
      assert.equal(await world.eventCount('CertificateLacksHosts'), 1)
      await certify(complete)
      assert.equal(await world.reason('ListenersReady'), 'ListenersReady')
    })
  }

  it('has a condition above 10,000 replicas per broker, not counting internal topics', async () => {
    world = new TestWorld()
    await world.rounds(4)
    const place = async (count: number): Promise<void> => {
      const keys = [`${GROUP_METADATA_TOPIC}-0`, ...Array.from({ length: count }, (_, index) => `t-${index}`)]
      await world.place(Object.fromEntries(keys.map((key) => [key, [[0], [0], 1]])))
      await world.rounds(1)
    }
    await place(10_000)
    assert.equal(await world.reason('TooManyPartitions'), 'WithinSupportedSize')
    await place(10_001)
    assert.equal(await world.reason('TooManyPartitions'), 'AboveSupportedSize')
    assert.match(await world.message('TooManyPartitions'), /^10001 partitions/)
  }).timeout(20_000)

  const topicNamespaces = [{ namespace: 'shop', topicPrefix: 'shop.' }]

  it('reports an unwatched namespace only after a Helm upgrade would have replaced the operator', async () => {
    world = new TestWorld({ topicNamespaces }, { namespaces: ['kafka'] })
    await world.rounds(4)
    assert.equal(await world.eventCount('NamespaceNotWatched'), 0)
    await later()
    assert.equal(await world.eventCount('NamespaceNotWatched'), 1)
  })

  it('reports an unavailable namespace only if that lasts', async () => {
    world = new TestWorld({ topicNamespaces })
    const refuse = async (isRefused: boolean): Promise<void> => {
      world.api.refusalOf = ({ kind, metadata }) =>
        isRefused && kind === 'RoleBinding' && metadata.namespace === 'shop'
          ? new ApiError('Unavailable', 'forbidden', 403)
          : undefined
      await world.rounds(4)
    }
    await refuse(true)
    await world.change({ topicNamespaces: [] })
    await later()
    await world.change({ topicNamespaces })
    await refuse(true)
    assert.equal(await world.eventCount('NamespaceUnavailable'), 0)
    await later()
    assert.equal(await world.eventCount('NamespaceUnavailable'), 1)
  })

  it('creates a Role before its binding, which Kubernetes refuses otherwise', async () => {
    world = new TestWorld({ topicNamespaces })
    const roles = new Set<string | undefined>()
    const apply = world.api.apply.bind(world.api)
    world.api.apply = async (kind, object, options) => {
      const { namespace } = object.metadata
      assert.ok(object.kind !== 'RoleBinding' || roles.has(namespace), `no Role in ${namespace}`)
      const applied = await apply(kind, object, options)
      if (object.kind === 'Role') roles.add(namespace)
      return applied
    }
    await world.rounds(4)
    assert.deepEqual(roles, new Set(['kafka', 'shop']))
  })
})
