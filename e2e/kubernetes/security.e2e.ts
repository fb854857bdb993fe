/** The chart with values-production.yaml, and applications that mount nothing but their User's Secret and a projected token. */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { RecordsView } from '../../broker/web/api/records.ts'
import type { ClusterTopic } from '../../broker/web/cluster/views.ts'
import type { Topic } from '../../crds/types/topic.ts'
import type { AclRule } from '../../crds/types/user.ts'
import { makeRunFolder } from '../lib/paths.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { ClientPod, toolCommand } from './lib/clients.ts'
import { KubernetesCluster } from './lib/cluster.ts'
import { stopAtFirstFailure } from './lib/diagnostics.ts'
import { MOCK_REGISTRY_URL, startMockRegistry } from './lib/mock-registry.ts'
import { Objects, POLL_MS, type Pod } from './lib/objects.ts'
import { createUser } from './lib/users.ts'
import { isTrue, openWorld, type World } from './lib/world.ts'

const NAME = 'ottla-secure'
const BOOTSTRAP = `ottla.${NAME}:9093`
const BROKER_PODS = `ottla.dev/e2e=${NAME}`
const TOPIC = 'shop.orders'
const CONFIG = '/etc/kafka-user/client.properties'
const TOKEN_FILE = '/etc/kafka-user/token'
const TOKEN = { serviceAccountToken: { path: 'token', audience: `ottla.dev/${NAME}/ottla`, expirationSeconds: 600 } }
const WRITE: AclRule = { resourceType: 'Topic', name: 'shop.', patternType: 'Prefixed', operations: ['Write'] }
const REAUTHENTICATION_MS = 3000
const RECORDS_PER_SECOND = 20
/** From the producer's start until it rereads its token. It has to log in, and the kubelet to restart, before that. */
const REFRESH_SECONDS = 45

describe('a cluster with the production values', () => {
  const cleanup = new AsyncDisposableStack()
  let world: World
  let shop: Objects
  let other: Objects
  let app: ClientPod
  let admin: ClientPod
  let ends: string
  let acknowledged: number
  stopAtFirstFailure(NAME)
  after(() => cleanup.disposeAsync())

  const startPod = (objects: Objects, name: string, ...userSources: object[]): Promise<ClientPod> =>
    ClientPod.start(world.kubernetes, objects, {
      name,
      image: world.clientsImage,
      userSources,
      ...(world.kubernetes.isOwn && { nodeName: 'node-1' }),
    })
  const shell = (pod: ClientPod, script: string): Promise<string> => pod.exec(['/bin/sh', '-c', script])

  /** The console's API as the administrator, through a port-forward. */
  async function openConsole(): Promise<AsyncDisposable & { get<T>(path: string): Promise<T> }> {
    const caFile = join(makeRunFolder('console'), 'ca.crt')
    writeFileSync(caFile, await admin.exec(['cat', '/etc/kafka-user/ca.crt']))
    const user = await shell(admin, 'cd /etc/kafka-user; echo "$(cat username):$(cat password)"')
    let port: string | undefined
    const forward = world.kubernetes.start('kubectl', ['-n', NAME, 'port-forward', 'pod/ottla-0', ':8443'], {
      onLine: (line) => (port ??= /127\.0\.0\.1:(\d+)/.exec(line)?.[1]),
    })
    return {
      async get<T>(path: string): Promise<T> {
        const localPort = await waitFor('the port-forward', 30_000, () => port)
        return JSON.parse(
          await world.kubernetes.run('curl', [
            ...['-sSf', '--noproxy', '*', '--cacert', caFile, '-u', user.trim()],
            ...['--connect-to', `::127.0.0.1:${localPort}`, `https://ottla/api/v1/${path}`],
          ]),
        ) as T
      },
      async [Symbol.asyncDispose](): Promise<void> {
        await forward.stop()
      },
    }
  }

  it('installs, and grants an application namespace its Topics and Users', async () => {
    const kubernetes = await KubernetesCluster.open()
    shop = new Objects(kubernetes, `${NAME}-shop`)
    other = new Objects(kubernetes, `${NAME}-other`)
    for (const { namespace: name } of [shop, other]) {
      await shop.apply({
        apiVersion: 'v1',
        kind: 'Namespace',
        metadata: { name, labels: { 'ottla.dev/kafka-client': 'true' } },
      })
      cleanup.defer(async () => {
        await kubernetes.run('kubectl', ['delete', 'namespace', name, '--wait=false'])
      })
    }
    const spec = {
      topicNamespaces: [{ namespace: shop.namespace, topicPrefix: 'shop.', users: true }],
      config: { 'connections.max.reauth.ms': String(REAUTHENTICATION_MS) },
      // The Secret does not exist yet.
      schemaRegistry: { url: MOCK_REGISTRY_URL, credentialsSecretName: 'registry', caSecretName: 'registry' },
    }
    world = await openWorld({ name: NAME, valuesFile: 'values-production.yaml', spec })
    cleanup.defer(() => world.close())
    await shop.apply({
      apiVersion: 'ottla.dev/v1alpha1',
      kind: 'Topic',
      metadata: { name: TOPIC },
      spec: { clusterNamespace: NAME, partitions: 3, replicas: 3 },
    })
    const secret = await createUser(shop, 'app', {
      clusterNamespace: NAME,
      serviceAccountName: 'default',
      acls: [WRITE],
    })
    app = await startPod(shop, 'app', secret, TOKEN)
    await shop.until<Topic>('topic.ottla.dev', TOPIC, isTrue('Ready'))
  })

  it('lets a pod produce with only its projected token, across a token rotation', async () => {
    const { isOwn } = world.kubernetes
    const count = async (pattern: string): Promise<number> =>
      Number(await shell(app, `grep -c '${pattern}' /tmp/out || true`))
    const until = async (what: string, isDone: () => Promise<boolean>): Promise<void> => {
      await waitFor(what, isOwn ? 60_000 : 700_000, async () => (await isDone()) || undefined, 2 * POLL_MS).catch(
        async (cause: unknown) => {
          throw new Error(await shell(app, "grep -v '^a ' /tmp/out | tail -n 30"), { cause })
        },
      )
    }
    // A token lasts 10 minutes or more. To avoid that wait, the client refreshes early, and a restarted kubelet requests a new one.
    const [, claims = ''] = (await app.exec(['cat', TOKEN_FILE])).split('.')
    const { exp } = JSON.parse(Buffer.from(claims, 'base64url').toString()) as { exp: number }
    const bufferSeconds = Math.floor(exp - Date.now() / 1000 - REFRESH_SECONDS)
    const early = `sasl.login.refresh.min.period.seconds=0\nsasl.login.refresh.buffer.seconds=${bufferSeconds}`
    const producer = toolCommand('crash-producer', [
      BOOTSTRAP,
      'app',
      'true',
      'none',
      String(RECORDS_PER_SECOND),
      `${TOPIC}:3`,
    ])
    const script = [
      `(cat ${CONFIG}; echo '${isOwn ? early : ''}') > /tmp/config`,
      'export CLIENT_CONFIG=/tmp/config _JAVA_OPTIONS=-Dkafka.tools.loglevel=info',
      `( (until [ -e /tmp/stop ]; do sleep 0.2; done) | ${producer} ) > /tmp/out 2>&1 &`,
    ]
    await shell(app, script.join('\n'))
    await until('the first record', async () => (await count('^a ')) > 0)
    if (isOwn) await world.kubernetes.restartKubelet(1)
    const tokensUsed = "grep -o 'Expiring credential valid from .*' /tmp/out | sort -u | wc -l"
    await until('a second token', async () => Number(await shell(app, tokensUsed)) > 1)
    const target = (await count('^a ')) + (2 * REAUTHENTICATION_MS * RECORDS_PER_SECOND) / 1000
    await until('records after reauthentication', async () => (await count('^a ')) > target)
    await app.exec(['touch', '/tmp/stop'])
    await until('the producer to end', async () => (await count('^s ')) === 3)
    assert.equal(await count('^e '), 0)
    acknowledged = await count('^a ')
  })

  it('refuses a pod of another namespace that has the same config', async () => {
    const data = { 'client.properties': await app.exec(['cat', CONFIG]) }
    await other.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'copy' }, data })
    const pod = await startPod(other, 'app', { configMap: { name: 'copy' } }, TOKEN)
    const args = ['--bootstrap-server', BOOTSTRAP, '--command-config', CONFIG, '--topic', TOPIC, '--sync']
    await assert.rejects(pod.run('kafka-console-producer', args, { input: 'refused\n' }), /SaslAuthenticationException/)
  })

  it('shows an administrator with a generated password exactly the acknowledged records', async () => {
    admin = await startPod(world.objects, 'admin', await createUser(world.objects, 'admin', { password: {} }))
    ends = await admin.run('kafka-get-offsets', [
      '--bootstrap-server',
      BOOTSTRAP,
      '--command-config',
      CONFIG,
      '--topic',
      TOPIC,
    ])
    assert.equal(
      [...ends.matchAll(/:(\d+)$/gm)].reduce((sum, [, end]) => sum + Number(end), 0),
      acknowledged,
    )
  })

  it("shows the same totals as Kafka's tools through one port-forward", async () => {
    await using api = await openConsole()
    const topic = await api.get<ClusterTopic>(`topics/${TOPIC}`)
    assert.deepEqual([topic.records, topic.missingBrokers], [acknowledged, []])
    assert.deepEqual(
      topic.partitions.map(({ partition, highWatermark }) => `${TOPIC}:${partition}:${String(highWatermark)}`),
      ends.trim().split('\n'),
    )
  })

  it("decodes a record once the registry's Secret exists and has the right password, without a restart", async () => {
    const { objects } = world
    const ca = await startMockRegistry(world, 'console:second-password')
    const brokers = async (): Promise<unknown[]> =>
      (await objects.list<Pod>('pod', BROKER_PODS)).map(({ status }) => status?.containerStatuses?.[0]?.containerID)
    const before = await brokers()
    const args = ['--bootstrap-server', BOOTSTRAP, '--command-config', CONFIG, '--topic', TOPIC, '--sync']
    // The magic byte, schema id 1, and a string of three bytes.
    await admin.run('kafka-console-producer', args, { input: '\0\0\0\0\x01\x06tea\n' })
    await using api = await openConsole()
    const untilShown = async (expected: RegExp): Promise<void> => {
      let shown = ''
      const probe = async (): Promise<true | undefined> => {
        const { records } = await api.get<RecordsView>(`topics/${TOPIC}/records?decode=true&limit=1`)
        const decoded = records[0]?.value?.decoded
        shown = decoded === undefined ? 'nothing' : 'json' in decoded ? decoded.json : decoded.error
        return expected.test(shown) || undefined
      }
      await waitFor(expected.source, 120_000, probe, 2 * POLL_MS).catch((cause: unknown) => {
        throw new Error(`the console shows ${shown}`, { cause })
      })
    }
    const setPassword = async (password: string): Promise<void> => {
      const stringData = { username: 'console', password, 'ca.crt': ca }
      await objects.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'registry' }, stringData })
      // Any change to a pod makes its kubelet update the files now instead of in a minute.
      await objects.kubectl(['annotate', 'pod', '-l', BROKER_PODS, '--overwrite', `e2e=${randomUUID()}`])
    }
    await untilShown(/username file .* does not exist/)
    await setPassword('first-password')
    await untilShown(/401/)
    await setPassword('second-password')
    await untilShown(/^\{\s*"item":\s*"tea"\s*\}$/)
    assert.equal(before.length, 3)
    assert.deepEqual(await brokers(), before)
    const logs = await objects.kubectl(['logs', '-l', BROKER_PODS, '--tail=-1'])
    const resources = await objects.kubectl(['get', 'cluster.ottla.dev,configmap,event,statefulset', '-o', 'json'])
    assert.doesNotMatch(logs + resources, /(first|second)-password/)
  })

  it('has no plaintext port, and keeps the protocol of a listener', async () => {
    // From inside the pod, where no NetworkPolicy can hide an open port.
    const connect = "net.connect(9092, '127.0.0.1', () => process.exit())"
    await assert.rejects(world.objects.kubectl(['exec', 'ottla-0', '--', 'node', '-e', connect]), /ECONNREFUSED/)
    const patch = '[{"op":"remove","path":"/spec/listeners/0/authentication"}]'
    await assert.rejects(
      world.objects.kubectl(['patch', 'cluster.ottla.dev', 'ottla', '--type=json', '-p', patch]),
      /add another listener/,
    )
  })
})
