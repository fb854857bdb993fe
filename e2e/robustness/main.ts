/**
 * The robustness suite: three broker processes, an operator and a store, under producers with acks=all and a consumer, while
 * processes are killed and frozen and links are cut, as a seed draws it. In the end every promise made is compared with what
 * the logs hold (e2e/crash/ledger.ts), and the replicas with one another.
 */
import { SeededRandom } from '../../common/random.ts'
import { Ledger } from '../crash/ledger.ts'
import { allTopics, Load } from '../crash/load.ts'
import { readBack } from '../crash/read-back.ts'
import { Transfers, transfersTopic } from '../crash/transfers.ts'
import { WorkerClient } from '../interop/client.ts'
import { findClients } from '../interop/install-clients.ts'
import { clientTraits } from '../interop/world.ts'
import { openJavaClients } from '../kafka/java-clients.ts'
import { KafkaTools } from '../kafka/tools.ts'
import { dumpLogFiles } from '../lib/dump-log.ts'
import { sleep, waitFor } from '../../common/testing/wait.ts'
import { BROKER_COUNT, Cluster } from './cluster.ts'
import { drawBroker, drawFault } from './faults.ts'
import { runSuite, type SuiteOptions } from '../lib/seeded-suite.ts'
import { compareReplicas } from './replicas.ts'

const topics = [...allTopics, transfersTopic]
const internalTopics = ['__consumer_offsets', '__transaction_state'].map((topic) => ({
  topic,
  partitions: BROKER_COUNT,
}))
/** How long after all is well again producers may take to get an acknowledgement, and replicas to be in sync. */
const recoveryTimeoutMs = 60_000

/** @returns what is wrong; nothing when all promises were kept */
async function run(options: SuiteOptions, folder: string): Promise<string[]> {
  const clients = findClients()
  const tools = await KafkaTools.open()
  const cluster = await Cluster.start(folder, {
    'default.replication.factor': String(BROKER_COUNT),
    'min.insync.replicas': '2',
    'log.retention.check.interval.ms': '1000',
    'log.segment.delete.delay.ms': '1000',
    'broker.heartbeat.interval.ms': '500',
    'broker.session.timeout.ms': '3000',
    'replica.lag.time.max.ms': '5000',
    'offsets.topic.num.partitions': String(BROKER_COUNT),
    'transaction.state.log.num.partitions': String(BROKER_COUNT),
    ...options.settings,
  })
  const ledger = new Ledger()
  const admin = new WorkerClient(clientTraits.java, 'java', tools.javaArgs('client-worker', [cluster.bootstrap]))
  let load: Load | undefined
  let transfers: Transfers | undefined
  try {
    for (const topic of topics) await admin.call('createTopic', { ...topic, replicationFactor: BROKER_COUNT })
    load = new Load({ tools, clients, bootstrap: cluster.bootstrap, ledger })
    transfers = new Transfers(await openJavaClients(tools), cluster.bootstrap, options.seed)
    await progress(ledger, load)
    await transfers.waitForCommits()
    await goWrong(cluster, ledger, load, transfers, options)
    await Promise.all([load.finish(120_000), transfers.finish()])
    await waitFor('all replicas to be in sync', recoveryTimeoutMs, async () => {
      const { stdout } = await tools.run('kafka-topics', [
        ...['--bootstrap-server', cluster.bootstrap, '--describe', '--under-replicated-partitions'],
      ])
      return stdout.trim() === '' ? true : undefined
    })
    await readBack(tools, cluster.bootstrap, ledger)
    await admin.close()
    await cluster.stop()
    const differences = [...topics, ...internalTopics].flatMap(({ topic, partitions }) =>
      Array.from({ length: partitions }, (_, index) => compareReplicas(`${topic}-${index}`, cluster.folders)).flat(),
    )
    // The logs of all brokers are the same, so Kafka's judgement of one is that of all; whose indexes it sees is drawn.
    const judged = cluster.folders[options.seed % BROKER_COUNT] ?? ''
    const { complaints, counts } = await dumpLogFiles(tools, judged)
    console.log(`files judged: ${[...counts].map(([ending, count]) => `${count} ${ending}`).join(', ')}`)
    console.log(`acknowledged: ${ledger.acknowledgedCount} records; seen by the follower: ${ledger.seenCount}`)
    console.log(transfers.describe())
    return [...ledger.violations, ...transfers.violations, ...differences, ...complaints]
  } catch (error) {
    console.error(cluster.describe())
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error)
    return [...ledger.violations, `the run could not go on: ${text}`]
  } finally {
    load?.killAll()
    transfers?.killAll()
    await admin.close()
    await cluster.abandon()
  }
}

/** Draws faults until the time is over. */
async function goWrong(
  cluster: Cluster,
  ledger: Ledger,
  load: Load,
  transfers: Transfers,
  { seed, length: seconds }: SuiteOptions,
): Promise<void> {
  const random = new SeededRandom(seed)
  const endMs = performance.now() + seconds * 1000
  for (let count = 1; performance.now() < endMs; count++) {
    const fault = drawFault(random)
    const brokerId = drawBroker(random)
    // Some come two at once: another broker, or the store or the operator beside a broker.
    const second = random.next() < 0.25 ? drawFault(random) : undefined
    const otherId = (brokerId + 1) % BROKER_COUNT
    const acknowledgedBefore = ledger.acknowledgedCount
    const isApart =
      second !== undefined && second !== fault && !second.name.startsWith('all') && !fault.name.startsWith('all')
    await Promise.all([
      fault.run(cluster, random, brokerId),
      isApart ? second.run(cluster, random, otherId) : undefined,
    ])
    await cluster.heal()
    const healedMs = performance.now()
    await progress(ledger, load)
    const names = isApart
      ? `${fault.name} (${brokerId}) and ${second.name} (${otherId})`
      : `${fault.name} (${brokerId})`
    console.log(
      `${count}: ${names}; ${ledger.acknowledgedCount - acknowledgedBefore} acknowledged; on ${(performance.now() - healedMs).toFixed(0)} ms after its end; ${ledger.violations.length} violations`,
    )
    await Promise.all([sleep(random.next() * 3000), transfers.waitForCommits()])
  }
}

async function progress(ledger: Ledger, load: Load): Promise<void> {
  const before = ledger.acknowledgedCount
  await waitFor('producers to get acknowledgements again', recoveryTimeoutMs, () => {
    const dead = load.findDead()
    if (dead !== undefined) throw new Error(dead)
    return ledger.acknowledgedCount > before ? true : undefined
  })
}

process.exitCode = await runSuite({ name: 'robustness', unit: 'seconds', defaultLength: 1800, run })
