/** The data path of real brokers over real sockets, where pooled memory and validation threads are in use. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createConnection } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { decodeResponse } from '../broker/protocol/frame.ts'
import { fetchApi } from '../broker/protocol/messages/01-fetch.ts'
import { encodeBatch } from '../broker/protocol/records/encode-batch.ts'
import { baseOffset, batchPositions, isValid, nextOffset } from '../broker/protocol/records/record-batch.ts'
import { decodeRecords } from '../broker/protocol/records/record.ts'
import { SeededRandom } from '../common/random.ts'
import { createBatches } from './bench/generator/batches.ts'
import { consume } from './bench/generator/consumer.ts'
import { produce, send } from './bench/generator/producer.ts'
import { createTopic, withConnection } from './bench/generator/topic.ts'
import { frameOf } from './bench/wire-client.ts'
import { freePort } from '../common/testing/net.ts'
import { rootFolder } from './lib/paths.ts'
import { waitUntilServing } from './lib/probe.ts'
import { LongProcess } from '../common/testing/process.ts'

describe('the data path of three brokers', function () {
  this.timeout(180_000)
  const bootstrap = { host: '127.0.0.1', port: 0 }
  let dataDir: string
  let brokers: LongProcess
  let majorCollections = 0

  before(async () => {
    dataDir = mkdtempSync(join(tmpdir(), 'ottla-data-path-'))
    const port = (bootstrap.port = await freePort(6))
    const args = ['--brokers', '3', '--port', `${port}`, '--http-port', `${port + 3}`, '--data-dir', dataDir]
    // Without the memory reducer, collections depend on allocation and not on time.
    brokers = new LongProcess(
      process.execPath,
      ['--trace-gc', '--no-memory-reducer', 'cli/main.ts', 'start', ...args],
      {
        cwd: rootFolder,
        onLine: (line) => {
          if (line.includes('Mark-Compact')) majorCollections++
        },
      },
    )
    for (let i = 0; i < 3; i++) await waitUntilServing(bootstrap.host, port + i, {}, 60_000)
  })
  after(async () => {
    await brokers.stop()
    rmSync(dataDir, { recursive: true })
  })

  it('keeps the order and content of pipelined batches, whichever thread validates them', async () => {
    const random = new SeededRandom(1)
    const values = Array.from({ length: 24 }, (_, i) => random.bytes(i % 2 === 0 ? 150_000 : 2000))
    const [leader] = (await createTopic(bootstrap, 'mixed', 1, 3)).leaders
    assert.ok(leader)
    const read = await withConnection(leader.address, async (connection) => {
      await Promise.all(
        values.map((value, i) => {
          const compression = (['zstd', 'none', 'lz4'] as const)[i % 3] ?? 'none'
          const records = encodeBatch({ records: [{ timestamp: Date.now(), key: null, value }], compression })
          return send(connection, 'mixed', [{ index: 0, records }])
        }),
      )
      const topics = [{ topic: 'mixed', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1e7 }] }]
      const body = { maxWaitMs: 0, minBytes: 1, topics }
      return await connection.exchange(fetchApi, 11, body, ({ responses }) =>
        Buffer.from(responses[0]?.partitions[0]?.records ?? []),
      )
    })
    const records = [...batchPositions(read)].flatMap((position) => decodeRecords(read, position))
    assert.deepEqual(
      records.map(({ value }) => value),
      values,
    )
  })

  it('serves pipelined fetches of stored batches whole and in order, also after other consumers hang up', async () => {
    const topic = await createTopic(bootstrap, 'stored', 1, 1)
    const batches = createBatches({ recordBytes: 1024, batchBytes: 64 * 1024, codec: 'none' })
    await produce(topic, { batches, seconds: Infinity, maxBytes: 40e6 })
    const address = topic.leaders[0]?.address ?? bootstrap
    const bodyOf = (fetchOffset: number) => ({
      maxWaitMs: 0,
      minBytes: 1,
      topics: [{ topic: 'stored', partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 8e6 }] }],
    })
    for (let i = 0; i < 20; i++) {
      const socket = createConnection(address)
      socket.write(frameOf(fetchApi.request, 12, bodyOf(0)))
      await once(socket, 'data')
      socket.destroy()
    }
    const offsets = [0, 5000, 100]
    const socket = createConnection(address)
    socket.end(Buffer.concat(offsets.map((offset) => frameOf(fetchApi.request, 12, bodyOf(offset)))))
    let rest = await buffer(socket)
    for (const offset of offsets) {
      const end = 4 + rest.readInt32BE(0)
      const records = decodeResponse(fetchApi.response, 12, rest.subarray(4, end)).responses[0]?.partitions[0]?.records
      assert.ok(records && records.length > 7.9e6 && records.length <= 8e6)
      assert.ok(baseOffset(records, 0) <= offset && offset < nextOffset(records, 0))
      for (const position of batchPositions(records)) assert.ok(isValid(records, position))
      rest = rest.subarray(end)
    }
    assert.equal(rest.length, 0)
  })

  it('produces, replicates and serves half a gigabyte with few major collections', async () => {
    const transfer = async (prefix: string, maxBytes: number): Promise<void> => {
      for (const codec of ['none', 'lz4', 'zstd'] as const) {
        const topic = await createTopic(bootstrap, `${prefix}-${codec}`, 6, 3)
        const batches = createBatches({ recordBytes: 1024, batchBytes: 256 * 1024, codec })
        const { bytes } = await produce(topic, { batches, seconds: Infinity, maxBytes })
        assert.equal((await consume(topic, 1024)).bytes, bytes)
      }
    }
    await transfer('warm', 30e6)
    assert.ok(majorCollections > 0, 'the trace reports major collections')
    majorCollections = 0
    await transfer('counted', 170e6)
    // V8's timing gives 11 to 14. Without the block pool there are over 50.
    assert.ok(majorCollections <= 26, `${majorCollections} major collections`)
  })
})
