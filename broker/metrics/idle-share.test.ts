import assert from 'node:assert/strict'
import { idleShare } from './idle-share.ts'

describe('the idle share of the event loop', () => {
  it('keeps its window for a second scraper, and forgets old load', () => {
    let times = { idle: 0, active: 0 }
    const read = idleShare(() => times)
    assert.equal(read(), 1)
    times = { idle: 0, active: 30_000 }
    assert.equal(read(), 0)
    times = { idle: 10_000, active: 30_000 }
    assert.equal(read(), 0.25)
    times = { idle: 30_000, active: 30_000 }
    assert.equal(read(), 1)
  })
})
