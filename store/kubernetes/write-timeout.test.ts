import assert from 'node:assert/strict'
import { WriteTimeout } from './write-timeout.ts'

describe('WriteTimeout', () => {
  it('doubles with each write that times out, up to four times, and returns after a minute', () => {
    const timeout = new WriteTimeout()
    let nowMs = 0
    for (const expectedMs of [3500, 7000, 14_000, 14_000]) {
      assert.equal(timeout.currentMs(nowMs), expectedMs)
      timeout.record(nowMs, nowMs + expectedMs)
      nowMs += expectedMs
    }
    assert.equal(timeout.currentMs(nowMs + 60_000), 3500)
  })

  it('stays long while only some writes are slow', () => {
    const timeout = new WriteTimeout()
    for (let nowMs = 0; nowMs < 300_000; nowMs += 25_000) {
      timeout.record(nowMs, nowMs + 5000)
      timeout.record(nowMs + 5000, nowMs + 5010)
      assert.equal(timeout.currentMs(nowMs + 25_000), 10_000)
    }
  })
})
