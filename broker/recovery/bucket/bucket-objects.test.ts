import assert from 'node:assert/strict'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import { recordingLogger } from '../../../common/testing/recording-logger.ts'
import type { ClusterState, Ownership } from '../../../crds/types/cluster-state.ts'
import { isObjectStoreError } from '../../storage/remote/object-store.ts'
import { MemoryObjectStore } from '../../storage/remote/testing/memory-object-store.ts'
import type { BackupContext } from './backup-context.ts'
import { encodeObject, getObject } from './backup-objects.ts'
import { DeletedTopics } from './deleted-topics.ts'
import { succeed } from './owner.ts'
import { readBackup } from './read-backup.ts'

const HOUR_MS = 3600_000
const TOPIC_ID = 'A'.repeat(22)

const stateOf = (ownership?: Ownership, uid = ownership?.id ?? 'uid'): ClusterState =>
  ({ metadata: { uid }, spec: { clusterId: 'c', nextProducerId: 0, ownership } }) as unknown as ClusterState

describe('the objects of a backup', () => {
  it('are never read wrong after a truncation or a flipped bit', async () => {
    const bucket = new MemoryObjectStore()
    const content = encodeObject('key', { offset: 12345 })
    for (let at = 0; at < content.length; at++) {
      bucket.objects.set('key', content.subarray(0, at))
      await assert.rejects(getObject(bucket, 'key'), { reason: 'ObjectDamaged' })
      bucket.objects.set('key', Buffer.from(content.with(at, (content[at] ?? 0) ^ 1)))
      await getObject(bucket, 'key').then(
        ({ value }) => assert.deepEqual(value, { offset: 12345 }),
        (error: unknown) => assert.ok(isObjectStoreError(error, 'ObjectDamaged')),
      )
    }
  })

  it('can be replaced if they are damaged, but not if a newer release wrote them', async () => {
    const bucket = new MemoryObjectStore()
    bucket.objects.set('damaged', Buffer.from('version=1\nx')).set('newer', Buffer.from('version=2\nx'))
    assert.equal((await getObject(bucket, 'damaged', true)).value, undefined)
    await assert.rejects(getObject(bucket, 'newer', true), /needs a newer release/)
  })

  it('are not found in an empty bucket, or under an id that has only records', async () => {
    const bucket = new MemoryObjectStore()
    await assert.rejects(readBackup(bucket, 'c'), /nor any other; check the bucket and the prefix/)
    for (const key of ['c/owner-less/0/manifest', 'b/metadata', 'a/metadata']) bucket.objects.set(key, Buffer.from('x'))
    await assert.rejects(readBackup(bucket, 'c'), /no backup of cluster c, but of a, b$/)
  })
})

describe('the owner of a bucket', () => {
  const original = succeed(undefined, stateOf())

  it('is one of two restores', () => {
    const restored = succeed(original, stateOf({ id: 'a', replaces: 'uid' }))
    for (const state of [stateOf(), stateOf({ id: 'b', replaces: 'uid' })])
      assert.throws(() => succeed(restored, state), { reason: 'Fenced' })
  })

  it('is the last of the clusters that were recovered from copies of the same volumes', () => {
    const copyOf = (uid: string): ClusterState => stateOf({ id: 'uid' }, uid)
    const owner = [copyOf('first'), copyOf('second'), copyOf('second')].reduce(succeed, original)
    for (const state of [stateOf(), copyOf('first')]) assert.throws(() => succeed(owner, state), { reason: 'Fenced' })
  })
})

describe('the sweep of a deleted topic', () => {
  it('repeats hourly, and ends after a week once a backup has seen the marker', async () => {
    const bucket = new MemoryObjectStore()
    const time = new ManualTime()
    const state = stateOf()
    const { logger, lines } = recordingLogger()
    const topics = new DeletedTopics({
      ...{ bucket, state, logger, clusterId: 'c', clock: time, metadata: { cluster: state } },
      store: { list: () => Promise.resolve([]), get: () => Promise.resolve(state) },
      checkWritable: () => Promise.resolve(),
    } as unknown as BackupContext)
    const [marker, upload] = [`c/deleted/${TOPIC_ID}`, `c/${TOPIC_ID}/0/late`]
    const deletedAtMs = time.wallMs()
    bucket.objects.set(marker, encodeObject(marker, { deletedAtMs }))
    const others = ['c/deleted/groups', 'c/groups/x/0', `c/${TOPIC_ID}B/0/manifest`]
    for (const key of others) bucket.objects.set(key, Buffer.alloc(0))
    const leftAfter = async (ms: number, savedAtMs = deletedAtMs): Promise<string[]> => {
      bucket.objects.set(upload, Buffer.alloc(0))
      await time.advance(ms)
      await topics.sweep(savedAtMs)
      assert.ok(others.every((key) => bucket.objects.has(key)))
      return [marker, upload].filter((key) => bucket.objects.has(key))
    }
    assert.deepEqual(await leftAfter(0), [marker])
    const fields = { topicId: TOPIC_ID, objectCount: 1, reason: 'the topic was deleted' }
    assert.deepEqual(lines, [{ level: 'info', msg: 'deleted objects from the bucket', ...fields }])
    assert.deepEqual(await leftAfter(HOUR_MS - 1), [marker, upload])
    assert.deepEqual(await leftAfter(1), [marker])
    assert.deepEqual(await leftAfter(7 * 24 * HOUR_MS), [marker])
    assert.deepEqual(await leftAfter(HOUR_MS, time.wallMs()), [])
  })
})
