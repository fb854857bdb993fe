import assert from 'node:assert/strict'
import { HeldDisk } from '../../common/testing/held-disk.ts'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { entryPointer, partitionKey } from '../../crds/types/partition-slice.ts'
import { LOCAL_NAMESPACE } from '../../crds/types/resource.ts'
import { GROUP_METADATA_TOPIC } from '../../crds/types/topic.ts'
import { groupPartition } from '../coordinator/group/group-coordinator.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { offsetCommitApi } from '../protocol/messages/08-offset-commit.ts'
import { offsetFetchApi } from '../protocol/messages/09-offset-fetch.ts'
import { findCoordinatorApi } from '../protocol/messages/10-find-coordinator.ts'
import { joinGroupApi, type JoinGroupResponse } from '../protocol/messages/11-join-group.ts'
import { heartbeatApi } from '../protocol/messages/12-heartbeat.ts'
import { leaveGroupApi } from '../protocol/messages/13-leave-group.ts'
import { syncGroupApi, type SyncGroupResponse } from '../protocol/messages/14-sync-group.ts'
import { describeGroupsApi } from '../protocol/messages/15-describe-groups.ts'
import { listGroupsApi } from '../protocol/messages/16-list-groups.ts'
import { deleteTopicsApi } from '../protocol/messages/20-delete-topics.ts'
import { deleteGroupsApi } from '../protocol/messages/42-delete-groups.ts'
import { consumerGroupHeartbeatApi } from '../protocol/messages/68-consumer-group-heartbeat.ts'
import { produceApi } from '../protocol/messages/00-produce.ts'
import { TestCluster, TestConnection } from '../testing/test-cluster.ts'

/** Groups as clients meet them, through the codec, the coordinator and the log. */
describe('groups', () => {
  let cluster: TestCluster
  const config = { 'group.initial.rebalance.delay.ms': '0', 'group.min.session.timeout.ms': '1' }

  async function start(
    disk = new MemoryDisk({ folders: ['/data'] }),
    more: Record<string, string> = {},
  ): Promise<void> {
    cluster = await TestCluster.start({ disk, config: { ...config, ...more } })
  }

  async function restart(): Promise<void> {
    const disk = cluster.disk.powerLoss()
    cluster.abandon()
    await start(disk)
    await loaded('g')
  }

  async function loaded(groupId: string): Promise<void> {
    for (;;) {
      const { groups } = await cluster.call(offsetFetchApi, 9, { groups: [{ groupId, topics: [] }] })
      if (groups[0]?.errorCode === ErrorCode.NONE) return
      assert.equal(groups[0]?.errorCode, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
      await new Promise((resolve) => setImmediate(resolve))
    }
  }

  beforeEach(async () => {
    await start()
    await cluster.createTopic('t', { partitions: 4 })
    const { coordinators } = await cluster.call(findCoordinatorApi, 6, {
      keyType: 0,
      coordinatorKeys: ['g'],
    })
    assert.equal(coordinators[0]?.errorCode, ErrorCode.NONE)
    assert.equal(coordinators[0].host, 'broker-0.test')
    await loaded('g')
  })
  afterEach(() => cluster.close())

  const subscription = (...topics: string[]): Buffer => {
    const parts = topics.map((topic) => {
      const name = Buffer.alloc(2 + topic.length)
      name.writeInt16BE(topic.length)
      name.write(topic, 2)
      return name
    })
    const head = Buffer.alloc(6)
    head.writeInt32BE(topics.length, 2)
    return Buffer.concat([head, ...parts, Buffer.from([0xff, 0xff, 0xff, 0xff])])
  }

  async function join(memberId = '', more: object = {}): Promise<JoinGroupResponse> {
    const request = {
      groupId: 'g',
      memberId,
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: 10_000,
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: subscription('t') }],
      ...more,
    }
    const response = await cluster.call(joinGroupApi, 9, request, new TestConnection())
    if (response.errorCode !== ErrorCode.MEMBER_ID_REQUIRED) return response
    return await cluster.call(joinGroupApi, 9, { ...request, memberId: response.memberId }, new TestConnection())
  }

  const sync = (memberId: string, generationId: number, assignments: { memberId: string; assignment: Buffer }[] = []) =>
    cluster.call(
      syncGroupApi,
      5,
      { groupId: 'g', memberId, generationId, protocolType: 'consumer', protocolName: 'range', assignments },
      new TestConnection(),
    )

  const commit = async (offset: number, member: { memberId?: string; generationIdOrMemberEpoch?: number } = {}) => {
    const { topics } = await cluster.call(offsetCommitApi, 9, {
      groupId: 'g',
      ...member,
      topics: [{ name: 't', partitions: [{ partitionIndex: 0, committedOffset: offset, committedMetadata: 'm' }] }],
    })
    return topics[0]?.partitions[0]?.errorCode
  }

  const committed = async (): Promise<number | bigint | undefined> => {
    const { groups } = await cluster.call(offsetFetchApi, 9, {
      groups: [{ groupId: 'g', topics: [{ name: 't', partitionIndexes: [0] }] }],
    })
    return groups[0]?.topics[0]?.partitions[0]?.committedOffset
  }

  it('of one member: join, sync, heartbeat, commit, leave', async () => {
    const joined = await join()
    assert.equal(joined.errorCode, ErrorCode.NONE)
    assert.equal(joined.leader, joined.memberId)
    assert.deepEqual(
      joined.members.map(({ metadata }) => metadata),
      [subscription('t')],
    )
    const { memberId, generationId } = joined
    const synced = await sync(memberId, generationId, [{ memberId, assignment: Buffer.from('assigned') }])
    assert.equal(synced.errorCode, ErrorCode.NONE)
    assert.deepEqual(synced.assignment, Buffer.from('assigned'))
    assert.deepEqual(await cluster.call(heartbeatApi, 4, { groupId: 'g', generationId, memberId }), {
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
    })
    const as = { memberId, generationIdOrMemberEpoch: generationId }
    assert.equal(await commit(7, as), ErrorCode.NONE)
    assert.equal(await committed(), 7)
    assert.equal(await commit(9, { ...as, generationIdOrMemberEpoch: generationId + 1 }), ErrorCode.ILLEGAL_GENERATION)
    assert.equal(await commit(9, { ...as, memberId: 'stranger' }), ErrorCode.UNKNOWN_MEMBER_ID)
    const left = await cluster.call(leaveGroupApi, 5, {
      groupId: 'g',
      members: [{ memberId }],
    })
    assert.equal(left.members[0]?.errorCode, ErrorCode.NONE)
    assert.equal(await committed(), 7)
  })

  it('of two members: the second one makes the first join again', async () => {
    const first = await join()
    await sync(first.memberId, first.generationId, [{ memberId: first.memberId, assignment: Buffer.from('all') }])
    const secondJoins = join()
    for (;;) {
      const { errorCode } = await cluster.call(heartbeatApi, 4, { groupId: 'g', ...first })
      if (errorCode === ErrorCode.REBALANCE_IN_PROGRESS) break
      assert.equal(errorCode, ErrorCode.NONE)
    }
    const [again, second] = await Promise.all([join(first.memberId), secondJoins])
    assert.equal(again.generationId, first.generationId + 1)
    assert.equal(second.generationId, again.generationId)
    assert.equal(second.leader, first.memberId)
    assert.equal(again.members.length, 2)
    const [own, other] = await Promise.all([
      sync(again.memberId, again.generationId, [
        { memberId: again.memberId, assignment: Buffer.from('one') },
        { memberId: second.memberId, assignment: Buffer.from('two') },
      ]),
      sync(second.memberId, second.generationId),
    ])
    assert.equal(own.assignment.toString(), 'one')
    assert.equal(other.assignment.toString(), 'two')
  })

  it('keep members, assignments and offsets over a power loss', async () => {
    const { memberId, generationId } = await join()
    await sync(memberId, generationId, [{ memberId, assignment: Buffer.from('assigned') }])
    await commit(5, { memberId, generationIdOrMemberEpoch: generationId })
    await restart()
    assert.equal(await committed(), 5)
    const { groups } = await cluster.call(describeGroupsApi, 6, { groups: ['g'] })
    assert.equal(groups[0]?.groupState, 'Stable')
    assert.equal(groups[0].members[0]?.memberAssignment.toString(), 'assigned')
    const { errorCode } = await cluster.call(heartbeatApi, 4, { groupId: 'g', generationId, memberId })
    assert.equal(errorCode, ErrorCode.NONE)
  })

  it('send consumers that ask for offsets to the coordinator again while a commit hangs: older ones of Java give up otherwise', async () => {
    const held = new HeldDisk({ folders: ['/data'] })
    await cluster.close()
    await start(held.disk, { 'offsets.commit.timeout.ms': '20' })
    await cluster.createTopic('t')
    await cluster.call(findCoordinatorApi, 6, { keyType: 0, coordinatorKeys: ['g'] })
    await loaded('g')
    held.isHeld = ({ operation }) => operation === 'datasync'
    const errorCode = await commit(7)
    const { groups } = await cluster.call(offsetFetchApi, 8, { groups: [{ groupId: 'g', topics: null }] })
    held.release()
    assert.equal(errorCode, ErrorCode.COORDINATOR_NOT_AVAILABLE)
    assert.equal(groups[0]?.errorCode, ErrorCode.NOT_COORDINATOR)
  })

  it('begin their rebalance anew when the coordinator loads in the middle of it: consumers of Java give up otherwise', async () => {
    const { memberId, generationId } = await join()
    const key = partitionKey(GROUP_METADATA_TOPIC, groupPartition('g', 50))
    const { metadata, replicas } = cluster.broker
    const [name, from] = [metadata.sliceOf(key), metadata.entry(key)]
    assert.ok(name !== undefined && from !== undefined)
    const whileLoading = Promise.withResolvers<SyncGroupResponse>()
    const unsubscribe = replicas.subscribe((partition) => {
      if (partition.key === key) whileLoading.resolve(sync(memberId, generationId))
    })
    // The same leader in a new epoch, as after a reassignment.
    const to = { ...from, leaderEpoch: from.leaderEpoch + 1, partitionEpoch: from.partitionEpoch + 1 }
    await cluster.store.patch('PartitionSlice', { namespace: LOCAL_NAMESPACE, name }, [
      { op: 'replace', path: entryPointer(key), value: to },
    ])
    assert.equal((await whileLoading.promise).errorCode, ErrorCode.REBALANCE_IN_PROGRESS)
    unsubscribe()
  })

  it('send their members elsewhere once nobody has followed the coordinator for a while: others may have their partitions', async () => {
    await cluster.close()
    const more = { 'offsets.topic.num.partitions': '3', 'replica.fetch.wait.max.ms': '50' }
    cluster = await TestCluster.start({ brokers: 3, config: { ...config, ...more } })
    await cluster.createTopic('t')
    await cluster.call(findCoordinatorApi, 6, { keyType: 0, coordinatorKeys: ['a'] })
    const groupId = ['a', 'b', 'c'].find((id) => cluster.broker.groups.coordinatorOf(id) === 0)
    assert.ok(groupId !== undefined)
    await loaded(groupId)
    const { memberId, generationId } = await join('', { groupId })
    const heartbeat = async () => (await cluster.call(heartbeatApi, 4, { groupId, generationId, memberId })).errorCode
    assert.equal(await heartbeat(), ErrorCode.NONE)
    for (const { replication } of cluster.brokers.slice(1)) replication.close()
    const partition = cluster.broker.replicas.partition(GROUP_METADATA_TOPIC, groupPartition(groupId, 3))
    while (partition?.isDeserted !== true) await new Promise((resolve) => setImmediate(resolve))
    assert.equal(await heartbeat(), ErrorCode.NOT_COORDINATOR)
  })

  it('end no broker by a time that is none', async () => {
    const heartbeat = (memberId: string, more: object = {}) =>
      cluster.call(consumerGroupHeartbeatApi, 1, {
        groupId: 'g',
        memberId,
        memberEpoch: 0,
        rebalanceTimeoutMs: -2,
        subscribedTopicNames: ['t'],
        topicPartitions: [],
        ...more,
      })
    assert.equal((await heartbeat('a')).errorCode, ErrorCode.NONE)
    assert.equal((await heartbeat('b', { rebalanceTimeoutMs: 1000 })).errorCode, ErrorCode.NONE)
    // It is to give up partitions now, within that time.
    const next = { memberEpoch: 1, rebalanceTimeoutMs: -1, subscribedTopicNames: null, topicPartitions: null }
    assert.equal((await heartbeat('a', next)).errorCode, ErrorCode.NONE)
  })

  it('are listed by state and type, described and deleted', async () => {
    await commit(1)
    // Other shards of the new topic may still be loading.
    for (;;) {
      const { errorCode } = await cluster.call(listGroupsApi, 5, {})
      if (errorCode !== ErrorCode.COORDINATOR_LOAD_IN_PROGRESS) break
      await new Promise((resolve) => setImmediate(resolve))
    }
    const list = async (filters: object = {}) => {
      const { groups, errorCode } = await cluster.call(listGroupsApi, 5, filters)
      assert.equal(errorCode, ErrorCode.NONE)
      return groups.map(({ groupId, groupState, groupType }) => `${groupId} ${groupState} ${groupType}`)
    }
    assert.deepEqual(await list(), ['g Empty classic'])
    assert.deepEqual(await list({ statesFilter: ['EMPTY'], typesFilter: ['Classic'] }), ['g Empty classic'])
    assert.deepEqual(await list({ statesFilter: ['Stable'] }), [])
    assert.deepEqual(await list({ typesFilter: ['consumer'] }), [])
    const { results } = await cluster.call(deleteGroupsApi, 2, {
      groupsNames: ['g', 'unknown'],
    })
    assert.deepEqual(
      results.map(({ errorCode }) => errorCode),
      [ErrorCode.NONE, ErrorCode.GROUP_ID_NOT_FOUND],
    )
    assert.deepEqual(await list(), [])
    assert.equal(await committed(), -1)
    await restart()
    assert.equal(await committed(), -1)
  })

  it('lose the offsets of a topic with it, and not a moment before', async () => {
    await commit(4)
    await cluster.call(deleteTopicsApi, 5, { topicNames: ['t'], timeoutMs: 5000 })
    await cluster.createTopic('t', { partitions: 4 })
    while ((await committed()) !== -1) await new Promise((resolve) => setImmediate(resolve))
    await commit(1)
    assert.equal(await committed(), 1)
    await restart()
    assert.equal(await committed(), 1)
  })

  it('have a topic that clients see as internal and may not write to', async () => {
    const { responses } = await cluster.call(produceApi, 9, {
      acks: -1,
      timeoutMs: 1000,
      topicData: [{ name: '__consumer_offsets', partitionData: [{ index: 0, records: Buffer.alloc(0) }] }],
    })
    assert.equal(responses[0]?.partitionResponses[0]?.errorCode, ErrorCode.INVALID_TOPIC_EXCEPTION)
    assert.equal(cluster.broker.metadata.topic('__consumer_offsets')?.partitions.size, 50)
    assert.equal(cluster.broker.metadata.topicConfig('__consumer_offsets')['cleanup.policy'], 'compact')
  })
})
