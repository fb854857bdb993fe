/** `ottla start` of this checkout opens a data directory of each release and format. */
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { WorkerClient } from '../interop/client.ts'
import { clientTraits } from '../interop/world.ts'
import { KafkaTools } from '../kafka/tools.ts'
import { createBroker } from '../lib/create-broker.ts'
import type { BrokerProcess, StartOptions } from '../lib/broker.ts'
import { makeRunFolder } from '../lib/paths.ts'
import { buildsSinceFormat, FIRST_RELEASE, isRelease, releasedCheckout } from '../lib/released.ts'
import { BROKER_CONFIG, eventuallyEqual, type Clients } from './fixture.ts'
import { StoredState } from './fixtures.ts'
import { transactionVersion } from './fixtures/transactions.ts'

const ENDINGS = [
  { ending: 'stop', title: 'a clean shutdown' },
  { ending: 'kill', title: 'kill -9' },
] as const

const UPGRADES = buildsSinceFormat(1).flatMap((build) => ENDINGS.map((each) => ({ build, ...each })))

for (const { build, ending, title } of UPGRADES) {
  describe(`a standalone upgrade from ${build.name} after ${title}`, () => {
    const state = new StoredState()
    const cleanup = new AsyncDisposableStack()
    let broker: BrokerProcess
    let clients: Clients

    before('write with the released version', async () => {
      const checkout = await releasedCheckout(build.commit)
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
      assert.equal(await transactionVersion(clients), build.transactionVersion)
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

    if (isRelease(build) && build !== FIRST_RELEASE) {
      describe(`after a rollback to ${build.name}`, () => {
        before(async () => {
          await broker[ending]()
          await broker.start({ checkout: await releasedCheckout(build.commit) })
        })
        state.defineTests(() => clients)
      })
    }
  })
}

describe('a standalone rollback to 0.1.0', () => {
  it('works while features are held, and is refused once transactions are on', async () => {
    await using cleanup = new AsyncDisposableStack()
    const checkout = await releasedCheckout()
    const tools = await KafkaTools.open()
    const folder = cleanup.adopt(makeRunFolder('rollback'), (path) => rmSync(path, { recursive: true }))
    const runAtVersion = async (version: number, options: StartOptions, config = {}): Promise<void> => {
      const broker = await createBroker('ottla', tools, { folder, config })
      const tool: Clients['tool'] = async (name, ...args) =>
        (await tools.runOk(name, ['--bootstrap-server', broker.bootstrap, ...args])).stdout
      await broker.start(options)
      await eventuallyEqual(() => transactionVersion({ tool }), version).finally(() => broker.stop())
    }

    await runAtVersion(0, { checkout })
    await runAtVersion(0, {}, { 'ottla.features.finalize': 'false' })
    await runAtVersion(0, { checkout })
    await runAtVersion(2, {})
    await assert.rejects(runAtVersion(0, { checkout }), /meta\.properties has version 2/)
    await runAtVersion(2, {})
  })
})
