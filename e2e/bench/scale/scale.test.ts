import assert from 'node:assert/strict'

import { ModelApi } from './model-api.ts'
import { ScaleCluster, type Figures } from './scale-cluster.ts'
import { VirtualTime } from './virtual-time.ts'

/** The most slice writes and lists of each event. */
const BOUNDS = [
  ['create', 90, 4],
  ['death', 50, 4],
  ['return', 140, 7],
  ['shutdown', 50, 8],
] as const

describe('the requests of a cluster of 3,000 partitions on 15 brokers', () => {
  const shape = { topics: 12, partitions: 250, brokers: 15 }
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

  for (const [event, sliceWrites, sliceLists] of BOUNDS) {
    it(`are at most ${sliceWrites} slice writes and ${sliceLists} lists of all slices for the event ${event}`, () => {
      const found = figures[event]
      assert.ok(found.sliceWrites > 0 && found.sliceWrites <= sliceWrites, `${found.sliceWrites} slice writes`)
      assert.ok(found.sliceLists <= sliceLists, `${found.sliceLists} lists`)
    })
  }
})
