import assert from 'node:assert/strict'
import { silentLogger } from '../../../common/logger.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import type { ClusterState } from '../../../crds/types/cluster-state.ts'
import {
  revisionOf,
  type MirrorReport,
  type MirrorSpec,
  type PartitionMirror,
  type TopicCopyReport,
} from '../../../crds/types/mirror.ts'
import type { PartitionEntry } from '../../../crds/types/partition-slice.ts'
import { SliceView } from '../slice-view.ts'
import { ref, untilAsync, World } from '../testing/world.ts'
import { reconcileMirrors, type MirrorView } from './mirror-controller.ts'
import { SliceCache } from '../slice-cache.ts'

const TOPIC_ID = 'L'.repeat(22)
const ORIGIN = { name: 'old', clusterId: 'source', topicId: 'S'.repeat(22) }
const STATE = { spec: { features: { 'mirror.version': 1 } } } as unknown as ClusterState
const QUIET: TopicCopyReport = { partitions: 1, lag: 0, quietPartitions: 1, caughtUpAt: '2026-01-01T00:00:00.000Z' }
/** Also a member of every object. */
const NAME = 'constructor'
const PLANNED = [{ topic: NAME }]
const STATUS = { subresource: 'status' } as const

function entryOf(leader: number): PartitionEntry {
  const epochs = { brokerEpochs: [1], leaderEpoch: 0, partitionEpoch: 0 }
  return { topicId: TOPIC_ID, replicas: [leader], leader, isr: [leader], elr: [], minIsr: 1, ...epochs }
}

describe('the Mirror controller', () => {
  let world: World
  beforeEach(async () => {
    world = await World.open()
    const { store } = world
    const spec = { source: { bootstrapServers: ['source:9092'] }, topics: ['*'] }
    await store.create({ kind: 'Mirror', metadata: ref('old'), spec })
    await world.createTopic(NAME, { partitions: 2, mirror: ORIGIN })
    await store.patch('Topic', ref(NAME), [{ op: 'add', path: '/status', value: { topicId: TOPIC_ID } }], STATUS)
    for (const id of [0, 1]) {
      await store.create({ kind: 'Broker', metadata: ref(`broker-${id}`), spec: { brokerId: id } })
      const entries = {
        [`${NAME}-${id}`]: { ...entryOf(id), mirror: { ...ORIGIN, state: 'following' as const } },
        [`__consumer_offsets-${id}`]: entryOf(id),
      }
      await store.create({ kind: 'PartitionSlice', metadata: ref(`s${id}`), spec: { allocationEpoch: 0, entries } })
    }
  })
  afterEach(() => world.close())

  const mirror = async () => (await world.store.get('Mirror', ref('old'))) ?? assert.fail()
  const edit = async (spec: Partial<MirrorSpec>) =>
    world.store.patch('Mirror', ref('old'), [
      { op: 'add', path: '/spec', value: { ...(await mirror()).spec, ...spec } },
    ])
  const view = async (): Promise<MirrorView> => ({
    mirrors: await world.store.list('Mirror'),
    brokers: await world.store.list('Broker'),
    topics: await world.store.list('Topic'),
    slices: SliceView.of(await world.store.list('PartitionSlice')),
  })
  const reconcile = async (watched?: MirrorView) =>
    reconcileMirrors(
      { store: world.store, slices: new SliceCache(world.store), clock: new ManualTime(), logger: silentLogger },
      watched ?? (await view()),
      STATE,
    )
  const topicStatus = async () => {
    for (let pass = 0; pass < 2; pass++) assert.equal(await reconcile(), 'done')
    return (await mirror()).status?.topics?.[0] ?? assert.fail()
  }
  const mirrors = async () => [(await world.entry(`${NAME}-0`)).mirror, (await world.entry(`${NAME}-1`)).mirror]

  async function report(id: number, copy: Partial<TopicCopyReport> = {}, rest: Partial<MirrorReport> = {}) {
    const revision = revisionOf(await mirror())
    const discovery = id === 0 && { discovery: { revision, problems: {} } }
    const old = { revision, topics: { [NAME]: { ...QUIET, ...copy } }, ...discovery, ...rest }
    const value = { incarnation: 'i', acknowledged: { incarnation: 'i', brokerEpoch: 1 }, mirrors: { old } }
    await world.store.patch('Broker', ref(`broker-${id}`), [{ op: 'add', path: '/status', value }], STATUS)
  }

  async function setMirror(id: number, change: Partial<PartitionMirror>) {
    const entry = await world.entry(`${NAME}-${id}`)
    const value = { ...entry, mirror: { ...entry.mirror, ...change }, partitionEpoch: entry.partitionEpoch + 1 }
    await world.store.patch('PartitionSlice', ref(`s${id}`), [
      { op: 'add', path: `/spec/entries/${NAME}-${id}`, value },
    ])
  }

  it('sums up the leaders, and never shows an unknown lag as zero', async () => {
    await report(0, { lag: 3 })
    await report(1, {}, { topics: {} })
    assert.deepEqual(await topicStatus(), { name: NAME, state: 'Following', partitions: 2, blockedBy: 'NoReport' })
    assert.deepEqual((await mirror()).status?.summary, { topics: 1, promoted: 0 })
    await report(1, { lag: 4, caughtUpAt: '2025-01-01T00:00:00.000Z' })
    assert.equal((await topicStatus()).caughtUpAt, '2025-01-01T00:00:00.000Z')
    assert.deepEqual((await mirror()).status?.summary, { topics: 1, promoted: 0, lag: 7 })
  })

  it('holds a planned promotion until nothing blocks it', async () => {
    await edit({ promote: PLANNED })
    const problem = { reason: 'SourceUnreachable', message: 'down' } as const
    const offsets = { partitions: [0], promotedTopicIds: [], groups: 0, skippedGroups: 0, skippedGroupNames: [] }
    const cases: [Partial<TopicCopyReport>, Partial<MirrorReport>, string][] = [
      [{ problem }, {}, 'Problem'],
      [{}, { discovery: { problem, problems: {} } }, 'Problem'],
      [{}, { offsets: { ...offsets, problem } }, 'Problem'],
      [{}, { revision: 'earlier' }, 'NoReport'],
      [{}, { discovery: { revision: 'earlier', problems: {} } }, 'NoReport'],
      [{ partitions: 2, quietPartitions: 2 }, {}, 'NoReport'],
      [{ lag: 1 }, {}, 'Lagging'],
      [{ openTransactions: 1 }, {}, 'OpenTransactions'],
      [{ quietPartitions: 0 }, {}, 'SourceActive'],
    ]
    await report(1)
    for (const [copy, rest, expected] of cases) {
      await report(0, copy, rest)
      const { state, blockedBy } = await topicStatus()
      assert.deepEqual([state, blockedBy], ['Following', expected])
    }
    await report(0)
    assert.equal((await topicStatus()).blockedBy, 'Sealing')
    assert.deepEqual(await mirrors(), Array(2).fill({ ...ORIGIN, state: 'sealing' }))
    assert.equal((await world.topic(NAME))?.spec.mirror, undefined)
  })

  it('shows lost offsets without any report, and after the promotion', async () => {
    for (const id of [0, 1]) await setMirror(id, { lostOffsets: 25 })
    assert.equal((await topicStatus()).lostOffsets, 50)
    for (const id of [0, 1]) await setMirror(id, { state: 'promoted' })
    assert.partialDeepStrictEqual(await topicStatus(), { state: 'Promoted', lostOffsets: 50 })
  })

  it('names a partition that has no leader here', async () => {
    const value = { ...(await world.entry(`${NAME}-1`)), leader: -1, leaderEpoch: 1, partitionEpoch: 1 }
    await world.store.patch('PartitionSlice', ref('s1'), [{ op: 'add', path: `/spec/entries/${NAME}-1`, value }])
    assert.equal((await topicStatus()).problem?.reason, 'PartitionOffline')
  })

  it('names an open transaction that blocks a promotion', async () => {
    await edit({ promote: PLANNED })
    await report(0)
    await report(1, { openTransactions: 1, openTransaction: { partition: 1, producerId: 7, firstOffset: 42 } })
    await reconcile()
    assert.match((await mirror()).status?.conditions?.[1]?.message ?? '', /producer 7 in partition 1 from offset 42/)
  })

  it('waits for a partition that its watch has not shown yet', async () => {
    await edit({ promote: PLANNED })
    for (const id of [0, 1]) await report(id)
    const stale = await view()
    await world.store.patch('Topic', ref(NAME), [{ op: 'add', path: '/spec/partitions', value: 3 }])
    await reconcile(stale)
    const { state, blockedBy } = await topicStatus()
    assert.deepEqual([state, blockedBy], ['Following', 'PartitionsMissing'])
  })

  it('promotes a stopped topic only by force, without any report', async () => {
    await setMirror(1, { stopped: 'Diverged' })
    await edit({ promote: PLANNED, groups: ['*'] })
    assert.equal((await topicStatus()).state, 'Stopped')
    assert.equal((await mirror()).status?.conditions?.[0]?.reason, 'Diverged')
    await edit({ promote: [{ topic: NAME, mode: 'Forced' }] })
    assert.equal((await topicStatus()).state, 'Promoting')
    assert.deepEqual((await mirrors())[1], { ...ORIGIN, state: 'sealing', offsetGap: 10_000_000, stopped: 'Diverged' })
    for (const id of [0, 1]) await setMirror(id, { state: 'promoted' })
    assert.equal((await topicStatus()).state, 'Promoted')
  })

  it('widens the default gap for the lag that was known before the source went down', async () => {
    for (const id of [0, 1]) await report(id, { lag: 20_000_000 })
    assert.equal((await topicStatus()).lag, 40_000_000)
    await report(0, { partitions: 0 })
    for (let i = 0; i < 2; i++) {
      const { lag, lastKnownLag } = await topicStatus()
      assert.deepEqual([lag, lastKnownLag], [undefined, 40_000_000])
    }
    await edit({ promote: [{ topic: NAME, mode: 'Forced' }] })
    await reconcile()
    assert.equal((await mirrors())[0]?.offsetGap, 80_000_000)
  })

  it('completes a promotion that has begun, even without the Mirror', async () => {
    await setMirror(0, { state: 'promoted', offsetGap: 5, endOffset: 9 })
    await world.store.delete('Mirror', ref('old'))
    await reconcile()
    assert.deepEqual((await mirrors())[1], { ...ORIGIN, state: 'sealing', offsetGap: 5 })
  })

  it('shows Promoted once every coordinator has copied the final offsets, and from then on', async () => {
    await edit({ promote: PLANNED, groups: ['*'] })
    const offsets = { promotedTopicIds: [TOPIC_ID], groups: 1, skippedGroups: 0, skippedGroupNames: [] }
    for (const id of [0, 1]) await setMirror(id, { state: 'promoted' })
    for (const id of [0, 1]) {
      assert.equal((await topicStatus()).blockedBy, 'GroupOffsets')
      await report(id, {}, { offsets: { ...offsets, partitions: [id] } })
    }
    assert.equal((await topicStatus()).state, 'Promoted')
    await report(1)
    assert.equal((await topicStatus()).state, 'Promoted')
  })

  it('names a promotion of a topic that is no copy', async () => {
    await edit({ promote: [{ topic: 'a-typo' }] })
    const { name, state, problem } = await topicStatus()
    assert.deepEqual([name, state, problem?.reason], ['a-typo', 'NotCopied', 'TopicNotFound'])
    const conditions = (await mirror()).status?.conditions?.map(({ type, status }) => `${type}=${status}`)
    assert.deepEqual(conditions, ['Ready=False', 'Promoted=False'])
  })
})

describe('a Topic that declares itself a copy', () => {
  it("is one only in the cluster's own namespace, whose users may read the source", async () => {
    const world = await World.open()
    try {
      world.startControllers()
      await world.startBroker(0)
      const spec = { partitions: 1, replicas: 1, config: {}, mirror: ORIGIN }
      await world.createTopic('own', spec)
      await world.store.create({ kind: 'Topic', metadata: { namespace: 'tenant', name: 'foreign' }, spec })
      await untilAsync(async () => (await world.entries()).size === 2)
      assert.deepEqual((await world.entry('own-0')).mirror, { ...ORIGIN, state: 'following' })
      assert.equal((await world.entry('foreign-0')).mirror, undefined)
    } finally {
      await world.close()
    }
  })
})
