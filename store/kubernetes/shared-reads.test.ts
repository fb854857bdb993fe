import assert from 'node:assert/strict'
import { SharedReads } from './shared-reads.ts'

describe('reads that are shared', () => {
  let begun: { readonly what: string; readonly end: PromiseWithResolvers<string> }[]
  let reads: SharedReads
  const ask = (place: string, what: string): Promise<string> =>
    reads.ask(place, what, () => {
      const end = Promise.withResolvers<string>()
      begun.push({ what: `${place} ${what}`, end })
      return end.promise
    })
  const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

  beforeEach(() => {
    begun = []
    reads = new SharedReads()
  })

  it('gives nobody what was read before they asked, and all who wait the same', async () => {
    const first = ask('topics', 'all')
    const later = [ask('topics', 'all'), ask('topics', 'all')]
    await turn()
    assert.equal(begun.length, 1, 'one at a time')
    begun[0]?.end.resolve('old')
    assert.equal(await first, 'old')
    await turn()
    assert.equal(begun.length, 2)
    begun[1]?.end.resolve('new')
    assert.deepEqual(await Promise.all(later), ['new', 'new'])
    const last = ask('topics', 'all')
    assert.equal(begun.length, 3, 'nothing is under way: it begins at once')
    begun[2]?.end.resolve('newest')
    assert.equal(await last, 'newest')
  })

  it('goes on after a failure, one question after the other, and other places at once', async () => {
    const failing = ask('topics', 'all')
    const versions = ask('topics', 'versions')
    const whole = ask('topics', 'all')
    void ask('leases', 'all')
    assert.deepEqual(
      begun.map(({ what }) => what),
      ['topics all', 'leases all'],
    )
    begun[0]?.end.reject(new Error('no answer'))
    await assert.rejects(failing)
    await turn()
    assert.deepEqual(begun.at(-1)?.what, 'topics versions')
    begun.at(-1)?.end.resolve('v')
    assert.equal(await versions, 'v')
    await turn()
    begun.at(-1)?.end.resolve('w')
    assert.equal(await whole, 'w')
  })
})
