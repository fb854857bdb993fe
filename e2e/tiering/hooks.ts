/** What the tests of tiered storage share: one SeaweedFS, and the means to start clients. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { SeaweedFs } from '../../scripts/launchers/seaweedfs.ts'
import type { WorkerClient } from '../interop/client.ts'
import { findClients } from '../interop/install-clients.ts'
import { startClient } from '../interop/world.ts'
import { openJavaClients } from '../kafka/java-clients.ts'
import { KafkaTools } from '../kafka/tools.ts'
import { makeRunFolder } from '../lib/paths.ts'

interface World {
  readonly directory: string
  readonly seaweedFs: SeaweedFs
  readonly tools: KafkaTools
  readonly kcat: string
  readonly startJava: (bootstrap: string) => WorkerClient
  readonly startLibrdkafka: (bootstrap: string) => WorkerClient
}

let current: World | undefined
let hasFailed = false

export function world(): World {
  if (current === undefined) throw new Error('the suite has not started SeaweedFS')
  return current
}

export const mochaHooks: Mocha.RootHookObject = {
  async beforeAll() {
    process.env['AWS_EC2_METADATA_DISABLED'] = 'true'
    const installed = findClients()
    const tools = await KafkaTools.open()
    const javaClients = await openJavaClients(tools)
    const directory = makeRunFolder('tiering')
    current = {
      ...{ directory, tools, kcat: installed.kcat },
      seaweedFs: await SeaweedFs.start(join(directory, 'seaweedfs')),
      startJava: (bootstrap) => startClient('java', javaClients, installed, bootstrap),
      startLibrdkafka: (bootstrap) => startClient('@confluentinc/kafka-javascript', javaClients, installed, bootstrap),
    }
  },
  afterEach(this: Mocha.Context) {
    hasFailed ||= this.currentTest?.state === 'failed'
  },
  async afterAll() {
    if (current === undefined) return
    await current.seaweedFs.kill()
    if (hasFailed) console.log(`  files in ${current.directory}`)
    else rmSync(current.directory, { recursive: true })
  },
}
