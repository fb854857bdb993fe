import assert from 'node:assert/strict'

import { ModelApi } from './model-api.ts'
import { ScaleCluster, type Figures } from './scale-cluster.ts'
import { VirtualTime } from './virtual-time.ts'

/** The most slice writes of each event. The cluster has about 100 slices, and a broker has replicas in about 14. */
const BOUNDS = [
  ['create', 190],
  ['death', 18],
  ['return', 45],
  ['shutdown', 18],
] as const

describe('the requests of a cluster of 4,000 partitions on 30 brokers', () => {
  const shape = { topics: 8, partitions: 500, brokers: 30 }
  let figures: Record<'create' | 'death' | 'return' | 'shutdown', Figures>

  before(async () => {
    using time = new VirtualTime(false)
    const cluster = new ScaleCluster(new ModelApi(time, shape.brokers), shape)
    const settled = async (event: Promise<Figures>): Promise<Figures> => {
      const result = await event
      await cluster.untilQuiet()
      return result
    }
    await time.run(async () => {
      figures = {
        create: await settled(cluster.create()),
        death: await settled(cluster.death()),
        return: await settled(cluster.return()),
        shutdown: await cluster.shutdown(),
      }
      await cluster.close()
    })
  })

  for (const [event, sliceWrites] of BOUNDS) {
    it(`are at most ${sliceWrites} slice writes and no list of all slices for the event ${event}`, () => {
      const found = figures[event]
      assert.ok(found.sliceWrites > 0 && found.sliceWrites <= sliceWrites, `${found.sliceWrites} slice writes`)
      assert.equal(found.sliceLists, 0)
    })
  }

  it('include no status of a Topic before a failover has ended', () => {
    assert.equal(figures.death.topicWrites, 0)
  })
})
