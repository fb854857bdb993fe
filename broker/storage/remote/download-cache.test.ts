import assert from 'node:assert/strict'
import { setImmediate as turn } from 'node:timers/promises'
import { ManualTime } from '../testing/log-fixture.ts'
import { DownloadCache } from './download-cache.ts'

describe('the download cache', () => {
  let time: ManualTime
  let cache: DownloadCache
  let events: string[]

  beforeEach(() => {
    time = new ManualTime()
    cache = new DownloadCache(100, time)
    events = []
  })

  async function load(key: string, sizeBytes: number): Promise<void> {
    void cache.load(
      key,
      sizeBytes,
      () => Promise.resolve(events.push(`+${key}`)),
      () => events.push(`-${key}`),
    )
    await turn()
  }

  async function trimAfter(ms: number): Promise<void> {
    time.advance(ms)
    cache.trim()
    await turn()
  }

  it('downloads once, and makes a download wait until an entry is finished with or abandoned', async () => {
    for (const key of ['a', 'b', 'a', 'c', 'd']) await load(key, 40)
    assert.deepEqual(events, ['+a', '+b'])
    cache.touch('b', 40, true)
    await trimAfter(29_000)
    assert.deepEqual(events.slice(2), ['-b', '+c'])
    await trimAfter(1000)
    assert.deepEqual(events.slice(4), ['-a', '+d'])
    assert.equal(cache.sizeBytes, 80)
  })

  it('lets a trailer pass the records that wait', async () => {
    for (const key of ['a', 'b', 'c']) await load(key, 40)
    assert.equal(await cache.load('trailer', 10, () => Promise.resolve('index')), 'index')
    assert.deepEqual(events, ['+a', '+b'])
  })

  it('keeps unread entries for a slow reader', async () => {
    for (const key of ['a', 'b']) await load(key, 10)
    cache.touch('a', 10, true)
    await trimAfter(299_000)
    assert.deepEqual(events.slice(2), ['-a'])
    await trimAfter(1000)
    assert.equal(cache.sizeBytes, 0)
  })

  it('has less to spare after it has evicted unread bytes, until others are read or an hour has passed', async () => {
    await load('a', 80)
    await trimAfter(30_000)
    await trimAfter(300_000)
    assert.equal(cache.spareBytes, 20)
    await load('b', 40)
    cache.touch('b', 40, true)
    await trimAfter(0)
    assert.equal(cache.spareBytes, 26)
    await trimAfter(3_600_000)
    assert.equal(cache.spareBytes, 50)
  })

  it('admits what is larger than its budget alone', async () => {
    await load('a', 10)
    cache.touch('a', 10, true)
    await load('b', 500)
    assert.deepEqual(events, ['+a', '-a', '+b'])
    assert.ok(cache.spareBytes < 0)
  })

  it('keeps no failure, and bounds the waiting', async () => {
    await assert.rejects(
      cache.load('a', 100, () => Promise.reject(new Error('down'))),
      /down/,
    )
    await load('a', 100)
    assert.deepEqual(events, ['+a'])
    for (let i = 0; i < 1024; i++) void cache.load(`${i}`, 1, () => Promise.resolve())
    assert.throws(() => cache.load('b', 1, () => Promise.resolve()), { reason: 'Throttled' })
  })
})
