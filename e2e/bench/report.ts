/** The targets of the parts outside the matrix, as a Markdown table. */
import { format, isMet, type Measurement, type Metric } from './measure.ts'
import type { ContestantName } from './options.ts'

export const titles: Readonly<Record<ContestantName, string>> = {
  kafka: 'Kafka',
  ottla: 'Ottla relaxed',
  'ottla-fsync': 'Ottla default',
}

/** One row a figure that has a target, with whether the median meets it; nothing if none has. */
export function targetList(measurements: readonly Measurement[], contestants: readonly ContestantName[]): string[] {
  const rows = new Map<string, { metric: Metric; values: Map<ContestantName, number[]> }>()
  for (const { what, contestant, metrics } of withRatios(measurements)) {
    for (const metric of metrics) {
      if (metric.target === undefined) continue
      const key = `${what}: ${metric.name} (${metric.unit})`
      const row = rows.get(key) ?? { metric, values: new Map<ContestantName, number[]>() }
      rows.set(key, row)
      row.values.set(contestant, [...(row.values.get(contestant) ?? []), metric.value])
    }
  }
  if (rows.size === 0) return []
  const lines = [...rows].map(([label, { metric, values }]) => {
    const cells = contestants.map((name) => {
      const value = median(values.get(name) ?? [])
      return value === undefined ? '' : `${format(value)} (${isMet(metric, value) ? '**met**' : 'missed'})`
    })
    const limit = `${metric.better === 'higher' ? 'at least' : 'at most'} ${metric.target}`
    return `| ${label} | ${limit} | ${cells.join(' | ')} |`
  })
  return [
    `| | target | ${contestants.map((name) => titles[name]).join(' | ')} |`,
    `|---|---|${contestants.map(() => '---:').join('|')}|`,
    ...lines,
    '',
  ]
}

/** Replaces each figure that has a `targetRatio` by its ratio to Kafka's median. */
function withRatios(measurements: readonly Measurement[]): Measurement[] {
  return measurements.map((measurement) => {
    const ofKafka = measurements
      .filter(({ what, contestant }) => what === measurement.what && contestant === 'kafka')
      .flatMap(({ metrics }) => metrics)
    const metrics = measurement.metrics.map((metric) => {
      const kafka = median(ofKafka.filter(({ name }) => name === metric.name).map(({ value }) => value))
      if (metric.targetRatio === undefined || kafka === undefined || measurement.contestant === 'kafka') return metric
      return { ...metric, unit: 'ratio to Kafka', target: metric.targetRatio, value: metric.value / kafka }
    })
    return { ...measurement, metrics }
  })
}

export function median(values: readonly number[]): number | undefined {
  const sorted = [...values].sort((a, b) => a - b)
  const upper = sorted[Math.floor(sorted.length / 2)]
  const lower = sorted[Math.floor((sorted.length - 1) / 2)]
  return upper === undefined || lower === undefined ? undefined : (lower + upper) / 2
}
