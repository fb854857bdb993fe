import assert from 'node:assert/strict'
import { randomInt, SeededRandom } from '../../../../common/random.ts'
import { finishedCount, isWellFormed, merged, truncated, type StateBatch } from './stored-state.ts'

const batch = (firstOffset: number, lastOffset: number, deliveryState: number, deliveryCount = 1): StateBatch => ({
  firstOffset,
  lastOffset,
  deliveryState,
  deliveryCount,
})

describe('the stored state of a share partition', () => {
  it('merges as a table of single offsets does', () => {
    const random = new SeededRandom(1)
    const stage = [0, -1, 2, 1, 2]
    for (let run = 0; run < 200; run++) {
      let stored: ReturnType<typeof merged> = { startOffset: 0, stateBatches: [] }
      const table: (StateBatch | undefined)[] = []
      let start = 0
      for (let write = 0; write < 6; write++) {
        const stateBatches: StateBatch[] = []
        for (let first = randomInt(random, 0, 9); first < 30; first += randomInt(random, 4, 9))
          stateBatches.push(
            batch(
              first,
              first + randomInt(random, 0, 3),
              [0, 0, 2, 3, 4][randomInt(random, 0, 4)] ?? 0,
              randomInt(random, 1, 3),
            ),
          )
        const startOffset = randomInt(random, -1, 6)
        stored = merged(stored, { startOffset, stateBatches })
        for (const { firstOffset, lastOffset, deliveryState, deliveryCount } of stateBatches) {
          for (let offset = firstOffset; offset <= lastOffset; offset++) {
            const old = table[offset] ?? batch(offset, offset, 0, 0)
            const state =
              Number(stage[deliveryState]) > Number(stage[old.deliveryState]) ? deliveryState : old.deliveryState
            table[offset] = batch(offset, offset, state, Math.max(old.deliveryCount, deliveryCount))
          }
        }
        start = Math.max(start, startOffset)
        while (stage[table[start]?.deliveryState ?? 0] === 2) start++
        const expanded = stored.stateBatches.flatMap((each) =>
          Array.from({ length: each.lastOffset - each.firstOffset + 1 }, (_, i) => ({
            ...each,
            firstOffset: each.firstOffset + i,
            lastOffset: each.firstOffset + i,
          })),
        )
        assert.deepEqual([stored.startOffset, expanded], [start, table.slice(start).filter(Boolean)])
      }
    }
  })

  it('joins equal neighbours, and keeps a long hole as one batch', () => {
    const state = merged(
      { startOffset: 0, stateBatches: [batch(1, 1, 4)] },
      { startOffset: -1, stateBatches: [batch(2, 2 ** 40, 4)] },
    )
    assert.deepEqual(state, { startOffset: 0, stateBatches: [batch(1, 2 ** 40, 4)] })
    assert.equal(finishedCount(state), 2 ** 40)
  })

  it('is cut at an end offset', () => {
    const state = { startOffset: 5, stateBatches: [batch(6, 8, 2), batch(9, 9, 0)] }
    assert.equal(truncated(state, 10), undefined)
    assert.deepEqual(truncated(state, 8), { startOffset: 5, stateBatches: [batch(6, 7, 2)] })
    assert.deepEqual(truncated(state, 3), { startOffset: 3, stateBatches: [] })
  })

  it('takes no overlapping, reversed, acquired or inexact batches', () => {
    for (const stateBatches of [
      [batch(0, 1, 2), batch(1, 2, 2)],
      [batch(2, 1, 2)],
      [batch(-1, 1, 2)],
      [batch(0, 0, 1)],
      [batch(0, 2 ** 60, 2)],
    ])
      assert.equal(isWellFormed({ startOffset: 0, stateBatches }), false)
    assert.equal(isWellFormed({ startOffset: -1, stateBatches: [batch(0, 1, 2), batch(2, 2, 3)] }), true)
  })
})
