/**
 * `npm run simulate -- [--seed N] [--runs N] [--brokers N] [--restores] [--shares] [--streams] [--tiered] [--mirrored] [--old-source] [--mixed] [--balanced] [--plain] [--copied] [--backups] [--trace]`. Several runs are shared out to as many processes as there
 * are cores, one seed at a time.
 */
import { fork } from 'node:child_process'
import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import type { SimulationResult } from './simulation.ts'
import { InvariantViolation } from './invariants.ts'

interface Outcome {
  readonly isOk: boolean
  readonly text: string
}

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    runs: { type: 'string', default: '1' },
    brokers: { type: 'string' },
    shares: { type: 'boolean', default: false },
    streams: { type: 'boolean', default: false },
    restores: { type: 'boolean', default: false },
    tiered: { type: 'boolean', default: false },
    mirrored: { type: 'boolean', default: false },
    'old-source': { type: 'boolean', default: false },
    mixed: { type: 'boolean', default: false },
    balanced: { type: 'boolean', default: false },
    plain: { type: 'boolean', default: false },
    copied: { type: 'boolean', default: false },
    backups: { type: 'boolean', default: false },
    trace: { type: 'boolean', default: false },
  },
})

const PARTS = [
  'tiered',
  'shares',
  'streams',
  'mirrored',
  'old-source',
  'mixed',
  'balanced',
  'plain',
  'copied',
  'backups',
  'restores',
] as const

if (values.balanced && (values.copied || values.restores)) {
  console.error('--balanced cannot be combined with --copied or --restores, whose runs move no replicas')
  process.exit(2)
}

async function runSeed(seed: number): Promise<Outcome> {
  const isPlain = !PARTS.some((name) => values[name]) && values.brokers === undefined
  const isCopied = values.copied || (isPlain && seed % 32 === 4)
  // A process that only shares out seeds need not load a broker.
  const simulate =
    values.backups || (isPlain && seed % 33 === 9)
      ? (await import('./backup/backup-run.ts')).simulateBackup
      : isCopied
        ? (await import('./recovery/copy-run.ts')).simulateCopy
        : (await import('./simulation.ts')).simulate
  const result = await simulate({
    seed,
    hasRestores: values.restores,
    ...(values.plain && { transactions: false, shares: false, tiering: false, mirroring: false }),
    ...(values.shares && { shares: true }),
    ...(values.streams && { hasStreams: true }),
    ...(values.tiered && { tiering: true }),
    ...(values.mirrored && { mirroring: true }),
    ...(values['old-source'] && { mirroring: 'oldSource' as const, brokers: 3 }),
    ...(values.mixed && { isMixed: true }),
    isBalanced: values.balanced || (isPlain && seed % 32 === 17),
    ...(values.trace ? { traceLines: 1_000_000 } : {}),
    ...(values.brokers === undefined ? {} : { brokers: Number(values.brokers) }),
  })
  const isOk = result.violation === undefined
  const trace = values.trace || !isOk ? `${result.trace.join('\n')}\n` : ''
  return { isOk, text: trace + (isOk ? `seed ${seed}: ok, ${result.summary}, trace ${result.hash}` : report(result)) }
}

function report({ seed, violation, summary }: SimulationResult): string {
  const what =
    violation instanceof InvariantViolation ? `${violation.invariant}: ${violation.message}` : violation?.stack
  const flags = PARTS.map((name) => (values[name] ? ` --${name}` : '')).join('')
  return `seed ${seed}: FAILED: ${what ?? ''} (${summary})\nto repeat: npm run simulate -- --seed ${seed}${flags} --trace`
}

/** Runs seeds in a process of its own, as long as `nextSeed` gives any. */
function runWorker(nextSeed: () => number | undefined, take: (outcome: Outcome) => void): Promise<undefined> {
  const worker = fork(import.meta.filename, process.argv.slice(2))
  const { promise, resolve, reject } = Promise.withResolvers<undefined>()
  let seed: number | undefined
  const next = (): void => {
    seed = nextSeed()
    if (seed === undefined) worker.disconnect()
    else worker.send(seed)
  }
  worker.on('message', (outcome) => {
    take(outcome as Outcome)
    next()
  })
  worker.on('exit', (code, signal) => {
    if (seed === undefined) resolve(undefined)
    else reject(new Error(`the process of seed ${seed} ended with ${signal ?? code ?? 'nothing'}`))
  })
  next()
  return promise
}

async function main(): Promise<void> {
  const first = Number(values.seed)
  const end = first + Number(values.runs)
  let seed = first
  let failures = 0
  const nextSeed = (): number | undefined => (seed < end ? seed++ : undefined)
  const take = ({ isOk, text }: Outcome): void => {
    if (!isOk) failures++
    console.log(text)
  }
  const workers = Math.min(end - first, availableParallelism())
  if (workers > 1) await Promise.all(Array.from({ length: workers }, () => runWorker(nextSeed, take)))
  else for (let next = nextSeed(); next !== undefined; next = nextSeed()) take(await runSeed(next))
  if (end - first > 1) console.log(`${end - first} runs, ${failures} failed`)
  process.exitCode = failures === 0 ? 0 : 1
}

if (process.send === undefined) await main()
else process.on('message', (seed) => void runSeed(Number(seed)).then((outcome) => process.send?.(outcome)))
