/** Figures derived from samples. A missing figure is NaN, and makes every aggregate that needs it NaN. */
import type { ContestantName } from '../options.ts'
import { median } from '../report.ts'
import type { CellResult, Results } from '../results.ts'
import type { Sample } from './workload.ts'

export interface Figure {
  readonly unit: string
  readonly better: 'higher' | 'lower'
  readonly of: (sample: Sample) => number
}

export interface Spread {
  readonly median: number
  readonly min: number
  readonly max: number
}

export const throughput: Figure = { unit: 'MB/s', better: 'higher', of: ({ bytes, seconds }) => bytes / 1e6 / seconds }
/** Leaves out the JVM's compiler, which a long-running Kafka no longer pays for. */
export const processCpu: Figure = {
  unit: 'CPU s/GB',
  better: 'lower',
  of: ({ cpuSeconds, compilerCpuSeconds, bytes }) => (cpuSeconds - compilerCpuSeconds) / (bytes / 1e9),
}
export const cpu: Figure = {
  ...processCpu,
  of: (sample) => processCpu.of(sample) + sample.writeBackCpuSeconds / (sample.bytes / 1e9),
}
export const p50: Figure = { unit: 'p50 ms', better: 'lower', of: ({ p50Ms }) => p50Ms ?? NaN }
export const p99: Figure = { unit: 'p99 ms', better: 'lower', of: ({ p99Ms }) => p99Ms ?? NaN }
export const memory: Figure = { unit: 'resident MB', better: 'lower', of: (sample) => sample.peakResidentBytes / 1e6 }

export function geometricMean(values: readonly number[]): number {
  return Math.exp(values.reduce((sum, value) => sum + Math.log(value), 0) / values.length)
}

export function spreadOf(values: readonly number[]): Spread {
  return { median: median(values) ?? NaN, min: Math.min(...values), max: Math.max(...values) }
}

export function summarize({ samples }: CellResult, name: ContestantName, figure: Pick<Figure, 'of'>): Spread {
  return spreadOf((samples[name] ?? []).map(figure.of))
}

export function ratioToKafka(result: CellResult, name: ContestantName, figure: Figure): number {
  return summarize(result, name, figure).median / summarize(result, 'kafka', figure).median
}

/** Kafka's MB/s, or the rate at which the disk can sync what Kafka stored for them, whichever is lower. */
export function baselineRate(result: CellResult, { diskBytesPerSecond }: Results): number {
  const storedPerByte = summarize(result, 'kafka', { of: ({ storedBytes, bytes }) => storedBytes / bytes }).median
  const diskRate = (median(diskBytesPerSecond) ?? Infinity) / 1e6 / storedPerByte
  return Math.min(summarize(result, 'kafka', throughput).median, diskRate)
}

/** The cell in which a contestant used the most memory. */
export function peakMemory(results: readonly CellResult[], name: ContestantName): Spread {
  const spreads = results.map((result) => summarize(result, name, memory))
  const peak = Math.max(...spreads.map((spread) => spread.median))
  return spreads.find((spread) => spread.median === peak) ?? spreadOf([])
}
