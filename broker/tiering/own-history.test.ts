import assert from 'node:assert/strict'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import type { LogConfig } from '../storage/log/log-config.ts'
import type { UnifiedLog } from '../storage/log/unified-log.ts'
import { DownloadCache } from '../storage/remote/download-cache.ts'
import { localFingerprintAt } from '../storage/remote/fingerprint.ts'
import { NO_MANIFEST, type Manifest, type UploadedEpoch } from '../storage/remote/manifest.ts'
import { RemoteFolder } from '../storage/remote/remote-folder.ts'
import { MemoryObjectStore } from '../storage/remote/testing/memory-object-store.ts'
import { append, batchOf, ManualTime, openLog, openManager } from '../storage/testing/log-fixture.ts'
import { hasOwnHistory } from './own-history.ts'

describe('a log that is behind a bucket whose records have expired', () => {
  const time = new ManualTime()
  let log: UnifiedLog
  let epoch: UploadedEpoch

  /** Offset 0 in epoch 0, and 1 to 3 in epoch 1. The high watermark is 1. */
  async function open(config: Partial<LogConfig> = {}): Promise<void> {
    log = await openLog(await openManager(new MemoryDisk()), config)
    for (const [firstValue, leaderEpoch] of [0, 1, 1, 1].entries()) append(log, batchOf(1, { firstValue }), leaderEpoch)
    await log.flush()
    log.updateHighWatermark(1)
    epoch = { epoch: 1, startOffset: 1, endOffset: 10, fingerprint: await localFingerprintAt(log, 1) }
  }

  function isKept(changes: Partial<Manifest>, afterMs = 0): Promise<boolean> {
    const folder = new RemoteFolder(new MemoryObjectStore(), 'p/', new DownloadCache(1 << 20, time))
    const manifest = { ...NO_MANIFEST, logStartOffset: 10, endOffset: 10, ...changes }
    return hasOwnHistory(log, folder, manifest, time.wallMs() + afterMs)
  }

  it('is given up only if its last epoch was uploaded, from the same batch and as far', async () => {
    await open()
    assert.equal(await isKept({ epochs: [epoch] }), false)
    assert.equal(await isKept({ epochs: [{ ...epoch, endOffset: 4 }] }), false)
    for (const change of [{ epoch: 2 }, { endOffset: 3 }, { startOffset: 0 }, { startOffset: 4 }, { fingerprint: 1 }])
      assert.equal(await isKept({ epochs: [{ ...epoch, ...change }] }), true, JSON.stringify(change))
  })

  it('is kept until its retention ends if the manifest lists no epochs', async () => {
    await open({ retentionMs: 1000 })
    assert.deepEqual([await isKept({}, 1000), await isKept({}, 1001)], [true, false])
    await open({ retentionMs: 1000, cleanupPolicy: { delete: false, compact: false } })
    assert.equal(await isKept({}, 1001), true)
  })

  it('is kept if the first batch of the epoch was deleted, however much the bucket holds', async () => {
    await open({ retentionBytes: 5000, segmentBytes: 1000 })
    log.updateHighWatermark(4)
    await log.deleteRecordsBefore(2, 'test')
    assert.equal(await isKept({ epochs: [epoch], sizeBytes: 10_000 }), true)
  })

  it('is kept for records above its high watermark', async () => {
    await open()
    assert.equal(await isKept({ epochs: [epoch], lastBatch: { endOffset: 4, fingerprint: 1 } }), true)
  })
})
