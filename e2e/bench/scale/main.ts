/** Measures the operator and the Kubernetes API at 100,000 partitions. The method is described in e2e/bench/method.md. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'

import { e2eFolder, rootFolder } from '../../lib/paths.ts'
import { describeHardware } from '../machine.ts'
import { oneOf, positive } from '../options.ts'
import { PERFORMANCE_PAGE, replaceBlock, RESULTS_PAGE } from '../output/publish.ts'
import { comparisonTable, describeRow, disagreement, modelTable, shapeName, type Result } from './report.ts'
import type { EventName, Job, Row } from './run.ts'
import type { Shape } from './scale-cluster.ts'

const EVENTS: readonly EventName[] = ['create', 'start', 'rest', 'preview', 'death', 'return', 'shutdown']
const FIRST_SHAPE: Shape = { topics: 1000, partitions: 100, brokers: 30 }
const SHAPES = [FIRST_SHAPE, { ...FIRST_SHAPE, brokers: 100 }, { topics: 20_000, partitions: 5, brokers: 30 }]
const FOLDER = join(e2eFolder, '.cache', 'bench', 'scale')

const USAGE = `usage: node e2e/bench/scale/main.ts [OPTION...]
  --topics N --partitions N --brokers N
                      one shape (default: 1000, 100 and 30); without any of them: ${SHAPES.map(shapeName).join(', ')}
  --events EVENT,...  some of ${EVENTS.join(',')}; without create, the resources of the last run are used
  --real              also run the first shape's death on a real kube-apiserver, and fail if its counts differ
  --docs              also write the figures into the documentation; takes no shape and no events`

interface Options {
  readonly shapes: readonly Shape[]
  readonly events: readonly EventName[]
  readonly real: boolean
  readonly docs: boolean
}

/** Throws an Error with one sentence when an argument is wrong. */
function parseOptions(args: string[]): Options {
  const text = { type: 'string' } as const
  const flag = { type: 'boolean', default: false } as const
  const options = { topics: text, partitions: text, brokers: text, events: text, real: flag, docs: flag }
  const { values } = parseArgs({ args, options })
  const size = (name: keyof Shape): number => positive(`--${name}`, values[name] ?? String(FIRST_SHAPE[name]))
  const shape = { topics: size('topics'), partitions: size('partitions'), brokers: size('brokers') }
  if (shape.brokers < 3) throw new Error(`--brokers ${shape.brokers}: expected at least 3, the replication factor`)
  const hasShape = (values.topics ?? values.partitions ?? values.brokers) !== undefined
  const events = oneOf('--events', values.events ?? EVENTS.join(), EVENTS)
  const { real, docs } = values
  if (real && !events.includes('death')) throw new Error('--real needs the event death')
  if (docs && (hasShape || values.events !== undefined)) throw new Error('--docs needs the default shapes and events')
  return { shapes: hasShape ? [shape] : SHAPES, events, real, docs }
}

async function run(job: Job): Promise<Row[]> {
  // The chart gives the operator the same young generation.
  const node = [
    ...process.execArgv,
    '--max-semi-space-size=2',
    join(import.meta.dirname, 'run.ts'),
    JSON.stringify(job),
  ]
  const [command, args] =
    job.isReal === true
      ? [join(import.meta.dirname, 'api-server.sh'), [process.execPath, ...node]]
      : [process.execPath, node]
  const child = spawn(command, args, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] })
  const rows: Row[] = []
  child.on('message', (row: Row) => {
    console.error(`  ${describeRow(row)}`)
    rows.push(row)
  })
  const [code, signal] = (await once(child, 'close')) as [number | null, string | null]
  if (code !== 0) throw new Error(`the run of ${shapeName(job.shape)} ended with ${code ?? signal}`)
  return rows
}

function fileOf({ topics, partitions, brokers }: Shape): string {
  return join(FOLDER, `${topics}x${partitions}-${brokers}.jsonl`)
}

async function measure(shape: Shape, events: readonly EventName[]): Promise<Result> {
  const file = fileOf(shape)
  const creates = events.includes('create') || !existsSync(file)
  console.error(`${shapeName(shape)}, modelled${creates ? '' : `, from ${file}`}`)
  const rows = creates ? await run({ shape, events: ['create'], file }) : []
  const others = events.filter((event) => event !== 'create')
  if (others.length > 0) rows.push(...(await run({ shape, events: others, file })))
  return { shape, rows }
}

async function main(): Promise<number> {
  let options: Options
  try {
    options = parseOptions(process.argv.slice(2))
  } catch (error) {
    console.error(`${(error as Error).message}\n${USAGE}`)
    return 2
  }
  const { shapes, events, real, docs } = options
  const show = async (block: string, table: string): Promise<void> => {
    console.log(`\n${table}`)
    const page = join(rootFolder, block === 'scale' ? PERFORMANCE_PAGE : RESULTS_PAGE)
    if (docs) await replaceBlock(page, block, `${table}\n\nOne run on ${describeHardware()}.`)
  }
  mkdirSync(FOLDER, { recursive: true })
  const results: Result[] = []
  for (const shape of shapes) results.push(await measure(shape, events))
  await show('scale', modelTable(results))
  const [model] = results
  if (!real || model === undefined) return 0
  const { shape } = model
  console.error(`${shapeName(shape)}, on a real API server`)
  const measured = { shape, rows: await run({ shape, events, file: fileOf(shape), isReal: true }) }
  await show('scale-real', comparisonTable(model, measured))
  const problem = disagreement(model, measured)
  if (problem !== undefined) console.error(`the real API server disagrees with the model: ${problem}`)
  return problem === undefined ? 0 : 1
}

process.exitCode = await main()
