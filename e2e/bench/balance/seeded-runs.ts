/** Runs a measurement on each workload and seed, and tabulates the median and the worst of each figure. */
import { table } from '../../../scripts/reference/markdown.ts'
import { median } from '../matrix/statistics.ts'
import { WORKLOADS } from './made-up-load.ts'
import { ModelledCluster } from './modelled-cluster.ts'

/** By title. Lower is better, and one that is not finite does not apply. */
export type Figures = Record<string, number>

const SHAPE = { topics: 200, partitions: 6, brokers: 30 }
const SEEDS = 9

export async function seededTable(
  measure: (create: () => ModelledCluster, seed: number) => Promise<Figures>,
): Promise<string> {
  const columns: Figures[][] = []
  for (const workload of WORKLOADS) {
    const runs: Figures[] = []
    for (let seed = 1; seed <= SEEDS; seed++) {
      const figures = await measure(() => new ModelledCluster(SHAPE, workload, seed), seed)
      console.error(`${workload}, seed ${seed}: ${Object.values(figures).map(text).join(' ')}`)
      runs.push(figures)
    }
    columns.push(runs)
  }
  const cell = (runs: readonly Figures[], title: string): string => {
    const values = runs.map((run) => run[title] ?? NaN).filter(Number.isFinite)
    return values.length < 2
      ? (values.map(text)[0] ?? '-')
      : `${text(median(values) ?? NaN)} (${text(Math.max(...values))})`
  }
  return table(
    [`Median (worst) of ${SEEDS} seeds`, ...WORKLOADS],
    Object.keys(columns[0]?.[0] ?? {}).map((title) => [title, ...columns.map((runs) => cell(runs, title))]),
  )
}

function text(value: number): string {
  return Number.isInteger(value) ? String(value) : value.toFixed(2)
}
