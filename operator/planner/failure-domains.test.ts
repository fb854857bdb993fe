import assert from 'node:assert/strict'
import { randomInt, SeededRandom, type Random } from '../../common/random.ts'
import { targetOf } from '../../crds/rules/replica-moves.ts'
import type { PartitionEntry } from '../../crds/types/partition-slice.ts'
import { findCollocation, planRepair } from './collocation.ts'
import { planDrain } from './drain.ts'
import { planFill } from './fill.ts'
import { loadOf, resizeReplicas, type KeyedEntry, type PlacementBroker } from './placement.ts'
import { Placer } from './placer.ts'
import { complete } from './reassignment.ts'

type Brokers = readonly PlacementBroker[]
type Replicas = readonly number[]
type Changes = ReadonlyMap<string, PartitionEntry>

const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index)

/** One broker for each `rack/node`. */
function brokersAt(...places: readonly string[]): PlacementBroker[] {
  return places.map((place, brokerId) => {
    return { brokerId, rack: place.split('/')[0], node: place, isUsable: true, isLive: true }
  })
}

function randomBrokers(random: Random): PlacementBroker[] {
  const [racks, nodes] = [randomInt(random, 0, 2), randomInt(random, 0, 4)]
  const place = (): string => `${randomInt(random, 0, racks)}/${randomInt(random, 0, nodes)}`
  return brokersAt(...range(randomInt(random, 5, 11)).map(place))
}

function entriesOf(assignments: readonly Replicas[]): KeyedEntry[] {
  return assignments.map((replicas, partition) => {
    const epochs = { brokerEpochs: replicas.map(() => 1), leaderEpoch: 0, partitionEpoch: 0 }
    const entry = { topicId: 'i', replicas, isr: replicas, elr: [], minIsr: 1, leader: replicas[0] ?? -1, ...epochs }
    return [`t-${partition}`, entry]
  })
}

function place(brokers: Brokers, partitions: number, replicas: number): Replicas[] {
  const placement = new Placer(brokers).place({ missing: range(partitions), placed: [], replicas })
  assert.ok(placement.isPlaced)
  return [...placement.places.values()].map((each) => each.replicas)
}

const factsOf = (brokers: Brokers) => ({ brokers, canLead: () => true, epoch: () => 1, mayMove: () => true })

/** Plans and completes moves until there are none. */
function settle(start: readonly KeyedEntry[], plan: (entries: readonly KeyedEntry[]) => Changes): Replicas[] {
  let entries = start
  for (let round = 0; round < 200; round++) {
    const changes = plan(entries)
    if (changes.size === 0) return entries.map(([, { replicas }]) => replicas)
    entries = entries.map(([key, before]) => {
      const entry = changes.get(key) ?? before
      assert.ok(before.isr.every((id) => entry.isr.includes(id)))
      return [key, complete({ ...entry, isr: entry.replicas }, () => true)]
    })
  }
  assert.fail('the moves never end')
}

/** Pairs of replicas in one rack, or on one node. */
function pairs(brokers: Brokers, replicas: Replicas, level: 'rack' | 'node'): number {
  return replicas.flatMap((a) => replicas.filter((b) => a < b && brokers[a]?.[level] === brokers[b]?.[level])).length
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

function forSeeds(check: (random: Random, brokers: Brokers, what: string) => void): void {
  for (let seed = 0; seed < 100; seed++) {
    const random = new SeededRandom(seed)
    check(random, randomBrokers(random), `seed ${seed}`)
  }
}

describe('the spread over racks and nodes', () => {
  it('is the best possible for new partitions', () => {
    forSeeds((random, brokers, what) => assertBestSpread(brokers, place(brokers, 12, randomInt(random, 2, 5)), what))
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

  it('is the best possible after the replication factor was raised or lowered', () => {
    forSeeds((_, brokers, what) => {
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

  it('is the best possible after a drain, however busy the best brokers are', () => {
    forSeeds((random, all, what) => {
      const isDraining = (id: number): boolean => id >= all.length - 2
      const brokers = all.map((each) => ({ ...each, isUsable: !isDraining(each.brokerId) }))
      const limits = { maxMovesPerBroker: randomInt(random, 1, 4), maxElections: 100 }
      const after = settle(entriesOf(place(all, 12, 3)), (entries) => {
        return planDrain(entries, { ...factsOf(brokers), isDraining }, limits).changes
      })
      assert.ok(!after.flat().some(isDraining), what)
      assertBestSpread(brokers, after, what)
    })
  })

  it('never gets worse by a fill, which leaves nothing to repair that it moved', () => {
    forSeeds((_, brokers, what) => {
      const newcomer = brokers.length - 1
      const before = place(brokers.slice(0, -1), 12, 3)
      const facts = { ...factsOf(brokers), isFilling: (id: number) => id === newcomer }
      const after = settle(entriesOf(before), (entries) => planFill(entries, facts).changes)
      for (const [partition, replicas] of after.entries()) {
        for (const level of ['rack', 'node'] as const)
          assert.ok(pairs(brokers, replicas, level) <= pairs(brokers, before[partition] ?? [], level), what)
      }
      const moved = after.filter((replicas) => replicas.includes(newcomer))
      const repairs = [...planRepair(entriesOf(moved), factsOf(brokers), Infinity).values()]
      assert.ok(!repairs.some(({ removingReplicas }) => removingReplicas?.includes(newcomer)), what)
    })
  })

  it('gives second brokers on each node their share', () => {
    const brokers = brokersAt('a/1', 'a/2', 'a/3', 'a/1', 'a/2', 'a/3')
    const facts = { ...factsOf(brokers), isFilling: (id: number) => id >= 3 }
    const after = settle(entriesOf(place(brokers.slice(0, 3), 12, 3)), (entries) => planFill(entries, facts).changes)
    assertBestSpread(brokers, after, 'filled')
    assert.deepEqual(new Set(loadOf(after).replicas.values()), new Set([6]))
  })
})

describe('the repair of collocated partitions', () => {
  const brokers = brokersAt('a/1', 'a/1', 'a/2', 'a/3')
  const [[, entry] = assert.fail()] = entriesOf([[0, 1, 2]])
  const targets = (changes: Changes): Replicas[] => [...changes.values()].map(targetOf)

  it('ends with none, and costs no rack, leader or in-sync replica', () => {
    let repaired = 0
    forSeeds((random, moved, what) => {
      const unaware = moved.map((each) => ({ ...each, rack: undefined, node: undefined }))
      const before = place(unaware, 12, randomInt(random, 2, 5))
      const { collocated } = findCollocation(entriesOf(before), moved)
      repaired += collocated.length
      const after = settle(entriesOf(before), (entries) => planRepair(entries, factsOf(moved), 3))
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

  it('counts the copies in progress toward its limit, and reports them until they end', () => {
    const entries = entriesOf(range(5).map(() => [0, 1, 2]))
    const changes = planRepair(entries, factsOf(brokers), 2)
    assert.deepEqual(targets(changes), Array<Replicas>(2).fill([0, 3, 2]))
    const begun = entries.map(([key, each]): KeyedEntry => [key, changes.get(key) ?? each])
    assert.equal(planRepair(begun, factsOf(brokers), 3).size, 1)
    assert.equal(findCollocation(begun, brokers).collocated.length, 5)
  })

  it('keeps the leader, also where it is not the preferred one', () => {
    assert.deepEqual(targets(planRepair([['t-0', { ...entry, leader: 1 }]], factsOf(brokers))), [[3, 1, 2]])
  })

  it('waits for a lagging replica, a leader, and a broker that is down or cordoned', () => {
    for (const state of [{ isr: [0, 1] }, { leader: -1 }])
      assert.equal(planRepair([['t-0', { ...entry, ...state }]], factsOf(brokers)).size, 0)
    for (const [id, state] of [
      [2, { isLive: false }],
      [3, { isLive: false }],
      [3, { isUsable: false }],
    ] as const) {
      const changed = brokers.map((each) => (each.brokerId === id ? { ...each, ...state } : each))
      assert.equal(planRepair([['t-0', entry]], factsOf(changed)).size, 0)
    }
  })

  it('does not trade a rack for a node', () => {
    const entries = entriesOf([[0, 1, 2, 3]])
    const uneven = brokersAt('a/1', 'a/1', 'b/2', 'b/3', 'b/4')
    assert.deepEqual(findCollocation(entries, uneven), { sharing: ['t-0'], collocated: [] })
    assert.equal(planRepair(entries, factsOf(uneven)).size, 0)
  })
})
