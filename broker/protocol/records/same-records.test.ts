import assert from 'node:assert/strict'
import { encodeBatch } from './encode-batch.ts'
import { hasSameRecords } from './same-records.ts'

const a = { timestamp: 1, key: '', value: 'a', headers: [{ key: 'h', value: '1' }] }
const b = { timestamp: 2, key: 'k', value: 'b' }

describe('hasSameRecords', () => {
  const stored = encodeBatch({ records: [a, b], baseOffset: 10, compression: 'gzip' })

  it('compares keys, values and headers, and timestamps on request', () => {
    assert.equal(hasSameRecords(stored, encodeBatch({ records: [a, b] }), false), true)
    for (const change of [{ key: null }, { value: 'x' }, { value: null }, { headers: [{ key: 'h', value: '2' }] }])
      assert.equal(hasSameRecords(stored, encodeBatch({ records: [{ ...a, ...change }, b] }), true), false)
    const later = encodeBatch({ records: [a, { ...b, timestamp: 900 }] })
    assert.deepEqual([hasSameRecords(stored, later, true), hasSameRecords(stored, later, false)], [true, false])
  })

  it('compares what compaction has left, always with timestamps', () => {
    const compacted = encodeBatch({ records: [{ ...b, offset: 11 }], baseOffset: 10 })
    assert.equal(hasSameRecords(compacted, encodeBatch({ records: [a, b] }), true), true)
    assert.equal(hasSameRecords(compacted, encodeBatch({ records: [b, a] }), true), false)
    assert.equal(hasSameRecords(compacted, encodeBatch({ records: [a, { ...b, timestamp: 3 }] }), true), false)
  })

  it('cannot tell by a damaged batch', () => {
    assert.equal(hasSameRecords(Buffer.from(stored).fill(9, 70, 71), stored, true), undefined)
  })
})
