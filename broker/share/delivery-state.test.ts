import assert from 'node:assert/strict'
import { SeededRandom } from '../../common/random.ts'
import type { ShareGroupConfig } from '../../config/group-configs.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { AcknowledgeType, parseAcknowledgements } from './acknowledgements.ts'
import { DeliveryState, RecordState, type AcquiredRange, type StateBatch } from './delivery-state.ts'
import { newShareCounts } from './share-view.ts'
import { testShareConfig } from './testing/share-config.ts'

const { Gap, Accept, Release, Reject, Renew } = AcknowledgeType

function setUp(changes: Partial<ShareGroupConfig> = {}, batches: StateBatch[] = []) {
  const config = testShareConfig(changes)
  const counts = newShareCounts()
  const state = new DeliveryState(0, batches, () => config, counts)
  const acquireRanges = (memberId: string, [firstOffset = 0, lastOffset = 0]: number[], limit?: number, nowMs = 0) => {
    const acquired: AcquiredRange[] = []
    const demand = { memberId, isStrict: limit !== undefined, remainingCount: limit ?? 1, acquiredCount: 0 }
    state.acquire({ firstOffset, lastOffset }, demand, nowMs, acquired)
    return acquired
  }
  return {
    state,
    counts,
    acquireRanges,
    acquire: (...args: Parameters<typeof acquireRanges>) =>
      acquireRanges(...args)
        .map(({ firstOffset, lastOffset, deliveryCount }) => `${firstOffset}-${lastOffset}x${deliveryCount}`)
        .join(),
    acknowledge: (memberId: string, firstOffset: number, lastOffset: number, types: number[], nowMs = 0) => {
      const batch = { firstOffset, lastOffset, acknowledgeTypes: types }
      state.acknowledge(memberId, parseAcknowledgements([batch], true), nowMs)
    },
    commit: () => (state.committedVersion = state.version),
  }
}

describe('the delivery state of a share partition', () => {
  it('finishes a batch unless the member sets a record limit', () => {
    const { acquire } = setUp()
    assert.equal(acquire('a', [0, 9], 3), '0-2x1')
    assert.equal(acquire('b', [0, 9]), '3-9x1')
    assert.equal(acquire('c', [0, 9]), '')
  })

  it('moves the start past finished records only, and redelivers a released one once that is stored', () => {
    const { state, acquire, acknowledge, commit } = setUp()
    acquire('a', [0, 4])
    acknowledge('a', 0, 4, [Accept, Gap, Release, Reject, Accept])
    assert.equal(state.startOffset, 2)
    assert.deepEqual(
      state.changes().map(({ firstOffset, deliveryState }) => [firstOffset, deliveryState]),
      [
        [2, RecordState.Available],
        [3, RecordState.Archiving],
        [4, RecordState.Acknowledged],
      ],
    )
    assert.equal(acquire('b', [0, 4]), '')
    commit()
    assert.equal(acquire('b', [0, 4]), '2-2x2')
    acknowledge('b', 0, 2, [Accept])
    assert.equal(state.startOffset, 3)
    state.archive({ firstOffset: 3, lastOffset: 3 })
    assert.deepEqual([state.startOffset, state.changes()], [5, []])
  })

  it('applies no acknowledgement if one is wrong', () => {
    const { state, acquire, acknowledge } = setUp({ isRenewEnabled: false })
    assert.throws(() => acknowledge('a', 0, 0, [Accept]), { code: ErrorCode.INVALID_RECORD_STATE })
    acquire('a', [0, 1])
    acquire('b', [2, 3])
    assert.throws(() => acknowledge('a', 0, 2, [Accept, Accept, Reject]), { code: ErrorCode.INVALID_RECORD_STATE })
    assert.throws(() => acknowledge('b', 2, 2 ** 62, [Accept]), { code: ErrorCode.INVALID_REQUEST })
    assert.throws(() => acknowledge('a', 0, 1, [Accept, Renew]), { code: ErrorCode.INVALID_RECORD_STATE })
    assert.deepEqual([state.version, state.countOf(RecordState.Acquired)], [0, 4])
  })

  it('refuses malformed acknowledgements', () => {
    const batch = (firstOffset: number, lastOffset: number, ...acknowledgeTypes: number[]) => ({
      firstOffset,
      lastOffset,
      acknowledgeTypes,
    })
    for (const batches of [
      [batch(1, 0, Accept)],
      [batch(0, 0)],
      [batch(0, 2, Accept, Accept)],
      [batch(0, 0, -1)],
      [batch(0, 0, Renew)],
      [batch(-2, 0, Accept)],
      [batch(0, 2, Accept), batch(1, 3, Accept)],
    ])
      assert.throws(() => parseAcknowledgements(batches, false), { code: ErrorCode.INVALID_REQUEST })
    assert.throws(() => parseAcknowledgements([batch(0, 1, Accept), batch(1, 2, Reject)], false), {
      code: ErrorCode.INVALID_RECORD_STATE,
    })
  })

  it('expires locks unless they were renewed', () => {
    const { state, counts, acquire, acknowledge, commit } = setUp()
    acquire('a', [0, 1])
    acknowledge('a', 1, 1, [Renew], 20_000)
    state.expire(30_000)
    commit()
    assert.equal(state.nextDeadlineMs, 50_000)
    assert.equal(acquire('b', [0, 1]), '0-0x2')
    state.expire(0, 'a')
    assert.deepEqual([counts.renewed, counts.expired, counts.redelivered], [1, 2, 1])
  })

  it('stops at the lock limit, and still redelivers', () => {
    const { state, acquire, acknowledge, commit } = setUp({ partitionMaxRecordLocks: 100 })
    assert.equal(acquire('a', [0, 149], 500), '0-99x1')
    acknowledge('a', 1, 99, [Accept])
    assert.deepEqual([state.nextOffset, acquire('b', [0, 149])], [Infinity, ''])
    acknowledge('a', 0, 0, [Release])
    commit()
    assert.equal(acquire('b', [0, 149]), '0-0x2')
  })

  it('passes a bounded number of ranges that wait for the metadata store', () => {
    const { state, acquire, acknowledge } = setUp({ partitionMaxRecordLocks: 100 })
    state.awaitsConfig = true
    for (let offset = 0; offset < 5000 && acquire('a', [offset, offset + 1]) !== ''; offset += 2)
      acknowledge('a', offset, offset + 1, [Reject, Accept])
    assert.deepEqual([state.startOffset, state.endOffset], [0, 2100])
  })

  it('knows why it gave a record up, and goes by the count after a load', () => {
    const stored = { deliveryState: RecordState.Archiving }
    const { state, acquire, acknowledge } = setUp({ deliveryCountLimit: 2 }, [
      { ...stored, firstOffset: 0, lastOffset: 0, deliveryCount: 1 },
      { ...stored, firstOffset: 1, lastOffset: 1, deliveryCount: 2 },
      { firstOffset: 2, lastOffset: 4, deliveryCount: 1, deliveryState: RecordState.Available },
    ])
    acquire('a', [2, 4])
    acknowledge('a', 2, 3, [Reject, Release])
    state.expire(0, 'a')
    assert.deepEqual(
      state.pending().map(({ lastOffset, isExhausted }) => [lastOffset, isExhausted]),
      [
        [0, false],
        [1, true],
        [2, false],
        [4, true],
      ],
    )
  })

  it('bounds the span inside a batch, and does not count holes', () => {
    const { state, acquire } = setUp()
    acquire('a', [0, 0])
    state.skip({ firstOffset: 1, lastOffset: 2 ** 31 - 1 })
    assert.equal(acquire('a', [2 ** 31, 2 ** 31 + 99_999]), `${2 ** 31}-${2 ** 31 + 19_998}x1`)
  })

  it('shrinks redeliveries of a poison record, and gives up at the limit', () => {
    const { state, counts, acquireRanges, acknowledge, commit } = setUp({
      deliveryCountLimit: 6,
      deadLetterTopic: 'dlq.a',
    })
    const sizes = Array.from({ length: 6 }, () => {
      const [range = assert.fail('nothing acquired')] = acquireRanges('a', [0, 63])
      acknowledge('a', range.firstOffset, range.lastOffset, [Release])
      commit()
      return range.lastOffset + 1
    })
    assert.deepEqual(sizes, [64, 64, 64, 32, 16, 1])
    assert.deepEqual([counts.exhausted, state.countOf(RecordState.Archiving), state.startOffset], [1, 1, 0])
    state.archive({ firstOffset: 0, lastOffset: 0 })
    assert.equal(state.startOffset, 1)
  })

  it('delivers the holes of loaded state', () => {
    const { acquire } = setUp({}, [
      { firstOffset: 2, lastOffset: 3, deliveryState: RecordState.Acknowledged, deliveryCount: 1 },
      { firstOffset: 5, lastOffset: 5, deliveryState: RecordState.Available, deliveryCount: 1 },
    ])
    assert.equal(acquire('a', [0, 7], 99), '0-1x1,4-4x1,5-5x2,6-7x1')
  })

  it('agrees with a model of single records under random operations', () => {
    for (let seed = 0; seed < 30; seed++) {
      const random = new SeededRandom(seed)
      const pick = (count: number): number => Math.floor(random.next() * count)
      const { state, acquireRanges, acknowledge, commit } = setUp({ partitionMaxRecordLocks: 20 })
      const records = Array.from({ length: 40 }, () => ({ owner: '', count: 0, isFinished: false }))
      for (let step = 0; state.startOffset < records.length; step++) {
        assert.ok(step < 5000, `seed ${seed} stalls`)
        const member = `m${pick(3)}`
        const base = Math.min(state.nextOffset - (state.nextOffset % 8), 32) || 0
        for (const { firstOffset, lastOffset, deliveryCount } of acquireRanges(member, [base, base + 7], 1 + pick(5))) {
          for (const record of records.slice(firstOffset, lastOffset + 1)) {
            assert.deepEqual(record, { owner: '', count: deliveryCount - 1, isFinished: false }, `seed ${seed}`)
            Object.assign(record, { owner: member, count: deliveryCount })
          }
        }
        for (const [offset, record] of records.entries()) {
          if (record.owner !== member || pick(2) === 0) continue
          const type = pick(5)
          acknowledge(member, offset, offset, [type])
          if (type !== Renew) Object.assign(record, { owner: '', isFinished: type !== Release || record.count === 5 })
        }
        if (pick(2) === 0) commit()
        for (const range of state.pending()) state.archive(range)
        const firstOpen = records.findIndex(({ isFinished }) => !isFinished)
        assert.equal(state.startOffset, firstOpen < 0 ? records.length : firstOpen, `seed ${seed}`)
      }
    }
  })
})
