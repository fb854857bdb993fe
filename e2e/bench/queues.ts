/** Share groups on three brokers. The method is described in e2e/bench/method.md. */
import { sleep } from '../../common/testing/wait.ts'
import {
  ConfigResource,
  recordCount,
  setConfigs,
  ShareGroup,
  type Acquired,
  type ShareMember,
} from '../lib/share-group.ts'
import { isOttla, kindOf, topicConfig } from './contestants.ts'
import { deploy, type Deployment } from './deployment.ts'
import { createBatches } from './generator/batches.ts'
import { produce } from './generator/producer.ts'
import { createTopic, endOffsets, type Topic } from './generator/topic.ts'
import { cpuSecondsOf, residentBytesOf } from './machine.ts'
import { type Cost, repeatUntilSteady } from './matrix/warm-up.ts'
import type { Outcome } from './measure.ts'
import type { BenchContext } from './parts.ts'
import { measureUsage, settle, type Usage } from './usage.ts'

const PARTITIONS = [0, 1, 2]
const WORKERS_PER_PARTITION = 4
const RECORD_BYTES = 100
const BATCH_RECORDS = 500
const LIVE_RECORDS_PER_SECOND = 200
const HOLDING_GROUPS = 100
const MAX_RECORD_LOCKS = 2000
/** Holds any fetch's records. Kafka reads the header of every batch within a fetch's limit, however few it acquires. */
const FETCH_BYTES = 128 * 1024
const DEFAULT_FETCH_BYTES = 50 * 1024 * 1024
const MAX_WARM_UP_SECONDS = { kafka: 600, ottla: 60 }

interface Queue extends Deployment {
  /** Written once. Each sample reads it with a new group. */
  readonly backlog: Topic
  readonly live: Topic
}

type Figures = Readonly<{ records: number; metrics: Outcome['metrics'] }>

const WORKLOADS: Readonly<Record<string, (queue: Queue, seconds: number) => Promise<Figures>>> = {
  [`Batches of ${BATCH_RECORDS} records`]: (queue, seconds) => drain(queue, seconds, BATCH_RECORDS),
  [`Batches of ${BATCH_RECORDS} records, 50 MiB fetch limit`]: (queue, seconds) =>
    drain(queue, seconds, BATCH_RECORDS, DEFAULT_FETCH_BYTES),
  'Single records': (queue, seconds) => drain(queue, seconds, 1),
  [`${LIVE_RECORDS_PER_SECOND} new records a second`]: deliverLive,
}

export async function queues(context: BenchContext): Promise<void> {
  const { options, recorder, file } = context
  const seconds = options.quick ? 1 : 4
  const rounds = options.isScheduled ? 3 : options.rounds
  await using cleanup = new AsyncDisposableStack()
  const entrants: Queue[] = []
  for (const name of options.contestants) {
    // One warm Kafka serves with and without fsync.
    const shared = isOttla(name) ? undefined : entrants.find((entrant) => !isOttla(entrant.name))
    if (shared !== undefined) {
      entrants.push({ ...shared, name })
      continue
    }
    const deployment = await deploy(isOttla(name) ? name : 'kafka', { brokers: 3 }, context)
    cleanup.defer(deployment.end)
    const queue = { ...(await fill(deployment, options.quick ? 160e6 : 300e6)), name }
    if (isOttla(name)) await recorder.inTurn('queues', 'Records in flight', 1, [queue], holdRecords)
    const maxSeconds = options.quick ? 0 : MAX_WARM_UP_SECONDS[kindOf(name)]
    const warmUp = await repeatUntilSteady(deployment, maxSeconds, () => warmUpRound(queue, seconds))
    file.results.warmUps.push({ ...warmUp, part: 'queues' })
    entrants.push(queue)
  }
  for (const [what, workload] of Object.entries(WORKLOADS)) {
    await recorder.inTurn('queues', what, rounds, entrants, async (queue) => {
      await applyFlushPolicy(queue)
      const cpuBefore = cpuSecondsOf([process.pid])
      const result = await measureUsage(queue, [], () => workload(queue, seconds))
      return {
        toolCpuSeconds: cpuSecondsOf([process.pid]) - cpuBefore,
        metrics: [...result.metrics, ...costs(result, queue)],
      }
    })
  }
}

async function warmUpRound(queue: Queue, seconds: number): Promise<Cost[]> {
  const samples: Cost[] = []
  for (const workload of Object.values(WORKLOADS)) {
    const usage = await measureUsage(queue, [], () => workload(queue, seconds))
    samples.push({ ...usage, bytes: usage.records * RECORD_BYTES })
  }
  if (isOttla(queue.name)) return samples
  // The JVM discards compiled code at the first use of another flush policy.
  await applyFlushPolicy({ ...queue, name: 'kafka-fsync' })
  await deliverLive(queue, seconds / 2)
  await applyFlushPolicy({ ...queue, name: 'kafka' })
  // Compilers count calls, and single records make the most.
  await drain(queue, 3 * seconds, 1)
  return samples
}

function costs(
  { records, cpuSeconds, compilerCpuSeconds, peakPssBytes }: Figures & Usage,
  { name }: Queue,
): Outcome['metrics'] {
  const better = 'lower'
  const compilation = {
    name: 'JIT compilation',
    unit: '% of CPU',
    better,
    value: (100 * compilerCpuSeconds) / cpuSeconds,
  } as const
  return [
    { name: "brokers' CPU", unit: 'µs/record', better, value: (1e6 * (cpuSeconds - compilerCpuSeconds)) / records },
    { name: 'peak memory', unit: 'PSS MB', better, value: peakPssBytes / 1e6 },
    ...(isOttla(name) ? [] : [compilation]),
  ]
}

async function fill(deployment: Deployment, maxBytes: number): Promise<Queue> {
  const create = (name: string): Promise<Topic> =>
    createTopic(deployment.address, name, PARTITIONS.length, deployment.brokers)
  const backlog = await create('backlog')
  const batches = createBatches({ recordBytes: RECORD_BYTES, batchBytes: 16 * 1024, codec: 'none' })
  await produce(backlog, { batches, seconds: Infinity, maxBytes })
  await settle(deployment)
  return { ...deployment, backlog, live: await create('live') }
}

async function applyFlushPolicy({ name, address, live }: Queue): Promise<void> {
  if (isOttla(name)) return
  for (const topic of ['__share_group_state', live.name])
    await setConfigs(address, ConfigResource.TOPIC, topic, topicConfig(name))
  // Brokers apply a config after the controller has answered.
  await sleep(300)
}

/** The members of a new group, by partition, each with an open session and no records. */
async function newGroup(
  { address }: Queue,
  topic: Topic,
  startOffsets: readonly number[],
  cleanup: AsyncDisposableStack,
  perPartition = WORKERS_PER_PARTITION,
): Promise<{ member: ShareMember; partition: number }[]> {
  const group = await new ShareGroup(address, crypto.randomUUID(), topic.name).reset(startOffsets)
  const members = PARTITIONS.flatMap((partition) =>
    Array.from({ length: perPartition }, async () => {
      const member = await group.member(partition)
      cleanup.defer(() => member.disconnect())
      return { member, partition }
    }),
  )
  return Promise.all(members)
}

/** Each fetch accepts the records of the one before, as clients do. The clock stops early if a partition runs out. */
async function drain(queue: Queue, seconds: number, maxRecords: number, maxBytes = FETCH_BYTES): Promise<Figures> {
  await using cleanup = new AsyncDisposableStack()
  const ends = await endOffsets(queue.backlog)
  const members = await newGroup(queue, queue.backlog, [0, 0, 0], cleanup)
  // The first fetch loads the group's state, and is not timed.
  const first = await Promise.all(members.map(({ member }) => member.fetch({ maxRecords, maxBytes, maxWaitMs: 500 })))
  const startMs = performance.now()
  let stopMs = startMs + seconds * 1000
  let records = 0
  await Promise.all(
    members.map(async ({ member, partition }, index) => {
      let accepted: Acquired[] = first[index] ?? []
      while (performance.now() < stopMs) {
        const acquired = await member.fetch({ maxRecords, maxBytes, accepted, maxWaitMs: 500 })
        if (performance.now() < stopMs) records += recordCount(accepted)
        if (acquired.some(({ lastOffset }) => lastOffset + 1 === ends.get(partition)))
          stopMs = Math.min(stopMs, performance.now())
        accepted = acquired
      }
    }),
  )
  const value = (1000 * records) / (stopMs - startMs)
  return { records, metrics: [{ name: 'acknowledged', unit: 'records/s', better: 'higher', value }] }
}

/** From the time at which a record was due to be sent until a worker has it. */
async function deliverLive(queue: Queue, seconds: number): Promise<Figures> {
  await using cleanup = new AsyncDisposableStack()
  const ends = await endOffsets(queue.live)
  const startOffsets = PARTITIONS.map((partition) => ends.get(partition) ?? 0)
  const members = await newGroup(queue, queue.live, startOffsets, cleanup)
  await Promise.all(members.map(({ member }) => member.fetch({ maxRecords: 1, maxWaitMs: 200 })))
  const dueTimes = PARTITIONS.map((): number[] => [])
  const latencies: number[] = []
  let total = Infinity
  const work = async ({ member, partition }: (typeof members)[number]): Promise<void> => {
    let accepted: Acquired[] = []
    while (latencies.length < total) {
      accepted = await member.fetch({ maxRecords: BATCH_RECORDS, accepted, maxWaitMs: 500 })
      const [nowMs, start] = [performance.now(), startOffsets[partition] ?? 0]
      for (const { firstOffset, lastOffset } of accepted) {
        const due = dueTimes[partition]?.slice(firstOffset - start, lastOffset - start + 1) ?? []
        latencies.push(...due.map((dueMs) => nowMs - dueMs))
      }
    }
  }
  const send = async (): Promise<void> => {
    await produce(queue.live, {
      batches: createBatches({ recordBytes: RECORD_BYTES, batchBytes: 0, codec: 'none' }),
      seconds,
      bytesPerSecond: LIVE_RECORDS_PER_SECOND * RECORD_BYTES,
      isOrdered: true,
      onSend: (partition, dueMs) => dueTimes[partition]?.push(dueMs),
    })
    total = dueTimes.flat().length
  }
  await Promise.all([send(), ...members.map(work)])
  latencies.sort((a, b) => a - b)
  const metrics = [50, 99].map((percent) => {
    const value = latencies[Math.floor((latencies.length * percent) / 100)] ?? NaN
    return { name: `delivery p${percent}`, unit: 'ms', better: 'lower', value } as const
  })
  return { records: total, metrics }
}

/** Many groups each hold as many records as they may. The growth includes uncollected garbage, so it is an upper bound. */
async function holdRecords(queue: Queue): Promise<Outcome> {
  await using cleanup = new AsyncDisposableStack()
  const cpuBefore = cpuSecondsOf([process.pid])
  const hold = async (): Promise<void> => {
    for (const { member } of await newGroup(queue, queue.backlog, [0, 0, 0], cleanup, 1)) {
      const held = recordCount(await member.fetch({ maxRecords: MAX_RECORD_LOCKS }))
      if (held !== MAX_RECORD_LOCKS) throw new Error(`expected to acquire ${MAX_RECORD_LOCKS} records, got ${held}`)
    }
  }
  // The first group creates the offsets topic and loads the code.
  await hold()
  const before = residentBytesOf(queue.pids)
  for (let group = 0; group < HOLDING_GROUPS; group++) await hold()
  const name = `growth with ${(HOLDING_GROUPS * PARTITIONS.length * MAX_RECORD_LOCKS).toLocaleString('en')} in ${HOLDING_GROUPS} groups`
  const value = (residentBytesOf(queue.pids) - before) / 1e6
  return {
    toolCpuSeconds: cpuSecondsOf([process.pid]) - cpuBefore,
    metrics: [{ name, unit: 'MB', better: 'lower', value }],
  }
}
