/** Measures the operator and the Kubernetes API at 100,000 partitions. The method is described in docs/design/benchmark-method.md. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'

import { e2eFolder } from '../../lib/paths.ts'
import { oneOf, positive } from '../options.ts'
import { describeRow, modelTable, shapeName, type Result } from './report.ts'
import type { EventName, Job, Row } from './run.ts'
import type { Shape } from './scale-cluster.ts'

const EVENTS: readonly EventName[] = ['create', 'start', 'rest', 'death', 'return', 'shutdown']
const FIRST_SHAPE: Shape = { topics: 1000, partitions: 100, brokers: 30 }
const SHAPES = [FIRST_SHAPE, { ...FIRST_SHAPE, brokers: 100 }, { topics: 20_000, partitions: 5, brokers: 30 }]

const USAGE = `usage: node e2e/bench/scale/main.ts [OPTION...]
  --topics N --partitions N --brokers N
                      one shape (default: 1000, 100 and 30); without any of them: ${SHAPES.map(shapeName).join(', ')}
  --events EVENT,...  some of ${EVENTS.join(',')}; without create, the resources of the last run are used`

interface Options {
  readonly shapes: readonly Shape[]
  readonly events: readonly EventName[]
}

/** Throws an Error with one sentence when an argument is wrong. */
function parseOptions(args: string[]): Options {
  const text = { type: 'string' } as const
  const { values } = parseArgs({ args, options: { topics: text, partitions: text, brokers: text, events: text } })
  const size = (name: keyof Shape): number => positive(`--${name}`, values[name] ?? String(FIRST_SHAPE[name]))
  const shape = { topics: size('topics'), partitions: size('partitions'), brokers: size('brokers') }
  if (shape.brokers < 3) throw new Error(`--brokers ${shape.brokers}: expected at least 3, the replication factor`)
  const hasShape = (values.topics ?? values.partitions ?? values.brokers) !== undefined
  return { shapes: hasShape ? [shape] : SHAPES, events: oneOf('--events', values.events ?? EVENTS.join(), EVENTS) }
}

async function run(job: Job): Promise<Row[]> {
  // As the chart starts the operator.
  const child = fork(join(import.meta.dirname, 'run.ts'), [JSON.stringify(job)], {
    execArgv: [...process.execArgv, '--max-semi-space-size=2'],
  })
  const rows: Row[] = []
  child.on('message', (row: Row) => {
    console.error(`  ${describeRow(row)}`)
    rows.push(row)
  })
  const [code, signal] = (await once(child, 'close')) as [number | null, string | null]
  if (code !== 0) throw new Error(`the run of ${shapeName(job.shape)} ended with ${code ?? signal}`)
  return rows
}

async function measure(shape: Shape, events: readonly EventName[]): Promise<Result> {
  const folder = join(e2eFolder, '.cache', 'bench', 'scale')
  mkdirSync(folder, { recursive: true })
  const file = join(folder, `${shape.topics}x${shape.partitions}-${shape.brokers}.jsonl`)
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
  const results: Result[] = []
  for (const shape of options.shapes) results.push(await measure(shape, options.events))
  console.log(modelTable(results))
  return 0
}

process.exitCode = await main()
