/** `helm upgrade` from the released chart and image to this checkout's, under producers and consumers that verify every record. */
import assert from 'node:assert/strict'
import { BROKER_PODS, untilRolled } from '../kubernetes/lib/changes.ts'
import { Drill } from '../kubernetes/lib/drill.ts'
import { ottlaImage } from '../kubernetes/lib/images.ts'
import type { Objects, Pod } from '../kubernetes/lib/objects.ts'
import { openWorld, upgradeTo, type World } from '../kubernetes/lib/world.ts'
import { BROKER_CONFIG, eventuallyEqual, type Clients } from './fixture.ts'
import { StoredState } from './fixtures.ts'
import { transactionVersion } from './fixtures/transactions.ts'

describe('helm upgrade', () => {
  const state = new StoredState()
  const cleanup = new AsyncDisposableStack()
  let world: World
  let clients: Clients

  const connect = (): Clients => ({
    java: cleanup.adopt(world.clients.startWorker(world.bootstrap), (java) => java.close()),
    tool: (name, ...args) => world.clients.run(name, ['--bootstrap-server', world.bootstrap, ...args]),
  })

  before('write with the released version', async () => {
    world = await openWorld({ name: 'ottla-upgrade', isReleased: true, spec: { config: BROKER_CONFIG } })
    // run.sh removes the local cluster as a whole, which is quicker.
    if (!world.kubernetes.isOwn) cleanup.defer(() => world.remove())
    clients = connect()
    await state.write(clients)
  })
  after(() => cleanup.disposeAsync())

  it('rolls the operator and the brokers, turns transactions on, and loses no acknowledged record', async () => {
    const image = await ottlaImage(world.kubernetes)
    const drill = await Drill.begin(world, 'during-upgrade')
    cleanup.defer(() => drill.end())
    await drill.incident({ name: 'helm upgrade from the released version' }, async () => {
      await untilRolled(world, () => upgradeTo(world, image))
      await eventuallyEqual(() => transactionVersion(clients), 2)
    })
    await drill.end()
    assert.deepEqual(await imagesOf(world.objects, BROKER_PODS), [image, image, image])
    assert.deepEqual(new Set(await imagesOf(world.system, 'app.kubernetes.io/component=operator')), new Set([image]))
  })

  describe('afterwards', () => {
    // A new client, because the first one has cached the addresses of the old pods.
    before(() => {
      clients = connect()
    })
    state.defineTests(() => clients)
  })
})

async function imagesOf(objects: Objects, selector: string): Promise<(string | undefined)[]> {
  return (await objects.list<Pod>('pod', selector)).map(({ spec }) => spec.containers?.[0]?.image)
}
