import assert from 'node:assert/strict'
import { silentLogger as logger } from '../../common/logger.ts'
import { ManualTime } from '../../common/testing/manual-time.ts'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { ObjectStoreError } from '../../broker/storage/remote/object-store.ts'
import { MemoryObjectStore } from '../../broker/storage/remote/testing/memory-object-store.ts'
import { encodeObject } from '../../broker/recovery/bucket/backup-objects.ts'
import { writeLeaseFile } from '../../broker/recovery/bucket/lease-file.ts'
import type { ClusterState } from '../../crds/types/cluster-state.ts'
import type { ResourceStore } from '../../store/resource-store.ts'
import { checkBucket, refuseOlderCopy } from './check-bucket.ts'

describe('the check of the bucket at a start', () => {
  let disk: MemoryDisk
  let bucket: MemoryObjectStore
  let timers: ManualTime
  const check = (): Promise<void> => checkBucket(bucket, 'id', ['/new', '/broker'], { disk, timers, logger })

  beforeEach(async () => {
    ;[disk, bucket, timers] = [new MemoryDisk(), new MemoryObjectStore(), new ManualTime()]
    await disk.makeFolder('/broker/orders-0')
    for (const name of ['meta.properties', 'orders-0/tiered']) await disk.replaceFile(`/broker/${name}`, '')
  })

  it("refuses a bucket without the cluster's objects", async () => {
    bucket.objects.set('other/owner', Buffer.alloc(1))
    await assert.rejects(check(), /^UsageError: orders-0 has moved records to tiered storage.*nothing of cluster id:/)
    bucket.objects.set('id/metadata', Buffer.alloc(1))
    await assert.doesNotReject(check())
  })

  it('accepts an empty bucket while the volumes have all records', async () => {
    await disk.remove('/broker/orders-0/tiered')
    await assert.doesNotReject(check())
  })

  it('accepts a corrected bucket while a tiered log has its first segment', async () => {
    await disk.replaceFile('/broker/orders-0/00000000000000000000.log', '')
    await assert.doesNotReject(check())
  })

  it('refuses an older copy of the data directory, but not after a recovery, with a wiped broker or in an outage', async () => {
    const annotations = { 'ottla.dev/bucket-lease-terms': 'uid,first' }
    const store = { list: () => Promise.resolve([{ metadata: { annotations } }]) } as unknown as ResourceStore
    const start = (uid: string, folders = ['/broker']): Promise<void> => {
      const state = { metadata: { uid }, spec: { clusterId: 'id', ownership: { id: 'uid' } } } as ClusterState
      return refuseOlderCopy(bucket, store, state, folders, { disk, timers, logger })
    }
    const leaseTo = (term: string): unknown =>
      bucket.objects.set('id/owner', encodeObject('', { id: 'uid', timelines: ['uid'], lease: { term, renewals: 1 } }))
    await writeLeaseFile(disk, '/broker', { timeline: 'uid', terms: [{ term: 'first', renewals: 1 }] })
    leaseTo('first')
    await assert.doesNotReject(start('uid'))
    leaseTo('second')
    await assert.rejects(start('uid'), /^UsageError: another copy of this data directory/)
    await assert.rejects(start('uid', ['/broker', '/added']), /^UsageError: another copy/)
    annotations['ottla.dev/bucket-lease-terms'] = 'uid,second,first'
    await assert.doesNotReject(start('uid', ['/broker', '/wiped']))
    await assert.rejects(start('uid'), /^UsageError: another copy/)
    await assert.doesNotReject(start('recovered'))
    bucket.before = () => Promise.reject(new ObjectStoreError('Unavailable', 'down'))
    await assert.doesNotReject(start('uid'))
  })

  it('goes on if the bucket fails or does not answer', async () => {
    bucket.before = () => Promise.reject(new ObjectStoreError('Unavailable', 'down'))
    await assert.doesNotReject(check())
    bucket.before = () => new Promise(() => void timers.advance(5000))
    await assert.doesNotReject(check())
  })
})
