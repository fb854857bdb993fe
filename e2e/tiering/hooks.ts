/** What the tests of tiered storage share: the server that OTTLA_E2E_STORE names, and the means to start clients. */
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { WorkerClient } from '../interop/client.ts'
import { findClients } from '../interop/install-clients.ts'
import { startClient } from '../interop/world.ts'
import { openJavaClients } from '../kafka/java-clients.ts'
import { KafkaTools } from '../kafka/tools.ts'
import { makeRunFolder } from '../lib/paths.ts'
import { startAzurite } from './servers/azurite.ts'
import { bucketServer, type BucketServer, type RunningServer } from './servers/bucket-server.ts'
import { startFakeGcs } from './servers/fake-gcs.ts'
import { startMinio, startSeaweedFs } from './servers/s3-servers.ts'

const SERVERS: Record<string, (directory: string) => Promise<RunningServer>> = {
  seaweedfs: startSeaweedFs,
  minio: startMinio,
  azurite: startAzurite,
  'fake-gcs': startFakeGcs,
}

export const SERVER_NAME = process.env['OTTLA_E2E_STORE'] ?? 'seaweedfs'

interface World {
  readonly directory: string
  readonly server: BucketServer
  readonly tools: KafkaTools
  readonly kcat: string
  readonly startJava: (bootstrap: string) => WorkerClient
  readonly startLibrdkafka: (bootstrap: string) => WorkerClient
}

let current: World | undefined
let hasFailed = false

export function world(): World {
  if (current === undefined) throw new Error('the suite has not started its server')
  return current
}

export const mochaHooks: Mocha.RootHookObject = {
  async beforeAll(this: Mocha.Context) {
    // The first run installs the server.
    this.timeout(1_200_000)
    const start = SERVERS[SERVER_NAME]
    if (start === undefined) throw new Error(`OTTLA_E2E_STORE must be one of ${Object.keys(SERVERS).join(', ')}`)
    process.env['METADATA_SERVER_DETECTION'] = 'none'
    process.env['AWS_EC2_METADATA_DISABLED'] = 'true'
    const installed = findClients()
    const tools = await KafkaTools.open()
    const javaClients = await openJavaClients(tools)
    const directory = makeRunFolder('tiering')
    const serverDir = join(directory, SERVER_NAME)
    mkdirSync(serverDir)
    current = {
      ...{ directory, tools, kcat: installed.kcat },
      server: bucketServer(await start(serverDir), serverDir),
      startJava: (bootstrap) => startClient('java', javaClients, installed, bootstrap),
      startLibrdkafka: (bootstrap) => startClient('@confluentinc/kafka-javascript', javaClients, installed, bootstrap),
    }
  },
  afterEach(this: Mocha.Context) {
    hasFailed ||= this.currentTest?.state === 'failed'
  },
  async afterAll() {
    if (current === undefined) return
    await current.server.stop()
    if (hasFailed) console.log(`  files in ${current.directory}`)
    else rmSync(current.directory, { recursive: true })
  },
}
