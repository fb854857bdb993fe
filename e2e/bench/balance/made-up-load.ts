/** Made-up sizes and traffic, and the reports that brokers would write of them. */
import type { Random } from '../../../common/random.ts'
import { MAX_REPORTED_REPLICAS, type LoadReportSpec, type ReplicaLoad } from '../../../crds/types/load-report.ts'
import { sumOf } from '../../../operator/planner/moves/loads.ts'

export const WORKLOADS = ['Sizes only', 'Traffic follows size', 'Unrelated traffic'] as const
export type Workload = (typeof WORKLOADS)[number]

const SIGMA = { topic: 2, partition: 0.5 }
const MEDIAN = { sizeBytes: 1e8, bytesPerSecond: 5e4 }
const FIELDS = ['sizeBytes', 'bytesInPerSecond', 'bytesOutPerSecond'] as const

export function loadBy(amountOf: (field: keyof ReplicaLoad) => number): ReplicaLoad {
  return {
    sizeBytes: Math.round(amountOf('sizeBytes')),
    bytesInPerSecond: Math.round(amountOf('bytesInPerSecond')),
    bytesOutPerSecond: Math.round(amountOf('bytesOutPerSecond')),
  }
}

/** Draws a topic, and returns what draws its partitions. One to three groups read it. */
export function drawTopic(random: Random, workload: Workload): () => ReplicaLoad {
  const logNormal = (sigma: number): number =>
    Math.exp(sigma * Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next()))
  const size = logNormal(SIGMA.topic)
  const rate = { 'Sizes only': 0, 'Traffic follows size': size, 'Unrelated traffic': logNormal(SIGMA.topic) }[workload]
  const mean: ReplicaLoad = {
    sizeBytes: size * MEDIAN.sizeBytes,
    bytesInPerSecond: rate * MEDIAN.bytesPerSecond,
    bytesOutPerSecond: rate * MEDIAN.bytesPerSecond * Math.ceil(3 * random.next()),
  }
  return () => {
    const factor = logNormal(SIGMA.partition)
    return loadBy((field) => factor * mean[field])
  }
}

/** As a broker does: lists the replicas with the greatest share of any total, and averages the others. */
export function reportedLoads(
  replicas: readonly (readonly [key: string, load: ReplicaLoad])[],
): Pick<LoadReportSpec, 'replicas' | 'unlisted'> {
  if (replicas.length <= MAX_REPORTED_REPLICAS)
    return { replicas: Object.fromEntries(replicas), unlisted: loadBy(() => 0) }
  const total = loadBy((field) => 1 + sumOf(replicas, ([, load]) => load[field]))
  const ranked = replicas
    .map(([key, load]) => ({ key, load, share: Math.max(...FIELDS.map((field) => load[field] / total[field])) }))
    .sort((a, b) => b.share - a.share)
  const others = ranked.splice(MAX_REPORTED_REPLICAS)
  return {
    replicas: Object.fromEntries(ranked.map(({ key, load }) => [key, load])),
    unlisted: loadBy((field) => sumOf(others, ({ load }) => load[field] / others.length)),
  }
}
