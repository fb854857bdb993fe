import assert from 'node:assert/strict'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import { awaitCopy, coverageProblem, undiscoveredTopics } from './coverage.ts'

describe('the coverage of a comparison', () => {
  it('waits for a copy that follows, and counts what a stuck one lacks', async () => {
    const time = new ManualTime()
    const copies = [5, 0].map((step) => {
      const log = { end: 3, refresh: () => Promise.resolve(void (log.end += step)) }
      return log
    })
    const lacking = awaitCopy({ clock: time, timers: time }, [{ end: 20 }, { end: 10 }], copies, 10_000)
    await time.advance(20_000)
    assert.deepEqual([await lacking, copies[0]?.end], [7, 23])
  })

  it('includes the selected topics that the Mirror has not found yet', () => {
    const [topics, names] = [[{ name: 'a.old' }], ['a.old', 'a.new', 'a.tmp', 'b']]
    const selection = { topics: ['a.*'], excludeTopics: ['*.tmp'] }
    assert.deepEqual(undiscoveredTopics({ topics, selection }, names), ['a.new'])
    assert.equal(undiscoveredTopics({ topics }, names), undefined)
  })

  it('is a problem only where records may be missing', () => {
    const fine = { lacking: 0, isFollowing: true, isSample: true }
    const problem = (more: object): string =>
      coverageProblem([{ unchecked: 1, pendingOffsets: 1 }], { ...fine, ...more }) ?? ''
    assert.equal(problem({}), '')
    assert.match(problem({ lacking: 7 }), /7 offsets were not compared/)
    assert.match(problem({ isFollowing: false }), /open transaction/)
    assert.match(problem({ isSample: false }), /too many keys/)
  })
})
