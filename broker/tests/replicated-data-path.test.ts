import assert from 'node:assert/strict'
import { sleep } from '../../common/testing/wait.ts'
import { brokerObjectName, FENCED_CONDITION } from '../../crds/types/broker.ts'
import { clientQuotaObjectName } from '../../crds/types/client-quota.ts'
import { entryPointer, partitionKey, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { produceApi, type ProduceResponse } from '../protocol/messages/00-produce.ts'
import { fetchApi, type FetchResponse } from '../protocol/messages/01-fetch.ts'
import { listOffsetsApi } from '../protocol/messages/02-list-offsets.ts'
import { deleteRecordsApi } from '../protocol/messages/21-delete-records.ts'
import { encodeBatch } from '../protocol/records/encode-batch.ts'
import { decodeRecords } from '../protocol/records/record.ts'
import * as recordBatch from '../protocol/records/record-batch.ts'
import type { Partition } from '../replication/partition.ts'
import type { Broker } from '../broker.ts'
import { hostOf, TestCluster, TestConnection } from '../testing/test-cluster.ts'

const LATEST = -1

type PartitionResult = ProduceResponse['responses'][number]['partitionResponses'][number]
type FetchedPartition = FetchResponse['responses'][number]['partitions'][number]

describe('the data path of replicated partitions', function () {
  this.timeout(60_000)
  let cluster: TestCluster
  afterEach(() => cluster.close())

  /** Resolves once `condition` holds. */
  async function until(what: string, condition: () => boolean): Promise<void> {
    const end = performance.now() + 30_000
    while (!condition()) {
      assert.ok(performance.now() < end, `waited too long for: ${what}`)
      await sleep(2)
    }
  }

  function entry(): PartitionEntry {
    const found = cluster.broker.metadata.partition('t', 0)
    assert.ok(found)
    return found
  }

  function leader(): Broker {
    const found = cluster.brokers[entry().leader]
    assert.ok(found)
    return found
  }

  function followers(): Broker[] {
    return cluster.brokers.filter((broker) => broker !== leader())
  }

  function replica(broker: Broker): Partition {
    const found = broker.replicas.partition('t', 0)
    assert.ok(found)
    return found
  }

  async function produce(
    values: readonly string[],
    { acks = -1, broker = leader(), timeoutMs = 5000 } = {},
  ): Promise<PartitionResult> {
    const records = encodeBatch({ records: values.map((value) => ({ key: null, value, timestamp: Date.now() })) })
    const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }]
    const body = { acks, timeoutMs, topicData }
    const { responses } = await cluster.call(produceApi, 9, body, new TestConnection(), broker)
    const result = responses[0]?.partitionResponses[0]
    assert.ok(result)
    return result
  }

  async function fetch(
    fetchOffset: number,
    { broker = leader(), rackId = '', maxWaitMs = 0, replicaState = {}, version = 12, currentLeaderEpoch = -1 } = {},
  ): Promise<FetchedPartition> {
    const partitions = [{ partition: 0, fetchOffset, currentLeaderEpoch, partitionMaxBytes: 1_000_000 }]
    const { topicId } = entry()
    const topics = [version >= 13 ? { topicId, partitions } : { topic: 't', partitions }]
    const body = { maxWaitMs, minBytes: 1, rackId, topics, ...(version >= 15 && { replicaState }) }
    const { responses } = await cluster.call(fetchApi, version, body, new TestConnection(), broker)
    const result = responses[0]?.partitions[0]
    assert.ok(result)
    return result
  }

  async function valuesAt(broker: Broker): Promise<string[]> {
    const { log } = replica(broker)
    const options = { maxBytes: 10_000_000, minOneMessage: true, upperBoundOffset: log.logEndOffset }
    const values: string[] = []
    let offset = log.logStartOffset
    while (offset < log.logEndOffset) {
      const read = await new Promise<Parameters<Parameters<typeof log.read>[2]>[0]>((resolve) => {
        log.read(offset, options, resolve)
      })
      assert.ok(read.ok)
      for (const buffer of read.buffers) {
        for (const position of recordBatch.batchPositions(buffer)) {
          for (const { value } of decodeRecords(buffer, position)) values.push(value?.toString() ?? '')
        }
      }
      for (const block of read.blocks) block.release()
      offset = read.nextOffset
    }
    return values
  }

  /** Changes the entry in the store, as the operator does. */
  async function change(more: (entry: PartitionEntry) => Partial<PartitionEntry>): Promise<void> {
    const key = partitionKey('t', 0)
    const name = cluster.broker.metadata.sliceOf(key)
    assert.ok(name !== undefined)
    const from = entry()
    const to = { ...from, partitionEpoch: from.partitionEpoch + 1, ...more(from) }
    await cluster.store.patch('PartitionSlice', { namespace: LOCAL_NAMESPACE, name }, [
      { op: 'test', path: entryPointer(key), value: from },
      { op: 'replace', path: entryPointer(key), value: to },
    ])
    await until('all to know of it', () =>
      cluster.brokers.every(({ metadata }) => metadata.partition('t', 0)?.partitionEpoch === to.partitionEpoch),
    )
  }

  async function moveLeader(): Promise<{ before: Broker; after: Broker }> {
    const before = leader()
    const next = entry().isr.find((brokerId) => brokerId !== entry().leader)
    assert.ok(next !== undefined)
    await change(({ leaderEpoch }) => ({ leader: next, leaderEpoch: leaderEpoch + 1 }))
    return { before, after: leader() }
  }

  async function start(config: Record<string, string> = {}, topicConfig: Record<string, string> = {}): Promise<void> {
    cluster = await TestCluster.start({ brokers: 3, config: { 'replica.fetch.backoff.ms': '50', ...config } })
    await cluster.createTopic('t', { replicas: 3, configs: { 'min.insync.replicas': '2', ...topicConfig } })
    await until('replicas', () => cluster.brokers.every(({ replicas }) => replicas.partition('t', 0) !== undefined))
  }

  it('counts what clients write and read, and not what replicas fetch', async () => {
    await start()
    await produce(['a', 'b'])
    await produce(['c'])
    const { records } = await fetch(0)
    await until('replicas', () => followers().every((broker) => replica(broker).log.logEndOffset === 3))
    const sum = (field: 'recordsIn' | 'bytesIn' | 'bytesOut'): number =>
      cluster.brokers.reduce((total, broker) => total + replica(broker).stats[field], 0)
    assert.deepEqual([sum('recordsIn'), sum('bytesIn'), sum('bytesOut')], [3, records?.length, records?.length])
  })

  it('acknowledges records once all in sync have flushed them', async () => {
    await start()
    assert.equal((await produce(['a', 'b'])).errorCode, ErrorCode.NONE)
    for (const broker of cluster.brokers) {
      assert.equal(replica(broker).log.durableOffset, 2)
      assert.deepEqual(await valuesAt(broker), ['a', 'b'])
    }
    await until('the followers to hear of it', () => followers().every((each) => replica(each).highWatermark === 2))
  })

  it('shows consumers nothing that only the leader has', async () => {
    await start()
    for (const { replication } of followers()) replication.close()
    assert.equal((await produce(['a'], { acks: 1 })).errorCode, ErrorCode.NONE)
    const fetched = await fetch(0)
    assert.deepEqual([fetched.highWatermark, fetched.records?.length], [0, 0])
    assert.equal((await produce(['b'], { timeoutMs: 50 })).errorCode, ErrorCode.REQUEST_TIMED_OUT)
  })

  it('goes on without a follower that lags, and takes it back when it has caught up', async () => {
    await start({ 'replica.lag.time.max.ms': '150' })
    const [lagging] = followers()
    assert.ok(lagging)
    const brokerId = cluster.brokers.indexOf(lagging)
    // It can't fetch from anybody.
    const reached = cluster.brokers.filter((broker) => broker !== lagging)
    lagging.replication.close()
    const epoch = lagging.metadata.brokers()[brokerId]?.brokerEpoch ?? -1
    const producing = produce(['a'])
    await until('a smaller ISR', () => !entry().isr.includes(brokerId))
    assert.equal((await producing).errorCode, ErrorCode.NONE)
    assert.equal(leader().replicas.isrShrinks, 1)
    assert.equal((await produce(['b'])).errorCode, ErrorCode.NONE)
    for (const broker of reached) assert.deepEqual(await valuesAt(broker), ['a', 'b'])
    lagging.replication.start(lagging.replicas, epoch)
    lagging.replicas.decideRole(replica(lagging))
    await until('the ISR to be whole again', () => entry().isr.length === 3)
    assert.deepEqual(await valuesAt(lagging), ['a', 'b'])
    assert.equal(leader().replicas.isrExpands, 1)
  })

  it('knows when nobody has followed for a while who could lead', async () => {
    await start({ 'replica.lag.time.max.ms': '150' })
    const isDeserted = (): boolean => replica(leader()).isDeserted
    assert.equal(isDeserted(), false)
    const [first, second] = followers()
    first?.replication.close()
    assert.equal((await produce(['a'])).errorCode, ErrorCode.NONE)
    await until('a smaller ISR', () => entry().isr.length === 2)
    assert.equal(isDeserted(), false)
    second?.replication.close()
    await until('silence', isDeserted)
  })

  it('suspects below min ISR that it was replaced only once its Lease has expired', async () => {
    await start({ 'replica.lag.time.max.ms': '150', 'replica.fetch.wait.max.ms': '50' })
    const partition = replica(leader())
    for (const { replication } of followers()) replication.close()
    await produce(['a'], { acks: 1 })
    await until(
      'silence below min ISR',
      () => partition.isUnderMinIsr && partition.entry.elr.every((id) => partition.isSilent(id)),
    )
    assert.equal(partition.mayBeReplaced, false)
    Object.defineProperty(leader(), 'storeContactAgeMs', { value: Infinity })
    assert.equal(partition.mayBeReplaced, true)
    assert.equal(partition.isDeserted, false)
  })

  it('sends clients elsewhere when nobody has followed for a while: others may lead by now', async () => {
    await start({ 'replica.fetch.wait.max.ms': '100' })
    assert.equal((await produce(['a'])).errorCode, ErrorCode.NONE)
    await until('a committed record', () => replica(leader()).highWatermark === 1)
    for (const { replication } of followers()) replication.close()
    const waiting = await produce(['b'], { timeoutMs: 8000 })
    assert.equal(waiting.errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER)
    assert.equal((await produce(['c'], { acks: 1 })).errorCode, ErrorCode.NONE)
    assert.equal((await fetch(0, { maxWaitMs: 50 })).errorCode, ErrorCode.NONE, 'what is committed can be read')
    assert.equal((await fetch(1)).errorCode, ErrorCode.NONE)
    assert.equal((await fetch(1, { maxWaitMs: 50 })).errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER)
  })

  it('goes on alone where that is enough, though nothing was written since the others have gone', async () => {
    const config = { 'replica.fetch.wait.max.ms': '50', 'replica.lag.time.max.ms': '600' }
    await start(config, { 'min.insync.replicas': '1' })
    assert.equal((await produce(['a'])).errorCode, ErrorCode.NONE)
    for (const { replication } of followers()) replication.close()
    await until('silence', () => replica(leader()).isDeserted)
    const end = performance.now() + 30_000
    while ((await produce(['b'])).errorCode !== ErrorCode.NONE) {
      assert.ok(performance.now() < end, 'nothing is acknowledged any more')
      await new Promise((resolve) => setTimeout(resolve, 50))
    }
    assert.deepEqual(entry().isr, [entry().leader])
  })

  it('refuses acks=all below min.insync.replicas, before and after the append, and commits nothing there', async () => {
    await start({ 'replica.lag.time.max.ms': '150' })
    for (const { replication } of followers()) replication.close()
    const producing = produce(['a'], { timeoutMs: 600 })
    await until('an ISR of one', () => entry().isr.length === 1)
    assert.deepEqual(entry().elr.length, 2, 'who left holds all that was committed')
    assert.equal((await produce(['b'])).errorCode, ErrorCode.NOT_ENOUGH_REPLICAS)
    assert.equal((await produce(['c'], { acks: 1 })).errorCode, ErrorCode.NONE)
    assert.equal((await fetch(0)).highWatermark, 0)
    assert.equal((await producing).errorCode, ErrorCode.REQUEST_TIMED_OUT)
  })

  it('connects anew to a leader that was fenced and is back: nobody closed the old connections', async () => {
    await start()
    await until('all to be in sync', () => entry().isr.length === 3)
    await cluster.stopControllers()
    const ref = { namespace: LOCAL_NAMESPACE, name: brokerObjectName(entry().leader) }
    const sayFenced = async (status: 'True' | 'False'): Promise<void> => {
      const condition = { type: FENCED_CONDITION, status, reason: 'Test', message: '', lastTransitionTime: '' }
      const operations = [{ op: 'add', path: '/status/conditions', value: [condition] }] as const
      await cluster.store.patch('Broker', ref, operations, { subresource: 'status' })
      const isFenced = (each: Broker): boolean =>
        each.metadata.brokers().find(({ brokerId }) => brokerId === entry().leader)?.isFenced === true
      await until('all to know of it', () => cluster.brokers.every((each) => isFenced(each) === (status === 'True')))
    }
    await sayFenced('True')
    cluster.network.silence(hostOf(entry().leader))
    await sayFenced('False')
    assert.equal((await produce(['a'], { timeoutMs: 3000 })).errorCode, ErrorCode.NONE)
  })

  it('moves a leadership without a loss; what the old leader alone had is cut off', async () => {
    await start()
    assert.equal((await produce(['a'])).errorCode, ErrorCode.NONE)
    for (const { replication } of followers()) replication.close()
    assert.equal((await produce(['lost'], { acks: 1 })).errorCode, ErrorCode.NONE)
    const waiting = produce(['lost too'], { timeoutMs: 5000 })
    await until('three records', () => replica(leader()).log.durableOffset === 3)
    const { before, after } = await moveLeader()
    assert.equal((await waiting).errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER)
    assert.equal((await produce(['x'], { broker: before })).errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER)
    await until('truncation', () => replica(before).log.nextOffset === 1)
    for (const broker of followers()) {
      if (broker === before) continue
      const epoch = broker.metadata.brokers()[cluster.brokers.indexOf(broker)]?.brokerEpoch ?? -1
      broker.replication.start(broker.replicas, epoch)
      broker.replicas.decideRole(replica(broker))
    }
    assert.equal((await produce(['b'], { broker: after })).errorCode, ErrorCode.NONE)
    for (const broker of cluster.brokers) assert.deepEqual(await valuesAt(broker), ['a', 'b'])
    assert.equal(entry().leaderEpoch, 1)
  })

  it('moves a leadership back and forth under traffic', async () => {
    await start()
    const acknowledged: string[] = []
    let isOver = false
    const producer = (async () => {
      for (let i = 0; !isOver; i++) {
        const { errorCode } = await produce([`${i}`])
        if (errorCode === ErrorCode.NONE) acknowledged.push(`${i}`)
      }
    })()
    for (let i = 0; i < 20; i++) {
      const before = acknowledged.length
      await moveLeader()
      await until('progress', () => acknowledged.length > before + 5)
    }
    isOver = true
    await producer
    await until('equal logs', () => new Set(cluster.brokers.map((each) => replica(each).log.nextOffset)).size === 1)
    const values = await valuesAt(leader())
    assert.deepEqual(
      acknowledged.filter((value) => !values.includes(value)),
      [],
    )
    for (const broker of cluster.brokers) assert.deepEqual(await valuesAt(broker), values)
    assert.equal(entry().isr.length, 3)
  })

  it('does not tell the latest offset before the records of earlier leaders are committed (KIP-207)', async () => {
    await start()
    assert.equal((await produce(['a'])).errorCode, ErrorCode.NONE)
    for (const { replication } of cluster.brokers) replication.close()
    assert.equal((await produce(['b'], { acks: 1 })).errorCode, ErrorCode.NONE)
    // The same broker in a new epoch, which nobody follows yet.
    await change(({ leaderEpoch }) => ({ leaderEpoch: leaderEpoch + 1 }))
    const errorOf = async (version: number, timestamp = LATEST): Promise<number | undefined> => {
      const topics = [{ name: 't', partitions: [{ partitionIndex: 0, timestamp }] }]
      const listed = await cluster.call(listOffsetsApi, version, { topics }, new TestConnection(), leader())
      return listed.topics[0]?.partitions[0]?.errorCode
    }
    assert.equal(await errorOf(7), ErrorCode.OFFSET_NOT_AVAILABLE)
    assert.equal(await errorOf(4), ErrorCode.LEADER_NOT_AVAILABLE)
    // Nor that there is nothing from a time on, where there may be.
    assert.equal(await errorOf(7, 1), ErrorCode.NONE)
    assert.equal(await errorOf(7, Date.now() + 1000), ErrorCode.OFFSET_NOT_AVAILABLE)
  })

  it('lets a replica fetch only as the incarnation that the entry names', async () => {
    await start()
    const [follower] = followers()
    assert.ok(follower)
    const replicaId = cluster.brokers.indexOf(follower)
    const replicaEpoch = entry().brokerEpochs[entry().replicas.indexOf(replicaId)] ?? -1
    const as = async (state: { replicaId: number; replicaEpoch: number }): Promise<number> =>
      (await fetch(0, { version: 17, replicaState: state })).errorCode
    assert.equal(await as({ replicaId, replicaEpoch }), ErrorCode.NONE)
    assert.equal(await as({ replicaId, replicaEpoch: replicaEpoch + 7 }), ErrorCode.STALE_BROKER_EPOCH)
    assert.equal(await as({ replicaId: 9, replicaEpoch }), ErrorCode.NOT_LEADER_OR_FOLLOWER)
  })

  it('sends consumers to a replica in their rack, and serves them there (KIP-392)', async () => {
    await start({ 'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector' })
    assert.equal((await produce(['a'])).errorCode, ErrorCode.NONE)
    const [follower] = followers()
    assert.ok(follower)
    const brokerId = cluster.brokers.indexOf(follower)
    const told = await fetch(0, { rackId: `rack-${brokerId}` })
    assert.deepEqual([told.preferredReadReplica, told.records?.length], [brokerId, 0])
    assert.equal((await fetch(0, { rackId: `rack-${entry().leader}` })).preferredReadReplica, -1)
    const fetched = await fetch(0, { broker: follower, rackId: `rack-${brokerId}`, maxWaitMs: 5000 })
    assert.ok((fetched.records?.length ?? 0) > 0)
    assert.equal((await fetch(5, { broker: follower })).errorCode, ErrorCode.OFFSET_NOT_AVAILABLE)
    assert.equal(
      (await fetch(0, { broker: follower, currentLeaderEpoch: 3 })).errorCode,
      ErrorCode.UNKNOWN_LEADER_EPOCH,
    )
    const parked = fetch(1, { broker: follower, maxWaitMs: 5000 })
    assert.equal((await produce(['b'])).errorCode, ErrorCode.NONE)
    assert.ok(((await parked).records?.length ?? 0) > 0)
  })

  it('sends no consumer to a replica that has deleted what it wants', async () => {
    await start({ 'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector' })
    assert.equal((await produce(['a'])).errorCode, ErrorCode.NONE)
    const [follower] = followers()
    assert.ok(follower)
    await until('the high watermark', () => replica(follower).highWatermark === 1)
    // As its own retention does, whose segments end elsewhere.
    await replica(follower).log.deleteRecordsBefore(1, 'test')
    assert.equal((await produce(['b'])).errorCode, ErrorCode.NONE)
    const rackId = `rack-${cluster.brokers.indexOf(follower)}`
    const told = await fetch(0, { rackId })
    assert.equal(told.preferredReadReplica, -1)
    assert.ok((told.records?.length ?? 0) > 0)
    assert.equal((await fetch(1, { rackId })).preferredReadReplica, cluster.brokers.indexOf(follower))
  })

  it('answers a deletion of records once all live replicas have followed', async () => {
    await start({ 'replica.lag.time.max.ms': '10000' })
    const deleteBefore = async (offset: number, timeoutMs: number): Promise<[number, number]> => {
      const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset }] }]
      const answer = await cluster.call(deleteRecordsApi, 2, { timeoutMs, topics }, new TestConnection(), leader())
      const result = answer.topics[0]?.partitions[0]
      assert.ok(result)
      return [result.errorCode, result.lowWatermark]
    }
    for (const value of ['a', 'b', 'c', 'd']) assert.equal((await produce([value])).errorCode, ErrorCode.NONE)
    assert.deepEqual(await deleteBefore(3, 5000), [ErrorCode.NONE, 3])
    for (const broker of cluster.brokers) assert.equal(replica(broker).log.logStartOffset, 3)
    const [stuck] = followers()
    assert.ok(stuck)
    stuck.replication.close()
    assert.deepEqual(await deleteBefore(4, 100), [ErrorCode.REQUEST_TIMED_OUT, -1])
    assert.equal(replica(leader()).log.logStartOffset, 4)
    const waiting = deleteBefore(4, 5000)
    await change(({ leaderEpoch, leader: current, isr }) => ({
      leader: isr.find((brokerId) => brokerId !== current) ?? -1,
      leaderEpoch: leaderEpoch + 1,
    }))
    assert.deepEqual(await waiting, [ErrorCode.NOT_LEADER_OR_FOLLOWER, -1])
  })

  it('brings a replica up that lacks what retention has removed meanwhile', async () => {
    await start({ 'replica.lag.time.max.ms': '150', 'log.segment.bytes': '1048576' })
    const [late] = followers()
    assert.ok(late)
    late.replication.close()
    for (let i = 0; i < 10; i++) await produce([`${i}`.padEnd(300_000)])
    await replica(leader()).log.deleteRecordsBefore(8, 'test')
    const brokerId = cluster.brokers.indexOf(late)
    late.replication.start(late.replicas, late.metadata.brokers()[brokerId]?.brokerEpoch ?? -1)
    late.replicas.decideRole(replica(late))
    await until('the ISR to be whole again', () => entry().isr.length === 3)
    assert.equal(replica(late).log.logStartOffset, 8)
    assert.equal(replica(late).log.nextOffset, 10)
  })

  it('brings a replica up that lacks what was deleted up to the middle of a batch', async () => {
    await start({ 'replica.lag.time.max.ms': '150' })
    const [late] = followers()
    assert.ok(late)
    const brokerId = cluster.brokers.indexOf(late)
    late.replication.close()
    await produce(['a', 'b', 'c', 'd'])
    await produce(['e'])
    await until('a smaller ISR', () => !entry().isr.includes(brokerId))
    await replica(leader()).log.deleteRecordsBefore(2, 'test')
    late.replication.start(late.replicas, late.metadata.brokers()[brokerId]?.brokerEpoch ?? -1)
    late.replicas.decideRole(replica(late))
    await until('the ISR to be whole again', () => entry().isr.length === 3)
    assert.equal(replica(late).log.logStartOffset, 2)
    assert.deepEqual(await valuesAt(late), await valuesAt(leader()))
  })

  for (const side of ['leader', 'follower'] as const) {
    it(`holds back what catches up, as ${side}.replication.throttled.rate says (KIP-73)`, async () => {
      await start(
        {
          'replica.lag.time.max.ms': '150',
          'replica.fetch.max.bytes': '1',
          'replica.fetch.response.max.bytes': '1',
          [`${side}.replication.throttled.rate`]: '200000',
        },
        { [`${side}.replication.throttled.replicas`]: '*' },
      )
      const [late] = followers()
      assert.ok(late)
      const brokerId = cluster.brokers.indexOf(late)
      late.replication.close()
      for (let i = 0; i < 10; i++) assert.equal((await produce([`${i}`.padEnd(60_000)])).errorCode, ErrorCode.NONE)
      await until('a smaller ISR', () => !entry().isr.includes(brokerId))
      const startedMs = performance.now()
      late.replication.start(late.replicas, late.metadata.brokers()[brokerId]?.brokerEpoch ?? -1)
      late.replicas.decideRole(replica(late))
      await until('the ISR to be whole again', () => entry().isr.length === 3)
      const catchUpMs = performance.now() - startedMs
      // 600 kB, of which 200 kB and a batch may come at once.
      assert.ok(catchUpMs > 1500, `it took ${catchUpMs} ms`)
    })

    it(`does not apply ${side}.replication.throttled.rate to in-sync replicas`, async () => {
      await start({ [`${side}.replication.throttled.rate`]: '1' }, { [`${side}.replication.throttled.replicas`]: '*' })
      for (let i = 0; i < 10; i++) assert.equal((await produce([`${i}`.padEnd(60_000)])).errorCode, ErrorCode.NONE)
      assert.equal(entry().isr.length, 3)
    })
  }

  it('does not follow a leader that lacks what is known to be committed, and says so', async () => {
    await start({ 'replica.lag.time.max.ms': '150' })
    const [late] = followers()
    assert.ok(late)
    late.replication.close()
    await produce(['a'])
    await produce(['b'])
    await until('the followers to hear of it', () =>
      cluster.brokers.every((each) => each === late || replica(each).highWatermark === 2),
    )
    // As after the metadata store was restored from an old backup: the empty replica leads.
    const brokerId = cluster.brokers.indexOf(late)
    late.replication.start(late.replicas, late.metadata.brokers()[brokerId]?.brokerEpoch ?? -1)
    // Its leader of now would tell it what is committed, and the operator would help.
    await cluster.stopControllers()
    replica(late).refuseLeader()
    await change(({ leaderEpoch, replicas }) => ({ leader: brokerId, leaderEpoch: leaderEpoch + 1, isr: replicas }))
    const others = cluster.brokers.filter((broker) => broker !== late)
    await until('both to refuse', () => others.every((broker) => replica(broker).isRegressed))
    for (const { replicas } of others) assert.equal(replicas.offlineReplicaCount, 1)
    for (const broker of others) assert.deepEqual(await valuesAt(broker), ['a', 'b'])
  })

  it('lets no client quota hold up the replicas', async () => {
    await start()
    const entity = [{ type: 'client-id' as const }]
    const quotas = { consumer_byte_rate: 1, request_percentage: 0.0001 }
    await cluster.store.create({
      kind: 'ClientQuota',
      metadata: { namespace: LOCAL_NAMESPACE, name: clientQuotaObjectName(entity) },
      spec: { entity, quotas },
    })
    await until('the quota to be known', () => cluster.brokers.every((broker) => broker.quotas.isActive))
    for (let i = 0; i < 10; i++) assert.equal((await produce([`${i}`])).errorCode, ErrorCode.NONE)
    assert.equal(cluster.network.throttledMs, 0)
  })

  it('stops following a host that is gone, and is back once it is', async () => {
    await start({ 'replica.lag.time.max.ms': '150' })
    cluster.network.cutOff(hostOf(entry().leader))
    const producing = produce(['a'], { timeoutMs: 10_000 })
    await until('an ISR of one', () => entry().isr.length === 1)
    cluster.network.cut.clear()
    assert.equal((await producing).errorCode, ErrorCode.NONE)
    await until('the ISR to be whole again', () => entry().isr.length === 3)
  })
})
