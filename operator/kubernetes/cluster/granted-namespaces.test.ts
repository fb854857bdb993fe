import assert from 'node:assert/strict'
import { ApiError } from '../../../store/kubernetes/api-error.ts'
import { TestWorld } from '../testing/test-world.ts'

describe('a Cluster whose operator has no access to a granted namespace', () => {
  let world: TestWorld
  beforeEach(() => {
    world = new TestWorld({ topicNamespaces: [{ namespace: 'shop', topicPrefix: 'shop.' }] })
    world.api.refusalOf = ({ metadata }) =>
      metadata.namespace === 'shop' ? new ApiError('Unavailable', 'forbidden', 403) : undefined
  })
  afterEach(() => world.store.close())

  it('starts a recovery once it has that access, so that the Topics and Users there are not missed', async () => {
    world.giveVolumes([0, 1, 2], '10Gi')
    await world.rounds(3)
    assert.deepEqual([await world.podNames(), await world.reason('Ready')], [[], 'Recovering'])
    assert.match(await world.message('Ready'), /access to the namespace shop.*helm upgrade/)
    world.api.refusalOf = () => undefined
    await world.rounds(2)
    assert.equal((await world.podNames()).length, 3)
  })

  it('recovers without it after a minute', async () => {
    world.giveVolumes([0, 1, 2], '10Gi')
    await world.rounds(1)
    await world.time.advance(60_000)
    await world.rounds(2)
    assert.equal((await world.podNames()).length, 3)
  })

  it('starts new brokers at once, and retries the access soon', async () => {
    await world.rounds(4)
    assert.deepEqual([await world.reason('Ready'), await world.controller.reconcile()], ['BrokersReady', 'waiting'])
    world.api.refusalOf = () => undefined
    assert.equal(await world.controller.reconcile(), 'done')
  })
})
