/** Plain produce on three brokers: this checkout against an earlier one, in short alternating runs. */
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { WorkerClient } from '../interop/client.ts'
import { clientTraits } from '../interop/world.ts'
import { parseBootstrap } from '../lib/bootstrap.ts'
import { rootFolder } from '../lib/paths.ts'
import { waitUntilServing } from '../lib/probe.ts'
import { releasedCheckout } from '../lib/released.ts'
import { sleep } from '../../common/testing/wait.ts'
import { Cluster } from '../robustness/cluster.ts'
import { brokerConfig, isOttla } from './contestants.ts'
import { Load, type LoadFigures } from './load.ts'
import type { ContestantName } from './options.ts'
import { throughput, type Bench } from './parts.ts'
import { median } from './matrix/statistics.ts'

const PARTITIONS = 6
const RUN_MS = 2000

interface Version {
  readonly pids: readonly number[]
  readonly produce: () => Promise<LoadFigures>
}

export async function baseline(bench: Bench): Promise<void> {
  const { options, recorder } = bench
  for (const name of options.contestants.filter(isOttla)) {
    await using cleanup = new AsyncDisposableStack()
    const earlier = await startVersion(bench, name, options.baseline ?? (await releasedCheckout()), cleanup)
    const current = await startVersion(bench, name, rootFolder, cleanup)
    const both = { name, pids: [...earlier.pids, ...current.pids] }
    await recorder.inTurn('baseline', 'plain produce, three brokers', options.rounds, [both], async () => {
      const runs: (LoadFigures & { version: Version })[] = []
      for (let repeat = 0; repeat < 3; repeat++) {
        for (const version of [earlier, current, current, earlier]) runs.push({ version, ...(await version.produce()) })
      }
      const rateOf = (version: Version): number =>
        median(runs.filter((run) => run.version === version).map(({ bytes, seconds }) => bytes / seconds / 1e6)) ?? NaN
      return {
        toolCpuSeconds: runs.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0),
        metrics: [
          { ...throughput, value: rateOf(current) },
          {
            name: "share of the baseline's throughput",
            unit: '%',
            better: 'higher',
            value: (100 * rateOf(current)) / rateOf(earlier),
          },
        ],
      }
    })
  }
}

/** Starts a cluster from the sources in `checkout` and warms it up. */
async function startVersion(
  { tools, folder }: Bench,
  name: ContestantName,
  checkout: string,
  cleanup: AsyncDisposableStack,
): Promise<Version> {
  const config = { 'log.segment.delete.delay.ms': '0', 'min.insync.replicas': '2', ...brokerConfig[name] }
  const cluster = await Cluster.start(mkdtempSync(join(folder, 'baseline-')), config, false, checkout)
  cleanup.defer(() => cluster.abandon())
  const admin = new WorkerClient(clientTraits.java, 'java', tools.javaArgs('client-worker', [cluster.bootstrap]))
  cleanup.defer(() => admin.close())
  // The load has one connection, so the first broker leads every partition.
  const [{ host, port }] = parseBootstrap(cluster.bootstrap)
  const assignments = Array.from({ length: PARTITIONS }, () => [0, 1, 2])
  let runCount = 0

  const produce = async (): Promise<LoadFigures> => {
    const topic = `plain-${runCount++}`
    await admin.call('createTopic', { topic, assignments })
    await waitUntilServing(host, port, { [topic]: PARTITIONS }, 60_000)
    const load = await Load.start(
      { host, port },
      { kind: 'produce', topic, partitions: PARTITIONS, bytesPerSecond: 0, valueBytes: 100, keys: 0 },
    )
    // Leave out the time that followers take to start fetching.
    await sleep(600)
    await load.figures()
    await sleep(RUN_MS)
    const figures = await load.end()
    await admin.call('deleteTopic', { topic })
    return figures
  }
  await produce()
  return { pids: [...cluster.brokers, cluster.operator, cluster.store].map(({ pid }) => pid), produce }
}
