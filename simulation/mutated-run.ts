/**
 * `node simulation/mutated-run.ts INDEX`: runs seeds with one mutation until one fails, and prints what was found, as JSON.
 * A process of its own, since loaded code stays loaded.
 */
import { registerHooks } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { MUTATIONS } from './mutations.ts'

const index = Number(process.argv[2])
const mutation = MUTATIONS[index]
if (mutation === undefined) throw new Error(`there is no mutation ${index}`)
const url = pathToFileURL(join(import.meta.dirname, '..', mutation.file)).href
const applied: string[] = []

registerHooks({
  load(loaded, context, nextLoad) {
    const result = nextLoad(loaded, context)
    if (loaded !== url) return result
    if (!(result.source instanceof Uint8Array)) throw new Error(`${mutation.file} has no source text`)
    const parts = Buffer.from(result.source).toString().split(mutation.find)
    if (parts.length !== 2) throw new Error(`${mutation.name}: found ${parts.length - 1} times, not once`)
    applied.push(loaded)
    return { ...result, source: parts.join(mutation.replace) }
  },
})

const { simulate } = await import('./simulation.ts')
const { runDeletionDrill } = await import('./deletion-drills.ts')
if (applied.length === 0) throw new Error(`${mutation.file} was not loaded`)
let found: { seed: number; violation: string } | undefined
for (let seed = 1; seed <= mutation.seeds && found === undefined; seed++) {
  const { violation } =
    mutation.deletion !== undefined
      ? await runDeletionDrill(mutation.deletion, seed, mutation.brokers)
      : await simulate({ seed, brokers: mutation.brokers, cut: mutation.cut })
  if (violation !== undefined) found = { seed, violation: violation.message.slice(0, 200) }
}
console.log(JSON.stringify(found ?? null))
