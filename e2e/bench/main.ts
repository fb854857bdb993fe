/** Measures Ottla and Apache Kafka side by side. The method is described in e2e/bench/method.md. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

import { KafkaTools } from '../kafka/tools.ts'
import { kafkaVersion } from '../kafka/install.ts'
import { e2eFolder, makeRunFolder, rootFolder } from '../lib/paths.ts'
import { MissingRequirementError } from '../../scripts/launchers/requirements.ts'
import { acls } from './acls.ts'
import { baseline } from './baseline.ts'
import { commands } from './commands.ts'
import { compaction } from './compaction.ts'
import { webConsole } from './console.ts'
import { Contestant } from './contestants.ts'
import { deploymentOf } from './deployment.ts'
import { failover } from './failover.ts'
import { commits, offsetsStart, rebalance } from './groups.ts'
import { growth, partitionGrowth } from './growth.ts'
import { describeMachine } from './machine.ts'
import type { Cell } from './matrix/cells.ts'
import { Clients } from './matrix/clients.ts'
import { runMatrix } from './matrix/run.ts'
import { warmUp } from './matrix/warm-up.ts'
import { Recorder } from './measure.ts'
import { mirroring } from './mirroring/mirroring.ts'
import { type BenchOptions, type ContestantName, parseOptions, type Part, usage } from './options.ts'
import { publish, renderReport } from './output/publish.ts'
import { type Bench, type BenchContext, manyPartitions, recovery, restingMemory, startup } from './parts.ts'
import { queues } from './queues.ts'
import { readResults, ResultsFile } from './results.ts'
import { slowDisk } from './slow-disk.ts'
import { streams } from './streams.ts'
import { testClusters } from './test-clusters.ts'
import { backups, tiering } from './tiering/tiering.ts'
import { transactionalIds, transactions } from './transactions.ts'

interface SidePart {
  readonly run: (bench: Bench) => Promise<void>
  /** The single brokers that it is given. A part that measures only new processes needs no warm-up. */
  readonly brokers: 'warm' | 'cold' | 'none'
  /** Unless `--contestants` is given. Default: all but Kafka with fsync. */
  readonly contestants?: readonly ContestantName[]
}

const sideParts: Readonly<Partial<Record<Part, SidePart>>> = {
  startup: { run: startup, brokers: 'cold', contestants: ['kafka', 'ottla-fsync'] },
  recovery: { run: recovery, brokers: 'cold' },
  memory: { run: restingMemory, brokers: 'cold' },
  partitions: { run: manyPartitions, brokers: 'warm' },
  compaction: { run: compaction, brokers: 'warm' },
  commits: { run: commits, brokers: 'warm' },
  rebalance: { run: rebalance, brokers: 'warm' },
  // It warms the brokers up with its own workload.
  streams: { run: streams, brokers: 'cold' },
  'offsets-start': { run: offsetsStart, brokers: 'cold' },
  failover: { run: failover, brokers: 'none' },
  transactions: { run: transactions, brokers: 'none' },
  // Memory left over from a warm-up would hide the growth that this part measures.
  'transactional-ids': { run: transactionalIds, brokers: 'cold' },
  baseline: { run: baseline, brokers: 'none' },
  growth: { run: growth, brokers: 'none', contestants: ['ottla-fsync'] },
  'growth-partitions': { run: partitionGrowth, brokers: 'none', contestants: ['ottla-fsync'] },
  acls: { run: acls, brokers: 'none' },
  console: { run: webConsole, brokers: 'none' },
  'slow-disk': { run: slowDisk, brokers: 'none' },
  queues: { run: queues, brokers: 'none', contestants: ['kafka-fsync', 'ottla-fsync', 'kafka'] },
  backups: { run: backups, brokers: 'none' },
  tiering: { run: tiering, brokers: 'none' },
  mirroring: { run: mirroring, brokers: 'none' },
  commands: { run: commands, brokers: 'cold', contestants: ['ottla-fsync'] },
  testing: { run: testClusters, brokers: 'none' },
} satisfies Record<Exclude<Part, Cell['part']>, SidePart>

/** Returns the path of the results. */
async function runBench(options: BenchOptions): Promise<string> {
  const tools = await KafkaTools.open()
  const stamp = new Date().toISOString().slice(0, 19).replaceAll(':', '')
  const path = join(e2eFolder, '.cache', 'bench', stamp, 'results.json')
  mkdirSync(dirname(path), { recursive: true })
  console.error(`saving results to ${path}`)
  const file = new ResultsFile(path, {
    machine: await describeMachine(),
    kafkaVersion: kafkaVersion(),
    quick: options.quick,
    warmUps: [],
    cells: [],
    measurements: [],
    failures: [],
  })
  const folder = makeRunFolder('bench')
  const clients = new Clients(tools, folder)
  const context = { options, file, folder, tools, clients, recorder: new Recorder(file, options.idleLimitMs) }
  try {
    await file.attempt('matrix', () => runMatrix(context))
    for (const name of options.parts) {
      const part = sideParts[name]
      if (part !== undefined)
        await file.attempt(name, () => runSidePart(part, { ...context, folder: join(folder, name) }))
    }
  } finally {
    await clients.stop()
    rmSync(folder, { recursive: true, force: true })
  }
  return path
}

async function runSidePart(part: SidePart, context: BenchContext): Promise<void> {
  const { run, brokers, contestants = ['kafka', 'ottla', 'ottla-fsync'] } = part
  const { tools, folder, clients, file } = context
  const options = context.options.hasChosenContestants ? context.options : { ...context.options, contestants }
  await using cleanup = new AsyncDisposableStack()
  mkdirSync(folder)
  cleanup.defer(() => rmSync(folder, { recursive: true, force: true }))
  const running: Contestant[] = []
  for (const name of brokers === 'none' ? [] : options.contestants) {
    const contestant = await Contestant.create(name, tools, folder)
    await contestant.broker.start()
    running.push(cleanup.adopt(contestant, ({ broker }) => broker.kill()))
    if (brokers === 'warm') {
      file.results.warmUps.push(await warmUp(deploymentOf(name, contestant.broker), clients, options.quick))
    }
  }
  await run({ ...context, options, running })
}

async function main(): Promise<number> {
  let options: BenchOptions
  try {
    options = parseOptions(process.argv.slice(2))
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : String(error)}\n${usage}`)
    return 2
  }
  try {
    const paths = options.report ?? [await runBench(options)]
    const results = readResults(paths)
    const directory = dirname(paths.at(-1) ?? '')
    const report = renderReport(results, directory)
    writeFileSync(join(directory, 'report.md'), report)
    console.log(report)
    if (options.docs) await publish(results, rootFolder)
    return results.failures.length === 0 ? 0 : 1
  } catch (error) {
    console.error(error instanceof MissingRequirementError ? error.message : error)
    return 1
  }
}

process.exitCode = await main()
