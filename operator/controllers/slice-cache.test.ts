import assert from 'node:assert/strict'
import { entryPointer, type PartitionSlice } from '../../crds/types/partition-slice.ts'
import type { ResourceStore } from '../../store/resource-store.ts'
import { entry } from '../../store/testing/store-contract.ts'
import { SliceCache } from './slice-cache.ts'
import { SliceEdits } from './slice-edits.ts'
import type { SliceView } from './slice-view.ts'
import { ref, World, wrapped } from './testing/world.ts'

describe('the slice cache', () => {
  let world: World
  let cache: SliceCache
  let reads: string[]
  let duringGet: () => Promise<void>

  beforeEach(async () => {
    world = await World.open()
    const { store } = world
    reads = []
    duringGet = () => Promise.resolve()
    const counting: ResourceStore = {
      ...wrapped(store, (_write, run) => run()),
      listMetadata: async (kind) => (await store.list(kind)).map(({ metadata }) => ({ metadata })),
      list: (kind) => {
        reads.push('all')
        return store.list(kind)
      },
      get: async (kind, at) => {
        reads.push(at.name)
        const found = await store.get(kind, at)
        await duringGet()
        return found
      },
    }
    cache = new SliceCache(counting)
    cache.apply({ type: 'sync', items: [await create('a'), await create('b'), await create('c')] })
  })
  afterEach(() => world.close())

  /** A slice with partition 0 of the topic of its name. */
  function create(name: string): Promise<PartitionSlice> {
    const spec = { allocationEpoch: 0, entries: { [`${name}-0`]: entry({ partitionEpoch: 0 }) } }
    return world.store.create({ kind: 'PartitionSlice', metadata: ref(name), spec })
  }
  function raise(name: string, value: number): Promise<PartitionSlice> {
    const path = `${entryPointer(`${name}-0`)}/partitionEpoch`
    return world.store.patch('PartitionSlice', ref(name), [{ op: 'replace', path, value }])
  }
  function epochs(view: SliceView = cache.view): Record<string, number> {
    return Object.fromEntries(view.unambiguous().map(([key, { partitionEpoch }]) => [key, partitionEpoch]))
  }
  async function edit(name: string): Promise<string | undefined> {
    const edits = new SliceEdits()
    for (const { key, entry: from } of cache.view.topic(name))
      edits.change(name, { key, from, to: from, reason: 'test' })
    return (await cache.edit(edits)).get(name)
  }

  it('reads only the slices that the watch has missed, and reports their topics', async () => {
    const changed: string[] = []
    cache.subscribe((_name, _slice, topicNames) => changed.push(...topicNames))
    await raise('a', 1)
    await world.store.delete('PartitionSlice', ref('b'))
    await create('d')
    const expected = { 'a-0': 1, 'c-0': 0, 'd-0': 0 }
    assert.deepEqual([epochs(await cache.read()), epochs()], [expected, expected])
    await cache.read()
    assert.deepEqual(reads, ['a', 'b', 'd'])
    assert.deepEqual(changed.sort(), ['a', 'b', 'd'])
  })

  it('lists all slices if it lacks most', async () => {
    for (let i = 0; i < 65; i++) await create(`new${i}`)
    assert.equal((await cache.read()).sliceCount, 68)
    assert.deepEqual(reads, ['all'])
  })

  it('keeps the result of a read apart from later events', async () => {
    const view = await cache.read()
    cache.apply({ type: 'put', object: await raise('a', 1) })
    view.put(await raise('b', 1))
    assert.deepEqual(epochs(view), { 'a-0': 0, 'b-0': 1, 'c-0': 0 })
    assert.deepEqual(epochs(), { 'a-0': 1, 'b-0': 0, 'c-0': 0 })
  })

  it('reads a slice that refused a patch again, and is not taken back by its late events', async () => {
    const late = await raise('a', 1)
    assert.deepEqual([await edit('a'), await edit('a')], ['again', 'applied'])
    cache.apply({ type: 'put', object: late })
    assert.equal(epochs()['a-0'], 2)
    cache.apply({ type: 'put', object: await raise('a', 5) })
    assert.equal(epochs()['a-0'], 5)
  })

  it('is not taken back by a reply that an event overtook', async () => {
    await raise('a', 1)
    duringGet = async () => cache.apply({ type: 'put', object: await raise('a', 2) })
    await cache.read()
    assert.equal(epochs()['a-0'], 2)
  })

  it('does not recreate a slice that is gone', async () => {
    await world.store.delete('PartitionSlice', ref('a'))
    assert.equal(await edit('a'), 'again')
    assert.deepEqual([cache.view.slice('a'), (await world.store.list('PartitionSlice')).length], [undefined, 2])
  })

  it('goes back with a restored store, by an event and by a read', async () => {
    const restored = cache.view.slice('a') ?? assert.fail()
    const spec = { allocationEpoch: 0, entries: { 'a-0': entry({ partitionEpoch: 9 }) } }
    const lost = { ...restored, metadata: { ...restored.metadata, generation: 9, resourceVersion: '99' }, spec }
    cache.apply({ type: 'put', object: lost })
    cache.apply({ type: 'put', object: restored })
    assert.equal(epochs()['a-0'], 0)
    cache.apply({ type: 'put', object: lost })
    await cache.read()
    assert.equal(epochs()['a-0'], 0)
  })
})
