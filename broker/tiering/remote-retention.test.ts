import assert from 'node:assert/strict'
import { ManualTime } from '../../common/testing/manual-time.ts'
import { recordingLogger } from '../../common/testing/recording-logger.ts'
import type { Partition } from '../replication/partition.ts'
import { encodeDocument } from '../storage/remote/document.ts'
import { DownloadCache } from '../storage/remote/download-cache.ts'
import { NO_MANIFEST } from '../storage/remote/manifest.ts'
import { RemoteFolder } from '../storage/remote/remote-folder.ts'
import { MemoryObjectStore } from '../storage/remote/testing/memory-object-store.ts'
import { BackupWriter } from './backup/backup-writer.ts'
import type { ManifestWriter } from './manifest-writer.ts'
import { RemoteRetention } from './remote-retention.ts'
import type { TieringContext } from './tiering-context.ts'

const HOUR_MS = 3600_000

describe('retention in the bucket', () => {
  it('logs the offsets of a backup that is cleared, once', async () => {
    const { logger, lines } = recordingLogger()
    const clock = new ManualTime()
    const partition = { key: 't-0', log: {} } as unknown as Partition
    const folder = new RemoteFolder(new MemoryObjectStore(), 'p/', new DownloadCache(1 << 20, clock))
    const write = (base: object, changes: object): Promise<object> => Promise.resolve({ ...base, ...changes })
    const manifests = { write } as unknown as ManifestWriter
    const context = { clock, logger, config: () => ({ get: () => 600_000 }) } as unknown as TieringContext
    const retention = new RemoteRetention(partition, folder, manifests, context)
    const backup = new BackupWriter(partition.log, folder, manifests, retention, context)
    const manifest = { ...NO_MANIFEST, logStartOffset: 3, endOffset: 10, objectCount: 2, storeVersion: undefined }
    await backup.clear(await backup.clear(manifest))
    const fields = { partition: 't-0', firstOffset: 3, lastOffset: 9, objectCount: 2 }
    const msg = 'dropped objects from the manifest in the bucket'
    assert.deepEqual(lines, [{ level: 'info', msg, reason: 'the topic is no longer backed up', ...fields }])
  })

  it('sweeps twice after an election, and then makes no request for an idle partition', async () => {
    const time = new ManualTime()
    const store = new MemoryObjectStore()
    const cache = new DownloadCache(1 << 20, time)
    const extent = { name: 'page', baseOffset: 0, endOffset: 1, maxTimestamp: time.wallMs() }
    store.objects.set('p/page', encodeDocument([{ ...extent, name: 'object', sizeBytes: 1 }]))
    const manifest = { ...NO_MANIFEST, endOffset: 1, pages: [extent], storeVersion: undefined }
    const config = { cleanupPolicy: { delete: true }, retentionMs: 1000 * HOUR_MS, retentionBytes: -1 }
    const retention = new RemoteRetention(
      { log: { config, logStartOffset: 0, estimateBytesBetween: () => 0 } } as unknown as Partition,
      new RemoteFolder(store, 'p/', cache),
      { checkElected: () => undefined } as unknown as ManifestWriter,
      {
        clock: time,
        config: () => ({ get: () => 600_000 }),
        sweepSlots: (work: () => Promise<void>) => work(),
      } as unknown as TieringContext,
    )
    const requests: string[] = []
    for (let hour = 1; hour <= 7 * 24; hour++) {
      store.before = (call) => void requests.push(`${hour} ${call}`)
      await time.advance(HOUR_MS)
      cache.trim()
      await retention.expire(manifest)
      await retention.deleteGarbage(manifest)
    }
    assert.deepEqual(requests, ['1 get', '1 list', '25 get', '25 list'])
  })
})
