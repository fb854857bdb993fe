/** What automatic balancing copies in the day after a rebalance, when the load only fluctuates. The planner and the pacing are real. */
import { SeededRandom, type Random } from '../../../common/random.ts'
import { REQUESTED_GOALS } from '../../../operator/controllers/moves/rebalance-run.ts'
import { BalancePacing } from '../../../operator/planner/moves/balance-pacing.ts'
import { planMoves } from '../../../operator/planner/moves/plan-moves.ts'
import { CHECK_FLOORS, type ModelledCluster } from './modelled-cluster.ts'
import { seededTable } from './seeded-runs.ts'

const CHECKS_PER_HOUR = 12
const NOISE = 0.2

export function noise(): Promise<string> {
  return seededTable(async (create, seed) => {
    const day = (checksPerDraw: number): Promise<number> =>
      percentCopied(create(), new SeededRandom(-seed), checksPerDraw)
    return {
      '% of bytes copied; new noise each hour': await day(CHECKS_PER_HOUR),
      // This takes many times as many plans.
      '% of bytes copied; new noise at each check, one seed': seed === 1 ? await day(1) : NaN,
    }
  })
}

async function percentCopied(cluster: ModelledCluster, random: Random, checksPerDraw: number): Promise<number> {
  const pacing = new BalancePacing()
  const { moves: requested } = await planMoves(cluster.facts(), REQUESTED_GOALS)
  cluster.apply(requested)
  pacing.record(requested)
  const factors = new Map<string, number>()
  const measure = async () => {
    const facts = cluster.facts(({ key }) => factors.get(key) ?? 1)
    return { facts, tried: new Set<string>(), plan: await planMoves(facts, { balance: { floors: CHECK_FLOORS } }) }
  }
  let now = await measure()
  let bytes = 0
  for (let check = 0; check < 24 * CHECKS_PER_HOUR; check++) {
    if (check % checksPerDraw === 0) {
      for (const [key] of now.facts.entries) factors.set(key, 1 + NOISE * (2 * random.next() - 1))
      now = await measure()
    }
    const limits = pacing.observe(now.plan)
    if (limits === undefined) continue
    // The same facts and limits would give the same empty plan.
    const signature = JSON.stringify(limits, (_, value: unknown) =>
      value instanceof Set ? [...value.values()].join() : value,
    )
    if (now.tried.has(signature)) continue
    now.tried.add(signature)
    const { moves } = await planMoves(now.facts, { balance: { floors: CHECK_FLOORS, ...limits } })
    if (moves.length === 0) continue
    bytes += cluster.apply(moves)
    pacing.record(moves)
    pacing.interrupt()
    now = await measure()
  }
  return (100 * bytes) / cluster.totalBytes
}
