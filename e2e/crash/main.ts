/**
 * The crash suite: the broker is killed with SIGKILL again and again, at moments drawn from a seed, while producers
 * write with acks=all, consumers follow, offsets are committed, keys overwritten and compacted, and topics come and go.
 * After restarts and at the end every promise made is compared with what the broker says (see loads.ts), and Kafka's
 * DumpLogSegments judges the files.
 */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'

import { randomInt, SeededRandom } from '../../common/random.ts'
import { type InteropClient, WorkerClient } from '../interop/client.ts'
import { findClients } from '../interop/install-clients.ts'
import { clientTraits } from '../interop/world.ts'
import { openJavaClients } from '../kafka/java-clients.ts'
import { KafkaTools } from '../kafka/tools.ts'
import { type BrokerProcess, chosenBrokerKind } from '../lib/broker.ts'
import { createBroker } from '../lib/create-broker.ts'
import { dumpLogFiles, withoutCompactionGaps } from '../lib/dump-log.ts'
import { sleep, waitFor } from '../../common/testing/wait.ts'
import { positionsTopic } from './committers.ts'
import { findCoordinator } from './coordinator.ts'
import { heartbeatMs, membersTopic, sessionTimeoutMs } from './group-churn.ts'
import { compactedTopic } from './keyed-load.ts'
import { KillMoments } from './kill-moments.ts'
import { allTopics } from './load.ts'
import { Loads } from './loads.ts'
import { runSuite, type SuiteOptions } from '../lib/seeded-suite.ts'
import { readBack } from './read-back.ts'
import { transfersTopic } from './transfers.ts'

/** How soon after a restart a producer must get an acknowledgement. */
const progressTimeoutMs = 60_000

/** Few partitions, so that each gets many commits and is compacted all the time. */
const offsetsTopic = { topic: '__consumer_offsets', partitions: 3 }

const madeTopics = [...allTopics, positionsTopic, compactedTopic, membersTopic, transfersTopic]

const compactedTopics = [compactedTopic.topic, offsetsTopic.topic, '__transaction_state']

const leaders = Object.fromEntries([...madeTopics, offsetsTopic].map(({ topic, partitions }) => [topic, partitions]))

/** @returns what is wrong; nothing when all promises were kept */
async function runCrashes(options: SuiteOptions, folder: string): Promise<string[]> {
  console.log(`target: ${chosenBrokerKind()}`)
  const clients = findClients()
  const tools = await KafkaTools.open()
  const broker = await createBroker(chosenBrokerKind(), tools, { folder, config: brokerConfig(options) })
  let admin: InteropClient | undefined
  try {
    await broker.start()
    admin = new WorkerClient(clientTraits.java, 'java', tools.javaArgs('client-worker', [broker.bootstrap]))
    for (const topic of madeTopics) await admin.call('createTopic', { ...topic, replicationFactor: 1 })
    // Segments of the topic of offsets are to be compacted soon.
    await findCoordinator(broker, 'any')
    await admin.call('alterConfig', { topic: offsetsTopic.topic, key: 'segment.ms', value: '1500' })
    const loads = new Loads(tools, clients, await openJavaClients(tools), broker, admin, options.seed)
    return await crashUnderLoad(options, broker, loads, tools)
  } finally {
    await broker.kill().catch(() => undefined)
    await admin?.close()
  }
}

async function crashUnderLoad(
  options: SuiteOptions,
  broker: BrokerProcess,
  loads: Loads,
  tools: KafkaTools,
): Promise<string[]> {
  try {
    await killAgainAndAgain(options, broker, loads)
    await loads.finish()
    await readBack(tools, broker.bootstrap, loads.ledger)
    await broker.stop()
    const left = foldersOfDeletedTopics(broker.dataFolder, loads.deletedTopics)
    const dumped = await dumpLogFiles(tools, broker.dataFolder)
    const files = [...dumped.counts].map(([ending, count]) => `${count} ${ending}`).join(', ')
    console.log(loads.describe())
    console.log(`files judged: ${files}`)
    return [...loads.violations, ...left, ...withoutCompactionGaps(dumped.complaints, compactedTopics)]
  } catch (error) {
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error)
    await loads.killAll()
    // What is in the logs now often tells why.
    await readBack(tools, broker.bootstrap, loads.ledger).catch((failed: unknown) => console.error(failed))
    return [...loads.violations, `the run could not go on: ${text}`]
  } finally {
    await loads.killAll()
  }
}

function brokerConfig(options: SuiteOptions): Record<string, string> {
  return {
    'log.retention.check.interval.ms': '1000',
    'log.segment.delete.delay.ms': '1000',
    'offsets.topic.num.partitions': String(offsetsTopic.partitions),
    'offsets.topic.segment.bytes': '1048576',
    'transaction.state.log.num.partitions': '1',
    'transaction.state.log.segment.bytes': '1048576',
    'log.cleaner.min.cleanable.ratio': '0.01',
    'log.cleaner.backoff.ms': '100',
    'group.initial.rebalance.delay.ms': '0',
    'group.min.session.timeout.ms': String(sessionTimeoutMs),
    'group.consumer.min.session.timeout.ms': String(sessionTimeoutMs),
    'group.consumer.session.timeout.ms': String(sessionTimeoutMs),
    'group.consumer.min.heartbeat.interval.ms': String(heartbeatMs),
    'group.consumer.heartbeat.interval.ms': String(heartbeatMs),
    // A killed Kafka node is not let in again before its session has run out.
    ...(chosenBrokerKind() === 'kafka'
      ? { 'broker.session.timeout.ms': '4000', 'broker.heartbeat.interval.ms': '500' }
      : {}),
    ...options.settings,
  }
}

async function killAgainAndAgain(
  { length: kills, seed }: SuiteOptions,
  broker: BrokerProcess,
  loads: Loads,
): Promise<void> {
  const random = new SeededRandom(seed)
  const moments = new KillMoments(random, {
    dataFolder: broker.dataFolder,
    compacted: compactedTopics,
    hasCommitsInFlight: () => loads.hasCommitsInFlight(),
    isRebalancing: () => loads.isRebalancing(),
  })
  const startMs: number[] = []
  let killsWhileStarting = 0
  await waitForProgress(loads)
  for (let kill = 1; kill <= kills; kill++) {
    await moments.next()
    await broker.kill()
    moments.look()
    // Some kills hit a broker that is still recovering.
    const hitsStart = random.next() < 0.15
    const startingMs = randomInt(random, 20, 400)
    if (hitsStart) {
      const starting = broker.start({ leaders }).then(
        () => undefined,
        () => undefined,
      )
      await sleep(startingMs)
      await broker.kill()
      await starting
      killsWhileStarting += 1
    }
    startMs.push(await broker.start({ leaders }))
    await waitForProgress(loads)
    await loads.checkAfterRestart(kill % 10 === 0)
    if (kill % 10 === 0 || kill === kills) {
      console.log(
        `${kill} kills, ${loads.ledger.acknowledgedCount} records acknowledged, ${loads.violations.length} violations`,
      )
    }
  }
  startMs.sort((a, b) => a - b)
  const at = (share: number): string => (startMs[Math.floor((startMs.length - 1) * share)] ?? 0).toFixed(0)
  console.log(
    `kills: ${kills}, and ${killsWhileStarting} more while it was starting; ` +
      `into ${JSON.stringify(moments.counts)}; in vain for ${JSON.stringify(moments.inVain)}`,
  )
  console.log(`kill to serving again, start of the process: median ${at(0.5)} ms, longest ${at(1)} ms`)
}

async function waitForProgress(loads: Loads): Promise<void> {
  const before = loads.ledger.acknowledgedCount
  await waitFor('producers to get acknowledgements again', progressTimeoutMs, () => {
    const dead = loads.findDead()
    if (dead !== undefined) throw new Error(dead)
    return loads.ledger.acknowledgedCount > before ? true : undefined
  })
}

/** Folders of deleted topics that are not marked for removal. */
function foldersOfDeletedTopics(dataFolder: string, deleted: ReadonlySet<string>): string[] {
  return readdirSync(dataFolder)
    .filter((name) => deleted.has(name.replace(/-\d+$/, '')))
    .map((name) => `the folder ${name} of a deleted topic is still there`)
}

process.exitCode = await runSuite({
  name: 'crash',
  unit: 'kills',
  defaultLength: 50,
  run: (options, folder) => runCrashes(options, join(folder, 'broker')),
})
