import assert from 'node:assert/strict'
import { BrokerConfig } from '../../config/resolve.ts'
import type { PartitionEntry } from '../../crds/types/partition-slice.ts'
import type { Partition } from './partition.ts'
import { ReplicationThrottle, type ThrottledSide } from './replication-throttle.ts'

const OWN = 1
const FETCHING = 2

function throttleOf(
  side: ThrottledSide,
  replicas: string | undefined,
  rate?: string,
): { throttle: ReplicationThrottle; clock: { nowMs: number } } {
  const clock = { nowMs: 0 }
  const config = new BrokerConfig(
    rate === undefined ? {} : { staticBroker: { [`${side}.replication.throttled.rate`]: rate } },
  )
  const throttle = new ReplicationThrottle({
    side,
    brokerId: OWN,
    config: () => config,
    metadata: {
      topicConfig: () => (replicas === undefined ? {} : { [`${side}.replication.throttled.replicas`]: replicas }),
    },
    clock: { monotonicMs: () => clock.nowMs, wallMs: () => clock.nowMs },
  })
  return { throttle, clock }
}

function partition(isr: readonly number[]): Partition {
  return { topicName: 't', partition: 3, entry: { isr } } as unknown as Partition
}

const LAGGING = partition([OWN])

describe('the throttle of replication', () => {
  for (const [what, replicas, rate, isr, isThrottled] of [
    ['all replicas of the topic', '*', '0', [OWN], true],
    ['the named one', '0:1,3:1', '0', [OWN], true],
    ['no other partition', '0:1,4:1', '0', [OWN], false],
    ['no other broker', '3:2', '0', [OWN], false],
    ['nobody in sync', '*', '0', [OWN, FETCHING], false],
    ['no topic without the config', undefined, '0', [OWN], false],
    ['nothing without a rate', '*', undefined, [OWN], false],
  ] as const) {
    it(`holds back ${what}`, () => {
      for (const side of ['leader', 'follower'] as const) {
        assert.equal(throttleOf(side, replicas, rate).throttle.waitMs(partition(isr), FETCHING) > 0, isThrottled)
      }
    })
  }

  it('lets a second of bytes pass at once, and then waits until what was too much is made up for', () => {
    const { throttle, clock } = throttleOf('leader', '*', '1000')
    assert.equal(throttle.waitMs(LAGGING, FETCHING), 0)
    throttle.charge(LAGGING, FETCHING, { sizeBytes: 600, length: 1, end: 0 })
    assert.equal(throttle.waitMs(LAGGING, FETCHING), 0)
    throttle.charge(LAGGING, FETCHING, { sizeBytes: 800, length: 1, end: 0 })
    assert.equal(throttle.waitMs(LAGGING, FETCHING), 401)
    clock.nowMs += 401
    assert.equal(throttle.waitMs(LAGGING, FETCHING), 0)
    throttle.charge(LAGGING, FETCHING, { sizeBytes: 100_000, length: 1, end: 0 })
    assert.equal(throttle.waitMs(LAGGING, FETCHING), 1000, 'at most a second, so that another rate is noticed')
  })

  it('waits for ever, a second at a time, at a rate of zero', () => {
    const { throttle, clock } = throttleOf('leader', '*', '0')
    clock.nowMs = 10_000
    assert.equal(throttle.waitMs(LAGGING, FETCHING), 1000)
  })
})

describe('the throttles of moves', () => {
  const MB = 1_000_000
  const config = new BrokerConfig({
    staticBroker: { 'ottla.move.bytes.per.second': `${2 * MB}`, 'ottla.rebalance.bytes.per.second': `${MB}` },
  })

  /** Copies 10 MB for each rate of producers, in records of one byte, with a fetch every 5 ms. Returns the seconds of each. */
  function copy(side: ThrottledSide, change: Partial<PartitionEntry>, producedPerSecond: readonly number[]): number[] {
    let nowMs = 0
    const clock = { monotonicMs: () => nowMs, wallMs: () => nowMs }
    const throttle = new ReplicationThrottle({
      side,
      brokerId: OWN,
      config: () => config,
      metadata: { topicConfig: () => ({}) },
      clock,
    })
    const entry = {
      replicas: [0, OWN, FETCHING],
      isr: [0, OWN],
      addingReplicas: [FETCHING],
      minIsr: 2,
      partitionEpoch: 1,
      ...change,
    }
    const copies = producedPerSecond.map((rate) => {
      const log = { nextOffset: 0 }
      return { rate, entry, log, highWatermark: 10 * MB, followerOffset: () => log.nextOffset, seconds: Infinity }
    })
    for (; nowMs < 30_000; nowMs += 5) {
      for (const each of copies.filter(({ seconds }) => seconds === Infinity)) {
        const replica = each as unknown as Partition
        const end = (each.highWatermark += each.rate / 200)
        if (throttle.waitMs(replica, FETCHING) > 0) continue
        const length = Math.min(MB, throttle.maxBytes(replica, FETCHING), end - each.log.nextOffset)
        each.log.nextOffset += length
        throttle.charge(replica, FETCHING, { sizeBytes: length, length, end })
        if (each.log.nextOffset < end) continue
        each.seconds = nowMs / 1000
        assert.equal(throttle.waitMs(replica, FETCHING), 0, 'it is joining the ISR')
      }
    }
    return copies.map(({ seconds }) => seconds)
  }

  for (const [what, change, produced, seconds] of [
    ['limit any move', {}, [0], 5],
    ['limit a rebalance further', { rebalancing: true }, [0], 10],
    ['let a copy gain on producers that are faster than the rate', { rebalancing: true }, [20 * MB], 10],
    ['are shared by all copies', {}, [0, 20 * MB, MB], 15],
    ['spare a restarted follower', { addingReplicas: [0], rebalancing: true }, [0], 0],
    ['spare a partition below min ISR', { isr: [OWN], rebalancing: true }, [0], 0],
  ] as const) {
    it(what, () => {
      for (const side of ['leader', 'follower'] as const) {
        const taken = Math.max(...copy(side, change, produced))
        assert.ok(Math.abs(taken - seconds) < 1.2, `${side}: ${taken} s`)
      }
    })
  }
})
