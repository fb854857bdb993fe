/** Three brokers, each a process of its own, replication factor 3, min.insync.replicas 2, acks=all. */
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { WorkerClient } from '../interop/client.ts'
import { clientTraits } from '../interop/world.ts'
import { KafkaCluster } from '../kafka/kafka-cluster.ts'
import type { KafkaTools } from '../kafka/tools.ts'
import { Cluster } from '../robustness/cluster.ts'
import { brokerConfig, runTool } from './contestants.ts'
import { processCpuSeconds } from './machine.ts'
import type { Measured } from './measure.ts'
import type { ContestantName } from './options.ts'
import {
  type Bench,
  brokerCpu,
  latencyP99,
  parseProducerPerformance,
  produceArgs,
  recordCount,
  throughput,
} from './parts.ts'

const nodeCount = 3
const partitionCount = 6

interface ReplicatedContestant extends Measured {
  readonly broker: { readonly bootstrap: string }
  readonly end: () => Promise<void>
}

export async function replication(bench: Bench): Promise<void> {
  const { options, recorder, tools } = bench
  const contestants: ReplicatedContestant[] = []
  try {
    for (const name of options.contestants) contestants.push(await start(name, bench))
    for (const contestant of contestants) await produce(bench, contestant, recordCount(bench, 100), 100, 16)
    for (const [recordBytes, batchKib] of [
      [100, 16],
      [1024, 64],
    ] as const) {
      const what = `produce ${recordBytes} B, batches of ${batchKib} KiB, three brokers`
      await recorder.inTurn('replication', what, options.rounds, contestants, async (contestant) => {
        const count = recordCount(bench, recordBytes)
        const before = cpuSecondsOf(contestant)
        const { stdout, cpuSeconds } = await produce(bench, contestant, count, recordBytes, batchKib)
        const used = cpuSecondsOf(contestant) - before
        const summary = parseProducerPerformance(stdout)
        return {
          toolCpuSeconds: cpuSeconds,
          metrics: [
            { ...throughput, value: summary.mbPerSecond },
            { ...brokerCpu, name: 'CPU of all brokers', value: used / ((count * recordBytes) / 1e9) },
            { ...latencyP99, value: summary.p99Ms },
          ],
        }
      })
    }
    const [count, warmUp] = options.quick ? ['3000', '1000'] : ['10000', '3000']
    await recorder.inTurn(
      'replication',
      'end to end, three brokers',
      options.rounds,
      contestants,
      async (contestant) => {
        const topic = await createTopic(tools, contestant, 1)
        const args = [contestant.broker.bootstrap, topic, count, warmUp, 'all', '100']
        const { stdout, cpuSeconds } = await runTool(tools, 'round-trip', args)
        const { endToEndUs } = JSON.parse(stdout) as { endToEndUs: { p50: number; p99: number } }
        return {
          toolCpuSeconds: cpuSeconds,
          metrics: [
            { name: 'p50', unit: 'ms', better: 'lower', value: endToEndUs.p50 / 1000 },
            { name: 'p99', unit: 'ms', better: 'lower', value: endToEndUs.p99 / 1000 },
          ],
        }
      },
    )
  } finally {
    await Promise.all(contestants.map(({ end }) => end()))
  }
}

export async function start(name: ContestantName, { tools, folder }: Bench): Promise<ReplicatedContestant> {
  const config = { 'log.segment.delete.delay.ms': '1000', ...brokerConfig[name] }
  const files = mkdtempSync(join(folder, `${name}-cluster-`))
  if (name === 'kafka') {
    const cluster = await KafkaCluster.start(tools, files, nodeCount, config)
    return { name, broker: cluster, pids: cluster.brokers.map(({ pid }) => pid), end: () => cluster.kill() }
  }
  const cluster = await Cluster.start(files, config, false)
  // The store and the operator are part of what is compared: in Kafka they run within the brokers.
  const members = [...cluster.brokers, cluster.operator, cluster.store]
  return { name, broker: cluster, pids: members.map(({ pid }) => pid), end: () => cluster.abandon() }
}

async function produce(
  bench: Bench,
  contestant: ReplicatedContestant,
  count: number,
  recordBytes: number,
  batchKib: number,
): Promise<{ stdout: string; cpuSeconds: number }> {
  const topic = await createTopic(bench.tools, contestant, partitionCount)
  const args = produceArgs(bench, contestant, topic, recordBytes, batchKib, 'all', count)
  const run = await runTool(bench.tools, 'kafka-producer-perf-test', args)
  await withAdmin(bench.tools, contestant, (admin) => admin.call('deleteTopic', { topic }))
  return run
}

let nextTopic = 1

export async function createTopic(
  tools: KafkaTools,
  contestant: ReplicatedContestant,
  partitions: number,
): Promise<string> {
  const topic = `bench-replicated-${nextTopic++}`
  const config = { 'min.insync.replicas': '2' }
  await withAdmin(tools, contestant, (admin) =>
    admin.call('createTopic', { topic, partitions, replicationFactor: nodeCount, config }),
  )
  return topic
}

/** A Java admin client for the time of `use`, so that none is there to disturb a measurement. */
async function withAdmin<T>(
  tools: KafkaTools,
  { broker }: ReplicatedContestant,
  use: (admin: WorkerClient) => Promise<T>,
): Promise<T> {
  const admin = new WorkerClient(clientTraits.java, 'java', tools.javaArgs('client-worker', [broker.bootstrap]))
  try {
    return await use(admin)
  } finally {
    await admin.close()
  }
}

function cpuSecondsOf({ pids }: ReplicatedContestant): number {
  return pids.reduce((sum, pid) => sum + processCpuSeconds(pid), 0)
}
