import assert from 'node:assert/strict'
import { mock } from 'node:test'
import { SeededRandom } from '../../../common/random.ts'
import { ProducerTable } from './producer-table.ts'

describe('a producer table', () => {
  const idOf = (i: number) => 2 ** 52 + i

  it('finds and orders its producers as a Set does, through additions, deletions and returns', () => {
    const random = new SeededRandom(1)
    const below = (limit: number) => Math.floor(random.next() * limit)
    const model = new Set<number>()
    let table = new ProducerTable()
    for (let step = 1; step <= 10_000; step++) {
      const id = below(200) * 2 ** (16 * below(4))
      assert.equal(table.get(id)?.producerId, model.has(id) ? id : undefined)
      if (below(3) > 0) model.add(table.getOrAdd(id).producerId)
      else {
        table.delete(id)
        model.delete(id)
      }
      assert.equal(table.size, model.size)
      if (step % 500 > 0) continue
      assert.deepEqual(
        Array.from(table.values(), (entry) => entry.producerId),
        [...model],
      )
      table = table.compacted()
    }
  })

  it('reads few rows to add ids that collide under a plain multiplication', () => {
    const table = new ProducerTable()
    const reads = mock.method(DataView.prototype, 'getFloat64').mock
    for (let i = 0; i < 200; i++) table.getOrAdd(Math.imul(i, 0x144cbc89) >>> 0)
    reads.restore()
    assert.ok(reads.callCount() < 4000, `${reads.callCount()} reads`)
  })

  it('keeps each state and identity while it grows, and while other producers expire', () => {
    const table = new ProducerTable()
    const entries = Array.from({ length: 100 }, (_, i) => table.getOrAdd(idOf(i)))
    for (let batch = 0; batch < 7; batch++)
      for (const [i, entry] of entries.entries()) entry.addBatch(i, batch, 2 ** 40 * batch + i, 0, batch)
    const [expired, kept] = [entries[0]?.identity, entries[51]?.identity]
    for (let i = 0; i < 100; i += 2) table.delete(idOf(i))
    const odd = table.compacted()
    assert.notEqual(odd, table)

    assert.equal(odd.size, 50)
    assert.equal(odd.get(idOf(51))?.identity, kept)
    assert.deepEqual(
      odd
        .get(idOf(51))
        ?.batches()
        .map(({ lastOffset }) => lastOffset),
      [2, 3, 4, 5, 6].map((batch) => 2 ** 40 * batch + 51),
    )
    const returned = odd.getOrAdd(idOf(0))
    assert.notEqual(returned.identity, expired)
    assert.deepEqual([returned.producerEpoch, returned.lastSequence, returned.batches()], [-1, -1, []])
    assert.equal(entries[0]?.producerId, idOf(0), 'an entry that was handed out shows another producer')
  })
})
