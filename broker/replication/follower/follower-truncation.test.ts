import assert from 'node:assert/strict'
import { randomInt, SeededRandom } from '../../../common/random.ts'
import { truncationFor, truncationOutOfRange, type FollowerLog } from './follower-truncation.ts'

/** A log by the epoch of each of its offsets, from `logStartOffset` on; the one that its leader writes now is greater. */
function logOf(epochs: readonly number[], highWatermark: number, logStartOffset = 0): FollowerLog {
  const nextOffset = logStartOffset + epochs.length
  return {
    logStartOffset,
    localLogStartOffset: logStartOffset,
    nextOffset,
    highWatermark,
    endOffsetForEpoch(wanted) {
      const first = epochs.findIndex((epoch) => epoch > wanted)
      const end = first < 0 ? epochs.length : first
      return { leaderEpoch: epochs[end - 1] ?? wanted, endOffset: logStartOffset + end }
    },
  }
}

describe('truncation of a follower', () => {
  it('cuts to the smaller of both ends of the epoch that both have', () => {
    const log = logOf([1, 1, 2, 2, 2], 2)
    assert.deepEqual(truncationFor(log, { epoch: 2, endOffset: 4 }, 0, false), {
      kind: 'cut',
      offset: 4,
      isFull: false,
    })
    assert.deepEqual(truncationFor(log, { epoch: 1, endOffset: 9 }, 0, false), {
      kind: 'cut',
      offset: 2,
      isFull: false,
    })
  })

  it('cuts nothing below its high watermark, unless the leader was elected uncleanly', () => {
    const log = logOf([1, 1, 2, 2, 2], 4)
    assert.equal(truncationFor(log, { epoch: 2, endOffset: 3 }, 0, false).kind, 'regressed')
    assert.deepEqual(truncationFor(log, { epoch: 2, endOffset: 3 }, 0, true), { kind: 'cut', offset: 3, isFull: false })
  })

  it('begins anew where the leader begins when nothing is shared, but not with committed records', () => {
    assert.deepEqual(truncationFor(logOf([3, 3], 0), { epoch: 1, endOffset: 0 }, 0, false), {
      kind: 'cut',
      offset: 0,
      isFull: true,
    })
    assert.equal(truncationFor(logOf([3, 3], 1), { epoch: 1, endOffset: 0 }, 0, false).kind, 'regressed')
    assert.equal(truncationFor(logOf([3, 3], 1), { epoch: -1, endOffset: -1 }, 0, false).kind, 'regressed')
  })

  it('begins anew where the leader begins when all that is shared was deleted there', () => {
    const log = logOf([1, 1, 1, 2], 42, 40)
    assert.deepEqual(truncationFor(log, { epoch: 1, endOffset: 43 }, 43, false), {
      kind: 'cut',
      offset: 43,
      isFull: true,
    })
  })

  it('does not go back behind what was deleted here, and not yet on the leader', () => {
    const log = logOf([1, 1], 40, 40)
    assert.deepEqual(truncationFor(log, { epoch: 1, endOffset: 40 }, 30, false), {
      kind: 'cut',
      offset: 40,
      isFull: false,
    })
  })

  it('begins anew behind what the retention of the leader removed', () => {
    assert.deepEqual(truncationOutOfRange(logOf([1, 1, 1], 3), 50, false), { kind: 'cut', offset: 50, isFull: true })
  })

  it('keeps what it knows to be committed from a leader that ends before it', () => {
    assert.equal(truncationOutOfRange(logOf([1, 1, 1], 3), 0, false).kind, 'regressed')
    assert.deepEqual(truncationOutOfRange(logOf([1, 1, 1], 3), 0, true), { kind: 'cut', offset: 0, isFull: true })
    // An empty log that once held more has nothing to lose, whatever its number.
    assert.deepEqual(truncationOutOfRange(logOf([], 7, 7), 3, false), { kind: 'cut', offset: 3, isFull: true })
  })

  it('ends, by repetition, in a prefix of the leader, for any two histories', () => {
    const random = new SeededRandom(7)
    for (let round = 0; round < 2000; round++) {
      // After they part, no epoch writes to both: each belongs to one leader.
      const common = history(random, 0)
      const leader = [...common, ...history(random, (common.at(-1) ?? 0) + 2)]
      let follower = [...common, ...history(random, (common.at(-1) ?? 0) + 3)]
      for (let step = 0; ; step++) {
        assert.ok(step < 20, 'every step cuts something')
        const lastFetchedEpoch = follower.at(-1) ?? -1
        const own = logOf(leader, 0).endOffsetForEpoch(lastFetchedEpoch)
        const isDiverging =
          lastFetchedEpoch >= 0 && (own.leaderEpoch < lastFetchedEpoch || own.endOffset < follower.length)
        if (!isDiverging) break
        const diverging = { epoch: own.leaderEpoch, endOffset: own.endOffset }
        const truncation = truncationFor(logOf(follower, 0), diverging, 0, false)
        assert.ok(truncation.kind === 'cut')
        const end = truncation.isFull ? 0 : truncation.offset
        assert.ok(end < follower.length)
        follower = follower.slice(0, end)
      }
      assert.deepEqual(follower, leader.slice(0, follower.length))
    }
  })
})

/** Epochs of up to six records: each as great as the one before, or by a multiple of two greater. */
function history(random: SeededRandom, firstEpoch: number): number[] {
  const length = randomInt(random, 0, 6)
  const epochs: number[] = []
  for (let epoch = firstEpoch; epochs.length < length; epoch += 2 * randomInt(random, 0, 2)) epochs.push(epoch)
  return epochs
}
