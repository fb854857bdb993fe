import assert from 'node:assert/strict'
import * as zlib from 'node:zlib'
import { randomInt, SeededRandom } from '../../../common/random.ts'
import { ZstdContext } from './zstd-context.ts'

describe('ZstdContext', () => {
  it('decompresses whole frames on this Node release, and a damaged one leaves no trace', () => {
    const random = new SeededRandom(1)
    const context = new ZstdContext(zlib)
    const output = Buffer.alloc(2 ** 21)
    const tryDecompress = (frame: Buffer, maxBytes: number) => {
      const sizeBytes = context.decompressInto(frame, output.subarray(0, maxBytes))
      return sizeBytes === undefined ? undefined : output.subarray(0, sizeBytes)
    }
    const { ZSTD_c_checksumFlag, ZSTD_c_contentSizeFlag } = zlib.constants
    for (let round = 0; round < 300; round++) {
      const plain = Buffer.alloc(2 ** randomInt(random, 1, 19), random.bytes(randomInt(random, 1, 300)))
      const params = { [ZSTD_c_checksumFlag]: round & 1, [ZSTD_c_contentSizeFlag]: (round >> 1) & 1 }
      const frame = zlib.zstdCompressSync(plain, { params })
      assert.equal(tryDecompress(frame, plain.length - 1), undefined)
      assert.deepEqual(tryDecompress(frame, Infinity), plain)
      assert.equal(tryDecompress(frame.subarray(0, -1), Infinity), undefined)
      const damaged = Buffer.from(frame)
      damaged[randomInt(random, 0, frame.length - 1)] = randomInt(random, 0, 255)
      const result = tryDecompress(damaged, Infinity)
      if (result !== undefined) assert.deepEqual(result, zlib.zstdDecompressSync(damaged))
      assert.deepEqual(tryDecompress(frame, Infinity), plain)
    }
  })
})
