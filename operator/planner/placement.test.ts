import assert from 'node:assert/strict'
import { randomInt, SeededRandom } from '../../common/random.ts'
import { loadOf, resizeReplicas, type PlacementBroker } from './placement.ts'
import { Placer, type Placement } from './placer.ts'

function brokers(...racks: readonly (string | undefined)[]): PlacementBroker[] {
  return racks.map((rack, brokerId) => ({ brokerId, rack, isUsable: true, isLive: true }))
}

function placed(placement: Placement): Map<number, readonly number[]> {
  assert.ok(placement.isPlaced, JSON.stringify(placement))
  return new Map([...placement.places].map(([partition, { replicas }]) => [partition, replicas]))
}

const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index)

describe('placement', () => {
  it('spreads leaders and replicas evenly, each partition on distinct brokers', () => {
    const plan = placed(
      new Placer(brokers(undefined, undefined, undefined, undefined)).place({
        missing: range(40),
        placed: [],
        replicas: 3,
      }),
    )
    const load = loadOf(plan.values())
    assert.deepEqual([...load.leaders.values()], [10, 10, 10, 10])
    assert.deepEqual([...load.replicas.values()], [30, 30, 30, 30])
    for (const replicas of plan.values()) assert.equal(new Set(replicas).size, 3)
  })

  it('puts the replicas of a partition on different racks', () => {
    const racks = ['a', 'a', 'b', 'b', 'c', 'c']
    const plan = placed(new Placer(brokers(...racks)).place({ missing: range(30), placed: [], replicas: 3 }))
    for (const replicas of plan.values()) assert.equal(new Set(replicas.map((id) => racks[id])).size, 3)
  })

  it('spreads what a broker leads over the others when it is gone', () => {
    for (const [brokerCount, replicas] of [
      [3, 3],
      [3, 2],
      [6, 2],
      [6, 3],
    ] as const) {
      const all = brokers(...range(brokerCount).map(() => undefined))
      const ofOneTopic = placed(new Placer(all).place({ missing: range(60), placed: [], replicas }))
      const placer = new Placer(all)
      const ofMany = range(60).map(() => placed(placer.place({ missing: [0], placed: [], replicas })))
      for (const plan of [[...ofOneTopic.values()], ofMany.flatMap((topic) => [...topic.values()])]) {
        for (const dead of range(brokerCount)) {
          const leaders = loadOf(plan.map((ids) => ids.filter((id) => id !== dead))).leaders
          const most = Math.max(...leaders.values())
          assert.ok(most <= 60 / (brokerCount - 1) + 3, `${brokerCount} brokers: one leads ${most}`)
        }
      }
    }
  })

  it('honours explicit assignments and plans the others around them', () => {
    const plan = placed(
      new Placer(brokers(undefined, undefined)).place({
        missing: [0, 1],
        placed: [],
        replicas: 1,
        assignments: [[0]],
      }),
    )
    assert.deepEqual(
      [...plan],
      [
        [0, [0]],
        [1, [1]],
      ],
    )
  })

  it('uses no broker that takes no replicas, and says when there are too few', () => {
    const some = brokers(undefined, undefined).map((broker) => ({ ...broker, isUsable: broker.brokerId === 1 }))
    const request = { missing: [0, 1], placed: [], replicas: 1 }
    assert.deepEqual([...placed(new Placer(some).place(request)).values()], [[1], [1]])
    const reason = (placement: Placement): string => (placement.isPlaced ? 'placed' : placement.reason)
    assert.equal(reason(new Placer(some).place({ ...request, replicas: 2 })), 'InvalidReplicationFactor')
    assert.equal(reason(new Placer([]).place(request)), 'NoBrokers')
    const explicit = (assignments: number[][]): string => reason(new Placer(some).place({ ...request, assignments }))
    assert.equal(explicit([[7], [0]]), 'InvalidAssignment')
    assert.equal(explicit([[0, 0], [0]]), 'InvalidAssignment')
    assert.equal(explicit([[], [0]]), 'placed')
    assert.equal(explicit([[0], [0]]), 'placed')
  })

  it('gives replicas to brokers that are down only where there are not enough others', () => {
    const some = brokers(undefined, undefined, undefined).map((each) => ({ ...each, isLive: each.brokerId !== 0 }))
    const two = new Placer(some).place({ missing: [0, 1, 2], placed: [], replicas: 2 })
    for (const replicas of placed(two).values()) assert.deepEqual([...replicas].sort(), [1, 2])
    const three = new Placer(some).place({ missing: [0, 1, 2], placed: [], replicas: 3 })
    for (const replicas of placed(three).values()) assert.equal(replicas[2], 0, 'and never as leader')
    const none = new Placer(some.map((each) => ({ ...each, isLive: false }))).place({
      missing: [0],
      placed: [],
      replicas: 1,
    })
    assert.ok(!none.isPlaced && none.reason === 'NoBrokers')
  })

  it('takes replicas that are too many from brokers that are to give theirs up', () => {
    const all = brokers('a', 'a', 'a').map((each) => ({ ...each, isUsable: each.brokerId !== 0 }))
    assert.deepEqual(resizeReplicas(all, loadOf([]), { replicas: [0, 1, 2], isr: [0, 1, 2] }, 2), [1, 2])
    assert.deepEqual(resizeReplicas(all, loadOf([]), { replicas: [0, 1, 2], isr: [0, 1] }, 2), [0, 1])
  })

  it('keeps, over any sequence of topics, leaders within one of each other in a topic and everything deterministic', () => {
    for (let seed = 0; seed < 50; seed++) {
      const random = new SeededRandom(seed)
      const all = brokers(...range(randomInt(random, 1, 8)).map(() => (random.next() < 0.5 ? 'a' : 'b')))
      const placer = new Placer(all)
      const twin = new Placer(all.toReversed())
      for (let topic = 0; topic < 10; topic++) {
        const request = {
          missing: range(randomInt(random, 1, 20)),
          placed: [],
          replicas: randomInt(random, 1, all.length),
        }
        const plan = placed(placer.place(request))
        assert.deepEqual(placed(twin.place(request)), plan)
        const leaders = loadOf(plan.values()).leaders
        const counts = all.map(({ brokerId }) => leaders.get(brokerId) ?? 0)
        assert.ok(Math.max(...counts) - Math.min(...counts) <= 1, `seed ${seed}`)
        for (const replicas of plan.values()) assert.equal(new Set(replicas).size, request.replicas)
        // Planned is planned: nothing is missing any more.
        const again = placer.place({ ...request, missing: [], placed: [...plan.values()] })
        assert.equal(placed(again).size, 0)
      }
      const leaders = all.map(({ brokerId }) => placer.load.leaders.get(brokerId) ?? 0)
      assert.ok(Math.max(...leaders) - Math.min(...leaders) <= 1, `leaders of the cluster, seed ${seed}`)
    }
  })
})
