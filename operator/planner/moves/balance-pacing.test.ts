import assert from 'node:assert/strict'
import { IDLE, range } from '../testing/planned-cluster.ts'
import { BalancePacing } from './balance-pacing.ts'

const MOVE = { partition: 't-0', from: [0], to: [1], bytes: 4e10, goal: 'Disk' } as const

function planOf(skew: number, nearlyFull: number[] = []) {
  const brokers = [{ ...IDLE, brokerId: 0, replicas: 1, leaders: 1, sizeBytes: 1e12 }]
  const loadOf = (disk: number) => ({ brokers, skew: { disk, bytesIn: 1, bytesOut: 1 } })
  return {
    moves: [MOVE],
    stuck: [],
    obstacles: [],
    overloaded: [0],
    nearlyFull,
    before: loadOf(skew),
    after: loadOf(1.15),
  }
}

describe('the pacing of automatic balancing', () => {
  it('waits longer with a mild imbalance, unless a volume is nearly full', () => {
    const checksUntilGiving = [planOf(1.6), planOf(1.25), planOf(1.25, [0])].map((plan) => {
      const pacing = new BalancePacing()
      return 1 + range(100).findIndex(() => pacing.observe(plan)?.givers?.has(0))
    })
    assert.deepEqual(checksUntilGiving, [3, 72, 3])
  })

  it('lets a moved partition rest, and counts its bytes for a day', () => {
    const pacing = new BalancePacing()
    pacing.record([MOVE])
    const limits = range(288).map(() => pacing.observe(planOf(1.6)))
    const at = (check: number) => [limits[check - 1]?.maxBytes, limits[check - 1]?.resting?.has('t-0')]
    assert.deepEqual([11, 12, 72, 288].flatMap(at), [0, true, 6e10, true, 6e10, false, 1e11, false])
  })
})
