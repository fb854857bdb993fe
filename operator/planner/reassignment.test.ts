import assert from 'node:assert/strict'
import { randomInt, SeededRandom } from '../../common/random.ts'
import { effectiveMinIsr } from '../../crds/rules/in-sync-replicas.ts'
import type { PartitionEntry } from '../../crds/types/partition-slice.ts'
import { isReassigned, originOf, targetOf } from '../../crds/rules/replica-moves.ts'
import { complete, retarget } from './reassignment.ts'

const epochOf = (brokerId: number): number => 100 + brokerId
const anyone = (): boolean => true

function entryOf(replicas: readonly number[], more: Partial<PartitionEntry> = {}): PartitionEntry {
  return {
    topicId: 'topic',
    replicas,
    brokerEpochs: replicas.map(epochOf),
    leader: replicas[0] ?? -1,
    leaderEpoch: 3,
    isr: replicas,
    elr: [],
    minIsr: 2,
    partitionEpoch: 9,
    ...more,
  }
}

describe('reassignment', () => {
  it('adds what is wanted, keeps what is to go, and ends once all that is wanted is in the ISR', () => {
    const before = entryOf([0, 1, 2])
    const moving = retarget(before, [3, 1, 4], epochOf, anyone)
    assert.deepEqual(
      moving,
      entryOf([3, 1, 4, 0, 2], {
        addingReplicas: [3, 4],
        removingReplicas: [0, 2],
        leader: 0,
        isr: [1, 0, 2],
      }),
    )
    assert.equal(complete(moving, anyone), moving, 'nothing has caught up')
    const half = { ...moving, isr: [3, 1, 0, 2] }
    assert.equal(complete(half, anyone), half)
    const whole = { ...moving, isr: [3, 1, 4, 0, 2] }
    assert.deepEqual(complete(whole, anyone), entryOf([3, 1, 4], { leader: 3, leaderEpoch: 4 }))
  })

  it('leaves the leader where it is while it stays a replica, in a new epoch', () => {
    const moving = retarget(entryOf([0, 1, 2]), [0, 1], epochOf, anyone)
    assert.deepEqual(moving.removingReplicas, [2])
    assert.equal(moving.leaderEpoch, 3)
    assert.deepEqual(complete(moving, anyone), entryOf([0, 1], { leaderEpoch: 4 }))
  })

  it('waits for a replica that stays only if the ISR would be too small, or replicas become fewer', () => {
    const ends = (origin: number[], target: number[], isr: number[], minIsr = 2): boolean =>
      !isReassigned(complete({ ...retarget(entryOf(origin, { minIsr }), target, epochOf, anyone), isr }, anyone))
    assert.equal(ends([0, 1, 2], [0, 3, 2], [0, 3, 1]), true)
    assert.equal(ends([0, 1, 2], [0, 1, 2, 3], [0, 1, 3]), true)
    assert.equal(ends([0, 1, 2], [0, 3, 2], [0, 2, 1]), false)
    assert.equal(ends([0, 1, 2], [0, 3, 2], [0, 3, 1], 3), false)
    assert.equal(ends([0, 1], [0, 1, 2], [0, 2], 3), false)
    assert.equal(ends([0, 1, 2, 3], [0, 1, 2], [0, 1, 3]), false)
  })

  it('changes the order alone at once', () => {
    assert.deepEqual(retarget(entryOf([0, 1, 2]), [2, 0, 1], epochOf, anyone), entryOf([2, 0, 1], { leader: 0 }))
  })

  it('is cancelled by going back to where it came from', () => {
    const before = entryOf([0, 1, 2])
    const moving = { ...retarget(before, [3, 4, 5], epochOf, anyone), isr: [3, 0, 1, 2] }
    const cancelled = retarget(moving, originOf(moving), epochOf, anyone)
    assert.deepEqual(cancelled, entryOf([0, 1, 2], { leaderEpoch: 4 }))
    assert.equal(isReassigned(cancelled), false)
  })

  it('changes nothing while that would leave nobody in sync, or nobody to lead', () => {
    const moving = { ...retarget(entryOf([0, 1]), [2, 3], epochOf, anyone), isr: [2], leader: 2 }
    assert.equal(retarget(moving, [0, 1], epochOf, anyone), moving)
    const whole = { ...moving, isr: [2, 3, 0, 1], leader: 0 }
    assert.equal(
      complete(whole, (brokerId) => brokerId < 2),
      whole,
    )
    assert.equal(complete(whole, (brokerId) => brokerId === 3).leader, 3)
  })

  it('is not cancelled while those to go hold what too few others have', () => {
    const moving = { ...retarget(entryOf([0, 1, 2]), [0, 1, 3], epochOf, anyone), isr: [0, 3] }
    assert.equal(retarget(moving, [0, 1, 2], epochOf, anyone), moving, 'the disk of 0 would be the only one')
    const eligible = { ...moving, isr: [0], elr: [3] }
    assert.equal(retarget(eligible, [0, 1, 2], epochOf, anyone), eligible)
    const better = { ...moving, isr: [0, 1, 3] }
    assert.deepEqual(retarget(better, [0, 1, 2], epochOf, anyone).isr, [0, 1])
  })

  it('takes no replica away while logs are compared', () => {
    const moving = { ...retarget(entryOf([0, 1]), [0, 2], epochOf, anyone), leader: -1, isr: [], recovery: 4 }
    assert.equal(retarget(moving, [0, 1], epochOf, anyone), moving, 'the ISR may have been 0 and 2')
    assert.deepEqual(retarget(moving, [3, 2], epochOf, anyone).replicas, [3, 2, 0, 1])
  })

  it('can be written to while it gets its second replica, whatever the minimum is with more', () => {
    const single = entryOf([0])
    for (const target of [[1], [0, 1, 2]]) {
      const moving = retarget(single, target, epochOf, anyone)
      assert.deepEqual([moving.isr, moving.elr, effectiveMinIsr(moving)], [[0], [], 1])
      const whole = complete({ ...moving, isr: moving.replicas }, anyone)
      assert.equal(effectiveMinIsr(whole), Math.min(2, target.length))
    }
  })

  it('keeps nobody eligible beside an ISR that is large enough without those to come', () => {
    const moving = retarget(entryOf([0, 1], { isr: [0], elr: [1], minIsr: 3 }), [0, 1, 2], epochOf, anyone)
    assert.deepEqual([effectiveMinIsr(moving), moving.isr, moving.elr], [2, [0], [1]])
  })

  it('keeps its invariants over any sequence of targets, deaths and ISR changes', () => {
    const random = new SeededRandom(5)
    for (let round = 0; round < 500; round++) {
      let entry = entryOf([0, 1, 2])
      for (let step = 0; step < 30; step++) {
        const alive = new Set([0, 1, 2, 3, 4, 5].filter(() => random.next() < 0.8))
        const canLead = (brokerId: number): boolean => alive.has(brokerId)
        const before = entry
        const target = [0, 1, 2, 3, 4, 5]
          .map((brokerId) => ({ brokerId, order: random.next() }))
          .sort((a, b) => a.order - b.order)
          .slice(0, randomInt(random, 1, 4))
          .map(({ brokerId }) => brokerId)
        const kind = randomInt(random, 0, 2)
        if (kind === 0) entry = retarget(entry, target, epochOf, canLead)
        else if (kind === 1) entry = complete(entry, canLead)
        else {
          const isr = entry.replicas.filter((id) => id === entry.leader || random.next() < 0.7)
          entry = { ...entry, isr, elr: [] }
        }
        if (entry === before) continue
        assert.ok(entry.leaderEpoch >= before.leaderEpoch)
        if (entry.leader !== before.leader) assert.equal(entry.leaderEpoch, before.leaderEpoch + 1)
        assert.equal(new Set(entry.replicas).size, entry.replicas.length)
        assert.equal(entry.brokerEpochs.length, entry.replicas.length)
        assert.ok(entry.isr.length > 0)
        const copies = Math.min(before.isr.length, effectiveMinIsr(entry))
        assert.ok(kind === 2 || entry.isr.length >= copies, 'what is committed stays on enough disks')
        assert.ok(entry.isr.includes(entry.leader), 'the leader is in the ISR')
        assert.ok(entry.isr.every((id) => entry.replicas.includes(id)))
        assert.ok(
          entry.isr.every((id) => before.isr.includes(id)) || kind === 2,
          'nobody joins the ISR but by the leader',
        )
        assert.deepEqual(
          [...targetOf(entry)].filter((id) => !entry.replicas.includes(id)),
          [],
        )
        assert.equal(retarget(entry, targetOf(entry), epochOf, canLead), entry, 'planning a plan changes nothing')
      }
    }
  })
})
