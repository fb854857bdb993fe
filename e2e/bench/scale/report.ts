/** The figures of the scale benchmark as Markdown. */
import type { Row } from './run.ts'
import type { Shape } from './scale-cluster.ts'

export interface Result {
  readonly shape: Shape
  readonly rows: readonly Row[]
}

/** A leader and a standby, whose watches are charged as a broker's. */
const OPERATORS = 2
/** The share of writes that a real API server may see twice, after a timeout. */
const REPEATED_WRITES = 0.05
/** The operator's periodic recheck lists all slices if it finds many changed, and a failover may or may not meet it. */
const RECHECK_LISTS = 1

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
    ['Previewing a rebalance: seconds, modelled', of('preview', 'seconds'), 1],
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

/** The same events on the model and on a real API server. */
export function comparisonTable(model: Result, real: Result): string {
  const line = (name: string, step: Row['step'], valueOf: (row: Row) => number, digits = 0): string[] => [
    name,
    ...[rowOf(model, step), rowOf(real, step)].map((row) => number(row && valueOf(row), digits)),
  ]
  return table(
    [shapeName(model.shape), 'Model', 'Real API server'],
    [
      line('A broker dies: slice writes', 'death', ({ sliceWrites }) => sliceWrites),
      line('A broker dies: lists of all slices', 'death', ({ sliceLists }) => sliceLists),
      line('A broker dies: CPU seconds of the API server and etcd', 'death', ({ apiCpuMs }) => apiCpuMs / 1000, 1),
      line('A broker dies: seconds', 'death', ({ seconds }) => seconds, 1),
      line("Cores at rest, without the brokers' watches", 'rest', cores, 2),
    ],
  )
}

/** Why the counts of a death on a real API server contradict the model's, if they do. */
export function disagreement(model: Result, real: Result): string | undefined {
  const [expected, found] = [rowOf(model, 'death'), rowOf(real, 'death')]
  if (expected === undefined || found === undefined) return 'no death was measured'
  if (Math.abs(found.sliceWrites - expected.sliceWrites) > expected.sliceWrites * REPEATED_WRITES) {
    return `${found.sliceWrites} slice writes, but ${expected.sliceWrites} in the model`
  }
  if (Math.abs(found.sliceLists - expected.sliceLists) > RECHECK_LISTS) {
    return `${found.sliceLists} lists of all slices, but ${expected.sliceLists} in the model`
  }
  return undefined
}

function cores({ apiCpuMs, seconds }: Row): number {
  return apiCpuMs / 1000 / seconds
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
  return rest && watches && cores(rest) + cores(watches) * (result.shape.brokers + OPERATORS)
}

function table(head: readonly string[], lines: readonly (readonly string[])[]): string {
  const widths = head.map((_, column) => Math.max(...[head, ...lines].map((cells) => cells[column]?.length ?? 0)))
  const rule = widths.map((width, column) => (column === 0 ? '-' : ':').padStart(width, '-'))
  const pad = (cell: string, column: number): string =>
    column === 0 ? cell.padEnd(widths[0] ?? 0) : cell.padStart(widths[column] ?? 0)
  return [head, rule, ...lines].map((cells) => `| ${cells.map(pad).join(' | ')} |`).join('\n')
}
