import assert from 'node:assert/strict'
import { statSync } from 'node:fs'
import { parseAllDocuments, parseDocument } from 'yaml'
import { alterClientQuotasApi } from '../../broker/protocol/messages/49-alter-client-quotas.ts'
import { checked } from '../../cli/client/client.ts'
import { describeKafka } from '../../cli/import/kafka/describe-kafka.ts'
import { freePort } from '../../common/testing/net.ts'
import { sleep } from '../../common/testing/wait.ts'
import type { Cluster } from '../../crds/types/cluster.ts'
import { clusterProblem } from '../../operator/resources/cluster-problem.ts'
import { killServer, startServer } from '../../scripts/launchers/server.ts'
import { numbered, READ_COMMITTED, until, values, type ReadRecord } from '../mirroring/client.ts'
import { connect, defer } from '../mirroring/hooks.ts'
import {
  clientConfig,
  createAcls,
  denials,
  HOST,
  PASSWORD,
  propertiesText,
  USERS,
  withClient,
  type Address,
  type Properties,
  type UserName,
} from './access.ts'
import { documented, Shell } from './manual.ts'
import { BROKERS, startWithKRaft, startWithZooKeeper, type Source } from './sources.ts'

const TOPICS = ['orders', 'payments', 'history']
const USER_NAMES = Object.keys(USERS) as UserName[]
const QUOTA_ENTITIES = [{ user: 'shop' }, { user: null, 'client-id': 'on' }, { 'client-id': null }]

describe('a migration by the manual', () => {
  it('from Kafka 2.8 with ZooKeeper', () => migrate(startWithZooKeeper))
  it('from Kafka 4.3 with KRaft', () => migrate(startWithKRaft))
})

async function migrate(start: (shell: Shell) => Promise<Source>): Promise<void> {
  const shell = new Shell()
  const kafka = await start(shell)
  await populate(kafka)
  const applications = new Applications(shell, kafka)
  await applications.produce(kafka)
  const stopProducers = repeat(() => applications.produce(kafka))
  await importCluster(shell, kafka)
  const ottla = await startOttla(shell)
  const mirror = async (words: string, status?: number): Promise<string> =>
    (await shell.run(documented(words).replace('-n kafka', '--config ottla/ottla.yaml'), status)).stdout

  await applications.consume(kafka, 50)
  await until('the backfill', async () => (await mirror('mirror status')).match(/Following +\d+ +\d/g)?.length === 4)
  assert.match(await mirror('mirror verify'), /4 of 4 topics are equal/)
  assert.match(await mirror('--dry-run', 1), /audit: unclean\.leader\.election\.enable is true/)
  await applications.consume(kafka, 50)
  await stopProducers()
  const stoppedMs = performance.now()
  await mirror('--quiet-time')
  console.log(`      ${((performance.now() - stoppedMs) / 1000).toFixed(1)} s from the producers' stop to Promoted`)

  await compareRecords(shell, kafka, ottla)
  await applications.produce(ottla)
  await applications.consume(ottla, applications.orders.length - applications.billed.length)
  assert.deepEqual(applications.billed.sort(), applications.orders.sort())
  await compareAccess(shell, kafka, ottla)
  const keys = shell.read('metadata.txt').match(/[\w+/]{43,}=/g) ?? assert.fail('the dump has no keys')
  const visible = ['commands.log', 'cluster.yaml', 'ottla/ottla.yaml', 'server.log']
    .map((name) => shell.read(name))
    .join()
  for (const secret of [PASSWORD, ...keys]) assert.ok(!visible.includes(secret))
}

function login(shell: Shell, user: UserName, cluster: Address, password?: string): Properties {
  return clientConfig(user, cluster, shell.path('device.pem'), password)
}

async function populate({ plaintext }: Source): Promise<void> {
  const java = connect(plaintext)
  await java.setPassword('shop', USERS.shop, 'replaced')
  for (const topic of ['orders', 'payments']) await java.createTopic(topic, 3)
  for (const [user, mechanism] of Object.entries(USERS))
    if (mechanism.startsWith('SCRAM')) await java.setPassword(user, mechanism, PASSWORD)
  await withClient({ 'bootstrap.servers': plaintext }, async (client) => {
    await createAcls(client)
    const entries = QUOTA_ENTITIES.map((entity) => ({
      entity: Object.entries(entity).map(([entityType, entityName]) => ({
        entityType,
        entityName,
      })),
      ops: [{ key: 'producer_byte_rate', value: 50_000_000 }],
    }))
    for (const each of (await client.send('any', [alterClientQuotasApi, 0, 1], { entries })).entries)
      checked(each, 'a quota')
  })
  await java.createTopic('audit', 1, { 'unclean.leader.election.enable': 'true' })
  await java.send('audit', numbered('entry', 10))
}

/** The import for Kubernetes runs before Read is granted, with only describe rights. */
async function importCluster(shell: Shell, kafka: Source): Promise<void> {
  shell.env['KAFKA'] = `${HOST}:${kafka.ports.SASL_SSL}`
  for (const user of ['admin', 'mirror'] as const)
    shell.write(`${user}.properties`, propertiesText(login(shell, user, kafka)))
  shell.write('server.properties', shell.read('kafka/broker-0/server.properties'))
  const refused = await shell.run('ottla import kafka --command-config mirror.properties', 2)
  assert.match(refused.stderr, /AUTHORIZATION_FAILED/)
  assert.equal(refused.stdout, '')
  await shell.run(documented('--operation Describe'))
  await shell.run(documented(kafka.dumpTool))
  const stopped = await shell.run(documented('--secrets-file'), 2)
  for (const subject of ['inline on SASL_SSL', 'admin (a super user) on SASL_PLAINTEXT', 'a rule for a host'])
    assert.ok(stopped.stderr.includes(subject), stopped.stderr)
  const { stderr } = await shell.run(`${documented('--secrets-file')} --allow-wider-access`)
  assert.match(stderr, /4 topics, 9 Users, 3 ClientQuotas, .* 7 passwords/)
  assert.equal(statSync(shell.path('secrets.yaml')).mode & 0o777, 0o600)
  assert.equal(clusterProblem(parseAllDocuments(shell.read('cluster.yaml'))[0]?.toJS() as Cluster), undefined)
  await shell.run(documented('--operation Read'))
  await shell.run(`${documented('--standalone')} --brokers ${BROKERS} --allow-wider-access`)
  await shell.run(
    'ottla acl add -b $KAFKA --command-config admin.properties --deny-principal User:mirror --topic audit --operation Describe --yes',
  )
  const hidden = await shell.run(`${documented('--standalone')} --dry-run --allow-wider-access`, 2)
  assert.match(hidden.stderr, /INCOMPLETE: .*may not describe it.\n +- audit/)
  await shell.run(
    'ottla acl delete -b $KAFKA --command-config admin.properties --deny-principal User:mirror --topic audit --operation Describe --yes',
  )
}

/** Only the ports of the imported config change, to free ones. */
async function startOttla(shell: Shell): Promise<Address> {
  const first = await freePort(5 * BROKERS)
  const port = (index: number): number => first + index * BROKERS
  const config = parseDocument(shell.read('ottla/ottla.yaml'))
  for (const index of [0, 1, 2]) config.setIn(['listeners', index, 'port'], port(index))
  config.setIn(['security', 'httpsPort'], port(3))
  config.set('httpPort', port(4))
  shell.write('ottla/ottla.yaml', config.toString())
  const caFile = shell.path('ottla/data/security/cluster-ca.crt')
  const ottla = {
    ports: { SASL_SSL: port(0), SSL: port(1), SASL_PLAINTEXT: port(2) },
    caFile,
  }
  const mirror = login(shell, 'mirror', ottla)
  const server = await startServer(
    ['bash', '-c', `exec ${documented('ottla start')}`],
    shell.directory,
    shell.env,
    () => withClient(mirror, (client) => client.metadata([])),
  )
  defer(() => killServer(server))
  shell.write('ottla.properties', propertiesText(mirror))
  Object.assign(shell.env, {
    OTTLA: `${HOST}:${port(0)}`,
    NODE_EXTRA_CA_CERTS: caFile,
    OTTLA_USER: 'mirror',
    OTTLA_PASSWORD: PASSWORD,
  })
  return ottla
}

async function compareRecords(shell: Shell, kafka: Source, ottla: Address): Promise<void> {
  let count = 0
  for (const topic of TOPICS) {
    for (const isolation of [{}, READ_COMMITTED]) {
      const read = (cluster: Address): Promise<ReadRecord[]> =>
        connect(kafka.plaintext).read(topic, { ...login(shell, 'admin', cluster), ...isolation })
      const expected = await read(kafka)
      assert.notEqual(expected.length, 0)
      assert.deepEqual(await read(ottla), expected)
      if (isolation !== READ_COMMITTED) count += expected.length
    }
  }
  console.log(`      ${count} records are equal at their offsets`)
}

async function compareAccess(shell: Shell, kafka: Source, ottla: Address): Promise<void> {
  const outcomes: boolean[] = []
  for (const user of USER_NAMES) {
    const expected = await withClient(login(shell, user, kafka), denials)
    assert.deepEqual({ [user]: await withClient(login(shell, user, ottla), denials) }, { [user]: expected })
    assert.equal(Object.values(expected).includes(true), user !== 'admin')
    outcomes.push(...Object.values(expected))
  }
  console.log(`      both clusters deny the same ${outcomes.filter(Boolean).length} of ${outcomes.length} requests`)
  await assert.rejects(withClient(login(shell, 'shop', ottla, 'replaced'), denials), { reason: 'AuthenticationFailed' })
  const [before, after] = await Promise.all(
    [kafka, ottla].map(async (cluster) => {
      const { acls, quotas, groupConfigs, brokers } = await withClient(login(shell, 'admin', cluster), describeKafka)
      assert.deepEqual(
        [...groupConfigs].filter(([, config]) => config.size > 0),
        kafka.groupConfigs,
      )
      assert.equal(brokers[0].config.get('log.retention.hours'), '1000')
      return { acls, quotas: new Set(quotas?.map((each) => new Set([...each.entity, ...each.values]))) }
    }),
  )
  assert.deepEqual(after, before)
}

/** Returns what stops it. */
function repeat(step: () => Promise<void>): () => Promise<void> {
  const stopping = new AbortController()
  const ended = Promise.allSettled([
    (async () => {
      while (!stopping.signal.aborted) await sleep(300).then(step)
    })(),
  ])
  const stop = async (): Promise<void> => {
    stopping.abort()
    const [result] = await ended
    if (result.status === 'rejected') throw result.reason
  }
  defer(stop)
  return stop
}

/** Java clients: an idempotent and a transactional producer, and a consumer group. */
class Applications {
  readonly orders: (string | null)[] = []
  readonly billed: (string | null)[] = []
  readonly #shell: Shell
  readonly #java: ReturnType<typeof connect>
  #round = 0

  constructor(shell: Shell, kafka: Source) {
    this.#shell = shell
    this.#java = connect(kafka.plaintext)
  }

  async produce(cluster: Address): Promise<void> {
    const shop = login(this.#shell, 'shop', cluster)
    const records = numbered(`round-${++this.#round}`, 100, 3)
    await this.#java.begin('payer', 'payments', records, shop)
    await this.#java.send('orders', records, { ...shop, 'compression.type': 'gzip' })
    this.orders.push(...values(records))
    await this.#java.send('history', numbered(`new-${this.#round}`, 10), login(this.#shell, 'legacy', cluster))
    await this.#java.end('payer', this.#round % 3 === 0 ? 'abort' : 'commit', shop)
  }

  async consume(cluster: Address, count: number): Promise<void> {
    const config = { ...login(this.#shell, 'billing', cluster), 'auto.offset.reset': 'earliest' }
    for (const { value } of await this.#java.consume('orders', 'billing', count, config)) this.billed.push(value)
  }
}
