import assert from 'node:assert/strict'
import { silentLogger } from '../../common/logger.ts'
import { randomInt, SeededRandom } from '../../common/random.ts'
import type { Broker } from '../../crds/types/broker.ts'
import type { PartitionEntry, PartitionSlice } from '../../crds/types/partition-slice.ts'
import type { Kind, ResourceStore, WatchEvent } from '../../store/resource-store.ts'
import type { Topic } from '../../crds/types/topic.ts'
import { MetadataCache, type MetadataDelta } from './metadata-cache.ts'
import type { ClusterState } from '../../crds/types/cluster-state.ts'

/** A store of which only the watches are used, fed by the test. */
class FedStore {
  readonly listeners = new Map<Kind, (event: never) => void>()
  readonly store = {
    watch: (kind: Kind, listener: (event: never) => void) => {
      this.listeners.set(kind, listener)
      return { close: () => undefined }
    },
  } as unknown as ResourceStore

  send<K extends Kind>(kind: K, event: WatchEvent<K>): void {
    this.listeners.get(kind)?.(event as never)
  }
}

const metadata = (name: string): Topic['metadata'] => ({
  name,
  namespace: 'default',
  uid: `uid-${name}`,
  resourceVersion: '1',
  generation: 1,
  creationTimestamp: '2026-01-01T00:00:00Z',
})

function entry(topicId: string, partitionEpoch: number, change: Partial<PartitionEntry> = {}): PartitionEntry {
  return {
    topicId,
    replicas: [0],
    brokerEpochs: [1],
    leader: 0,
    leaderEpoch: 0,
    isr: [0],
    elr: [],
    minIsr: 1,
    partitionEpoch,
    ...change,
  }
}

function slice(name: string, entries: Record<string, PartitionEntry>): PartitionSlice {
  return {
    apiVersion: 'ottla.dev/v1alpha1',
    kind: 'PartitionSlice',
    metadata: metadata(name),
    spec: { allocationEpoch: 0, entries },
  }
}

function topic(
  name: string,
  change: { deletionTimestamp?: string; topicId?: string; resourceVersion?: string } = {},
): Topic {
  const { topicId, ...meta } = change
  return {
    apiVersion: 'ottla.dev/v1alpha1',
    kind: 'Topic',
    metadata: { ...metadata(name), ...meta },
    spec: { partitions: 1, replicas: 1, config: {} },
    ...(topicId !== undefined && { status: { topicId } }),
  }
}

async function started(
  slices: PartitionSlice[] = [],
  topics: Topic[] = [],
): Promise<{ fed: FedStore; cache: MetadataCache; deltas: MetadataDelta[] }> {
  const fed = new FedStore()
  const cache = new MetadataCache(silentLogger)
  const isStarted = cache.start(fed.store)
  fed.send('Topic', { type: 'sync', items: topics })
  fed.send('ClusterState', { type: 'sync', items: [{ metadata: metadata('state'), spec: {} } as ClusterState] })
  for (const kind of ['Broker', 'ClientQuota', 'GroupConfig'] as const) {
    fed.send(kind, { type: 'sync', items: [] })
  }
  fed.send('PartitionSlice', { type: 'sync', items: slices })
  await isStarted
  const deltas: MetadataDelta[] = []
  cache.subscribe((delta) => deltas.push(delta))
  return { fed, cache, deltas }
}

describe('MetadataCache', () => {
  it('shows topics by name and id once their entries are seen', async () => {
    const { cache } = await started([slice('s1', { 'a-b-0': entry('X', 0), 'a-b-1': entry('X', 0) })])
    assert.equal(cache.topic('a-b')?.partitions.size, 2)
    assert.equal(cache.topicNameById('X'), 'a-b')
    assert.deepEqual(
      cache.topics().map(({ name }) => name),
      ['a-b'],
    )
  })

  it('ignores an entry that is older than the one it knows', async () => {
    const { fed, cache, deltas } = await started([slice('s1', { 'a-0': entry('X', 5, { leaderEpoch: 3 }) })])
    fed.send('PartitionSlice', { type: 'put', object: slice('s1', { 'a-0': entry('X', 4, { leaderEpoch: 2 }) }) })
    assert.equal(cache.partition('a', 0)?.leaderEpoch, 3)
    assert.equal(deltas.length, 0)
    fed.send('PartitionSlice', { type: 'put', object: slice('s1', { 'a-0': entry('X', 6, { leaderEpoch: 4 }) }) })
    assert.equal(cache.partition('a', 0)?.leaderEpoch, 4)
    assert.deepEqual([...(deltas[0]?.partitions ?? [])], ['a-0'])
  })

  it('takes a topic that was made again under the same name, though its epochs begin anew', async () => {
    const { fed, cache } = await started([slice('s1', { 'a-0': entry('X', 5) })])
    fed.send('PartitionSlice', { type: 'put', object: slice('s1', { 'a-0': entry('Y', 0) }) })
    assert.equal(cache.topic('a')?.topicId, 'Y')
    assert.equal(cache.topicNameById('X'), undefined)
    assert.equal(cache.topicNameById('Y'), 'a')
  })

  it('obeys an entry that is in two slices where it was seen first', async () => {
    const { fed, cache } = await started([slice('s1', { 'a-0': entry('X', 5) })])
    fed.send('PartitionSlice', { type: 'put', object: slice('s2', { 'a-0': entry('X', 9, { leader: 7 }) }) })
    assert.equal(cache.partition('a', 0)?.leader, 0)
    fed.send('PartitionSlice', { type: 'delete', object: slice('s2', {}) })
    assert.equal(cache.partition('a', 0)?.leader, 0)
  })

  it('takes a topic that was made again while the watch was away, though its new slice is told of first', async () => {
    const { fed, cache, deltas } = await started([slice('s1', {}), slice('s2', { 'a-0': entry('X', 5) })])
    fed.send('PartitionSlice', { type: 'put', object: slice('s1', { 'a-0': entry('Y', 0) }) })
    fed.send('PartitionSlice', { type: 'put', object: slice('s2', {}) })
    assert.equal(cache.topic('a')?.topicId, 'Y')
    assert.equal(cache.sliceOf('a-0'), 's1')
    assert.deepEqual([...(deltas.at(-1)?.partitions ?? [])], ['a-0'])
    fed.send('PartitionSlice', { type: 'put', object: slice('s2', { 'a-0': entry('Z', 0) }) })
    fed.send('PartitionSlice', { type: 'put', object: slice('s2', {}) })
    fed.send('PartitionSlice', { type: 'delete', object: slice('s1', {}) })
    assert.equal(cache.topic('a'), undefined)
  })

  it('drops what a relist no longer has, and moves entries between slices', async () => {
    const { fed, cache } = await started([slice('s1', { 'a-0': entry('X', 0), 'b-0': entry('Z', 0) })])
    fed.send('PartitionSlice', { type: 'sync', items: [slice('s2', { 'a-0': entry('X', 1) })] })
    assert.equal(cache.partition('a', 0)?.partitionEpoch, 1)
    assert.equal(cache.topic('b'), undefined)
    assert.equal(cache.topicNameById('Z'), undefined)
  })

  it('takes neither a terminating nor an absent Topic for a deletion', async () => {
    const { fed, cache } = await started()
    fed.send('Topic', { type: 'put', object: topic('a', { topicId: 'X', deletionTimestamp: 'now' }) })
    fed.send('Topic', { type: 'sync', items: [] })
    assert.deepEqual([cache.wasDeleted('X'), cache.isDeletionOrdered('X')], [false, false])
  })

  it('follows deletion records, except restored ones', async () => {
    const { fed, cache, deltas } = await started()
    const record = (stateUid: string, topics: Record<string, string>): boolean[] => {
      const spec = { clusterId: 'c', brokers: 1, config: {}, nextProducerId: 0, deletions: { stateUid, topics } }
      const object: ClusterState = { apiVersion: '', kind: 'ClusterState', metadata: metadata('ottla'), spec }
      fed.send('ClusterState', { type: 'put', object })
      return [cache.wasDeleted('X'), cache.isDeletionOrdered('X')]
    }
    assert.deepEqual(record('uid-before-the-restore', { X: 't' }), [false, false])
    assert.deepEqual(record('uid-ottla', { X: 't' }), [true, true])
    assert.deepEqual(deltas.at(-1)?.topics, new Set(['t']))
    assert.deepEqual(record('uid-ottla', {}), [true, false])
    fed.send('Topic', { type: 'put', object: topic('t', { topicId: 'X' }) })
    assert.equal(cache.wasDeleted('X'), false)
  })

  it('goes by the Topic that has a topic, whatever others of its name say', async () => {
    const { fed, cache, deltas } = await started()
    const config = { 'retention.ms': '1' }
    const owner = topic('t', { topicId: 'X' })
    const { metadata: meta, spec } = topic('t', { deletionTimestamp: '2026-01-01T00:00:00Z' })
    const duplicate = { ...owner, metadata: { ...meta, namespace: 'a', uid: 'other' }, spec: { ...spec, config } }
    const misnamed = { ...topic('another'), spec: { ...spec, topicName: 't', config } }
    fed.send('Topic', { type: 'put', object: owner })
    const { length } = deltas
    for (const object of [{ ...duplicate, status: {} }, misnamed, duplicate]) {
      fed.send('Topic', { type: 'put', object })
      assert.deepEqual(cache.topicConfig('t'), {})
    }
    fed.send('Topic', { type: 'delete', object: duplicate })
    fed.send('Topic', { type: 'sync', items: [duplicate, owner, misnamed] })
    assert.deepEqual([cache.topicResource('t')?.metadata.uid, cache.wasDeleted('X')], ['uid-t', false])
    assert.equal(deltas.length, length, 'nobody heard of a change')
    fed.send('Topic', { type: 'delete', object: owner })
    assert.deepEqual(cache.topicConfig('t'), config)
  })

  it('finds names that collide as metric names', async () => {
    const { cache, fed } = await started([slice('s1', { 'a.b-0': entry('X', 0) })])
    assert.equal(cache.topicNameColliding('a_b'), 'a.b')
    assert.equal(cache.topicNameColliding('a.b'), undefined)
    fed.send('PartitionSlice', { type: 'put', object: slice('s1', {}) })
    assert.equal(cache.topicNameColliding('a_b'), undefined)
  })

  it('counts a broker as alive only with its acknowledged incarnation', async () => {
    const { fed, cache } = await started()
    const broker = (incarnation: string, acknowledged: string): Broker => ({
      apiVersion: 'ottla.dev/v1alpha1',
      kind: 'Broker',
      metadata: metadata('broker-0'),
      spec: { brokerId: 0 },
      status: {
        incarnation,
        endpoints: { PLAINTEXT: { host: 'h', port: 1 } },
        acknowledged: { incarnation: acknowledged, brokerEpoch: 4 },
      },
    })
    fed.send('Broker', { type: 'put', object: broker('two', 'one') })
    assert.deepEqual(cache.aliveBrokers('PLAINTEXT'), [])
    fed.send('Broker', { type: 'put', object: broker('two', 'two') })
    assert.equal(cache.aliveBrokers('PLAINTEXT')[0]?.brokerId, 0)
    assert.deepEqual(cache.aliveBrokers('OTHER'), [])
  })

  it('counts a broker that the operator has fenced as dead, and one that wants to stop as alive', async () => {
    const { fed, cache } = await started()
    const broker = (status: 'True' | 'False', shuttingDown?: string): Broker => ({
      apiVersion: 'ottla.dev/v1alpha1',
      kind: 'Broker',
      metadata: metadata('broker-0'),
      spec: { brokerId: 0 },
      status: {
        incarnation: 'one',
        endpoints: { PLAINTEXT: { host: 'h', port: 1 } },
        acknowledged: { incarnation: 'one', brokerEpoch: 4 },
        conditions: [{ type: 'Fenced', status, reason: 'LeaseExpired', message: '', lastTransitionTime: '' }],
        ...(shuttingDown !== undefined && { shuttingDown }),
      },
    })
    fed.send('Broker', { type: 'put', object: broker('True') })
    assert.deepEqual(cache.aliveBrokers('PLAINTEXT'), [])
    assert.equal(cache.brokers()[0]?.isFenced, true)
    fed.send('Broker', { type: 'put', object: broker('False', 'one') })
    assert.equal(cache.aliveBrokers('PLAINTEXT').length, 1)
    assert.equal(cache.brokers()[0]?.isShuttingDown, true)
    fed.send('Broker', { type: 'put', object: broker('False', 'an earlier one') })
    assert.equal(cache.brokers()[0]?.isShuttingDown, false)
  })
})

describe('the partitions that MetadataCache lists', () => {
  const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index)
  let version = 0

  function owner(topicId: string, wanted: number, placed: number): Topic {
    const status = { topicId, slices: { any: range(wanted) }, placed: { timeline: 'uid-state', partitions: placed } }
    const spec = { partitions: wanted, replicas: 1, config: {} }
    return { ...topic('t', { resourceVersion: String(++version) }), spec, status }
  }

  function part(name: string, partitions: readonly number[], change: Partial<PartitionEntry> = {}): PartitionSlice {
    return slice(name, Object.fromEntries(partitions.map((index) => [`t-${index}`, entry('id', 0, change)])))
  }

  function leaders(cache: MetadataCache): (number | undefined)[] | undefined {
    const partitions = cache.listedTopic('t')?.partitions
    return partitions && range(partitions.size).map((index) => partitions.get(index)?.leader)
  }

  /** What the store holds after each write, while a topic is created, grown, retained, adopted, deleted and created again. */
  function history(random: SeededRandom) {
    let slices = range(4).map((index) => slice(`s${index}`, {}))
    const states = { slices: [slices], topics: [[]] as Topic[][], counts: new Set<string>(), last: '', deletedAt: 0 }
    const write = (index: number, change: (old: PartitionSlice['spec']['entries']) => typeof old): void => {
      slices = slices.map((old, at) => (at === index ? slice(old.metadata.name, change(old.spec.entries)) : old))
      states.slices.push(slices)
    }
    for (const topicId of ['first', 'second']) {
      states.deletedAt = states.slices.length
      for (const index of range(4)) write(index, () => ({}))
      let count = 0
      for (let steps = randomInt(random, 1, 3); steps > 0; steps--) {
        const partitionCount = count + randomInt(random, 1, 8)
        states.topics.push([owner(topicId, partitionCount, count)], [owner(topicId, partitionCount, partitionCount)])
        const places = Map.groupBy(range(partitionCount).slice(count), () => randomInt(random, 0, 3))
        for (const index of range(4))
          write(index, (old) => ({
            ...old,
            ...part('', places.get(index) ?? [], { topicId, partitionCount }).spec.entries,
          }))
        count = partitionCount
        states.counts.add((states.last = `${topicId} ${count}`))
        if (random.next() < 0.3) states.topics.push([], [topic('t')], [owner(topicId, 1, count)])
      }
      states.topics.push([])
    }
    return states
  }

  it('are a state that the topic had, whatever the order of watches, relists and the start', async () => {
    for (let seed = 0; seed < 300; seed++) {
      const random = new SeededRandom(seed)
      const { slices, topics, counts, last, deletedAt } = history(random)
      const startOf = ({ length }: unknown[]): number => (seed % 2 === 0 ? 0 : randomInt(random, 0, length - 1))
      let [slicesAt, topicsAt] = [startOf(slices), startOf(topics)]
      const { fed, cache } = await started(slices[slicesAt], topics[topicsAt])
      const shown = new Map<string, number>()
      let state = ''
      const check = (): void => {
        const topicId = cache.topic('t')?.topicId ?? ''
        const listed = leaders(cache) ?? []
        state = `${topicId} ${listed.length}`
        assert.ok(listed.length === 0 || counts.has(state), `seed ${seed}: ${state} never existed`)
        assert.ok(!listed.includes(undefined), `seed ${seed}: a gap`)
        if (state === 'first 0' && slicesAt >= deletedAt) return
        assert.ok(listed.length >= (shown.get(topicId) ?? 0), `seed ${seed}: shrunk to ${state}`)
        shown.set(topicId, listed.length)
      }
      check()
      cache.subscribe(check)
      const topicPace = random.next() * 0.9
      while (slicesAt < slices.length - 1) {
        while (random.next() < topicPace) fed.send('Topic', { type: 'sync', items: topics[++topicsAt] ?? [] })
        // A relist skips states, and reports the slices in any order.
        slicesAt = Math.min(slices.length - 1, slicesAt + (random.next() < 0.7 ? 1 : randomInt(random, 2, 12)))
        for (const object of slices[slicesAt]?.toSorted(() => random.next() - 0.5) ?? [])
          fed.send('PartitionSlice', { type: 'put', object })
      }
      assert.equal(state, last, `seed ${seed}`)
      assert.ok(
        leaders(cache)?.every((leader) => leader === 0),
        `seed ${seed}`,
      )
    }
  })

  it('include those whose entries were lost, without a leader, also after a restart', async () => {
    const [kept, lost] = [part('a', [0, 1]), part('b', [2])]
    const { fed, cache } = await started([kept, lost])
    fed.send('PartitionSlice', { type: 'delete', object: lost })
    assert.deepEqual(leaders(cache), [0, 0, -1])
    assert.deepEqual(leaders((await started([kept], [owner('id', 3, 3)])).cache), [0, 0, -1])
    fed.send('PartitionSlice', { type: 'put', object: lost })
    assert.deepEqual(leaders(cache), [0, 0, 0])
  })

  it('go back with a restore of etcd, once both watches show it', async () => {
    const added = part('b', [1, 2], { partitionCount: 3 })
    const events = [
      (fed: FedStore) => fed.send('PartitionSlice', { type: 'delete', object: added }),
      (fed: FedStore) => fed.send('Topic', { type: 'put', object: owner('id', 1, 1) }),
    ]
    for (const order of [events, events.toReversed()]) {
      const { fed, cache } = await started([part('a', [0], { partitionCount: 1 }), added], [owner('id', 3, 3)])
      for (const send of order) {
        assert.equal(leaders(cache)?.length, 3)
        send(fed)
      }
      assert.deepEqual(leaders(cache), [0])
    }
  })

  it('follow elections while the topic grows, also under an operator of an earlier release', async () => {
    const { fed, cache } = await started([part('a', [0]), part('b', [1])], [owner('id', 3, 1)])
    assert.deepEqual(leaders(cache), [0])
    cache.learnEntries(part('a', [0], { leader: 5, partitionEpoch: 1 }))
    assert.deepEqual(leaders(cache), [5])
    fed.send('PartitionSlice', { type: 'put', object: part('c', [2]) })
    assert.deepEqual(leaders(cache), [5, 0, 0])
  })

  it('are not replaced by a late change of a deleted predecessor', async () => {
    const { fed, cache } = await started([part('a', [1], { topicId: 'old' })])
    fed.send('PartitionSlice', { type: 'put', object: part('b', [0], { partitionCount: 1 }) })
    cache.learnEntries(part('a', [1], { topicId: 'old', partitionEpoch: 1 }))
    assert.deepEqual([cache.listedTopic('t')?.topicId, leaders(cache)], ['id', [0]])
  })
})
