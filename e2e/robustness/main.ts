/**
 * The robustness suite: three broker processes, an operator and a store, with every feature in use (loads.ts), while processes are
 * killed and frozen, links are cut (faults.ts) and the cluster is administered (operations.ts), as a seed draws it. In the end every
 * promise made is compared with what the logs hold, and the replicas with one another.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { asError } from '../../common/as-error.ts'
import { SeededRandom } from '../../common/random.ts'
import { freePort } from '../../common/testing/net.ts'
import { sleep } from '../../common/testing/wait.ts'
import { parsePartitionKey } from '../../crds/types/partition-slice.ts'
import { Ledger } from '../crash/ledger.ts'
import { allTopics } from '../crash/load.ts'
import { WorkerClient } from '../interop/client.ts'
import { findClients } from '../interop/install-clients.ts'
import { clientTraits } from '../interop/world.ts'
import { openJavaClients } from '../kafka/java-clients.ts'
import { KafkaTools } from '../kafka/tools.ts'
import { dumpLogFiles, withoutCompactionGaps } from '../lib/dump-log.ts'
import { OttlaBroker } from '../lib/ottla-broker.ts'
import { runSuite, type SuiteOptions } from '../lib/seeded-suite.ts'
import { PROMPT_MEMBERSHIP } from '../queues/topics.ts'
import { Administrator } from './administrator.ts'
import { Balancing, MOVE_POLICY } from './balancing.ts'
import { BROKER_COUNT, Cluster } from './cluster.ts'
import { drawBroker, drawFault, type Fault } from './faults.ts'
import { Loads } from './loads.ts'
import { operations, restoreReplicas } from './operations.ts'
import { compareReplicas } from './replicas.ts'
import { COMPACTED_TOPICS, topics } from './topics.ts'

const BROKER_CONFIG = {
  'default.replication.factor': String(BROKER_COUNT),
  'min.insync.replicas': '2',
  'log.retention.check.interval.ms': '1000',
  'log.segment.delete.delay.ms': '1000',
  'log.cleaner.backoff.ms': '1000',
  'broker.heartbeat.interval.ms': '500',
  'broker.session.timeout.ms': '3000',
  'replica.lag.time.max.ms': '5000',
  'offsets.topic.num.partitions': String(BROKER_COUNT),
  'offsets.topic.segment.bytes': '1048576',
  'transaction.state.log.num.partitions': String(BROKER_COUNT),
  'transaction.state.log.segment.bytes': '1048576',
  'remote.log.manager.task.interval.ms': '1000',
  'ottla.remote.upload.interval.ms': '3000',
  'ottla.remote.delete.delay.ms': '2000',
  'ottla.load.report.interval.ms': '1000',
  'ottla.rebalance.bytes.per.second': '200000',
  ...PROMPT_MEMBERSHIP,
}

/** @returns what is wrong; nothing when all promises were kept */
async function run(options: SuiteOptions, folder: string): Promise<string[]> {
  const { seed } = options
  const [clients, tools] = [findClients(), await KafkaTools.open()]
  const javaClients = await openJavaClients(tools)
  await using cleanup = new AsyncDisposableStack()
  const bucket = join(folder, 'bucket')
  mkdirSync(bucket)
  process.env['OTTLA_E2E_BUCKET'] = bucket
  process.env['OTTLA_E2E_MOVE_POLICY'] = JSON.stringify(MOVE_POLICY)
  const cluster = await Cluster.start(folder, { ...BROKER_CONFIG, ...options.settings })
  cleanup.defer(() => cluster.abandon())
  const { bootstrap, folders } = cluster
  const admin = cleanup.adopt(new Administrator(cluster), (each) => each.close())
  const java = new WorkerClient(clientTraits.java, 'java', tools.javaArgs('client-worker', [bootstrap]))
  cleanup.defer(() => java.close())
  for (const topic of topics) await java.call('createTopic', { ...topic, replicationFactor: BROKER_COUNT })
  const peer = cleanup.adopt(await startPeer(join(folder, 'peer'), bootstrap), (each) => each.kill())
  const ledger = new Ledger()
  // The logs of all brokers are the same, so Kafka's judgement of one is that of all; whose indexes it sees is drawn.
  const dataFolder = folders[seed % BROKER_COUNT] ?? ''
  const loads = new Loads({ tools, clients, javaClients, java, admin, peer, bootstrap, dataFolder, ledger, seed })
  cleanup.defer(() => loads.killAll())
  try {
    await loads.migrations.start()
    await loads.untilAcknowledged()
    await loads.untilCommitted()
    const balancing = new Balancing(admin)
    await balancing.skew([0, 1])
    await admin.persist('an automatic rebalance', () => Promise.resolve(balancing.moveCount > 0))
    await goWrong(cluster, operations(admin, loads, balancing), loads, ledger, options)
    console.log(`rebalances moved ${balancing.moveCount} replicas`)
    await timed('ending the clients', async () => {
      await restoreReplicas(admin)
      await loads.finish()
    })
    await timed('reading back', () => loads.check())
    await admin.untilInSync()
    const keys = [...(await admin.entries()).keys()]
    await cluster.stop()
    const isCompacted = (key: string): boolean => COMPACTED_TOPICS.includes(parsePartitionKey(key)?.topicName ?? '')
    const differences = keys.flatMap((key) => compareReplicas(key, folders, isCompacted(key)))
    const { complaints, counts } = await timed('DumpLogSegments', () => dumpLogFiles(tools, dataFolder))
    console.log(`files judged: ${[...counts].map(([ending, count]) => `${count} ${ending}`).join(', ')}`)
    return [...loads.violations, ...differences, ...withoutCompactionGaps(complaints, COMPACTED_TOPICS)]
  } catch (error) {
    return [...loads.violations, `the run could not go on: ${asError(error).stack ?? ''}`]
  }
}

/** A single broker without faults, which mirrors the cluster. */
async function startPeer(folder: string, bootstrap: string): Promise<OttlaBroker> {
  const port = await freePort(2)
  const peer = new OttlaBroker({ folder }, port, port + 1)
  const source = { bootstrapServers: bootstrap.split(','), tls: false }
  const file = join(folder, 'ottla.yaml')
  writeFileSync(
    file,
    JSON.stringify({ mirrors: [{ name: 'main', source, topics: allTopics.map(({ topic }) => topic) }] }),
  )
  await peer.start({ args: ['--config', file] })
  return peer
}

/** Draws faults until the time is over. Every second round is an operation, each in its turn, so that a short run has them all. */
async function goWrong(
  cluster: Cluster,
  inTurn: readonly Omit<Fault, 'weight'>[],
  loads: Loads,
  ledger: Ledger,
  { seed, length: seconds }: SuiteOptions,
): Promise<void> {
  const random = new SeededRandom(seed)
  const endMs = performance.now() + seconds * 1000
  for (let count = 1; performance.now() < endMs; count++) {
    const operation = count % 2 === 1 ? inTurn[(seed + (count >> 1)) % inTurn.length] : undefined
    const fault = operation ?? drawFault(random)
    const brokerId = drawBroker(random)
    // Some come two at once: another broker, or the store or the operator beside a broker.
    const second = random.next() < (operation === undefined ? 0.25 : 0.6) ? drawFault(random) : undefined
    const otherId = (brokerId + 1) % BROKER_COUNT
    const acknowledgedBefore = ledger.acknowledgedCount
    const isApart =
      second !== undefined && second !== fault && !second.name.startsWith('all') && !fault.name.startsWith('all')
    const names = `${fault.name} (${brokerId})${isApart ? ` and ${second.name} (${otherId})` : ''}`
    console.log(`${count}, at ${new Date().toISOString().slice(11, 19)}: ${names}`)
    await Promise.all([
      fault.run(cluster, random, brokerId),
      isApart ? second.run(cluster, random, otherId) : undefined,
    ])
    await cluster.heal()
    const healedMs = performance.now()
    await loads.untilAcknowledged()
    console.log(
      `  ${ledger.acknowledgedCount - acknowledgedBefore} acknowledged; on ${(performance.now() - healedMs).toFixed(0)} ms after its end; ${loads.violations.length} violations`,
    )
    await Promise.all([sleep(random.next() * 3000), loads.untilCommitted()])
  }
}

async function timed<T>(what: string, step: () => Promise<T>): Promise<T> {
  const startMs = performance.now()
  const result = await step()
  console.log(`${what} took ${((performance.now() - startMs) / 1000).toFixed(0)} s`)
  return result
}

process.exitCode = await runSuite({ name: 'robustness', unit: 'seconds', defaultLength: 1800, run })
