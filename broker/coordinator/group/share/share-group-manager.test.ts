import assert from 'node:assert/strict'
import { ErrorCode } from '../../../protocol/error-codes.ts'
import type { ShareGroupHeartbeatRequest } from '../../../protocol/messages/76-share-group-heartbeat.ts'
import { GroupShard } from '../group-shard.ts'
import type { GroupRecord } from '../records/group-record.ts'
import { GroupHarness } from '../testing/group-harness.ts'
import { validateHeartbeat } from './share-group-manager.ts'
import { MAX_SHARE_GROUPS, MAX_SHARE_STATES } from './share-group.ts'
import { alterOffsets, deleteOffsets, describeOffsets, type WriteStates } from './share-offsets.ts'
import { statesPerOperation } from './share-states.ts'
import type { StateBatch } from './stored-state.ts'

const CLIENT = { clientId: 'client', clientHost: '/127.0.0.1', apiVersion: 1 }
const accepted = (firstOffset: number, lastOffset: number): StateBatch => ({
  firstOffset,
  lastOffset,
  deliveryState: 2,
  deliveryCount: 1,
})

const archiving = (offset: number): StateBatch => ({ ...accepted(offset, offset), deliveryState: 3 })

describe('share groups', () => {
  let world: GroupHarness
  let shard: GroupShard
  let topicId: string

  function load(records: readonly GroupRecord[]): void {
    world.context.groups.clear()
    shard = new GroupShard(world.context)
    for (const record of records) shard.replay(record, 0)
    shard.onLoaded()
  }

  beforeEach(() => {
    world = new GroupHarness((record) => shard.replay(record, 0), { 'group.share.max.size': '3' })
    topicId = world.topics.put('t', 2)
    load([])
  })

  const heartbeat = (memberId: string, memberEpoch: number, fields: Partial<ShareGroupHeartbeatRequest> = {}) =>
    shard.share.heartbeat(
      {
        groupId: 'g',
        memberId,
        memberEpoch,
        rackId: null,
        subscribedTopicNames: memberEpoch === 0 ? ['t'] : null,
        ...fields,
      },
      CLIENT,
    )
  const beat = (...args: Parameters<typeof heartbeat>) => {
    const { memberEpoch, assignment } = world.run(heartbeat(...args))
    return [memberEpoch, assignment?.topicPartitions?.flatMap(({ partitions }) => partitions)] as const
  }
  const read = (leaderEpoch: number, partition = 0, leaderEpochs: { epoch: number; startOffset: number }[] = []) =>
    world.run(shard.share.states.read('g', topicId, { partition, leaderEpoch, leaderEpochs }))
  const write = (
    epochs: { leaderEpoch: number; stateEpoch: number },
    startOffset: number,
    ...stateBatches: StateBatch[]
  ) =>
    world.run(
      shard.share.states.write('g', topicId, {
        ...epochs,
        partition: 0,
        startOffset,
        stateBatches,
        deliveryCompleteCount: -1,
        deadLetterWriter: null,
      }),
    )
  const run: WriteStates = (operation) => Promise.resolve(world.run(operation(shard.share.states)))
  const reset = (startOffset: number) =>
    alterOffsets(run, world.topics, {
      groupId: 'g',
      topics: [{ topicName: 't', partitions: [{ partitionIndex: 0, startOffset }] }],
    })
  const topicsChanged = (): void => {
    world.run(shard.onTopicsChanged(new Set(['t'])))
    world.advance(0)
  }

  it('assign at once, and write nothing while nothing changes', () => {
    assert.deepEqual(beat('a', 0), [2, [0, 1]])
    assert.deepEqual(beat('b', 0), [3, [1]])
    assert.deepEqual(beat('a', 2), [3, [0]])
    assert.deepEqual(beat('a', 2), [3, [0]], 'the response was lost')
    const { length } = world.log
    assert.deepEqual(beat('a', 3), [3, undefined])
    assert.equal(world.log.length, length)
    beat('b', -1)
    assert.deepEqual(beat('a', 3), [4, [0, 1]])
  })

  it('have their assignment epoch at the group epoch once they are empty', () => {
    for (const empty of [() => beat('a', -1), () => world.advance(45_000)]) {
      beat('a', 0)
      empty()
      const { groupState, groupEpoch, assignmentEpoch } = shard.share.describe('g')
      assert.deepEqual([groupState, assignmentEpoch], ['Empty', groupEpoch])
    }
  })

  it('remind leaders of pending dead letters, also after a load, until they are written', () => {
    beat('a', 0)
    const epochs = read(0)
    write(epochs, 0, archiving(0))
    world.advance(10_000)
    const reminder = { groupId: 'g', partitions: [{ topicId, partition: 0 }] }
    assert.deepEqual(world.reminders.splice(0), [reminder, reminder])
    load(world.log)
    world.advance(50)
    assert.deepEqual(world.reminders.splice(0), [reminder])
    write(epochs, 1)
    world.advance(60_000)
    assert.deepEqual([world.reminders, world.timerKeys()], [[], ['expire-offsets']])
  })

  it('show Archiving records as unfinished only if they have a dead-letter topic', () => {
    beat('a', 0)
    write(read(0), 0, archiving(0), archiving(2))
    const shown = () => {
      const [topic] = describeOffsets(shard.share.states, world.topics, { groupId: 'g', topics: null })
      const [view] = shard.share.groups.get('g')?.offsets() ?? []
      return [topic?.partitions[0]?.startOffset, topic?.partitions[0]?.finishedCount, view?.pendingDeadLetterCount]
    }
    assert.deepEqual(shown(), [1, 1, 0])
    world.groupConfig = { 'errors.deadletterqueue.topic.name': 'dlq.a' }
    assert.deepEqual(shown(), [0, 0, 2])
  })

  it('load and take heartbeats although a GroupConfig was edited to something invalid', () => {
    beat('a', 0)
    world.groupConfig = { 'share.auto.offset.reset': 'Earliest', 'share.heartbeat.interval.ms': '1.2.3' }
    load(world.log)
    assert.equal(world.run(heartbeat('a', 2)).heartbeatIntervalMs, 5000)
  })

  it('refuse bad heartbeats', () => {
    assert.throws(() => beat('a', 1), { code: ErrorCode.GROUP_ID_NOT_FOUND })
    assert.throws(() => beat('a', 0, { groupId: 'x'.repeat(1001) }), { code: ErrorCode.INVALID_REQUEST })
    for (const memberId of ['a', 'b', 'c']) beat(memberId, 0)
    assert.throws(() => beat('d', 0), { code: ErrorCode.GROUP_MAX_SIZE_REACHED })
    assert.throws(() => beat('d', -1), { code: ErrorCode.UNKNOWN_MEMBER_ID })
    for (const epoch of [1, 9]) assert.throws(() => beat('a', epoch), { code: ErrorCode.FENCED_MEMBER_EPOCH })
    for (const fields of [
      { memberId: 'x'.repeat(37) },
      { groupId: ' ' },
      { rackId: '' },
      { memberEpoch: -2 },
      { subscribedTopicNames: [] },
    ])
      assert.throws(
        () =>
          validateHeartbeat({
            groupId: 'g',
            memberId: 'a',
            memberEpoch: 0,
            rackId: null,
            subscribedTopicNames: ['t'],
            ...fields,
          }),
        { code: ErrorCode.INVALID_REQUEST },
      )
  })

  it('come back from a compacted log in any order, drop silent members, and never expire', () => {
    beat('a', 0)
    beat('b', 0)
    write(read(1), 4, accepted(6, 7))
    const before = shard.share.describe('g')
    for (const records of [world.compacted(), world.compacted().reverse()]) {
      load(records)
      const { members = [], ...rest } = shard.share.describe('g')
      assert.deepEqual(
        { ...rest, members: members.toSorted((a, b) => Number(a.memberEpoch) - Number(b.memberEpoch)) },
        before,
      )
    }
    world.advance(30_000)
    beat('a', 2)
    world.advance(15_000)
    assert.deepEqual(beat('a', 3), [4, [0, 1]])
    world.advance(8 * 86_400_000)
    const view = shard.view('g')
    assert.deepEqual(
      [view?.stateName, [...(view?.offsets() ?? [])].map(({ offset, finishedCount }) => [offset, finishedCount])],
      ['Empty', [[4, 2]]],
    )
  })

  it('repeat what a refused heartbeat would have written', () => {
    beat('a', 0)
    beat('a', 2)
    world.topics.put('t', 3)
    topicsChanged()
    heartbeat('a', 2)
    assert.deepEqual(beat('a', 2), [3, [0, 1, 2]])
  })

  it('start added partitions at 0, but not those that a reset left out (Q4)', async () => {
    await reset(7)
    world.topics.put('t', 3)
    beat('a', 0)
    assert.deepEqual(
      [0, 1, 2].map((partition) => read(0, partition).startOffset),
      [7, -1, 0],
    )
  })

  it('fence earlier leaders, other state epochs and unknown partitions (Q1)', () => {
    beat('a', 0)
    const old = read(1)
    const current = read(2)
    assert.throws(() => read(1), { code: ErrorCode.FENCED_LEADER_EPOCH })
    assert.throws(() => write(old, 5), { code: ErrorCode.FENCED_LEADER_EPOCH })
    assert.throws(() => write({ ...current, stateEpoch: 0 }, 5), { code: ErrorCode.FENCED_STATE_EPOCH })
    assert.throws(() => write(current, 0, accepted(3, 2)), { code: ErrorCode.INVALID_REQUEST })
    assert.throws(() => read(2, 2), { code: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION })
  })

  it('forget the offsets that an unclean election removed, even two epochs ago', () => {
    beat('a', 0)
    const old = read(1)
    write(old, 10, accepted(12, 19))
    assert.equal(read(2, 0, [{ epoch: 2, startOffset: 20 }]).stateEpoch, old.stateEpoch)
    const cut = read(4, 0, [
      { epoch: 2, startOffset: 0 },
      { epoch: 3, startOffset: 8 },
      { epoch: 4, startOffset: 50 },
    ])
    assert.deepEqual([cut.startOffset, cut.stateBatches], [8, []])
    assert.notEqual(cut.stateEpoch, old.stateEpoch)
  })

  it('are reset only when empty, which fences the leader (Q5)', async () => {
    beat('a', 0)
    const old = read(1)
    write(old, 10, accepted(32, 39))
    await assert.rejects(reset(30), { code: ErrorCode.NON_EMPTY_GROUP })
    assert.throws(() => shard.deleteGroup('g'), { code: ErrorCode.NON_EMPTY_GROUP })
    beat('a', -1)
    await reset(30)
    assert.throws(() => write(old, 40), { code: ErrorCode.FENCED_STATE_EPOCH })
    const { startOffset, stateBatches } = read(1, 0, [{ epoch: 1, startOffset: 0 }])
    assert.deepEqual([startOffset, stateBatches], [30, []])
    const remove = async () =>
      (await deleteOffsets(run, world.topics, { groupId: 'g', topics: [{ topicName: 't' }] })).responses?.[0]?.errorCode
    assert.deepEqual([await remove(), await remove()], [undefined, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION])
    assert.deepEqual(beat('a', 0)[1], [0, 1])
    assert.equal(read(1).startOffset, -1)
  })

  it("lose a topic's state with its deletion, and not with its absence", () => {
    beat('a', 0)
    world.topics.lose('t')
    topicsChanged()
    assert.equal(shard.share.stateCount, 2)
    world.topics.put('t', 1)
    topicsChanged()
    assert.deepEqual(beat('a', 2), [3, [0]])
    assert.equal(shard.share.stateCount, 3, 'the other id may be the older one')
    world.advance(2 * 86_400_000)
    topicsChanged()
    assert.equal(shard.share.stateCount, 1)
    world.topics.delete('t')
    topicsChanged()
    assert.equal(shard.share.stateCount, 0)
  })

  it('initialize and delete a large topic in parts, and leave no record', () => {
    world.topics.put('t', 2000)
    assert.equal(beat('a', 0)[1]?.length, statesPerOperation('g'))
    assert.equal(beat('a', 2)[1]?.length, 2000)
    assert.equal(read(0, 1999).startOffset, -1)
    beat('a', -1)
    assert.deepEqual([world.run(shard.deleteGroup('g')), world.run(shard.deleteGroup('g'))], [false, true])
    assert.deepEqual([shard.groupCount, shard.share.stateCount, world.compacted()], [0, 0, []])
  })

  it("stay within the coordinator's limits, and keep their members there", () => {
    beat('a', 0)
    world.shareTotals = { groupCount: MAX_SHARE_GROUPS, stateCount: 0 }
    assert.throws(() => beat('a', 0, { groupId: 'other' }), /at most 10000 share groups/)
    world.shareTotals = { groupCount: 1, stateCount: MAX_SHARE_STATES }
    assert.throws(() => beat('a', 0, { groupId: 'other' }), /at most 200000 partitions/)
    world.topics.put('t', 3)
    topicsChanged()
    assert.deepEqual(beat('a', 2), [2, undefined])
  })
})
