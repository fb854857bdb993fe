import assert from 'node:assert/strict'
import type { PartitionEntry } from '../../crds/types/partition-slice.ts'
import { targetOf } from '../../crds/rules/replica-moves.ts'
import { FILL_LIMITS, planFill, type FillPlan } from './fill.ts'
import { loadOf } from './placement.ts'
import { complete } from './reassignment.ts'

type Entries = Map<string, PartitionEntry>

function entriesOf(assignments: readonly (readonly number[])[]): Entries {
  const epochs = { leaderEpoch: 0, partitionEpoch: 0 }
  return new Map(
    assignments.map((replicas, partition) => {
      const brokerEpochs = replicas.map(() => 1)
      const entry = {
        topicId: 'i',
        replicas,
        brokerEpochs,
        isr: replicas,
        elr: [],
        minIsr: 1,
        leader: replicas[0] ?? -1,
      }
      return [`t-${partition}`, { ...entry, ...epochs }]
    }),
  )
}

function plan(entries: Entries, racks: readonly string[], filling: readonly number[], minMoves = 10): FillPlan {
  const brokers = racks.map((rack, brokerId) => ({ brokerId, rack, isUsable: true, isLive: true }))
  const isFilling = (id: number): boolean => filling.includes(id)
  return planFill(
    [...entries],
    { brokers, isFilling, canLead: () => true, epoch: () => 1 },
    { ...FILL_LIMITS, minMoves },
  )
}

/** Until nothing is left to do; every move ends. */
function filled(
  entries: Entries,
  racks: readonly string[],
  filling: readonly number[],
): { rounds: number; moves: number } {
  let moves = 0
  for (let rounds = 0; rounds < 100; rounds++) {
    const { changes, done } = plan(entries, racks, filling)
    if (done.length === filling.length) return { rounds, moves }
    moves += changes.size
    for (const [key, entry] of changes) {
      const { addingReplicas, removingReplicas, ...rest } = entry
      const replicas = targetOf(entry)
      entries.set(key, {
        ...rest,
        replicas,
        isr: replicas,
        brokerEpochs: replicas.map(() => 1),
        leader: replicas[0] ?? -1,
      })
    }
  }
  throw new Error('it never ends')
}

const rotated = (count: number): number[][] =>
  Array.from({ length: count }, (_, index) => [0, 1, 2].map((each) => (each + index) % 3))

describe('the share of new brokers', () => {
  it('is the average of replicas and of leaders, with as few moves as that takes', () => {
    const entries = entriesOf(rotated(40))
    const { moves } = filled(entries, ['a', 'a', 'a', 'a', 'a'], [3, 4])
    const { replicas, leaders } = loadOf([...entries.values()].map((entry) => entry.replicas))
    assert.deepEqual([replicas.get(3), replicas.get(4), moves], [24, 24, 48])
    assert.deepEqual([leaders.get(3), leaders.get(4)], [8, 8])
    for (const each of [0, 1, 2]) assert.ok((replicas.get(each) ?? 0) >= 23)
    for (const entry of entries.values()) assert.equal(new Set(entry.replicas).size, 3)
  })

  it('comes a few moves at a time', () => {
    const entries = entriesOf(rotated(40))
    const first = plan(entries, ['a', 'a', 'a', 'a'], [3], 4)
    assert.equal(first.changes.size, 4)
    for (const [key, entry] of first.changes) entries.set(key, entry)
    const second = plan(entries, ['a', 'a', 'a', 'a'], [3], 4)
    assert.deepEqual([second.changes.size, second.done], [0, []])
  })

  it('comes faster where the volumes show that replicas are small', () => {
    const brokers = [0, 1, 2, 3].map((brokerId) => ({ brokerId, rack: 'a', isUsable: true, isLive: true }))
    const facts = { brokers, isFilling: (id: number) => id === 3, canLead: () => true, epoch: () => 1 }
    const entries = [...entriesOf(rotated(512))]
    const moves = (...gibibytes: number[]): number =>
      planFill(entries, { ...facts, usedBytes: new Map(gibibytes.map((used) => used * 2 ** 30).entries()) }).changes
        .size
    assert.deepEqual([moves(0, 0, 0), moves(1, 8, 1), moves(1, 1, 500), moves(0, 0)], [256, 64, 10, 10])
  })

  it('takes no partition out of a rack', () => {
    const entries = entriesOf(Array.from({ length: 12 }, (_, index) => (index % 2 === 0 ? [0, 1] : [1, 0])))
    filled(entries, ['a', 'b', 'b'], [2])
    for (const { replicas } of entries.values()) assert.ok(replicas.includes(0), 'the only broker of rack a')
    assert.equal([...entries.values()].filter(({ replicas }) => replicas.includes(2)).length, 6)
  })

  it('does not wait for moves that can not end before a dead broker is back, nor for those that nobody leads', () => {
    const isLive = (id: number): boolean => id !== 1
    const brokers = ['a', 'a', 'a', 'a'].map((rack, brokerId) => {
      return { brokerId, rack, isUsable: true, isLive: isLive(brokerId) }
    })
    const facts = { brokers, isFilling: (id: number) => id === 3, canLead: isLive, epoch: () => 1 }
    let entries = entriesOf([...rotated(40), ...Array.from({ length: 20 }, () => [1])])
    for (const [key, entry] of entries) {
      const isr = entry.replicas.filter(isLive)
      const leader = isr[0] ?? -1
      entries.set(key, { ...entry, isr: leader < 0 ? entry.replicas : isr, leader })
    }
    let isDone = false
    for (let rounds = 0; rounds < 20 && !isDone; rounds++) {
      const { changes, done } = planFill([...entries], facts)
      isDone = done.length > 0
      assert.ok(changes.size <= FILL_LIMITS.minMoves)
      entries = new Map(
        [...entries].map(([key, before]) => {
          const entry = changes.get(key) ?? before
          const isr = entry.leader < 0 ? entry.isr : entry.replicas.filter(isLive)
          return [key, complete({ ...entry, isr }, isLive)]
        }),
      )
    }
    assert.ok(isDone)
    assert.equal(loadOf([...entries.values()].map(targetOf)).replicas.get(3), 35)
  })

  it('is nothing where others are not to have it, or there is too little', () => {
    assert.equal(plan(entriesOf(rotated(40)), ['a', 'a', 'a', 'a'], []).changes.size, 0)
    assert.deepEqual(plan(entriesOf([[0]]), ['a', 'a', 'a'], [2]), { changes: new Map(), done: [2] })
  })
})
