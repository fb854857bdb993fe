import assert from 'node:assert/strict'
import type { KeyedEntry } from '../placement.ts'
import { brokersAt, entryOf, PlannedCluster, range } from '../testing/planned-cluster.ts'

/** 12 brokers, each of which leads six full slices. Each entry of a slice belongs to another topic. */
const ENTRIES = range(64).flatMap((topic) =>
  range(72).map((slice): KeyedEntry => {
    const [leader, step] = [slice % 12, 1 + Math.floor(slice / 24)]
    const followers = [(leader + step) % 12, (leader + 2 * step) % 12]
    const replicas = [leader, ...(topic % 2 === 0 ? followers : followers.toReversed())]
    return [`t${topic}-${slice}`, entryOf(replicas), `slice-${slice}`]
  }),
)

const clusterOf = (count: number) => new PlannedCluster(brokersAt(...range(count).map(() => 'a')), ENTRIES)

/** The brokers that each slice names. */
function slicesOf({ entries }: PlannedCluster): Set<number>[] {
  const slices = Map.groupBy(entries, ([, , slice]) => slice).values()
  return [...slices].map((own) => new Set(own.flatMap(([, { replicas }]) => replicas)))
}

describe('moves in a large cluster', () => {
  it('give a new broker whole slices', async () => {
    const cluster = clusterOf(13)
    await cluster.run({ newcomers: [12] })
    assert.deepEqual(
      slicesOf(cluster)
        .filter((named) => named.has(12))
        .map(({ size }) => size),
      range(16).fill(3),
    )
    assert.deepEqual(new Set(cluster.counts('leaders')), new Set([5 * 64, 6 * 64]))
  })

  it('give the entries of a slice one replacement for a drained broker', async () => {
    const cluster = clusterOf(12).set(0, { isUsable: false })
    await cluster.run({ leaving: new Map([[0, 'Drain']]) })
    assert.ok(slicesOf(cluster).every((named) => named.size === 3 && !named.has(0)))
  })
})
