import assert from 'node:assert/strict'
import { MemoryDisk } from '../../../../common/testing/memory-disk.ts'
import { encodeBatch } from '../../../protocol/records/encode-batch.ts'
import { FrameBuilder, frameAt, ID_BYTES, journalKey } from './journal-frame.ts'

describe('a journal frame', () => {
  it('is refused after damage to any byte, in small and large batches', () => {
    const id = 'g'.repeat(ID_BYTES)
    const builder = new FrameBuilder(new MemoryDisk())
    for (const sizes of [[10, 5000, 10], [4200]]) {
      const records = Buffer.concat(
        sizes.map((size) => encodeBatch({ records: [{ timestamp: 1, key: null, value: 'x'.repeat(size) }] })),
      )
      builder.beginWrite(journalKey('id', 't-0'), 0, 0, records.length)
      builder.add(records, 0, records.length)
    }
    const frame = frameAt(builder.finish(id, 0), id)
    assert.ok(frame)
    for (const [position, byte] of frame.entries()) {
      for (const mask of [0x01, 0x80]) {
        frame[position] = byte ^ mask
        assert.equal(frameAt(frame, id), undefined, `byte ${position}`)
      }
      frame[position] = byte
    }
  })
})
