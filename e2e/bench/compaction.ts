/**
 * Compaction: what one of much data does to the latency of a producer that goes on at a steady rate, and whether updates of
 * many keys are compacted as fast as they come.
 */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'

import { incrementalAlterConfigsApi } from '../../broker/protocol/messages/44-incremental-alter-configs.ts'
import { runProgramOk } from '../../common/testing/process.ts'
import { sleep } from '../../common/testing/wait.ts'
import type { Contestant } from './contestants.ts'
import { Load, type LoadFigures, type ProduceLoad } from './load.ts'
import { processCpuSeconds, residentBytes } from './machine.ts'
import type { Outcome } from './measure.ts'
import type { Bench } from './parts.ts'
import { median } from './matrix/statistics.ts'
import { WireClient } from './wire-client.ts'

const KEYS = 1_000_000
const VALUE_BYTES = 100
const SEGMENT_BYTES = 64 * 1024 * 1024
const STEADY_BYTES_PER_SECOND = 20e6
/** What is offered is a little more than the nominal rate, so that this rate can be reached. */
const OFFERED = 1.01
/** Resource types, and the operation, of IncrementalAlterConfigs. */
const TOPIC = 2
const BROKER = 4
const SET = 0
/** Kafka's default of `log.cleaner.io.max.bytes.per.second`. */
const NO_LIMIT = '1.7976931348623157E308'
/** Until the cleaner has noticed that its limit changed. */
const SETTLE_MS = 700
const PHASE_MS = 2000
const MAX_COMPACTION_MS = 900_000
/** Keeps the cleaner off a topic. */
const NOT_YET = { 'min.compaction.lag.ms': '3600000' } as const

export async function compaction(bench: Bench): Promise<void> {
  const { options, recorder, running } = bench
  const gigabytes = options.quick ? 1 : 5
  const what = `compaction of ${gigabytes} GB of ${KEYS / 1e6} million keys, beside 20 MB/s to another topic`
  await recorder.inTurn('compaction', what, options.rounds, running, (contestant) =>
    compactOnce(contestant, gigabytes * 1e9),
  )
  const seconds = options.quick ? 40 : 180
  const updates = `compaction under 20 MB/s of updates of ${KEYS / 1e6} million keys for ${seconds} s`
  await recorder.inTurn('compaction', updates, options.rounds, running, (contestant) => keepUpOnce(contestant, seconds))
}

/**
 * While one pass is under way, the cleaner works and rests in turn, some seconds each, by the limit of its bytes per second:
 * what else the machine does weighs on both alike.
 */
async function compactOnce(contestant: Contestant, bytes: number): Promise<Outcome> {
  const { broker } = contestant
  const topic = await createCompactedTopic(contestant, { ...NOT_YET, 'min.cleanable.dirty.ratio': '0.01' })
  const filled = await fill(contestant, topic, bytes)
  // All but what the last segment holds.
  const wantedOffset = filled.records * (1 - (SEGMENT_BYTES * 1.1) / filled.bytes)
  const steadyTopic = await contestant.createTopic('steady', 1)
  const common = { kind: 'produce', partitions: 1, bytesPerSecond: STEADY_BYTES_PER_SECOND * OFFERED } as const
  const steady = await Load.start(broker, { ...common, topic: steadyTopic, valueBytes: 1024, keys: 0 })
  const taken: LoadFigures[] = [filled]
  const beside: LoadFigures[] = []
  const without: LoadFigures[] = []
  let cpuSeconds = 0
  let peakBytes = 0
  try {
    await sleep(5000)
    await alterConfig(contestant, TOPIC, topic, 'min.compaction.lag.ms', '0')
    // It looks for work every second.
    await sleep(2000)
    const endMs = performance.now() + MAX_COMPACTION_MS
    for (let isWorking = true; ; isWorking = !isWorking) {
      await alterConfig(contestant, BROKER, '', 'log.cleaner.io.max.bytes.per.second', isWorking ? NO_LIMIT : '1')
      await sleep(SETTLE_MS)
      taken.push(await steady.figures())
      const cpuBefore = processCpuSeconds(broker.pid)
      await sleep(PHASE_MS)
      const figures = await steady.figures()
      taken.push(figures)
      if (checkpointOf(contestant, topic) >= wantedOffset) break
      if (performance.now() > endMs) throw new Error(`${contestant.name} did not compact up to ${wantedOffset}`)
      if (isWorking) cpuSeconds += processCpuSeconds(broker.pid) - cpuBefore
      peakBytes = Math.max(peakBytes, residentBytes(broker.pid))
      if (isWorking) beside.push(figures)
      else without.push(figures)
    }
    await steady.end()
    if (without.length === 0) throw new Error('the compaction was over before it could be compared: take more data')
    const medianMs = (phases: readonly LoadFigures[], name: 'p50Us' | 'p99Us'): number =>
      (median(phases.map((phase) => phase[name])) ?? NaN) / 1000
    const latency = { unit: 'ms', better: 'lower' } as const
    const seconds = beside.reduce((sum, phase) => sum + phase.seconds, 0)
    return {
      toolCpuSeconds: taken.reduce((sum, figures) => sum + figures.cpuSeconds, 0),
      metrics: [
        { name: 'produce p50 without', ...latency, value: medianMs(without, 'p50Us') },
        { name: 'produce p50 beside', ...latency, value: medianMs(beside, 'p50Us') },
        { name: 'produce p99 without', ...latency, value: medianMs(without, 'p99Us') },
        { name: 'produce p99 beside', ...latency, value: medianMs(beside, 'p99Us') },
        {
          ...{ name: 'p99 beside to without', unit: 'x', better: 'lower' },
          value: medianMs(beside, 'p99Us') / medianMs(without, 'p99Us'),
        },
        {
          ...{ name: 'produced beside', unit: 'MB/s', better: 'higher' },
          value: beside.reduce((sum, phase) => sum + phase.bytes, 0) / seconds / 1e6,
        },
        { name: 'broker CPU beside', unit: 'cores', better: 'lower', value: cpuSeconds / seconds },
        { name: 'resident memory', unit: 'MB', better: 'lower', value: peakBytes / 1e6 },
      ],
    }
  } finally {
    await steady.kill()
    await alterConfig(contestant, BROKER, '', 'log.cleaner.io.max.bytes.per.second', NO_LIMIT)
    await contestant.deleteTopic(topic)
    await contestant.deleteTopic(steadyTopic)
  }
}

/** What is not compacted yet must not grow from the first half of the time to the second. */
async function keepUpOnce(contestant: Contestant, seconds: number): Promise<Outcome> {
  const { broker } = contestant
  const topic = await createCompactedTopic(contestant, {})
  const updates = await Load.start(broker, updatesOf(topic, STEADY_BYTES_PER_SECOND * OFFERED))
  const backlogs: number[] = []
  let cpuSeconds = 0
  let records = 0
  let bytes = 0
  let worstP99Us = 0
  try {
    const cpuBefore = processCpuSeconds(broker.pid)
    const startedMs = performance.now()
    await updates.figures()
    while (performance.now() - startedMs < seconds * 1000) {
      await sleep(1000)
      const figures = await updates.figures()
      cpuSeconds += figures.cpuSeconds
      records += figures.records
      bytes += figures.bytes
      worstP99Us = Math.max(worstP99Us, figures.p99Us)
      const backlogBytes = (records - Math.max(0, checkpointOf(contestant, topic))) * (bytes / Math.max(records, 1))
      backlogs.push(backlogBytes / STEADY_BYTES_PER_SECOND)
    }
    const elapsedSeconds = (performance.now() - startedMs) / 1000
    const used = processCpuSeconds(broker.pid) - cpuBefore
    const logBytes = sizeOf(contestant, topic)
    await updates.end()
    // The first passes are of a log that is still small.
    const settled = backlogs.slice(Math.floor(backlogs.length / 5))
    const middle = Math.floor(settled.length / 2)
    const first = Math.max(...settled.slice(0, middle))
    const second = Math.max(...settled.slice(middle))
    return {
      toolCpuSeconds: cpuSeconds,
      metrics: [
        { name: 'produced', unit: 'MB/s', better: 'higher', value: bytes / elapsedSeconds / 1e6 },
        { name: 'most to compact, first half', unit: 's of updates', better: 'lower', value: first },
        { name: 'most to compact, second half', unit: 's of updates', better: 'lower', value: second },
        { name: 'growth of that', unit: 'x', better: 'lower', value: second / first },
        { name: 'log at the end', unit: 'MB', better: 'lower', value: logBytes / 1e6 },
        { name: 'produce p99 of the worst second', unit: 'ms', better: 'lower', value: worstP99Us / 1000 },
        { name: 'broker CPU', unit: 'cores', better: 'lower', value: used / elapsedSeconds },
      ],
    }
  } finally {
    await updates.kill()
    await contestant.deleteTopic(topic)
  }
}

function createCompactedTopic(contestant: Contestant, config: Readonly<Record<string, string>>): Promise<string> {
  const segments = { 'cleanup.policy': 'compact', 'segment.bytes': String(SEGMENT_BYTES) }
  return contestant.createTopic('compaction', 1, { ...segments, ...config })
}

/** By a raw request: a Java client that starts would disturb what is measured. */
async function alterConfig(
  contestant: Contestant,
  resourceType: number,
  resourceName: string,
  name: string,
  value: string,
): Promise<void> {
  const client = await WireClient.connect(contestant.broker)
  const answer = await client.call(incrementalAlterConfigsApi, 1, {
    resources: [{ resourceType, resourceName, configs: [{ name, configOperation: SET, value }] }],
    validateOnly: false,
  })
  await client.close()
  const [outcome] = answer.responses
  if (outcome?.errorCode !== 0) throw new Error(`the config was answered with error ${outcome?.errorCode}`)
}

function updatesOf(topic: string, bytesPerSecond: number): ProduceLoad {
  return { kind: 'produce', topic, partitions: 1, bytesPerSecond, valueBytes: VALUE_BYTES, keys: KEYS }
}

/** Writes so many bytes or a little more, as fast as it goes. */
async function fill(contestant: Contestant, topic: string, wantedBytes: number): Promise<LoadFigures> {
  const filling = await Load.start(contestant.broker, updatesOf(topic, 0))
  const taken: LoadFigures[] = []
  const sum = (of: (figures: LoadFigures) => number): number => taken.reduce((total, each) => total + of(each), 0)
  while (sum(({ bytes }) => bytes) < wantedBytes) {
    await sleep(200)
    taken.push(await filling.figures())
  }
  taken.push(await filling.end())
  // What was written goes to the disk now, not while something is measured.
  await runProgramOk('sync', [])
  return {
    ...{ seconds: sum(({ seconds }) => seconds), requests: sum(({ requests }) => requests) },
    ...{ bytes: sum(({ bytes }) => bytes), records: sum(({ records }) => records) },
    ...{ p50Us: NaN, p99Us: NaN, maxUs: NaN, cpuSeconds: sum((figures) => figures.cpuSeconds) },
  }
}

/** Up to where partition 0 is compacted; -1: not at all. */
function checkpointOf(contestant: Contestant, topic: string): number {
  const file = join(contestant.broker.dataFolder, 'cleaner-offset-checkpoint')
  const text = existsSync(file) ? readFileSync(file, 'utf8') : ''
  const line = text.split('\n').find((each) => each.startsWith(`${topic} 0 `))
  return Number(line?.split(' ')[2] ?? -1)
}

/** Of the files of partition 0, but for those that are about to go. */
function sizeOf(contestant: Contestant, topic: string): number {
  const folder = join(contestant.broker.dataFolder, `${topic}-0`)
  const logs = readdirSync(folder).filter((name) => name.endsWith('.log'))
  return logs.reduce((sum, name) => sum + (statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0), 0)
}
