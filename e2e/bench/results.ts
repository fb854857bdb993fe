/** The raw results of one run. Every table and plot is derived from them. */
import { readFileSync, renameSync, writeFileSync } from 'node:fs'

import { type Cell, describeSetup, type Setup } from './matrix/cells.ts'
import type { Sample } from './matrix/workload.ts'
import type { Measurement } from './measure.ts'
import type { ContestantName, Part } from './options.ts'

export interface CellResult {
  readonly cell: Cell
  /** One for each round that succeeded. */
  readonly samples: Partial<Record<ContestantName, Sample[]>>
  offeredBytesPerSecond?: number
  /** The disk's synced rate, measured between the samples of a sustained workload. */
  diskBytesPerSecond?: number[]
}

export interface WarmUp extends Setup {
  readonly contestant: ContestantName
  /** Of a part that warms up with its own workloads. */
  readonly part?: Part
  /** By round, including JIT compilation. */
  readonly cpuSecondsPerGb: readonly number[]
  readonly seconds: number
  /** False if the time limit ended the warm-up. */
  readonly isSteady: boolean
}

export interface Results {
  readonly machine: string
  readonly kafkaVersion: string
  readonly quick: boolean
  readonly warmUps: WarmUp[]
  readonly cells: CellResult[]
  /** Of the parts outside the matrix. */
  readonly measurements: Measurement[]
  readonly failures: string[]
}

export class ResultsFile {
  readonly results: Results
  readonly #path: string

  constructor(path: string, results: Results) {
    this.#path = path
    this.results = results
  }

  /** Replaces the file atomically, so that an interrupted run keeps what it has measured. */
  save(): void {
    writeFileSync(`${this.#path}.tmp`, JSON.stringify(this.results))
    renameSync(`${this.#path}.tmp`, this.#path)
  }

  /** Runs `step` and saves. A failure is recorded for the report instead of ending the run, and yields undefined. */
  async attempt<T>(what: string, step: () => Promise<T>): Promise<T | undefined> {
    try {
      return await step()
    } catch (error) {
      console.error(`FAILED ${what}:`, error)
      this.results.failures.push(`${what}: ${String(error).split('\n', 1).join('')}`)
      return undefined
    } finally {
      this.save()
    }
  }
}

/**
 * Combines runs. A workload or measurement of a later file replaces the same one of an earlier file, and its failures.
 * A warm-up goes with the last workload of its setup.
 */
export function readResults(paths: readonly string[]): Results {
  return paths.map(readFile).reduce((earlier, later) => {
    const cells = new Map([...earlier.cells, ...later.cells].map((result) => [result.cell.id, result]))
    const isKept = (failure: string): boolean => !later.cells.some(({ cell }) => failure.startsWith(`${cell.id},`))
    const measured = new Set(later.measurements.map(({ what }) => what))
    const keptSetups = earlier.cells
      .filter((each) => cells.get(each.cell.id) === each)
      .map(({ cell }) => describeSetup(cell))
    const repeatedSetups = new Set(later.cells.map(({ cell }) => describeSetup(cell))).difference(new Set(keptSetups))
    const isRelevant = (warmUp: WarmUp): boolean =>
      warmUp.part !== undefined || !repeatedSetups.has(describeSetup(warmUp))
    return {
      ...later,
      quick: earlier.quick || later.quick,
      warmUps: [...earlier.warmUps.filter(isRelevant), ...later.warmUps],
      cells: [...cells.values()],
      measurements: [...earlier.measurements.filter(({ what }) => !measured.has(what)), ...later.measurements],
      failures: [...earlier.failures.filter(isKept), ...later.failures],
    }
  })
}

function readFile(path: string): Results {
  const results = JSON.parse(readFileSync(path, 'utf8')) as Partial<Results> | null
  if (!Array.isArray(results?.cells)) throw new Error(`${path}: expected the results.json of a benchmark run`)
  return results as Results
}
