import assert from 'node:assert/strict'
import type { HealthReport } from '../../crds/rules/health-report.ts'
import { LeaseJudge, type JudgedBroker, type Verdict } from './lease-judge.ts'

const DURATION_MS = 6000

/** Brokers as reads show them, once a second. */
class World {
  readonly #judge = new LeaseJudge({ defaultDurationMs: DURATION_MS, maxGapMs: 2000, registrationGraceMs: 1000 })
  readonly holders = new Map<number, string>()
  readonly fenced = new Set<number>()
  readonly dead = new Set<number>()
  /** Those of the dead that say that they run. */
  readonly slow = new Set<number>()
  /** Those whose nodes are not ready. */
  readonly notReady = new Set<number>()
  /** Whether one broker's probes of another succeed. Without it, renewals carry no reports. */
  reaches: ((from: number, to: number) => boolean) | undefined
  readonly #renewals = new Map<number, number>()
  readonly #reports = new Map<number, HealthReport | undefined>()
  nowMs = 0

  constructor(count: number) {
    for (let brokerId = 1; brokerId <= count; brokerId++) this.holders.set(brokerId, `i${brokerId}`)
  }

  /** Lets time pass with a read each second; returns what was judged, with the second. */
  run(seconds: number, { isReadable = true, renewedBy = [...this.holders.keys()] } = {}): string[] {
    const judged: string[] = []
    for (let second = 0; second < seconds; second++) {
      this.nowMs += 1000
      for (const brokerId of renewedBy) {
        // Not all at the same second.
        if (!this.dead.has(brokerId) && (this.nowMs / 1000 + brokerId) % 2 === 0) {
          this.#renewals.set(brokerId, this.nowMs)
          this.#reports.set(brokerId, this.#reportOf(brokerId))
        }
      }
      if (isReadable) for (const verdict of this.read()) judged.push(this.#take(verdict))
    }
    return judged
  }

  read(): Verdict[] {
    const brokers = [...this.holders].map(([brokerId, holder]): JudgedBroker => {
      const renewTime = String(this.#renewals.get(brokerId))
      const unhealthy = this.slow.has(brokerId) ? String(Math.floor(this.nowMs / 2000)) : undefined
      const report = this.#reports.get(brokerId)
      const lease = holder === 'missing' ? undefined : { holder, renewTime, durationMs: DURATION_MS, unhealthy, report }
      return { brokerId, incarnation: `i${brokerId}`, isFenced: this.fenced.has(brokerId), lease }
    })
    const verdicts = this.#judge.observe(this.nowMs, this.nowMs + 5, brokers)
    for (const { brokerId } of brokers) {
      if (this.#judge.isAccused(brokerId)) this.#judge.sawNode(brokerId, !this.notReady.has(brokerId), this.nowMs)
    }
    return verdicts
  }

  ageOf(brokerId: number): number {
    const broker = { brokerId, incarnation: `i${brokerId}`, isFenced: this.fenced.has(brokerId), lease: undefined }
    return this.#judge.stateOf(broker, this.nowMs).age
  }

  #reportOf(brokerId: number): HealthReport | undefined {
    const { reaches } = this
    if (reaches === undefined) return undefined
    const peers = [...this.holders.keys()].filter((peerId) => peerId !== brokerId)
    const reachable = peers.filter((peerId) => !this.dead.has(peerId) && reaches(brokerId, peerId))
    return { reachable, unreachable: peers.filter((peerId) => !reachable.includes(peerId)), isDiskFull: false }
  }

  #take({ brokerId, isAlive, reason }: Verdict): string {
    if (isAlive) this.fenced.delete(brokerId)
    else this.fenced.add(brokerId)
    return `${brokerId} ${reason}`
  }
}

describe('lease judge', () => {
  it('leaves brokers alone that renew', () => {
    assert.deepEqual(new World(5).run(600), [])
  })

  it('judges one dead whose lease was not renewed for its duration, and not before', () => {
    const world = new World(3)
    world.run(10)
    world.dead.add(2)
    assert.deepEqual(world.run(6), [])
    assert.deepEqual(world.run(2), ['2 LeaseExpired'])
    assert.deepEqual(world.run(60), [], 'once')
  })

  it('lets a broker back that renews again, and only then', () => {
    const world = new World(3)
    world.run(4)
    world.dead.add(2)
    world.run(30)
    assert.deepEqual([...world.fenced], [2])
    world.dead.delete(2)
    assert.deepEqual(world.run(2), ['2 LeaseRenewed'])
    assert.deepEqual(world.run(60), [])
  })

  it('knows nothing of a fenced broker at first', () => {
    const world = new World(3)
    world.fenced.add(3)
    world.dead.add(3)
    assert.deepEqual(world.run(60), [])
    world.dead.delete(3)
    assert.deepEqual(world.run(2), ['3 LeaseRenewed'])
  })

  it('ages nobody while it can read nothing, and starts anew after that', () => {
    const world = new World(3)
    world.run(10)
    // Nobody can renew either: the store is away for a minute.
    assert.deepEqual(world.run(60, { isReadable: false, renewedBy: [] }), [])
    assert.deepEqual(world.run(5, { renewedBy: [] }), [], 'the judge is back first')
    assert.deepEqual(world.run(60), [])
  })

  it('waits for those to whom the way back opens later than to others', () => {
    for (const renewedBefore of [0, 1]) {
      const world = new World(3)
      world.run(10)
      // The last renewals come when nobody reads them any more.
      world.run(renewedBefore, { isReadable: false })
      world.run(60, { isReadable: false, renewedBy: [] })
      assert.deepEqual(world.run(20, { renewedBy: [1] }), [])
      assert.deepEqual(world.run(35, { renewedBy: [1, 2] }), [])
      assert.deepEqual(world.run(60), [])
    }
  })

  it('finds those who died in an outage, and in a short one soon', () => {
    for (const [outageSeconds, limitSeconds] of [
      [3, 12],
      [60, 70],
      [3600, 70],
    ] as const) {
      const world = new World(3)
      world.run(10)
      world.dead.add(2)
      world.run(outageSeconds, { isReadable: false, renewedBy: [] })
      assert.deepEqual(world.run(limitSeconds), ['2 LeaseExpired'], `${outageSeconds} s`)
    }
  })

  it('goes by the usual time again once a lease was renewed after an outage', () => {
    const world = new World(3)
    world.run(10)
    world.run(60, { isReadable: false, renewedBy: [] })
    world.run(4)
    world.dead.add(2)
    assert.deepEqual(world.run(8), ['2 LeaseExpired'])
  })

  it('counts no time in which it was frozen itself', () => {
    const world = new World(3)
    world.run(10)
    world.nowMs += 3_600_000
    assert.deepEqual(world.read(), [])
  })

  it('still finds the dead when a read fails now and then', () => {
    const world = new World(4)
    world.run(10)
    world.dead.add(1)
    const judged: string[] = []
    for (let round = 0; round < 5; round++) judged.push(...world.run(2), ...world.run(1, { isReadable: false }))
    assert.deepEqual(judged, ['1 LeaseExpired'])
  })

  it('waits one more duration when more than a third, and more than one, miss renewals together', () => {
    const world = new World(4)
    world.run(10)
    world.dead.add(1).add(2)
    assert.deepEqual(world.run(11), [])
    assert.deepEqual(world.run(1).sort(), ['1 LeaseExpired', '2 LeaseExpired'])
  })

  it('judges a third at once', () => {
    const world = new World(6)
    world.run(10)
    world.dead.add(1).add(2)
    assert.deepEqual(world.run(8).sort(), ['1 LeaseExpired', '2 LeaseExpired'])
  })

  it('counts as together those whose leases run out one after the other', () => {
    const world = new World(3)
    world.run(9)
    // 1 and 3 renew in the same seconds, 2 one second later.
    world.dead.add(1).add(2).add(3)
    assert.deepEqual(world.run(11), [])
  })

  it('fences one broker with a slow disk in each duration, and those that are silent at once', () => {
    const world = new World(9)
    world.run(10)
    for (const brokerId of [1, 2, 3]) {
      world.dead.add(brokerId)
      if (brokerId !== 3) world.slow.add(brokerId)
    }
    assert.deepEqual(world.run(8).sort(), ['1 LeaseExpired', '3 LeaseExpired'])
    assert.deepEqual(world.run(3), [])
    assert.deepEqual(world.run(4), ['2 LeaseExpired'])
  })

  it('takes one slow broker at a time also when one of them was slow before', () => {
    const world = new World(9)
    world.run(10)
    world.dead.add(1)
    world.slow.add(1)
    assert.deepEqual(world.run(8), ['1 LeaseExpired'])
    world.dead.clear()
    world.slow.clear()
    assert.deepEqual(world.run(60), ['1 LeaseRenewed'])
    world.dead.add(1).add(2)
    world.slow.add(1).add(2)
    assert.equal(world.run(8).length, 1)
    assert.equal(world.run(5).length, 1)
  })

  it('spares no broker that has died after it was slow', () => {
    const world = new World(9)
    world.run(10)
    world.dead.add(1).add(2)
    world.slow.add(1).add(2)
    assert.deepEqual(world.run(8), ['1 LeaseExpired'])
    world.slow.delete(2)
    assert.deepEqual(world.run(1), ['2 LeaseExpired'])
  })

  it('leaves the last ones alone: nobody could take over', () => {
    for (const count of [1, 2, 3]) {
      const world = new World(count)
      world.run(10)
      for (const brokerId of world.holders.keys()) world.dead.add(brokerId)
      assert.deepEqual(world.run(600), [], `${count} brokers`)
    }
    const world = new World(3)
    world.dead.add(1)
    assert.deepEqual(world.run(10), ['1 LeaseExpired'])
    world.dead.add(2)
    // One of the two that are left: not more than one.
    assert.deepEqual(world.run(10), ['2 LeaseExpired'])
    world.dead.add(3)
    assert.deepEqual(world.run(600), [])
    world.dead.delete(1)
    assert.deepEqual(world.run(4), ['1 LeaseRenewed', '3 LeaseExpired'])
  })

  it('ages a lease that is missing', () => {
    const world = new World(3)
    world.run(10)
    world.holders.set(2, 'missing')
    assert.deepEqual(world.run(5), [])
    assert.deepEqual(world.run(4), ['2 LeaseExpired'])
    world.holders.set(2, 'i2')
    assert.deepEqual(world.run(2), ['2 LeaseRenewed'])
  })

  it('takes a new holder for the end of the old one, after a moment for its registration', () => {
    for (const holder of ['other', '']) {
      const world = new World(1)
      world.run(10)
      world.holders.set(1, holder)
      assert.deepEqual(world.run(1), [])
      assert.deepEqual(world.run(2), ['1 LeaseTaken'], 'also of the only broker')
      assert.deepEqual(world.run(10), [], 'whoever renews it is another')
    }
  })
})

describe('lease judge, with the reports of peers', () => {
  function reporting(count: number): World {
    const world = new World(count)
    world.reaches = () => true
    world.run(10)
    return world
  }
  const outage = (world: World): string[] => world.run(60, { isReadable: false, renewedBy: [] })

  for (const [count, dead] of [
    [2, [1]],
    [3, [1]],
    [4, [1, 2]],
    [9, [1, 2, 3]],
  ] as const) {
    it(`finds ${dead.length} of ${count} who died in an outage within 5 s, also if their last renewal was not read`, () => {
      for (const unreadSeconds of [0, 2]) {
        const world = reporting(count)
        world.run(unreadSeconds, { isReadable: false })
        outage(world)
        for (const brokerId of dead) world.dead.add(brokerId)
        assert.deepEqual(
          world.run(5).sort(),
          dead.map((brokerId) => `${brokerId} LeaseExpired`),
        )
      }
    })
  }

  it('finds the dead although every read follows a gap, and lets them back', () => {
    const world = reporting(3)
    const runSlowly = (): string[] =>
      [1, 2, 3, 4].flatMap(() => [...world.run(2, { isReadable: false }), ...world.run(1)])
    world.dead.add(2)
    assert.deepEqual(runSlowly(), ['2 LeaseExpired'])
    world.dead.clear()
    assert.deepEqual(runSlowly(), ['2 LeaseRenewed'])
  })

  it('ends the grace period of one that it found dead, so that its status can say why', () => {
    const world = reporting(3)
    outage(world)
    world.dead.add(2)
    world.run(5)
    outage(world)
    world.run(1)
    assert.ok(world.ageOf(2) > 2)
    assert.ok(world.ageOf(1) < 0)
  })

  it('leaves a broker its whole lease while reads succeed', () => {
    const world = reporting(3)
    world.dead.add(2)
    assert.deepEqual(world.run(6), [])
  })

  it('leaves a broker alone that renews, although nobody reaches it and its node is not ready', () => {
    const world = reporting(3)
    world.reaches = (from, to) => from !== 2 && to !== 2
    world.notReady.add(2)
    assert.deepEqual([...world.run(30), ...outage(world), ...world.run(30)], [])
  })

  it('waits for a late broker that one peer reaches, although no node is ready', () => {
    const world = reporting(3)
    outage(world)
    world.reaches = (from, to) => from !== 1 || to !== 3
    world.notReady.add(1).add(2).add(3)
    assert.deepEqual(world.run(60, { renewedBy: [1, 2] }), [])
  })

  it('waits for a late broker when all probes fail, although no node is ready for a moment', () => {
    const world = reporting(3)
    outage(world)
    world.reaches = () => false
    world.notReady.add(1).add(2).add(3)
    assert.deepEqual(world.run(7, { renewedBy: [1, 2] }), [])
    world.notReady.clear()
    assert.deepEqual(world.run(50, { renewedBy: [1, 2] }), [])
  })

  it('needs no majority where the node stays not ready', () => {
    const world = reporting(3)
    outage(world)
    world.dead.add(3)
    assert.deepEqual(world.run(20, { renewedBy: [1] }), [])
    world.notReady.add(2).add(3)
    assert.deepEqual(world.run(8, { renewedBy: [1] }), ['3 LeaseExpired'])
    assert.deepEqual(world.run(20, { renewedBy: [1] }), [], 'the other one is only late')
  })
})
