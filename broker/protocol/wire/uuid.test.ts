import assert from 'node:assert/strict'
import { SeededRandom } from '../../../common/random.ts'
import { readUuid, writeUuid, ZERO_UUID } from './uuid.ts'

describe('UUIDs', () => {
  it('are converted as the runtime does, also where they share a place in the cache', () => {
    const random = new SeededRandom(1)
    const ids = [Buffer.alloc(16), ...Array.from({ length: 600 }, () => Buffer.from(random.bytes(16)))]
    for (const id of [...ids, ...ids]) {
      const written = Buffer.alloc(18, 1)
      assert.ok(writeUuid(id.toString('base64url'), written, 1))
      assert.deepEqual(written, Buffer.concat([Buffer.of(1), id, Buffer.of(1)]))
      assert.equal(readUuid(written, 1), id.toString('base64url'))
    }
  })

  it('are not written from other text', () => {
    for (const text of ['', `${ZERO_UUID}A`, ZERO_UUID.replace('A', '='), ZERO_UUID.replace('A', 'Ł')]) {
      assert.equal(writeUuid(text, Buffer.alloc(16), 0), false, text)
    }
  })
})
