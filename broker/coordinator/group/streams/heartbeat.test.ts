import assert from 'node:assert/strict'
import { randomInt, SeededRandom } from '../../../../common/random.ts'
import { ErrorCode } from '../../../protocol/error-codes.ts'
import {
  StreamsStatus,
  type StreamsGroupHeartbeatRequest,
} from '../../../protocol/messages/88-streams-group-heartbeat.ts'
import { encodeBatch } from '../../../protocol/records/encode-batch.ts'
import { RecordCursor } from '../../../protocol/records/record.ts'
import type { TaskIds } from '../group.ts'
import { GroupShard } from '../group-shard.ts'
import { groupRecordSerde } from '../records/group-record-serde.ts'
import type { GroupRecord } from '../records/group-record.ts'
import { GroupHarness } from '../testing/group-harness.ts'
import { describeGroup, heartbeat, validateHeartbeat } from './requests.ts'

type Request = Partial<StreamsGroupHeartbeatRequest>

const { INVALID_REQUEST, GROUP_ID_NOT_FOUND, GROUP_MAX_SIZE_REACHED, FENCED_MEMBER_EPOCH } = ErrorCode
const CLIENT = { clientId: 'c', clientHost: '/h', apiVersion: 9 }
const SUBTOPOLOGY = {
  subtopologyId: '0',
  sourceTopics: ['in'],
  sourceTopicRegex: [],
  stateChangelogTopics: [{ name: 'log', partitions: 0, replicationFactor: 0, topicConfigs: [] }],
  repartitionSinkTopics: [],
  repartitionSourceTopics: [],
  copartitionGroups: [],
}
const TOPOLOGY = { epoch: 1, subtopologies: [SUBTOPOLOGY] }
const ALL = [0, 1, 2, 3]

const tasks = (partitions: number[]): TaskIds[] => (partitions.length === 0 ? [] : [{ subtopologyId: '0', partitions }])
const holding = (active: number[], standby: number[] = []): Request => ({
  activeTasks: tasks(active),
  standbyTasks: tasks(standby),
  warmupTasks: [],
})

function stored(record: GroupRecord): GroupRecord {
  const cursor = RecordCursor.of(encodeBatch({ records: [{ timestamp: 0, ...groupRecordSerde.encode(record) }] }), 0)
  assert.ok(cursor.next())
  return groupRecordSerde.decode(cursor) ?? assert.fail()
}

describe('a streams group', () => {
  let world: GroupHarness
  let shard: GroupShard

  beforeEach(() => {
    const configs = { 'group.streams.initial.rebalance.delay.ms': '0', 'group.streams.assignment.interval.ms': '0' }
    world = new GroupHarness((record) => shard.replay(record, 0), configs)
    reload()
    putTopics(4, 'in', 'log')
  })

  function reload(records = world.compacted()): void {
    for (const key of world.timerKeys()) world.context.timer.cancel(key)
    shard = new GroupShard({ ...world.context, groups: new Map() })
    for (const record of records) shard.replay(stored(record), 0)
    shard.onLoaded()
  }

  function putTopics(count: number, ...names: string[]): void {
    for (const name of names) {
      if (count === 0) world.topics.delete(name)
      else world.topics.put(name, count)
    }
    world.run(shard.onTopicsChanged(new Set(names)))
  }

  const group = () => shard.streams.requireGroup('g')

  /** By default at the member's current epoch. */
  function beat(memberId: string, fields: Request = {}) {
    const request = {
      ...{ groupId: 'g', memberId, endpointInformationEpoch: 0, rebalanceTimeoutMs: -1, shutdownApplication: false },
      ...{ instanceId: null, rackId: null, topology: null, processId: null, userEndpoint: null, clientTags: null },
      ...{ activeTasks: null, standbyTasks: null, warmupTasks: null, taskOffsets: null, taskEndOffsets: null },
      memberEpoch: fields.memberEpoch ?? group().requireMember(memberId).memberEpoch,
      ...fields,
    }
    validateHeartbeat(request)
    const { response, topicsToCreate } = world.run(heartbeat(shard.streams, request, CLIENT))
    const [active, standby] = [response.activeTasks, response.standbyTasks].map((list) =>
      list?.flatMap(({ partitions = [] }) => partitions),
    )
    return { ...response, topicsToCreate, active, standby, codes: response.status?.map(({ statusCode }) => statusCode) }
  }

  const join = (memberId: string, fields: Request = {}) =>
    beat(memberId, {
      memberEpoch: 0,
      topology: TOPOLOGY,
      processId: memberId,
      rebalanceTimeoutMs: 10_000,
      ...holding([]),
      ...fields,
    })
  const leave = (memberId: string, fields: Request = {}) => beat(memberId, { memberEpoch: -1, ...fields })

  function commit(memberId: string, generationId: number, partitionIndex: number, isTransactional = false): void {
    const partitions = [{ partitionIndex, committedOffset: 7, committedLeaderEpoch: -1, committedMetadata: '' }]
    const request = {
      ...{ groupId: 'g', memberId, groupInstanceId: null, generationId, generationIdOrMemberEpoch: generationId },
      ...{ retentionTimeMs: -1, transactionalId: 't', producerId: 1, producerEpoch: 0 },
      topics: [{ name: 'in', topicId: '', partitions }],
    }
    if (isTransactional) world.run(shard.offsets.commitTransactional(request, 5))
    else world.run(shard.commitOffsets(request, CLIENT))
  }

  it('keeps the first topology, and reports an older one as stale (G1)', () => {
    join('a')
    reload()
    const subtopologies = [{ ...SUBTOPOLOGY, sourceTopics: ['other'] }]
    for (const epoch of [1, 2])
      assert.throws(() => join('b', { topology: { epoch, subtopologies } }), { code: INVALID_REQUEST })
    assert.deepEqual(join('b', { topology: { epoch: 0, subtopologies } }).codes, [StreamsStatus.STALE_TOPOLOGY])
    assert.deepEqual(join('c').codes, [])
  })

  it('assigns nothing until the topics fit (G3, G4)', () => {
    putTopics(0, 'in', 'log')
    assert.deepEqual(join('a').codes, [StreamsStatus.MISSING_SOURCE_TOPICS])
    putTopics(4, 'in')
    assert.partialDeepStrictEqual(beat('a').topicsToCreate, [{ name: 'log', partitions: 4 }])
    assert.deepEqual(beat('a').codes, [StreamsStatus.MISSING_INTERNAL_TOPICS])
    putTopics(2, 'log')
    assert.deepEqual(beat('a').codes, [StreamsStatus.INCORRECTLY_PARTITIONED_TOPICS])
    assert.deepEqual([group().stateName, group().taskCount], ['NotReady', 0])
    putTopics(4, 'log')
    const { active, codes } = beat('a')
    assert.deepEqual([active, codes, group().stateName], [ALL, [], 'Stable'])
  })

  it('revokes the tasks that a recreated topic lacks, and refuses tasks that never existed', () => {
    join('a')
    for (const request of [
      holding([4]),
      holding([], [-1]),
      { ...holding([]), activeTasks: [{ subtopologyId: 'x', partitions: [] }] },
    ])
      assert.throws(() => beat('a', request), { code: INVALID_REQUEST })
    putTopics(0, 'in', 'log')
    putTopics(2, 'in', 'log')
    assert.deepEqual(beat('a', holding(ALL)).active, [0, 1])
  })

  it('delays the first target and spaces later ones (G7)', () => {
    world.groupConfig = { 'streams.initial.rebalance.delay.ms': '3000', 'streams.assignment.interval.ms': '1000' }
    const { memberEpoch, active, codes } = join('a')
    assert.deepEqual([memberEpoch, active, codes], [1, [], [StreamsStatus.ASSIGNMENT_DELAYED]])
    world.advance(2999)
    assert.deepEqual(join('b').codes, codes)
    world.advance(1)
    assert.deepEqual([beat('a').active?.length, beat('b').active?.length], [2, 2])
    leave('b')
    assert.deepEqual(beat('a').codes, codes)
    world.advance(1000)
    assert.deepEqual(beat('a').active, ALL)
  })

  it('writes nothing for an idle heartbeat, also after a load, and follows the standby count (G7)', () => {
    join('a')
    join('b')
    const kept = beat('a', holding([])).active
    beat('b')
    const [length, described] = [world.log.length, describeGroup(group())]
    reload()
    assert.deepEqual([beat('a').active, world.log.length, describeGroup(group())], [undefined, length, described])
    world.groupConfig = { 'streams.num.standby.replicas': '1' }
    assert.deepEqual(beat('b').standby, kept)
  })

  it('fences a wrong epoch, a member that does not revoke, and a silent one', () => {
    join('a')
    for (const memberEpoch of [1, 3])
      assert.throws(() => beat('a', { memberEpoch }), { code: FENCED_MEMBER_EPOCH, message: /streams group member/ })
    join('b')
    beat('a')
    reload()
    world.advance(10_000)
    assert.deepEqual(beat('b').active, ALL)
    world.advance(45_000)
    assert.equal(group().stateName, 'Empty')
  })

  it('accepts a commit of an older epoch only for active tasks held since then (G10)', () => {
    world.groupConfig = { 'streams.num.standby.replicas': '1' }
    join('a')
    join('b')
    const { active = [], standby = [] } = beat('a', holding([]))
    const [kept = -1, lost = -1] = [active[0], standby[0]]
    const check = (): void => {
      reload()
      commit('a', 2, kept)
      commit('a', 2, kept, true)
      assert.throws(() => commit('a', 2, lost), { code: ErrorCode.STALE_MEMBER_EPOCH })
      assert.throws(() => commit('a', 2, lost, true), { code: ErrorCode.ILLEGAL_GENERATION })
    }
    check()
    leave('b')
    assert.deepEqual(beat('a', holding(active)).active, ALL)
    check()
    assert.throws(() => commit('b', 3, lost), { code: ErrorCode.UNKNOWN_MEMBER_ID })
  })

  it('sends the endpoints when they differ from those of the member, whichever coordinator sent those (G11)', () => {
    const userEndpoint = { host: 'a', port: 1 }
    const { endpointInformationEpoch = 0, partitionsByUserEndpoint } = join('a', { userEndpoint })
    assert.deepEqual(partitionsByUserEndpoint, [
      { userEndpoint, activePartitions: [{ topic: 'in', partitions: ALL }], standbyPartitions: [] },
    ])
    reload()
    assert.equal(join('b', { endpointInformationEpoch }).partitionsByUserEndpoint, undefined)
    const { active } = beat('a', holding([]))
    reload()
    const endpoints = () => beat('b', { endpointInformationEpoch }).partitionsByUserEndpoint
    assert.deepEqual(endpoints()?.[0]?.activePartitions, [{ topic: 'in', partitions: active }])
    leave('a')
    assert.deepEqual(endpoints(), [])
  })

  it('lists each endpoint once, and no endpoints while a task is between owners (G11)', () => {
    const userEndpoint = { host: 'a', port: 1 }
    const whole = [{ userEndpoint, activePartitions: [{ topic: 'in', partitions: ALL }], standbyPartitions: [] }]
    join('a', { userEndpoint })
    join('b', { userEndpoint })
    const { active = [], partitionsByUserEndpoint } = beat('a')
    assert.deepEqual(partitionsByUserEndpoint, whole)
    const between = beat('a', { ...holding(active), endpointInformationEpoch: 5 })
    assert.deepEqual([between.endpointInformationEpoch, between.partitionsByUserEndpoint], [5, undefined])
    assert.deepEqual(beat('b').partitionsByUserEndpoint, whole)
  })

  it('keeps an offset for the retention time after its commit, and after the last member left (G17)', () => {
    world.config = { ...world.config, offsetsRetentionMs: 10_000, offsetsRetentionCheckIntervalMs: 1000 }
    const partitionsAfter = (ms: number) => {
      reload()
      world.advance(ms)
      return [...shard.offsets.views('g')].map(({ partition }) => partition)
    }
    join('a')
    commit('a', 2, 0)
    assert.deepEqual(partitionsAfter(20_000), [0])
    leave('a')
    assert.deepEqual(partitionsAfter(9000), [0])
    commit('', -1, 1)
    assert.deepEqual([partitionsAfter(9000), partitionsAfter(1000), shard.groupCount], [[1], [], 0])
  })

  it('passes on a shutdown until it is empty (G12)', () => {
    join('a')
    join('b')
    leave('a', { shutdownApplication: true })
    assert.deepEqual(beat('b').codes, [StreamsStatus.SHUTDOWN_APPLICATION])
    leave('b', { shutdownApplication: true })
    assert.deepEqual(join('a').codes, [])
  })

  it('replaces an empty classic group and is replaced by one, with its offsets (G13)', () => {
    const errors: unknown[] = []
    const classicJoin = (): void => {
      const request = {
        ...{ groupId: 'g', memberId: '', groupInstanceId: 'i', sessionTimeoutMs: 10_000, rebalanceTimeoutMs: 1000 },
        ...{ protocolType: 'consumer', protocols: [{ name: 'stream', metadata: Buffer.alloc(0) }], reason: null },
      }
      world.run(shard.join(request, CLIENT, ({ errorCode }) => errors.push(errorCode)))
    }
    const check = (type: string): void => {
      for (const records of [world.log.filter(({ value }) => value !== null), world.log, world.compacted()]) {
        reload(records)
        const view = shard.view('g') ?? assert.fail()
        assert.deepEqual([view.type, [...view.offsets()].map(({ offset }) => offset)], [type, [7]])
      }
    }
    commit('', -1, 0)
    join('a')
    classicJoin()
    assert.deepEqual(errors, [ErrorCode.INCONSISTENT_GROUP_PROTOCOL])
    leave('a')
    classicJoin()
    assert.throws(() => join('a'), { code: GROUP_ID_NOT_FOUND })
    world.advance(60_000)
    check('classic')
    assert.deepEqual(join('a').active, ALL)
    check('streams')
    // A restart before the classic group's first assignment, when the commit is older than the retention time.
    leave('a')
    classicJoin()
    world.config = { ...world.config, offsetsRetentionMs: 10_000, offsetsRetentionCheckIntervalMs: 1000 }
    reload(world.log)
    world.advance(5000)
    check('classic')
  })

  it('protects the offsets of its sources while it has members, and leaves no record when deleted', () => {
    join('a')
    commit('a', 2, 0)
    const request = { groupId: 'g', topics: [{ name: 'in', partitions: [{ partitionIndex: 0 }] }] }
    const deleteOffset = () => shard.deleteOffsets(request).reply.topics?.[0]?.partitions?.[0]?.errorCode
    assert.equal(deleteOffset(), ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC)
    assert.throws(() => shard.deleteGroup('g'), { code: ErrorCode.NON_EMPTY_GROUP })
    leave('a')
    assert.equal(deleteOffset(), ErrorCode.NONE)
    world.run(shard.deleteGroup('g'))
    assert.deepEqual([world.compacted(), shard.groupCount], [[], 0])
  })

  it('refuses malformed and oversized joins (G16)', () => {
    const long = 'x'.repeat(256)
    const requests: Request[] = [
      ...[{ groupId: long }, { memberId: ' ' }, { processId: long }, { userEndpoint: { host: long, port: 1 } }],
      ...[{ instanceId: 'i' }, { memberEpoch: 1 }, { topology: null }, { rebalanceTimeoutMs: -1 }, holding([0])],
      ...[{ standbyTasks: null }, { taskOffsets: [] }, { topology: { ...TOPOLOGY, epoch: -1 } }],
      { clientTags: Array.from({ length: 33 }, () => ({ key: 'k', value: 'v' })) },
    ]
    for (const request of requests) assert.throws(() => join('a', request), { code: INVALID_REQUEST })
    assert.deepEqual(world.log, [])
  })

  it('refuses new groups on a full broker, but serves those that run (G16)', () => {
    join('a')
    const small = { topologyBytes: 1, taskCount: 1 }
    for (const groups of [
      Array.from({ length: 10_000 }, () => small),
      [{ ...small, topologyBytes: 2 ** 25 }],
      [{ ...small, taskCount: 500_000 }],
    ]) {
      world.streamsGroups = groups
      assert.throws(() => join('a', { groupId: 'new' }), { code: GROUP_MAX_SIZE_REACHED })
      join(`m${group().memberCount}`)
    }
    world.config = { ...world.config, streamsMaxSize: 4 }
    assert.throws(() => join('b'), { code: GROUP_MAX_SIZE_REACHED })
    assert.deepEqual([shard.groupCount, group().memberCount, group().taskCount], [1, 4, 4])
  })

  it('never has a task active twice, or twice in a process, while responses are lost and members change (G8)', () => {
    const random = new SeededRandom(1)
    world.groupConfig = { 'streams.num.standby.replicas': '1' }
    putTopics(9, 'in', 'log')
    const clients = new Map<string, { memberEpoch: number; active: number[]; standby: number[] }>()
    const step = (id: string, isLost: boolean): void => {
      const old = clients.get(id) ?? { memberEpoch: 0, active: [], standby: [] }
      clients.set(id, old)
      try {
        const reply =
          old.memberEpoch === 0
            ? join(id, { processId: id.charAt(0) })
            : beat(id, { memberEpoch: old.memberEpoch, ...holding(old.active, old.standby) })
        const { memberEpoch = 0, active = old.active, standby = old.standby } = reply
        if (!isLost) clients.set(id, { memberEpoch, active, standby })
      } catch (error) {
        assert.partialDeepStrictEqual({ ...(error as object) }, { code: FENCED_MEMBER_EPOCH })
        clients.set(id, { memberEpoch: 0, active: [], standby: [] })
      }
      const held = [...clients].flatMap(([each, { active, standby }]) => [
        ...active,
        ...[...active, ...standby].map((task) => `${each.charAt(0)} ${task}`),
      ])
      assert.equal(new Set(held).size, held.length)
    }
    for (let round = 0; round < 12; round++) {
      for (let i = 0; i < 50; i++) {
        const id = `${randomInt(random, 0, 2)}-${randomInt(random, 0, 1)}`
        if (random.next() < 0.1 && clients.delete(id)) leave(id)
        else step(id, random.next() < 0.25)
      }
      reload()
      for (let i = 0; i < 4; i++) for (const id of clients.keys()) step(id, false)
      assert.deepEqual([group().stateName, [...clients.values()].flatMap(({ active }) => active).length], ['Stable', 9])
    }
  })
})
