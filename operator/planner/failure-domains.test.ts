import assert from 'node:assert/strict'
import { randomInt, SeededRandom, type Random } from '../../common/random.ts'
import { findCollocation } from './collocation.ts'
import type { MoveGoals } from './moves/plan-moves.ts'
import { loadOf, resizeReplicas, type KeyedEntry, type PlacementBroker } from './placement.ts'
import { brokersAt, entriesOf, entryOf, pairs, placed, PlannedCluster, range } from './testing/planned-cluster.ts'

type Brokers = readonly PlacementBroker[]
type Replicas = readonly number[]

function randomBrokers(random: Random): PlacementBroker[] {
  const [racks, nodes] = [randomInt(random, 0, 2), randomInt(random, 0, 4)]
  const place = (): string => `${randomInt(random, 0, racks)}/${randomInt(random, 0, nodes)}`
  return brokersAt(...range(randomInt(random, 5, 11)).map(place))
}

function place(brokers: Brokers, partitions: number, replicas: number): Replicas[] {
  return placed(brokers, [['t', partitions, replicas]]).map(([, entry]) => entry.replicas)
}

async function settle(
  brokers: Brokers,
  entries: readonly KeyedEntry[],
  goals: MoveGoals = { repairs: true },
): Promise<Replicas[]> {
  const cluster = new PlannedCluster(brokers, entries)
  await cluster.run(goals)
  return cluster.assignments
}

/** By trying every set of usable brokers: none has fewer pairs in a rack, or as many and fewer on a node. */
function assertBestSpread(brokers: Brokers, assignments: readonly Replicas[], what: string): void {
  const score = (replicas: Replicas): number =>
    100 * pairs(brokers, replicas, 'rack') + pairs(brokers, replicas, 'node')
  const size = assignments[0]?.length ?? 0
  let sets: Replicas[] = [[]]
  for (const { brokerId } of brokers.filter(({ isUsable }) => isUsable))
    sets = sets.flatMap((set) => (set.length < size ? [set, [...set, brokerId]] : [set]))
  const best = Math.min(...sets.filter((set) => set.length === size).map(score))
  for (const replicas of assignments) assert.equal(score(replicas), best, `${what}: [${replicas.join()}]`)
}

async function forSeeds(
  check: (random: Random, brokers: Brokers, what: string) => void | Promise<void>,
): Promise<void> {
  for (let seed = 0; seed < 100; seed++) {
    const random = new SeededRandom(seed)
    await check(random, randomBrokers(random), `seed ${seed}`)
  }
}

describe('the spread over racks and nodes', () => {
  it('is the best possible for new partitions', async () => {
    await forSeeds((random, brokers, what) =>
      assertBestSpread(brokers, place(brokers, 12, randomInt(random, 2, 5)), what),
    )
  })

  it('keeps the load even on equal nodes', () => {
    const { leaders, replicas } = loadOf(place(brokersAt('a/1', 'a/1', 'a/2', 'a/2', 'a/3', 'a/3'), 12, 3))
    assert.deepEqual([new Set(leaders.values()), new Set(replicas.values())], [new Set([2]), new Set([6])])
  })

  it('counts a broker without a node as alone', () => {
    const brokers = brokersAt('a/1', 'a/1', 'a/1', 'a/1').map((each) => ({ ...each, node: undefined }))
    assert.deepEqual(place(brokers, 12, 3), place(brokersAt('a/1', 'a/2', 'a/3', 'a/4'), 12, 3))
    assert.deepEqual(findCollocation(entriesOf([[0, 1]]), brokers), { sharing: [], collocated: [] })
  })

  it('is the best possible after the replication factor was raised or lowered', async () => {
    await forSeeds((_, brokers, what) => {
      const resized = (from: number, to: number): Replicas[] =>
        place(brokers, 8, from).map((replicas) => {
          const after = resizeReplicas(brokers, loadOf([]), { replicas, isr: replicas }, to) ?? assert.fail(what)
          assert.deepEqual([after.length, after[0]], [to, replicas[0]], what)
          return after
        })
      assertBestSpread(brokers, resized(2, 4), what)
      assertBestSpread(brokers, resized(5, 3), what)
    })
    const [brokers, replicas] = [brokersAt('a/1', 'a/1', 'a/2'), [0, 1, 2]]
    assert.deepEqual(resizeReplicas(brokers, loadOf([]), { replicas, isr: replicas }, 2), [0, 2])
  })

  it('is the best possible after a drain', async () => {
    await forSeeds(async (_, all, what) => {
      const isDraining = (id: number): boolean => id >= all.length - 2
      const brokers = all.map((each) => ({ ...each, isUsable: !isDraining(each.brokerId) }))
      const leaving = new Map(
        range(all.length)
          .filter(isDraining)
          .map((id) => [id, 'Drain' as const]),
      )
      const after = await settle(brokers, entriesOf(place(all, 12, 3)), { leaving })
      assert.ok(!after.flat().some(isDraining), what)
      assertBestSpread(brokers, after, what)
    })
  })

  it('comes before the room on volumes, which comes before counts', () => {
    const withFull = (brokers: Brokers) => {
      const { replicas, leaders } = loadOf(
        place(
          brokers.map((each) => ({ ...each, isNearlyFull: each.brokerId === 0 })),
          12,
          3,
        ),
      )
      return [replicas.get(0), leaders.get(0)]
    }
    assert.deepEqual(withFull(brokersAt('a', 'b', 'c', 'a')), [undefined, undefined])
    assert.deepEqual(withFull(brokersAt('a', 'b', 'c', 'c')), [12, 3])
  })

  it('gives second brokers on each node their share', async () => {
    const brokers = brokersAt('a/1', 'a/2', 'a/3', 'a/1', 'a/2', 'a/3')
    const after = await settle(brokers, entriesOf(place(brokers.slice(0, 3), 12, 3)), { newcomers: [3, 4, 5] })
    assertBestSpread(brokers, after, 'filled')
    assert.deepEqual(new Set(loadOf(after).replicas.values()), new Set([6]))
  })
})

describe('the repair of collocated partitions', () => {
  const brokers = brokersAt('a/1', 'a/1', 'a/2', 'a/3')
  const entry = entryOf([0, 1, 2])

  it('ends with none, and costs no rack, leader or in-sync replica', async () => {
    let repaired = 0
    await forSeeds(async (random, moved, what) => {
      const unaware = moved.map((each) => ({ ...each, rack: undefined, node: undefined }))
      const before = place(unaware, 12, randomInt(random, 2, 5))
      const { collocated } = findCollocation(entriesOf(before), moved)
      repaired += collocated.length
      const after = await settle(moved, entriesOf(before))
      assert.deepEqual(findCollocation(entriesOf(after), moved).collocated, [], what)
      for (const [partition, replicas] of after.entries()) {
        const old = before[partition] ?? []
        assert.deepEqual([replicas[0], new Set(replicas).size], [old[0], old.length], what)
        assert.ok(pairs(moved, replicas, 'rack') <= pairs(moved, old, 'rack'), what)
        if (collocated.includes(`t-${partition}`))
          assert.ok(pairs(moved, replicas, 'node') < pairs(moved, old, 'node'), what)
        else assert.deepEqual(replicas, old, what)
      }
    })
    assert.ok(repaired > 100)
  })

  it('is reported until its copy ends', () => {
    const begun = entryOf([0, 3, 2, 1], { addingReplicas: [3], removingReplicas: [1] })
    assert.deepEqual(findCollocation([['t-0', begun]], brokers).collocated, ['t-0'])
  })

  it('keeps the leader, also where it is not the preferred one', async () => {
    assert.deepEqual(await settle(brokers, [['t-0', { ...entry, leader: 1 }]]), [[3, 1, 2]])
  })

  it('waits for a lagging replica, a leader, and a broker that is down or cordoned', async () => {
    for (const state of [{ isr: [0, 1] }, { leader: -1 }])
      assert.deepEqual(await settle(brokers, [['t-0', { ...entry, ...state }]]), [[0, 1, 2]])
    for (const [id, state] of [
      [2, { isLive: false }],
      [3, { isLive: false }],
      [3, { isUsable: false }],
    ] as const) {
      const changed = brokers.map((each) => (each.brokerId === id ? { ...each, ...state } : each))
      assert.deepEqual(await settle(changed, [['t-0', entry]]), [[0, 1, 2]])
    }
  })

  it('does not trade a rack for a node', async () => {
    const entries = entriesOf([[0, 1, 2, 3]])
    const uneven = brokersAt('a/1', 'a/1', 'b/2', 'b/3', 'b/4')
    assert.deepEqual(findCollocation(entries, uneven), { sharing: ['t-0'], collocated: [] })
    assert.deepEqual(await settle(uneven, entries), [[0, 1, 2, 3]])
  })
})
