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
const edits = mutation.also === undefined ? [mutation] : [mutation, mutation.also]
const unapplied = new Map(edits.map((edit) => [pathToFileURL(join(import.meta.dirname, '..', edit.file)).href, edit]))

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

const { simulate } = await import('./simulation.ts')
const { runDeletionDrill } = await import('./deletion-drills.ts')
const { violationOfBucketDrill } = await import('./recovery/bucket-drills.ts')
const { runWatchDrill } = await import('./watch-drills.ts')
const { simulateCopy } = await import('./recovery/copy-run.ts')
const { simulateBackup } = await import('./backup/backup-run.ts')
const run = mutation.isBackedUp === true ? simulateBackup : mutation.isCopied === true ? simulateCopy : simulate
if (unapplied.size > 0) throw new Error(`${[...unapplied.keys()].join()} was not loaded`)
let found: { seed: number; violation: string } | undefined
for (let seed = 1; seed <= mutation.seeds && found === undefined; seed++) {
  const { violation } =
    mutation.restore !== undefined
      ? await violationOfBucketDrill(mutation.restore, seed)
      : mutation.deletion !== undefined
        ? await runDeletionDrill(mutation.deletion, seed, mutation.brokers)
        : mutation.watch !== undefined
          ? await runWatchDrill(mutation.watch, seed)
          : await run({
              seed,
              brokers: mutation.brokers,
              cut: mutation.cut,
              outage: mutation.outage,
              isMixed: false,
              hasStreams: mutation.hasStreams ?? false,
              shares: mutation.shares ?? false,
              transactions: mutation.transaction ?? false,
              tiering: mutation.tiering ?? false,
              mirroring: mutation.mirroring ?? false,
            })
  if (violation !== undefined) found = { seed, violation: violation.message.slice(0, 200) }
}
console.log(JSON.stringify(found ?? null))
