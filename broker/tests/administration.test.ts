import assert from 'node:assert/strict'
import { mock } from 'node:test'
import { brokerObjectName } from '../../crds/types/broker.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { StoreError } from '../../store/resource-store.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { produceApi } from '../protocol/messages/00-produce.ts'
import { listOffsetsApi } from '../protocol/messages/02-list-offsets.ts'
import { metadataApi } from '../protocol/messages/03-metadata.ts'
import { createTopicsApi } from '../protocol/messages/19-create-topics.ts'
import { deleteTopicsApi } from '../protocol/messages/20-delete-topics.ts'
import { deleteRecordsApi } from '../protocol/messages/21-delete-records.ts'
import { initProducerIdApi } from '../protocol/messages/22-init-producer-id.ts'
import { alterReplicaLogDirsApi } from '../protocol/messages/34-alter-replica-log-dirs.ts'
import { describeLogDirsApi } from '../protocol/messages/35-describe-log-dirs.ts'
import { createPartitionsApi } from '../protocol/messages/37-create-partitions.ts'
import { electLeadersApi } from '../protocol/messages/43-elect-leaders.ts'
import { alterPartitionReassignmentsApi } from '../protocol/messages/45-alter-partition-reassignments.ts'
import { listPartitionReassignmentsApi } from '../protocol/messages/46-list-partition-reassignments.ts'
import { describeProducersApi } from '../protocol/messages/61-describe-producers.ts'
import { describeClusterApi } from '../protocol/messages/60-describe-cluster.ts'
import { unregisterBrokerApi } from '../protocol/messages/64-unregister-broker.ts'
import { listConfigResourcesApi } from '../protocol/messages/74-list-config-resources.ts'
import { encodeBatch, type EncodeBatchOptions } from '../protocol/records/encode-batch.ts'
import { TestCluster } from '../testing/test-cluster.ts'

describe('administration', () => {
  let cluster: TestCluster
  afterEach(() => cluster.close())

  async function produce(count: number, options: Partial<EncodeBatchOptions> = {}, topic = 't'): Promise<void> {
    const timestamp = Date.now()
    const records = encodeBatch({
      records: Array.from({ length: count }, (_, i) => ({ key: null, value: `value ${i}`, timestamp })),
      ...options,
    })
    const { responses } = await cluster.call(produceApi, 9, {
      acks: -1,
      timeoutMs: 5000,
      topicData: [{ name: topic, partitionData: [{ index: 0, records }] }],
    })
    assert.equal(responses[0]?.partitionResponses[0]?.errorCode, ErrorCode.NONE)
  }

  async function deleteRecords(offset: number, topic = 't', partitionIndex = 0): Promise<[number, number]> {
    const { topics } = await cluster.call(deleteRecordsApi, 2, {
      topics: [{ name: topic, partitions: [{ partitionIndex, offset }] }],
      timeoutMs: 5000,
    })
    const result = topics[0]?.partitions[0]
    assert.ok(result)
    return [result.errorCode, result.lowWatermark]
  }

  async function earliest(): Promise<number | undefined> {
    const { topics } = await cluster.call(listOffsetsApi, 7, {
      replicaId: -1,
      topics: [{ name: 't', partitions: [{ partitionIndex: 0, timestamp: -2 }] }],
    })
    return topics[0]?.partitions[0]?.offset
  }

  describe('DeleteRecords', () => {
    it('moves the log start offset, which outlives a power loss', async () => {
      const disk = new MemoryDisk({ folders: ['/data'] })
      cluster = await TestCluster.start({ disk })
      await cluster.createTopic('t')
      await produce(5)
      await produce(5)
      assert.deepEqual(await deleteRecords(3), [ErrorCode.NONE, 3])
      assert.equal(await earliest(), 3)
      // Never back.
      assert.deepEqual(await deleteRecords(1), [ErrorCode.NONE, 3])
      const after = disk.powerLoss()
      cluster.abandon()
      cluster = await TestCluster.start({ disk: after })
      assert.equal(await earliest(), 3)
      assert.deepEqual(await deleteRecords(-1), [ErrorCode.NONE, 10])
      assert.equal(await earliest(), 10)
      await produce(1)
      assert.equal(cluster.broker.replicas.partition('t', 0)?.log.logEndOffset, 11)
    })

    it('is refused with the errors of Kafka', async () => {
      cluster = await TestCluster.start()
      await cluster.createTopic('t')
      await cluster.createTopic('kept', { configs: { 'cleanup.policy': 'compact' } })
      await produce(2)
      assert.deepEqual(await deleteRecords(3), [ErrorCode.OFFSET_OUT_OF_RANGE, -1])
      assert.deepEqual(await deleteRecords(-2), [ErrorCode.OFFSET_OUT_OF_RANGE, -1])
      assert.deepEqual(await deleteRecords(0, 'kept'), [ErrorCode.POLICY_VIOLATION, -1])
      assert.deepEqual(await deleteRecords(0, 'missing'), [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, -1])
      assert.deepEqual(await deleteRecords(0, 't', 9), [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, -1])
      assert.equal(await earliest(), 0)
    })

    it('takes the last mention of a partition', async () => {
      cluster = await TestCluster.start()
      await cluster.createTopic('t')
      await produce(5)
      const { topics } = await cluster.call(deleteRecordsApi, 0, {
        topics: [4, 2].map((offset) => ({ name: 't', partitions: [{ partitionIndex: 0, offset }] })),
        timeoutMs: 0,
      })
      assert.deepEqual(topics, [{ name: 't', partitions: [{ partitionIndex: 0, lowWatermark: 2, errorCode: 0 }] }])
    })
  })

  it("AlterReplicaLogDirs accepts only the broker's directory, for a replica that it has", async () => {
    cluster = await TestCluster.start({ brokers: 2 })
    await cluster.createTopic('t', { partitions: 2, replicas: 1 })
    const [own, other] = cluster.broker.metadata.partition('t', 0)?.leader === 0 ? [0, 1] : [1, 0]
    const move = async (path: string, partition: number): Promise<number | undefined> => {
      const dirs = [{ path, topics: [{ name: 't', partitions: [partition] }] }]
      const { results } = await cluster.call(alterReplicaLogDirsApi, 2, { dirs })
      return results[0]?.partitions[0]?.errorCode
    }
    assert.equal(await move('/data/broker-0', own), ErrorCode.NONE)
    assert.equal(await move('/elsewhere', own), ErrorCode.LOG_DIR_NOT_FOUND)
    assert.equal(await move('/data/broker-0', other), ErrorCode.REPLICA_NOT_AVAILABLE)
    assert.equal(await move('/data/broker-0', 9), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
  })

  describe('DescribeLogDirs', () => {
    it('tells the size of each replica, and of the volume', async () => {
      cluster = await TestCluster.start()
      await cluster.createTopic('t', { partitions: 2 })
      await cluster.createTopic('u')
      await produce(3)
      const { results } = await cluster.call(describeLogDirsApi, 4, { topics: null })
      const [dir, ...more] = results
      assert.deepEqual(more, [])
      assert.equal(dir?.errorCode, ErrorCode.NONE)
      assert.equal(dir.logDir, '/data/broker-0')
      assert.ok(dir.totalBytes >= dir.usableBytes && dir.usableBytes > 0)
      const sizes = dir.topics.flatMap(({ name, partitions }) =>
        partitions.map(({ partitionIndex, partitionSize, offsetLag, isFutureKey }) => [
          `${name}-${partitionIndex}`,
          partitionSize > 0,
          offsetLag,
          isFutureKey,
        ]),
      )
      assert.deepEqual(sizes.sort(), [
        ['t-0', true, 0, false],
        ['t-1', false, 0, false],
        ['u-0', false, 0, false],
      ])
    })

    it('tells only the partitions that were asked for', async () => {
      cluster = await TestCluster.start()
      await cluster.createTopic('t', { partitions: 3 })
      const { results } = await cluster.call(describeLogDirsApi, 1, {
        topics: [
          { topic: 't', partitions: [1] },
          { topic: 't', partitions: [2, 7] },
          { topic: 'missing', partitions: [0] },
        ],
      })
      const found = results[0]?.topics.map(({ name, partitions }) => [
        name,
        partitions.map((each) => each.partitionIndex),
      ])
      assert.deepEqual(found, [['t', [1, 2]]])
    })

    it('says so when the directory is offline', async () => {
      const disk = new MemoryDisk({ folders: ['/data'] })
      cluster = await TestCluster.start({ disk })
      await cluster.createTopic('t')
      disk.setFault((call) => (call.operation === 'datasync' ? 'EIO' : undefined))
      const records = encodeBatch({ records: [{ key: null, value: 'v', timestamp: Date.now() }] })
      await cluster.call(produceApi, 9, {
        acks: -1,
        timeoutMs: 5000,
        topicData: [{ name: 't', partitionData: [{ index: 0, records }] }],
      })
      const { results } = await cluster.call(describeLogDirsApi, 4, { topics: null })
      assert.deepEqual(
        results.map(({ errorCode, logDir, topics }) => [errorCode, logDir, topics]),
        [[ErrorCode.KAFKA_STORAGE_ERROR, '/data/broker-0', []]],
      )
    })
  })

  it('ElectLeaders has nothing to do, and says so', async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic('t')
    const elect = async (electionType: number, topicPartitions: { topic: string; partitions: number[] }[] | null) =>
      await cluster.call(electLeadersApi, 2, { electionType, topicPartitions })
    const wanted = [
      { topic: 't', partitions: [0, 5] },
      { topic: 'missing', partitions: [0] },
    ]
    for (const electionType of [0, 1]) {
      const { errorCode, replicaElectionResults } = await elect(electionType, wanted)
      assert.equal(errorCode, ErrorCode.NONE)
      assert.deepEqual(
        replicaElectionResults.map(({ partitionResult }) => partitionResult.map((result) => result.errorCode)),
        [[ErrorCode.ELECTION_NOT_NEEDED, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION], [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]],
      )
      assert.deepEqual((await elect(electionType, null)).replicaElectionResults, [{ topic: 't', partitionResult: [] }])
    }
    assert.equal((await elect(2, null)).errorCode, ErrorCode.INVALID_REQUEST)
  })

  it('Topics of other namespaces, which brokers only read, are told to be changed there', async () => {
    cluster = await TestCluster.start()
    const spec = { clusterNamespace: LOCAL_NAMESPACE, partitions: 1, replicas: 1, config: {} }
    await cluster.store.create({ kind: 'Topic', metadata: { namespace: 'shop', name: 'shop.orders' }, spec })
    const { metadata } = cluster.broker
    await metadata.waitFor(() => metadata.isOwnerKnown('shop.orders'))
    const { responses } = await cluster.call(deleteTopicsApi, 5, {
      topicNames: ['shop.orders'],
      timeoutMs: 5000,
    })
    assert.equal(responses[0]?.errorCode, ErrorCode.TOPIC_AUTHORIZATION_FAILED)
    assert.match(responses[0].errorMessage ?? '', /in the namespace shop: change it there/)
    const { responses: moves } = await cluster.call(alterPartitionReassignmentsApi, 0, {
      timeoutMs: 5000,
      topics: [{ name: 'shop.orders', partitions: [{ partitionIndex: 0, replicas: [0] }] }],
    })
    assert.equal(moves[0]?.partitions[0]?.errorCode, ErrorCode.TOPIC_AUTHORIZATION_FAILED)
  })

  it('a topic change without a timeout gets REQUEST_TIMED_OUT only if it is stored', async () => {
    cluster = await TestCluster.start()
    const create = async (name: string, timeoutMs: number): Promise<number | undefined> => {
      const topics = [{ name, numPartitions: 1, replicationFactor: 1 }]
      return (await cluster.call(createTopicsApi, 4, { topics, timeoutMs })).topics[0]?.errorCode
    }
    const changeAll = async (timeoutMs: number): Promise<unknown[]> => [
      await create('new', timeoutMs),
      (await cluster.call(createPartitionsApi, 1, { topics: [{ name: 't', count: 2, assignments: null }], timeoutMs }))
        .results[0]?.errorCode,
      (await cluster.call(deleteTopicsApi, 1, { topicNames: ['t'], timeoutMs })).responses[0]?.errorCode,
    ]
    assert.equal(await create('t', 5000), ErrorCode.NONE)
    const writes = ['create', 'patch', 'delete'] as const
    const outages = writes.map((write) =>
      mock.method(cluster.store, write, () => Promise.reject(new StoreError('Unavailable', 'down'))),
    )
    const errors = [await changeAll(0), await changeAll(5000)]
    for (const outage of outages) outage.mock.restore()
    assert.deepEqual(errors, [
      writes.map(() => ErrorCode.NOT_CONTROLLER),
      writes.map(() => ErrorCode.REQUEST_TIMED_OUT),
    ])
  })

  it('a topic whose records are to stay is never reported as deleted', async () => {
    cluster = await TestCluster.start()
    const spec = { partitions: 1, replicas: 1, config: {}, deletionPolicy: 'Retain' } as const
    await cluster.store.create({ kind: 'Topic', metadata: { namespace: LOCAL_NAMESPACE, name: 't' }, spec })
    const { metadata } = cluster.broker
    await metadata.waitFor(() => metadata.isOwnerKnown('t'))
    const remove = async (): Promise<[number | undefined, string | null | undefined]> => {
      const body = { topicNames: ['t'], timeoutMs: 2000 }
      const { responses } = await cluster.call(deleteTopicsApi, 5, body)
      return [responses[0]?.errorCode, responses[0]?.errorMessage]
    }
    assert.equal((await remove())[0], ErrorCode.POLICY_VIOLATION)
    assert.equal((await cluster.store.list('Topic')).length, 1)
    await cluster.store.delete('Topic', { namespace: LOCAL_NAMESPACE, name: 't' })
    await metadata.waitFor(() => metadata.topicResource('t') === undefined)
    assert.ok(metadata.topic('t'))
    const [errorCode, message] = await remove()
    assert.equal(errorCode, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    assert.match(message ?? '', /its records were kept: create it again/)
  })

  it('clients that ask for a topic do not create it where another namespace has its name', async () => {
    cluster = await TestCluster.start()
    Object.assign(cluster.store, { topicNamespaces: [{ namespace: 'shop', topicPrefix: 'shop.' }] })
    const { topics } = await cluster.call(metadataApi, 12, {
      topics: [{ name: 'shop.orders' }, { name: 'orders' }],
      allowAutoTopicCreation: true,
    })
    assert.deepEqual(
      topics.map(({ errorCode }) => errorCode),
      [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, ErrorCode.NONE],
    )
    assert.deepEqual(
      (await cluster.store.list('Topic')).map(({ metadata }) => metadata.name),
      ['orders'],
    )
  })

  it('new partitions go where a client wants them, also beside those that the operator has placed', async () => {
    cluster = await TestCluster.start({ brokers: 3, config: { 'default.replication.factor': '2' } })
    await cluster.createTopic('t', { partitions: 2 })
    const grow = async (count: number, assignments: number[][] | null): Promise<number | undefined> => {
      const wanted = assignments?.map((brokerIds) => ({ brokerIds })) ?? null
      const { results } = await cluster.call(createPartitionsApi, 3, {
        topics: [{ name: 't', count, assignments: wanted }],
        timeoutMs: 10_000,
      })
      return results[0]?.errorCode
    }
    const replicas = (partition: number): readonly number[] | undefined =>
      cluster.broker.metadata.partition('t', partition)?.replicas
    assert.equal(
      await grow(4, [
        [2, 0],
        [2, 1],
      ]),
      ErrorCode.NONE,
    )
    assert.deepEqual(
      [replicas(2), replicas(3)],
      [
        [2, 0],
        [2, 1],
      ],
    )
    assert.equal(await grow(5, null), ErrorCode.NONE)
    assert.equal(replicas(4)?.length, 2)
    assert.equal(await grow(6, [[]]), ErrorCode.INVALID_REPLICA_ASSIGNMENT)
  })

  it('a topic is refused to which a client assigns one partition twice, or one to brokers that are away', async () => {
    cluster = await TestCluster.start({ brokers: 2 })
    const create = async (...assigned: readonly (readonly [number, number])[]): Promise<number | undefined> => {
      const assignments = assigned.map(([partitionIndex, brokerId]) => ({ partitionIndex, brokerIds: [brokerId] }))
      const { topics } = await cluster.call(createTopicsApi, 7, {
        topics: [{ name: 't', numPartitions: -1, replicationFactor: -1, assignments }],
      })
      return topics[0]?.errorCode
    }
    assert.equal(await create([0, 0], [0, 1]), ErrorCode.INVALID_REPLICA_ASSIGNMENT)
    await cluster.brokers[1]?.controlledShutdown()
    await cluster.broker.metadata.waitFor(() => cluster.broker.metadata.brokers()[1]?.isShuttingDown === true)
    assert.equal(await create([0, 0], [1, 1]), ErrorCode.INVALID_REPLICA_ASSIGNMENT)
    assert.equal(cluster.broker.metadata.topicResource('t'), undefined)
  })

  it('reassignments: the same replicas are accepted, others are not, and none is under way', async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic('t', { partitions: 5 })
    const { responses } = await cluster.call(alterPartitionReassignmentsApi, 1, {
      topics: [
        {
          name: 't',
          partitions: [[0], null, [], [0, 0], [7]].map((replicas, partitionIndex) => ({ partitionIndex, replicas })),
        },
        { name: 't', partitions: [{ partitionIndex: 9, replicas: [0] }] },
        { name: 'missing', partitions: [{ partitionIndex: 0, replicas: [0] }] },
      ],
    })
    assert.deepEqual(
      responses.map(({ partitions }) => partitions.map(({ errorCode }) => errorCode)),
      [
        [
          ErrorCode.NONE,
          ErrorCode.NO_REASSIGNMENT_IN_PROGRESS,
          ErrorCode.INVALID_REPLICA_ASSIGNMENT,
          ErrorCode.INVALID_REPLICA_ASSIGNMENT,
          ErrorCode.INVALID_REPLICA_ASSIGNMENT,
        ],
        [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION],
        [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION],
      ],
    )
    const list = listPartitionReassignmentsApi
    assert.deepEqual((await cluster.call(list, 0, { topics: null })).topics, [])
  })

  it('DescribeProducers tells the idempotent producers of a partition', async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic('t')
    const { producerId } = await cluster.call(initProducerIdApi, 4, {
      transactionalId: null,
      transactionTimeoutMs: 0,
    })
    await produce(3, { producerId, producerEpoch: 0, baseSequence: 0 })
    const { topics } = await cluster.call(describeProducersApi, 0, {
      topics: [
        { name: 't', partitionIndexes: [0, 0, 9] },
        { name: 'missing', partitionIndexes: [0] },
      ],
    })
    const [found, unknown] = topics[0]?.partitions ?? []
    assert.deepEqual(
      found?.activeProducers.map(({ lastTimestamp, ...producer }) => [lastTimestamp > 0, producer]),
      [[true, { producerId, producerEpoch: 0, lastSequence: 2, coordinatorEpoch: -1, currentTxnStartOffset: -1 }]],
    )
    assert.equal(unknown?.errorCode, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    assert.equal(topics[1]?.partitions[0]?.errorCode, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    assert.equal(topics[0]?.partitions.length, 2)
  })

  it('UnregisterBroker is refused with a reason', async () => {
    cluster = await TestCluster.start()
    const unregister = async (brokerId: number): Promise<[number, string | null]> => {
      const messages = unregisterBrokerApi
      const { errorCode, errorMessage } = await cluster.call(messages, 0, { brokerId })
      return [errorCode, errorMessage]
    }
    const [refused, reason] = await unregister(0)
    assert.equal(refused, ErrorCode.POLICY_VIOLATION)
    assert.match(reason ?? '', /spec\.drain/)
    assert.deepEqual(await unregister(7), [ErrorCode.BROKER_ID_NOT_REGISTERED, 'Broker 7 is not registered.'])
  })

  it('DescribeCluster shows fenced brokers to those who ask for them', async () => {
    cluster = await TestCluster.start({ brokers: 2 })
    const { metadata } = cluster.broker
    await cluster.stopControllers()
    const conditions = [{ type: 'Fenced', status: 'True', reason: 'LeaseExpired', message: '', lastTransitionTime: '' }]
    await cluster.store.patch(
      'Broker',
      { namespace: LOCAL_NAMESPACE, name: brokerObjectName(1) },
      [{ op: 'add', path: '/status/conditions', value: conditions }],
      { subresource: 'status' },
    )
    await metadata.waitFor(() => metadata.brokers()[1]?.isFenced === true)
    const shown = async (version: number, body: object): Promise<unknown[]> => {
      const answer = await cluster.call(describeClusterApi, version, body)
      return answer.brokers.map(({ brokerId, isFenced }) => [brokerId, isFenced])
    }
    assert.deepEqual(await shown(1, {}), [[0, false]])
    assert.deepEqual(await shown(2, {}), [[0, false]])
    assert.deepEqual(await shown(2, { includeFencedBrokers: true }), [
      [0, false],
      [1, true],
    ])
  })

  it('ListConfigResources lists what has configs, and no client metrics', async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic('t')
    const list = listConfigResourcesApi
    assert.deepEqual(await cluster.call(list, 0, {}), { throttleTimeMs: 0, errorCode: 0, configResources: [] })
    const { configResources } = await cluster.call(list, 1, { resourceTypes: [] })
    assert.deepEqual(configResources, [
      { resourceName: 't', resourceType: 2 },
      { resourceName: '0', resourceType: 4 },
    ])
    const unknown = await cluster.call(list, 1, { resourceTypes: [2, 77] })
    assert.equal(unknown.errorCode, ErrorCode.UNSUPPORTED_VERSION)
  })
})
