import assert from 'node:assert/strict'
import { batchOf, ManualTime } from '../testing/log-fixture.ts'
import { encodeDocument } from './document.ts'
import { DownloadCache } from './download-cache.ts'
import { NO_MANIFEST, type Manifest } from './manifest.ts'
import type { ObjectStore } from './object-store.ts'
import { RemoteFolder } from './remote-folder.ts'
import { RemoteReader } from './remote-reader.ts'

describe('RemoteReader', () => {
  it('finds a timestamp past a cached range of an object that was replaced by a longer one', async () => {
    const contents = new Map<string, Buffer>()
    /** One object with one range. Each record's timestamp is its offset. */
    const upload = (name: string, endOffset: number): Manifest => {
      const batches = Buffer.concat(
        Array.from({ length: endOffset }, (_, offset) => {
          const batch = batchOf(1, { timestamp: offset })
          batch.writeBigInt64BE(BigInt(offset))
          return batch
        }),
      )
      const maxTimestamp = endOffset - 1
      const trailer = encodeDocument({ ranges: [[endOffset, batches.length, maxTimestamp]], aborts: [] })
      contents.set(name, Buffer.concat([batches, trailer]))
      const sizes = { sizeBytes: batches.length, trailerBytes: trailer.length }
      const object = { name, baseOffset: 0, endOffset, maxTimestamp, uploadedMs: 0, ...sizes }
      return { ...NO_MANIFEST, endOffset, objects: [object] }
    }
    const read = (key: string, position: number, length: number): Promise<Buffer> =>
      Promise.resolve(Buffer.from(contents.get(key)?.subarray(position, position + length) ?? []))
    const clock = new ManualTime()
    const cache = new DownloadCache(1 << 24, clock)
    let manifest = upload('before', 2)
    const reader = new RemoteReader(
      { logStartOffset: 0, localLogStartOffset: 4, read: () => assert.fail('no record is local') },
      new RemoteFolder({ read } as ObjectStore, '', cache),
      {
        cache,
        clock,
        throttle: () => Promise.resolve(),
        refresh: () => Promise.resolve(manifest),
        onSettled: () => undefined,
      },
    )
    assert.equal((await reader.offsetForTimestamp(1, 2))?.offset, 1)
    manifest = upload('after', 4)
    assert.equal((await reader.offsetForTimestamp(3, 4))?.offset, 3)
  })
})
