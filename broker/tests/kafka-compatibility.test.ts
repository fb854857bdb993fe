import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { brokerObjectName } from '../../crds/types/broker.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { produceApi } from '../protocol/messages/00-produce.ts'
import { fetchApi } from '../protocol/messages/01-fetch.ts'
import { listOffsetsApi } from '../protocol/messages/02-list-offsets.ts'
import { metadataApi } from '../protocol/messages/03-metadata.ts'
import { deleteRecordsApi } from '../protocol/messages/21-delete-records.ts'
import { describeAclsApi } from '../protocol/messages/29-describe-acls.ts'
import { createAclsApi } from '../protocol/messages/30-create-acls.ts'
import { deleteAclsApi } from '../protocol/messages/31-delete-acls.ts'
import { describeTopicPartitionsApi } from '../protocol/messages/75-describe-topic-partitions.ts'
import { batchOf } from '../storage/testing/log-fixture.ts'
import { TEST_LISTENER, TestCluster } from '../testing/test-cluster.ts'

describe('compatibility with Kafka in edge cases', () => {
  let cluster: TestCluster
  afterEach(() => cluster.close())

  async function produce(count: number, broker = cluster.broker) {
    const topicData = [{ name: 't', partitionData: [{ index: 0, records: batchOf(count, { timestamp: Date.now() }) }] }]
    const body = { acks: -1, timeoutMs: 5000, topicData }
    const { responses } = await cluster.call(produceApi, 9, body, undefined, broker)
    return responses[0]?.partitionResponses[0]?.errorCode
  }

  async function fetch(version: number, position: { fetchOffset: number; lastFetchedEpoch?: number }) {
    const topics = [{ topic: 't', partitions: [{ partition: 0, partitionMaxBytes: 1000, ...position }] }]
    const { responses } = await cluster.call(fetchApi, version, {
      maxWaitMs: 0,
      minBytes: 1,
      topics,
    })
    return responses[0]?.partitions[0] ?? assert.fail('no partition')
  }

  async function startReplicated() {
    cluster = await TestCluster.start({ brokers: 2 })
    await cluster.createTopic('t', { replicas: 2 })
    await Promise.all(cluster.brokers.map(({ replicas }) => replicas.whenSettled(['t-0'])))
    const leaderId = cluster.broker.metadata.partition('t', 0)?.leader ?? -1
    const [leader, follower] = [cluster.brokers[leaderId], cluster.brokers[1 - leaderId]]
    assert.ok(leader && follower)
    return { leaderId, leader, follower }
  }

  it('answers each ACL operation with SECURITY_DISABLED', async () => {
    cluster = await TestCluster.start()
    const allowRead = { operation: 3, permissionType: 3 }
    const acl = { resourceType: 2, resourceName: 't', principal: 'User:a', host: '*', ...allowRead }
    const filter = {
      resourceTypeFilter: 1,
      resourceNameFilter: null,
      principalFilter: null,
      hostFilter: null,
      ...allowRead,
    }
    for (const version of [1, 2, 3]) {
      const described = await cluster.call(describeAclsApi, version, filter)
      const created = await cluster.call(createAclsApi, version, { creations: [acl, acl] })
      const deleted = await cluster.call(deleteAclsApi, version, {
        filters: [filter, filter],
      })
      const errors = [described, ...created.results, ...deleted.filterResults].map(({ errorCode }) => errorCode)
      assert.deepEqual(errors, Array(5).fill(ErrorCode.SECURITY_DISABLED))
    }
  })

  it("does not name a leader that has no address on the client's listener", async () => {
    const { leaderId } = await startReplicated()
    const ref = { namespace: cluster.store.namespace, name: brokerObjectName(leaderId) }
    await cluster.store.patch('Broker', ref, [{ op: 'remove', path: `/status/endpoints/${TEST_LISTENER}` }], {
      subresource: 'status',
    })
    while (cluster.broker.metadata.aliveBrokers(TEST_LISTENER).length > 1) await sleep(1)
    const body = { topics: [{ name: 't' }] }
    const responses = [
      await cluster.call(metadataApi, 6, body),
      await cluster.call(metadataApi, 5, body),
      await cluster.call(describeTopicPartitionsApi, 0, {
        ...body,
        cursor: null,
      }),
    ]
    const partitions = responses.map(({ topics }) => topics[0]?.partitions[0])
    assert.deepEqual(
      partitions.map((each) => [each?.errorCode, each?.leaderId, each?.offlineReplicas]),
      [
        [ErrorCode.LISTENER_NOT_FOUND, -1, [leaderId]],
        [ErrorCode.LEADER_NOT_AVAILABLE, -1, [leaderId]],
        [ErrorCode.LEADER_NOT_AVAILABLE, -1, [leaderId]],
      ],
    )
  })

  it('returns the log end offset of any replica to replica id -2', async () => {
    const { leader, follower } = await startReplicated()
    const latest = async (replicaId: number, broker: typeof leader) => {
      const body = { replicaId, topics: [{ name: 't', partitions: [{ partitionIndex: 0, timestamp: -1 }] }] }
      const { topics } = await cluster.call(listOffsetsApi, 7, body, undefined, broker)
      return [topics[0]?.partitions[0]?.errorCode, topics[0]?.partitions[0]?.offset]
    }
    assert.equal(await produce(3, leader), ErrorCode.NONE)
    assert.deepEqual(await latest(-2, follower), [ErrorCode.NONE, 3])
    assert.deepEqual(await latest(-2, leader), [ErrorCode.NONE, 3])
    assert.deepEqual(await latest(-1, follower), [ErrorCode.NOT_LEADER_OR_FOLLOWER, -1])
  })

  it('returns OFFSET_OUT_OF_RANGE to a consumer with an unknown epoch or a deleted offset', async () => {
    const disk = new MemoryDisk()
    cluster = await TestCluster.start({ disk })
    await cluster.createTopic('t')
    await produce(3)
    // The restart ends epoch 0 at offset 3.
    await cluster.close()
    cluster = await TestCluster.start({ disk })
    assert.equal(await produce(3), ErrorCode.NONE)
    const diverged = await fetch(12, { fetchOffset: 4, lastFetchedEpoch: 0 })
    assert.deepEqual([diverged.errorCode, diverged.divergingEpoch.endOffset], [ErrorCode.NONE, 3])
    assert.equal((await fetch(12, { fetchOffset: 4, lastFetchedEpoch: 99 })).errorCode, ErrorCode.OFFSET_OUT_OF_RANGE)
    const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset: 2 }] }]
    await cluster.call(deleteRecordsApi, 2, { topics, timeoutMs: 5000 })
    assert.equal((await fetch(12, { fetchOffset: 1, lastFetchedEpoch: 1 })).errorCode, ErrorCode.OFFSET_OUT_OF_RANGE)
  })

  it('reports a storage error as NOT_LEADER_OR_FOLLOWER up to Fetch version 5', async () => {
    cluster = await TestCluster.start()
    await cluster.createTopic('t')
    cluster.broker.replicas.find = () => ErrorCode.KAFKA_STORAGE_ERROR
    assert.equal((await fetch(6, { fetchOffset: 0 })).errorCode, ErrorCode.KAFKA_STORAGE_ERROR)
    assert.equal((await fetch(5, { fetchOffset: 0 })).errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER)
  })
})
