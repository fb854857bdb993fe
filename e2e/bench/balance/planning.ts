/** How long the planner takes for 100,000 partitions, and for how long at a time it keeps the operator's thread. */
import { pauseEachTurn } from '../../../common/pause.ts'
import type { Timers } from '../../../common/timers.ts'
import { REQUESTED_GOALS } from '../../../operator/controllers/moves/rebalance-run.ts'
import type { ClusterFacts } from '../../../operator/planner/moves/cluster-model.ts'
import { planMoves, type MoveGoals } from '../../../operator/planner/moves/plan-moves.ts'
import { table } from '../../../scripts/reference/markdown.ts'
import { shapeName } from '../scale/report.ts'
import { threadCpuMs } from '../scale/virtual-time.ts'
import { CHECK_FLOORS, ModelledCluster } from './modelled-cluster.ts'

const SHAPES = [30, 100].flatMap((brokers) => [
  { topics: 1000, partitions: 100, brokers },
  { topics: 20_000, partitions: 5, brokers },
])

export async function planning(): Promise<string> {
  const rows: string[][] = []
  for (const shape of SHAPES) {
    const cluster = new ModelledCluster(shape, 'Unrelated traffic', 1)
    const settled = cluster.facts()
    // So many partitions average out, and would leave nothing to plan.
    const skewed = cluster.facts(({ replicas }) => (replicas.some((id) => id % 10 === 0) ? 2 : 1))
    const brokers = settled.brokers.map((each) => ({ ...each, isUsable: each.brokerId !== 0 }))
    const row = [
      shapeName(shape),
      await timed(settled, { balance: { floors: CHECK_FLOORS } }),
      await timed(skewed, REQUESTED_GOALS),
      await timed({ ...settled, brokers }, { leaving: new Map([[0, 'Drain']]) }),
    ]
    const newcomers = cluster.addBrokers(shape.brokers / 5)
    row.push(await timed(cluster.facts(), { newcomers }))
    console.error(row.join('; '))
    rows.push(row)
  }
  return table(
    ['CPU seconds: longest turn / total (moves)', 'Check', 'Rebalance', 'Drain of one', '20% more brokers'],
    rows,
  )
}

async function timed(facts: ClusterFacts, goals: MoveGoals): Promise<string> {
  const startMs = threadCpuMs()
  let [turnStartMs, longestMs] = [startMs, 0]
  const endTurn = (): void => {
    longestMs = Math.max(longestMs, threadCpuMs() - turnStartMs)
    turnStartMs = threadCpuMs()
  }
  const timers: Timers = {
    schedule(_delayMs, fire) {
      endTurn()
      const immediate = setImmediate(fire)
      return { cancel: () => clearImmediate(immediate) }
    },
  }
  const { moves } = await planMoves(facts, goals, pauseEachTurn({ wallMs: Date.now, monotonicMs: threadCpuMs }, timers))
  endTurn()
  const seconds = (turnStartMs - startMs) / 1000
  return `${(longestMs / 1000).toFixed(2)} / ${seconds.toFixed(1)} (${moves.length.toLocaleString('en-US')})`
}
