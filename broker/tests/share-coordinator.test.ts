import assert from 'node:assert/strict'
import { ErrorCode } from '../protocol/error-codes.ts'
import { produceApi } from '../protocol/messages/00-produce.ts'
import { offsetCommitApi } from '../protocol/messages/08-offset-commit.ts'
import { findCoordinatorApi } from '../protocol/messages/10-find-coordinator.ts'
import { joinGroupApi } from '../protocol/messages/11-join-group.ts'
import { listGroupsApi } from '../protocol/messages/16-list-groups.ts'
import { deleteGroupsApi } from '../protocol/messages/42-delete-groups.ts'
import { offsetDeleteApi } from '../protocol/messages/47-offset-delete.ts'
import { consumerGroupHeartbeatApi } from '../protocol/messages/68-consumer-group-heartbeat.ts'
import { shareGroupHeartbeatApi } from '../protocol/messages/76-share-group-heartbeat.ts'
import { shareGroupDescribeApi } from '../protocol/messages/77-share-group-describe.ts'
import { readShareGroupStateApi } from '../protocol/messages/84-read-share-group-state.ts'
import { describeShareGroupOffsetsApi } from '../protocol/messages/90-describe-share-group-offsets.ts'
import { alterShareGroupOffsetsApi } from '../protocol/messages/91-alter-share-group-offsets.ts'
import { deleteShareGroupOffsetsApi } from '../protocol/messages/92-delete-share-group-offsets.ts'
import { encodeBatch } from '../protocol/records/encode-batch.ts'
import { connectionOf, startSecuredCluster } from '../testing/secured-cluster.ts'
import { TestCluster, type TestConnection } from '../testing/test-cluster.ts'

const { NONE, GROUP_ID_NOT_FOUND, GROUP_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED } = ErrorCode
const CONFIG = { 'offsets.topic.num.partitions': '1' }

describe("a share group's coordinator", () => {
  let cluster: TestCluster
  let topicId: string
  afterEach(() => cluster.close())

  async function use(started: TestCluster, isEnabled = true): Promise<void> {
    cluster = started
    topicId = await cluster.createTopic('t')
    await cluster.call(findCoordinatorApi, 6, { coordinatorKeys: ['g'] })
    while (cluster.broker.groups.shardCounts.active === 0) await new Promise(setImmediate)
    while (isEnabled && !(await cluster.broker.features.request('share.version'))) continue
  }

  const heartbeat = async (memberEpoch = 0, caller?: TestConnection, groupId = 'g') => {
    const body = { groupId, memberId: 'm', memberEpoch, subscribedTopicNames: ['t'] }
    return (await cluster.call(shareGroupHeartbeatApi, 1, body, caller)).errorCode
  }
  const reset = async (topicNames: string[], caller?: TestConnection) => {
    const topics = topicNames.map((topicName) => ({ topicName, partitions: [{ partitionIndex: 0, startOffset: 2 }] }))
    const { errorCode, responses } = await cluster.call(alterShareGroupOffsetsApi, 0, { groupId: 'g', topics }, caller)
    return errorCode || responses.map(({ partitions }) => partitions[0]?.errorCode)
  }
  const offsets = async (topicNames: string[] | null, caller?: TestConnection) => {
    const groups = [{ groupId: 'g', topics: topicNames?.map((topicName) => ({ topicName, partitions: [0] })) ?? null }]
    const [group] = (await cluster.call(describeShareGroupOffsetsApi, 1, { groups }, caller)).groups
    return group?.topics.map(({ topicName, partitions: [first] }) => [
      topicName,
      first?.errorCode,
      first?.startOffset,
      first?.lag,
    ])
  }
  const commit = async (groupId: string) => {
    const body = { groupId, topics: [{ name: 't', partitions: [{ partitionIndex: 0 }] }] }
    return (await cluster.call(offsetCommitApi, 9, body)).topics[0]?.partitions[0]?.errorCode
  }

  it('has share.version finalized by the first group, and not before', async () => {
    await use(await TestCluster.start({ config: CONFIG }), false)
    assert.deepEqual(
      [await heartbeat(1), await heartbeat(0, undefined, ''), await offsets(null)],
      [GROUP_ID_NOT_FOUND, ErrorCode.INVALID_REQUEST, []],
    )
    assert.equal(cluster.broker.metadata.cluster?.metadata.annotations, undefined)
    while ((await reset(['t'])) === ErrorCode.COORDINATOR_NOT_AVAILABLE) continue
    assert.equal(cluster.broker.features.levels['share.version'], 2)
  })

  it('keeps the group apart from other types until it is deleted', async () => {
    await use(await TestCluster.start({ config: CONFIG }))
    assert.deepEqual([await commit('other'), await heartbeat(0, undefined, 'other')], [NONE, GROUP_ID_NOT_FOUND])
    assert.deepEqual([await heartbeat(), await heartbeat(-1), await commit('g')], [NONE, NONE, GROUP_ID_NOT_FOUND])
    const member = { groupId: 'g', rebalanceTimeoutMs: 1000 }
    const refusals = [
      await cluster.call(joinGroupApi, 9, {
        ...member,
        sessionTimeoutMs: 10_000,
        protocolType: 'consumer',
        protocols: [{ name: 'range' }],
      }),
      await cluster.call(consumerGroupHeartbeatApi, 1, {
        ...member,
        memberId: 'm',
        subscribedTopicNames: ['t'],
        topicPartitions: [],
      }),
      await cluster.call(offsetDeleteApi, 0, { groupId: 'g' }),
    ]
    assert.deepEqual(
      refusals.map(({ errorCode }) => errorCode),
      [ErrorCode.INCONSISTENT_GROUP_PROTOCOL, GROUP_ID_NOT_FOUND, GROUP_ID_NOT_FOUND],
    )
    const { groups } = await cluster.call(listGroupsApi, 5, { typesFilter: ['Share'] })
    assert.deepEqual(
      groups.map((group) => ({ ...group })),
      [{ groupId: 'g', protocolType: 'share', groupState: 'Empty', groupType: 'share' }],
    )
    await cluster.call(deleteGroupsApi, 2, { groupsNames: ['g'] })
    assert.deepEqual([await offsets(null), await commit('g')], [[], NONE])
  })

  it('answers once for a topic that a request repeats', async () => {
    await use(await TestCluster.start({ config: CONFIG }))
    assert.deepEqual(await reset(['t', 't']), [NONE])
    assert.deepEqual(await offsets(['t', 't']), [['t', NONE, 2, 0]])
  })

  it('leaves finished records out of the lag', async () => {
    await use(await TestCluster.start({ config: CONFIG }))
    const records = encodeBatch({
      records: Array.from({ length: 10 }, () => ({ timestamp: 1, key: null, value: 'v' })),
    })
    await cluster.call(produceApi, 9, {
      acks: -1,
      timeoutMs: 5000,
      topicData: [{ name: 't', partitionData: [{ records }] }],
    })
    assert.deepEqual(await offsets(['t']), [['t', NONE, -1, -1]])
    await reset(['t'])
    const { groups } = cluster.broker
    const read = { partition: 0, leaderEpoch: 0, leaderEpochs: [] }
    const { results } = await groups.readShareState({ groupId: 'g', topics: [{ topicId, partitions: [read] }] })
    const stateBatches = [{ firstOffset: 4, lastOffset: 6, deliveryState: 2, deliveryCount: 1 }]
    const write = {
      ...read,
      stateEpoch: results?.[0]?.partitions?.[0]?.stateEpoch ?? -1,
      startOffset: -1,
      deliveryCompleteCount: -1,
      stateBatches,
    }
    await groups.writeShareState({ groupId: 'g', topics: [{ topicId, partitions: [write] }] })
    assert.deepEqual(await offsets(null), [['t', NONE, 2, 5]])
  })

  it('shows and changes only what a client may see and read, and gives stored state to no client', async () => {
    const world = await startSecuredCluster()
    await use(world.cluster)
    const app = connectionOf('app')
    await cluster.createTopic('secret')
    await reset(['secret'])
    assert.deepEqual([await heartbeat(0, app), await reset(['t'], app)], Array(2).fill(GROUP_AUTHORIZATION_FAILED))
    await world.grant(
      (['Read', 'Delete'] as const).map((operation) => ({ resourceType: 'Group', name: 'g', operation })),
    )
    assert.equal(await heartbeat(0, app), TOPIC_AUTHORIZATION_FAILED)
    await heartbeat()
    const { groups } = await cluster.call(shareGroupDescribeApi, 1, { groupIds: ['g'] }, app)
    assert.deepEqual([groups[0]?.errorCode, groups[0]?.members], [TOPIC_AUTHORIZATION_FAILED, []])
    await heartbeat(-1)
    await world.grant([{}])
    assert.deepEqual(await reset(['t', 'secret'], app), [NONE, TOPIC_AUTHORIZATION_FAILED])
    assert.deepEqual(await offsets(null, app), [['t', NONE, 2, 0]])
    assert.deepEqual(await offsets(['secret'], app), [['secret', TOPIC_AUTHORIZATION_FAILED, -1, -1]])
    await cluster.call(
      deleteShareGroupOffsetsApi,
      0,
      { groupId: 'g', topics: [{ topicName: 't' }, { topicName: 'secret' }] },
      app,
    )
    assert.deepEqual(await offsets(null), [['secret', NONE, 2, 0]])
    const { results } = await cluster.call(readShareGroupStateApi, 0, {
      groupId: 'g',
      topics: [{ topicId, partitions: [{}] }],
    })
    assert.equal(results[0]?.partitions[0]?.errorCode, ErrorCode.CLUSTER_AUTHORIZATION_FAILED)
  })
})
