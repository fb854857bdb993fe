/**
 * `npm run simulate:mutations -- [--grep REGEXP] [--jobs N]`: checks the mutations whose name, scenario or file matches. Each runs
 * in a process of its own. This process has the correct code, and runs the controls.
 */
import { execFile } from 'node:child_process'
import { enableCompileCache } from 'node:module'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs, promisify } from 'node:util'
import pLimit from 'p-limit'
import { asError } from '../common/as-error.ts'
import { describeFailure } from './failure.ts'
import { judge, type Failure, type Mutation } from './mutation.ts'
import { MUTATIONS } from './mutations.ts'

const SCRIPT = join(import.meta.dirname, 'mutated-run.ts')
const LIMITS = { timeout: 600_000, maxBuffer: 2 ** 26 }

const { values } = parseArgs({
  options: { grep: { type: 'string', default: '' }, jobs: { type: 'string', default: String(availableParallelism()) } },
})
const pattern = new RegExp(values.grep)
const selected = MUTATIONS.filter(({ name, scenario, file }) =>
  [name, scenario, file].some((text) => pattern.test(text)),
)
if (selected.length === 0) {
  console.error(`no mutation matches ${values.grep}`)
  process.exit(2)
}

// Without a cache, loading the sources takes longer than most drills.
enableCompileCache((process.env['NODE_COMPILE_CACHE'] ??= join(tmpdir(), 'node-compile-cache')))
const { runScenario } = await import('./scenarios.ts')
const controls = new Map<string, Promise<string | undefined>>()
const oneAtATime = pLimit(1)

function runControl(scenario: string, seed: number): Promise<string | undefined> {
  const key = `${scenario} ${seed}`
  const control =
    controls.get(key) ??
    oneAtATime(runScenario, scenario, { seed }).then(({ violation }) => violation && describeFailure(violation))
  controls.set(key, control)
  return control
}

async function check(mutation: Mutation): Promise<boolean> {
  const { isCaught, text } = await promisify(execFile)(process.execPath, [SCRIPT, mutation.name], LIMITS).then(
    ({ stdout }) => judge(mutation, JSON.parse(stdout) as Failure[], runControl),
    (error: unknown) => ({ isCaught: false, text: asError(error).message }),
  )
  console.log(`${isCaught ? 'caught' : 'NOT CAUGHT'}: ${mutation.name}: ${text}`)
  return isCaught
}

const missed = (await pLimit(Number(values.jobs)).map(selected, check)).filter((isCaught) => !isCaught).length
console.log(`${selected.length} mutations, ${missed} not caught`)
process.exitCode = missed === 0 ? 0 : 1
