/** The console on three brokers with many partitions: response times, and what an open console adds to produce latency. */
import assert from 'node:assert/strict'
import { produceApi } from '../../broker/protocol/messages/00-produce.ts'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import { parseBootstrap } from '../lib/bootstrap.ts'
import { sleep } from '../../common/testing/wait.ts'
import { Cluster } from '../robustness/cluster.ts'
import { createTopic, withConnection, type Topic } from './generator/topic.ts'
import { cpuSecondsOf } from './machine.ts'
import type { BenchContext } from './parts.ts'

const PAGES = [
  'overview',
  'topics',
  'topics/wide-0',
  'topics/load/records',
  'groups',
  'brokers',
  'replicas',
  'transactions',
]
/** As in the browser. */
const REFRESH_MS = 5000
const PRODUCE_INTERVAL_MS = 5

export async function webConsole({ options, recorder, folder }: BenchContext): Promise<void> {
  await using cleanup = new AsyncDisposableStack()
  const cluster = cleanup.adopt(await Cluster.start(folder, {}, false), (started) => started.abandon())
  const address = parseBootstrap(cluster.bootstrap)[0]
  const topic = await createTopic(address, 'load', 1, 3)
  const topicCount = options.quick ? 1 : 10
  for (let index = 0; index < topicCount; index++) await createTopic(address, `wide-${index}`, 1000, 1)
  const timePage = async (path: string): Promise<number> => {
    const startMs = performance.now()
    const response = await fetch(`${cluster.webUrlOf(0)}/api/v1/${path}`)
    const { missingBrokers = [] } = (await response.json()) as { missingBrokers?: unknown[] }
    assert.deepEqual([response.status, missingBrokers], [200, []])
    return performance.now() - startMs
  }
  await produceLatencies(topic)
  const pids = [...cluster.brokers, cluster.operator, cluster.store].map(({ pid }) => pid)
  await recorder.inTurn(
    'console',
    `console at ${topicCount * 1000} partitions`,
    options.rounds,
    [{ name: 'ottla-fsync', pids }],
    async () => {
      const cpuBefore = cpuSecondsOf([process.pid])
      let slowestMs = 0
      for (const page of PAGES) slowestMs = Math.max(slowestMs, await timePage(page))
      const latencies = { closed: [] as number[], open: [] as number[] }
      for (const state of ['closed', 'open', 'open', 'closed'] as const) {
        const refresh = state === 'open' ? sleep(REFRESH_MS / 2).then(() => timePage('topics')) : undefined
        const [sample] = await Promise.all([produceLatencies(topic), refresh])
        latencies[state].push(...sample)
      }
      return {
        toolCpuSeconds: cpuSecondsOf([process.pid]) - cpuBefore,
        metrics: [
          { name: 'slowest response', unit: 'ms', better: 'lower', value: slowestMs },
          { name: 'produce p99, closed', unit: 'ms', better: 'lower', value: p99(latencies.closed) },
          {
            name: 'produce p99, open to closed',
            unit: '%',
            better: 'lower',
            value: (100 * p99(latencies.open)) / p99(latencies.closed),
          },
        ],
      }
    },
  )
}

/** An open loop for one refresh period, so that a stall counts for every request that it delays. */
function produceLatencies({ name, leaders: [leader] }: Topic): Promise<number[]> {
  assert.ok(leader)
  const records = encodeBatch({ records: [{ timestamp: Date.now(), key: null, value: 'x'.repeat(1024) }] })
  const request = { acks: -1, timeoutMs: 30_000, topicData: [{ name, partitionData: [{ index: 0, records }] }] }
  return withConnection(leader.address, (client) =>
    Promise.all(
      Array.from({ length: REFRESH_MS / PRODUCE_INTERVAL_MS }, async (_, index) => {
        await sleep(index * PRODUCE_INTERVAL_MS)
        const startMs = performance.now()
        const { responses } = await client.call(produceApi, 9, request)
        assert.equal(responses[0]?.partitionResponses[0]?.errorCode, 0)
        return performance.now() - startMs
      }),
    ),
  )
}

function p99(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length * 0.99)] ?? NaN
}
