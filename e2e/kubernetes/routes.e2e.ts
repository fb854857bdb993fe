/**
 * Java clients outside Kubernetes, for which every host resolves to one Traefik port. No OpenShift router runs: the test plays its part
 * on a CRD without a schema.
 */
import assert from 'node:assert/strict'
import { rmSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { waitFor } from '../../common/testing/wait.ts'
import type { Broker } from '../../crds/types/broker.ts'
import type { Cluster, ExternalListener } from '../../crds/types/cluster.ts'
import type { PartitionSlice } from '../../crds/types/partition-slice.ts'
import type { Topic } from '../../crds/types/topic.ts'
import { KafkaTools, type ToolName } from '../kafka/tools.ts'
import { makeRunFolder } from '../lib/paths.ts'
import { BROKER_PODS, untilSettled } from './lib/changes.ts'
import { stopAtFirstFailure } from './lib/diagnostics.ts'
import { POLL_MS, type KubernetesObject, type Manifest } from './lib/objects.ts'
import { gatewayCrds, startTraefik, TRAEFIK_OBJECTS, TRAEFIK_PORT } from './lib/traefik.ts'
import { createUser } from './lib/users.ts'
import { CLUSTER_NAME, isTrue, openWorld, upgradeValues, type World } from './lib/world.ts'

const NAME = 'ottla-routes'
const CLUSTER = 'cluster.ottla.dev'
const TOPIC = 'orders'
const TIMEOUT_MS = 180_000
const ROUTE_KINDS = 'tlsroutes,ingresses,routes.route.openshift.io'
const SCRAM = { tls: {}, authentication: ['SCRAM-SHA-512'] } as const
const hostsIn = (domain: string): Partial<ExternalListener> => ({
  advertisedHost: `kafka-{ordinal}.${domain}`,
  advertisedPort: TRAEFIK_PORT,
  bootstrap: { advertisedHost: `kafka.${domain}` },
})
const LISTENERS: readonly ExternalListener[] = [
  {
    name: 'GATEWAY',
    type: 'TLSRoute',
    port: 9094,
    ...SCRAM,
    ...hostsIn('gateway.test'),
    parentRefs: [{ name: 'edge' }],
  },
  { name: 'INGRESS', type: 'Ingress', port: 9095, ...SCRAM, ...hostsIn('ingress.test'), ingressClassName: 'traefik' },
  { name: 'ROUTER', type: 'Route', port: 9096, ...SCRAM },
  { name: 'SERVICES', type: 'ClusterIP', port: 9097 },
]
const ROUTE_CRD: Manifest = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'routes.route.openshift.io' },
  spec: {
    group: 'route.openshift.io',
    scope: 'Namespaced',
    names: { kind: 'Route', plural: 'routes' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
}

describe('listeners that share one address', () => {
  const cleanup = new AsyncDisposableStack()
  const sent: string[] = []
  let world: World
  let tools: KafkaTools
  let directory: string
  let traefikLog = ''
  before(function () {
    // Traefik must reach the pods.
    if ((process.env['KUBECONFIG'] ?? '') !== '') this.skip()
  })
  afterEach(function () {
    if (this.currentTest?.state === 'failed') console.log(traefikLog.slice(-4000))
  })
  stopAtFirstFailure(NAME, [['get', 'tlsroutes,ingresses', '-o', 'jsonpath={.items[*].status}']])
  after(() => cleanup.disposeAsync())

  const untilListeners = (expected: RegExp): Promise<Cluster> =>
    world.objects.until<Cluster>(
      CLUSTER,
      CLUSTER_NAME,
      ({ status }) =>
        status?.conditions?.some(
          ({ type, reason, message }) => type === 'ListenersReady' && expected.test(`${reason}: ${message}`),
        ) === true,
      TIMEOUT_MS,
    )
  const bootstrapOf = async (listener: string): Promise<string> => {
    const cluster = await world.objects.get<Cluster>(CLUSTER, CLUSTER_NAME)
    return cluster?.status?.listeners?.find(({ name }) => name === listener)?.bootstrapServers ?? ''
  }
  const outside = async (listener: string, tool: ToolName, ...args: string[]): Promise<string[]> => [
    `-Djdk.net.hosts.file=${join(directory, 'hosts')}`,
    ...tools.javaArgs(tool, [
      ...['--bootstrap-server', await bootstrapOf(listener), '--topic', TOPIC],
      ...['--command-config', join(directory, 'client.properties'), ...args],
    ]),
  ]
  const readAll = (): string[] => ['--from-beginning', '--max-messages', String(sent.length)]
  const linesOf = (text: string): string[] => text.trim().split('\n').sort()
  const until = (what: string, isDone: () => boolean | Promise<boolean>): Promise<true> =>
    waitFor(what, TIMEOUT_MS, async () => (await isDone()) || undefined, 2 * POLL_MS)
  /** As OpenShift does it. */
  const admit = async (name: string): Promise<void> => {
    const host = `${name}.apps.test`
    const status = { ingress: [{ host, conditions: [{ type: 'Admitted', status: 'True' }] }] }
    const patch = JSON.stringify({ spec: { host }, status })
    await world.objects.until('routes.route.openshift.io', name, () => true)
    await world.objects.kubectl(['patch', 'routes.route.openshift.io', name, '--type=merge', '-p', patch])
  }

  it('reports missing CRDs while the brokers run', async () => {
    world = await openWorld({ name: NAME, brokers: 2, spec: { security: {}, listeners: LISTENERS } })
    cleanup.defer(() => world.close())
    await untilListeners(/^RouteCrdMissing: listener GATEWAY: .*listener ROUTER: .*route\.openshift\.io/)
  })

  it('creates the routes once the CRDs arrive, and reports that Traefik accepts them', async () => {
    const { kubernetes, objects } = world
    const crds = await gatewayCrds()
    cleanup.defer(async () => {
      const others = ['ingressclass/traefik', `crd/${ROUTE_CRD.metadata.name}`]
      await objects.kubectl(['delete', '--ignore-not-found', '--wait=false', ...others])
      await objects.kubectl(['delete', '--ignore-not-found', '--wait=false', '-f', crds])
    })
    await objects.kubectl(['apply', '--server-side', '-f', crds])
    await objects.apply(ROUTE_CRD)
    await objects.kubectl(['wait', '--for=condition=Established', '--timeout=60s', '-f', crds])
    await objects.apply(...TRAEFIK_OBJECTS)
    await untilListeners(/^RoutePending: listener GATEWAY: TLSRoute ottla-gateway, .*Route ottla-router, /)
    const traefik = await startTraefik(kubernetes, NAME, (line) => (traefikLog += `${line}\n`))
    cleanup.defer(async () => {
      await traefik.stop(2000)
    })
    await untilListeners(/^RoutePending: listener ROUTER: [^;]*$/)
  })

  it('advertises the hosts that a router assigns to Routes', async () => {
    for (const name of ['ottla-router', 'ottla-0-router', 'ottla-1-router']) await admit(name)
    // Traefik sets no status on an Ingress with passthrough.
    await untilListeners(/^RouteUnconfirmed: listener INGRESS: [^;]*$/)
    assert.equal(await bootstrapOf('ROUTER'), 'ottla-router.apps.test:443')
    const isAdvertised = ({ spec }: Broker): boolean => spec.endpoints?.['ROUTER']?.host === 'ottla-1-router.apps.test'
    await world.objects.until('broker.ottla.dev', 'broker-1', isAdvertised, TIMEOUT_MS)
  })

  it('serves a producer and a consumer with TLS and SCRAM by TLSRoute, across a scale-out', async () => {
    const { kubernetes, objects } = world
    // With one replica, the new broker leads what it is given.
    const spec = { partitions: 6, replicas: 1 }
    await objects.apply({ apiVersion: 'ottla.dev/v1alpha1', kind: 'Topic', metadata: { name: TOPIC }, spec })
    await createUser(objects, 'app', { password: {} })
    await objects.until<Topic>('topic.ottla.dev', TOPIC, isTrue('Ready'))
    const secret = await objects.get<{ data: Record<string, string> }>('secret', 'app-kafka-user')
    tools = await KafkaTools.open()
    directory = makeRunFolder('routes')
    cleanup.defer(() => rmSync(directory, { recursive: true }))
    writeFileSync(join(directory, 'client.properties'), Buffer.from(secret?.data['client.properties'] ?? '', 'base64'))
    const hosts = ['gateway', 'ingress'].flatMap((domain) =>
      ['', '-0', '-1', '-2'].map((suffix) => `kafka${suffix}.${domain}.test`),
    )
    writeFileSync(join(directory, 'hosts'), `127.0.0.1 ${hostname()} ${hosts.join(' ')}\n`)
    assert.equal(await bootstrapOf('GATEWAY'), `kafka.gateway.test:${TRAEFIK_PORT}`)

    const received: string[] = []
    const consumer = kubernetes.start('java', await outside('GATEWAY', 'kafka-console-consumer', '--from-beginning'), {
      onLine: (line) => received.push(line),
    })
    const roundRobin = 'partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner'
    const producer = kubernetes.start(
      'java',
      await outside('GATEWAY', 'kafka-console-producer', '--command-property', roundRobin),
    )
    await using clients = new AsyncDisposableStack()
    clients.defer(async () => {
      await Promise.all([producer.stop(), consumer.stop()])
    })
    const send = (count: number): void => {
      for (const client of [producer, consumer]) assert.equal(client.exited, undefined, client.recentErrors())
      for (let index = 0; index < count; index++) {
        const record = `record ${sent.length}`
        sent.push(record)
        producer.writeLine(record)
      }
    }
    const roundTrip = async (): Promise<void> => {
      send(60)
      await until('the records', () => {
        send(0)
        return received.length >= sent.length
      })
      assert.deepEqual(received.toSorted(), sent.toSorted())
    }
    const podUids = async (): Promise<unknown[]> =>
      (await objects.list<KubernetesObject>('pod', BROKER_PODS)).map(({ metadata }) => metadata.uid)

    await roundTrip()
    const uids = await podUids()
    await objects.kubectl(['scale', CLUSTER, CLUSTER_NAME, '--replicas=3'])
    await admit('ottla-2-router')
    await until('the new broker to lead a partition', async () => {
      send(6)
      const slices = await objects.list<PartitionSlice>('partitionslices.ottla.dev')
      const entries = slices.flatMap((slice) => Object.entries(slice.spec.entries))
      return entries.some(([key, { leader }]) => key.startsWith(TOPIC) && leader === 2)
    })
    await untilSettled(world, 3)
    await roundTrip()
    assert.deepEqual((await podUids()).slice(0, 2), uids, 'no broker restarted')
  })

  it('serves the same records by Ingress on the same port', async () => {
    const args = await outside('INGRESS', 'kafka-console-consumer', ...readAll())
    assert.deepEqual(linesOf(await world.kubernetes.run('java', args, { timeoutMs: TIMEOUT_MS })), sent.toSorted())
  })

  it('serves them to a pod by ClusterIP Services', async () => {
    const args = ['--bootstrap-server', await bootstrapOf('SERVICES'), '--topic', TOPIC, ...readAll()]
    assert.deepEqual(linesOf(await world.clients.run('kafka-console-consumer', args)), sent.toSorted())
  })

  it('deletes the routes with their listeners, although the values no longer ask for the right to do so', async () => {
    assert.equal((await world.objects.list(ROUTE_KINDS)).length, 12)
    await upgradeValues(world, { cluster: { brokers: 3, listeners: [] } })
    await until('the end of the routes', async () => (await world.objects.list(ROUTE_KINDS)).length === 0)
  })
})
