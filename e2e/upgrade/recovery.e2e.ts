/** This checkout rebuilds the metadata from a broker directory that the released version wrote, which has no snapshot. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { WorkerClient } from '../interop/client.ts'
import { clientTraits } from '../interop/world.ts'
import { KafkaTools } from '../kafka/tools.ts'
import { createBroker } from '../lib/create-broker.ts'
import { makeRunFolder } from '../lib/paths.ts'
import { releasedCheckout } from '../lib/released.ts'
import { BROKER_CONFIG, type Clients, type Verify } from './fixture.ts'
import { groupOffsets } from './fixtures/group-offsets.ts'
import { records, topicMetadata } from './fixtures/topics.ts'

describe('a volume of the released version without any metadata', () => {
  const cleanup = new AsyncDisposableStack()
  after(() => cleanup.disposeAsync())

  it('brings back ids, records and group offsets', async () => {
    const tools = await KafkaTools.open()
    const folder = cleanup.adopt(makeRunFolder('upgrade'), (path) => rmSync(path, { recursive: true }))
    const broker = await createBroker('ottla', tools, { folder, config: BROKER_CONFIG })
    await broker.start({ checkout: await releasedCheckout() })
    cleanup.defer(() => broker.stop())
    const clients: Clients = {
      java: new WorkerClient(clientTraits.java, 'java', tools.javaArgs('client-worker', [broker.bootstrap])),
      tool: async (name, ...args) =>
        (await tools.runOk(name, ['--bootstrap-server', broker.bootstrap, ...args])).stdout,
    }
    cleanup.defer(() => clients.java.close())
    const verifiers: Verify[] = []
    for (const fixture of [records, topicMetadata, groupOffsets('classic')]) verifiers.push(await fixture(clients))

    await broker.kill()
    rmSync(join(broker.dataFolder, '..', 'metadata'), { recursive: true })
    await broker.start()
    for (const verify of verifiers) await verify(clients)
  })
})
