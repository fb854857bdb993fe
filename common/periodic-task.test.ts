import assert from 'node:assert/strict'
import { PeriodicTask } from './periodic-task.ts'
import { ManualTime } from './testing/manual-time.ts'
import { sleep } from './timers.ts'

describe('PeriodicTask', () => {
  let time: ManualTime
  let startTimes: number[]

  beforeEach(() => {
    time = new ManualTime()
    startTimes = []
  })

  const record = (): void => void startTimes.push(time.monotonicMs())
  const takeLong = (): Promise<void> => {
    record()
    return sleep(time, 25)
  }

  it('reads its period before each wait', async () => {
    let periodMs = 10
    new PeriodicTask(time, () => periodMs, record).start()
    await time.advance(15)
    periodMs = 50
    await time.advance(60)
    assert.deepEqual(startTimes, [10, 20, 70])
  })

  it('waits for the delay that a run returns', async () => {
    new PeriodicTask(time, 10, () => takeLong().then(() => 100)).start()
    await time.advance(200)
    assert.deepEqual(startTimes, [10, 135])
  })

  it('can be brought forward, but never overlaps itself', async () => {
    const task = new PeriodicTask(time, 10, takeLong).start().start(2)
    await time.advance(5)
    task.start(0).runNow()
    await time.advance(40)
    assert.deepEqual(startTimes, [2, 37])
  })

  it('waits for the run under way when it is closed, and does not run again', async () => {
    const task = new PeriodicTask(time, 10, takeLong)
    task.runNow()
    const closedAt = task.close().then(() => time.monotonicMs())
    await time.advance(100)
    task.start().runNow()
    assert.deepEqual([await closedAt, startTimes, time.pendingCount], [25, [0], 0])
  })

  it('does not hide the failure of a run', async () => {
    const task = new PeriodicTask(time, 10, () => Promise.reject(new Error('failed')))
    task.runNow()
    await assert.rejects(task.close(), /failed/)
  })
})
