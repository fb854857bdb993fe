import assert from 'node:assert/strict'
import { SWEEP_STEP } from '../common/testing/exhaustive.ts'
import { simulate } from './simulation.ts'

describe('simulation', () => {
  it('repeats itself: one seed is one trace', async function () {
    this.timeout(60_000)
    const runs = [
      [6, 3],
      [1, 1],
      [1, 3],
    ] as const
    for (const [seed, brokers] of runs.filter((_, index) => index % SWEEP_STEP === 0)) {
      const first = await simulate({ seed, brokers, traceLines: 100_000 })
      const second = await simulate({ seed, brokers, traceLines: 100_000 })
      assert.deepEqual(second.trace, first.trace)
      assert.equal(second.hash, first.hash)
      assert.equal(second.summary, first.summary)
    }
  })

  it('differs from seed to seed', async function () {
    this.timeout(60_000)
    const hashes = new Set<string>()
    for (const seed of [1, 2, 3]) hashes.add((await simulate({ seed, brokers: 1 })).hash)
    assert.equal(hashes.size, 3)
  })
})
