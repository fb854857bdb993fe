import assert from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { ErrorCode } from '../protocol/error-codes.ts'
import { findCoordinatorApi } from '../protocol/messages/10-find-coordinator.ts'
import { consumerGroupHeartbeatApi } from '../protocol/messages/68-consumer-group-heartbeat.ts'
import { streamsGroupHeartbeatApi } from '../protocol/messages/88-streams-group-heartbeat.ts'
import { streamsGroupDescribeApi } from '../protocol/messages/89-streams-group-describe.ts'
import { connectionOf, startSecuredCluster } from '../testing/secured-cluster.ts'
import { TestCluster, type TestConnection } from '../testing/test-cluster.ts'

const { NONE, GROUP_ID_NOT_FOUND, GROUP_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED } = ErrorCode
const CONFIG = { 'offsets.topic.num.partitions': '1', 'auto.create.topics.enable': 'false' }
const CHANGELOG = { name: 'shop.log', topicConfigs: [{ key: 'cleanup.policy', value: 'compact' }] }
const MEMBER = { groupId: 'g', memberId: 'm', rebalanceTimeoutMs: 1000 }

describe("a streams group's coordinator", () => {
  let cluster: TestCluster
  afterEach(() => cluster.close())

  async function use(started: TestCluster, isEnabled = true): Promise<void> {
    cluster = started
    await cluster.createTopic('t')
    await cluster.call(findCoordinatorApi, 6, { coordinatorKeys: ['g'] })
    while (cluster.broker.groups.shardCounts.active === 0) await nextTurn()
    while (isEnabled && !(await cluster.broker.features.request('streams.version'))) continue
  }

  const join = (caller?: TestConnection, source = 't', groupId = 'g') => {
    const topology = {
      subtopologies: [{ subtopologyId: '0', sourceTopics: [source], stateChangelogTopics: [CHANGELOG] }],
    }
    return cluster.call(
      streamsGroupHeartbeatApi,
      0,
      { ...MEMBER, groupId, topology, activeTasks: [], standbyTasks: [], warmupTasks: [] },
      caller,
    )
  }
  const details = async (caller?: TestConnection) => JSON.stringify((await join(caller)).status)
  const described = async (caller?: TestConnection) => {
    const { groups } = await cluster.call(streamsGroupDescribeApi, 0, { groupIds: ['g', 'g'] }, caller)
    return groups.map(({ errorCode }) => errorCode)
  }
  const changelog = () => cluster.broker.metadata.topicResource(CHANGELOG.name)

  it('has streams.version finalized by the first valid join, and creates ordinary topics (G6, G14)', async () => {
    await use(await TestCluster.start({ config: CONFIG }), false)
    assert.deepEqual(await described(), [GROUP_ID_NOT_FOUND])
    assert.equal((await join(undefined, 'no name')).errorCode, ErrorCode.STREAMS_INVALID_TOPOLOGY)
    const consumer = { ...MEMBER, subscribedTopicNames: ['t'], topicPartitions: [] }
    await cluster.call(consumerGroupHeartbeatApi, 1, { ...consumer, groupId: 'taken' })
    assert.equal((await join(undefined, 't', 'taken')).errorCode, GROUP_ID_NOT_FOUND)
    assert.equal(cluster.broker.metadata.cluster?.metadata.annotations, undefined)
    while ((await join()).errorCode === ErrorCode.COORDINATOR_NOT_AVAILABLE) continue
    assert.equal(cluster.broker.features.levels['streams.version'], 1)
    while ((await details()).includes('missing')) await nextTurn()
    assert.deepEqual(changelog()?.spec.config, { 'cleanup.policy': 'compact' })
    assert.deepEqual(changelog()?.metadata.labels, cluster.broker.metadata.topicResource('t')?.metadata.labels)
    assert.equal((await cluster.call(consumerGroupHeartbeatApi, 1, consumer)).errorCode, GROUP_ID_NOT_FOUND)
  })

  it("creates no topic under another namespace's prefix, and says so (G5)", async () => {
    await use(await TestCluster.start({ config: { ...CONFIG, 'ottla.topic.grants.strict': 'true' } }))
    Object.assign(cluster.store, { topicNamespaces: [{ namespace: 'shop', topicPrefix: 'shop.' }] })
    await join()
    await nextTurn()
    assert.match(await details(), /could not create shop.log: .* granted to another namespace/)
    assert.equal(changelog(), undefined)
  })

  it('needs rights on the group and every topic, and the right to create (G5)', async () => {
    const world = await startSecuredCluster()
    await use(world.cluster)
    const app = connectionOf('app')
    assert.equal((await join(app)).errorCode, GROUP_AUTHORIZATION_FAILED)
    await world.grant([{ resourceType: 'Group', name: 'g' }, {}])
    assert.equal((await join(app)).errorCode, TOPIC_AUTHORIZATION_FAILED)
    await world.grant([{ name: CHANGELOG.name }])
    assert.match(await details(app), /not authorized to create shop.log/)
    assert.deepEqual([await described(app), changelog()], [[NONE], undefined])
    await world.grant([{ name: CHANGELOG.name, operation: 'Create' }])
    while ((await details(app)).includes('missing')) await nextTurn()
    assert.equal(changelog()?.spec.partitions, 1)
    await world.revoke({ resourceNameFilter: CHANGELOG.name })
    assert.deepEqual(await described(app), [TOPIC_AUTHORIZATION_FAILED])
  })
})
