import { resolve } from 'node:path'
import { parseArgs } from 'node:util'

import { allCells, type Cell } from './matrix/cells.ts'

export const allParts = [
  'produce',
  'consume',
  'e2e',
  'startup',
  'recovery',
  'memory',
  'partitions',
  'compaction',
  'commits',
  'rebalance',
  'streams',
  'offsets-start',
  'replication',
  'failover',
  'transactions',
  'transactional-ids',
  'baseline',
  'growth',
  'growth-partitions',
  'tls',
  'acls',
  'console',
  'slow-disk',
  'queues',
  'tiering',
  'backups',
  'mirroring',
  'testing',
  'commands',
] as const

export type Part = (typeof allParts)[number]

const matrixParts: readonly Part[] = ['produce', 'consume', 'e2e', 'replication']
const defaultParts: readonly Part[] = [...matrixParts, 'startup']

/** In the order of the first round, in which Kafka and Ottla alternate. */
export const allContestants = ['kafka', 'ottla-fsync', 'kafka-fsync', 'ottla'] as const

export type ContestantName = (typeof allContestants)[number]

export interface BenchOptions {
  readonly parts: readonly Part[]
  readonly cells: readonly Cell[]
  readonly contestants: readonly ContestantName[]
  /** Otherwise each part outside the matrix chooses its own. */
  readonly hasChosenContestants: boolean
  readonly rounds: number
  /** The matrix takes fewer rounds where its schedule requires it. */
  readonly isScheduled: boolean
  /** Smaller amounts and almost no warm-up, for development. */
  readonly quick: boolean
  /** How long to wait for idle cores before each measurement. */
  readonly idleLimitMs: number
  /** The checkout that the parts `baseline` and `testing` compare with. The first defaults to the released version. */
  readonly baseline: string | undefined
  /** The Ottla that the matrix deploys, as it is. Default: this checkout, compiled. */
  readonly checkout: string | undefined
  /** What the replaced broker of the part `tiering` holds. */
  readonly tieredGigabytes: number
  /** Saved results to report, instead of measuring. */
  readonly report: readonly string[] | undefined
  /** Write the report into the documentation. */
  readonly docs: boolean
}

export const usage = `usage: node e2e/bench/main.ts [OPTION...]
  --quick          for development: small amounts, one round and almost no warm-up
  --only PART,...  some of ${allParts.join(',')} (default: ${defaultParts.join(',')})
  --cells TEXT,... only the cells whose id contains one of these, such as rf3, java or 1000p
  --contestants    some of ${allContestants.join(',')} (kafka and ottla-fsync are the brokers' defaults)
  --rounds N       measurements of each kind, taken in turn (default: up to 5, as the schedule allows)
  --idle-limit S   how long to wait for idle cores before measuring (default 1; 120 with --only and without --quick)
  --baseline DIR   an earlier checkout, with its dependencies, for the parts baseline (default: 0.1.0) and testing
  --checkout DIR   run the cells on this checkout of Ottla, with its dependencies, and compile nothing
  --tiered-gb N    the size of the replaced broker in the part tiering (default 10); it needs four times that on disk
  --report FILE    report the results.json of an earlier run instead of measuring; repeat it to combine runs
  --docs           also write the figures and plots into e2e/bench/results.md, docs/reference/performance.md and README.md`

/** Throws an Error with one sentence when an argument is wrong. */
export function parseOptions(args: readonly string[]): BenchOptions {
  const { values } = parseArgs({
    args: [...args],
    options: {
      quick: { type: 'boolean', default: false },
      only: { type: 'string' },
      cells: { type: 'string' },
      report: { type: 'string', multiple: true },
      docs: { type: 'boolean', default: false },
      contestants: { type: 'string' },
      baseline: { type: 'string' },
      checkout: { type: 'string' },
      'tiered-gb': { type: 'string' },
      rounds: { type: 'string' },
      'idle-limit': { type: 'string' },
    },
  })
  if (values.docs && values.quick) throw new Error('--docs cannot be combined with --quick')
  if (values.docs && values.checkout !== undefined) throw new Error('--docs cannot be combined with --checkout')
  const parts = oneOf(
    '--only',
    values.only ?? (values.cells === undefined ? defaultParts : matrixParts).join(','),
    allParts,
  )
  return {
    parts,
    cells: selectCells(parts, values.cells?.split(',')),
    report: values.report,
    docs: values.docs,
    contestants: oneOf('--contestants', values.contestants ?? allContestants.join(','), allContestants),
    hasChosenContestants: values.contestants !== undefined,
    isScheduled: values.rounds === undefined && !values.quick,
    rounds: positive('--rounds', values.rounds ?? (values.quick ? '1' : '5')),
    quick: values.quick,
    baseline: values.baseline,
    checkout: values.checkout === undefined ? undefined : resolve(values.checkout),
    tieredGigabytes:
      values.quick && values['tiered-gb'] === undefined ? 0.2 : positive('--tiered-gb', values['tiered-gb'] ?? '10'),
    idleLimitMs:
      positive('--idle-limit', values['idle-limit'] ?? (values.quick || values.only === undefined ? '1' : '120')) *
      1000,
  }
}

function selectCells(parts: readonly Part[], filters: readonly string[] | undefined): Cell[] {
  const cells = allCells.filter(({ part }) => parts.includes(part))
  const unmatched = filters?.find((filter) => !cells.some(({ id }) => id.includes(filter)))
  if (unmatched !== undefined) {
    throw new Error(
      `--cells ${unmatched}: matches none of the selected cells (${cells.map(({ id }) => id).join(', ')})`,
    )
  }
  return cells.filter(({ id }) => filters?.some((filter) => id.includes(filter)) ?? true)
}

export function oneOf<T extends string>(name: string, text: string, known: readonly T[]): T[] {
  return text.split(',').map((part) => {
    const found = known.find((one) => one === part)
    if (found === undefined) throw new Error(`${name} ${part}: expected some of ${known.join(',')}`)
    return found
  })
}

export function positive(name: string, text: string): number {
  if (!/^[1-9]\d{0,5}$/.test(text)) throw new Error(`${name} ${text}: expected a positive whole number`)
  return Number(text)
}
