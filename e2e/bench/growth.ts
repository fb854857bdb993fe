/**
 * How one Ottla broker's CPU and memory grow with ten times the partitions, connections or log. Each size gets a new
 * broker. Every figure is the cost of work that is proportional to the size, so linear growth is a factor of ten.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'

import { fetchApi } from '../../broker/protocol/messages/01-fetch.ts'
import type { BrokerProcess } from '../lib/broker.ts'
import { createBroker } from '../lib/create-broker.ts'
import { sleep } from '../../common/testing/wait.ts'
import { brokerConfig, isOttla } from './contestants.ts'
import { deploymentOf } from './deployment.ts'
import { createBatches } from './generator/batches.ts'
import { consume } from './generator/consumer.ts'
import { produce, send } from './generator/producer.ts'
import { checkError, createTopic, openTopic, type Topic, withConnection } from './generator/topic.ts'
import { cpuSecondsOf } from './machine.ts'
import type { Measurement } from './measure.ts'
import type { ContestantName } from './options.ts'
import type { BenchContext } from './parts.ts'
import { measureUsage } from './usage.ts'
import { WireClient } from './wire-client.ts'

interface Trial {
  readonly broker: BrokerProcess
  readonly size: number
  readonly isSmaller: boolean
  /** Records the broker's CPU for `work`, divided by `repeats`. It replaces an earlier step of the same name. */
  readonly step: (name: string, work: () => Promise<unknown>, repeats?: number) => Promise<void>
  /** Records the CPU of starting after `kill -9`. */
  readonly restart: (topics: readonly Topic[]) => Promise<void>
}

interface Dimension {
  readonly unit: string
  readonly size: number
  readonly run: (trial: Trial) => Promise<void>
}

const FACTOR = 10
const RECORD_BYTES = 1024
const PARTITIONS_PER_TOPIC = 100
const BATCHES_PER_PARTITION = 10
const REQUESTS_PER_CONNECTION = 20
const IDLE_SECONDS = 3
const SMALL_BATCH = { recordBytes: RECORD_BYTES, batchBytes: RECORD_BYTES, codec: 'none' } as const

const PARTITIONS: Dimension = { unit: 'partitions', size: 1000, run: growPartitions }

export function growth(context: BenchContext): Promise<void> {
  return measureGrowth(context, [
    PARTITIONS,
    { unit: 'connections', size: 500, run: growConnections },
    { unit: 'MB of log', size: 400, run: growLog },
  ])
}

export function partitionGrowth(context: BenchContext): Promise<void> {
  return measureGrowth(context, [PARTITIONS])
}

async function measureGrowth(context: BenchContext, dimensions: readonly Dimension[]): Promise<void> {
  const { options, recorder } = context
  const contestants = options.contestants.filter(isOttla).map((name) => ({ name, pids: [] }))
  for (const { unit, size: fullSize, run } of dimensions) {
    const size = options.quick ? fullSize / 5 : fullSize
    await recorder.inTurn('growth', `${size} to ${size * FACTOR} ${unit}`, 1, contestants, async ({ name }) => {
      const ownBefore = cpuSecondsOf([process.pid])
      const small = await runTrial(context, name, run, { size, isSmaller: true })
      const large = await runTrial(context, name, run, { size: size * FACTOR, isSmaller: false })
      const metrics = large.metrics.flatMap((metric, index) => {
        const value = metric.value / (small.metrics[index]?.value ?? NaN)
        return [metric, { ...metric, name: `${metric.name}, growth`, unit: 'times', value }]
      })
      return { metrics, toolCpuSeconds: small.cpuSeconds + large.cpuSeconds + cpuSecondsOf([process.pid]) - ownBefore }
    })
  }
}

async function runTrial(
  context: BenchContext,
  contestant: ContestantName,
  run: Dimension['run'],
  scale: Pick<Trial, 'size' | 'isSmaller'>,
): Promise<Pick<Measurement, 'metrics'> & { cpuSeconds: number }> {
  await using cleanup = new AsyncDisposableStack()
  const folder = mkdtempSync(join(context.folder, 'growth-'))
  cleanup.defer(() => rmSync(folder, { recursive: true, force: true }))
  // Small segments, so that their number grows with the log.
  const config = { ...brokerConfig[contestant], 'log.segment.bytes': String(16 * 1024 * 1024) }
  const broker = await createBroker('ottla', context.tools, { folder, config })
  await broker.start()
  cleanup.defer(() => broker.kill())
  // Compilation would inflate the smaller trial and hide growth.
  const warmUpTopic = await createTopic(addressOf(broker), 'warm-up', 6, 1)
  await produce(warmUpTopic, { batches: createBatches(SMALL_BATCH), seconds: 1.5 })
  await consume(warmUpTopic, RECORD_BYTES)

  const metrics = new Map<string, Measurement['metrics'][number]>()
  let peakBytes = 0
  let killedCpuSeconds = 0
  const recordCpu = (name: string, seconds: number): void => {
    // The kernel reports CPU time in ticks of 10 ms.
    metrics.set(name, { name: `CPU to ${name}`, unit: 's', better: 'lower', value: Math.max(0.01, seconds) })
  }
  const step: Trial['step'] = async (name, work, repeats = 1) => {
    const usage = await measureUsage(deploymentOf(contestant, broker), [], () => work().then(() => ({})))
    recordCpu(name, usage.cpuSeconds / repeats)
    peakBytes = Math.max(peakBytes, usage.peakResidentBytes)
  }
  const restart: Trial['restart'] = async (topics) => {
    killedCpuSeconds += cpuSecondsOf([broker.pid])
    await broker.kill()
    await broker.start()
    for (const { name } of topics) await openTopic(addressOf(broker), name)
    recordCpu('start after kill -9', cpuSecondsOf([broker.pid]))
  }
  await run({ ...scale, broker, step, restart })
  metrics.set('memory', { name: 'peak resident memory', unit: 'MB', better: 'lower', value: peakBytes / 1e6 })
  return { metrics: [...metrics.values()], cpuSeconds: killedCpuSeconds + cpuSecondsOf([broker.pid]) }
}

async function growPartitions({ broker, size, isSmaller, step, restart }: Trial): Promise<void> {
  const topics: Topic[] = []
  // The smaller trial has to outgrow the tail cache too, or it would skip the segment writes and reads that the larger one pays for.
  const batches = createBatches({ ...SMALL_BATCH, batchBytes: 16 * RECORD_BYTES })
  const load = { batches, seconds: Infinity, maxBytes: PARTITIONS_PER_TOPIC * batches.valueBytes }
  await step('create', async () => {
    while (topics.length < size / PARTITIONS_PER_TOPIC) {
      const topic = await createTopic(addressOf(broker), `growth-${topics.length}`, PARTITIONS_PER_TOPIC, 1)
      await produce(topic, load)
      topics.push(topic)
    }
  })
  const producePasses = async (count: number): Promise<void> => {
    for (let pass = 0; pass < count; pass++) for (const topic of topics) await produce(topic, load)
  }
  await step('produce', () => producePasses(BATCHES_PER_PARTITION))
  await step('consume', async () => {
    for (const topic of topics) await consume(topic, RECORD_BYTES)
  })
  await step(`idle for ${IDLE_SECONDS} s`, () => sleep(IDLE_SECONDS * 1000))
  await restart(topics)
  // So far the smaller trial has filled no journal file, and so has skipped the segment fsyncs that follow. A fair tenth
  // of the larger trial's work is a tenth of the same bytes.
  if (isSmaller) await step('produce', () => producePasses(FACTOR * BATCHES_PER_PARTITION), FACTOR)
}

async function growConnections({ broker, size, step }: Trial): Promise<void> {
  await using cleanup = new AsyncDisposableStack()
  const address = addressOf(broker)
  const { name } = await createTopic(address, 'growth', 1, 1)
  const partitionData = [{ index: 0, records: createBatches(SMALL_BATCH).pool[0] ?? null }]
  const connections: WireClient[] = []
  await step('connect', async () => {
    while (connections.length < size)
      connections.push(cleanup.adopt(await WireClient.connect(address), (each) => each.close()))
  })
  await step('serve long polls', async () => {
    for (let offset = 0; offset < REQUESTS_PER_CONNECTION; offset++) {
      const polls = connections.map((connection) => longPoll(connection, name, offset))
      await Promise.all([...polls, withConnection(address, (producer) => send(producer, name, partitionData))])
    }
  })
  await step('produce', async () => {
    for (let pass = 0; pass < REQUESTS_PER_CONNECTION; pass++) {
      await Promise.all(connections.map((connection) => send(connection, name, partitionData)))
    }
  })
  await step(`idle for ${IDLE_SECONDS} s`, () => sleep(IDLE_SECONDS * 1000))
}

async function growLog({ broker, size, step, restart }: Trial): Promise<void> {
  const topic = await createTopic(addressOf(broker), 'growth', 6, 1)
  const batches = createBatches({ ...SMALL_BATCH, batchBytes: 64 * 1024 })
  await step('produce', () => produce(topic, { batches, seconds: Infinity, maxBytes: size * 1e6 }))
  await step('consume', () => consume(topic, RECORD_BYTES))
  await restart([topic])
}

function longPoll(connection: WireClient, topic: string, fetchOffset: number): Promise<void> {
  const topics = [{ topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1024 * 1024 }] }]
  return connection.exchange(fetchApi, 12, { maxWaitMs: 30_000, minBytes: 1, topics }, (response) => {
    const { errorCode = response.errorCode, records } = response.responses[0]?.partitions[0] ?? {}
    checkError('Fetch', errorCode)
    if ((records?.length ?? 0) === 0) throw new Error(`a long poll at offset ${fetchOffset} returned no record`)
  })
}

function addressOf({ host, port }: BrokerProcess): { host: string; port: number } {
  return { host, port }
}
