/** A secured cluster under load grows from three to six brokers, evens out a hot topic, heals, and shrinks again. */
import assert from 'node:assert/strict'
import { tmpdir } from 'node:os'
import { waitFor } from '../../common/testing/wait.ts'
import { FILL_ANNOTATION, type Broker } from '../../crds/types/broker.ts'
import type { Cluster } from '../../crds/types/cluster.ts'
import type { LoadReport } from '../../crds/types/load-report.ts'
import type { PartitionEntry, PartitionSlice } from '../../crds/types/partition-slice.ts'
import { untilSettled } from './lib/changes.ts'
import { ClientPod, toolCommand } from './lib/clients.ts'
import { stopAtFirstFailure } from './lib/diagnostics.ts'
import { Drill } from './lib/drill.ts'
import { runCommands } from './lib/manual.ts'
import { createUser } from './lib/users.ts'
import { brokerObject, CLUSTER_NAME, openWorld, type World } from './lib/world.ts'

const NAME = 'ottla-balancing'
const BOOTSTRAP = `${CLUSTER_NAME}.${NAME}:9093`
const CLICKS = [
  '--bootstrap-server',
  BOOTSTRAP,
  '--command-config',
  '/etc/kafka-user/client.properties',
  '--topic',
  'clicks',
]
const PRODUCER = [...CLICKS, '--reader-property', 'parse.key=true']
const BROKERS = [0, 1, 2, 3, 4, 5]
const KEYS = Array.from({ length: 100 }, (_, index) => `key${index}`)
const TIMEOUT_MS = 240_000

describe('balancing of a secured cluster', () => {
  let world: World
  let drill: Drill
  let admin: ClientPod

  before(async function () {
    if (process.env['KUBECONFIG']) this.skip()
    const spec = {
      resources: { requests: { cpu: '100m', memory: '256Mi' } },
      config: { 'ottla.load.report.interval.ms': 3000 },
    }
    world = await openWorld({ name: NAME, valuesFile: 'values-production.yaml', spec })
    const userSources = [await createUser(world.objects, 'admin', { password: {} })]
    admin = await ClientPod.start(world.kubernetes, world.objects, {
      name: 'admin',
      image: world.clientsImage,
      userSources,
    })
    await admin.run('kafka-topics', [...CLICKS, '--create', '--partitions', '12', '--replication-factor', '3'])
    await admin.run('kafka-console-producer', PRODUCER, { input: KEYS.map((key) => `${key}\tfirst\n`).join('') })
    drill = await Drill.begin(world, 'orders', { bootstrap: BOOTSTRAP, userSources, recordsPerSecond: 30 })
  })
  stopAtFirstFailure(NAME, [['get', 'clusterbalance', '-o', 'yaml']])
  after(() => (world as World | undefined)?.remove())

  const change = (spec: object): Promise<string> =>
    world.objects.kubectl(['patch', 'cluster.ottla.dev', CLUSTER_NAME, '--type=merge', '-p', JSON.stringify({ spec })])
  const rebalance = (flags = ''): Promise<string> =>
    runCommands(world.kubernetes, tmpdir(), `ottla rebalance -n ${NAME} ${flags}`)
  const until = (what: string, holds: () => Promise<boolean>) =>
    waitFor(what, TIMEOUT_MS, async () => (await holds()) || undefined, 2000)
  const untilBalanced = (reason: string) =>
    world.objects.until<Cluster>(
      'cluster.ottla.dev',
      CLUSTER_NAME,
      ({ status }) => status?.conditions?.find(({ type }) => type === 'Balanced')?.reason === reason,
      TIMEOUT_MS,
    )
  const untilFilled = () =>
    until('the end of the fill', async () =>
      (await world.objects.list<Broker>('broker.ottla.dev')).every(
        ({ metadata }) => metadata.annotations?.[FILL_ANNOTATION] === undefined,
      ),
    )

  async function entriesOf(prefix: string): Promise<[string, PartitionEntry][]> {
    const slices = await world.objects.list<PartitionSlice>('partitionslices.ottla.dev')
    return slices.flatMap(({ spec }) => Object.entries(spec.entries)).filter(([key]) => key.startsWith(prefix))
  }
  async function countsOf(topic: string, role: 'isr' | 'leader'): Promise<number[]> {
    const held = (await entriesOf(topic)).flatMap(([, entry]) => entry[role])
    return BROKERS.map((brokerId) => held.filter((id) => id === brokerId).length)
  }
  /** As the brokers measure it, not as the planner expects it. */
  async function bytesInSkew(): Promise<number> {
    const reports = await world.objects.list<LoadReport>('loadreports.ottla.dev')
    const rates = reports.map(({ spec }) =>
      Object.values(spec.replicas).reduce((sum, each) => sum + each.bytesInPerSecond, 0),
    )
    return (rates.length * Math.max(...rates)) / rates.reduce((sum, each) => sum + each)
  }

  it('spreads every topic over six brokers', async () => {
    await drill.incident({ name: 'from 3 to 6 brokers' }, async () => {
      await change({ brokers: 6 })
      await untilSettled(world, 6)
      await untilFilled()
    })
    for (const [topic, partitions] of Object.entries({ orders: 6, clicks: 12, __consumer_offsets: 50 })) {
      assert.deepEqual(await countsOf(topic, 'isr'), Array(6).fill(partitions / 2), topic)
      await until(`even leaders of ${topic}`, async () =>
        (await countsOf(topic, 'leader')).every((count) => Math.abs(count - partitions / 6) < 1),
      )
    }
    await untilBalanced('Balanced')
  })

  it('reports a hot topic, and evens it out once balancing is enabled', async () => {
    const flags = `--from-beginning --max-messages ${KEYS.length} --formatter-property print.partition=true --formatter-property print.key=true`
    const text = await admin.run('kafka-console-consumer', [...CLICKS, ...flags.split(' ')])
    const keyOf = new Map(
      [...text.matchAll(/Partition:(\d+)\t(\w+)/g)].map(([, index, key]) => [`clicks-${index}`, key]),
    )
    const hot = (await entriesOf('clicks')).filter(([, { replicas }]) => replicas.includes(0))
    const input = hot.map(([partition]) => `${keyOf.get(partition)}\t${'x'.repeat(20_000)}\n`).join('')
    const loop = `while cat /tmp/hot; do sleep 0.3; done | ${toolCommand('kafka-console-producer', PRODUCER)}`
    await admin.exec(['/bin/sh', '-c', `cat > /tmp/hot; (${loop}) > /tmp/hot.log 2>&1 < /dev/null &`], { input })
    await change({ balancing: { minBytesPerSecond: 50_000 } })
    await until('a hot broker', async () => (await bytesInSkew()) > 1.7)
    await untilBalanced('Skewed')
    assert.match(await rebalance(), /clicks-\d+/)
    const before = await bytesInSkew()
    await drill.incident({ name: 'a hot topic is balanced' }, async () => {
      await change({ balancing: { mode: 'Enabled' } })
      await until('even traffic', async () => (await bytesInSkew()) <= 1.2)
    })
    console.log(`      busiest broker over the mean: ${before.toFixed(2)}, then ${(await bytesInSkew()).toFixed(2)}`)
    await drill.incident({ name: 'ottla rebalance --execute' }, async () => {
      // Under a changing load, some imbalance may remain.
      assert.match(await rebalance('--execute --json || test $? = 3'), /"state": ?"Done"/)
    })
    await admin.delete()
  })

  it('rebuilds the replicas of a broker that stays down, and fills it when it returns', async () => {
    const { objects } = world
    const node = (await brokerObject(world, 5)).status?.node ?? assert.fail('the broker did not report its node')
    await change({ balancing: { mode: 'Report' }, healing: { delaySeconds: 10 } })
    await drill.incident({ name: 'a broker stays down' }, async () => {
      await objects.kubectl(['cordon', node])
      try {
        await objects.kubectl(['delete', 'pod', `${CLUSTER_NAME}-5`])
        await until('three replicas in sync without it', async () =>
          (await entriesOf('')).every(([, { isr, replicas }]) => isr.length === 3 && !replicas.includes(5)),
        )
      } finally {
        await objects.kubectl(['uncordon', node])
      }
      await untilFilled()
    })
    assert.equal((await countsOf('clicks', 'isr'))[5], 6)
  })

  it('shrinks to three brokers, and has lost no record', async () => {
    await drill.incident({ name: 'from 6 to 3 brokers' }, async () => {
      await change({ brokers: 3 })
      await untilSettled(world, 3)
    })
    assert.deepEqual(await countsOf('clicks', 'isr'), [12, 12, 12, 0, 0, 0])
    await drill.end()
  })
})
