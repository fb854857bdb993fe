/** The command line and the ending of a suite that draws its faults from a seed. */
import { rmSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { asError } from '../../common/as-error.ts'
import { MissingRequirementError } from '../../scripts/launchers/requirements.ts'
import { makeRunFolder } from './paths.ts'

export interface SuiteOptions {
  readonly seed: number
  /** Of the run, in the suite's unit. */
  readonly length: number
  /** Broker settings beside the suite's own. */
  readonly settings: Readonly<Record<string, string>>
  /** Keep the files even when all is well. */
  readonly keep: boolean
}

interface Suite {
  readonly name: string
  /** Also the name of the option that sets the length. */
  readonly unit: string
  readonly defaultLength: number
  /** Returns the violations. */
  readonly run: (options: SuiteOptions, folder: string) => Promise<string[]>
}

const SHOWN_VIOLATIONS = 20

/** Returns the exit status. */
export async function runSuite(suite: Suite): Promise<number> {
  let options: SuiteOptions
  try {
    options = parseOptions(suite)
  } catch (error) {
    console.error(`${asError(error).message}
usage: npm run e2e -- ${suite.name} [--seed N] [--${suite.unit} N] [--set key=value]... [--keep]
By default the seed is the time, and a run has ${suite.defaultLength} ${suite.unit}. --set takes a broker setting, and --keep keeps the files.`)
    return 2
  }
  const folder = makeRunFolder(suite.name)
  const again = `run again with --seed ${options.seed}; the files are in ${folder}`
  console.log(`seed ${options.seed}, ${options.length} ${suite.unit}, files in ${folder}`)
  try {
    const violations = await suite.run(options, folder)
    for (const violation of violations.slice(0, SHOWN_VIOLATIONS)) console.error(`violation: ${violation}`)
    if (violations.length > 0) console.error(again)
    else if (!options.keep) rmSync(folder, { recursive: true, force: true })
    console.log(violations.length === 0 ? 'all promises kept' : `${violations.length} violations`)
    return violations.length === 0 ? 0 : 1
  } catch (error) {
    console.error(error instanceof MissingRequirementError ? error.message : error)
    console.error(again)
    return 1
  }
}

function parseOptions({ unit, defaultLength }: Suite): SuiteOptions {
  const { values } = parseArgs({
    options: {
      [unit]: { type: 'string' },
      seed: { type: 'string', default: String(Date.now() % 1_000_000_000) },
      set: { type: 'string', multiple: true, default: [] },
      keep: { type: 'boolean', default: false },
    },
  })
  const settings: Record<string, string> = {}
  for (const text of values.set) {
    const equals = text.indexOf('=')
    if (equals < 1) throw new Error(`--set ${text}: expected key=value`)
    settings[text.slice(0, equals)] = text.slice(equals + 1)
  }
  const length = wholeNumber(unit, String(new Map(Object.entries(values)).get(unit) ?? defaultLength))
  return { seed: wholeNumber('seed', values.seed), length, settings, keep: values.keep }
}

function wholeNumber(option: string, text: string): number {
  if (!/^\d{1,10}$/.test(text)) throw new Error(`--${option} ${text}: expected a whole number`)
  return Number(text)
}
