import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { brokerObjectName, type Endpoint } from '../../../crds/types/broker.ts'
import type { ExternalListener } from '../../../crds/types/cluster.ts'
import type { ApiKind } from '../../../store/kubernetes/api-client.ts'
import { ApiError } from '../../../store/kubernetes/api-error.ts'
import type { RouteState } from '../../resources/routes.ts'
import { SERVICE, type LiveObject } from '../api.ts'
import { ref, SecureWorld } from '../testing/secure-world.ts'

type Kind = ApiKind<LiveObject & RouteState>

const TLS_ROUTE: Kind = { apiVersion: 'gateway.networking.k8s.io/v1', kind: 'TLSRoute', plural: 'tlsroutes' }
const INGRESS: Kind = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', plural: 'ingresses' }
const ROUTE: Kind = { apiVersion: 'route.openshift.io/v1', kind: 'Route', plural: 'routes' }
const BASE = { name: 'OUT', port: 9094, tls: {} }
const HOSTS = { advertisedHost: 'k{ordinal}.example.com', bootstrap: { advertisedHost: 'k.example.com' } }
const GATEWAY: ExternalListener = { ...BASE, ...HOSTS, type: 'TLSRoute', parentRefs: [{ name: 'edge' }] }

describe('the routes of listeners', () => {
  let world: SecureWorld
  const start = async (listener: ExternalListener, prepare?: () => void): Promise<void> => {
    world = new SecureWorld({ brokers: 1, security: {}, listeners: [listener] })
    world.nodeName = 'node'
    world.api.put({ apiVersion: 'v1', kind: 'Node', plural: 'nodes' }, { metadata: { name: 'node', namespace: '' } })
    prepare?.()
    await world.rounds(3)
  }
  const names = async (kind: Kind): Promise<string[]> =>
    (await world.api.list(kind)).items.map(({ metadata }) => metadata.name).sort()
  const told = async (brokerId: number): Promise<Endpoint | undefined> =>
    (await world.store.get('Broker', ref(brokerObjectName(brokerId))))?.spec.endpoints?.['OUT']
  const bootstrap = async (): Promise<string | undefined> =>
    (await world.cluster()).status?.listeners?.find(({ name }) => name === 'OUT')?.bootstrapServers
  /** As the routes' controller does it. */
  const report = async (kind: Kind, edit: (route: LiveObject & RouteState) => object): Promise<void> => {
    for (const route of (await world.api.list(kind)).items) world.api.put(kind, { ...route, ...edit(route) })
    await world.rounds(2)
  }
  const accept = (status = 'True', parent = 'edge'): Promise<void> =>
    report(TLS_ROUTE, ({ metadata }) => {
      const conditions = [{ type: 'Accepted', status, reason: 'Why', observedGeneration: metadata.generation }]
      return { status: { parents: [{ parentRef: { name: parent, namespace: 'kafka' }, conditions }] } }
    })
  const fail = (plural: string, status: number) => () => {
    world.api.failureOf = (_, resource) =>
      resource === plural ? new ApiError('Unavailable', 'cannot list resource', status) : undefined
  }
  afterEach(() => world.store.close())

  it('follow scaling without a restart, and brokers are advertised once theirs is accepted', async () => {
    await start({ ...GATEWAY, advertisedPort: 8443, annotations: { a: 'b' } })
    assert.partialDeepStrictEqual(await world.api.get(TLS_ROUTE, ref('ottla-0-out')), {
      metadata: { annotations: { a: 'b' } },
      spec: { hostnames: ['k0.example.com'], rules: [{ backendRefs: [{ name: 'ottla-0-out', port: 9094 }] }] },
    })
    assert.equal((await world.api.get(SERVICE, ref('ottla-0-out')))?.spec.type, 'ClusterIP')
    await accept()
    assert.equal(await world.reason('ListenersReady'), 'ListenersReady')
    assert.equal(await bootstrap(), 'k.example.com:8443')
    await world.change({ brokers: 2 })
    await world.rounds(3)
    assert.match(await world.message('ListenersReady'), /TLSRoute ottla-1-out: not accepted yet/)
    assert.equal(await told(1), undefined)
    await accept()
    assert.deepEqual(await told(1), { host: 'k1.example.com', port: 8443 })
    const { subjectAltName } = new X509Certificate(await world.file('listener-out.crt'))
    assert.equal(subjectAltName, 'DNS:k.example.com, DNS:k0.example.com, DNS:k1.example.com')
    await world.change({ brokers: 1 })
    await world.rounds(2)
    await world.sayDrained(1)
    await world.rounds(10)
    assert.deepEqual(await names(TLS_ROUTE), ['ottla-0-out', 'ottla-out'])
    assert.deepEqual(world.evictions(), [])
  })

  it('count only the verdict of the current parent on the current generation', async () => {
    await start(GATEWAY)
    await accept('True', 'former')
    assert.equal(await world.reason('ListenersReady'), 'RoutePending')
    await accept()
    await world.change({ listeners: [{ ...GATEWAY, bootstrap: { advertisedHost: 'new.example.com' } }] })
    await world.rounds(2)
    assert.equal(await world.reason('ListenersReady'), 'RoutePending')
    await accept('False')
    assert.equal(await world.message('ListenersReady'), 'listener OUT: TLSRoute ottla-out is rejected: Why')
    assert.deepEqual(await told(0), { host: 'k0.example.com', port: 443 })
  })

  for (const [status, reason] of [
    [404, 'RouteCrdMissing'],
    [403, 'RouteForbidden'],
    [503, 'RouteFailed'],
  ] as const) {
    it(`report ${reason} while the brokers run, and recover`, async () => {
      await start(GATEWAY, fail('tlsroutes', status))
      assert.equal(await world.reason('ListenersReady'), reason)
      assert.equal(await world.reason('Ready'), 'BrokersReady')
      assert.equal(await world.controller.reconcile(), 'waiting')
      world.api.failureOf = () => undefined
      await world.rounds(1)
      assert.deepEqual(await names(TLS_ROUTE), ['ottla-0-out', 'ottla-out'])
    })
  }

  it('use the version that an older Gateway API serves', async () => {
    await start(GATEWAY, () => {
      const list = world.api.list.bind(world.api)
      world.api.list = (kind, selection) =>
        kind.kind === 'TLSRoute' && !kind.apiVersion.endsWith('/v1alpha2')
          ? Promise.reject(new ApiError('Unavailable', 'no such resource', 404))
          : list(kind, selection)
    })
    assert.equal((await names({ ...TLS_ROUTE, apiVersion: 'gateway.networking.k8s.io/v1alpha2' })).length, 2)
  })

  it('go with their listener or its type, also across a restart, and then cause no requests', async () => {
    await start(GATEWAY)
    await world.change({ listeners: [{ ...BASE, ...HOSTS, type: 'Ingress' }] })
    await world.restartOperator()
    await world.rounds(3)
    assert.deepEqual([await names(TLS_ROUTE), await names(INGRESS)], [[], ['ottla-0-out', 'ottla-out']])
    assert.equal(await world.reason('ListenersReady'), 'RouteUnconfirmed')
    await report(INGRESS, () => ({ status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } } }))
    assert.equal(await world.reason('ListenersReady'), 'ListenersReady')
    await world.change({ listeners: [] })
    await world.rounds(1)
    assert.deepEqual(await names(INGRESS), [])
    assert.equal((await world.cluster()).status?.routeKinds, undefined)
    world.api.isAllowed = (_, plural) => {
      assert.doesNotMatch(plural, /routes|ingresses/)
      return true
    }
    await world.rounds(1)
  })

  it("leave others' routes alone, also with the labels of a Service", async () => {
    await start(GATEWAY)
    const labels = (await world.api.get(SERVICE, ref('ottla')))?.metadata.labels
    world.api.put(TLS_ROUTE, { metadata: { ...ref('console'), labels }, spec: {} })
    world.api.put(TLS_ROUTE, { metadata: ref('ottla-out'), spec: {} })
    await world.rounds(1)
    assert.match(await world.message('ListenersReady'), /ottla-out cannot be applied: .*rename the listener/)
    await world.change({ listeners: [] })
    await world.rounds(1)
    assert.deepEqual(await names(TLS_ROUTE), ['console', 'ottla-out'])
  })

  it('do not blame the chart for what a quota refuses', async () => {
    await start(GATEWAY, () => {
      const refusal = new ApiError('Unavailable', 'exceeded quota', 403)
      world.api.refusalOf = ({ kind }) => (kind === 'TLSRoute' ? refusal : undefined)
    })
    assert.equal(await world.reason('ListenersReady'), 'RouteFailed')
    assert.match(await world.message('ListenersReady'), /exceeded quota$/)
  })

  it('advertise brokers behind an Ingress whose controller publishes no address, without a warning', async () => {
    await start({ ...BASE, ...HOSTS, type: 'Ingress' })
    await world.time.advance(120_000)
    assert.equal(await world.controller.reconcile(), 'done')
    assert.equal(await world.eventCount('RouteUnconfirmed'), 0)
    const { status } = await world.cluster()
    assert.equal(status?.conditions?.find(({ type }) => type === 'ListenersReady')?.status, 'Unknown')
    assert.deepEqual(await told(0), { host: 'k0.example.com', port: 443 })
  })

  it('take the hosts that OpenShift assigns, and keep them while Routes cannot be read', async () => {
    await start({ ...BASE, type: 'Route' })
    await report(ROUTE, ({ metadata, spec }) => {
      const host = `${metadata.name}.apps.example.com`
      const ingress = [{ host, conditions: [{ type: 'Admitted', status: 'True' }] }]
      return { spec: { ...spec, host }, status: { ingress } }
    })
    await world.rounds(1)
    assert.equal(await world.reason('ListenersReady'), 'ListenersReady')
    fail('routes', 503)()
    await world.restartOperator()
    await world.rounds(1)
    assert.deepEqual(await told(0), { host: 'ottla-0-out.apps.example.com', port: 443 })
    assert.equal(await bootstrap(), 'ottla-out.apps.example.com:443')
    assert.match(new X509Certificate(await world.file('listener-out.crt')).subjectAltName ?? '', /:ottla-out\.apps/)
  })

  it('are none for a ClusterIP listener, which advertises its Services or what the spec gives', async () => {
    await start({ ...BASE, type: 'ClusterIP' })
    await world.rounds(1)
    assert.deepEqual(await told(0), { host: 'ottla-0-out.kafka.svc', port: 9094 })
    assert.equal(await bootstrap(), 'ottla-out.kafka.svc:9094')
    const own = { advertisedHost: 'proxy.example.com', advertisedPort: 7000 }
    const brokers = [{ broker: 0, ...own, advertisedPort: 7001 }]
    await world.change({ listeners: [{ ...BASE, type: 'ClusterIP', bootstrap: own, brokers }] })
    await world.rounds(2)
    assert.deepEqual(await told(0), { host: 'proxy.example.com', port: 7001 })
    assert.equal(await bootstrap(), 'proxy.example.com:7000')
  })
})
