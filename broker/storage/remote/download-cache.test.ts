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
    cache = new DownloadCache(100, time, time)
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

  it('downloads once, and makes a download wait until an entry is finished with or idle', async () => {
    for (const key of ['a', 'b', 'a', 'c', 'd']) await load(key, 50)
    assert.deepEqual(events, ['+a', '+b'])
    cache.touch('b', true)
    await turn()
    assert.deepEqual(events.slice(2), ['-b', '+c'])
    time.advance(2000)
    await turn()
    assert.deepEqual(events.slice(4), ['-a', '+d'])
    assert.equal(cache.sizeBytes, 100)
  })

  it('keeps unread entries for a slow reader', async () => {
    for (const key of ['a', 'b']) await load(key, 10)
    cache.touch('a', true)
    time.advance(30_000)
    cache.trim()
    assert.deepEqual(events.slice(2), ['-a'])
    time.advance(60_000)
    cache.trim()
    assert.equal(cache.sizeBytes, 0)
  })

  it('admits what is larger than its budget alone', async () => {
    await load('a', 10)
    cache.touch('a', true)
    await load('b', 500)
    assert.deepEqual(events, ['+a', '-a', '+b'])
    assert.equal(cache.hasRoom, false)
  })

  it('keeps no failure, and bounds the waiting', async () => {
    await assert.rejects(
      cache.load('a', 100, () => Promise.reject(new Error('down'))),
      /down/,
    )
    await load('a', 100)
    assert.deepEqual(events, ['+a'])
    for (let i = 0; i < 1024; i++) void cache.load(`${i}`, 1, () => Promise.resolve())
    await assert.rejects(
      cache.load('b', 1, () => Promise.resolve()),
      { reason: 'Throttled' },
    )
  })
})
