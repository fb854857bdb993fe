/** Loads a deployment until its CPU per GB has stopped falling, so that nobody is measured while still compiling. */
import type { WarmUp } from '../results.ts'
import type { Deployment } from '../deployment.ts'
import { kindOf } from '../contestants.ts'
import { createTopic } from '../generator/topic.ts'
import { format } from '../measure.ts'
import { defineCell, LIGHT_REQUESTS_PER_SECOND, SMALL_FLEET, WIDE_FLEET } from './cells.ts'
import type { Clients } from './clients.ts'
import { geometricMean } from './statistics.ts'
import { type Sample, Workload } from './workload.ts'

export type Cost = Pick<Sample, 'bytes' | 'cpuSeconds' | 'compilerCpuSeconds'>

const TOLERANCE = 0.1
const MAX_COMPILER_SHARE = 0.08
/** By the number of brokers. */
export const MAX_WARM_UP_SECONDS = { kafka: { 1: 110, 3: 420 }, ottla: { 1: 25, 3: 30 } }

/** True if neither of the last two rounds was much cheaper than the best round before them. */
export function hasStoppedFalling(costs: readonly number[]): boolean {
  return costs.length > 2 && Math.min(...costs.slice(-2)) >= (1 - TOLERANCE) * Math.min(...costs.slice(0, -2))
}

export function compilerShare(samples: readonly Cost[]): number {
  const total = samples.reduce((sum, sample) => sum + sample.cpuSeconds, 0)
  return samples.reduce((sum, sample) => sum + sample.compilerCpuSeconds, 0) / total
}

export function isCompiling(samples: readonly Cost[]): boolean {
  return compilerShare(samples) > MAX_COMPILER_SHARE
}

/** With `quick`, runs a single round. */
export async function warmUp(deployment: Deployment, clients: Clients, quick: boolean): Promise<WarmUp> {
  const { name, brokers } = deployment
  const kind = kindOf(name)
  const tls = deployment.address.ca !== undefined
  const narrow = { partitions: 12 * brokers }
  // Compilers count calls, not bytes, so small requests get most of the time. The JVM discards compiled code at the
  // first use of another flush policy, codec or client, so every round has them all.
  const loads = [
    { cell: defineCell(brokers, 'produce', 'fleet', { ...SMALL_FLEET, ...narrow }), weight: 3 },
    { cell: defineCell(brokers, tls ? 'tail' : 'produce', 'fleet', { ...WIDE_FLEET, ...narrow }), weight: 1 },
    { cell: defineCell(brokers, 'light', 'fleet', { ...SMALL_FLEET, ...narrow }), weight: 2 },
    { cell: defineCell(brokers, 'produce', 'fleet', { ...WIDE_FLEET, ...narrow }), weight: 1, hasFsync: true },
    tls
      ? { cell: defineCell(brokers, 'tail', 'generator', narrow), weight: 1 }
      : { cell: defineCell(brokers, 'produce', 'java', narrow), weight: 0.5 },
    ...(brokers === 1 ? (['lz4', 'zstd'] as const) : []).map((codec) => ({
      cell: defineCell(brokers, 'tail', 'generator', { ...narrow, recordBytes: 100, batchBytes: 4096, codec }),
      weight: 0.5,
      hasFsync: codec === 'zstd',
    })),
  ].map(({ cell, weight, hasFsync = false }) => ({
    workload: new Workload(cell, deployment, clients, hasFsync ? `${kind}-fsync` : kind),
    seconds: weight * (kind === 'kafka' && !quick ? (1 + brokers) / 2 : 0.3),
    bytesPerSecond: cell.kind === 'light' ? LIGHT_REQUESTS_PER_SECOND * cell.recordBytes : undefined,
  }))
  const deleteTopics = (): Promise<unknown> => Promise.all(loads.map(({ workload }) => workload.clear()))
  // Without a topic that stays, Kafka would replace its replica fetcher threads between cells.
  await createTopic(deployment.address, 'resident', brokers, brokers)
  const result = await repeatUntilSteady(deployment, quick ? 0 : MAX_WARM_UP_SECONDS[kind][brokers], async (round) => {
    // The first deletion of a topic discards compiled code too.
    if (round === 1 && kind === 'kafka') await deleteTopics()
    const samples: Sample[] = []
    for (const { workload, ...load } of loads) samples.push(await workload.sample(load))
    return samples
  })
  await deleteTopics()
  return result
}

/** Runs at least one round. Rounds count from 0. */
export async function repeatUntilSteady(
  { name, brokers, address }: Deployment,
  maxSeconds: number,
  runRound: (round: number) => Promise<Cost[]>,
): Promise<WarmUp> {
  const startSeconds = process.uptime()
  const cpuSecondsPerGb: number[] = []
  for (;;) {
    const samples = await runRound(cpuSecondsPerGb.length)
    const cost = geometricMean(samples.map(({ cpuSeconds, bytes }) => cpuSeconds / (bytes / 1e9)))
    const rounds = cpuSecondsPerGb.push(cost)
    const seconds = process.uptime() - startSeconds
    console.error(
      `warm-up, ${kindOf(name)}, ${format(seconds)} s: ${format(cost)} CPU s/GB, JIT ${format(100 * compilerShare(samples))} %`,
    )
    const isSteady = hasStoppedFalling(cpuSecondsPerGb) && !isCompiling(samples)
    if (isSteady || seconds + seconds / rounds / 2 > maxSeconds) {
      return { contestant: name, brokers, tls: address.ca !== undefined, cpuSecondsPerGb, seconds, isSteady }
    }
  }
}
