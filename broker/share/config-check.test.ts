import assert from 'node:assert/strict'
import { silentLogger } from '../../common/logger.ts'
import { ManualTime, settle } from '../../common/testing/manual-time.ts'
import { ConfigCheck, type ConfigCheckOptions } from './config-check.ts'

describe("the check of a share group's config", () => {
  const EARLIEST = { 'share.auto.offset.reset': 'earliest' }

  function checkOf(cached: Record<string, string>) {
    const reads: PromiseWithResolvers<unknown>[] = []
    const get = () => {
      reads.push(Promise.withResolvers())
      return reads.at(-1)?.promise
    }
    const store = { namespace: 'n', get } as unknown as ConfigCheckOptions['store']
    const time = new ManualTime()
    const metadata = { groupConfig: () => cached }
    return { reads, time, check: new ConfigCheck({ store, metadata, clock: time, timers: time, logger: silentLogger }) }
  }

  it('compares the cache with the store', async () => {
    for (const [cached, stored, expected] of [
      [{}, undefined, 'current'],
      [EARLIEST, { spec: { config: EARLIEST } }, 'current'],
      [{}, { spec: { config: EARLIEST } }, 'stale'],
      [EARLIEST, undefined, 'stale'],
      [{}, new Error('unavailable'), 'unknown'],
    ] as const) {
      const { reads, check } = checkOf(cached)
      const result = check.freshnessOf('g')
      await settle()
      if (stored instanceof Error) reads[0]?.reject(stored)
      else reads[0]?.resolve(stored)
      assert.equal(await result, expected)
    }
  })

  it('pauses after a read, for longer if the store is slow', async () => {
    for (const [readMs, pauseMs] of [
      [2, 40],
      [300, 500],
    ] as const) {
      const { reads, time, check } = checkOf({})
      const first = check.freshnessOf('g')
      await settle()
      await time.advance(readMs)
      reads[0]?.resolve(undefined)
      await first
      void check.freshnessOf('g')
      await time.advance(pauseMs - 1)
      assert.equal(reads.length, 1)
      await time.advance(1)
      assert.equal(reads.length, 2)
    }
  })

  it('shares reads, but none that began before the call', async () => {
    const { reads, check } = checkOf({})
    const first = check.freshnessOf('g')
    await settle()
    const later = [check.freshnessOf('g'), check.freshnessOf('g')]
    reads[0]?.resolve(undefined)
    await settle()
    reads[1]?.resolve({ spec: { config: EARLIEST } })
    assert.deepEqual([await Promise.all([first, ...later]), reads.length], [['current', 'stale', 'stale'], 2])
  })
})
