/** `npm run simulate`, whose options README.md lists. Several runs are shared out to one process per core. */
import { fork } from 'node:child_process'
import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { describeFailure } from './failure.ts'
import { drawParts, PART_NAMES } from './parts.ts'
import type { SimulationResult } from './result.ts'
import { DRILLS, runScenario, SCENARIOS } from './scenarios.ts'
import { simulate } from './simulation.ts'

/** Without a scenario, it is a random run of the parts that the flags and the seed choose. */
interface Job {
  readonly seed: number
  readonly scenario: string | undefined
}

interface Outcome {
  readonly isOk: boolean
  readonly text: string
}

const SHORTHANDS = { backups: 'random/backups', copied: 'random/copied', 'old-source': 'mirroring/oldSource' }
const SWITCHES = [...PART_NAMES, ...Object.keys(SHORTHANDS), 'plain', 'restores']

const { values } = parseArgs({
  options: {
    ...Object.fromEntries(SWITCHES.map((name) => [name, { type: 'boolean' } as const])),
    seed: { type: 'string', default: '1' },
    runs: { type: 'string', default: '1' },
    jobs: { type: 'string', default: String(availableParallelism()) },
    brokers: { type: 'string' },
    scenario: { type: 'string' },
    drills: { type: 'boolean', default: false },
    trace: { type: 'boolean', default: false },
  },
})
const switches = new Set(SWITCHES.filter((name) => name in values))
const brokers = values.brokers === undefined ? undefined : integer('brokers', 1)

function refuse(reason: string): never {
  console.error(reason)
  process.exit(2)
}

function integer(name: 'seed' | 'runs' | 'jobs' | 'brokers', least: number): number {
  const value = Number(values[name])
  return Number.isSafeInteger(value) && value >= least
    ? value
    : refuse(`--${name} takes an integer of at least ${least}`)
}

function scenariosOf(seed: number): (string | undefined)[] {
  if (values.drills) return [...DRILLS.keys()]
  const wanted = values.scenario ?? Object.entries(SHORTHANDS).find(([flag]) => switches.has(flag))?.[1]
  if (wanted !== undefined) {
    const names = [...SCENARIOS.keys()]
    const found = names.filter((name) => name === wanted || name.startsWith(`${wanted}/`))
    return found.length > 0 ? found : refuse(`there is no scenario ${wanted}, only:\n${names.join('\n')}`)
  }
  if (switches.size > 0 || brokers !== undefined) return [undefined]
  return [seed % 33 === 9 ? SHORTHANDS.backups : seed % 32 === 4 ? SHORTHANDS.copied : undefined]
}

function start({ seed, scenario }: Job): Promise<SimulationResult> {
  const options = { seed, ...(values.trace && { traceLines: 1_000_000 }) }
  if (scenario !== undefined) return runScenario(scenario, options)
  const hasRestores = switches.has('restores')
  const drawn = switches.has('plain') ? [] : drawParts(seed, brokers, hasRestores)
  return simulate({
    ...options,
    brokers,
    hasRestores,
    parts: [...PART_NAMES.filter((name) => switches.has(name)), ...drawn],
  })
}

function titleOf({ seed, scenario }: Job): string {
  return scenario === undefined ? `seed ${seed}` : `${scenario}, seed ${seed}`
}

async function runJob(job: Job): Promise<Outcome> {
  const { violation, trace, summary, hash } = await start(job)
  const isOk = violation === undefined
  const lines = values.trace || !isOk ? [...trace] : []
  lines.push(`${titleOf(job)}: ${[isOk ? 'ok' : 'FAILED', summary ?? [], `trace ${hash}`].flat().join(', ')}`)
  if (!isOk) {
    const chosen =
      job.scenario === undefined
        ? [...switches, ...(brokers === undefined ? [] : [`brokers ${brokers}`])]
        : [`scenario ${job.scenario}`]
    lines.push(
      describeFailure(violation),
      `to repeat: npm run simulate -- --${[`seed ${job.seed}`, ...chosen, 'trace'].join(' --')}`,
    )
  }
  return { isOk, text: lines.join('\n') }
}

/** Runs jobs in a process of its own, as long as the queue has any. */
function runWorker(queue: Job[], take: (outcome: Outcome) => void): Promise<undefined> {
  const worker = fork(import.meta.filename, process.argv.slice(2))
  const { promise, resolve, reject } = Promise.withResolvers<undefined>()
  let job: Job | undefined
  const next = (): void => {
    job = queue.shift()
    if (job === undefined) worker.disconnect()
    else worker.send(job)
  }
  worker.on('message', (outcome) => {
    take(outcome as Outcome)
    next()
  })
  worker.on('exit', (code, signal) => {
    if (job === undefined) resolve(undefined)
    else reject(new Error(`the process of ${titleOf(job)} ended with ${signal ?? code ?? 'nothing'}`))
  })
  next()
  return promise
}

async function main(): Promise<void> {
  if (switches.has('balanced') && (switches.has('copied') || switches.has('restores')))
    refuse('--balanced cannot be combined with --copied or --restores, whose runs move no replicas')
  const seeds = Array.from({ length: integer('runs', 1) }, (_, index) => integer('seed', 0) + index)
  const queue = seeds.flatMap((seed) => scenariosOf(seed).map((scenario) => ({ seed, scenario })))
  const count = queue.length
  let failures = 0
  const take = ({ isOk, text }: Outcome): void => {
    if (!isOk) failures++
    console.log(text)
  }
  const workers = Math.min(count, integer('jobs', 1))
  if (workers > 1) await Promise.all(Array.from({ length: workers }, () => runWorker(queue, take)))
  else for (const job of queue) take(await runJob(job))
  if (count > 1) console.log(`${count} runs, ${failures} failed`)
  process.exitCode = failures === 0 ? 0 : 1
}

if (process.send === undefined) await main()
else process.on('message', (job) => void runJob(job as Job).then((outcome) => process.send?.(outcome)))
