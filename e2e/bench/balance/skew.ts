/** How even one requested rebalance leaves the brokers, and how many bytes it copies for that. */
import { REQUESTED_GOALS } from '../../../operator/controllers/moves/rebalance-run.ts'
import { sumOf } from '../../../operator/planner/moves/loads.ts'
import { planMoves } from '../../../operator/planner/moves/plan-moves.ts'
import type { ModelledPartition } from './modelled-cluster.ts'
import { seededTable, type Figures } from './seeded-runs.ts'

const AIM = 1.2
const MEASURES = [
  ['Disk', 'sizeBytes'],
  ['Bytes in', 'bytesInPerSecond'],
  ['Bytes out', 'bytesOutPerSecond'],
] as const
/** Bytes out can move with the leaders, which copies nothing. */
const COPIED = ['sizeBytes', 'bytesInPerSecond'] as const
type Copied = (typeof COPIED)[number]

export function skew(): Promise<string> {
  return seededTable(async (create) => {
    const [before, after] = [create(), create()]
    const { moves } = await planMoves(before.facts(), REQUESTED_GOALS)
    const bytes = after.apply(moves)
    const figures: Figures = {}
    for (const [title, field] of MEASURES) {
      figures[`${title}: highest broker over the mean, before`] = before.skew(field).broker
      figures[`${title}: after`] = after.skew(field).broker
      figures[`${title}: the highest replica alone`] = after.skew(field).replica
    }
    return {
      ...figures,
      Moves: moves.length,
      'Bytes copied, % of all': (100 * bytes) / before.totalBytes,
      [`Bytes over the lower bound for ${AIM}`]: bytes / leastBytes(before.hosted(), () => AIM),
      'Bytes over the lower bound for the level reached':
        bytes / leastBytes(before.hosted(), (field) => after.skew(field).broker),
    }
  })
}

/** A lower bound: each broker sheds just its excess, may split replicas, and always finds a taker. */
function leastBytes(hosted: readonly ModelledPartition[][], ratioOf: (field: Copied) => number): number {
  const byField = COPIED.map((field) => {
    const level = (ratioOf(field) * sumOf(hosted.flat(), ({ load }) => load[field])) / hosted.length
    return hosted.map((own) => leastToShed(own, field, level))
  })
  return sumOf(hosted.keys(), (brokerId) => Math.max(...byField.map((bytes) => bytes[brokerId] ?? 0)))
}

function leastToShed(own: readonly ModelledPartition[], field: Copied, level: number): number {
  const loads = own.map(({ load }) => load).filter((load) => load[field] > 0)
  let excess = sumOf(loads, (load) => load[field]) - level
  let bytes = 0
  for (const load of loads.sort((a, b) => a.sizeBytes / a[field] - b.sizeBytes / b[field])) {
    if (excess < 1) break
    bytes += load.sizeBytes * Math.min(1, excess / load[field])
    excess -= load[field]
  }
  return bytes
}
