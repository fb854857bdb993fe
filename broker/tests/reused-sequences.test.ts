import assert from 'node:assert/strict'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { waitFor } from '../../common/testing/wait.ts'
import type { CompressionType } from '../protocol/compression/compression.ts'
import { ErrorCode, errorInfo } from '../protocol/error-codes.ts'
import { produceApi } from '../protocol/messages/00-produce.ts'
import { encodeBatch } from '../protocol/records/encode-batch.ts'
import { TestCluster } from '../testing/test-cluster.ts'

const REFUSED = 'OUT_OF_ORDER_SEQUENCE_NUMBER'
const NOW = Date.now()
const LATER = { timestamp: NOW + 1 }

const TOPICS: [string, CompressionType, Record<string, string>][] = [
  ['plain batches', 'none', {}],
  ['batches that the broker recompresses', 'gzip', { 'compression.type': 'zstd' }],
  ['LogAppendTime', 'none', { 'message.timestamp.type': 'LogAppendTime' }],
]

for (const [name, compression, configs] of TOPICS) {
  describe(`a sequence that was used before, with ${name}`, () => {
    let disk: MemoryDisk
    let cluster: TestCluster
    let topicId: string
    beforeEach(async () => {
      cluster = await TestCluster.start({ disk: (disk = new MemoryDisk()) })
      topicId = await cluster.createTopic('t', { configs })
    })
    afterEach(() => cluster.close())

    const log = () => cluster.broker.replicas.partition('t', 0)?.log ?? assert.fail()

    /** The offset, or the name of the error. */
    async function send(baseSequence: number, value: string, { timestamp = NOW, version = 7 } = {}) {
      const producer = { producerId: 7, producerEpoch: 0, baseSequence }
      const records = encodeBatch({ ...producer, compression, records: [{ key: null, value, timestamp }] })
      const topicData = [{ ...(version < 13 ? { name: 't' } : { topicId }), partitionData: [{ index: 0, records }] }]
      const { responses } = await cluster.call(produceApi, version, { acks: -1, timeoutMs: 5000, topicData })
      const { errorCode, baseOffset } = responses[0]?.partitionResponses[0] ?? assert.fail()
      return errorCode === ErrorCode.NONE ? baseOffset : errorInfo(errorCode).name
    }

    it('is acknowledged for the same records only, also after a restart', async () => {
      for (let i = 0; i < 8; i++) await send(i, `v${i}`)
      await cluster.close()
      cluster = await TestCluster.start({ disk })
      await waitFor('the leader', 5000, () => cluster.broker.replicas.partition('t', 0)?.isLeader === true || undefined)
      for (let i = 8; i < 10; i++) await send(i, `v${i}`)
      for (let i = 0; i < 9; i++) assert.deepEqual([await send(i, 'new'), await send(i, `v${i}`)], [REFUSED, i])
      assert.deepEqual([await send(1, 'v1', LATER), await send(6, 'v6', LATER)], [REFUSED, 6])
      assert.equal(log().nextOffset, 10)
    })

    it('stores new records that take the place of the last batch, once', async () => {
      assert.deepEqual([await send(0, 'a'), await send(0, 'a', LATER)], [0, 0])
      assert.deepEqual([await send(0, 'b'), await send(0, 'b', LATER), await send(1, 'c')], [1, 1, 2])
    })

    it('does not drop equal records of a client that counts anew', async () => {
      assert.deepEqual([await send(0, 'ping'), await send(0, 'ping', { ...LATER, version: 13 })], [0, 1])
      await send(1, 'ping')
      assert.equal(await send(0, 'ping', { timestamp: NOW + 2 }), REFUSED)
    })

    it('is judged by its checksum once the records are deleted', async () => {
      for (let i = 0; i < 3; i++) await send(i, `v${i}`)
      await log().deleteRecordsBefore(3, 'test')
      assert.deepEqual([await send(1, 'v1'), await send(1, 'new'), await send(2, 'new')], [1, REFUSED, 3])
    })

    it('gets a retriable error while the log cannot be read', async () => {
      await send(0, 'a')
      log().read = (_offset, _options, done) => done({ ok: false, errorCode: 56, message: 'EIO' })
      assert.equal(await send(0, 'a', LATER), 'REQUEST_TIMED_OUT')
      Reflect.deleteProperty(log(), 'read')
      assert.equal(await send(0, 'a', LATER), 0)
    })
  })
}
