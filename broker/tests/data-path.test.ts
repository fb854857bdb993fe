import assert from 'node:assert/strict'
import { HeldDisk } from '../../common/testing/held-disk.ts'
import { MemoryDisk, type DiskCall, type DiskFault } from '../../common/testing/memory-disk.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { produceApi, type ProduceResponse } from '../protocol/messages/00-produce.ts'
import { fetchApi, type FetchResponse } from '../protocol/messages/01-fetch.ts'
import { listOffsetsApi } from '../protocol/messages/02-list-offsets.ts'
import { ZERO_UUID } from '../protocol/wire/uuid.ts'
import { metadataApi } from '../protocol/messages/03-metadata.ts'
import { deleteTopicsApi } from '../protocol/messages/20-delete-topics.ts'
import { initProducerIdApi } from '../protocol/messages/22-init-producer-id.ts'
import { describeTopicPartitionsApi } from '../protocol/messages/75-describe-topic-partitions.ts'
import { encodeBatch, type EncodeBatchOptions } from '../protocol/records/encode-batch.ts'
import { decodeRecords } from '../protocol/records/record.ts'
import * as recordBatch from '../protocol/records/record-batch.ts'
import { TestCluster, TestConnection } from '../testing/test-cluster.ts'

type PartitionResult = ProduceResponse['responses'][number]['partitionResponses'][number]
type FetchedPartition = FetchResponse['responses'][number]['partitions'][number]

function batch(values: readonly string[], options: Partial<EncodeBatchOptions> = {}): Buffer {
  return encodeBatch({ records: values.map((value) => ({ key: null, value, timestamp: Date.now() })), ...options })
}

function valuesOf({ records }: FetchedPartition): string[] {
  assert.ok(records)
  const values: string[] = []
  for (const position of recordBatch.batchPositions(records)) {
    for (const { value } of decodeRecords(records, position)) values.push(value?.toString() ?? '')
  }
  return values
}

describe('the data path of a broker', () => {
  let cluster: TestCluster
  afterEach(() => cluster.close())

  async function produce(
    records: Buffer,
    { acks = -1, topic = 't', partition = 0, version = 9 } = {},
  ): Promise<PartitionResult> {
    const { responses } = await cluster.call(produceApi, version, {
      acks,
      timeoutMs: 5000,
      topicData: [{ name: topic, partitionData: [{ index: partition, records }] }],
    })
    const result = responses[0]?.partitionResponses[0]
    assert.ok(result)
    return result
  }

  async function fetch(
    fetchOffset: number,
    { maxWaitMs = 0, minBytes = 1, maxBytes = 1_000_000, topic = 't' } = {},
  ): Promise<FetchedPartition> {
    const { responses } = await cluster.call(
      fetchApi,
      12,
      {
        maxWaitMs,
        minBytes,
        maxBytes,
        topics: [{ topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: maxBytes }] }],
      },
      new TestConnection(),
    )
    const result = responses[0]?.partitions[0]
    assert.ok(result)
    return result
  }

  it('gives back what it took, at the offsets that it told', async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic('t')
    assert.equal((await produce(batch(['a', 'b']))).baseOffset, 0)
    assert.equal((await produce(batch(['c']), { acks: 1 })).baseOffset, 2)
    const fetched = await fetch(0, { maxWaitMs: 5000, minBytes: 140 })
    assert.deepEqual(valuesOf(fetched), ['a', 'b', 'c'])
    assert.equal(fetched.highWatermark, 3)
    assert.deepEqual(valuesOf(await fetch(2)), ['c'])
    assert.equal((await fetch(3)).errorCode, ErrorCode.NONE)
    assert.equal((await fetch(4)).errorCode, ErrorCode.OFFSET_OUT_OF_RANGE)
  })

  it('gives every record its own bytes, though requests, disk and readers use the same memory again and again', async () => {
    cluster = await TestCluster.start({ config: { 'log.segment.bytes': '1048576' } })
    await cluster.createTopic('t')
    // More than the tail cache holds, in batches of all sizes, so that blocks go round many times.
    const valueOf = (i: number): string => `${i}:`.padEnd(1 + ((i * 7919) % 60_000), String.fromCharCode(97 + (i % 26)))
    const count = 2000
    for (let i = 0; i < count; i += 10) {
      const sent = Array.from({ length: 10 }, (_, j) =>
        produce(batch([valueOf(i + j)]), { acks: j % 2 === 0 ? -1 : 1 }),
      )
      for (const [j, result] of (await Promise.all(sent)).entries()) assert.equal(result.baseOffset, i + j)
      assert.deepEqual(valuesOf(await fetch(i, { maxBytes: 1 })), [valueOf(i)])
    }
    let offset = 0
    while (offset < count) {
      const values = valuesOf(await fetch(offset, { maxBytes: 300_000 }))
      assert.ok(values.length > 0)
      for (const value of values) assert.ok(value === valueOf(offset++), `the record at ${offset - 1} is another one`)
    }
  }).timeout(60_000)

  it('answers acks=0 not at all, but appends', async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic('t')
    const topicData = [{ name: 't', partitionData: [{ index: 0, records: batch(['a']) }] }]
    await cluster.send(produceApi.request, 9, { acks: 0, timeoutMs: 1, topicData })
    assert.deepEqual(valuesOf(await fetch(0, { maxWaitMs: 5000 })), ['a'])
  })

  it('closes the connection of an acks=0 producer whose records it refuses', async () => {
    cluster = await TestCluster.start()
    const connection = new TestConnection()
    const topicData = [{ name: 'missing', partitionData: [{ index: 0, records: batch(['a']) }] }]
    await cluster.send(produceApi.request, 9, { acks: 0, timeoutMs: 1, topicData }, connection)
    assert.match(connection.failure ?? '', /missing/)
  })

  it('shows nothing to consumers, and acknowledges nothing with acks=all, before it is fsynced', async () => {
    const held = new HeldDisk({ folders: ['/data'] })
    cluster = await TestCluster.start({ disk: held.disk })
    await cluster.createTopic('t')
    await produce(batch(['first']))
    held.isHeld = ({ operation }) => operation === 'datasync'
    let isAcknowledged = false
    const acknowledged = produce(batch(['held'])).then((result) => {
      isAcknowledged = true
      return result
    })
    assert.equal(
      (await produce(batch(['acks one']), { acks: 1 })).errorCode,
      ErrorCode.NONE,
      'acks=1 does not wait for the fsync',
    )
    assert.deepEqual(valuesOf(await fetch(0)), ['first'])
    assert.equal(isAcknowledged, false)
    held.release()
    assert.equal((await acknowledged).baseOffset, 1)
    assert.deepEqual(valuesOf(await fetch(1)), ['held', 'acks one'])
  })

  it('wakes a waiting fetch when records come, and not before there are enough', async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic('t')
    const waiting = fetch(0, { maxWaitMs: 20_000 })
    await produce(batch(['a']))
    assert.deepEqual(valuesOf(await waiting), ['a'])
    const forMore = fetch(1, { maxWaitMs: 20_000, minBytes: 150 })
    await produce(batch(['b']))
    await produce(batch(['c']))
    await produce(batch(['d']))
    assert.deepEqual(valuesOf(await forMore).slice(0, 2), ['b', 'c'])
  })

  it('ends a waiting fetch at its deadline, with what there is', async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic('t')
    await produce(batch(['a']))
    const startMs = performance.now()
    assert.deepEqual(valuesOf(await fetch(0, { maxWaitMs: 100, minBytes: 100_000 })), ['a'])
    assert.ok(performance.now() - startMs >= 95)
    assert.equal(
      cluster.broker.replicas.partition('t', 0)?.stats.bytesOut,
      batch(['a']).length,
      'read twice, sent once',
    )
  })

  it('gives up a waiting fetch whose client left', async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic('t')
    const connection = new TestConnection()
    const topics = [{ topic: 't', partitions: [{ partition: 0, partitionMaxBytes: 1000 }] }]
    const waiting = cluster.call(fetchApi, 12, { maxWaitMs: 60_000, minBytes: 1, topics }, connection)
    connection.close()
    assert.deepEqual((await waiting).responses, [])
  })

  it('ends a waiting fetch when its topic is deleted', async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic('t')
    const waiting = fetch(0, { maxWaitMs: 60_000 })
    await cluster.call(deleteTopicsApi, 5, { topicNames: ['t'], timeoutMs: 5000 })
    assert.equal((await waiting).errorCode, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    assert.equal((await produce(batch(['a']))).errorCode, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
  })

  it('limits a response to what was asked, but gives one batch however large', async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic('t')
    for (const value of ['a', 'b', 'c']) await produce(batch([value.repeat(1000)]))
    assert.equal(valuesOf(await fetch(0, { maxBytes: 2500 })).length, 2)
    assert.equal(valuesOf(await fetch(0, { maxBytes: 10 })).length, 1)
  })

  it('answers a repeated batch of an idempotent producer with its first offset, and appends it once', async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic('t')
    const { producerId, producerEpoch } = await cluster.call(initProducerIdApi, 4, {
      transactionalId: null,
      transactionTimeoutMs: 1000,
    })
    const first = (): Buffer => batch(['a', 'b'], { producerId, producerEpoch, baseSequence: 0 })
    const original = first()
    assert.equal((await produce(original)).baseOffset, 0)
    const repeated = await produce(first())
    assert.deepEqual([repeated.errorCode, repeated.baseOffset], [ErrorCode.NONE, 0])
    const gap = await produce(batch(['x'], { producerId, producerEpoch, baseSequence: 5 }))
    assert.equal(gap.errorCode, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER)
    const more = ['c', 'd', 'e', 'f', 'g']
    for (const [i, value] of more.entries()) {
      assert.equal(
        (await produce(batch([value], { producerId, producerEpoch, baseSequence: 2 + i }))).baseOffset,
        2 + i,
      )
    }
    const late = await produce(original)
    assert.deepEqual([late.errorCode, late.baseOffset], [ErrorCode.NONE, 0])
    assert.deepEqual(valuesOf(await fetch(0)), ['a', 'b', ...more])
  })

  for (const [name, stop] of [
    ['a clean stop', async (disk: MemoryDisk) => (await cluster.close(), disk)],
    ['a kill', (disk: MemoryDisk) => (cluster.abandon(), Promise.resolve(disk.kill()))],
  ] as const) {
    it(`knows the last five batches of an idempotent producer after ${name}`, async () => {
      let disk = new MemoryDisk({ folders: ['/data'] })
      cluster = await TestCluster.start({ disk })
      await cluster.createTopic('t')
      const { producerId, producerEpoch } = await cluster.call(initProducerIdApi, 4, {
        transactionalId: null,
        transactionTimeoutMs: 1000,
      })
      const send = (baseSequence: number): Promise<PartitionResult> => {
        return produce(batch(['a', 'b'], { producerId, producerEpoch, baseSequence }))
      }
      for (let sequence = 0; sequence < 14; sequence += 2) assert.equal((await send(sequence)).baseOffset, sequence)
      // As a checkpoint does it before any stop: the state is then read from a snapshot, not from the log.
      await cluster.broker.logs.checkpointAll()
      disk = await stop(disk)
      cluster = await TestCluster.start({ disk })
      for (let sequence = 4; sequence < 14; sequence += 2) {
        const repeated = await send(sequence)
        assert.deepEqual([repeated.errorCode, repeated.baseOffset], [ErrorCode.NONE, sequence])
      }
      assert.equal((await send(14)).baseOffset, 14)
    })
  }

  it('never gives a producer id twice, also after a restart', async () => {
    const disk = new MemoryDisk({ folders: ['/data'] })
    cluster = await TestCluster.start({ disk })
    const next = async (): Promise<number> => {
      const body = { transactionalId: null, transactionTimeoutMs: 1000 }
      return (await cluster.call(initProducerIdApi, 4, body)).producerId
    }
    const ids = await Promise.all(Array.from({ length: 2500 }, next))
    await cluster.close()
    cluster = await TestCluster.start({ disk })
    ids.push(await next())
    assert.equal(new Set(ids).size, 2501)
  })

  it('refuses records that are no valid batch, and leaves other partitions of the request alone', async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic('t', { partitions: 2 })
    const broken = batch(['a'])
    broken[broken.length - 1] = (broken[broken.length - 1] ?? 0) ^ 1
    const { responses } = await cluster.call(produceApi, 9, {
      acks: -1,
      timeoutMs: 5000,
      topicData: [
        {
          name: 't',
          partitionData: [
            { index: 0, records: broken },
            { index: 1, records: batch(['fine']) },
            { index: 2, records: batch(['nowhere']) },
          ],
        },
      ],
    })
    assert.deepEqual(
      responses[0]?.partitionResponses.map(({ errorCode }) => errorCode),
      [ErrorCode.CORRUPT_MESSAGE, ErrorCode.NONE, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION],
    )
  })

  it('names the partitions of a request whose response fails after the append', async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic('t', { partitions: 2 })
    const partitionData = [1, 0].map((index) => ({ index, records: batch(['a']) }))
    const body = { acks: -1, timeoutMs: 5000, topicData: [{ name: 't', partitionData }] }
    const { responses } = (await cluster.callFailing(produceApi, 9, body, 'respond')) as ProduceResponse
    assert.deepEqual(
      responses[0]?.partitionResponses.map(({ index, errorCode }) => [index, errorCode]),
      [1, 0].map((index) => [index, ErrorCode.UNKNOWN_SERVER_ERROR]),
    )
  })

  it("flushes every append while it cannot see a topic's configs, whatever its own default is", async () => {
    cluster = await TestCluster.start({ config: { 'log.flush.interval.messages': '1000' } })
    await cluster.createTopic('t', { configs: { 'flush.messages': '1' } })
    await cluster.stopControllers()
    const ref = { namespace: cluster.store.namespace, name: 't' }
    await cluster.store.patch('Topic', ref, [{ op: 'add', path: '/metadata/finalizers', value: [] }])
    await cluster.store.delete('Topic', ref)
    const { metadata, logs } = cluster.broker
    await metadata.waitFor(() => metadata.topicResource('t') === undefined)
    assert.equal(logs.getLog('t', 0)?.config.flushMessages, 1)
  })

  it('refuses transactional records without a transactional id', async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic('t')
    const producer = { producerId: 1, producerEpoch: 0, baseSequence: 0 }
    const refused = await produce(batch(['a'], { ...producer, isTransactional: true }))
    assert.equal(refused.errorCode, ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED)
    assert.equal((await produce(batch(['b']))).baseOffset, 0)
    assert.equal((await fetch(0)).lastStableOffset, 1)
  })

  it('tells the size limit, acks and timestamps that a topic does not take', async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic('t', { configs: { 'max.message.bytes': '1000' } })
    assert.equal((await produce(batch(['x'.repeat(2000)]))).errorCode, ErrorCode.MESSAGE_TOO_LARGE)
    assert.equal((await produce(batch(['a']), { acks: 2 })).errorCode, ErrorCode.INVALID_REQUIRED_ACKS)
    const future = encodeBatch({ records: [{ key: null, value: 'x', timestamp: Date.now() + 7_200_000 }] })
    const refused = await produce(future)
    assert.equal(refused.errorCode, ErrorCode.INVALID_TIMESTAMP)
    assert.equal(refused.recordErrors[0]?.batchIndex, 0)
  })

  it('keeps acknowledged records over a power loss, and the epochs go on', async () => {
    let disk = new MemoryDisk({ folders: ['/data'] })
    cluster = await TestCluster.start({ disk })
    const topicId = await cluster.createTopic('t')
    for (const value of ['a', 'b', 'c']) await produce(batch([value]))
    const epoch = cluster.broker.metadata.partition('t', 0)?.leaderEpoch ?? 0
    disk = disk.powerLoss()
    cluster.abandon()
    cluster = await TestCluster.start({ disk })
    assert.equal(cluster.broker.metadata.topic('t')?.topicId, topicId)
    assert.deepEqual(valuesOf(await fetch(0)), ['a', 'b', 'c'])
    assert.ok(
      (cluster.broker.metadata.partition('t', 0)?.leaderEpoch ?? 0) > epoch,
      'a restarted broker leads a new epoch',
    )
    assert.equal((await produce(batch(['d']))).baseOffset, 3)
  })

  it('begins anew when a topic is made again under its old name', async () => {
    cluster = await TestCluster.start()
    const oldId = await cluster.createTopic('t')
    await produce(batch(['old']))
    await cluster.call(deleteTopicsApi, 5, { topicNames: ['t'], timeoutMs: 5000 })
    const newId = await cluster.createTopic('t')
    assert.notEqual(newId, oldId)
    assert.equal((await produce(batch(['new']))).baseOffset, 0)
    assert.deepEqual(valuesOf(await fetch(0)), ['new'])
    const byId = async (topicId: string): Promise<number | undefined> => {
      const { responses } = await cluster.call(fetchApi, 13, {
        maxWaitMs: 0,
        minBytes: 1,
        topics: [{ topicId, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }] }],
      })
      return responses[0]?.partitions[0]?.errorCode
    }
    assert.equal(await byId(oldId), ErrorCode.UNKNOWN_TOPIC_ID)
    assert.equal(await byId(newId), ErrorCode.NONE)
  })

  it('takes a failed disk offline for that broker, with retriable errors and no lost order', async () => {
    const disk = new MemoryDisk({ folders: ['/data'] })
    cluster = await TestCluster.start({ disk })
    await cluster.createTopic('t')
    await produce(batch(['a']))
    disk.setFault((call) => (call.operation === 'datasync' ? 'EIO' : undefined))
    assert.equal((await produce(batch(['b']))).errorCode, ErrorCode.KAFKA_STORAGE_ERROR)
    disk.setFault(undefined)
    assert.equal((await produce(batch(['c']))).errorCode, ErrorCode.KAFKA_STORAGE_ERROR)
    assert.equal(cluster.broker.logs.isOffline, true)
    assert.deepEqual(cluster.broker.replicas.offlineKeys(), ['t-0'])
  })

  it('reports a log that can not be opened at start as offline, and serves the others', async () => {
    let disk = new MemoryDisk({ folders: ['/data'] })
    cluster = await TestCluster.start({ disk })
    await cluster.createTopic('t')
    await cluster.createTopic('u')
    assert.equal((await produce(batch(['a']))).errorCode, ErrorCode.NONE)
    disk = disk.kill()
    cluster.abandon()
    disk.setFault((call) => (/\/u-0\/.*\.log$/.test(call.path) ? 'EIO' : undefined))
    cluster = await TestCluster.start({ disk })
    assert.deepEqual(cluster.broker.replicas.offlineKeys(), ['u-0'])
    assert.equal(cluster.broker.replicas.find('u', 0), ErrorCode.KAFKA_STORAGE_ERROR)
    assert.equal(cluster.broker.logs.isOffline, false)
    assert.deepEqual(valuesOf(await fetch(0)), ['a'])
    assert.equal((await produce(batch(['b']))).baseOffset, 1)
  })

  it('finds offsets by time', async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic('t')
    const nowMs = Date.now()
    for (const timestamp of [nowMs - 3000, nowMs - 1000, nowMs - 2000]) {
      await produce(encodeBatch({ records: [{ key: null, value: 'x', timestamp }] }))
    }
    const offsetAt = async (timestamp: number): Promise<number | undefined> => {
      const { topics } = await cluster.call(listOffsetsApi, 7, {
        replicaId: -1,
        topics: [{ name: 't', partitions: [{ partitionIndex: 0, timestamp }] }],
      })
      return topics[0]?.partitions[0]?.offset
    }
    assert.deepEqual(await Promise.all([-1, -2, -3, nowMs - 2500, nowMs].map(offsetAt)), [3, 0, 1, 1, -1])
  })

  it('finds the offsets of other partitions where one cannot be read', async () => {
    let isBroken = false
    const fault = ({ operation, path }: DiskCall): DiskFault | undefined =>
      isBroken && operation === 'read' && path.includes('/t-0/') ? 'EIO' : undefined
    cluster = await TestCluster.start({ disk: new MemoryDisk({ fault }) })
    await cluster.createTopic('t', { partitions: 2 })
    for (const partition of [0, 1]) await produce(batch(['a']), { partition })
    isBroken = true
    const { topics } = await cluster.call(listOffsetsApi, 7, {
      replicaId: -1,
      topics: [{ name: 't', partitions: [0, 1].map((partitionIndex) => ({ partitionIndex, timestamp: 1 })) }],
    })
    assert.deepEqual(
      topics[0]?.partitions.map(({ errorCode, offset }) => [errorCode, offset]),
      [
        [ErrorCode.KAFKA_STORAGE_ERROR, -1],
        [ErrorCode.NONE, 0],
      ],
    )
  })

  it('refuses a request that names a partition twice, and appends nothing of it', async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic('t')
    const partitionData = [
      { index: 0, records: batch(['a']) },
      { index: 0, records: batch(['b']) },
    ]
    const { responses } = await cluster.call(produceApi, 9, { acks: -1, topicData: [{ name: 't', partitionData }] })
    assert.deepEqual(
      responses[0]?.partitionResponses.map(({ errorCode }) => errorCode),
      [ErrorCode.INVALID_REQUEST, ErrorCode.INVALID_REQUEST],
    )
    assert.equal((await fetch(0)).highWatermark, 0)
  })

  it('does not wait for more bytes than a fetch may return', async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic('t')
    await produce(batch(['a']))
    const found = await fetch(0, { maxWaitMs: 60_000, minBytes: 1_000_000, maxBytes: 10 })
    assert.deepEqual(valuesOf(found), ['a'])
  })

  it('answers Metadata by topic id whatever the name beside it', async () => {
    cluster = await TestCluster.start()
    const topicId = await cluster.createTopic('t')
    const ask = async (topics: { topicId?: string; name: string | null }[]): Promise<(string | null)[]> => {
      const response = await cluster.call(metadataApi, 13, { topics })
      return response.topics.map(({ name, errorCode }) => (errorCode === ErrorCode.NONE ? name : `error ${errorCode}`))
    }
    assert.deepEqual(await ask([{ topicId, name: null }]), ['t'])
    assert.deepEqual(await ask([{ topicId, name: '' }]), ['t'])
    assert.deepEqual(
      await ask([
        { topicId, name: 'other' },
        { name: 'another', topicId: ZERO_UUID },
      ]),
      ['t'],
    )
    assert.equal(cluster.broker.metadata.topic('another'), undefined)
  })

  it('tells of a new topic once all its partitions are known, though they come in several slices', async () => {
    cluster = await TestCluster.start({ brokers: 3 })
    const { metadata } = cluster.broker
    const counts = new Set<number>()
    const answers: Promise<number | undefined>[] = []
    const unsubscribe = metadata.subscribe(() => {
      counts.add(metadata.topic('t')?.partitions.size ?? 0)
      for (const topics of [[{ name: 't' }], []]) {
        const described = cluster.call(describeTopicPartitionsApi, 0, { topics })
        answers.push(described.then((answer) => answer.topics[0]?.partitions.length))
      }
      const { topicId } = metadata.topic('t') ?? {}
      for (const topics of [[{ name: 't' }], null, topicId === undefined ? [] : [{ topicId, name: null }]]) {
        const asked = cluster.call(metadataApi, 12, { topics, allowAutoTopicCreation: false })
        answers.push(asked.then((answer) => answer.topics[0]?.partitions.length))
      }
    })
    await cluster.createTopic('t', { partitions: 9 })
    unsubscribe()
    assert.ok(counts.size > 2, 'they came one after the other')
    assert.deepEqual(new Set(await Promise.all(answers)), new Set([0, undefined, 9]))
  })

  it('answers an unknown topic id in Metadata versions that know no null names', async () => {
    cluster = await TestCluster.start()
    const topicId = 'abcdefghijklmnopqrstuw'
    for (const version of [10, 11, 12]) {
      const { topics } = await cluster.call(metadataApi, version, {
        topics: [{ topicId, name: null }],
      })
      assert.deepEqual(
        [topics[0]?.errorCode, topics[0]?.topicId],
        [version < 12 ? ErrorCode.INVALID_REQUEST : ErrorCode.UNKNOWN_TOPIC_ID, topicId],
      )
    }
  })
})
