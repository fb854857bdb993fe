/** What one test runs: three brokers and the processes around them. A failed test keeps its directory, with all logs. */
import { appendFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { WorkerClient } from '../interop/client.ts'
import { clientTraits } from '../interop/world.ts'
import { makeRunFolder } from '../lib/paths.ts'
import { waitFor } from '../../common/testing/wait.ts'
import { Cluster } from '../robustness/cluster.ts'
import { Client } from './client.ts'
import { compiledProgram } from './java.ts'
import { Worker } from './worker.ts'

const STEP_TIMEOUT_MS = 90_000
const POLL_INTERVAL_MS = 300

export const FEW_PARTITIONS = {
  'num.partitions': '3',
  'offsets.topic.num.partitions': '3',
  'transaction.state.log.num.partitions': '3',
}

const BROKER_CONFIG = {
  ...FEW_PARTITIONS,
  'default.replication.factor': '3',
  'offsets.topic.replication.factor': '3',
  'min.insync.replicas': '2',
  'broker.heartbeat.interval.ms': '500',
  'broker.session.timeout.ms': '3000',
  'group.initial.rebalance.delay.ms': '0',
  // What StreamsJob sets for itself under the classic protocol.
  'group.streams.num.standby.replicas': '1',
  'group.streams.min.session.timeout.ms': '6000',
  'group.streams.session.timeout.ms': '6000',
  'group.streams.min.heartbeat.interval.ms': '1000',
  'group.streams.heartbeat.interval.ms': '1000',
}

export class World {
  readonly directory: string
  readonly cluster: Cluster
  readonly client: Client
  /** Run during every wait; one that throws fails the test at once. */
  readonly healthChecks: (() => void | Promise<void>)[] = []
  readonly #cleanups: (() => Promise<unknown>)[] = []
  readonly #clientProgram: readonly string[]

  private constructor(directory: string, cluster: Cluster, clientProgram: readonly string[]) {
    this.directory = directory
    this.cluster = cluster
    this.#clientProgram = clientProgram
    this.client = this.connect('client', cluster.bootstrap)
  }

  static async run(name: string, test: (world: World) => Promise<void>): Promise<void> {
    const clientProgram = await compiledProgram('Client', 'streams')
    const directory = makeRunFolder(name)
    const world = new World(directory, await Cluster.start(directory, BROKER_CONFIG, false), clientProgram)
    try {
      await test(world)
    } catch (error) {
      writeFileSync(join(directory, 'brokers.log'), world.cluster.describe())
      console.error(`${String(error)}\nLogs and data are in ${directory}`)
      throw error
    } finally {
      await Promise.all([world.cluster.abandon(), ...world.#cleanups.map((cleanup) => cleanup())])
    }
    if (process.env['OTTLA_E2E_KEEP'] === undefined) rmSync(directory, { recursive: true })
  }

  defer(cleanup: () => Promise<unknown>): void {
    this.#cleanups.push(cleanup)
  }

  connect(name: string, bootstrap: string): Client {
    return new Client(this.startService(name, [...this.#clientProgram, bootstrap]))
  }

  /** Starts a Java program that answers JSON lines. */
  startService(name: string, args: readonly string[]): WorkerClient {
    const service = new WorkerClient({ ...clientTraits.java, name }, 'java', [
      `-Djava.io.tmpdir=${this.directory}`,
      `-Dorg.slf4j.simpleLogger.logFile=${join(this.directory, `${name}.log`)}`,
      '-Dorg.slf4j.simpleLogger.showDateTime=true',
      ...args,
    ])
    this.defer(async () => {
      await service.kill()
      appendFileSync(join(this.directory, `${name}.log`), service.recentErrors())
    })
    return service
  }

  startWorker(args: () => readonly string[], env: Readonly<Record<string, string>> = {}): Worker {
    const worker = new Worker(this.directory, args, env)
    this.defer(() => worker.kill())
    this.healthChecks.push(() => worker.throwIfExited())
    worker.start()
    return worker
  }

  untilServes(name: string, url: string): Promise<void> {
    return this.until(`${name} to start`, () =>
      fetch(url).then(
        ({ ok }) => ok,
        () => false,
      ),
    )
  }

  async until(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
    appendFileSync(join(this.directory, 'steps.log'), `${new Date().toISOString()} waiting for ${what}\n`)
    const probe = async (): Promise<true | undefined> => {
      for (const check of this.healthChecks) await check()
      return (await isDone()) || undefined
    }
    await waitFor(what, STEP_TIMEOUT_MS, probe, POLL_INTERVAL_MS)
  }
}
