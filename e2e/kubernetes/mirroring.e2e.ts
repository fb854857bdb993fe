/** Disaster recovery between two Clusters with the production values: a Mirror with SCRAM, a forced promotion, and one back with mutual TLS. */
import assert from 'node:assert/strict'
import { isDeepStrictEqual } from 'node:util'
import { RECHECK_MS } from '../../broker/network/source/source-network.ts'
import { sleep, waitFor } from '../../common/testing/wait.ts'
import type { Mirror, MirrorSource } from '../../crds/types/mirror.ts'
import { MIRROR_HOSTS_ANNOTATION, MIRROR_SECRET_LABEL } from '../../crds/types/mirror-access.ts'
import type { Topic } from '../../crds/types/topic.ts'
import type { AclRule, UserSpec } from '../../crds/types/user.ts'
import type { ReadRecord, WorkerClient } from '../interop/client.ts'
import { rootFolder } from '../lib/paths.ts'
import { BROKER_PODS } from './lib/changes.ts'
import { ClientPod } from './lib/clients.ts'
import { stopAtFirstFailure } from './lib/diagnostics.ts'
import { runCommands } from './lib/manual.ts'
import { POLL_MS, type Pod } from './lib/objects.ts'
import { createUser } from './lib/users.ts'
import { CLUSTER_NAME, isTrue, openWorld, upgradeValues, type World } from './lib/world.ts'

const [EAST, WEST] = ['ottla-east', 'ottla-west']
const [SASL_PORT, MTLS_PORT] = [9093, 9094]
const TOPIC = 'orders'
const GROUP = 'billing'
const PARTITIONS = [0, 1, 2]
const RECORDS = 100
const GAP = 1000
const SECRET = 'source'
const MIRROR = 'mirror.ottla.dev'
/** The operator rereads Secrets every 30 s, and a planned promotion waits as long. */
const TIMEOUT_MS = 120_000
const LEAST_RIGHTS: AclRule[] = [
  { resourceType: 'Topic', name: '*', operations: ['Read', 'DescribeConfigs'] },
  { resourceType: 'Group', name: '*', operations: ['Describe'] },
]

interface Site extends World {
  readonly admin: ClientPod
  java: WorkerClient
}

const bootstrapOf = (name: string, port = SASL_PORT): string => `${CLUSTER_NAME}.${name}.svc:${port}`
const hostsOf = (name: string, port: number): string[] => [
  bootstrapOf(name, port),
  `${CLUSTER_NAME}-*.${name}.svc:${port}`,
]

async function openSite(name: string, mirrorHosts: readonly string[], cleanup: AsyncDisposableStack): Promise<Site> {
  const listener = { type: 'Internal', tls: {} }
  const spec = {
    mirrorHosts,
    resources: { requests: { cpu: '100m', memory: '256Mi' } },
    listeners: [
      { ...listener, name: 'SECURE', port: SASL_PORT, authentication: ['SCRAM-SHA-512'] },
      { ...listener, name: 'MUTUAL', port: MTLS_PORT, authentication: ['MTLS'] },
    ],
  }
  const world = await openWorld({ name, valuesFile: 'values-production.yaml', spec })
  cleanup.defer(() => world.close())
  const { kubernetes, objects, clientsImage: image } = world
  await objects.kubectl(['label', 'namespace', name, 'ottla.dev/kafka-client=true', '--overwrite'])
  const userSources = [await createUser(objects, 'admin', { password: {} })]
  const admin = await ClientPod.start(kubernetes, objects, { name: 'admin', image, userSources })
  const site = { ...world, admin, java: admin.startWorker(bootstrapOf(name)) }
  cleanup.defer(() => site.java.close())
  return site
}

/** Creates a User on the source, and copies its Secret to the destination. */
async function grant(source: Site, destination: Site, credential: UserSpec): Promise<void> {
  await createUser(source.objects, 'mirror', { ...credential, acls: LEAST_RIGHTS })
  const secret = await source.objects.get<{ data: object }>('secret', 'mirror-kafka-user')
  await destination.objects.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: SECRET }, data: secret?.data })
}

/** A change of the Cluster saves the wait for the operator to reread the Secret. */
async function optIn({ objects }: Site, hosts: readonly string[]): Promise<void> {
  await objects.kubectl(['annotate', 'secret', SECRET, `${MIRROR_HOSTS_ANNOTATION}=${hosts.join(',')}`, '--overwrite'])
  await objects.kubectl(['label', 'secret', SECRET, `${MIRROR_SECRET_LABEL}=true`, '--overwrite'])
  await objects.kubectl(['annotate', 'cluster.ottla.dev', CLUSTER_NAME, `e2e=${Date.now()}`, '--overwrite'])
}

async function createMirror({ objects }: Site, source: MirrorSource): Promise<void> {
  const spec = { source: { ...source, secretName: SECRET }, topics: ['*'], groups: ['*'] }
  await objects.apply({ apiVersion: 'ottla.dev/v1alpha1', kind: 'Mirror', metadata: { name: 'other' }, spec })
}

async function untilMirror({ objects }: Site, isSo: (mirror: Mirror) => boolean): Promise<void> {
  await objects.until<Mirror>(MIRROR, 'other', isSo, TIMEOUT_MS)
}

function untilRefused(site: Site, expected: RegExp): Promise<void> {
  return untilMirror(site, ({ status }) =>
    (status?.conditions ?? []).some(({ reason, message }) => expected.test(`${reason}: ${message}`)),
  )
}

function untilCaughtUp(site: Site): Promise<void> {
  return untilMirror(site, (mirror) => isTrue('Ready')(mirror) && mirror.status?.summary?.lag === 0)
}

async function promote(site: Site, options = ''): Promise<void> {
  const mirror = `other -n ${site.objects.namespace}`
  const script = `ottla mirror promote ${mirror} ${TOPIC} ${options}\nottla mirror status ${mirror}`
  assert.match(await runCommands(site.kubernetes, rootFolder, script), /^orders: promoted$.*^orders +Promoted /ms)
  await untilMirror(site, isTrue('Promoted'))
}

/** Resolves with each partition's first new offset. */
async function write({ java }: Site, text: string): Promise<(number | undefined)[]> {
  const records = Array.from({ length: RECORDS }, (_, index) => ({
    key: btoa(`${index}`),
    value: btoa(text),
    headers: [],
  }))
  const request = { topic: TOPIC, codec: 'lz4', idempotent: true, records } as const
  const offsets = await Promise.all(PARTITIONS.map((partition) => java.write({ ...request, partition })))
  return offsets.map(([first]) => first)
}

async function read({ java }: Site, count: number, offset = 0): Promise<ReadRecord[]> {
  const all = await Promise.all(PARTITIONS.map((partition) => java.read({ topic: TOPIC, partition, offset, count })))
  assert.deepEqual(
    all.map(({ length }) => length),
    PARTITIONS.map(() => count),
  )
  return all.flat()
}

async function groupTool({ admin, objects }: Site, ...args: string[]): Promise<void> {
  const login = [
    '--bootstrap-server',
    bootstrapOf(objects.namespace),
    '--command-config',
    '/etc/kafka-user/client.properties',
  ]
  await admin.run('kafka-consumer-groups', [...login, '--group', GROUP, ...args])
}

function commit(site: Site, offset: number): Promise<void> {
  return groupTool(site, '--reset-offsets', '--topic', TOPIC, '--to-offset', String(offset), '--execute')
}

async function hasCommitted({ java }: Site, offset: number): Promise<boolean> {
  const committed = await java.call<[string, number, number][]>('committed', { group: GROUP })
  return isDeepStrictEqual(
    committed.sort(([, a], [, b]) => a - b),
    PARTITIONS.map((partition) => [TOPIC, partition, offset]),
  )
}

describe('mirroring between two secured Clusters', () => {
  const cleanup = new AsyncDisposableStack()
  const eastHosts = hostsOf(EAST, SASL_PORT)
  const westHosts = hostsOf(WEST, MTLS_PORT)
  let east: Site
  let west: Site
  for (const name of [EAST, WEST]) stopAtFirstFailure(name, [['get', MIRROR, '-o', 'yaml']])
  after(() => cleanup.disposeAsync())

  it('installs both, and fills the first', async () => {
    east = await openSite(EAST, westHosts, cleanup)
    west = await openSite(WEST, [bootstrapOf(EAST)], cleanup)
    const spec = { partitions: PARTITIONS.length, replicas: 3 }
    await east.objects.apply({ apiVersion: 'ottla.dev/v1alpha1', kind: 'Topic', metadata: { name: TOPIC }, spec })
    await east.objects.until<Topic>('topic.ottla.dev', TOPIC, isTrue('Ready'))
    assert.deepEqual(await write(east, 'copied'), [0, 0, 0])
    await commit(east, 40)
  })

  it('connects only where the Secret and the Cluster both allow it, and restarts no broker for that', async () => {
    const pods = async () => (await west.objects.list<Pod>('pod', BROKER_PODS)).map(({ metadata }) => metadata.uid)
    const before = await pods()
    await grant(east, west, { password: {} })
    await createMirror(west, { bootstrapServers: [bootstrapOf(EAST)], authentication: 'SCRAM-SHA-512' })
    await untilRefused(west, /^CredentialsMissing: .*lacks the label/)
    await optIn(west, hostsOf(EAST, MTLS_PORT))
    await untilRefused(west, /^HostNotAllowed: .*annotation/)
    await optIn(west, eastHosts)
    await untilRefused(
      west,
      /^HostNotAllowed: .*ottla-\d\.ottla-east\.svc:9093 is not in the Cluster's spec\.mirrorHosts/,
    )
    await upgradeValues(west, { cluster: { mirrorHosts: eastHosts } })
    await untilCaughtUp(west)
    assert.deepEqual(await pods(), before)
    const asBroker = ['--as', `system:serviceaccount:${WEST}:${CLUSTER_NAME}-broker`]
    await west.objects.kubectl(['get', MIRROR, ...asBroker])
    await assert.rejects(west.objects.kubectl(['get', 'secret', SECRET, ...asBroker]), /Forbidden/)
  })

  it('copies records and group offsets, and admits no producer', async () => {
    assert.deepEqual(await read(west, RECORDS), await read(east, RECORDS))
    await waitFor('the group offsets', TIMEOUT_MS, async () => (await hasCommitted(west, 40)) || undefined, POLL_MS)
    await assert.rejects(write(west, 'refused'), { kafka: 'POLICY_VIOLATION' })
  })

  it('stops copying when the Secret loses its label, and is promoted by force without the source', async () => {
    await west.objects.kubectl(['label', 'secret', SECRET, `${MIRROR_SECRET_LABEL}-`])
    await untilMirror(west, ({ status }) => status?.topics?.[0]?.problem?.reason === 'CredentialsMissing')
    // The problem shows only that one connection has noticed.
    await sleep(2 * RECHECK_MS)
    await write(east, 'lost')
    await promote(west, `--force --offset-gap ${GAP}`)
    assert.deepEqual(await write(west, 'new'), [RECORDS + GAP, RECORDS + GAP, RECORDS + GAP])
    const ahead = await read(west, RECORDS, 2 * RECORDS)
    assert.deepEqual(new Set(ahead.map(({ value }) => value)), new Set([btoa('new')]))
    await west.objects.kubectl(['delete', MIRROR, 'other'])
    await commit(west, RECORDS + GAP + 10)
  })

  it('copies back with a client certificate, and continues at the next offset after a planned promotion', async () => {
    await groupTool(east, '--delete')
    await east.java.close()
    await east.objects.kubectl(['delete', 'topic.ottla.dev', TOPIC])
    await grant(west, east, { certificate: {} })
    await optIn(east, westHosts)
    await createMirror(east, { bootstrapServers: [bootstrapOf(WEST, MTLS_PORT)], authentication: 'TLS' })
    await untilCaughtUp(east)
    east.java = east.admin.startWorker(bootstrapOf(EAST))
    await promote(east)
    assert.ok(await hasCommitted(east, RECORDS + GAP + 10))
    assert.deepEqual(await read(east, 2 * RECORDS), await read(west, 2 * RECORDS))
    const end = 2 * RECORDS + GAP
    assert.deepEqual(await write(east, 'back'), [end, end, end])
  })
})
