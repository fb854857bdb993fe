import assert from 'node:assert/strict'
import { randomInt, SeededRandom } from '../../../common/random.ts'
import { MemoryDisk } from '../../../common/testing/memory-disk.ts'
import { incrementSequence } from '../../protocol/records/record-batch.ts'
import { append, batchOf, openLog, openManager } from '../testing/log-fixture.ts'
import { StoredBatches } from './stored-batches.ts'

const pause = () => Promise.resolve()

describe('the search for a stored batch', () => {
  it('finds each batch of busy and rare producers, across segments and the wrap of sequences, within its limit', async () => {
    const manager = await openManager(new MemoryDisk())
    const log = await openLog(manager, { segmentBytes: 8000 })
    const random = new SeededRandom(1)
    const sequences = [0, 2 ** 31 - 200, 0]
    const sent: [number, Buffer][] = []
    for (let i = 0; i < 300; i++) {
      const producerId = i % 30 === 0 ? 0 : randomInt(random, 1, 2)
      const count = randomInt(random, 1, 6)
      const baseSequence = sequences[producerId] ?? 0
      const batch = batchOf(count, { producerId, producerEpoch: 0, baseSequence, firstValue: i })
      sent.push([append(log, Buffer.from(batch)), batch])
      sequences[producerId] = incrementSequence(baseSequence, count)
    }
    for (const [offset, batch] of sent.toReversed()) {
      const found = await new StoredBatches(13, pause).compare(log, batch)
      assert.deepEqual([found?.stored.firstOffset, found?.isSame], [offset, true])
    }
    const never = batchOf(7, { producerId: 2, producerEpoch: 0, baseSequence: 0 })
    assert.equal(await new StoredBatches(13, pause).compare(log, never), undefined)
    assert.equal(await new StoredBatches(13, pause, 1000).compare(log, sent[0]?.[1] ?? assert.fail()), undefined)
    await manager.close(1)
  })
})
