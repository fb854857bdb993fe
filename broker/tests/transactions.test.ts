import assert from 'node:assert/strict'
import { Registry } from 'prom-client'
import { TRANSACTION_STATE_TOPIC } from '../../crds/types/topic.ts'
import { untilAsync } from '../../operator/controllers/testing/world.ts'
import type { Broker } from '../broker.ts'
import type { Marker } from '../coordinator/transaction/marker-writer.ts'
import { TransactionVerifier } from '../coordinator/transaction/transaction-verifier.ts'
import { addTransactionCoordinatorMetrics } from '../metrics/transaction-coordinator-metrics.ts'
import { ErrorCode, errorInfo } from '../protocol/error-codes.ts'
import { offsetFetchApi } from '../protocol/messages/09-offset-fetch.ts'
import { deleteTopicsApi } from '../protocol/messages/20-delete-topics.ts'
import { writeTxnMarkersApi } from '../protocol/messages/27-write-txn-markers.ts'
import { describeTransactionsApi } from '../protocol/messages/65-describe-transactions.ts'
import { listTransactionsApi, type ListTransactionsRequestInput } from '../protocol/messages/66-list-transactions.ts'
import { readEndTransactionMarker } from '../protocol/records/control-record.ts'
import { batchPositions, isControlBatch } from '../protocol/records/record-batch.ts'
import { RecordCursor } from '../protocol/records/record.ts'
import type { Partition } from '../replication/partition.ts'
import type { ReadResult } from '../storage/log/log-types.ts'
import { hostOf, TestCluster } from '../testing/test-cluster.ts'
import { ANONYMOUS } from '../security/identity.ts'
import { TestProducer } from '../testing/test-producer.ts'

const config = { 'transaction.state.log.num.partitions': '1', 'offsets.topic.num.partitions': '1' }

describe('transactions', () => {
  let cluster: TestCluster
  beforeEach(async () => {
    cluster = await TestCluster.start({ brokers: 3, config })
    await cluster.createTopic('t', { partitions: 3, replicas: 3 })
  })
  afterEach(() => cluster.close())

  async function start(version: 1 | 2, timeoutMs?: number, id = 'app'): Promise<TestProducer> {
    const producer = new TestProducer(cluster, id, version)
    assert.equal(await producer.init(timeoutMs), 'NONE')
    return producer
  }

  const leaderId = (topic: string, index = 0): number => cluster.broker.metadata.partition(topic, index)?.leader ?? -1
  const leader = (topic: string, index = 0): Broker =>
    cluster.brokers[leaderId(topic, index)] ?? assert.fail('no leader')
  const replica = (index = 0): Partition =>
    leader('t', index).replicas.partition('t', index) ?? assert.fail('no replica')
  /** A partition that the coordinator does not lead. */
  const remote = (): number =>
    [0, 1, 2].findIndex((index) => leaderId('t', index) !== leaderId(TRANSACTION_STATE_TOPIC))

  /** Values and markers below the last stable offset. */
  async function stable(index = 0): Promise<string> {
    const { log } = replica(index)
    const options = { maxBytes: 1e6, minOneMessage: true, upperBoundOffset: log.lastStableOffset }
    let bytes = Buffer.alloc(0)
    for (let offset = 0; offset < options.upperBoundOffset;) {
      const result = await new Promise<ReadResult>((resolve) => log.read(offset, options, resolve))
      assert.ok(result.ok && result.nextOffset > offset)
      bytes = Buffer.concat([bytes, ...result.buffers])
      offset = result.nextOffset
    }
    return Array.from(batchPositions(bytes), (position) => {
      if (isControlBatch(bytes, position)) return readEndTransactionMarker(bytes, position)?.marker.type
      const cursor = RecordCursor.of(bytes, position)
      return cursor.next() && cursor.value()?.toString()
    }).join(' ')
  }

  async function describeId(producer: TestProducer, id = 'app') {
    const { transactionStates } = await producer.callCoordinator(describeTransactionsApi, 0, { transactionalIds: [id] })
    return transactionStates[0] ?? assert.fail()
  }

  const reaches = (producer: TestProducer, state: string): Promise<void> =>
    untilAsync(async () => (await describeId(producer)).transactionState === state)

  it('refuse a reused sequence, unless it repeats records of the open transaction', async () => {
    const producer = await start(1)
    await producer.send('t', 0, 'a')
    assert.equal(await producer.produce('t', 0, 'a', 0), 'NONE')
    assert.equal(await producer.produce('t', 0, 'b', 0), 'OUT_OF_ORDER_SEQUENCE_NUMBER')
    await producer.end(false)
    await reaches(producer, 'CompleteAbort')
    await producer.add('t', 0)
    assert.equal(await producer.produce('t', 0, 'a', 0), 'OUT_OF_ORDER_SEQUENCE_NUMBER')
    assert.equal(await stable(), 'a ABORT')
  })

  for (const version of [1, 2] as const) {
    describe(`of version ${version}`, () => {
      it('commit and abort back to back across brokers, with offsets', async () => {
        const producer = await start(version)
        for (const [offset, isCommit] of [true, true, false].entries()) {
          await Promise.all([0, 1, 2].map((index) => producer.send('t', index, `v${offset}`)))
          assert.equal(await producer.sendOffset('g', 't', offset), 'NONE')
          assert.equal(await producer.end(isCommit), 'NONE')
        }
        await reaches(producer, 'CompleteAbort')
        for (const index of [0, 1, 2]) assert.equal(await stable(index), 'v0 COMMIT v1 COMMIT v2 ABORT')
        assert.equal(producer.identity.producerEpoch, version === 2 ? 3 : 0)
        const body = { groupId: 'g', topics: null, requireStable: true }
        const { topics } = await cluster.call(offsetFetchApi, 7, body, undefined, leader('__consumer_offsets'))
        assert.equal(topics[0]?.partitions[0]?.committedOffset, 1)
      })

      it('fence a zombie, also where it has not written yet', async () => {
        const zombie = await start(version)
        await zombie.send('t', 0, 'old')
        await start(version)
        assert.equal(await zombie.produce('t', 0, 'x', 1), 'INVALID_PRODUCER_EPOCH')
        assert.equal(await zombie.produce('t', 1, 'x', 0), 'INVALID_PRODUCER_EPOCH')
        assert.equal(await zombie.add('t', 1), 'PRODUCER_FENCED')
        assert.equal(await zombie.end(true), 'PRODUCER_FENCED')
        assert.equal(await zombie.end(true, 1), 'INVALID_PRODUCER_EPOCH')
        assert.equal(await zombie.init(), 'PRODUCER_FENCED')
        assert.equal(await stable(), 'old ABORT')
        assert.equal(replica(1).log.nextOffset, 0)
      })

      it('refuse a Produce that arrives after the abort', async () => {
        const producer = await start(version)
        await producer.send('t', 0, 'a')
        const late = producer.clone()
        await producer.end(false)
        await reaches(producer, 'CompleteAbort')
        assert.equal(
          await late.produce('t', 0, 'b', 1),
          version === 2 ? 'INVALID_PRODUCER_EPOCH' : 'TRANSACTION_ABORTABLE',
        )
        assert.equal(await producer.produce('t', 0, 'b', 1, 7), 'INVALID_TXN_STATE')
        assert.equal(replica().log.nextOffset, 2)
      })

      it('keep the order of batches when a confirmation fails', async () => {
        const producer = await start(version)
        const index = remote()
        await producer.add('t', index)
        cluster.network.cutOff(hostOf(leaderId(TRANSACTION_STATE_TOPIC)))
        assert.equal(await producer.produce('t', index, 'a', 0), 'NOT_ENOUGH_REPLICAS')
        cluster.network.cut.clear()
        assert.equal(await producer.produce('t', index, 'b', 1), 'OUT_OF_ORDER_SEQUENCE_NUMBER')
        await Promise.all(['a', 'b', 'c'].map((value, sequence) => producer.produce('t', index, value, sequence)))
        await producer.end(true)
        await reaches(producer, 'CompleteCommit')
        assert.equal(await stable(index), 'a b c COMMIT')
      })
    })
  }

  it('abort for a client that vanished, which may come back', async () => {
    const producer = await start(1, 20)
    await producer.add('t', 0)
    await reaches(producer, 'CompleteAbort')
    assert.equal(await stable(), 'ABORT')
    assert.equal(await producer.end(true), 'PRODUCER_FENCED')
    assert.equal(await producer.init(), 'NONE')
    const registry = new Registry()
    addTransactionCoordinatorMetrics(registry, leader(TRANSACTION_STATE_TOPIC).transactions.coordinator)
    assert.match(await registry.metrics(), /ids{state="Empty"} 1\n[^]*{outcome="abort"} 0\n.*{outcome="timeout"} 1/)
  })

  it('refuse bad timeouts, ids, epochs and partitions', async () => {
    const producer = await start(2)
    for (const timeoutMs of [-1, 0, 3_600_001, 2 ** 31 - 1])
      assert.equal(await producer.init(timeoutMs), 'INVALID_TRANSACTION_TIMEOUT')
    assert.equal(await new TestProducer(cluster, '', 2).init(), 'INVALID_REQUEST')
    assert.equal(await producer.end(true), 'INVALID_TXN_STATE')
    assert.equal(await producer.add('t', -1), 'UNKNOWN_TOPIC_OR_PARTITION')
    assert.equal(await producer.add(TRANSACTION_STATE_TOPIC, 0), 'INVALID_TOPIC_EXCEPTION')
    assert.equal(await producer.produce(TRANSACTION_STATE_TOPIC, 0, 'x', 0), 'INVALID_TOPIC_EXCEPTION')
    for (const [change, error] of [
      [{ producerEpoch: 7 }, 'INVALID_PRODUCER_EPOCH'],
      [{ producerId: -1 }, 'INVALID_PRODUCER_ID_MAPPING'],
      [{ transactionalId: 'other' }, 'INVALID_PRODUCER_ID_MAPPING'],
      [{ transactionalId: '' }, 'INVALID_REQUEST'],
    ] as const) {
      const wrong = producer.clone()
      Object.assign(wrong.identity, change)
      assert.equal(await wrong.produce('t', remote(), 'x', 0), error)
      assert.equal(await wrong.sendOffset('g', 't', 1), error)
    }
    assert.equal((await describeId(producer)).transactionState, 'Empty')
  })

  it('finish a commit after a restart, and answer its retry', async () => {
    const producer = await start(2)
    const index = remote()
    await producer.send('t', index, 'a')
    const resumed = producer.clone()
    cluster.network.cutOff(hostOf(leaderId('t', index)))
    assert.equal(await producer.end(true), 'NONE')
    assert.equal(await stable(index), '')
    await cluster.close()
    resumed.cluster = cluster = await TestCluster.start({ brokers: 3, config, disk: cluster.disk })
    await reaches(resumed, 'CompleteCommit')
    assert.match(await stable(index), /^a( COMMIT)+$/)
    assert.equal(await resumed.end(true, 4), 'NONE')
    assert.equal(await resumed.end(true), 'NONE')
    assert.deepEqual(resumed.identity, producer.identity)
  })

  it('write Complete and the next Ongoing in one batch', async () => {
    const producer = await start(2)
    await producer.send('t', remote(), 'a')
    const { runtimeStats } = leader(TRANSACTION_STATE_TOPIC).transactions.coordinator
    // The best of several, since a slow machine may exceed the hold.
    let fewest = Infinity
    for (let i = 0; i < 5; i++) {
      const before = runtimeStats.flushCount
      await producer.end(true)
      await producer.send('t', remote(), 'a')
      fewest = Math.min(fewest, runtimeStats.flushCount - before)
    }
    assert.equal(fewest, 2)
  })

  it('complete though a topic was deleted', async () => {
    const producer = await start(2)
    await cluster.createTopic('gone')
    await producer.send('gone', 0, 'a')
    await producer.send('t', 0, 'a')
    await cluster.call(deleteTopicsApi, 5, { topicNames: ['gone'], timeoutMs: 5000 })
    await producer.end(true)
    await reaches(producer, 'CompleteCommit')
    assert.equal(await stable(), 'a COMMIT')
  })

  it('are listed, described and aborted by an administrator', async () => {
    const idle = await start(2, undefined, 'idle')
    const producer = await start(2)
    await producer.send('t', 0, 'a')
    const list = (body: ListTransactionsRequestInput) => producer.callCoordinator(listTransactionsApi, 2, body)
    const ids = async (body: ListTransactionsRequestInput) =>
      (await list(body)).transactionStates.map(({ transactionalId }) => transactionalId).join()
    assert.equal(await ids({}), 'idle,app')
    assert.equal(await ids({ stateFilters: ['Ongoing'] }), 'app')
    assert.equal(await ids({ stateFilters: ['Ongoing'], durationFilter: 3_600_000 }), '')
    assert.equal(await ids({ producerIdFilters: [idle.identity.producerId] }), 'idle')
    assert.equal(await ids({ transactionalIdPattern: 'a.+' }), 'app')
    assert.deepEqual((await list({ stateFilters: ['Dead', 'No'] })).unknownStateFilters, ['No'])
    assert.equal((await list({ transactionalIdPattern: '(' })).errorCode, ErrorCode.INVALID_REGULAR_EXPRESSION)
    assert.deepEqual((await describeId(producer)).topics, [{ topic: 't', partitions: [0] }])
    assert.equal((await describeId(producer, 'no')).errorCode, ErrorCode.TRANSACTIONAL_ID_NOT_FOUND)
    const markers = [{ ...producer.identity, topics: [{ name: 't', partitionIndexes: [0] }] }]
    cluster.connection.identity = ANONYMOUS
    const commit = { markers: [{ ...markers[0], transactionResult: true }] }
    const refused = await cluster.call(writeTxnMarkersApi, 1, commit, undefined, leader('t'))
    assert.equal(refused.markers[0]?.topics[0]?.partitions[0]?.errorCode, ErrorCode.CLUSTER_AUTHORIZATION_FAILED)
    await cluster.call(writeTxnMarkersApi, 1, { markers }, undefined, leader('t'))
    assert.equal(await stable(), 'a ABORT')
  })

  async function writeMarker(
    { identity }: TestProducer,
    change: Partial<Marker>,
    leaderEpoch = replica().leaderEpoch,
  ): Promise<string> {
    const marker = {
      ...identity,
      isCommit: false,
      coordinatorEpoch: 0,
      transactionVersion: 0,
      prepareOffset: 100,
      ...change,
    }
    return errorInfo(
      await leader('t').transactions.markerWriter.write(marker, { topicName: 't', partition: 0, leaderEpoch }),
    ).name
  }

  it('are not ended by stale markers', async () => {
    const producer = await start(1)
    await producer.init()
    await producer.send('t', 0, 'a')
    await producer.end(false)
    await producer.send('t', 0, 'b')
    const duplicate = leader('t').transactions.markerWriter.lastMarker(replica(), producer.identity.producerId)
    assert.equal(await writeMarker(producer, { ...duplicate }), 'NONE')
    assert.equal(await writeMarker(producer, { producerEpoch: 0 }), 'INVALID_PRODUCER_EPOCH')
    assert.equal(await writeMarker(producer, { transactionVersion: 2 }), 'INVALID_PRODUCER_EPOCH')
    assert.equal(await writeMarker(producer, { coordinatorEpoch: -1 }), 'TRANSACTION_COORDINATOR_FENCED')
    assert.equal(await writeMarker(producer, {}, 9), 'UNKNOWN_LEADER_EPOCH')
    assert.equal(await stable(), 'a ABORT')
  })

  it('are not opened by a confirmation that a marker overtook, or that a deposed coordinator gave', async () => {
    const producer = await start(1)
    const admit = (coordinatorEpoch: number, meanwhile?: Partial<Marker>): Promise<number> => {
      const confirm = async () => {
        if (meanwhile !== undefined) await writeMarker(producer, meanwhile)
        return { errorCode: ErrorCode.NONE, coordinatorEpoch }
      }
      const verifier = new TransactionVerifier({ confirm }, leader('t').transactions.markerWriter)
      return new Promise((proceed) =>
        verifier.admit(
          { ...producer.identity, verifyOnly: true },
          [{ partition: replica(), proceed }],
          cluster.connection,
        ),
      )
    }
    assert.equal(await admit(0, {}), ErrorCode.CONCURRENT_TRANSACTIONS)
    assert.equal(await admit(1, { coordinatorEpoch: 1, transactionVersion: 2 }), ErrorCode.NONE)
    assert.equal(await admit(0), ErrorCode.COORDINATOR_NOT_AVAILABLE)
  })

  it('refuse new ids at the memory limit, and keep serving known ones', async () => {
    await cluster.close()
    cluster = await TestCluster.start({ config: { ...config, 'ottla.transaction.state.bytes.max': '10000' } })
    const producer = await start(2)
    await start(2, undefined, 'x'.repeat(32_767))
    assert.equal(await new TestProducer(cluster, 'new', 2).init(), 'POLICY_VIOLATION')
    assert.equal(await producer.init(), 'NONE')
  })
})
