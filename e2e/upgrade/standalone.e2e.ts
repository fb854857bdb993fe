/** `ottla start` of this checkout opens a data directory that the released version wrote. */
import { rmSync } from 'node:fs'
import { WorkerClient } from '../interop/client.ts'
import { clientTraits } from '../interop/world.ts'
import { KafkaTools } from '../kafka/tools.ts'
import { createBroker } from '../lib/create-broker.ts'
import type { BrokerProcess } from '../lib/broker.ts'
import { makeRunFolder } from '../lib/paths.ts'
import { releasedCheckout } from '../lib/released.ts'
import { BROKER_CONFIG, type Clients } from './fixture.ts'
import { StoredState } from './fixtures.ts'

for (const [ending, title] of [
  ['stop', 'a clean shutdown'],
  ['kill', 'kill -9'],
] as const) {
  describe(`a standalone upgrade after ${title}`, () => {
    const state = new StoredState()
    const cleanup = new AsyncDisposableStack()
    let broker: BrokerProcess
    let clients: Clients

    before('write with the released version', async () => {
      const checkout = await releasedCheckout()
      const tools = await KafkaTools.open()
      const folder = makeRunFolder('upgrade')
      cleanup.defer(() => rmSync(folder, { recursive: true }))
      broker = await createBroker('ottla', tools, { folder, config: BROKER_CONFIG })
      await broker.start({ checkout })
      cleanup.defer(() => broker.stop())
      clients = {
        java: new WorkerClient(clientTraits.java, 'java', tools.javaArgs('client-worker', [broker.bootstrap])),
        tool: async (name, ...args) =>
          (await tools.runOk(name, ['--bootstrap-server', broker.bootstrap, ...args])).stdout,
      }
      cleanup.defer(() => clients.java.close())
      await state.write(clients)
    })
    after(() => cleanup.disposeAsync())

    // The second start reads whatever the first one migrated.
    for (const start of ['first', 'second']) {
      describe(`on the ${start} start`, () => {
        before(async () => {
          await broker[ending]()
          await broker.start()
        })
        state.defineTests(() => clients)
      })
    }
  })
}
