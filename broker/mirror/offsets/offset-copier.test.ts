import assert from 'node:assert/strict'
import { silentLogger } from '../../../common/logger.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import type { Mirror, PartitionMirror } from '../../../crds/types/mirror.ts'
import type { PartitionEntry } from '../../../crds/types/partition-slice.ts'
import { GROUP_METADATA_TOPIC } from '../../../crds/types/topic.ts'
import { GroupShard } from '../../coordinator/group/group-shard.ts'
import { MAX_SHARE_STATES } from '../../coordinator/group/share/share-group.ts'
import { statesPerOperation } from '../../coordinator/group/share/share-states.ts'
import { GroupHarness } from '../../coordinator/group/testing/group-harness.ts'
import { SourceError } from '../../peers/source-error.ts'
import { ErrorCode, KafkaError } from '../../protocol/error-codes.ts'
import type { ListOffsetsRequest } from '../../protocol/messages/02-list-offsets.ts'
import { SourceMetadata } from '../source-metadata.ts'
import { OFFSET_COPY_INTERVAL_MS, OffsetCopier } from './offset-copier.ts'
import { REFRESH_PATIENCE_MS, REFRESH_PAUSE_MS } from './offset-refresher.ts'
import { MAX_GROUPS } from './offset-round.ts'

interface SourceCommit {
  readonly offset: number
  readonly errorCode?: number
  readonly metadata?: string
}

/** A broker that coordinates the groups whose ids do not start with `other`, and a source with the topic `t`. */
class World {
  readonly time = new ManualTime()
  readonly harness: GroupHarness = new GroupHarness((record) => this.shard.replay(record, 0))
  readonly shard: GroupShard = new GroupShard(this.harness.context)
  readonly topicId = this.harness.topics.put('t', 1)
  readonly commits = new Map<string, SourceCommit>()
  /** The source's share groups. */
  readonly starts = new Map<string, SourceCommit>()
  readonly errors: unknown[] = []
  readonly copier: OffsetCopier
  selected: string[] = []
  patterns = ['*']
  mirror: PartitionMirror = { name: 'old', clusterId: 'K', topicId: 'T', state: 'following' }
  sourceIds = { clusterId: 'K', topicId: 'T' }
  /** What the leader of `t` answers. */
  endOffset: number | undefined = 100
  shardEpoch = 0
  /** The leader of `t` has confirmed epoch 0. */
  sourceEpoch = 0
  deniedGroup = ''
  isListing = true
  isSourceDown = false
  /** How the source fails DescribeShareGroupOffsets: as a whole, or for each group. */
  shareError: SourceError | number = ErrorCode.NONE
  isShareVersionRequested = false
  areFeaturesHeld = false
  /** Runs once the source has read its offsets. */
  onFetch = (): void => undefined
  /** The source's next OffsetFetch response waits for it. */
  delay: Promise<void> | undefined

  constructor() {
    const mirror = (): Mirror =>
      ({ metadata: { name: 'old' }, spec: { groups: this.patterns, topics: this.selected } }) as never
    const source = {
      get mirror() {
        return mirror()
      },
      brokerIds: [1],
      describe: () => {
        const { clusterId, topicId } = this.sourceIds
        const topic = { errorCode: 0, topicId, partitions: [{ partitionIndex: 0, leaderEpoch: this.sourceEpoch }] }
        return this.#answer(new SourceMetadata(clusterId, new Map([['t', topic as never]])))
      },
      send: async (_nodeId: unknown, api: { request: { name: string } }, body: never) => {
        const response = this.#respond(api.request.name, body)
        const { delay } = this
        if (delay !== undefined && api.request.name === 'OffsetFetchRequest') {
          this.delay = undefined
          await delay
        }
        return await this.#answer(response)
      },
    }
    const entry = (leader: number, more = {}) => ({ leader, leaderEpoch: this.shardEpoch, ...more }) as PartitionEntry
    const image = (name: string, entries: PartitionEntry[]) => ({
      name,
      topicId: this.topicId,
      partitions: new Map(entries.entries()),
    })
    this.copier = new OffsetCopier(
      {
        brokerId: 0,
        metadata: {
          partition: () => entry(0),
          topic: (name) =>
            image(name, name === GROUP_METADATA_TOPIC ? [entry(0), entry(1)] : [entry(1, { mirror: this.mirror })]),
          topics: () => [image('t', [entry(1, { mirror: this.mirror })])],
        },
        groups: {
          partitionFor: (groupId) => (groupId.startsWith('other') ? 1 : 0),
          withShares: (operation) => {
            this.isShareVersionRequested = true
            return this.areFeaturesHeld
              ? Promise.reject(new KafkaError(ErrorCode.COORDINATOR_NOT_AVAILABLE))
              : operation()
          },
          readShard: (_partition, read) => Promise.resolve(read(this.shard)),
          writeShard: (_partition, write) => Promise.resolve(this.harness.run(write(this.shard))),
        },
        peers: { send: (_brokerId, _api, body) => Promise.resolve(this.#ends(body as never) as never) },
        ...{ clock: this.time, timers: this.time },
        logger: { ...silentLogger, error: (fields: unknown) => void this.errors.push(fields) },
      },
      source as never,
    )
  }

  async round(): Promise<void> {
    await this.time.advance(this.copier.report === undefined ? 0 : OFFSET_COPY_INTERVAL_MS)
    assert.deepEqual(this.errors, [])
  }

  copied(groupId = 'g'): unknown[] {
    const commit = this.shard.offsets.offsets.get(groupId, 't', 0)
    return commit === undefined ? [] : [commit.offset, commit.metadata]
  }

  startOffset(groupId = 'q'): number | undefined {
    return this.shard.share.states.of(groupId)?.get(this.topicId)?.get(0)?.startOffset
  }

  promote(): void {
    this.mirror = { ...this.mirror, state: 'promoted', endOffset: 100 }
    this.endOffset = 10_000_100
  }

  #ends({ topics }: ListOffsetsRequest): object | undefined {
    const errorCode = topics[0]?.partitions[0]?.sourceLeaderEpoch === 0 ? 0 : ErrorCode.OFFSET_NOT_AVAILABLE
    const partitions = [{ partitionIndex: 0, errorCode, offset: this.endOffset }]
    return this.endOffset === undefined ? undefined : { topics: [{ name: 't', partitions }] }
  }

  #answer(response: object): Promise<object> {
    return this.isSourceDown ? Promise.reject(new SourceError('SourceUnreachable', 'down')) : Promise.resolve(response)
  }

  #respond(name: string, body: { coordinatorKeys: string[]; groups: { groupId: string }[] }): object {
    if (name === 'ListGroupsRequest') {
      const groups = this.isListing ? [...this.commits.keys(), ...this.starts.keys()] : []
      const typeOf = (groupId: string): string => (this.starts.has(groupId) ? 'share' : 'consumer')
      return { errorCode: 0, groups: groups.map((groupId) => ({ groupId, protocolType: typeOf(groupId) })) }
    }
    if (name === 'FindCoordinatorRequest') {
      const codeOf = (key: string): number => (key === this.deniedGroup ? ErrorCode.GROUP_AUTHORIZATION_FAILED : 0)
      return { coordinators: body.coordinatorKeys.map((key) => ({ key, nodeId: 1, errorCode: codeOf(key) })) }
    }
    if (name === 'DescribeShareGroupOffsetsRequest') {
      if (this.shareError instanceof SourceError) throw this.shareError
      const groups = body.groups.map(({ groupId }) => {
        const { offset = -1, errorCode = 0 } = this.starts.get(groupId) ?? {}
        const partitions = [{ partitionIndex: 0, startOffset: offset, errorCode }]
        return { groupId, errorCode: this.shareError, topics: [{ topicName: 't', partitions }] }
      })
      return { groups }
    }
    const groups = body.groups.map(({ groupId }) => {
      if (this.starts.has(groupId)) return { groupId, errorCode: 0, topics: [] }
      const { offset = -1, errorCode = 0, metadata = 'm' } = this.commits.get(groupId) ?? {}
      const partitions = [{ partitionIndex: 0, committedOffset: offset, metadata, errorCode }]
      return { groupId, errorCode: 0, topics: ['t', 'unmirrored'].map((topic) => ({ name: topic, partitions })) }
    })
    this.onFetch()
    return { groups }
  }
}

describe('the copy of group offsets', () => {
  let world: World

  beforeEach(() => {
    world = new World()
    world.commits.set('g', { offset: 7 })
  })

  const isFinal = (): boolean => world.copier.report?.promotedTopicIds.includes(world.topicId) === true

  it('covers the matching groups that this broker coordinates, in mirrored topics', async () => {
    world.patterns = ['g*', 'other']
    world.commits.set('h', { offset: 1 }).set('other', { offset: 1 }).set('g-reset', { offset: -1 })
    await world.round()
    assert.deepEqual([world.copied(), world.shard.offsets.offsets.count], [[7, 'm'], 1])
    assert.deepEqual(world.copier.report, {
      ...{ partitions: [0], promotedTopicIds: [], groups: 1, skippedGroups: 0, skippedGroupNames: [] },
      copiedAt: '2026-01-01T00:00:00.000Z',
      settledGroups: [{ copiedAt: '2026-01-01T00:00:00.000Z', names: [] }],
    })
  })

  it('does not report a group as settled if one of its selected topics has no copy', async () => {
    world.selected = ['*']
    await world.round()
    await world.round()
    assert.deepEqual([world.copied(), world.copier.report?.settledGroups?.[0]?.names], [[7, 'm'], []])
  })

  it('reports as settled only the groups that already had all of their offsets', async () => {
    world.commits.set('busy', { offset: 1 }).set('ahead', { offset: 150 }).set('unstable', { offset: 1 })
    await world.round()
    world.commits.set('busy', { offset: 2 })
    world.commits.set('unstable', { offset: -1, errorCode: ErrorCode.UNSTABLE_OFFSET_COMMIT })
    await world.round()
    assert.deepEqual(world.copier.report?.settledGroups, [{ copiedAt: '2026-01-01T00:00:05.000Z', names: ['g'] }])
  })

  describe('for a group that resumes here (M19)', () => {
    const CLIENT = { clientId: 'c', clientHost: '/127.0.0.1', apiVersion: 1 }

    beforeEach(async () => {
      await world.round()
      world.commits.set('g', { offset: 9 })
    })

    function join(): void {
      const member = {
        groupId: 'g',
        memberId: 'm',
        memberEpoch: 0,
        instanceId: null,
        rackId: null,
        serverAssignor: null,
      }
      const subscription = { subscribedTopicNames: ['t'], subscribedTopicRegex: null, topicPartitions: [] }
      world.harness.run(
        world.shard.consumerGroupHeartbeat({ ...member, ...subscription, rebalanceTimeoutMs: 1000 }, CLIENT),
      )
    }

    /** Returns how long the request was held. */
    async function resume(groupId = 'g', kind: 'consumer' | 'share' = 'consumer'): Promise<number> {
      const startMs = world.time.monotonicMs()
      const answers: number[] = []
      void world.copier.refresh(kind, groupId, ['t']).then(() => answers.push(world.time.monotonicMs() - startMs))
      for (let stepMs = 0; answers[0] === undefined; stepMs = 100) await world.time.advance(stepMs)
      return answers[0]
    }

    it('is repeated at once, although the group has a member', async () => {
      join()
      assert.deepEqual([await resume(), world.copied()], [0, [9, 'm']])
    })

    it('is repeated for a group without members only after the promotion', async () => {
      assert.deepEqual([await resume(), world.copied()], [0, [7, 'm']])
      world.promote()
      assert.deepEqual([await resume(), world.copied()], [0, [9, 'm']])
    })

    it('covers a group that no round has seen, and a share group', async () => {
      world.promote()
      world.commits.set('new*', { offset: 3 })
      world.starts.set('q', { offset: 5 })
      await resume('new*')
      await resume('q', 'share')
      assert.deepEqual([world.copied('new*'), world.startOffset()], [[3, 'm'], 5])
    })

    it('needs no source once the group has committed here, or after a forced promotion', async () => {
      world.promote()
      world.isSourceDown = true
      const partitions = [{ partitionIndex: 0, committedOffset: 8, committedLeaderEpoch: 0, committedMetadata: '' }]
      const outsider = { groupId: 'g', generationIdOrMemberEpoch: -1, memberId: '', groupInstanceId: null }
      const topics = [{ name: 't', topicId: world.topicId, partitions }]
      world.harness.run(world.shard.commitOffsets({ ...outsider, retentionTimeMs: -1, topics }, CLIENT))
      assert.deepEqual([await resume(), world.copied()], [0, [8, '']])
      world.mirror = { ...world.mirror, offsetGap: 10 }
      assert.equal(await resume('h'), 0)
    })

    it('waits for a transaction’s offsets, and for the copy to reach them', async () => {
      join()
      world.commits.set('g', { offset: -1, errorCode: ErrorCode.UNSTABLE_OFFSET_COMMIT })
      world.time.schedule(500, () => world.commits.set('g', { offset: 150 }))
      world.time.schedule(950, () => (world.endOffset = 150))
      assert.deepEqual([await resume(), world.copied()], [1000, [150, 'm']])
    })

    it('is not undone by a slower round that began earlier', async () => {
      world.promote()
      const { promise, resolve } = Promise.withResolvers<undefined>()
      world.delay = promise
      await world.round()
      world.commits.set('g', { offset: 11 })
      await resume()
      resolve(undefined)
      await world.time.advance(0)
      assert.deepEqual([world.copied(), isFinal()], [[11, 'm'], true])
    })

    it('holds one request while the source is down, and then none for a while', async () => {
      world.promote()
      world.isSourceDown = true
      assert.deepEqual([await resume(), await resume(), await resume('h')], [REFRESH_PATIENCE_MS, 0, 0])
      await world.time.advance(REFRESH_PAUSE_MS)
      assert.equal(await resume(), REFRESH_PATIENCE_MS)
    })

    it('does not wait for a group that the source denies, and still serves the others', async () => {
      world.promote()
      world.deniedGroup = 'h'
      assert.deepEqual([await resume('h'), await resume(), world.copied()], [0, 0, [9, 'm']])
    })
  })

  it('does nothing without spec.groups, or once it is closed', async () => {
    world.patterns = []
    await world.round()
    world.copier.close()
    assert.deepEqual([world.copier.report, world.copied(), world.time.pendingCount], [undefined, [], 0])
  })

  it('caps an offset at the end of the copy, also after a promotion', async () => {
    world.commits.set('g', { offset: 150 })
    world.endOffset = 60
    await world.round()
    assert.deepEqual(world.copied(), [60, ''])
    world.promote()
    await world.round()
    assert.deepEqual(world.copied(), [100, ''])
  })

  for (const id of ['topicId', 'clusterId'] as const) {
    it(`takes nothing from a source whose ${id} changes during the round`, async () => {
      world.promote()
      world.starts.set('q', { offset: 5 })
      world.onFetch = () => (world.sourceIds[id] = 'new')
      await world.round()
      assert.deepEqual([world.copied(), world.startOffset(), isFinal()], [[], undefined, false])
    })
  }

  const doubts: Readonly<Record<string, () => unknown>> = {
    'from a source leader with which the copy was not compared': () => (world.onFetch = () => world.sourceEpoch++),
    'for a diverged partition': () => (world.mirror = { ...world.mirror, stopped: 'Diverged' }),
    'after a forced promotion': () =>
      (world.mirror = { ...world.mirror, state: 'promoted', endOffset: 9, offsetGap: 0 }),
  }
  for (const [doubt, cause] of Object.entries(doubts)) {
    it(`takes nothing ${doubt}`, async () => {
      world.starts.set('q', { offset: 5 })
      cause()
      await world.round()
      assert.deepEqual([world.copied(), world.startOffset()], [[], undefined])
    })
  }

  it('writes nothing after the shard has had another leader', async () => {
    world.promote()
    world.onFetch = () => (world.shardEpoch += 2)
    await world.round()
    assert.deepEqual([world.copied(), isFinal()], [[], false])
  })

  it('is final only after a round that began after the promotion, and stays so', async () => {
    world.onFetch = () => {
      world.commits.set('g', { offset: 100 })
      world.promote()
    }
    await world.round()
    assert.deepEqual([world.copied(), isFinal()], [[7, 'm'], false])
    await world.round()
    assert.deepEqual([world.copied(), isFinal()], [[100, 'm'], true])
    world.isSourceDown = true
    await world.round()
    assert.deepEqual([isFinal(), world.copier.report?.groups], [true, 1])
  })

  it('is not final while an offset is unstable, and its age grows although other groups are copied', async () => {
    await world.round()
    world.promote()
    world.commits.set('g', { offset: -1, errorCode: ErrorCode.UNSTABLE_OFFSET_COMMIT }).set('h', { offset: 3 })
    await world.round()
    await world.round()
    assert.deepEqual([world.copied(), world.copied('h'), isFinal()], [[7, 'm'], [3, 'm'], false])
    assert.equal(world.copier.ageMs, 2 * OFFSET_COPY_INTERVAL_MS)
    world.commits.set('g', { offset: 9 })
    await world.round()
    assert.deepEqual([world.copied(), isFinal(), world.copier.ageMs], [[9, 'm'], true, 0])
  })

  it('follows a group that the source does not list while its coordinator moves', async () => {
    await world.round()
    world.isListing = false
    world.commits.set('g', { offset: 8 })
    await world.round()
    assert.deepEqual(world.copied(), [8, 'm'])
  })

  it('waits for a local leader that does not answer', async () => {
    world.endOffset = undefined
    await world.round()
    assert.deepEqual([world.copied(), world.copier.report?.copiedAt], [[], undefined])
  })

  it('names the groups that it leaves alone, which do not hold up a promotion', async () => {
    await world.round()
    const commit = world.shard.offsets.offsets.get('g', 't', 0)
    assert.ok(commit)
    world.shard.offsets.offsets.put('g', 't', 0, { ...commit, offset: 2, isMirrored: false })
    world.patterns = ['g']
    world.promote()
    await world.round()
    assert.deepEqual([world.copied(), world.copier.report?.skippedGroupNames, isFinal()], [[2, 'm'], ['g'], true])
  })

  const faults: readonly (readonly [string, string, () => void])[] = [
    ['NotAuthorized', 'a denied group', () => (world.deniedGroup = 'h')],
    ['Unsupported', 'huge metadata', () => world.commits.set('h', { offset: 1, metadata: 'é'.repeat(20_000) })],
    [
      'Unsupported',
      'too many groups',
      () => {
        for (let i = 0; i < MAX_GROUPS; i++) world.commits.set(`g${i}`, { offset: -1 })
      },
    ],
  ]
  for (const [reason, fault, cause] of faults) {
    it(`reports ${fault}, copies the rest, and is not final`, async () => {
      world.commits.set('h', { offset: 1 })
      world.promote()
      cause()
      await world.round()
      assert.deepEqual([world.copier.report?.problem?.reason, world.copied(), isFinal()], [reason, [7, 'm'], false])
    })
  }

  describe('of a share group', () => {
    beforeEach(() => void world.starts.set('q', { offset: 5 }))

    function heartbeat(memberEpoch: number, topicName: string): void {
      const request = { groupId: 'q', memberId: 'm', memberEpoch, rackId: null, subscribedTopicNames: [topicName] }
      world.harness.run(world.shard.share.heartbeat(request, { clientId: 'c', clientHost: '/h', apiVersion: 1 }))
    }

    for (const pattern of ['*', 'q']) {
      it(`follows its start offset up to the end of the copy, for the pattern ${pattern}`, async () => {
        world.patterns = [pattern]
        await world.round()
        await world.round()
        const written = world.harness.log.filter(({ type }) => type === 'SharePartitionState')
        assert.deepEqual([world.startOffset(), written.length], [5, 1])
        world.isListing = false
        world.starts.set('q', { offset: 2 })
        await world.round()
        assert.equal(world.startOffset(), 2)
        world.starts.set('q', { offset: 150 })
        world.promote()
        await world.round()
        assert.deepEqual([world.startOffset(), isFinal()], [100, true])
      })
    }

    it('gives a leader the copied start offset, whatever epochs its log has', async () => {
      await world.round()
      const read = { partition: 0, leaderEpoch: 0, leaderEpochs: [{ epoch: 0, startOffset: 0 }] }
      assert.equal(world.shard.share.states.read('q', world.topicId, read).reply.startOffset, 5)
    })

    const uses: Readonly<Record<string, () => unknown>> = {
      'a member subscribes': () => heartbeat(0, 't'),
      'a leader has loaded it': () =>
        world.harness.run(
          world.shard.share.states.read('q', world.topicId, { partition: 0, leaderEpoch: 0, leaderEpochs: [] }),
        ),
      'it was reset here': () => {
        const topic = { topicName: 't', topicId: world.topicId, partitionCount: 1 }
        world.harness.run(world.shard.share.states.reset('q', [{ topic, partition: 0, startOffset: 5 }]))
      },
    }
    for (const [use, cause] of Object.entries(uses)) {
      it(`leaves it alone once ${use}`, async () => {
        await world.round()
        cause()
        world.starts.set('q', { offset: 9 })
        world.promote()
        await world.round()
        assert.deepEqual([world.startOffset(), world.copier.report?.skippedGroupNames, isFinal()], [5, ['q'], true])
      })
    }

    it('leaves it alone after a member has left, until its offsets are deleted', async () => {
      heartbeat(0, 't')
      heartbeat(-1, 't')
      await world.round()
      assert.equal(world.startOffset(), -1)
      world.harness.run(world.shard.share.states.delete('q'))
      heartbeat(0, 'another-topic')
      await world.round()
      assert.equal(world.startOffset(), 5)
    })

    it('leaves a consumer group of the same id alone', async () => {
      await world.round()
      world.starts.set('g', { offset: 9 })
      await world.round()
      assert.deepEqual([world.startOffset('g'), world.copier.report?.skippedGroupNames], [undefined, ['g']])
    })

    it('writes many partitions a part at a time', () => {
      const count = statesPerOperation('q') + 1
      const partitions = Array.from({ length: count }, (_, partition) => ({ partition, offset: 1, metadata: '' }))
      const topics = [{ name: 'wide', topicId: world.harness.topics.put('wide', count), partitions }]
      const commit = (): boolean => world.harness.run(world.shard.share.states.commitMirrored('q', topics)).isDone
      assert.deepEqual([commit(), commit(), world.shard.share.stateCount], [false, true, count])
    })

    const absences: Readonly<Record<string, () => unknown>> = {
      'lacks the API': () => (world.shareError = new SourceError('Unsupported', 'old')),
      'has share groups turned off': () => (world.shareError = ErrorCode.UNSUPPORTED_VERSION),
      'has no start offset': () => world.starts.set('q', { offset: -1 }),
    }
    for (const [absence, cause] of Object.entries(absences)) {
      it(`is final without share.version if the source ${absence}`, async () => {
        cause()
        world.promote()
        await world.round()
        assert.deepEqual(
          [world.copied(), isFinal(), world.copier.report?.problem, world.isShareVersionRequested],
          [[7, 'm'], true, undefined, false],
        )
      })
    }

    const obstacles: readonly (readonly [string, string | undefined, () => unknown])[] = [
      ['a timeout', 'SourceUnreachable', () => (world.shareError = new SourceError('SourceUnreachable', 'silent'))],
      ['a denial', 'NotAuthorized', () => (world.shareError = ErrorCode.GROUP_AUTHORIZATION_FAILED)],
      [
        "a partition's error",
        undefined,
        () => world.starts.set('q', { offset: -1, errorCode: ErrorCode.NOT_COORDINATOR }),
      ],
      ['held features', undefined, () => (world.areFeaturesHeld = true)],
      ['a full coordinator', 'Unsupported', () => (world.harness.shareTotals.stateCount = MAX_SHARE_STATES)],
    ]
    for (const [obstacle, reason, cause] of obstacles) {
      it(`is not final after ${obstacle}, and copies the other groups`, async () => {
        cause()
        world.promote()
        await world.round()
        assert.deepEqual(
          [world.copier.report?.problem?.reason, world.startOffset(), world.copied(), isFinal()],
          [reason, undefined, [7, 'm'], false],
        )
      })
    }
  })
})
