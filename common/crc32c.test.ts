import assert from 'node:assert/strict'
import { crc32c as reference } from '@node-rs/crc32'
import { crc32c } from './crc32c.ts'

describe('crc32c', () => {
  const bytes = Buffer.from(Array.from({ length: 700 }, (_, i) => Math.imul(i, 0x9e3779b1) >>> 24)).subarray(5)

  it('has the standard check value', () => {
    assert.equal(crc32c(Buffer.from('-123456789-'), 1, 10), 0xe3069283)
  })

  it('is the same for a range as for its two parts, wherever they meet', () => {
    const whole = reference(bytes.subarray(3, 600))
    for (let middle = 3; middle <= 600; middle++) {
      const first = crc32c(bytes, 3, middle)
      assert.equal(first, reference(bytes.subarray(3, middle)))
      assert.equal(crc32c(bytes, middle, 600, first), whole)
    }
  })

  it('reads nothing beyond the buffer', () => {
    for (const length of [20, 400]) {
      const view = bytes.subarray(0, length)
      assert.equal(crc32c(view, 0, length + 50), reference(view))
    }
  })
})
