import assert from 'node:assert/strict'
import { randomInt, SeededRandom } from '../../../common/random.ts'
import { targetOf } from '../../../crds/rules/replica-moves.ts'
import { brokersAt, entriesOf, entryOf, pairs, placed, PlannedCluster, range } from '../testing/planned-cluster.ts'
import { sumOf } from './loads.ts'
import { planMoves, type MoveGoals, type MovePlan } from './plan-moves.ts'

const GB = 1e9
const BALANCE = { balance: { floors: { diskShare: 0, bytesPerSecond: 0 } } }
const inRacks = (count: number, racks = 1) => brokersAt(...range(count).map((id) => String(id % racks)))
const gapOf = (counts: readonly number[]): number => Math.max(...counts) - Math.min(...counts)
const copiesIn = ({ moves }: MovePlan): number =>
  sumOf(moves, ({ from, to }) => to.filter((id) => !from.includes(id)).length)
const TOPICS = [
  ['a', 6, 3],
  ['b', 4, 3],
  ['c', 3, 3],
  ['d', 2, 3],
  ['e', 1, 3],
] as const
const OFFSETS = ['__consumer_offsets', 50, 3] as const

describe('a scale-out', () => {
  for (const racks of [1, 3]) {
    it(`spreads every topic over old and new brokers in ${racks} racks, and copies no more than their share`, async () => {
      const cluster = new PlannedCluster(inRacks(6, racks), placed(inRacks(3, racks), [...TOPICS, OFFSETS]))
      const plan = await cluster.run({ newcomers: [3, 4, 5] })
      for (const topic of [/^a/, /^b/, /^c/, /^d/, /^[a-e]/, /^_/]) {
        for (const role of ['replicas', 'leaders'] as const)
          assert.ok(
            gapOf(cluster.counts(role, topic)) <= 1,
            `${role} of ${topic}: ${cluster.counts(role, topic).join()}`,
          )
      }
      assert.equal(copiesIn(plan), 24 + 75)
      assert.deepEqual((await cluster.run(BALANCE)).moves, [])
    })
  }

  it('gives new brokers their share of the bytes too', async () => {
    const cluster = new PlannedCluster(inRacks(6, 3), placed(inRacks(3, 3), [['t', 24, 3]]))
    for (const index of range(24)) cluster.loads.set(`t-${index}`, { sizeBytes: (index < 8 ? 10 : 1) * GB })
    assert.ok((await cluster.run({ newcomers: [3, 4, 5] })).after.skew.disk <= 1.2)
  })

  it('takes no partition out of a rack', async () => {
    const cluster = new PlannedCluster(brokersAt('a', 'b', 'b'), placed(brokersAt('a', 'b'), [['t', 12, 2]]))
    await cluster.run({ newcomers: [2] })
    assert.deepEqual(
      [cluster.counts('replicas'), cluster.counts('leaders')],
      [
        [12, 6, 6],
        [4, 4, 4],
      ],
    )
  })

  it('goes on while an old broker is down', async () => {
    const entry = entryOf([0, 1, 2], { isr: [0, 2] })
    const cluster = new PlannedCluster(
      inRacks(4),
      range(40).map((index) => [`t-${index}`, entry]),
    )
    await cluster.set(1, { isLive: false }).run({ newcomers: [3] })
    assert.equal(cluster.entries.filter(([, each]) => targetOf(each).includes(3)).length, 30)
    assert.deepEqual((await cluster.run({ newcomers: [3] })).moves, [])
  })

  it('works on a shared file system that is nearly full', async () => {
    const { facts } = new PlannedCluster(inRacks(2), entriesOf([[0], [0]]))
    const reports = new Map(
      [...facts.reports].map(([id, each]) => [id, { ...each, otherBytes: 0.9 * each.capacityBytes + id }]),
    )
    assert.equal((await planMoves({ ...facts, reports }, { newcomers: [1] })).moves.length, 1)
  })
})

describe('a rebalance', () => {
  function skewed(): PlannedCluster {
    const brokers = inRacks(6, 3)
    return new PlannedCluster(brokers, [...placed(brokers.slice(3), TOPICS), ...placed(brokers.slice(0, 3), [OFFSETS])])
  }
  /** Single partitions, in turn on each broker. */
  function singles(brokerCount: number, gigabytes: readonly number[]): PlannedCluster {
    const cluster = new PlannedCluster(
      inRacks(brokerCount),
      gigabytes.flatMap((_, index) => entriesOf([[index % brokerCount]], `t${index}`)),
    )
    gigabytes.forEach((size, index) => cluster.loads.set(`t${index}-0`, { sizeBytes: size * GB }))
    return cluster
  }

  it('mends a cluster whose application topics are all on the new brokers', async () => {
    const cluster = skewed()
    await cluster.run(BALANCE)
    assert.deepEqual(cluster.counts('replicas', /^[a-e]/), [8, 8, 8, 8, 8, 8])
    assert.deepEqual(cluster.counts('leaders', /^a/), [1, 1, 1, 1, 1, 1])
    assert.equal(gapOf(cluster.counts('leaders', /^[a-e]/)), 1)
  })

  it('moves only followers of a topic that share groups read, and says so', async () => {
    const cluster = skewed()
    cluster.queues = ['a']
    const { obstacles } = await cluster.run(BALANCE)
    assert.deepEqual(
      [cluster.counts('replicas', /^a/), cluster.counts('leaders', /^a/)],
      [
        [3, 3, 3, 3, 3, 3],
        [0, 0, 0, 2, 2, 2],
      ],
    )
    assert.deepEqual(obstacles, [])
    for (const index of range(6)) cluster.loads.set(`a-${index}`, { bytesOutPerSecond: 5e7 })
    const hot = await cluster.run(BALANCE)
    assert.deepEqual(hot.moves, [])
    assert.match(hot.obstacles.join(), /stays the leader of a-\d while share groups read/)
  })

  it('moves nothing while a broker is down or has no report', async () => {
    const { facts } = skewed()
    const blind = await planMoves({ ...facts, reports: new Map([...facts.reports].slice(1)) }, BALANCE)
    const down = await skewed().set(4, { isLive: false }).run(BALANCE)
    assert.deepEqual([blind.moves, down.moves], [[], []])
    assert.match([blind.obstacles, down.obstacles].join(), /Broker 0 has no current load report.*Broker 4 is down/)
  })

  it('finds nothing to mend in what was just placed', async () => {
    for (const seed of range(40)) {
      const random = new SeededRandom(seed)
      const brokers = inRacks(randomInt(random, 3, 24), randomInt(random, 1, 4))
      const topics = range(randomInt(random, 1, 20)).map(
        (index) => [`t${index}`, randomInt(random, 1, 30), randomInt(random, 1, 3)] as const,
      )
      assert.deepEqual(
        (await new PlannedCluster(brokers, placed(brokers, topics)).run(BALANCE)).moves.length,
        0,
        `seed ${seed}`,
      )
    }
  })

  it('evens out the reads of a hot topic without a copy', async () => {
    const cluster = new PlannedCluster(inRacks(3), placed(inRacks(3), [['t', 12, 3]]))
    for (const index of [0, 3, 6]) cluster.loads.set(`t-${index}`, { sizeBytes: GB, bytesOutPerSecond: 5e7 })
    const plan = await cluster.run(BALANCE)
    assert.deepEqual([plan.before.skew.bytesOut, plan.moves.length, copiesIn(plan)], [3, 2, 0])
    assert.equal((await cluster.run(BALANCE)).before.skew.bytesOut, 1)
  })

  it('evens out a topic whose hot partitions are all that some brokers have', async () => {
    const cluster = new PlannedCluster(inRacks(3), entriesOf(range(18).map((index) => [index % 3])))
    for (const index of range(6)) cluster.loads.set(`t-${3 * index}`, { sizeBytes: GB, bytesInPerSecond: 5e7 })
    assert.deepEqual((await cluster.run(BALANCE)).after.skew, { disk: 1, bytesIn: 1, bytesOut: 1 })
  })

  it('passes a leadership along a chain of equally busy brokers', async () => {
    const assignments = ['345', '201', '210', '543', '034', '125'].map((text) => Array.from(text, Number))
    const cluster = new PlannedCluster(inRacks(6), entriesOf(assignments))
    for (const [key] of cluster.entries) cluster.loads.set(key, { sizeBytes: GB, bytesOutPerSecond: 5e7 })
    assert.deepEqual([copiesIn(await cluster.run(BALANCE)), cluster.counts('leaders')], [0, [1, 1, 1, 1, 1, 1]])
  })

  it('gives unequal volumes equal shares of their capacity', async () => {
    const cluster = singles(2, range(60).fill(1))
    cluster.capacities = [100 * GB, 200 * GB]
    await cluster.run(BALANCE)
    assert.deepEqual(cluster.counts('replicas'), [23, 37])
  })

  it('relieves a full volume whatever the budget, and overfills no other', async () => {
    const cluster = singles(3, range(27).fill(10))
    cluster.capacities = [100 * GB, 125 * GB, 150 * GB]
    const { nearlyFull } = await cluster.run({ balance: { ...BALANCE.balance, maxBytes: 0 } })
    assert.deepEqual([nearlyFull, cluster.counts('replicas')], [[0], [7, 9, 11]])
  })

  it('relieves a volume so full that its replicas lag', async () => {
    const cluster = new PlannedCluster(inRacks(3), [['t-0', entryOf([1, 0], { isr: [1] })]])
    cluster.loads.set('t-0', { sizeBytes: 99 * GB })
    cluster.capacities = [100 * GB]
    await cluster.run(BALANCE)
    assert.deepEqual(cluster.assignments, [[1, 2]])
  })

  it('names a partition that is too large for any broker, and leaves it', async () => {
    const { moves, obstacles } = await singles(3, [100, 1, 1, 1, 1, 1]).run(BALANCE)
    assert.deepEqual(moves, [])
    assert.match(obstacles.join(), /disk use of broker 0 stays at 2.89 times the mean: partition t0-0 alone has 99%/)
  })

  it('leaves load below the floors alone', async () => {
    const moved = async (diskShare: number) =>
      (await singles(2, [5, 1, 5, 1, 5, 1]).run({ balance: { floors: { diskShare, bytesPerSecond: 0 } } })).moves.length
    assert.deepEqual([await moved(0.5), await moved(0)], [0, 1])
  })

  it('moves replicas to a rack that was added', async () => {
    const cluster = new PlannedCluster(brokersAt('a', 'a', 'b', 'c'), entriesOf([[0, 1, 2]]))
    await cluster.run(BALANCE)
    assert.deepEqual(cluster.assignments, [[0, 3, 2]])
  })
})

describe('a plan for a random cluster', () => {
  function randomCluster(seed: number): [PlannedCluster, MoveGoals] {
    const random = new SeededRandom(seed)
    const upTo = (max: number): number => randomInt(random, 0, max)
    const [racks, nodes] = [upTo(3), upTo(5)]
    const brokers = brokersAt(...range(4 + upTo(6)).map(() => `${upTo(racks)}/${upTo(nodes)}`))
    const entries = range(1 + upTo(6)).flatMap((topic) => {
      const [among, replicas] = [3 + upTo(brokers.length - 4), 1 + upTo(2)]
      return entriesOf(
        range(1 + upTo(16)).map(() =>
          range(among)
            .sort(() => upTo(2) - 1)
            .slice(0, replicas),
        ),
        `t${topic}`,
      )
    })
    const cluster = new PlannedCluster(brokers, entries)
    cluster.capacities = brokers.map(() => (200 + upTo(800)) * GB)
    for (const [key] of entries) {
      cluster.loads.set(key, {
        sizeBytes: 2 ** upTo(6) * GB,
        bytesInPerSecond: 2 ** upTo(6) * 1e6,
        bytesOutPerSecond: 2 ** upTo(8) * 1e6,
      })
      if (upTo(9) === 0) cluster.pinned.add(key)
    }
    if (upTo(3) === 0) cluster.set(1, { isUsable: false })
    if (seed % 3 > 0) return [cluster, BALANCE]
    const newcomers = [brokers.length - 2, brokers.length - 1]
    if (upTo(1) === 0) return [cluster, { newcomers }]
    return [cluster.set(0, { isUsable: false, isLive: false }), { leaving: new Map([[0, 'Heal']]), repairs: true }]
  }

  it('converges, crowds nothing, keeps replication factors, and leaves pinned partitions alone', async () => {
    const goalsSeen = new Set<string>()
    for (const seed of range(150)) {
      const [cluster, goals] = randomCluster(seed)
      const what = `seed ${seed}`
      for (let round = 0; ; round++) {
        const { moves, before, after } = await cluster.run(goals)
        if (moves.length === 0) break
        assert.ok(round < 3, `${what} does not converge`)
        for (const { partition, from, to, goal } of moves) {
          goalsSeen.add(goal)
          assert.ok(!cluster.pinned.has(partition), what)
          assert.deepEqual([to.length, new Set(to).size], [from.length, from.length], what)
          assert.ok(
            to.every((id) => from.includes(id) || cluster.brokers[id]?.isUsable),
            what,
          )
          for (const level of ['rack', 'node'] as const)
            assert.ok(pairs(cluster.brokers, to, level) <= pairs(cluster.brokers, from, level), what)
        }
        for (const { brokerId, sizeBytes, capacityBytes = Infinity } of after.brokers)
          assert.ok(
            sizeBytes < capacityBytes || sizeBytes <= (before.brokers[brokerId]?.sizeBytes ?? 0),
            `${what} overfills a volume`,
          )
      }
    }
    assert.equal(goalsSeen.size, 7)
  })
})
