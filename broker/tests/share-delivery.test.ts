import assert from 'node:assert/strict'
import { untilAsync } from '../../operator/controllers/testing/world.ts'
import { REPLICATION_LISTENER } from '../../crds/types/security-settings.ts'
import { groupMetrics } from '../metrics/group-metrics.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { produceApi } from '../protocol/messages/00-produce.ts'
import { fetchApi } from '../protocol/messages/01-fetch.ts'
import { findCoordinatorApi } from '../protocol/messages/10-find-coordinator.ts'
import { incrementalAlterConfigsApi } from '../protocol/messages/44-incremental-alter-configs.ts'
import { alterClientQuotasApi } from '../protocol/messages/49-alter-client-quotas.ts'
import { shareFetchApi } from '../protocol/messages/78-share-fetch.ts'
import { shareAcknowledgeApi } from '../protocol/messages/79-share-acknowledge.ts'
import { alterShareGroupOffsetsApi } from '../protocol/messages/91-alter-share-group-offsets.ts'
import { encodeBatch } from '../protocol/records/encode-batch.ts'
import { batchPositions } from '../protocol/records/record-batch.ts'
import { decodeRecords } from '../protocol/records/record.ts'
import type { Input } from '../protocol/schema.ts'
import { AcknowledgeType } from '../share/acknowledgements.ts'
import { MemoryObjectStore } from '../storage/remote/testing/memory-object-store.ts'
import { write } from '../storage/testing/transaction-fixture.ts'
import { connectionOf, startSecuredCluster } from '../testing/secured-cluster.ts'
import { TestCluster, TestConnection } from '../testing/test-cluster.ts'

const { Accept, Release, Reject } = AcknowledgeType
const { NONE } = ErrorCode
const DEAD_LETTER_TOPIC = { configs: { 'errors.deadletterqueue.group.enable': 'true' } }
const CONFIG = { 'offsets.topic.num.partitions': '1' }

describe('delivery to share groups', () => {
  let cluster: TestCluster
  afterEach(() => cluster.close())

  const until = (condition: () => boolean) => untilAsync(() => Promise.resolve(condition()))
  const leaderOf = (topic: string) =>
    cluster.brokers.find(({ replicas }) => replicas.partition(topic, 0)?.isLeader) ?? cluster.broker
  const viewOf = (topic: string) =>
    [...(leaderOf(topic).shares?.views() ?? [])].find(({ topicName }) => topicName === topic)

  const pendingLettersOf = (groupId: string) => {
    const { groups, metadata, ends } = leaderOf('__consumer_offsets')
    const text = [...groupMetrics({ groups, metadata, ends: ends.all(), maxSeries: 10 })].join('')
    return Number(
      new RegExp(`^ottla_sharegroup_pending_dead_letters\\{sharegroup="${groupId}".* (\\d+)$`, 'm').exec(text)?.[1],
    )
  }

  async function createTopic(name: string, options: Parameters<TestCluster['createTopic']>[1] = {}): Promise<void> {
    await cluster.createTopic(name, options)
    await until(() => leaderOf(name).replicas.partition(name, 0)?.isLeader === true)
  }

  async function produce(name: string, values: string[], connection = cluster.connection): Promise<number | undefined> {
    const records = encodeBatch({ records: values.map((value) => ({ timestamp: Date.now(), key: 'k', value })) })
    const request = { acks: -1, timeoutMs: 10_000, topicData: [{ name, partitionData: [{ records }] }] }
    const { responses } = await cluster.call(produceApi, 9, request, connection, leaderOf(name))
    return responses[0]?.partitionResponses[0]?.errorCode
  }

  /** Creates the group, or resets it. */
  async function startGroup(topicName: string, configs: Record<string, string> = {}, groupId = 'g'): Promise<void> {
    const entries = Object.entries(configs).map(([name, value]) => ({ name, value }))
    const resources = [{ resourceType: 32, resourceName: groupId, configs: entries }]
    await cluster.call(incrementalAlterConfigsApi, 1, { resources })
    await untilAsync(async () => {
      await cluster.call(findCoordinatorApi, 3, { key: groupId })
      const request = { groupId, topics: [{ topicName, partitions: [{ startOffset: 0 }] }] }
      const messages = alterShareGroupOffsetsApi
      const response = await cluster.call(messages, 0, request, undefined, leaderOf('__consumer_offsets'))
      return response.errorCode === NONE && response.responses[0]?.partitions[0]?.errorCode === NONE
    })
  }

  function member(memberId: string, topic = 't', connection = new TestConnection(), groupId = 'g') {
    const topicId = leaderOf(topic).metadata.topic(topic)?.topicId ?? ''
    let epoch = 0
    const topicsOf = (firstOffset: number, acknowledgeTypes: number[]) => {
      const batch = { firstOffset, lastOffset: firstOffset + acknowledgeTypes.length - 1, acknowledgeTypes }
      return [{ topicId, partitions: [{ acknowledgementBatches: acknowledgeTypes.length > 0 ? [batch] : [] }] }]
    }
    const call = (changes: Input<typeof shareFetchApi.request> = {}, broker = leaderOf(topic)) => {
      const request = { groupId, memberId, maxWaitMs: 15_000, maxRecords: 100, topics: topicsOf(0, []), ...changes }
      const shareSessionEpoch = changes.shareSessionEpoch ?? epoch++
      return cluster.call(shareFetchApi, 2, { ...request, shareSessionEpoch }, connection, broker)
    }
    return {
      connection,
      call,
      topicsOf,
      /** Offsets and delivery counts, or the error. */
      fetch: async (changes?: Input<typeof shareFetchApi.request>) => {
        const { errorCode, responses } = await call(changes)
        const partition = responses[0]?.partitions[0]
        const ranges = partition?.acquiredRecords.map(
          (each) => `${each.firstOffset}-${each.lastOffset}x${each.deliveryCount}`,
        )
        return errorCode || partition?.errorCode || (ranges?.join() ?? '')
      },
      acknowledge: async (firstOffset: number, types: number[], shareSessionEpoch = epoch++) => {
        const request = { groupId, memberId, shareSessionEpoch, topics: topicsOf(firstOffset, types) }
        const messages = shareAcknowledgeApi
        const { errorCode, responses } = await cluster.call(messages, 2, request, connection, leaderOf(topic))
        return errorCode || responses[0]?.partitions[0]?.errorCode
      },
    }
  }

  async function lettersIn(topic: string): Promise<Record<string, string | undefined>[]> {
    const topics = [{ topic, partitions: [{ partitionMaxBytes: 1e6 }] }]
    const { responses } = await cluster.call(fetchApi, 12, { topics }, undefined, leaderOf(topic))
    const records = responses[0]?.partitions[0]?.records ?? Buffer.alloc(0)
    return [...batchPositions(records)]
      .flatMap((position) => decodeRecords(records, position))
      .map(({ key, value, headers }) => ({
        ...(key !== null && String(key) !== 'k' && { key: String(key) }),
        value: value?.toString(),
        ...Object.fromEntries(
          headers.map((header) => [header.key.replace('__dlq.errors.', ''), header.value?.toString()]),
        ),
      }))
  }

  it('keeps acknowledgements and counts at a coordinator on another broker, until a reset', async () => {
    cluster = await TestCluster.start({ brokers: 2, config: CONFIG })
    await createTopic('first')
    await startGroup('first')
    let topic = 'first'
    for (let i = 0; leaderOf(topic) === leaderOf('__consumer_offsets'); i++)
      await createTopic((topic = `t${i}`), { replicas: 1 })
    await until(() => cluster.brokers.every(({ metadata }) => metadata.partition(topic, 0)?.leader !== undefined))
    await startGroup(topic)
    await produce(topic, ['a', 'b', 'c', 'd'])
    const a = member('a', topic)
    assert.equal(await a.fetch(), '0-3x1')
    assert.equal(await a.acknowledge(0, [Accept, Release, Reject], -1), NONE)
    assert.equal(await a.fetch(), ErrorCode.SHARE_SESSION_NOT_FOUND)
    const b = member('b', topic)
    assert.equal(await b.fetch(), '1-1x2,3-3x2')
    await startGroup(topic)
    assert.equal(await member('c', topic).fetch(), '0-3x1')
    assert.equal(await b.acknowledge(1, [Accept]), ErrorCode.INVALID_RECORD_STATE)
    const [elsewhere] =
      (await member('d', topic).call({}, leaderOf('__consumer_offsets'))).responses[0]?.partitions ?? []
    assert.equal(elsewhere?.errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER)
    assert.equal(cluster.brokers[elsewhere.currentLeader.leaderId], leaderOf(topic))
  })

  it('releases the records of a closed connection, and refuses bad sessions', async () => {
    cluster = await TestCluster.start({ config: { ...CONFIG, 'group.share.max.share.sessions': '2' } })
    await createTopic('t')
    await startGroup('t')
    await produce('t', ['a', 'b', 'c'])
    const [a, b] = [member('a'), member('b')]
    const one = { maxRecords: 1, shareAcquireMode: 1 }
    assert.deepEqual([await a.fetch(one), await b.fetch(one)], ['0-0x1', '1-1x1'])
    assert.equal(await member('c').fetch({ maxWaitMs: 0 }), ErrorCode.SHARE_SESSION_LIMIT_REACHED)
    assert.equal(await b.fetch({ shareSessionEpoch: 7 }), ErrorCode.INVALID_SHARE_SESSION_EPOCH)
    assert.equal(await b.acknowledge(1, [Accept], 0), ErrorCode.INVALID_SHARE_SESSION_EPOCH)
    for (const bad of [
      { memberId: 'x'.repeat(37) },
      { groupId: null },
      { groupId: 'x'.repeat(1001) },
      { isRenewAck: true },
      { topics: b.topicsOf(1, [Accept]) },
    ])
      assert.equal(await b.fetch({ ...bad, shareSessionEpoch: 0 }), ErrorCode.INVALID_REQUEST)
    assert.equal(await b.acknowledge(0, [Accept]), ErrorCode.INVALID_RECORD_STATE)
    a.connection.close()
    assert.equal(await b.fetch({ topics: b.topicsOf(1, [Accept]) }), '0-0x2,2-2x1')
    assert.deepEqual([cluster.broker.shares?.sessionCount, viewOf('t')?.inFlightCount], [1, 2])
    const unknown = (base: number) => [
      { topicId: 'A'.repeat(22), partitions: Array.from({ length: 6000 }, (_, i) => ({ partitionIndex: base + i })) },
    ]
    await b.call({ topics: unknown(0), maxRecords: 0 })
    assert.equal(await b.fetch({ topics: unknown(6000) }), ErrorCode.SHARE_SESSION_LIMIT_REACHED)
    assert.equal(cluster.broker.shares?.sessionCount, 0)
  })

  it('lists an idle partition in the first response only, and a repeated one once', async () => {
    cluster = await TestCluster.start({ config: CONFIG })
    await createTopic('t')
    await startGroup('t')
    const a = member('a')
    const countOf = async (changes = {}) => (await a.call({ maxWaitMs: 0, ...changes })).responses[0]?.partitions.length
    assert.deepEqual([await countOf(), await countOf(), await a.acknowledge(0, [])], [1, undefined, undefined])
    assert.equal(await countOf({ topics: [...a.topicsOf(0, [Accept]), ...a.topicsOf(0, [Accept])] }), 1)
  })

  it('gives a read_committed group nothing aborted or open', async () => {
    cluster = await TestCluster.start({ config: CONFIG })
    await createTopic('t')
    await startGroup('t', { 'share.isolation.level': 'read_committed' })
    const { log } = cluster.broker.replicas.partition('t', 0) ?? assert.fail()
    for (const step of ['a', 'ABORT', 'b', 'COMMIT', 'c', 'ABORT', 'd']) write(log, 1, step)
    await until(() => log.highWatermark === 7)
    const a = member('a')
    assert.equal(await a.fetch(), '2-2x1')
    write(log, 1, 'COMMIT')
    assert.equal(await a.fetch(), '6-6x1')
  })

  it('delivers tiered records, and copies them to dead letters', async () => {
    const intervals = { 'remote.log.manager.task.interval.ms': '10', 'log.retention.check.interval.ms': '10' }
    cluster = await TestCluster.start({ config: { ...CONFIG, ...intervals }, objectStore: new MemoryObjectStore() })
    await until(() => 'tiered.storage.version' in cluster.broker.features.levels)
    const configs = { 'remote.storage.enable': 'true', 'segment.bytes': '1048576', 'local.retention.bytes': '1' }
    await createTopic('t', { configs })
    await createTopic('dlq.a', DEAD_LETTER_TOPIC)
    await startGroup('t', {
      'errors.deadletterqueue.topic.name': 'dlq.a',
      'errors.deadletterqueue.copy.record.enable': 'true',
    })
    for (const letter of 'ab') await produce('t', [letter, letter.repeat(600_000)])
    await until(() => cluster.broker.logs.getLog('t', 0)?.localLogStartOffset === 2)
    const a = member('a')
    assert.deepEqual([await a.fetch(), await a.fetch()], ['0-1x1', '2-3x1'])
    await a.acknowledge(0, [Reject])
    await until(() => viewOf('t')?.counts.deadLettered === 1)
    assert.equal((await lettersIn('dlq.a'))[0]?.['value'], 'a')
  })

  it('takes acknowledgements from a client over its quota, and locks nothing for it', async () => {
    cluster = await TestCluster.start({ config: CONFIG })
    await createTopic('t')
    await startGroup('t')
    for (const letter of 'ab') await produce('t', [letter.repeat(100_000)])
    const entries = [
      { entity: [{ entityType: 'client-id', entityName: 'test' }], ops: [{ key: 'consumer_byte_rate', value: 10 }] },
    ]
    await cluster.call(alterClientQuotasApi, 1, { entries })
    const a = member('a')
    assert.deepEqual([await a.fetch(), a.connection.throttledMs], ['0-0x1', 0])
    assert.equal(await a.fetch({ topics: a.topicsOf(0, [Accept]) }), '')
    assert.deepEqual(
      [a.connection.throttledMs > 0, viewOf('t')?.counts.accepted, viewOf('t')?.inFlightCount],
      [true, 1, 0],
    )
  })

  it('writes dead letters, with headers only if the copy is too large, and never in a circle', async () => {
    cluster = await TestCluster.start({ config: CONFIG })
    await createTopic('t')
    await createTopic('dlq.a', { configs: { ...DEAD_LETTER_TOPIC.configs, 'max.message.bytes': '600' } })
    await createTopic('dlq.b', DEAD_LETTER_TOPIC)
    const to = (name: string) => ({
      'errors.deadletterqueue.topic.name': name,
      'errors.deadletterqueue.copy.record.enable': 'true',
      'share.delivery.count.limit': '2',
    })
    await startGroup('t', to('dlq.a'))
    await produce('t', ['rejected', 'fine', 'x'.repeat(500), 'late'])
    const a = member('a')
    await a.fetch()
    await a.acknowledge(0, [Reject, Accept, Release, Release])
    await a.fetch()
    await a.acknowledge(3, [Reject])
    await until(() => viewOf('t')?.counts.deadLettered === 2)
    a.connection.close()
    await until(() => viewOf('t')?.counts.deadLettered === 3)
    const common = { topic: 't', partition: '0', group: 'g' }
    assert.deepEqual(await lettersIn('dlq.a'), [
      { ...common, value: 'rejected', offset: '0', 'delivery.count': '1', message: 'Offset rejected by client.' },
      { ...common, value: 'late', offset: '3', 'delivery.count': '2', message: 'Offset rejected by client.' },
      {
        ...common,
        value: undefined,
        offset: '2',
        'delivery.count': '2',
        message: 'Offset delivery count exceeded the threshold.',
      },
    ])
    for (const [from, target] of [
      ['dlq.a', 'dlq.b'],
      ['dlq.b', 'dlq.a'],
    ] as const) {
      await startGroup(from, to(target), from)
      const retrier = member('r', from, undefined, from)
      await retrier.fetch()
      await retrier.acknowledge(0, [Reject])
      await until(() => pendingLettersOf(from) === 0)
    }
    assert.deepEqual(
      (await lettersIn('dlq.b')).map(({ value, path }) => [value, path]),
      [['rejected', 'dlq.a']],
    )
    assert.equal((await lettersIn('dlq.a')).length, 3)
  })

  it('creates the dead-letter topic if the cluster allows it', async () => {
    cluster = await TestCluster.start({
      config: { ...CONFIG, 'errors.deadletterqueue.auto.create.topics.enable': 'true' },
    })
    await createTopic('t')
    await startGroup('t', { 'errors.deadletterqueue.topic.name': 'dlq.a' })
    await produce('t', ['a'])
    const a = member('a')
    await a.fetch()
    await a.acknowledge(0, [Reject])
    await until(() => viewOf('t')?.counts.deadLettered === 1)
    assert.equal((await lettersIn('dlq.a'))[0]?.['offset'], '0')
  })

  it('gives a dead letter the key and value that a compacted topic needs', async () => {
    cluster = await TestCluster.start({ config: CONFIG })
    await createTopic('t')
    await createTopic('dlq.a', { configs: { ...DEAD_LETTER_TOPIC.configs, 'cleanup.policy': 'compact' } })
    await startGroup('t', { 'errors.deadletterqueue.topic.name': 'dlq.a' })
    await produce('t', ['a', 'b'])
    const a = member('a')
    await a.fetch()
    await a.acknowledge(0, [Reject, Reject])
    await until(() => viewOf('t')?.counts.deadLettered === 2)
    assert.deepEqual(
      (await lettersIn('dlq.a')).map(({ key, value }) => [key, value]),
      [
        ['g:t:0:0', ''],
        ['g:t:0:1', ''],
      ],
    )
  })

  it('counts pending dead letters after a restart, and writes them without a member', async () => {
    cluster = await TestCluster.start({ config: CONFIG })
    await createTopic('t')
    await startGroup('t', { 'errors.deadletterqueue.topic.name': 'dlq.a' })
    await produce('t', ['a', 'b'])
    const a = member('a')
    await a.fetch()
    assert.equal(await a.acknowledge(0, [Reject, Reject]), NONE)
    await cluster.close()
    cluster = await TestCluster.start({ config: CONFIG, disk: cluster.disk })
    await until(() => pendingLettersOf('g') === 2)
    await createTopic('dlq.a', DEAD_LETTER_TOPIC)
    await until(() => pendingLettersOf('g') === 0)
    assert.equal((await lettersIn('dlq.a')).length, 2)
  })

  it('writes a pending dead letter after a restart by the ACLs of the member that rejected the record', async () => {
    let world = await startSecuredCluster()
    cluster = world.cluster
    await createTopic('t')
    await createTopic('dlq.a', DEAD_LETTER_TOPIC)
    await startGroup('t', { 'errors.deadletterqueue.topic.name': 'dlq.a' })
    await produce('t', ['a'])
    // The test network has no replication listener, so the broker's own Produce is anonymous.
    await world.grant([
      {},
      { resourceType: 'Group', name: 'g' },
      { principal: 'ANONYMOUS', name: 'dlq.a', operation: 'Write' },
    ])
    const a = member('a', 't', connectionOf('app'))
    await a.fetch()
    assert.equal(await a.acknowledge(0, [Reject]), NONE)
    await cluster.close()
    world = await startSecuredCluster(cluster.disk)
    cluster = world.cluster
    await until(() => world.audit.some(({ outcome, principal }) => outcome === 'Denied' && principal === 'User:app'))
    assert.deepEqual(await lettersIn('dlq.a'), [])
    await world.grant([{ name: 'dlq.a', operation: 'Write' }])
    await until(() => pendingLettersOf('g') === 0)
    assert.equal((await lettersIn('dlq.a')).length, 1)
  })

  it("checks the member's ACLs on every request, and before it writes a dead letter", async () => {
    const world = await startSecuredCluster()
    cluster = world.cluster
    await createTopic('t')
    await createTopic('dlq.a', DEAD_LETTER_TOPIC)
    await startGroup('t', { 'errors.deadletterqueue.topic.name': 'dlq.a' })
    await produce('t', ['a', 'b'])
    assert.equal(await member('a', 't', connectionOf('app')).fetch(), ErrorCode.GROUP_AUTHORIZATION_FAILED)
    await world.grant([{ resourceType: 'Group', name: 'g' }])
    const a = member('a', 't', connectionOf('app'))
    assert.equal(await a.fetch(), ErrorCode.TOPIC_AUTHORIZATION_FAILED)
    await world.grant([{}])
    assert.equal(await a.fetch({ topics: [] }), '0-1x1')
    assert.equal(await a.acknowledge(0, [Reject]), NONE)
    await until(() =>
      world.audit.some(
        ({ operation, resource, principal }) =>
          operation === 'Write' && resource === 'Topic:dlq.a' && principal === 'User:app',
      ),
    )
    assert.deepEqual([pendingLettersOf('g'), await lettersIn('dlq.a')], [1, []])
    await world.revoke({ resourceNameFilter: 't' })
    assert.equal(await a.acknowledge(1, [Accept]), ErrorCode.TOPIC_AUTHORIZATION_FAILED)
    const peer = new TestConnection()
    assert.equal(await produce('dlq.a', ['x'], peer), ErrorCode.TOPIC_AUTHORIZATION_FAILED)
    peer.listener = REPLICATION_LISTENER
    assert.deepEqual(
      [await produce('dlq.a', ['x'], peer), await produce('t', ['x'], peer)],
      [NONE, ErrorCode.TOPIC_AUTHORIZATION_FAILED],
    )
  })
})
