import assert from 'node:assert/strict'
import { silentLogger } from '../../../common/logger.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import { BrokerConfig } from '../../../config/resolve.ts'
import { predatesRestore } from '../../metadata/producer-id-allocator.ts'
import { ErrorCode, errorInfo } from '../../protocol/error-codes.ts'
import { encodeBatch } from '../../protocol/records/encode-batch.ts'
import { RecordCursor } from '../../protocol/records/record.ts'
import type { CoordinatorResult } from '../runtime/coordinator-shard.ts'
import { ShardTimer } from '../runtime/shard-timer.ts'
import type { Delivery } from './marker-sender.ts'
import { transactionRecordSerde, type TransactionRecord } from './transaction-log.ts'
import { NO_PRODUCER, type ProducerIdAndEpoch } from './transaction-metadata.ts'
import { TransactionShard, type Decide } from './transaction-shard.ts'
import { addPartitions, endTransaction, initProducer, MAX_CLIENT_EPOCH } from './transitions.ts'

const at = (producerEpoch: number, producerId = 0): ProducerIdAndEpoch => ({ producerId, producerEpoch })
const init =
  (who = NO_PRODUCER): Decide =>
  (current, context) =>
    initProducer(current, { ...who, transactionTimeoutMs: 1000 }, context)
const add =
  (who: ProducerIdAndEpoch, partitions = [0]): Decide =>
  (current, context) =>
    addPartitions(current, { ...who, topics: [{ name: 't', partitions }], verifyOnly: false }, context)
const end =
  (who: ProducerIdAndEpoch, committed: boolean, bumpsEpoch = true): Decide =>
  (current, context) =>
    endTransaction(current, { ...who, committed, bumpsEpoch }, context)

function decode(key: Buffer, value: Buffer | null): TransactionRecord {
  const cursor = RecordCursor.of(encodeBatch({ records: [{ key, value, timestamp: 0 }] }), 0)
  cursor.next()
  return transactionRecordSerde.decode(cursor) ?? assert.fail()
}

describe('TransactionShard', () => {
  let time: ManualTime
  let shard: TransactionShard
  let timer: ShardTimer<TransactionRecord> | undefined
  let log: TransactionRecord[]
  let deliveries: Delivery[]
  let nextId: number

  function run<T>(
    { records, reply, whenSettled }: CoordinatorResult<TransactionRecord, T>,
    errorCode: number = ErrorCode.NONE,
  ): T {
    for (const record of records) shard.replay(record, log.push(record) - 1)
    whenSettled?.(errorCode)
    return reply
  }

  function load(staticBroker = {}): void {
    timer?.close()
    timer = new ShardTimer(time, (_key, operation) => run(operation()))
    deliveries = []
    const config = new BrokerConfig({ staticBroker })
    shard = new TransactionShard({
      coordinatorEpoch: 0,
      timer,
      markers: { deliver: (delivery) => deliveries.push(delivery) },
      newProducerId: () => nextId++,
      predatesRestore: (producerId) => predatesRestore(producerId, nextId),
      config: () => config,
      stats: { commits: 0, aborts: 0, timeouts: 0 },
      clock: time,
      timers: time,
      logger: silentLogger,
    })
    for (const [offset, record] of log.entries()) {
      const { key, value } = transactionRecordSerde.encode(record)
      assert.deepEqual(decode(key, value), record)
      shard.replay(record, offset)
    }
    shard.onLoaded()
  }

  /** `id:epoch`, or the name of the error. */
  function ask(decide: Decide, id = 'a'): string {
    const { errorCode, producerId, producerEpoch } = run(shard.apply(id, decide))
    return errorCode === ErrorCode.NONE ? `${producerId}:${producerEpoch}` : errorInfo(errorCode).name
  }
  const current = () => shard.transactions.get('a') ?? assert.fail()
  const deliver = () => (deliveries.shift() ?? assert.fail('no markers')).onDelivered()
  const exhaust = () =>
    run({ records: [{ transactionalId: 'a', metadata: { ...current(), producerEpoch: MAX_CLIENT_EPOCH } }], reply: 0 })

  beforeEach(() => {
    time = new ManualTime()
    log = []
    nextId = 0
    load()
    ask(init())
    ask(add(at(0)))
  })

  it('sends markers only for a committed Prepare, once, and resumes it at loading', () => {
    run(shard.apply('a', end(at(0), true)), ErrorCode.NOT_COORDINATOR)
    assert.equal(deliveries.length, 0)
    load()
    assert.equal(ask(end(at(0), true)), '0:1')
    assert.equal(ask(add(at(1))), 'CONCURRENT_TRANSACTIONS')
    deliver()
    assert.deepEqual([current().state, deliveries], ['CompleteCommit', []])
  })

  it('writes before it refuses or repeats an answer', () => {
    ask(end(at(0), true))
    for (const decide of [add(at(9)), end(at(0), true), end(at(0), false)]) {
      assert.deepEqual(shard.apply('a', decide).records, [{ transactionalId: 'a', metadata: current() }])
    }
    assert.deepEqual(shard.apply('b', add(at(0))).records, [{ transactionalId: 'b', metadata: undefined }])
  })

  it('never reverses an outcome, nor lets a delayed EndTxn end the next transaction', () => {
    ask(end(at(0), true))
    deliver()
    assert.equal(ask(end(at(0), false)), 'INVALID_TXN_STATE')
    assert.equal(ask(end(at(1), true)), 'INVALID_TXN_STATE')
    ask(add(at(1)))
    assert.equal(ask(end(at(0), true)), 'PRODUCER_FENCED')
    assert.equal(ask(init(at(0))), 'PRODUCER_FENCED')
    assert.equal(current().state, 'Ongoing')
  })

  it('fences a commit that comes after the timeout, and still lets its producer abort', async () => {
    await time.advance(current().timeoutMs)
    assert.deepEqual([current().state, ask(end(at(0), true))], ['PrepareAbort', 'PRODUCER_FENCED'])
    deliver()
    assert.deepEqual([ask(end(at(0), true)), ask(end(at(0), false))], ['PRODUCER_FENCED', '0:1'])
  })

  it('bumps the epoch once for a retried InitProducerId, until a new instance comes', () => {
    assert.equal(ask(init(at(0))), 'CONCURRENT_TRANSACTIONS')
    deliver()
    assert.deepEqual([ask(init(at(0))), ask(init(at(0))), ask(init())], ['0:1', '0:1', '0:2'])
    assert.equal(ask(init(at(1))), 'PRODUCER_FENCED')
    assert.equal(ask(end(at(2), false)), '0:3')
  })

  it('replaces a producer id from before a recovery once, after it has ended its transaction', () => {
    nextId = 1e11
    assert.equal(ask(init()), 'CONCURRENT_TRANSACTIONS')
    deliver()
    assert.deepEqual(
      [ask(init()), ask(init()), ask(init(at(0)))],
      ['100000000000:0', '100000000000:1', 'PRODUCER_FENCED'],
    )
  })

  it('replaces the producer id when a commit exhausts its epochs', () => {
    exhaust()
    assert.equal(ask(end(at(MAX_CLIENT_EPOCH), true)), '1:0')
    load()
    assert.partialDeepStrictEqual(deliveries[0]?.marker, at(32_767))
    deliver()
    assert.equal(ask(end(at(MAX_CLIENT_EPOCH), true)), '1:0')
    assert.equal(ask(add(at(0, 1))), '1:0')
  })

  it('restarts timeouts at loading, not at an add, and fences the last epoch too', async () => {
    exhaust()
    await time.advance(900)
    load()
    await time.advance(900)
    ask(add(at(MAX_CLIENT_EPOCH), [1]))
    assert.equal(current().state, 'Ongoing')
    await time.advance(100)
    assert.partialDeepStrictEqual(deliveries[0]?.marker, { ...at(32_767), isCommit: false })
    deliver()
    assert.equal(ask(init(at(MAX_CLIENT_EPOCH))), '1:0')
  })

  it('limits a transaction to what can be loaded again', () => {
    const partitions = (length: number) => Array.from({ length }, (_, i) => i)
    assert.equal(ask(add(at(0), partitions(65_000))), '0:0')
    assert.equal(ask(add(at(0), partitions(66_000))), 'TRANSACTION_ABORTABLE')
    load()
  })

  it('expires 100,000 idle ids, but no unfinished transaction', async () => {
    load({
      'transactional.id.expiration.ms': '10',
      'transaction.remove.expired.transaction.cleanup.interval.ms': '600',
    })
    const { sizeBytes } = shard
    for (let i = 0; i < 100_000; i++) ask(init(), `id-${i}`)
    await time.advance(1500)
    assert.deepEqual([shard.transactions.size, shard.sizeBytes, current().state], [1, sizeBytes, 'PrepareAbort'])
  })

  it('rejects truncated records and unknown versions', () => {
    const { key, value } = transactionRecordSerde.encode({ transactionalId: 'a', metadata: current() })
    assert.ok(value)
    for (let length = 0; length < value.length; length++) assert.throws(() => decode(key, value.subarray(0, length)))
    value.writeInt16BE(2)
    assert.throws(() => decode(key, value), /unknown version 2/)
  })
})
