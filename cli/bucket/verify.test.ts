import assert from 'node:assert/strict'
import { encodeBatch } from '../../broker/protocol/records/encode-batch.ts'
import { encodeObject } from '../../broker/recovery/bucket/backup-objects.ts'
import { resourceBackupKey } from '../../broker/recovery/bucket/resource-backups.ts'
import { encodeDocument } from '../../broker/storage/remote/document.ts'
import { extentName, NO_MANIFEST } from '../../broker/storage/remote/manifest.ts'
import { ObjectStoreError } from '../../broker/storage/remote/object-store.ts'
import { MemoryObjectStore } from '../../broker/storage/remote/testing/memory-object-store.ts'
import type { PollContext } from '../shared/polling.ts'
import { exitCodeOfVerdict } from './bucket-command.ts'
import { verifyBucket } from './verify.ts'
import { verdictText } from './verify-text.ts'

const context: PollContext = {
  clock: { wallMs: () => 600_000, monotonicMs: () => 0 },
  timers: {
    schedule(_, fire) {
      const immediate = setImmediate(fire)
      return { cancel: () => clearImmediate(immediate) }
    },
  },
  print: () => undefined,
}

/** Three objects of one record each, of which a page lists two. */
function writeFolder({ objects: stored }: MemoryObjectStore, prefix: string, revision = 1): void {
  const objects = [0, 1, 2].map((baseOffset) => {
    const batch = encodeBatch({ baseOffset, records: [{ key: 'k', value: 'v', timestamp: 1 }] })
    const trailer = encodeDocument({ ranges: [[baseOffset + 1, batch.length, 1]] })
    const name = extentName(baseOffset, revision, 'a', 'log')
    stored.set(prefix + name, Buffer.concat([batch, trailer]))
    return {
      name,
      baseOffset,
      endOffset: baseOffset + 1,
      sizeBytes: batch.length,
      trailerBytes: trailer.length,
      uploadedMs: 1,
    }
  })
  const page = { name: extentName(0, revision, 'a', 'page'), baseOffset: 0, endOffset: 2 }
  stored.set(prefix + page.name, encodeDocument(objects.splice(0, 2)))
  const manifest = { ...NO_MANIFEST, revision: revision + 1, endOffset: 3, objectCount: 3, pages: [page], objects }
  stored.set(`${prefix}manifest`, encodeDocument(manifest))
}

describe('ottla bucket verify', () => {
  let bucket: MemoryObjectStore
  const problems = async (maxAgeMs?: number): Promise<string[]> =>
    (await verifyBucket(bucket, 'c', context, maxAgeMs)).problems.map(({ reason, message }) => `${reason} ${message}`)

  beforeEach(() => {
    bucket = new MemoryObjectStore()
    const marks = {
      orders: { tiered: true },
      idle: { tiered: true },
      table: { backedUp: true },
      plain: {},
      __consumer_offsets: {},
    }
    const topics = Object.entries(marks).map(([name, entry]) => ({ name, topicId: name, partitions: { 0: entry } }))
    bucket.objects.set(
      'c/metadata',
      encodeObject('', { savedAtMs: 0, topics, deletedTopicIds: [], offsetsKeys: ['c/groups/__consumer_offsets/0'] }),
    )
    bucket.objects.set('c/groups/__consumer_offsets/0', encodeObject('', { partitions: [{ groups: [['g', 1, '']] }] }))
    writeFolder(bucket, 'c/orders/0/')
    writeFolder(bucket, 'c/table/0/backup/')
  })

  it('says what a restore would give back, and only reads', async () => {
    bucket.before = (call) => assert.match(call, /get|read|list/)
    const text = verdictText(await verifyBucket(bucket, 'c', context))
    for (const line of [
      /Metadata: .*\(10 min ago\)/,
      /Groups: +1 with/,
      /idle .* EMPTY: no records/,
      /orders +1 +3 +3 .* restored/,
      /plain .* EMPTY: neither/,
      /table +1 +3 +3 .* restored/,
      /No object is damaged/,
    ])
      assert.match(text, line)
    assert.deepEqual(await problems(599_000), ['TooOld the metadata was saved 600 s ago'])
  })

  it('exits with 3 while the newest backup of the resources is partial', async () => {
    for (const [index, isPartial] of [true, false].entries()) {
      bucket.objects.set(
        resourceBackupKey('c', { createdAtMs: index * 1000, timeline: '0'.repeat(8), isPartial }),
        Buffer.alloc(1),
      )
      assert.equal(exitCodeOfVerdict(await verifyBucket(bucket, 'c', context)), isPartial ? 3 : 0)
    }
  })

  it('names every object that is changed, cut or deleted, and no other', async () => {
    for (const [key, content] of [...bucket.objects].slice(1)) {
      const flipped = (at: number): Buffer => Buffer.from(content.map((byte, index) => (index === at ? ~byte : byte)))
      for (const damaged of [flipped(30), flipped(content.length - 12), content.subarray(0, -1)]) {
        bucket.objects.set(key, damaged)
        assert.match((await problems()).join('\n'), new RegExp(`^ObjectDamaged ${key} .*$`))
      }
      bucket.objects.delete(key)
      assert.match((await problems()).join('\n'), new RegExp(`^ObjectMissing ${key} .*$`))
      bucket.objects.set(key, content)
    }
    for (const key of bucket.objects.keys()) if (key.endsWith('.log')) bucket.objects.delete(key)
    assert.equal((await problems()).length, 6)
  })

  it('names a partition whose whole folder is gone', async () => {
    assert.deepEqual(verdictText(await verifyBucket(bucket, 'c', context)).match(/nothing of \S+/g), [
      'nothing of idle-0:',
    ])
    for (const key of bucket.objects.keys()) if (/orders|table/.test(key)) bucket.objects.delete(key)
    assert.deepEqual(await problems(), ['ObjectMissing c/table/0/backup/manifest does not exist'])
    assert.match(verdictText(await verifyBucket(bucket, 'c', context)), /Warning: the bucket has nothing of orders-0:/)
  })

  it('checks the new objects of a backup that is replaced meanwhile', async () => {
    const prefix = 'c/table/0/backup/'
    const lost = prefix + extentName(0, 2, 'a', 'log')
    bucket.before = (_, key) => {
      if (key !== prefix + extentName(1, 1, 'a', 'log')) return
      writeFolder(bucket, prefix, 2)
      for (const each of [key, lost]) bucket.objects.delete(each)
    }
    assert.deepEqual(await problems(), [`ObjectMissing ${lost} does not exist`])
  })

  it('waits out throttling, and blames no object for wrong credentials', async () => {
    const seen = new Set<string>()
    bucket.before = (_, key) => {
      if (seen.size < seen.add(key).size) throw new ObjectStoreError('Throttled', 'slow down')
    }
    assert.deepEqual(await problems(), [])
    bucket.before = (call) => {
      if (call === 'read') throw new ObjectStoreError('AccessDenied', 'refused')
    }
    await assert.rejects(problems(), { reason: 'AccessDenied' })
  })
})
