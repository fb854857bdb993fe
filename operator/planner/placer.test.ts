import assert from 'node:assert/strict'
import { randomInt, SeededRandom } from '../../common/random.ts'
import { MAX_ENTRIES_PER_SLICE } from '../../crds/types/partition-slice.ts'
import { loadOf, resizeReplicas, type PlacementBroker } from './placement.ts'
import { Placer, type Place, type PlacementRequest } from './placer.ts'
import type { SliceContent } from './slice-packing.ts'

type Brokers = readonly PlacementBroker[]
type Topic = readonly Place[]

const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index)

function brokersIn(count: number, racks: number): PlacementBroker[] {
  return range(count).map((brokerId) => ({ brokerId, rack: `${brokerId % racks}`, isUsable: true, isLive: true }))
}

function slicesOf(topics: readonly Topic[]): SliceContent[] {
  return [...Map.groupBy(topics.flat(), ({ slice }) => slice)].map(([name, places]) => {
    return { name, size: places.length, assignments: places.map(({ replicas }) => replicas) }
  })
}

function place(placer: Placer, partitions: number, more: Partial<PlacementRequest> = {}): Topic {
  const placement = placer.place({ missing: range(partitions), placed: [], replicas: 3, ...more })
  assert.ok(placement.isPlaced)
  return [...placement.places.values()]
}

/** Places topics in one pass. */
function create(brokers: Brokers, count: number, partitions: number, existing: readonly Topic[] = []): Topic[] {
  const placer = new Placer(brokers, slicesOf(existing))
  return range(count).map(() => place(placer, partitions))
}

const load = (places: Topic) => loadOf(places.map(({ replicas }) => replicas))
const most = (counts: ReadonlyMap<number, number>): number => Math.max(...counts.values())

/** The most slices that name one broker. */
function slicesPerDeath(topics: readonly Topic[]): number {
  return most(loadOf(slicesOf(topics).map(({ assignments }) => [...new Set(assignments.flat())])).replicas)
}

describe('the placer', () => {
  for (const [brokers, racks, partitions, bound] of [
    [30, 3, 5, 43],
    [100, 1, 100, 19],
  ] as const) {
    it(`names each of ${brokers} brokers in few slices, with ${racks} racks and topics of ${partitions}`, () => {
      const topics = create(brokersIn(brokers, racks), 20_000 / partitions, partitions)
      const mean = (3 * 20_000) / brokers
      assert.ok(slicesPerDeath(topics) <= bound, `${slicesPerDeath(topics)} slices`)
      const { replicas, leaders, successions } = load(topics.flat())
      assert.ok(most(replicas) <= 1.04 * mean, `${most(replicas)} replicas`)
      assert.equal(most(leaders), Math.ceil(mean / 3))
      for (const successors of successions.values()) {
        assert.ok(successors.size >= 8 && most(successors) <= mean / 3 / 4, [...successors.values()].join())
      }
      for (const topic of topics) {
        assert.equal(most(load(topic).leaders), Math.ceil(partitions / brokers))
        assert.ok(most(load(topic).replicas) <= Math.ceil((3 * partitions) / brokers) + 3)
      }
    })
  }

  it('gives a small cluster no more slices than its leaders need, whatever the replication factors', () => {
    for (const count of [3, 4, 5, 6, 9, 16]) {
      const random = new SeededRandom(count)
      const placer = new Placer(brokersIn(count, count % 3 === 0 ? 3 : 1))
      const topics = range(80).map(() => place(placer, randomInt(random, 1, 24), { replicas: randomInt(random, 1, 3) }))
      const needed = [...placer.load.leaders.values()].map((led) => Math.ceil(led / MAX_ENTRIES_PER_SLICE))
      assert.equal(
        slicesOf(topics).length,
        needed.reduce((a, b) => a + b),
      )
      assert.ok(most(placer.load.replicas) <= 1.1 * Math.min(...placer.load.replicas.values()), `${count} brokers`)
    }
  })

  it('packs topics that come one by one as it packs a batch', () => {
    const brokers = brokersIn(30, 3)
    const topics: Topic[] = []
    for (let count = 0; count < 30; count++) topics.push(...create(brokers, 1, 100, topics))
    assert.ok(slicesPerDeath(topics) <= slicesPerDeath(create(brokers, 30, 100)) + 1)
  })

  it('reuses the room of deleted topics', () => {
    const [brokers, random] = [brokersIn(30, 3), new SeededRandom(1)]
    let topics = create(brokers, 300, 20)
    const before = slicesPerDeath(topics)
    for (let round = 0; round < 3; round++) {
      topics = topics.filter(() => random.next() < 0.5)
      topics.push(...create(brokers, 300 - topics.length, 20, topics))
    }
    assert.ok(slicesPerDeath(topics) <= before + 2, `${slicesPerDeath(topics)} slices after ${before}`)
    assert.ok(most(load(topics.flat()).replicas) <= 1.02 * 600)
  })

  it('spreads a topic over added brokers too, and its added partitions over those that lack it', () => {
    const old = create(brokersIn(20, 3), 50, 100)
    const brokers = brokersIn(30, 3)
    const [fresh = []] = create(brokers, 1, 300, old)
    const placed = old[0] ?? []
    const added = place(new Placer(brokers, slicesOf(old)), 50, { placed: placed.map(({ replicas }) => replicas) })
    for (const [topic, mean] of [
      [fresh, 30],
      [[...placed, ...added], 15],
    ] as const) {
      const { leaders, replicas } = load(topic)
      assert.deepEqual([leaders.size, most(leaders)], [30, mean / 3])
      assert.ok(most(replicas) <= 1.2 * mean, `${most(replicas)} replicas`)
    }
  })

  it('fits a partition to the slice that was recorded for it, unless others have filled that', () => {
    const brokers = brokersIn(30, 3)
    const recorded = new Map(['broker-4-7', 'broker-5-7', 'broker-6-7'].entries())
    const slices = [
      { name: 'broker-4-7', size: 64, assignments: [[4, 8, 9]] },
      { name: 'broker-5-7', size: 1, assignments: [] },
      { name: 'broker-6-7', size: 65, assignments: [[6, 7, 8]] },
    ]
    const [first, second, third] = place(new Placer(brokers, slices), 3, { recorded })
    assert.deepEqual(
      [first?.slice, first?.replicas[0], new Set(first?.replicas)],
      ['broker-4-7', 4, new Set([4, 8, 9])],
    )
    assert.deepEqual([second?.slice, second?.replicas[0]], ['broker-5-7', 5])
    assert.notEqual(third?.slice, 'broker-6-7')
  })

  it('never accepts a dead or cordoned broker, or a crowded rack or node, to fit a slice', () => {
    for (let seed = 0; seed < 4; seed++) {
      const random = new SeededRandom(seed)
      const count = randomInt(random, 17, 40)
      const topics: Topic[] = []
      for (let pass = 0; pass < 4; pass++) {
        // Racks are unequal, and brokers move between passes.
        const brokers = range(count).map((brokerId) => {
          const rack = `${Math.min(seed % 4, randomInt(random, 0, 4))}`
          const node = `${rack}/${randomInt(random, 0, 2)}`
          return { brokerId, rack, node, isUsable: random.next() < 0.9, isLive: random.next() < 0.9 }
        })
        const live = brokers.filter(({ isLive }) => isLive)
        const risk = (replicas: readonly number[]): number[] => {
          const own = replicas.map((id) => brokers[id] ?? assert.fail())
          assert.ok(own.every(({ isUsable, isLive }) => isUsable && isLive))
          const pairs = (level: 'rack' | 'node'): number =>
            own.flatMap((a) => own.filter((b) => a[level] === b[level])).length
          return [new Set(replicas).size, pairs('rack'), pairs('node')]
        }
        const placer = new Placer(brokers, slicesOf(topics))
        for (const replicas of [3, 1, 2, 4, 3]) {
          const topic = place(placer, 40, { replicas })
          for (const each of topic) {
            const leader = each.replicas.slice(0, 1)
            const safest = resizeReplicas(live, loadOf([]), { replicas: leader, isr: leader }, replicas)
            assert.deepEqual(risk(each.replicas), risk(safest ?? []), `seed ${seed}`)
          }
          topics.push(topic)
        }
      }
      assert.ok(slicesOf(topics).every(({ size }) => size <= MAX_ENTRIES_PER_SLICE))
    }
  })
})
