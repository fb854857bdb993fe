import assert from 'node:assert/strict'
import { MemoryDisk } from '../../../common/testing/memory-disk.ts'
import { localFingerprintAt } from '../remote/fingerprint.ts'
import { append, batchOf, openLog, openManager } from '../testing/log-fixture.ts'
import type { UnifiedLog } from './unified-log.ts'

describe('the last deleted batch', () => {
  let disk: MemoryDisk
  let log: UnifiedLog

  /** Three batches of two records, in epochs 0 to 2, each with an index entry. */
  beforeEach(async () => {
    disk = new MemoryDisk()
    log = await openLog(await openManager(disk), { indexIntervalBytes: 1 })
    for (const epoch of [0, 1, 2]) append(log, batchOf(2, { firstValue: 2 * epoch }), epoch)
    await log.flush()
    log.updateHighWatermark(6)
  })

  it('is the one that holds the offset before the log start', async () => {
    assert.equal(await log.lastDeleted(0), undefined)
    for (let logStartOffset = 1; logStartOffset <= 6; logStartOffset++) {
      const epoch = Math.floor((logStartOffset - 1) / 2)
      const crc = await localFingerprintAt(log, logStartOffset - 1)
      await log.deleteRecordsBefore(logStartOffset, 'test')
      assert.deepEqual(await log.lastDeleted(logStartOffset), { logStartOffset, epoch, crc })
    }
  })

  it('is unknown if its segment cannot be read', async () => {
    await log.deleteRecordsBefore(3, 'test')
    disk.setFault(({ operation }) => (operation === 'read' ? 'EIO' : undefined))
    assert.equal(await log.lastDeleted(3), undefined)
  })
})
