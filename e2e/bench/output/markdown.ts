/** The report of a run: its conditions, the targets, and one table of every cell. */
import { describeCell, describeSetup } from '../matrix/cells.ts'
import {
  baselineRate,
  cpu,
  type Figure,
  memory,
  p50,
  p99,
  peakMemory,
  type Spread,
  spreadOf,
  summarize,
  throughput,
} from '../matrix/statistics.ts'
import { compilerShare } from '../matrix/warm-up.ts'
import { format } from '../measure.ts'
import type { ContestantName } from '../options.ts'
import { targetList, titles } from '../report.ts'
import type { CellResult, Results } from '../results.ts'
import type { Plot } from './plots.ts'
import { judge } from './targets.ts'

interface Row {
  readonly label: string
  readonly figure: Pick<Figure, 'unit' | 'better'>
  readonly spread: (name: ContestantName) => Spread
  /** Set where the disk is the baseline. */
  readonly diskRate?: number | undefined
}

export function markdownReport(results: Results, plots: readonly Plot[]): string {
  const { quick, kafkaVersion, machine, rounds, failures, measurements, contestants } = results
  const sections = [
    quick ? '**Quick run: Kafka is still compiling, so these ratios flatter Ottla.**' : '',
    `Apache Kafka ${kafkaVersion} and Ottla on ${machine}. Rounds: ${rounds}.`,
    failures.map((failure) => `- **Failed:** ${failure}`).join('\n'),
    targetTable(results),
    ...plots.map(({ title, path }) => `![${title}](${path})`),
    'Each figure is the median of the rounds, with their range. **Bold** ratios are losses to Kafka.',
    resultTable(results),
    targetList(measurements, contestants).join('\n'),
    conditions(results)
      .map((line) => `- ${line}`)
      .join('\n'),
  ]
  return `${sections.filter((section) => section !== '').join('\n\n')}\n`
}

function targetTable(results: Results): string {
  if (!results.contestants.includes('kafka') || !results.contestants.includes('ottla-fsync')) return ''
  return table(
    ['Target', 'Outcome', 'Required', 'Aim', 'Default / baseline', 'Default / Kafka', 'Relaxed / Kafka'],
    judge(results).map(({ title, outcome, figure, must, aim, toBaseline, toKafka, relaxedToKafka }) => [
      title,
      outcome.endsWith('met') ? outcome : `**${outcome}**`,
      ...[must, aim].map((limit) => `${figure.better === 'higher' ? '≥' : '≤'} ${limit.toFixed(1)}`),
      ...[toBaseline, toKafka, relaxedToKafka].map((ratio) => ratioText(ratio, figure)),
    ]),
  )
}

function resultTable(results: Results): string {
  const rows: Row[] = []
  for (const [setup, cells] of Map.groupBy(results.cells, ({ cell }) => describeSetup(cell))) {
    rows.push(...cells.flatMap((cell) => cellRows(cell, results)))
    rows.push({
      label: `${setup}: peak under load`,
      figure: memory,
      spread: (name) => peakMemory(cells, name),
    })
  }
  rows.push(...measurementRows(results))
  return table(
    ['Workload', 'Unit', 'Kafka', 'Default', 'Relaxed', 'Default / Kafka', 'Relaxed / Kafka', 'Default / disk'],
    rows.map(({ label, figure, spread, diskRate = NaN }, index) => {
      const [kafka, durable, relaxed] = [spread('kafka'), spread('ottla-fsync'), spread('ottla')]
      const ratios = [durable.median / kafka.median, relaxed.median / kafka.median, durable.median / diskRate]
      return [
        label === rows[index - 1]?.label ? '' : label,
        figure.unit,
        ...[kafka, durable, relaxed].map((each) => spreadText(each)),
        ...ratios.map((ratio) => ratioText(ratio, figure)),
      ]
    }),
  )
}

function cellRows(result: CellResult, results: Results): Row[] {
  const { cell, offeredBytesPerSecond: offered } = result
  const label = describeCell(cell) + (offered === undefined ? '' : `, ${format(offered / 1e6)} MB/s`)
  const baseline = baselineRate(result, results)
  const isDiskBound = baseline < summarize(result, 'kafka', throughput).median
  return (cell.kind === 'latency' ? [p50, p99] : [throughput, cpu]).map((figure) => ({
    label,
    figure,
    spread: (name) => summarize(result, name, figure),
    diskRate: figure === throughput && isDiskBound ? baseline : undefined,
  }))
}

function measurementRows({ measurements }: Results): Row[] {
  const values = measurements.flatMap(({ what, contestant, metrics }) =>
    metrics.map((metric) => ({ ...metric, contestant, label: `${what}: ${metric.name}` })),
  )
  return [...new Map(values.map((value) => [value.label, value]))].map(([label, figure]) => ({
    label,
    figure,
    spread: (name) =>
      spreadOf(values.filter((each) => each.label === label && each.contestant === name).map(({ value }) => value)),
  }))
}

function conditions({ diskBytesPerSecond, warmUps, cells, measurements }: Results): string[] {
  const lines = warmUps.map(({ contestant, cpuSecondsPerGb: costs, seconds, isSteady, ...setup }) => {
    const change = `from ${format(costs[0] ?? NaN)} to ${format(costs.at(-1) ?? NaN)} CPU s/GB in ${seconds.toFixed(0)} s`
    return `Warm-up of ${titles[contestant]}, ${describeSetup(setup)}: ${change}, ${isSteady ? 'steady' : '**not yet steady**'}.`
  })
  const add = (what: string, values: readonly number[], unit: string): void => {
    if (values.length > 0) lines.push(`${what}: ${spreadText(spreadOf(values))} ${unit}.`)
  }
  const diskRates = diskBytesPerSecond.map((rate) => rate / 1e6)
  const compilerShares = cells.flatMap(({ samples }) => (samples.kafka ? 100 * compilerShare(samples.kafka) : []))
  const idleShares = cells
    .flatMap(({ samples }) => Object.values(samples).flat())
    .map((sample) => 100 * sample.idleContestantsShare)
  add('Synced bandwidth of the disk', diskRates, 'MB/s')
  add('JIT compilation during the rounds, by cell', compilerShares, "% of Kafka's CPU")
  add('Idle contestants', idleShares, '% of the cores')
  const disturbed = measurements.filter(({ isDisturbed }) => isDisturbed).length
  if (disturbed > 0)
    lines.push(`Other work disturbed ${disturbed} of ${measurements.length} measurements outside the matrix.`)
  return lines
}

function spreadText({ median, min, max }: Spread): string {
  if (Number.isNaN(median)) return 'n/a'
  return min === max ? format(median) : `${format(median)} (${format(min)}–${format(max)})`
}

function ratioText(ratio: number, { better }: Pick<Figure, 'better'>): string {
  if (!Number.isFinite(ratio)) return ''
  return (better === 'higher' ? ratio < 1 : ratio > 1) ? `**${ratio.toFixed(2)}**` : ratio.toFixed(2)
}

/** The first two columns hold text, the others numbers. */
function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return ''
  const alignment = header.map((_, column) => (column < 2 ? '---' : '--:'))
  return [header, alignment, ...rows].map((row) => `| ${row.join(' | ')} |`).join('\n')
}
