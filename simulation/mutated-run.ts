/**
 * `node simulation/mutated-run.ts NAME`: runs seeds with one mutation until one violates its invariant, and prints the failures as
 * JSON. A process of its own, since loaded code stays loaded.
 */
import { registerHooks } from 'node:module'
import { editsOf, type Failure } from './mutation.ts'
import { MUTATIONS } from './mutations.ts'

const DEFAULT_SEEDS = 20

const mutation = MUTATIONS.find(({ name }) => name === process.argv[2])
if (mutation === undefined) throw new Error(`there is no mutation "${process.argv[2]}"`)
const unapplied = new Map(editsOf(mutation).map((edit) => [new URL(`../${edit.file}`, import.meta.url).href, edit]))

registerHooks({
  load(loaded, context, nextLoad) {
    const result = nextLoad(loaded, context)
    const edit = unapplied.get(loaded)
    if (edit === undefined) return result
    if (!(result.source instanceof Uint8Array)) throw new Error(`${edit.file} has no source text`)
    const parts = Buffer.from(result.source).toString().split(edit.find)
    if (parts.length !== 2) throw new Error(`${mutation.name}: found ${parts.length - 1} times, not once`)
    unapplied.delete(loaded)
    return { ...result, source: parts.join(edit.replace) }
  },
})

const { runScenario } = await import('./scenarios.ts')
const { describeFailure, invariantOf } = await import('./failure.ts')
if (unapplied.size > 0) throw new Error(`${[...unapplied.keys()].join()} was not loaded`)
const failures: Failure[] = []
for (let seed = 1; seed <= (mutation.seeds ?? DEFAULT_SEEDS); seed++) {
  const { violation } = await runScenario(mutation.scenario, { seed })
  if (violation === undefined) continue
  const invariant = invariantOf(violation)
  failures.push({ seed, invariant, text: describeFailure(violation) })
  if (invariant === mutation.invariant) break
}
console.log(JSON.stringify(failures))
