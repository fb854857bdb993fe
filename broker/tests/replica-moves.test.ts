import assert from 'node:assert/strict'
import { sleep } from '../../common/testing/wait.ts'
import type { ReplicaLoad } from '../../crds/types/load-report.ts'
import { partitionKey, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { produceApi } from '../protocol/messages/00-produce.ts'
import { electLeadersApi } from '../protocol/messages/43-elect-leaders.ts'
import { alterPartitionReassignmentsApi } from '../protocol/messages/45-alter-partition-reassignments.ts'
import { listPartitionReassignmentsApi } from '../protocol/messages/46-list-partition-reassignments.ts'
import { encodeBatch } from '../protocol/records/encode-batch.ts'
import { partitionMetrics } from '../metrics/partition-metrics.ts'
import { hostOf, TestCluster, TestConnection } from '../testing/test-cluster.ts'

describe('moves of replicas', function () {
  this.timeout(60_000)
  let cluster: TestCluster
  afterEach(() => cluster.close())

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

  /** As a client does it, that asks a new leader when the old one is none any more. */
  async function produce(value: string): Promise<void> {
    const end = performance.now() + 30_000
    for (;;) {
      const errorCode = await tryToProduce(value)
      if (errorCode === ErrorCode.NONE) return
      assert.equal(errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER)
      assert.ok(performance.now() < end, 'nobody leads')
      await sleep(2)
    }
  }

  async function tryToProduce(value: string): Promise<number> {
    const records = encodeBatch({ records: [{ key: null, value, timestamp: Date.now() }] })
    const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }]
    const body = { acks: -1, timeoutMs: 5000, topicData }
    const { responses } = await cluster.call(
      produceApi,
      9,
      body,
      new TestConnection(),
      cluster.brokers[entry().leader] ?? cluster.broker,
    )
    return responses[0]?.partitionResponses[0]?.errorCode ?? -1
  }

  async function reassign(
    replicas: readonly number[] | null,
    allowReplicationFactorChange = true,
    partitionIndex = 0,
  ): Promise<number> {
    const topics = [{ name: 't', partitions: [{ partitionIndex, replicas }] }]
    const answer = await cluster.call(alterPartitionReassignmentsApi, 1, {
      topics,
      allowReplicationFactorChange,
      timeoutMs: 5000,
    })
    return answer.responses[0]?.partitions[0]?.errorCode ?? -1
  }

  async function listed(wanted: { name: string; partitionIndexes: number[] }[] | null = null): Promise<unknown> {
    const { topics } = await cluster.call(listPartitionReassignmentsApi, 0, { topics: wanted, timeoutMs: 5000 })
    return topics[0]?.partitions
  }

  async function elect(): Promise<number> {
    const topicPartitions = [{ topic: 't', partitions: [0] }]
    const answer = await cluster.call(electLeadersApi, 2, { topicPartitions, electionType: 0, timeoutMs: 5000 })
    return answer.replicaElectionResults[0]?.partitionResult[0]?.errorCode ?? -1
  }

  const hasLog = (brokerId: number): boolean => cluster.brokers[brokerId]?.logs.getLog('t', 0) !== undefined
  const nextOffset = (brokerId: number): number | undefined =>
    cluster.brokers[brokerId]?.logs.getLog('t', 0)?.nextOffset

  async function start(brokers: number, replicas: number): Promise<void> {
    cluster = await TestCluster.start({ brokers, config: { 'replica.fetch.backoff.ms': '50' } })
    await cluster.createTopic('t', { replicas })
    await until('replicas', () => entry().replicas.every(hasLog))
  }

  it('begin, and end no broker, when a client gives them less than no time', async () => {
    await start(2, 1)
    const target = entry().replicas[0] === 0 ? 1 : 0
    const topics = [{ name: 't', partitions: [{ partitionIndex: 0, replicas: [target] }] }]
    const { responses } = await cluster.call(alterPartitionReassignmentsApi, 1, { topics, timeoutMs: -1 })
    // It may have begun by then.
    const errorCode = responses[0]?.partitions[0]?.errorCode
    assert.ok(errorCode === ErrorCode.NONE || errorCode === ErrorCode.REQUEST_TIMED_OUT)
    await until('the end of the move', () => entry().replicas.join() === `${target}`)
  })

  it('give a partition other replicas, with all that it holds, and delete those that it had', async () => {
    await start(4, 2)
    const before = entry().replicas
    for (let i = 0; i < 10; i++) await produce(`${i}`)
    const target = [0, 1, 2, 3].filter((id) => !before.includes(id))
    assert.equal(await reassign(target), ErrorCode.NONE)
    await produce('during')
    await until('the end of the move', () => entry().replicas.join() === target.join())
    await until('all to know', () =>
      cluster.brokers.every(({ metadata }) => metadata.partition('t', 0)?.partitionEpoch === entry().partitionEpoch),
    )
    assert.deepEqual([entry().isr, entry().leader], [target, target[0]])
    await produce('after')
    // A record whose leader went before its acknowledgement came may be there twice.
    const [ends = -1] = target.map(nextOffset)
    assert.ok(ends >= 12)
    await until('equal logs', () => target.every((id) => nextOffset(id) === ends))
    await until('the old replicas to go', () => !before.some(hasLog))
    assert.equal(await listed(), undefined)
    const resource = cluster.broker.metadata.topicResource('t')
    assert.deepEqual(resource?.metadata.annotations, { 'ottla.dev/pinned-partitions': '0' })
  })

  it('delete no replica that was moved since, once the metadata went back to a backup: it may be the only one', async () => {
    await start(2, 1)
    for (let i = 0; i < 5; i++) await produce(`${i}`)
    const [origin = -1] = entry().replicas
    const target = 1 - origin
    const backup = cluster.disk.copy()
    assert.equal(await reassign([target]), ErrorCode.NONE)
    await until('the end of the move', () => entry().replicas.join() === `${target}`)
    await produce('after')
    await until('the old replica to go', () => !hasLog(origin))
    const ends = nextOffset(target)
    await cluster.close()
    const disk = cluster.disk.kill()
    const folder = '/data/metadata'
    for (const { name } of await disk.list(folder)) await disk.remove(`${folder}/${name}`)
    for (const { name } of await backup.list(folder))
      disk.poke(`${folder}/${name}`, backup.peek(`${folder}/${name}`) ?? Buffer.alloc(0))
    cluster = await TestCluster.start({ disk, brokers: 2, config: { 'replica.fetch.backoff.ms': '50' } })
    assert.deepEqual(entry().replicas, [origin])
    // Replicas that were moved away while a broker was down are looked at for the first time after 5 s.
    await new Promise((resolve) => setTimeout(resolve, 5500))
    assert.equal(nextOffset(target), ends)
    // Moved there once more, the partition has all that it had.
    assert.equal(await reassign([target]), ErrorCode.NONE)
    await until('the end of the move', () => entry().replicas.join() === `${target}`)
    assert.deepEqual([entry().leader, nextOffset(target)], [target, ends])
  })

  it('take nothing from what a broker has counted of a topic: a counter that falls looks like a burst', async () => {
    cluster = await TestCluster.start({ brokers: 2, config: { 'replica.fetch.backoff.ms': '50' } })
    await cluster.createTopic('t', { replicas: 2, partitions: 2 })
    for (let i = 0; i < 10; i++) await produce(`${i}`)
    const { leader } = entry()
    const { metadata, replicas } = cluster.brokers[leader] ?? cluster.broker
    const count = (): string | undefined =>
      /^kafka_server_brokertopicmetrics_messagesin_total.*/m.exec(
        [...partitionMetrics({ brokerId: leader, metadata, replicas })].join(''),
      )?.[0]
    const before = count()
    assert.match(before ?? '', / 10$/)
    assert.equal(await reassign([1 - leader]), ErrorCode.NONE)
    await until('the replica to go', () => replicas.partition('t', 0) === undefined)
    assert.equal(count(), before)
  })

  it('keep to their rate, end under faster producers, and show in the load reports', async () => {
    const config = { 'ottla.move.bytes.per.second': '400000', 'ottla.load.report.interval.ms': '1000' }
    cluster = await TestCluster.start({ brokers: 2, config })
    await cluster.createTopic('t', { replicas: 1 })
    const value = 'x'.repeat(10_000)
    for (let i = 0; i < 30; i++) await produce(value)
    const target = 1 - entry().leader
    const startMs = performance.now()
    assert.equal(await reassign([target]), ErrorCode.NONE)
    await until('half of the copy', () => (nextOffset(target) ?? 0) >= 15)
    assert.ok(performance.now() - startMs > 200)
    while (entry().leader !== target) {
      await produce(value)
      await new Promise((resolve) => setTimeout(resolve, 2))
    }
    await produce(value)
    let load: ReplicaLoad | undefined
    cluster.store.watch('LoadReport', (event) => {
      if (event.type === 'put' && event.object.spec.brokerId === target) load = event.object.spec.replicas['t-0']
    })
    await until('a report', () => load?.sizeBytes === cluster.brokers[target]?.logs.getLog('t', 0)?.sizeBytes)
    assert.ok(load !== undefined && load.bytesInPerSecond > 0)
    assert.equal(load.bytesOutPerSecond, 0)
  })

  it('can be cancelled', async () => {
    await start(3, 2)
    const origin = entry().replicas
    const [other] = [0, 1, 2].filter((id) => !origin.includes(id))
    assert.ok(other !== undefined)
    // It can't catch up.
    cluster.network.cutOff(hostOf(entry().leader))
    const kept = origin[1] ?? -1
    assert.equal(await reassign([other, kept]), ErrorCode.NONE)
    assert.deepEqual(await listed(), [
      { partitionIndex: 0, replicas: [other, kept, origin[0]], addingReplicas: [other], removingReplicas: [origin[0]] },
    ])
    assert.deepEqual(await listed([0, 1].map((index) => ({ name: 't', partitionIndexes: [index] }))), await listed())
    assert.equal(await reassign(null), ErrorCode.NONE)
    assert.deepEqual([...entry().replicas].sort(), [...origin].sort())
    assert.equal(await reassign(null), ErrorCode.NO_REASSIGNMENT_IN_PROGRESS)
    await until('its replica to go', () => !hasLog(other))
    cluster.network.cut.clear()
    await produce('a')
  })

  it('are refused where they make no sense', async () => {
    await start(3, 2)
    assert.equal(await reassign([0, 0]), ErrorCode.INVALID_REPLICA_ASSIGNMENT)
    assert.equal(await reassign([0, 7]), ErrorCode.INVALID_REPLICA_ASSIGNMENT)
    assert.equal(await reassign([]), ErrorCode.INVALID_REPLICA_ASSIGNMENT)
    assert.equal(await reassign([0, 1, 2], false), ErrorCode.INVALID_REPLICATION_FACTOR)
    assert.equal(await reassign(entry().replicas), ErrorCode.NONE)
  })

  it('change the number of replicas, of one partition or, in the spec, of all', async () => {
    await start(3, 1)
    assert.equal(await reassign([0, 1, 2]), ErrorCode.NONE)
    await until('three in sync', () => entry().isr.length === 3)
    const topic = (): ReturnType<typeof cluster.broker.metadata.topicResource> =>
      cluster.broker.metadata.topicResource('t')
    await until('the topic to say so', () => topic()?.status?.replicationFactor === 3)
    assert.equal(topic()?.spec.replicas, 3)
    const ref = { namespace: LOCAL_NAMESPACE, name: 't' }
    await cluster.store.patch('Topic', ref, [{ op: 'replace', path: '/spec/replicas', value: 2 }])
    await until('two replicas', () => entry().replicas.length === 2)
    await until('the topic to say so', () => topic()?.status?.replicationFactor === 2)
    assert.equal(entry().isr.length, 2)
    await produce('a')
  })

  it('let new partitions have as many replicas as all others have, whatever was moved and taken back before', async () => {
    cluster = await TestCluster.start({ brokers: 3, config: { 'replica.fetch.backoff.ms': '50' } })
    await cluster.createTopic('t', { replicas: 1, partitions: 2 })
    const wanted = (): number | undefined => cluster.broker.metadata.topicResource('t')?.spec.replicas
    const entries = (): PartitionEntry[] => [...(cluster.broker.metadata.topic('t')?.partitions.values() ?? [])]
    assert.equal(await reassign([0, 1], true, 0), ErrorCode.NONE)
    assert.equal(await reassign([1, 2], true, 1), ErrorCode.NONE)
    await until('two replicas in sync', () => entries().every(({ isr }) => isr.length === 2))
    await until('the topic to want two', () => wanted() === 2)
    for (const { leader } of entries()) cluster.network.cutOff(hostOf(leader))
    assert.equal(await reassign([0, 1, 2], true, 0), ErrorCode.NONE)
    assert.equal(await reassign([0, 1, 2], true, 1), ErrorCode.NONE)
    await until('the topic to want three', () => wanted() === 3)
    assert.equal(await reassign(null, true, 0), ErrorCode.NONE)
    assert.equal(await reassign(null, true, 1), ErrorCode.NONE)
    await until('the topic to want two again', () => wanted() === 2)
    assert.deepEqual(
      entries().map(({ replicas }) => replicas.length),
      [2, 2],
    )
  })

  it('give the leadership to the preferred replica when they are asked to', async () => {
    await start(3, 3)
    assert.equal(await elect(), ErrorCode.ELECTION_NOT_NEEDED)
    const [a, b, c] = entry().replicas
    assert.ok(a !== undefined && b !== undefined && c !== undefined)
    assert.equal(await reassign([b, a, c]), ErrorCode.NONE)
    assert.equal(entry().leader, a)
    assert.equal(await elect(), ErrorCode.NONE)
    assert.equal(entry().leader, b)
    await until('it to know', () => cluster.brokers[b]?.replicas.partition('t', 0)?.isLeader === true)
    await produce('a')
    assert.ok(cluster.broker.metadata.sliceOf(partitionKey('t', 0)) !== undefined)
  })
})
