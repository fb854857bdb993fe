import assert from 'node:assert/strict'
import { createRequire } from 'node:module'
import { randomInt, SeededRandom } from '../../../common/random.ts'
import { withDecompressed } from './compression.ts'
import { type Lz4Codec, lz4Compress, lz4Decompress, lz4DecompressInto } from './lz4-frame.ts'

const codec = createRequire(import.meta.url)('lz4-napi') as Lz4Codec
const LIMIT = 2 ** 21

function blockwise(frame: Buffer, maxBytes = LIMIT): Buffer | undefined {
  const output = Buffer.allocUnsafe(maxBytes)
  const sizeBytes = lz4DecompressInto(codec, frame, output)
  return sizeBytes === undefined ? undefined : output.subarray(0, sizeBytes)
}

/** One block for each piece, behind the given header. */
function frameOf(header: string, pieces: readonly Buffer[]): Buffer {
  const blocks = pieces.map((piece) => lz4Compress(codec, piece).subarray(7, -4))
  return Buffer.concat([Buffer.from(`04224d18${header}`, 'hex'), ...blocks, Buffer.alloc(4)])
}

describe('lz4DecompressInto', () => {
  const random = new SeededRandom(1)
  const text = (bytes: number): Buffer => Buffer.alloc(bytes, random.bytes(randomInt(random, 1, 300)))

  for (const [index, header] of ['604082', '6050fb', '606051', '607073'].entries()) {
    const blockBytes = 65_536 * 4 ** index
    it(`reads compressed and stored blocks behind the header ${header}, as the frame decoder does`, () => {
      const full = [text(blockBytes), random.bytes(blockBytes)]
      const pieces = [...(blockBytes < LIMIT / 2 ? full : []), text(5000)]
      const frame = frameOf(header, pieces)
      const plain = Buffer.concat(pieces)
      assert.ok(lz4Decompress(codec, frame, Infinity).equals(plain))
      assert.ok(blockwise(frame)?.equals(plain))
      assert.equal(blockwise(frame, plain.length - 1), undefined)
    })
  }

  it('leaves short blocks to the frame decoder, so that produce accepts only what compaction can read', () => {
    const frame = frameOf(
      '604082',
      Array.from({ length: 100 }, () => Buffer.concat([random.bytes(300), Buffer.alloc(100)])),
    )
    assert.equal(blockwise(frame), undefined)
    assert.throws(() => withDecompressed('lz4', frame, LIMIT, () => true), { errorName: 'MESSAGE_TOO_LARGE' })
  })

  it('refuses a block that is larger than the header allows', () => {
    assert.ok(blockwise(frameOf('6050fb', [text(65_537)])))
    assert.equal(blockwise(frameOf('604082', [text(65_537)])), undefined)
  })

  it('accepts no damaged frame that the frame decoder reads differently, and leaves its input unchanged', () => {
    let accepted = 0
    for (let round = 0; round < 2000; round++) {
      const frame = frameOf('604082', [...(round % 4 === 0 ? [text(65_536)] : []), text(randomInt(random, 1, 2000))])
      assert.equal(blockwise(frame.subarray(0, randomInt(random, 0, frame.length - 1)), 200_000), undefined)
      frame[randomInt(random, 0, frame.length - 1)] = randomInt(random, 0, 255)
      const before = Buffer.from(frame)
      const plain = blockwise(frame, 200_000)
      assert.ok(frame.equals(before))
      if (plain === undefined) continue
      assert.ok(plain.equals(lz4Decompress(codec, frame, LIMIT)), `round ${round}`)
      accepted++
    }
    assert.ok(accepted > 100 && accepted < 1990, `${accepted} were accepted`)
  })
})
