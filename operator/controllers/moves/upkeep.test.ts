import assert from 'node:assert/strict'
import { MoveWorld } from '../testing/move-world.ts'
import { ref } from '../testing/world.ts'

describe('the upkeep of replicas', () => {
  let world: MoveWorld
  beforeEach(async () => {
    world = await MoveWorld.start(4, 12, 2)
  })
  afterEach(() => world.close())

  const setSpec = (name: string, field: string, value: unknown) =>
    world.store.patch('Broker', ref(name), [{ op: 'add', path: `/spec/${field}`, value }])
  async function after(seconds: number, condition = 'Lost'): Promise<unknown[]> {
    await world.seconds(seconds)
    return [await world.reasonOf(0, condition), ...(await world.counts())]
  }

  it('fills the brokers of a scale-out together, through a restart of the operator', async () => {
    for (const brokerId of [4, 5]) await world.announce(brokerId)
    await world.join(4)
    assert.deepEqual(await after(10), [undefined, 6, 6, 6, 6, 0, 0])
    world.isCopying = false
    await world.join(5)
    await world.restartOperator()
    await world.seconds(3)
    world.isCopying = true
    assert.deepEqual(await after(20), [undefined, 4, 4, 4, 4, 4, 4])
    assert.deepEqual((await world.store.get('Broker', ref('broker-5')))?.metadata.annotations ?? {}, {})
  })

  it('does not wait for ever for a broker that never comes', async () => {
    for (const brokerId of [4, 5]) await world.announce(brokerId)
    await world.join(4)
    assert.deepEqual(await after(35), [undefined, 5, 5, 5, 5, 4, 0])
  })

  it('moves no replica to a new broker until it has its external address', async () => {
    const endpoints = { EXTERNAL: { host: 'kafka.test', port: 9094 } }
    await setSpec('broker-0', 'endpoints', endpoints)
    await world.announce(4)
    await world.join(4)
    assert.equal((await after(5)).at(-1), 0)
    await setSpec('broker-4', 'endpoints', endpoints)
    assert.equal((await after(5)).at(-1), 4)
  })

  it('holds a drain and healing while paused, but not a failover', async () => {
    world.policy = { isPaused: true, healingDelayMs: 10_000 }
    await setSpec('broker-0', 'drain', true)
    world.running.delete(1)
    assert.deepEqual(await after(30, 'Drained'), ['Paused', 6, 6, 6, 6])
    assert.ok([...(await world.entries()).values()].every(({ leader }) => leader >= 0 && leader !== 1))
    world.policy = { healingDelayMs: 10_000 }
    assert.deepEqual(await after(20, 'Drained'), ['Drained', 0, 0, 12, 12])
  })

  it('heals only when asked and after the delay, and fills the broker when it returns', async () => {
    world.running.delete(0)
    assert.deepEqual(await after(30), [undefined, 6, 6, 6, 6])
    world.policy = { healingDelayMs: 20_000 }
    assert.deepEqual(await after(18), ['WithinDelay', 6, 6, 6, 6])
    assert.deepEqual(await after(8), ['Rebuilt', 0, 8, 8, 8])
    await world.join(0)
    assert.deepEqual(await after(8), [undefined, 6, 6, 6, 6])
  })

  it('fills a broker that returns while all its replicas are being rebuilt', async () => {
    await world.close()
    world = await MoveWorld.start(3, 8, 3)
    await world.join(3)
    world.policy = { healingDelayMs: 10_000 }
    world.isCopying = false
    world.running.delete(0)
    assert.deepEqual(await after(20), ['Rebuilding', 8, 8, 8, 8])
    await world.join(0)
    await world.seconds(5)
    world.isCopying = true
    assert.deepEqual(await after(20), [undefined, 6, 6, 6, 6])
  })

  it('does not heal while half of the brokers are down, nor at once afterwards', async () => {
    world.policy = { healingDelayMs: 20_000 }
    world.running.delete(0)
    world.running.delete(1)
    assert.deepEqual(await after(40), ['TooManyDown', 6, 6, 6, 6])
    await world.join(1)
    assert.deepEqual(await after(10), ['WithinDelay', 6, 6, 6, 6])
  })

  it('does not count an outage of the API toward the delay', async () => {
    world.policy = { healingDelayMs: 20_000 }
    world.running.delete(0)
    await world.seconds(15)
    world.isApiDown = true
    await world.seconds(15)
    world.isApiDown = false
    assert.deepEqual(await after(15), ['WithinDelay', 6, 6, 6, 6])
    assert.deepEqual(await after(12), ['Rebuilt', 0, 8, 8, 8])
  })

  it('heals although the API fails now and then', async () => {
    world.policy = { healingDelayMs: 20_000 }
    world.running.delete(0)
    for (let second = 1; second < 45; second++) {
      world.isApiDown = second % 10 === 0
      await world.seconds(1)
    }
    assert.deepEqual(await world.counts(), [0, 8, 8, 8])
  })

  it('keeps a last copy, says so, and heals the rest', async () => {
    await world.createTopic('single', { partitions: 4, replicas: 1 })
    await world.seconds(2)
    world.policy = { healingDelayMs: 10_000 }
    world.running.delete(0)
    assert.deepEqual(await after(25), ['LastCopy', 1, 9, 9, 9])
  })
})
