import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { silentLogger, type Logger } from '../../common/logger.ts'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { recordingLogger } from '../../common/testing/recording-logger.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { fetchApi } from '../protocol/messages/01-fetch.ts'
import { listOffsetsApi } from '../protocol/messages/02-list-offsets.ts'
import { encodeBatch } from '../protocol/records/encode-batch.ts'
import { refreshRecordEnd } from '../replication/record-ends.ts'
import type { UnifiedLog } from '../storage/log/unified-log.ts'
import { ObjectBuilder } from '../storage/remote/object-builder.ts'
import { ObjectStoreError } from '../storage/remote/object-store.ts'
import { MemoryObjectStore } from '../storage/remote/testing/memory-object-store.ts'
import { read, readAll } from '../storage/testing/log-fixture.ts'
import { consume, write } from '../storage/testing/transaction-fixture.ts'
import { TestCluster } from '../testing/test-cluster.ts'

const CONFIG = {
  'remote.log.manager.task.interval.ms': '10',
  'ottla.remote.delete.delay.ms': '20',
  'log.retention.check.interval.ms': '50',
}
const TIERED = {
  'remote.storage.enable': 'true',
  'segment.bytes': '1048576',
  'local.retention.bytes': '1',
  'retention.ms': '-1',
}
const TIMESTAMP = 1_700_000_000_000

describe('tiered storage', function () {
  this.timeout(60_000)
  let cluster: TestCluster
  let disk: MemoryDisk
  let objectStore: MemoryObjectStore
  let log: UnifiedLog
  let logged: ReturnType<typeof recordingLogger>

  afterEach(() => cluster.close())

  async function until(condition: () => boolean): Promise<void> {
    for (const end = performance.now() + 30_000; !condition();) {
      assert.ok(performance.now() < end, `${condition.toString()}: ${JSON.stringify(cluster.broker.tiering?.problem)}`)
      await sleep(2)
    }
  }

  async function open(config = {}): Promise<void> {
    logged = recordingLogger()
    cluster = await TestCluster.start({ disk, objectStore, logger: logged.logger, config: { ...CONFIG, ...config } })
  }

  async function findLog(): Promise<void> {
    await until(() => cluster.broker.replicas.partition('t', 0)?.log.remote !== undefined)
    await until(() => cluster.broker.replicas.partition('t', 0)?.isLeader === true)
    log = cluster.broker.logs.getLog('t', 0) as UnifiedLog
  }

  async function start(configs = {}, config = {}): Promise<void> {
    disk = new MemoryDisk()
    objectStore = new MemoryObjectStore()
    await open(config)
    await until(() => 'tiered.storage.version' in cluster.broker.features.levels)
    await cluster.createTopic('t', { configs: { ...TIERED, ...configs } })
    await findLog()
  }

  /** Appends batches of one record, whose timestamps follow their offsets. Returns their bytes. */
  async function produce(count: number, valueBytes = 300_000, timestamp = TIMESTAMP): Promise<Buffer> {
    const batches = Array.from({ length: count }, () => {
      const batch = encodeBatch({
        records: [
          { timestamp: timestamp + log.nextOffset, key: null, value: Buffer.alloc(valueBytes, log.nextOffset) },
        ],
      })
      assert.ok(cluster.broker.replicas.partition('t', 0)?.appendAsLeader(batch, -1, {}).ok)
      return batch
    })
    await until(() => log.highWatermark === log.nextOffset)
    return Buffer.concat(batches)
  }

  async function setConfig(value: Record<string, string>): Promise<void> {
    const ref = { namespace: cluster.store.namespace, name: 't' }
    await cluster.store.patch('Topic', ref, [{ op: 'add', path: '/spec/config', value }])
  }

  const whenOffloaded = () => until(() => log.localLogStartOffset === log.activeBaseOffset && log.activeBaseOffset > 0)
  const objectKeys = () => [...objectStore.objects.keys()].filter((key) => /\.(log|page)$/.test(key))

  async function fetch(fetchOffset: number, maxWaitMs: number) {
    const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: 1_000_000 }]
    const body = { maxWaitMs, minBytes: 1, topics: [{ topic: 't', partitions }] }
    const { responses } = await cluster.call(fetchApi, 12, body)
    const { errorCode, records } = responses[0]?.partitions[0] ?? {}
    return { errorCode, sizeBytes: records?.length ?? 0 }
  }

  /** A fetch that ends before its download does has neither records nor an error. */
  async function fetchUntilDownloadEnds(fetchOffset: number) {
    for (;;) {
      const result = await fetch(fetchOffset, 10)
      if (result.errorCode !== ErrorCode.NONE || result.sizeBytes > 0) return result
    }
  }

  const offsetFor = (timestamp: number) => offsetAskedBy(-1, timestamp)

  async function offsetAskedBy(replicaId: number, timestamp: number) {
    const body = { replicaId, topics: [{ name: 't', partitions: [{ partitionIndex: 0, timestamp }] }] }
    const { topics } = await cluster.call(listOffsetsApi, 11, body)
    assert.equal(topics[0]?.partitions[0]?.errorCode, 0)
    return topics[0].partitions[0].offset
  }

  it('leaves no segment file behind when the log start cannot be saved, which would hide the records after it', async () => {
    await start({ 'local.retention.bytes': '-2' })
    await produce(10)
    await until(() => (log.remote?.endOffset ?? 0) >= 9)
    disk.setFault(({ path }) => (path.includes('log-start-offset') ? 'EIO' : undefined))
    await assert.rejects(log.deleteRecordsBefore(4, 'test'), /EIO/)
    await assert.rejects(log.deleteOldSegments(), /EIO/)
    disk.setFault(undefined)
    await setConfig(TIERED)
    await whenOffloaded()
    await cluster.close()
    await open()
    await findLog()
    assert.deepEqual([log.logStartOffset, log.localLogStartOffset], [4, 9])
  })

  it('repeats in each trailer the abort of an open transaction that the log has forgotten', async () => {
    await start()
    for (const [producerId, what] of [
      [1, 'a'],
      [2, 'b'],
      [2, 'COMMIT'],
      [1, 'ABORT'],
    ] as const)
      write(log, producerId, what)
    await until(() => log.lastStableOffset === 4)
    const first = new ObjectBuilder(log, 0, undefined, [], { endOffset: 1 })
    await objectStore.upload(
      'first',
      first.chunks(() => Promise.resolve()),
    )
    log.abortedTransactions = () => Promise.resolve([])
    const second = new ObjectBuilder(log, 1, first.trailer, [], { endOffset: 3 })
    await objectStore.upload(
      'second',
      second.chunks(() => Promise.resolve()),
    )
    assert.deepEqual(
      second.trailer?.aborts.map(({ firstOffset, lastOffset }) => [firstOffset, lastOffset]),
      [[0, 3]],
    )
  })

  it('reads both tiers, also after a restart', async () => {
    await start()
    const written = await produce(20)
    await whenOffloaded()
    assert.deepEqual([log.logStartOffset, log.localLogStartOffset], [0, 18])
    assert.ok((await readAll(log)).equals(written))
    await cluster.close()
    await open()
    await findLog()
    assert.deepEqual([log.logStartOffset, log.localLogStartOffset], [0, 18])
    assert.deepEqual(await fetch(4, 30_000), { errorCode: 0, sizeBytes: (2 * written.length) / 20 })
    assert.ok((await readAll(log, 0, 100)).equals(written))
  })

  it('reports a start without the bucket, and resets no consumer', async () => {
    await start()
    await produce(4)
    await whenOffloaded()
    await cluster.close()
    const errors: string[] = []
    const logger: Logger = { ...silentLogger, error: (_, message) => errors.push(message), child: () => logger }
    cluster = await TestCluster.start({ disk, logger, config: CONFIG })
    assert.match(errors.join(), /tiered storage is not configured/)
    assert.equal(cluster.broker.logNeedingBucket?.topicPartition, 't-0')
    await until(() => cluster.broker.replicas.partition('t', 0)?.isLeader === true)
    assert.equal((await fetch(0, 0)).errorCode, ErrorCode.KAFKA_STORAGE_ERROR)
  })

  it('reports the missing bucket when a leader with a whole log has to claim it', async () => {
    await start()
    await cluster.close()
    cluster = await TestCluster.start({ disk, config: CONFIG })
    const reported = (): string | undefined => cluster.broker.logNeedingBucket?.topicPartition
    assert.equal(reported(), undefined)
    await cluster.stopControllers()
    const slice = (await cluster.store.list('PartitionSlice')).find(({ spec }) => 't-0' in spec.entries)
    assert.ok(slice)
    await cluster.store.patch('PartitionSlice', slice.metadata, [
      { op: 'add', path: '/spec/entries/t-0/mustClaim', value: true },
      { op: 'add', path: '/spec/entries/t-0/leaderEpoch', value: 1000 },
      { op: 'add', path: '/spec/entries/t-0/partitionEpoch', value: 1000 },
    ])
    await until(() => cluster.broker.replicas.partition('t', 0)?.awaitsClaim === true)
    assert.equal(reported(), 't-0')
  })

  it('drops nothing on a manifest that it read before tiering was turned off and on', async () => {
    await start()
    await produce(4)
    await whenOffloaded()
    const { config } = log
    cluster.broker.replicas.updateConfigs()
    assert.ok((log.remote?.safeEndOffset ?? -1) > 0)
    log.updateConfig({ ...config, tiering: 'deleting' })
    log.updateConfig(config)
    assert.equal(log.remote?.safeEndOffset, -1)
  })

  it('reads ahead, and downloads each byte once', async () => {
    await start({ 'segment.bytes': String(20 * 1024 * 1024) })
    const written = await produce(24, 1_000_000)
    await whenOffloaded()
    const downloadedMb = (): number => Math.round((cluster.broker.tiering?.stats.fetchBytes ?? 0) / 1e6)
    for (let offset = 0; offset < 20; offset++) {
      assert.equal((await fetch(offset, 30_000)).sizeBytes, written.length / 24)
      if (offset === 0) await until(() => downloadedMb() === 2)
    }
    assert.equal(downloadedMb(), 20)
  })

  it('ends a search by time at its timeout, and answers for other partitions', async () => {
    await start()
    await cluster.createTopic('u')
    await produce(8)
    await whenOffloaded()
    objectStore.before = (call) => (call === 'read' ? new Promise(() => undefined) : undefined)
    const topics = ['t', 'u'].map((name) => ({ name, partitions: [{ partitionIndex: 0, timestamp: 0 }] }))
    const response = await cluster.call(listOffsetsApi, 11, {
      replicaId: -1,
      timeoutMs: 20,
      topics,
    })
    assert.deepEqual(
      response.topics.map(({ partitions }) => partitions[0]?.errorCode),
      [ErrorCode.REQUEST_TIMED_OUT, 0],
    )
  })

  it('lists offsets by time and by tier', async () => {
    await start()
    assert.deepEqual([await offsetFor(-5), await offsetFor(-6)], [-1, -1])
    await produce(20)
    await whenOffloaded()
    const specs = [-2, -4, -5, -6, -3, TIMESTAMP + 7, TIMESTAMP + 19, TIMESTAMP + 20]
    assert.deepEqual(await Promise.all(specs.map(offsetFor)), [0, 18, 17, 18, 19, 7, 19, -1])
    await log.deleteRecordsBefore(8, 'test')
    assert.equal(await offsetFor(0), 8)
    // As in Kafka, the latest tiered offset does not go back when its record is deleted.
    await log.deleteRecordsBefore(19, 'test')
    await until(() => objectKeys().length === 0)
    assert.deepEqual(await Promise.all([-4, -5, -6].map(offsetFor)), [19, 17, 19])
    await log.deleteRecordsBefore(20, 'test')
    assert.deepEqual([await offsetFor(-6), await offsetAskedBy(-2, -6)], [-1, 20])
  })

  it('finds the largest timestamp among the remote records that were not deleted', async () => {
    await start()
    for (const timestamp of [900, 700, 800, 600, 500, 400, 300]) await produce(1, 300_000, TIMESTAMP + timestamp)
    await whenOffloaded()
    const found = []
    for (let offset = 0; offset <= 7; offset++) {
      await log.deleteRecordsBefore(offset, 'test')
      found.push(await offsetFor(-3))
    }
    assert.deepEqual(found, [0, 2, 2, 3, 4, 5, 6, -1])
  })

  it('hides a transaction whose abort is in a later object, and uploads no open one', async () => {
    await start()
    write(log, 1, 'aborted')
    write(log, 2, 'committed')
    await produce(8)
    await sleep(50)
    assert.deepEqual(objectKeys(), [])
    write(log, 2, 'COMMIT')
    write(log, 1, 'ABORT')
    await produce(4)
    await whenOffloaded()
    assert.deepEqual(await consume(log), [1, 2, 3, 4, 5, 6, 7, 8, 9, 12, 13, 14, 15])
  })

  it('measures lag without waiting for the bucket', async () => {
    await start({ 'local.retention.ms': '1' })
    write(log, 1, 'committed')
    await produce(1)
    await until(() => log.nextOffset === log.activeBaseOffset)
    write(log, 1, 'COMMIT')
    await until(() => log.localLogStartOffset === 3)
    const outage = Promise.withResolvers<undefined>()
    objectStore.before = () => outage.promise
    assert.equal(await Promise.race([refreshRecordEnd(log), sleep(5000, 'waits', { ref: false })]), 3)
    outage.resolve(undefined)
    while ((await refreshRecordEnd(log)) === 3) await sleep(2)
    assert.equal(await refreshRecordEnd(log), 2)
  })

  it('dates a backlog that never empties by its oldest records', async () => {
    await start()
    const pendingSince: (number | undefined)[] = []
    objectStore.before = async (call) => {
      if (call === 'upload' && pendingSince.push(log.remote?.pendingSinceMs) <= 6) await produce(3)
    }
    await produce(5)
    await until(() => pendingSince.length > 6)
    assert.ok((pendingSince[6] ?? 0) > (pendingSince[1] ?? Infinity), pendingSince.join())
  })

  it('applies total retention to objects, and deletes them', async () => {
    await start({ 'retention.bytes': '2000000' })
    await produce(20)
    await until(() => log.logStartOffset === 12 && objectKeys().length === 2)
    assert.equal(log.remote?.objectCount, 2)
    assert.equal((await fetch(11, 0)).errorCode, ErrorCode.OFFSET_OUT_OF_RANGE)
    assert.partialDeepStrictEqual(logged.lines, [
      { msg: 'deleting records', partition: 't-0', lastOffset: 11, reason: 'retention.bytes=2000000' },
      { msg: 'dropped objects from the manifest in the bucket', partition: 't-0', lastOffset: 11 },
      { msg: 'deleted objects from the bucket', partition: 't-0' },
    ])
  })

  it('applies local retention without a cleanup policy', async () => {
    await start({ 'cleanup.policy': '' })
    await produce(8)
    await whenOffloaded()
    assert.equal(log.logStartOffset, 0)
  })

  it('applies local retention to segments from before the first producer id', async () => {
    await start({ 'local.retention.bytes': '-2' })
    await produce(8)
    write(log, 7, 'a')
    write(log, 7, 'COMMIT')
    await log.checkpoint()
    await until(() => log.remote?.endOffset !== -1)
    await setConfig(TIERED)
    await whenOffloaded()
    assert.deepEqual([log.logStartOffset, log.localLogStartOffset], [0, 6])
    await log.truncateTo(9)
    assert.equal(log.producerEntry(7)?.currentTxnFirstOffset, 8)
  })

  it('deletes the remote records when one change turns tiering off and compaction on', async () => {
    await start()
    await produce(8)
    await whenOffloaded()
    await setConfig({ 'remote.log.delete.on.disable': 'true', 'cleanup.policy': 'compact' })
    await until(() => log.logStartOffset === 6 && objectKeys().length === 0)
    assert.partialDeepStrictEqual(logged.lines, [
      { lastOffset: 5, reason: 'local.retention.bytes=1' },
      { firstOffset: 0, lastOffset: 5, reason: 'tiering was turned off with remote.log.delete.on.disable=true' },
    ])
  })

  it('keeps remote records until they expire, although uploads are off and a later segment is older', async () => {
    await start()
    await produce(3, 300_000, Date.now())
    await produce(4)
    await whenOffloaded()
    const stopped = { 'remote.storage.enable': 'true', 'remote.log.copy.disable': 'true' }
    await setConfig({ ...stopped, 'retention.ms': '3600000' })
    await until(() => log.config.tiering === 'off')
    await log.deleteOldSegments()
    assert.equal(log.logStartOffset, 0)
    await setConfig({ ...stopped, 'retention.ms': '1' })
    await until(() => log.logStartOffset === 7)
  })

  it('moves old entries of the manifest to pages, and deletes those too', async () => {
    await start({}, { 'ottla.remote.upload.interval.ms': '0', 'remote.log.manager.task.interval.ms': '1' })
    // Each upload finds the next record waiting.
    objectStore.before = async (call, key) => {
      if (call === 'swap' && key.endsWith('manifest') && log.nextOffset < 300) await produce(1, 10)
    }
    await produce(1, 10)
    await until(() => log.remote?.endOffset === 300)
    objectStore.before = () => undefined
    assert.equal(objectKeys().filter((key) => key.endsWith('.page')).length, 1)
    await produce(8)
    await whenOffloaded()
    assert.equal(await offsetFor(TIMESTAMP + 50), 50)
    await log.deleteRecordsBefore(100, 'test')
    await until(() => log.remote?.endOffset === 308 && objectKeys().length === log.remote.objectCount + 1)
    await log.deleteRecordsBefore(308, 'test')
    await until(() => objectKeys().length === 0)
    assert.deepEqual([log.remote?.objectCount, log.remote?.sizeBytes], [0, 0])
  })

  it('keeps its segments and serves them in an outage, and removes what failed uploads left', async () => {
    await start()
    await produce(8)
    await whenOffloaded()
    objectStore.before = (call) => {
      if (call !== 'upload' && call !== 'get') throw new ObjectStoreError('Unavailable', 'down')
    }
    await produce(8)
    await until(() => cluster.broker.tiering?.problem?.reason === 'Unavailable')
    assert.equal(log.localLogStartOffset, 6)
    assert.equal((await fetch(6, 0)).sizeBytes > 0, true)
    assert.deepEqual(await fetchUntilDownloadEnds(0), { errorCode: ErrorCode.KAFKA_STORAGE_ERROR, sizeBytes: 0 })
    objectStore.before = () => undefined
    await whenOffloaded()
    assert.ok((await read(log, 0)).ok)
    await until(() => objectKeys().length === log.remote?.objectCount && cluster.broker.tiering?.problem === undefined)
  })

  for (const [what, reason, spoil] of [
    ['a missing object', 'ObjectMissing', () => undefined],
    ['a truncated object', 'ObjectDamaged', (bytes: Buffer) => bytes.subarray(0, 1000)],
    ['a changed record', 'ObjectDamaged', (bytes: Buffer) => bytes.fill(9, 500, 501)],
    ['a changed offset', 'ObjectDamaged', (bytes: Buffer) => bytes.fill(9, 7, 8)],
    ['a changed trailer', 'ObjectDamaged', (bytes: Buffer) => bytes.fill(9, bytes.length - 20, bytes.length - 19)],
  ] as const) {
    it(`reports ${what}, and skips nothing`, async () => {
      await start()
      await produce(11)
      await whenOffloaded()
      await cluster.close()
      const [key = ''] = objectKeys()
      const spoiled = spoil(objectStore.objects.get(key) as Buffer)
      if (spoiled === undefined) objectStore.objects.delete(key)
      else objectStore.objects.set(key, spoiled)
      await open()
      await findLog()
      assert.deepEqual(await fetchUntilDownloadEnds(0), { errorCode: ErrorCode.KAFKA_STORAGE_ERROR, sizeBytes: 0 })
      assert.equal(cluster.broker.tiering?.problem?.reason, reason)
      assert.ok((await fetch(3, 30_000)).sizeBytes > 0)
    })
  }
})
