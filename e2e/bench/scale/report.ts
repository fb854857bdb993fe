/** The figures of the scale benchmark as Markdown. */
import type { Row } from './run.ts'
import type { Shape } from './scale-cluster.ts'

export interface Result {
  readonly shape: Shape
  readonly rows: readonly Row[]
}

/** A leader and a standby. The standby's watches are charged as a broker's. */
const OPERATORS = 2

const number = (value: number | undefined, digits = 0): string =>
  value?.toLocaleString('en-US', { minimumFractionDigits: digits, maximumFractionDigits: digits }) ?? '-'

export function shapeName({ topics, partitions, brokers }: Shape): string {
  return `${number(topics)} × ${number(partitions)} on ${brokers} brokers`
}

/** One line with all that was measured of a step. */
export function describeRow(row: Row): string {
  const { step, seconds, sliceWrites, sliceLists, topicWrites, apiCpuMs, operatorCpuMs, longestTurnMs } = row
  const counts = `${sliceWrites} slice writes, ${sliceLists} slice lists, ${topicWrites} Topic writes`
  const operator = `operator CPU ${number(operatorCpuMs)} ms, longest turn ${number(longestTurnMs)} ms`
  const memory = `peak ${number(row.peakBytes / 2 ** 20)} MiB`
  return `${step}: ${number(seconds, 1)} s, ${counts}, API CPU ${number(apiCpuMs)} ms, ${operator}, ${memory}`
}

/** A column for each shape. Lines of events that were not run are left out. */
export function modelTable(results: readonly Result[]): string {
  const of = (step: Row['step'], key: 'seconds' | 'sliceWrites' | 'sliceLists' | 'topicWrites') => (result: Result) =>
    rowOf(result, step)?.[key]
  const lines: readonly (readonly [string, (result: Result) => number | undefined, digits?: number])[] = [
    ['PartitionSlices', ({ rows }) => rows[0]?.slices],
    ['Creating the Topics: seconds, modelled', of('create', 'seconds')],
    ['A broker dies: slice writes', of('death', 'sliceWrites')],
    ['A broker dies: lists of all slices', of('death', 'sliceLists')],
    ['A broker dies: seconds, modelled', of('death', 'seconds'), 1],
    ['Topic status follows: further seconds, modelled', of('status', 'seconds')],
    ['It returns to its ISRs: slice writes', of('return', 'sliceWrites')],
    ['It returns to its ISRs: seconds, modelled', of('return', 'seconds'), 1],
    ['It leads again: further seconds, modelled', of('rebalance', 'seconds')],
    ['Controlled shutdown: slice writes', of('shutdown', 'sliceWrites')],
    ['Controlled shutdown: seconds, modelled', of('shutdown', 'seconds'), 1],
    ['API server cores at rest, modelled', coresAtRest, 2],
    ["The operator's longest turn, CPU seconds", (result) => most(result, (row) => (row.longestTurnMs ?? 0) / 1000), 2],
    ["The operator's peak memory, MiB", (result) => most(result, ({ peakBytes }) => peakBytes / 2 ** 20)],
  ]
  const measured = lines.filter(([, valueOf]) => results.some((result) => valueOf(result) !== undefined))
  return table(
    ['Topics × partitions', ...results.map(({ shape }) => shapeName(shape))],
    measured.map(([name, valueOf, digits]) => [name, ...results.map((result) => number(valueOf(result), digits))]),
  )
}

function rowOf({ rows }: Result, step: Row['step']): Row | undefined {
  return rows.find((row) => row.step === step)
}

/** The step `watches` runs a broker's watches in the operator's process. */
function most({ rows }: Result, valueOf: (row: Row) => number): number {
  return Math.max(...rows.filter(({ step }) => step !== 'watches').map(valueOf))
}

function coresAtRest(result: Result): number | undefined {
  const [rest, watches] = [rowOf(result, 'rest'), rowOf(result, 'watches')]
  const cores = ({ apiCpuMs, seconds }: Row): number => apiCpuMs / 1000 / seconds
  return rest && watches && cores(rest) + cores(watches) * (result.shape.brokers + OPERATORS)
}

function table(head: readonly string[], lines: readonly (readonly string[])[]): string {
  const widths = head.map((_, column) => Math.max(...[head, ...lines].map((cells) => cells[column]?.length ?? 0)))
  const rule = widths.map((width, column) => (column === 0 ? '-' : ':').padStart(width, '-'))
  const pad = (cell: string, column: number): string =>
    column === 0 ? cell.padEnd(widths[0] ?? 0) : cell.padStart(widths[column] ?? 0)
  return [head, rule, ...lines].map((cells) => `| ${cells.map(pad).join(' | ')} |`).join('\n')
}
