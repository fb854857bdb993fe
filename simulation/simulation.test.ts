import assert from 'node:assert/strict'
import { simulate } from './simulation.ts'

describe('simulation', () => {
  it('repeats itself: one seed is one trace', async function () {
    this.timeout(60_000)
    for (const [seed, brokers] of [
      [1, 1],
      [1, 3],
      [6, 3],
    ] as const) {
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

  /** Each failed before a bug was fixed that it had found. */
  for (const [seed, brokers, bug] of [
    [52, undefined, 'a snapshot past the recovery point made the load forget all producers'],
    [2, 3, 'a follower told its leader an offset that it had not flushed'],
    [108, undefined, 'a commit went to a partition chosen by those known so far'],
  ] as const) {
    it(`passes with seed ${seed}: ${bug}`, async function () {
      this.timeout(60_000)
      const { violation } = await simulate({ seed, ...(brokers === undefined ? {} : { brokers }) })
      assert.equal(violation, undefined)
    })
  }
})
