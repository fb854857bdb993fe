import assert from 'node:assert/strict'
import { ErrorCode } from '../../../protocol/error-codes.ts'
import { ZERO_UUID } from '../../../protocol/wire/uuid.ts'
import { GroupShard } from '../group-shard.ts'
import { GroupHarness } from '../testing/group-harness.ts'

const DAY_MS = 86_400_000
const CLIENT = { clientId: 'c', clientHost: '/127.0.0.1', apiVersion: 9 }

describe('mirrored offsets', () => {
  let harness: GroupHarness
  let shard: GroupShard

  function start(): void {
    harness = new GroupHarness((record) => shard.replay(record, 0), {
      'offsets.retention.check.interval.ms': '43200000',
    })
    shard = new GroupShard(harness.context)
    harness.topics.put('a', 2)
    harness.topics.put('b', 2)
  }

  beforeEach(start)

  function copy(name: string, offsets: readonly number[], metadata = 'm') {
    const partitions = offsets.map((offset, partition) => ({ partition, offset, metadata }))
    const topicId = harness.topics.topic(name)?.topicId ?? ZERO_UUID
    return harness.run(shard.offsets.commitMirrored('g', [{ name, topicId, partitions }]))
  }

  const offsetsOf = (name: string) => [0, 1].map((partition) => shard.offsets.offsets.get('g', name, partition)?.offset)
  const topicsWith = (name: string, committedOffset: number) => {
    const partitions = [{ partitionIndex: 0, committedOffset, committedLeaderEpoch: 0, committedMetadata: '' }]
    return [{ name, topicId: ZERO_UUID, partitions }]
  }

  function commit(name: string, offset: number): void {
    const outsider = { groupId: 'g', generationIdOrMemberEpoch: -1, memberId: '', groupInstanceId: null }
    harness.run(shard.commitOffsets({ ...outsider, retentionTimeMs: -1, topics: topicsWith(name, offset) }, CLIENT))
  }

  function heartbeat(memberEpoch: number, topicName: string): void {
    const member = { groupId: 'g', memberId: 'm', instanceId: null, rackId: null, serverAssignor: null }
    const subscription = { subscribedTopicNames: [topicName], subscribedTopicRegex: null, topicPartitions: [] }
    const request = { ...member, ...subscription, memberEpoch, rebalanceTimeoutMs: 1000 }
    harness.run(shard.consumerGroupHeartbeat(request, { ...CLIENT, apiVersion: 1 }))
  }

  it('reach clients with their metadata and without a leader epoch', () => {
    assert.deepEqual(copy('a', [7]), { isDone: true, isSkipped: false })
    const { topics } = shard.fetchOffsets({ groupId: 'g', memberId: null, memberEpoch: -1, topics: null }, true)
    assert.deepEqual(topics?.[0]?.partitions, [
      { partitionIndex: 0, committedOffset: 7, committedLeaderEpoch: -1, metadata: 'm', errorCode: ErrorCode.NONE },
    ])
  })

  it('follow in both directions, and are written only when they change', () => {
    copy('a', [7, 8])
    copy('a', [7, 3])
    assert.deepEqual(offsetsOf('a'), [7, 3])
    assert.equal(harness.log.length, 3)
  })

  it('leave a topic alone once the group has committed in it, also after a failover and compaction', () => {
    copy('a', [7, 8])
    copy('b', [7, 8])
    commit('a', 7)
    const compacted = harness.compacted()
    start()
    for (const record of compacted) shard.replay(record, 0)
    assert.equal(copy('a', [9, 9]).isSkipped, true)
    assert.equal(copy('b', [9, 9]).isSkipped, false)
    assert.deepEqual([...offsetsOf('a'), ...offsetsOf('b')], [7, 8, 9, 9])
  })

  it('do not supersede the offset of an open transaction', () => {
    const producer = { transactionalId: 't', producerId: 1, producerEpoch: 0 }
    const outsider = { groupId: 'g', generationId: -1, memberId: '', groupInstanceId: null }
    const { records } = shard.offsets.commitTransactional({ ...producer, ...outsider, topics: topicsWith('a', 5) }, 3)
    for (const record of records) shard.replay(record, 0, 1)
    assert.equal(copy('a', [9]).isSkipped, true)
    shard.replayMarker(1, true)
    assert.deepEqual(offsetsOf('a'), [5, undefined])
  })

  it('leave a topic alone while a member subscribes to it', () => {
    heartbeat(0, 'a')
    assert.equal(copy('a', [1]).isSkipped, true)
    assert.equal(copy('b', [2]).isSkipped, false)
    assert.deepEqual([offsetsOf('a')[0], offsetsOf('b')[0]], [undefined, 2])
    heartbeat(-1, 'a')
    copy('a', [3])
    assert.equal(offsetsOf('a')[0], 3)
  })

  it('are not committed to the successor of their topic', () => {
    const partitions = [{ partition: 0, offset: 1, metadata: '' }]
    const topicId = harness.topics.put('a', 2)
    harness.topics.delete('a')
    harness.topics.put('a', 2)
    assert.deepEqual(shard.offsets.commitMirrored('g', [{ name: 'a', topicId, partitions }]).records, [])
  })

  it('do not expire while they are copied, although the group has long been empty', () => {
    const empty = { protocolType: 'consumer', generation: 1, protocol: null, leader: null, members: [] }
    const value = { ...empty, currentStateTimestamp: harness.nowMs }
    shard.replay({ type: 'GroupMetadata', key: { group: 'g' }, value }, 0)
    shard.onLoaded()
    for (let day = 0; day < 10; day++) {
      copy('a', [7])
      harness.advance(DAY_MS)
      assert.equal(offsetsOf('a')[0], 7)
    }
    harness.advance(7 * DAY_MS)
    assert.equal(offsetsOf('a')[0], undefined)
  })

  it('are written in several batches if they are large', () => {
    harness.topics.put('a', 100)
    const offsets = Array.from({ length: 100 }, () => 1)
    assert.equal(copy('a', offsets, 'x'.repeat(4000)).isDone, false)
    assert.equal(copy('a', offsets, 'x'.repeat(4000)).isDone, true)
    assert.equal(harness.log.length, 100)
  })
})
