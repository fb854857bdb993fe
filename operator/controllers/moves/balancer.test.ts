import assert from 'node:assert/strict'
import { MoveWorld } from '../testing/move-world.ts'
import { ref } from '../testing/world.ts'

const SKEWED = [12, 12, 0]
const EVEN = [8, 8, 8]

describe('the balancer', () => {
  let world: MoveWorld
  /** Checks are 2 s apart. */
  beforeEach(async () => {
    world = await MoveWorld.start(2, 12, 2)
    await world.join(2)
    await world.seconds(3)
  })
  afterEach(() => world.close())

  async function after(seconds: number): Promise<unknown[]> {
    await world.seconds(seconds)
    const { reason, rebalance } = await world.balance()
    return [reason, rebalance?.state, await world.counts()]
  }
  const layout = async () =>
    [...(await world.entries())].map(([key, { replicas, leader, rebalancing }]) => [key, replicas, leader, rebalancing])

  it('only reports by default, and not at all when disabled', async () => {
    assert.deepEqual(await after(40), ['Skewed', undefined, SKEWED])
    world.policy = { balancing: { mode: 'Disabled' } }
    assert.deepEqual(await after(3), [undefined, undefined, SKEWED])
  })

  it('does what it previewed', async () => {
    await world.request({ preview: 'p' })
    assert.deepEqual(await after(2), ['Skewed', undefined, SKEWED])
    await world.request({ execute: 'e' })
    assert.deepEqual(await after(8), ['Balanced', 'Done', EVEN])
    const { preview = assert.fail(), rebalance, spec, load } = await world.balance()
    assert.deepEqual([spec, preview.bytes, rebalance?.doneBytes, load], [{}, 8000, 8000, preview.after])
    for (const { partition, to } of preview.moves) {
      const { replicas, leader } = await world.entry(partition)
      assert.deepEqual([replicas, leader], [to, to[0]])
    }
  })

  for (const isRestarted of [false, true]) {
    it(`takes unfinished copies back on a cancel${isRestarted ? ', also those of the previous operator' : ''}`, async () => {
      const before = await layout()
      world.isCopying = false
      await world.request({ execute: 'e' })
      assert.deepEqual(await after(3), ['Rebalancing', 'Running', [12, 12, 8]])
      if (isRestarted) await world.restartOperator()
      await world.request({ cancel: true })
      assert.deepEqual(await after(4), ['Skewed', 'Cancelled', SKEWED])
      assert.deepEqual([(await world.balance()).spec, await layout()], [{}, before])
    })
  }

  it('restores the preferred leaders on a cancel after a failover', async () => {
    const assignments = async () => (await layout()).map(([, replicas]) => replicas)
    const before = await assignments()
    world.isCopying = false
    await world.request({ execute: 'e' })
    await world.seconds(3)
    world.running.delete(0)
    await world.seconds(8)
    await world.request({ cancel: true })
    await world.seconds(4)
    assert.deepEqual(await assignments(), before)
  })

  it('takes the copies back when their request is deleted', async () => {
    world.isCopying = false
    await world.request({ execute: 'e' })
    await world.seconds(3)
    await world.store.delete('ClusterBalance', ref('ottla'))
    assert.deepEqual(await after(4), ['Skewed', 'Cancelled', SKEWED])
  })

  it('shows and cancels copies that have outlived their status', async () => {
    world.isCopying = false
    await world.request({ execute: 'e' })
    await world.seconds(3)
    await world.store.delete('ClusterBalance', ref('ottla'))
    await world.restartOperator()
    await world.seconds(3)
    await world.request({ preview: 'p' })
    await world.seconds(2)
    assert.match((await world.balance()).preview?.obstacles[0] ?? '', /still in progress \(8\)/)
    await world.request({ cancel: true })
    assert.deepEqual(await after(4), ['Skewed', 'Cancelled', SKEWED])
  })

  it('finishes a request after a pause and a restart of the operator', async () => {
    world.policy = { isPaused: true }
    await world.request({ execute: 'e' })
    assert.deepEqual(await after(5), ['Rebalancing', 'Waiting', SKEWED])
    world.policy = {}
    world.isCopying = false
    await world.seconds(2)
    await world.restartOperator()
    assert.deepEqual(await after(3), ['Rebalancing', 'Running', [12, 12, 8]])
    world.isCopying = true
    assert.deepEqual(await after(8), ['Balanced', 'Done', EVEN])
    assert.equal((await world.balance()).rebalance?.doneBytes, 8000)
  })

  for (const [what, distortion] of Object.entries({
    stale: { measuredAt: '2025-01-01T00:00:00Z' },
    undated: { measuredAt: 'now' },
    'of another process': { incarnation: 'old' },
    'without a capacity': { capacityBytes: 0 },
    'larger than its volume': { capacityBytes: 100 },
    'of absurd traffic': { unlisted: { sizeBytes: 0, bytesInPerSecond: 1e15, bytesOutPerSecond: 0 } },
  })) {
    it(`moves nothing on a report that is ${what}`, async () => {
      world.distortion = distortion
      assert.deepEqual(await after(3), ['LoadUnknown', undefined, SKEWED])
      await world.request({ execute: 'e' })
      assert.deepEqual(await after(3), ['Rebalancing', 'Waiting', SKEWED])
      world.distortion = {}
      assert.deepEqual(await after(8), ['Balanced', 'Done', EVEN])
    })
  }

  it('acts by itself when enabled, but not soon after its start or a cancel', async () => {
    world.policy = { balancing: { mode: 'Enabled' } }
    world.isCopying = false
    assert.deepEqual(await after(10), ['Skewed', undefined, SKEWED])
    assert.deepEqual(await after(15), ['Rebalancing', 'Running', [12, 12, 8]])
    await world.request({ cancel: true })
    assert.deepEqual(await after(20), ['Skewed', 'Cancelled', SKEWED])
    world.isCopying = true
    assert.deepEqual(await after(15), ['Balanced', 'Done', EVEN])
  })

  it('ignores a short peak, and lets a moved partition rest', async () => {
    await world.request({ execute: 'e' })
    await world.seconds(8)
    await world.restartOperator()
    world.policy = { balancing: { mode: 'Enabled' } }
    await world.seconds(30)
    const ledBy = async (brokerId: number) =>
      [...(await world.entries())].filter(([, { leader }]) => leader === brokerId).map(([key]) => key)
    const heat = async (keys: readonly string[], seconds: number): Promise<number[]> => {
      for (const key of keys) world.loads.set(key, { bytesOutPerSecond: 5e7 })
      await world.seconds(seconds)
      world.loads.clear()
      await world.seconds(4)
      return await Promise.all(keys.map(async (key) => (await world.entry(key)).leader))
    }
    const hot = (await ledBy(0)).slice(0, 3)
    assert.deepEqual(await heat(hot, 3), [0, 0, 0])
    const leaders = await heat(hot, 12)
    assert.deepEqual(leaders.toSorted(), [0, 1, 2])
    const moved = hot[leaders.indexOf(1)] ?? ''
    world.loads.set(moved, { bytesOutPerSecond: 5e7 })
    assert.notDeepEqual(
      await heat(
        (await ledBy(1)).filter((key) => key !== moved),
        12,
      ),
      [1, 1, 1, 1],
    )
    assert.equal((await world.entry(moved)).leader, 1)
  })

  it('places no new partition on a nearly full volume', async () => {
    world.distortion = { otherBytes: 0.9e12 }
    await world.seconds(3)
    await world.createTopic('u', { partitions: 3, replicas: 2 })
    await world.seconds(2)
    assert.deepEqual(await world.counts(), [12, 15, 3])
  })
})
