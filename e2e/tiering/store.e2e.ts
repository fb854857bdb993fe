/** The S3 store against a real server. */
import assert from 'node:assert/strict'
import { ListMultipartUploadsCommand } from '@aws-sdk/client-s3'
import { systemClock } from '../../common/clock.ts'
import { forEachConcurrently } from '../../common/for-each-concurrently.ts'
import { TimingWheel } from '../../common/timing-wheel.ts'
import { S3Store } from '../../broker/storage/remote/s3/s3-store.ts'
import { keysOf, testObjectStore } from '../../broker/storage/remote/testing/object-store-contract.ts'
import type { SeaweedFs } from '../../scripts/launchers/seaweedfs.ts'
import { world } from './hooks.ts'

describe('S3Store on SeaweedFS', () => {
  const timers = new TimingWheel(systemClock)
  let server: SeaweedFs
  let prefixCount = 0

  before(() => (server = world().seaweedFs))
  after(() => timers.close())

  describe('contract', () => {
    testObjectStore(() => {
      const prefix = `contract/${prefixCount++}`
      return () => new S3Store({ ...server.settings, prefix }, timers)
    })

    it('has left no unfinished upload', async () => {
      const command = new ListMultipartUploadsCommand({ Bucket: server.settings.bucket, Prefix: 'contract/' })
      assert.deepEqual((await server.client.send(command)).Uploads ?? [], [])
    })
  })

  it('lists more than one page, also after the server was killed', async () => {
    const store = new S3Store({ ...server.settings, prefix: 'pages' }, timers)
    try {
      const keys = Array.from({ length: 1010 }, (_, index) => `${index % 3}/${index}`).sort()
      await forEachConcurrently(keys, 8, (key) => store.upload(key, [Buffer.from(key)]))
      await server.kill()
      await assert.rejects(keysOf(store), { reason: 'Unavailable' })
      await server.restart()
      assert.deepEqual(await keysOf(store), keys)
      assert.equal((await store.read('2/1007', 2, 4)).toString(), '1007')
    } finally {
      await store.close()
    }
  })
})
