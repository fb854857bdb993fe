/** What the tests share: one JVM of clients, and one Kafka, which starts when a test first asks for it. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { compiledProgram } from '../ecosystem/java.ts'
import { WorkerClient } from '../interop/client.ts'
import { clientTraits } from '../interop/world.ts'
import { makeRunFolder } from '../lib/paths.ts'
import { Client } from './client.ts'
import { SourceKafka } from './source-kafka.ts'

interface World {
  readonly directory: string
  readonly program: WorkerClient
  kafka?: SourceKafka
}

let current: World | undefined
let cleanup = new AsyncDisposableStack()
let hasFailed = false

function world(): World {
  if (current === undefined) throw new Error('the suite has not started its clients')
  return current
}

export function connect(bootstrap: string): Client {
  return new Client(world().program, bootstrap)
}

export function newDirectory(name: string): string {
  return mkdtempSync(join(world().directory, `${name}-`))
}

/** Runs after the current test, in reverse order. */
export function defer(step: () => Promise<void> | void): void {
  cleanup.defer(step)
}

export async function sourceKafka(): Promise<SourceKafka> {
  const shared = world()
  if (shared.kafka === undefined) {
    shared.kafka = await SourceKafka.create(join(shared.directory, 'kafka'), shared.program)
    await shared.kafka.start()
    await shared.kafka.createUser()
  }
  return shared.kafka
}

export const mochaHooks: Mocha.RootHookObject = {
  async beforeAll() {
    const args = await compiledProgram(join(import.meta.dirname, 'Clients'), 'streams')
    const directory = makeRunFolder('mirroring')
    const logging = [`logFile=${join(directory, 'clients.log')}`, 'showDateTime=true', 'defaultLogLevel=warn']
    const flags = [`-Djava.io.tmpdir=${directory}`, ...logging.map((each) => `-Dorg.slf4j.simpleLogger.${each}`)]
    current = { directory, program: new WorkerClient(clientTraits.java, 'java', [...flags, ...args]) }
  },
  async afterEach(this: Mocha.Context) {
    hasFailed ||= this.currentTest?.state === 'failed'
    await using ending = cleanup
    cleanup = new AsyncDisposableStack()
    ending.defer(() => world().program.call('reset', {}))
  },
  async afterAll() {
    if (current === undefined) return
    await Promise.all([current.program.kill(), current.kafka?.broker.kill()])
    writeFileSync(join(current.directory, 'client-errors.log'), current.program.recentErrors())
    if (hasFailed) console.log(`  files in ${current.directory}`)
    else rmSync(current.directory, { recursive: true })
  },
}
