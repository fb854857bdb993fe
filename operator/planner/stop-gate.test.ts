import assert from 'node:assert/strict'
import type { PartitionEntry } from '../../crds/types/partition-slice.ts'
import type { KeyedEntry } from './placement.ts'
import { isLagDangerous, judgeStop, laggingPartitions } from './stop-gate.ts'

function entry(replicas: number[], isr: number[], minIsr: number, more: Partial<PartitionEntry> = {}): KeyedEntry {
  const leader = isr[0] ?? -1
  const brokerEpochs = replicas.map(() => 1)
  const whole = {
    topicId: 't',
    replicas,
    brokerEpochs,
    leader,
    leaderEpoch: 0,
    isr,
    elr: [],
    minIsr,
    partitionEpoch: 0,
  }
  return [`t-${replicas.join('')}`, { ...whole, ...more }]
}

const facts = (dead: readonly number[] = [], offline: readonly string[] = []): Parameters<typeof judgeStop>[2] => ({
  isLive: (brokerId) => !dead.includes(brokerId),
  isOffline: (_brokerId, key) => offline.includes(key),
})

describe('the gate in front of a stop', () => {
  const cases: readonly (readonly [string, string, KeyedEntry, (readonly number[])?])[] = [
    ['all in sync, one may go', 'safe', entry([0, 1, 2], [0, 1, 2], 2)],
    ['a replica lags, and the minimum would be lost', 'wait', entry([0, 1, 2], [0, 1], 2)],
    ['a member of the ISR is dead', 'wait', entry([0, 1, 2], [0, 1, 2], 2), [1]],
    ['it is the one that lags', 'safe', entry([0, 1, 2], [1, 2], 2)],
    ['it has no replica', 'safe', entry([1, 2], [1], 2)],
    ['one replica can never keep its minimum', 'interrupted', entry([0], [0], 1)],
    ['nor can two that need two', 'interrupted', entry([0, 1], [0, 1], 2)],
    ['but the other of the two has to be in sync', 'wait', entry([0, 1], [0], 2)],
    ['the other of two is dead', 'wait', entry([0, 1], [0, 1], 1), [1]],
    ['nobody leads, so nothing is lost', 'safe', entry([0, 1, 2], [0], 2, { leader: -1 })],
    ['it serves nobody itself', 'safe', entry([0, 1, 2], [0], 2), [0]],
  ]
  for (const [what, verdict, keyed, dead] of cases) {
    it(`${what}: ${verdict}`, () => assert.equal(judgeStop(0, [keyed], facts(dead)).verdict, verdict))
  }

  it('waits if one partition has to, whatever the others say', () => {
    const entries = [entry([0], [0], 1), entry([0, 1, 2], [0, 1], 2), entry([0, 1, 2], [0, 1, 2], 2)]
    assert.deepEqual(judgeStop(0, entries, facts()), { verdict: 'wait', partitions: ['t-012'] })
  })
})

describe('a lag', () => {
  it('is told of partitions that are to be caught up with', () => {
    const lags = entry([0, 1], [1], 1)
    assert.deepEqual(laggingPartitions(0, [lags, entry([1, 0], [1, 0], 1)], facts()), ['t-01'])
    assert.deepEqual(laggingPartitions(0, [lags], facts([], ['t-01'])), [], 'it has said that it can not')
    assert.deepEqual(laggingPartitions(0, [entry([0, 1], [1], 1, { addingReplicas: [0] })], facts()), [])
    assert.deepEqual(laggingPartitions(0, [entry([0, 1], [1], 1, { leader: -1 })], facts()), [])
  })

  const cases: readonly (readonly [string, boolean, KeyedEntry])[] = [
    ['the loss of another would take the minimum', true, entry([0, 1, 2], [1, 2], 2)],
    ['enough others stay', false, entry([0, 1, 2, 3], [1, 2, 3], 2)],
    ['a minimum of one is kept by either', false, entry([0, 1, 2], [1, 2], 1)],
    ['the last other one of two', true, entry([0, 1], [1], 1)],
    ['it does not lag', false, entry([0, 1], [0, 1], 1)],
    ['one replica', false, entry([1], [1], 1)],
  ]
  for (const [what, isDangerous, keyed] of cases) {
    it(`is ${isDangerous ? '' : 'not '}dangerous: ${what}`, () => {
      assert.equal(isLagDangerous(0, [keyed], facts()), isDangerous)
    })
  }
})
