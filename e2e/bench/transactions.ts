/** Transactions on three brokers, and the memory of many transactional ids on one. */
import { ErrorCode, errorInfo } from '../../broker/protocol/error-codes.ts'
import { findCoordinatorApi } from '../../broker/protocol/messages/10-find-coordinator.ts'
import { initProducerIdApi } from '../../broker/protocol/messages/22-init-producer-id.ts'
import { JAVA_CLIENTS, openJavaClients, type JavaClients } from '../kafka/java-clients.ts'
import { runProgramOk } from '../../common/testing/process.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { isOttla } from './contestants.ts'
import { deploy } from './deployment.ts'
import { createTopic } from './generator/topic.ts'
import { residentBytes } from './machine.ts'
import type { Outcome } from './measure.ts'
import type { Bench } from './parts.ts'
import { WireClient, type Address } from './wire-client.ts'

const PARTITIONS = 3
/** One producer alone sends too few requests for the JVM to compile the broker's code. */
const WARM_UP_PRODUCERS = 16
const CLIENT_WARM_UP_SECONDS = 2
const ID_COUNT = 100_000
const ID_CONNECTIONS = 200

export async function transactions(bench: Bench): Promise<void> {
  const { options, recorder, tools } = bench
  const javaClients = await openJavaClients(tools)
  await using cleanup = new AsyncDisposableStack()
  const contestants = []
  for (const name of options.contestants) {
    const cluster = cleanup.adopt(await deploy(name, { brokers: 3 }, bench), ({ end }) => end())
    const topic = await createTopic(cluster.address, 'transactions', PARTITIONS, cluster.brokers)
    const target = [cluster.bootstrap, topic.name]
    const seconds = (isOttla(name) ? 10 : 60) * (options.quick ? 1 : 3)
    await Promise.all(JAVA_CLIENTS.map((version) => runLoop(javaClients, version, target, WARM_UP_PRODUCERS, seconds)))
    contestants.push({ ...cluster, target })
  }
  for (const version of JAVA_CLIENTS) {
    const what = `back-to-back transactions, Java ${version}, three brokers`
    await recorder.inTurn('transactions', what, options.rounds, contestants, ({ target }) =>
      runLoop(javaClients, version, target, 1, options.quick ? 10 : 30),
    )
  }
}

/** `target`: the bootstrap servers and the topic. */
async function runLoop(
  javaClients: JavaClients,
  version: keyof JavaClients,
  target: readonly string[],
  producers: number,
  seconds: number,
): Promise<Outcome> {
  const args = [...target, PARTITIONS, producers, CLIENT_WARM_UP_SECONDS, seconds].map(String)
  const { stdout } = await runProgramOk('java', javaClients[version]('transaction-loop', args), {
    timeoutMs: (seconds + 120) * 1000,
  })
  const result = JSON.parse(stdout) as Record<'perSecond' | 'p50Ms' | 'p99Ms' | 'cpuSeconds', number>
  return {
    toolCpuSeconds: result.cpuSeconds,
    metrics: [
      { name: 'rate', unit: '1/s', better: 'higher', value: result.perSecond },
      { name: 'commit to visible p50', unit: 'ms', better: 'lower', value: result.p50Ms },
      { name: 'commit to visible p99', unit: 'ms', better: 'lower', value: result.p99Ms },
    ],
  }
}

/** The growth includes uncollected garbage, so it is an upper bound. */
export async function transactionalIds({ recorder, running }: Bench): Promise<void> {
  await recorder.inTurn(
    'transactional-ids',
    `${ID_COUNT} transactional ids on one broker`,
    1,
    running,
    async ({ broker }) => {
      const cpuBefore = process.cpuUsage()
      await initIds(broker, 1)
      const before = residentBytes(broker.pid)
      await Promise.all(Array.from({ length: ID_CONNECTIONS }, () => initIds(broker, ID_COUNT / ID_CONNECTIONS)))
      const value = (residentBytes(broker.pid) - before) / 1e6
      const { user, system } = process.cpuUsage(cpuBefore)
      return {
        toolCpuSeconds: (user + system) / 1e6,
        metrics: [{ name: 'growth of resident memory', unit: 'MB', better: 'lower', value }],
      }
    },
  )
}

async function initIds(broker: Address, count: number): Promise<void> {
  const client = await WireClient.connect(broker)
  try {
    await client.call(findCoordinatorApi, 3, { keyType: 1, key: 'any' })
    for (let index = 0; index < count; index++) {
      const request = { transactionalId: crypto.randomUUID(), transactionTimeoutMs: 60_000 }
      await waitFor('a producer id', 60_000, async () => {
        const { errorCode } = await client.call(initProducerIdApi, 4, request)
        if (errorCode === ErrorCode.NONE) return true
        const { name } = errorInfo(errorCode)
        if (!name.includes('COORDINATOR')) throw new Error(`InitProducerId failed with ${name}`)
        return undefined
      })
    }
  } finally {
    await client.close()
  }
}
