import assert from 'node:assert/strict'
import { ManualTime } from '../../common/testing/manual-time.ts'
import { StallDetector } from './stall-detector.ts'

describe('StallDetector', () => {
  it('tells work that hangs from work that goes on, and from none', async () => {
    const time = new ManualTime()
    const stalls = new StallDetector(time, 100)
    const after = async (ms: number, progress: string | undefined): Promise<boolean> => {
      await time.advance(ms)
      return stalls.isStalled(progress)
    }
    assert.equal(await after(1000, 'a'), false, 'nobody had asked before')
    assert.equal(await after(99, 'a'), false)
    assert.equal(await after(1, 'a'), true)
    assert.equal(await after(1000, 'b'), false)
    assert.equal(await after(1000, undefined), false)
    assert.equal(await after(1000, undefined), false)
    assert.equal(await after(50, 'b'), false)
    assert.equal(await after(100, 'b'), true)
  })
})
