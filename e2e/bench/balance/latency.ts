/** Produce latency before and during a throttled rebalance, in turns, on three real brokers that each have a process. */
import { randomUUID } from 'node:crypto'
import { rmSync } from 'node:fs'
import { errorInfo } from '../../../broker/protocol/error-codes.ts'
import { produceApi } from '../../../broker/protocol/messages/00-produce.ts'
import { readBalance, writeRequest } from '../../../broker/web/balance-requests.ts'
import { sleep, waitFor } from '../../../common/testing/wait.ts'
import { brokerObjectName } from '../../../crds/types/broker.ts'
import { clusterStateRef } from '../../../crds/types/cluster-state.ts'
import { table } from '../../../scripts/reference/markdown.ts'
import { parseBootstrap } from '../../lib/bootstrap.ts'
import { makeRunFolder } from '../../lib/paths.ts'
import { Cluster } from '../../robustness/cluster.ts'
import { RemoteStore } from '../../robustness/remote-store.ts'
import { createBatches } from '../generator/batches.ts'
import { produce } from '../generator/producer.ts'
import { checkError, createTopic, deleteTopic } from '../generator/topic.ts'
import { LeaderClient } from '../leader-client.ts'
import { median } from '../matrix/statistics.ts'
import { format, rotated } from '../measure.ts'
import type { Address } from '../wire-client.ts'

const MIB = 2 ** 20
/** MiB/s. The first is the default. */
const THROTTLES = [32, 8]
const ROUNDS = 3
const SAMPLE_MS = 8000
const SETTLE_MS = 3000
const TIMEOUT_MS = 120_000
const PARTITIONS = 12
const REQUEST_INTERVAL_MS = 10
const STAYING = 'staying'
const REQUEST = createBatches({ recordBytes: 1024, batchBytes: 4608, codec: 'none' })
const BULK = createBatches({ recordBytes: 1024, batchBytes: 64 * 1024, codec: 'none' })

type Figures = Readonly<Record<string, number>>

export async function latency(): Promise<string> {
  await using cleanup = new AsyncDisposableStack()
  const folder = cleanup.adopt(makeRunFolder('balance'), (path) => rmSync(path, { recursive: true }))
  const cluster = await Cluster.start(folder, { 'ottla.load.report.interval.ms': '20000' }, false)
  cleanup.defer(() => cluster.abandon())
  const store = cleanup.adopt(new RemoteStore(cluster.storePort), (each) => each.close())
  const addresses = parseBootstrap(cluster.bootstrap)
  const [bootstrap] = addresses
  await createTopic(bootstrap, STAYING, PARTITIONS, 3)
  await p99Ms(addresses, STAYING, sleep(SAMPLE_MS))
  const rounds = new Map(THROTTLES.map((throttle) => [throttle, [] as Figures[]]))
  for (let round = 0; round < ROUNDS; round++) {
    for (const throttle of rotated(THROTTLES, round)) {
      const name = `moving-${throttle}-${round}`
      await prepare(store, bootstrap, name, throttle * MIB)
      const figures = await measure(store, addresses, name)
      console.error(`${throttle} MiB/s, round ${round + 1}: ${Object.values(figures).map(format).join(' ')}`)
      rounds.get(throttle)?.push(figures)
      await deleteTopic(bootstrap, name)
    }
  }
  const columns = [...rounds.values()]
  const cell = (values: readonly number[]): string =>
    `${format(median(values) ?? NaN)} (${format(Math.min(...values))} to ${format(Math.max(...values))})`
  return table(
    [`Median (range) of ${ROUNDS} rounds`, ...THROTTLES.map((throttle) => `Throttle ${throttle} MiB/s`)],
    Object.keys(columns[0]?.[0] ?? {}).map((title) => [
      title,
      ...columns.map((own) => cell(own.map((each) => each[title] ?? NaN))),
    ]),
  )
}

/** Sets the throttle, and fills a topic that only two brokers have. The third is due two thirds of its partitions. */
async function prepare(store: RemoteStore, bootstrap: Address, name: string, bytesPerSecond: number): Promise<void> {
  const { namespace } = store
  await store.patch('ClusterState', clusterStateRef(namespace), [
    { op: 'add', path: '/spec/config/ottla.rebalance.bytes.per.second', value: String(bytesPerSecond) },
  ])
  const cordon = (value: boolean): Promise<unknown> =>
    store.patch('Broker', { namespace, name: brokerObjectName(2) }, [{ op: 'add', path: '/spec/cordoned', value }])
  await cordon(true)
  const topic = await createTopic(bootstrap, name, PARTITIONS, 2)
  await cordon(false)
  await produce(topic, { batches: BULK, seconds: Infinity, maxBytes: (1.5 * bytesPerSecond * SAMPLE_MS) / 1000 })
  await sleep(SETTLE_MS)
}

async function measure(store: RemoteStore, addresses: readonly Address[], name: string): Promise<Figures> {
  const sample = (until: Promise<unknown>): Promise<[number, number]> =>
    Promise.all([p99Ms(addresses, STAYING, until), p99Ms(addresses, name, until)])
  const id = randomUUID()
  const reached = (state: string) =>
    waitFor(`the rebalance to be ${state}`, TIMEOUT_MS, async () => {
      await sleep(200)
      const { rebalance } = (await readBalance(store))?.status ?? {}
      return rebalance?.id === id && rebalance.state === state ? rebalance : undefined
    })
  const before = await sample(sleep(SAMPLE_MS))
  await writeRequest(store, { action: 'execute', id })
  await reached('Running')
  const startMs = performance.now()
  const done = reached('Done')
  const during = await sample(done)
  return {
    'Copied, MiB/s': (await done).doneBytes / MIB / ((performance.now() - startMs) / 1000),
    'A topic that stays: p99 before, ms': before[0],
    'A topic that stays: p99 during, over before': during[0] / before[0],
    'The topic that moves: p99 before, ms': before[1],
    'The topic that moves: p99 during, over before': during[1] / before[1],
  }
}

/** An open loop with acks=all: a request's time counts from when it was due, and includes retries after a change of leader. */
async function p99Ms(addresses: readonly Address[], name: string, until: Promise<unknown>): Promise<number> {
  let endMs = Infinity
  void Promise.allSettled([until]).then(() => (endMs = performance.now()))
  await using cleanup = new AsyncDisposableStack()
  const client = cleanup.adopt(new LeaderClient(addresses), (each) => each.close())
  const leaders = new Map((await client.partitions(0, name)).map(({ index, leader }) => [index, leader]))
  const send = async (index: number, dueMs: number): Promise<number> => {
    const topicData = [{ name, partitionData: [{ index, records: REQUEST.pool[index] ?? null }] }]
    const body = { acks: -1, timeoutMs: TIMEOUT_MS, topicData }
    for (;;) {
      const { responses } = await client.call(leaders.get(index) ?? 0, produceApi, 10, body)
      const { errorCode = -1, currentLeader } = responses[0]?.partitionResponses[0] ?? {}
      const tookMs = performance.now() - dueMs
      if (errorCode === 0) return tookMs
      if (!errorInfo(errorCode).retriable || tookMs > TIMEOUT_MS) checkError('Produce', errorCode)
      if (currentLeader !== undefined && currentLeader.leaderId >= 0) leaders.set(index, currentLeader.leaderId)
      await sleep(1)
    }
  }
  const requests: Promise<number>[] = []
  for (let dueMs = performance.now(); dueMs < endMs; dueMs += REQUEST_INTERVAL_MS) {
    while (performance.now() < dueMs) await sleep(1)
    const request = send(requests.length % PARTITIONS, dueMs)
    // A failure ends the loop, and is thrown below.
    request.catch(() => (endMs = 0))
    requests.push(request)
  }
  return (await Promise.all(requests)).sort((a, b) => a - b)[Math.floor(0.99 * requests.length)] ?? NaN
}
