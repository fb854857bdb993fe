/** The Go clients. They are one program, which is built into the cache when a test first needs it. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { runProgramOk } from '../../common/testing/process.ts'
import { cachedDirectory, hashOf } from '../../scripts/launchers/cache.ts'
import { requireProgram } from '../../scripts/launchers/requirements.ts'
import { WorkerClient } from './client.ts'
import { clientTraits } from './world.ts'

export const goClientNames = ['kafka-go', 'sarama', 'franz-go'] as const

export type GoClientName = (typeof goClientNames)[number]

export async function goProgram(): Promise<string> {
  const cwd = join(import.meta.dirname, 'clients', 'go')
  const sources = readdirSync(cwd).map((file) => readFileSync(join(cwd, file)))
  const built = await cachedDirectory('go-clients', hashOf(sources), (directory) => {
    requireProgram('go', 'it builds the Go clients', ['version'])
    console.error('Building the Go clients (once, about a minute)...')
    return runProgramOk('go', ['build', '-buildvcs=false', '-o', join(directory, 'readers')], {
      cwd,
      timeoutMs: 600_000,
    })
  })
  return join(built, 'readers')
}

export async function startGoClient(name: GoClientName, bootstrap: string): Promise<WorkerClient> {
  // kafka-go decodes no bytes as null.
  const traits = { ...clientTraits.java, name, emptyKeys: name !== 'kafka-go', emptyValues: name !== 'kafka-go' }
  return new WorkerClient(traits, await goProgram(), [name, bootstrap])
}
