/** examples/connect/postgres.yaml on a cluster with the production values, by `kubectl apply` alone. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseAllDocuments } from 'yaml'
import { RESET_OFFSETS_ANNOTATION, type ConnectCluster, type Connector } from '../../crds/types/connect.ts'
import { readyCondition } from '../../operator/kubernetes/connect/status.ts'
import { merged } from '../../operator/resources/merge.ts'
import { rootFolder } from '../lib/paths.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { ClientPod } from './lib/clients.ts'
import { postgresRoot, workerRoot } from './lib/connect-images.ts'
import { stopAtFirstFailure } from './lib/diagnostics.ts'
import type { Manifest, Pod } from './lib/objects.ts'
import { query, startPostgresPod } from './lib/postgres-pod.ts'
import { killContainer, leaderOf } from './lib/victims.ts'
import { isTrue, openWorld, type World } from './lib/world.ts'

const NAME = 'ottla-connect'
const WORKER_IMAGE = 'docker.io/apache/kafka:4.3.1'
const PLUGIN_IMAGE = 'registry.example.com/connect-plugins:1'
const WORKERS = 'app.kubernetes.io/name=kafka-connect'
const [SOURCE, SINK] = ['accounts-source', 'accounts-sink']
const EXAMPLE = parseAllDocuments(readFileSync(join(rootFolder, 'examples/connect/postgres.yaml'), 'utf8')).map(
  (document) => document.toJS() as Manifest,
)

/** One plugin comes from a volume instead of an image, and the JVMs compile less: all nodes share this machine's cores. */
const WORKER_OVERRIDES = {
  plugins: [{ name: 'debezium-jdbc', image: null, volume: { emptyDir: {} }, path: 'debezium-jdbc' }],
  template: {
    spec: {
      initContainers: [
        {
          name: 'fill',
          image: PLUGIN_IMAGE,
          command: ['cp', '-R', '/plugins/debezium-jdbc', '/mnt'],
          volumeMounts: [{ name: 'plugin-debezium-jdbc', mountPath: '/mnt' }],
        },
      ],
      containers: [
        { name: 'worker', env: [{ name: 'KAFKA_OPTS', value: '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xms256m' }] },
      ],
    },
  },
}

const CHURN = `DO $$ DECLARE n int := 100; BEGIN WHILE NOT EXISTS (SELECT FROM stop) LOOP
  n := n + 1;
  INSERT INTO accounts VALUES (n, 0);
  UPDATE accounts SET balance = n WHERE id = n - 3;
  DELETE FROM accounts WHERE id = n - 7 AND n % 4 = 0;
  COMMIT; PERFORM pg_sleep(0.1);
END LOOP; END $$`

function example(name: string, spec: object = {}, metadata: object = {}): Manifest {
  return merged(
    EXAMPLE.find((each) => each.metadata.name === name),
    { spec, metadata },
  ) as Manifest
}

describe('Kafka Connect with the production values', () => {
  const cleanup = new AsyncDisposableStack()
  let world: World
  before(function () {
    // It loads images and kills containers.
    if (process.env['KUBECONFIG']) this.skip()
  })
  stopAtFirstFailure(NAME, [
    ['get', 'connectclusters,connectors', '-o', 'wide'],
    ['logs', '-l', WORKERS, '--all-containers', '--prefix', '--tail', '100'],
  ])
  after(() => cleanup.disposeAsync())

  const sql = (text: string): Promise<string> => query(world.objects, text)
  const until = (text: string): Promise<unknown> =>
    waitFor(text, 90_000, async () => (await sql(`SELECT ${text}`)).trim() === 't' || undefined, 1000)
  const untilEqual = (): Promise<unknown> =>
    until(
      '(SELECT array_agg(a::text ORDER BY id) FROM accounts a) = (SELECT array_agg(c::text ORDER BY id) FROM accounts_copy c)',
    )
  const untilTrue = (name: string, type = 'Ready'): Promise<Connector> =>
    world.objects.until<Connector>('connector', name, isTrue(type), 45_000)

  it('installs', async () => {
    world = await openWorld({ name: NAME, valuesFile: 'values-production.yaml' })
    cleanup.defer(() => world.close())
    await world.kubernetes.loadImage(await workerRoot(), WORKER_IMAGE)
    await world.kubernetes.loadImage(await postgresRoot(), PLUGIN_IMAGE)
  })

  it('starts workers', async () => {
    const { objects } = world
    await objects.apply(
      example('postgres', WORKER_OVERRIDES),
      ...EXAMPLE.filter(({ kind }) => !kind.startsWith('Connect')),
    )
    await startPostgresPod(objects, PLUGIN_IMAGE)
    await sql(`CREATE TABLE accounts (id int PRIMARY KEY, balance int); CREATE TABLE stop ();
      INSERT INTO accounts SELECT n, n FROM generate_series(1, 100) n`)
    await objects.until<ConnectCluster>(
      'connectcluster',
      'postgres',
      (connect) => {
        assert.match(readyCondition(connect)?.reason ?? '', /^$|^Workers|NotReady$/)
        return isTrue('Ready')(connect)
      },
      90_000,
    )
  })

  it('copies a table', async () => {
    for (const name of [SOURCE, SINK]) {
      const startMs = performance.now()
      await world.objects.apply(example(name))
      await untilTrue(name)
      console.log(`      ${name} ran ${Math.round(performance.now() - startMs)} ms after kubectl apply`)
    }
    await until("to_regclass('accounts_copy') IS NOT NULL")
    await untilEqual()
  })

  it('names the cause of each bad Connector', async () => {
    const cases: [string, object, RegExp][] = [
      ['class', { class: 'org.example.Missing' }, /^UnknownClass .*org.example.Missing.*JdbcSinkConnector/],
      [
        'config',
        { secretConfig: { 'max.batch.size': { name: 'postgres', key: 'password' } } },
        /^InvalidConfig .*max.batch.size/,
      ],
      ['secret', { secretConfig: { 'database.password': { name: 'absent' } } }, /^SecretMissing .*absent/],
      ['database', { config: { 'database.port': 5433 } }, /^InvalidConfig .*postgres:5433 refused/],
    ]
    const deadSink = example(
      SINK,
      { config: { 'connection.url': 'jdbc:postgresql://postgres:5433/postgres' } },
      { name: 'dead-sink' },
    )
    await world.objects.apply(deadSink, ...cases.map(([name, spec]) => example(SOURCE, spec, { name })))
    for (const [name, , expected] of cases) {
      await world.objects.until<Connector>(
        'connector',
        name,
        (connector) => {
          const { reason = '', message = '' } = readyCondition(connector) ?? {}
          return expected.test(`${reason} ${message}`)
        },
        30_000,
      )
    }
  })

  it('ends with equal tables after a worker and a broker are killed, with the bad Connectors still there', async () => {
    const untilCaughtUp = async (): Promise<unknown> =>
      until(`max(id) > ${await sql('SELECT max(id) FROM accounts')} FROM accounts_copy`)
    const kill = async (): Promise<void> => {
      await untilCaughtUp()
      const worker = await world.objects.get<Pod>('pod', (await untilTrue(SOURCE)).status?.tasks?.[0]?.worker ?? '')
      assert.ok(worker !== undefined)
      const broker = await leaderOf(world, 'bank.public.accounts')
      await Promise.all([killContainer(world, worker), killContainer(world, broker.pod)])
      await untilCaughtUp()
    }
    await Promise.all([sql(CHURN), kill().finally(() => sql('INSERT INTO stop DEFAULT VALUES'))])
    await untilEqual()
  })

  it('shows the password in no status, log or config record, and refuses other REST clients', async () => {
    const { kubernetes, objects, system, clientsImage: image } = world
    const pod = await ClientPod.start(kubernetes, objects, {
      name: 'reader',
      image,
      userSources: [{ secret: { name: 'postgres-connect-kafka-user' } }],
    })
    const records = await pod.run('kafka-console-consumer', [
      ...['--bootstrap-server', `ottla.${NAME}:9093`, '--command-config', '/etc/kafka-user/client.properties'],
      ...['--topic', 'connect.postgres.configs', '--partition', '0', '--offset', 'earliest', '--timeout-ms', '30000'],
    ])
    assert.match(records, /JdbcSinkConnectorTask/)
    const texts = [
      records,
      await objects.kubectl(['get', 'connectors,events', '-o', 'yaml']),
      await objects.kubectl(['logs', '-l', WORKERS, '--tail=-1']),
      await system.kubectl(['logs', '-l', 'app.kubernetes.io/component=operator', '--tail=-1']),
    ]
    assert.equal(texts.join('\n').match(/^.*change-me.*$/gm), null)
    await objects.until<ConnectCluster>('connectcluster', 'postgres', isTrue('Ready'))
    const address = await objects.kubectl(['get', 'pods', '-l', WORKERS, '-o', 'jsonpath={.items[0].status.podIP}'])
    const request = `console.log((await fetch('http://${address}:8083/connectors')).status)`
    assert.match(await kubernetes.run(process.execPath, ['--input-type=module', '-e', request]), /401/)
  })

  it('rebuilds the copy after an offset reset', async () => {
    await world.objects.apply(
      example(SINK, { state: 'stopped' }, { annotations: { [RESET_OFFSETS_ANNOTATION]: 'true' } }),
    )
    await untilTrue(SINK, 'OffsetsReset')
    await sql('TRUNCATE accounts_copy')
    await world.objects.apply(example(SINK))
    await untilEqual()
  })

  it('has restarted the sink whose database is dead, and names the cause', async () => {
    const failed = await world.objects.until<Connector>(
      'connector',
      'dead-sink',
      (each) => readyCondition(each)?.reason === 'TaskFailed' && each.status?.restarts !== undefined,
    )
    assert.match(readyCondition(failed)?.message ?? '', /refused/)
  })
})
