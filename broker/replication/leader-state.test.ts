import assert from 'node:assert/strict'
import type { PartitionEntry } from '../../crds/types/partition-slice.ts'
import { LeaderState, type FollowerProgress } from './leader-state.ts'

const A = 0
const B = 1
const C = 2
const EPOCHS = [10, 11, 12]

function entryOf(more: Partial<PartitionEntry> = {}): PartitionEntry {
  return {
    topicId: 'topic',
    replicas: [A, B, C],
    brokerEpochs: EPOCHS,
    leader: A,
    leaderEpoch: 5,
    isr: [A, B, C],
    elr: [],
    minIsr: 2,
    partitionEpoch: 7,
    ...more,
  }
}

function leaderOf(entry: PartitionEntry, epochStartOffset = 100): LeaderState {
  return new LeaderState(A, entry, epochStartOffset, 0)
}

function at(flushedOffset: number, logStartOffset = 0): FollowerProgress {
  return { flushedOffset, logStartOffset, order: 1 }
}

describe('leader state', () => {
  it('knows where the log begins on all replicas that live, once each has said it', () => {
    const leader = leaderOf(entryOf())
    assert.equal(leader.lowWatermark(40), -1)
    leader.fetched(B, at(120, 30), 120, 1)
    assert.equal(leader.lowWatermark(40), -1)
    leader.fetched(C, at(120, 20), 120, 1)
    assert.equal(leader.lowWatermark(40), 20)
    leader.fetched(C, at(120, 50), 120, 1)
    assert.equal(leader.lowWatermark(40), 30)
    leader.update(entryOf({ brokerEpochs: [10, -1, 12], isr: [A, C], partitionEpoch: 8 }), 2)
    assert.equal(leader.lowWatermark(40), 40)
  })

  it('keeps a follower that is always a few fetches behind, and drops one that falls ever further behind', () => {
    const leader = leaderOf(entryOf())
    for (let nowMs = 1000; nowMs <= 60_000; nowMs += 100) {
      leader.fetched(B, at(nowMs - 500), nowMs, nowMs)
      leader.fetched(C, at(nowMs / 4), nowMs, nowMs)
    }
    assert.deepEqual(leader.proposeShrink(60_000, 30_000, 60_000)?.to.isr, [A, B])
  })

  it('commits what all of the ISR have flushed, and nothing while one of them is not known', () => {
    const leader = leaderOf(entryOf())
    assert.equal(leader.flushedByAll(120), -1)
    leader.fetched(B, at(110), 120, 1)
    assert.equal(leader.flushedByAll(120), -1)
    leader.fetched(C, at(105), 120, 1)
    assert.equal(leader.flushedByAll(120), 105)
    assert.equal(leader.flushedByAll(103), 103)
  })

  it('takes nobody into the ISR whose records it has all deleted, before they are deleted there', () => {
    const leader = leaderOf(entryOf({ isr: [A, B] }))
    leader.fetched(C, at(120, 90), 120, 1)
    assert.equal(
      leader.proposeExpansion(C, 120, 120),
      undefined,
      'nothing is left that tells whether they were the same',
    )
    leader.fetched(C, at(120, 120), 120, 2)
    assert.notEqual(leader.proposeExpansion(C, 120, 120), undefined)
  })

  it('does not wait for replicas outside of the ISR', () => {
    const leader = leaderOf(entryOf({ isr: [A, B] }))
    leader.fetched(B, at(110), 120, 1)
    assert.equal(leader.flushedByAll(120), 110)
  })

  it('knows a follower by the broker epoch in the entry alone', () => {
    const leader = leaderOf(entryOf({ brokerEpochs: [10, 11, -1] }))
    assert.equal(leader.isKnown(B, 11), true)
    assert.equal(leader.isKnown(B, 10), false)
    assert.equal(leader.isKnown(C, 12), false)
    assert.equal(leader.isKnown(C, -1), false)
    assert.equal(leader.isKnown(A, 10), false)
    assert.equal(leader.isKnown(3, 13), false)
  })

  it('forgets how far a follower was when its broker epoch changes, so that no dead incarnation joins the ISR (KIP-903)', () => {
    const leader = leaderOf(entryOf({ isr: [A, C] }))
    leader.fetched(B, at(120), 120, 1)
    leader.update(entryOf({ isr: [A, C], brokerEpochs: [10, 13, 12], partitionEpoch: 8 }), 2)
    assert.equal(leader.flushedOffsetOf(B), -1)
    assert.equal(leader.proposeExpansion(B, 100), undefined)
  })

  it('takes a follower into the ISR that has the high watermark and the start of the epoch', () => {
    const leader = leaderOf(entryOf({ isr: [A, B] }), 100)
    leader.fetched(C, at(99), 120, 1)
    assert.equal(leader.proposeExpansion(C, 90), undefined, 'before the start of the epoch')
    leader.fetched(C, at(109), 120, 1)
    assert.equal(leader.proposeExpansion(C, 110), undefined, 'below the high watermark')
    leader.fetched(C, at(110), 120, 1)
    const proposal = leader.proposeExpansion(C, 110)
    assert.deepEqual(proposal?.to, entryOf({ isr: [A, B, C] }))
    assert.equal(leader.proposeExpansion(C, 110), undefined, 'one change at a time')
  })

  it('takes no fenced follower in', () => {
    const leader = leaderOf(entryOf({ isr: [A, B], brokerEpochs: [10, 11, -1] }))
    leader.fetched(C, at(120), 120, 1)
    assert.equal(leader.proposeExpansion(C, 110), undefined)
  })

  it('lets an expansion that is not settled hold the high watermark back, until a greater partition epoch settles it', () => {
    const leader = leaderOf(entryOf({ isr: [A, B] }))
    leader.fetched(B, at(130), 130, 1)
    leader.fetched(C, at(110), 130, 1)
    assert.notEqual(leader.proposeExpansion(C, 110), undefined)
    assert.equal(leader.flushedByAll(130), 110)
    leader.update(entryOf({ isr: [A, B] }), 2)
    assert.equal(leader.flushedByAll(130), 110, 'the same partition epoch proves nothing')
    leader.update(entryOf({ isr: [A, B], partitionEpoch: 8 }), 3)
    assert.equal(leader.flushedByAll(130), 130)
  })

  it('does not use a shrink before it is settled', () => {
    const leader = leaderOf(entryOf())
    leader.fetched(B, at(130), 130, 50_000)
    leader.fetched(C, at(110), 130, 10)
    const proposal = leader.proposeShrink(130, 30_000, 50_000)
    assert.deepEqual(proposal?.to.isr, [A, B])
    assert.equal(leader.flushedByAll(130), 110)
  })

  it('drops a change that was certainly not made', () => {
    const leader = leaderOf(entryOf({ isr: [A, B] }))
    leader.fetched(B, at(130), 130, 1)
    leader.fetched(C, at(110), 130, 1)
    const proposal = leader.proposeExpansion(C, 110)
    assert.ok(proposal !== undefined)
    leader.proposalRefused(proposal)
    assert.equal(leader.flushedByAll(130), 130)
    assert.notEqual(leader.proposeExpansion(C, 110), undefined)
  })

  it('takes out who was not at the log end for too long, and remembers what they held while the ISR is too small', () => {
    const leader = leaderOf(entryOf())
    leader.fetched(B, at(120), 120, 1000)
    leader.fetched(C, at(120), 120, 1000)
    assert.equal(leader.proposeShrink(120, 500, 60_000), undefined, 'who has all is not late')
    assert.equal(leader.proposeShrink(121, 500, 1500), undefined)
    const proposal = leader.proposeShrink(121, 500, 1501)
    assert.deepEqual(proposal?.to, entryOf({ isr: [A], elr: [B, C] }))
  })

  it('counts a follower as caught up that has what the leader had at its last fetch', () => {
    const leader = leaderOf(entryOf({ isr: [A, B], replicas: [A, B], brokerEpochs: [10, 11] }))
    // Always one fetch behind, under steady traffic.
    for (let i = 1; i <= 100; i++) leader.fetched(B, at(100 + (i - 1) * 10), 100 + i * 10, i * 400)
    assert.equal(leader.proposeShrink(1200, 500, 100 * 400), undefined)
    // Further behind with each fetch.
    for (let i = 1; i <= 10; i++) leader.fetched(B, at(1090 + i), 1200 + i * 10, 40_000 + i * 400)
    assert.deepEqual(leader.proposeShrink(1300, 500, 44_000)?.to.isr, [A])
  })

  it('blames nobody for the time in which the leader itself stood still', () => {
    const leader = leaderOf(entryOf())
    leader.fetched(B, at(120), 121, 0)
    leader.fetched(C, at(120), 121, 0)
    leader.forgiveLag(60_000)
    assert.equal(leader.proposeShrink(121, 500, 60_400), undefined)
    assert.notEqual(leader.proposeShrink(121, 500, 60_501), undefined)
  })
})
