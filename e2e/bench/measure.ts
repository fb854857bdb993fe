/** Takes measurements in turn (A B C, B C A, ...), each on idle cores, and keeps them. */
import { availableParallelism } from 'node:os'

import { busySeconds, processCpuSeconds, waitForIdleCores } from './machine.ts'
import type { ContestantName, Part } from './options.ts'

/** Who is measured, with the processes that are its own; none while it does not run. */
export interface Measured {
  readonly name: ContestantName
  readonly pids: readonly number[]
}

/** A figure and which way is better. */
export interface Metric {
  readonly name: string
  readonly unit: string
  readonly better: 'higher' | 'lower'
}

export interface Measurement {
  readonly part: Part
  /** What was done, for the table's first column. */
  readonly what: string
  readonly contestant: ContestantName
  readonly round: number
  readonly metrics: readonly (Metric & { readonly value: number })[]
  /** The share of all cores that other work took meanwhile. */
  readonly foreignShare: number
  readonly isDisturbed: boolean
}

/** What one measurement gives: figures, and the CPU seconds of the tools that it ran. */
export interface Outcome {
  readonly metrics: Measurement['metrics']
  readonly toolCpuSeconds: number
}

/** A measurement with more foreign work than this is repeated. */
const disturbedShare = 0.12
const maxRepeats = 3

interface MeasurementFile {
  readonly results: { readonly measurements: Measurement[] }
  save(): void
}

export class Recorder {
  readonly #file: MeasurementFile
  readonly #idleLimitMs: number

  constructor(file: MeasurementFile, idleLimitMs: number) {
    this.#file = file
    this.#idleLimitMs = idleLimitMs
  }

  /** Measures every contestant once a round. */
  async inTurn<C extends Measured>(
    part: Part,
    what: string,
    rounds: number,
    contestants: readonly C[],
    measure: (contestant: C) => Promise<Outcome>,
  ): Promise<void> {
    for (let round = 1; round <= rounds; round++) {
      for (const contestant of rotated(contestants, round - 1)) {
        await this.#one(part, what, round, contestant, contestants, measure)
      }
    }
  }

  async #one<C extends Measured>(
    part: Part,
    what: string,
    round: number,
    contestant: C,
    contestants: readonly C[],
    measure: (contestant: C) => Promise<Outcome>,
  ): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      await waitForIdleCores(runningPids(contestants), this.#idleLimitMs)
      const busyBefore = busySeconds()
      const ownBefore = ownSeconds(contestants)
      const startedMs = performance.now()
      const outcome = await measure(contestant)
      const wallSeconds = (performance.now() - startedMs) / 1000
      // A broker that was started anew meanwhile has counted from zero.
      const own = Math.max(0, ownSeconds(contestants) - ownBefore) + outcome.toolCpuSeconds
      const foreignShare = Math.max(0, busySeconds() - busyBefore - own) / wallSeconds / availableParallelism()
      const isDisturbed = foreignShare > disturbedShare
      const { metrics } = outcome
      const measurement = { part, what, contestant: contestant.name, round, metrics, foreignShare, isDisturbed }
      const figures = metrics.map(({ name, value, unit }) => `${name} ${format(value)} ${unit}`).join(', ')
      const note = isDisturbed ? ` (other work took ${(foreignShare * 100).toFixed(0)} % of the cores)` : ''
      console.error(`${part}, ${what}, ${contestant.name}, round ${round}: ${figures}${note}`)
      if (isDisturbed && attempt < maxRepeats && this.#idleLimitMs > 30_000) continue
      this.#file.results.measurements.push(measurement)
      this.#file.save()
      return
    }
  }
}

export function rotated<T>(items: readonly T[], steps: number): T[] {
  const first = steps % items.length
  return [...items.slice(first), ...items.slice(0, first)]
}

function runningPids(contestants: readonly Measured[]): number[] {
  return contestants.flatMap(({ pids }) => pids)
}

function ownSeconds(contestants: readonly Measured[]): number {
  return runningPids(contestants).reduce((sum, pid) => sum + processCpuSeconds(pid), 0)
}

/** Three significant digits. */
export function format(value: number): string {
  if (value >= 100) return value.toFixed(0)
  if (value >= 10) return value.toFixed(1)
  return value.toFixed(2)
}
