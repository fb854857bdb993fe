import assert from 'node:assert/strict'
import { silentLogger } from '../../../common/logger.ts'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import type { Topic, TopicStatus } from '../../../crds/types/topic.ts'
import type { Outcome } from '../work-queue.ts'
import { StatusWriter } from './status-writer.ts'

describe('the writer of Topic status', () => {
  let time: ManualTime
  let writer: StatusWriter
  /** The reason of `Ready` that each Topic should get. All have `Placed`. */
  let wanted: Map<string, string>
  let written: string[]
  let isBusy: boolean
  let outcome: Outcome

  const statusWith = (reason: string): TopicStatus => ({
    conditions: [{ type: 'Ready', status: 'True', reason, message: '', lastTransitionTime: '' }],
  })

  beforeEach(() => {
    time = new ManualTime()
    wanted = new Map()
    written = []
    isBusy = false
    outcome = 'done'
    writer = new StatusWriter({
      clock: time,
      timers: time,
      logger: silentLogger,
      shouldYield: () => isBusy,
      changeOf: (name) => {
        const reason = wanted.get(name)
        const topic = { metadata: { name }, status: statusWith('Placed') } as Topic
        return reason === undefined ? undefined : { topic, status: statusWith(reason) }
      },
      write: ({ topic: { metadata } }) => {
        written.push(metadata.name)
        if (outcome === 'done') wanted.delete(metadata.name)
        return Promise.resolve(outcome)
      },
    })
  })
  afterEach(() => writer.close())

  function change(name: string, reason = 'Placed'): void {
    wanted.set(name, reason)
    writer.add(name)
  }
  async function pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += 50) await time.advance(50)
  }

  it('writes one change at once', async () => {
    change('t')
    await time.advance(0)
    assert.deepEqual(written, ['t'])
  })

  it('writes a burst of 200 and then 20 a second, changes of Ready first', async () => {
    for (let i = 0; i < 500; i++) change(`t${i}`)
    change('offline', 'LeaderMissing')
    await pass(2000)
    assert.equal(written[0], 'offline')
    assert.ok(written.length > 220 && written.length <= 240, `${written.length} writes`)
    change('t499', 'LeaderMissing')
    await pass(100)
    assert.ok(written.includes('t499') && !written.includes('t300'))
    await pass(14_000)
    assert.deepEqual([written.length, wanted.size, writer.size], [501, 0, 0])
  })

  it('waits for elections, but not for ever, and skips what is no longer due', async () => {
    isBusy = true
    change('t')
    change('recovered')
    await pass(9000)
    assert.deepEqual(written, [])
    wanted.delete('recovered')
    await pass(1200)
    assert.deepEqual(written, ['t'])
  })

  it('reaches other Topics while urgent writes keep failing', async () => {
    outcome = 'retry'
    for (let i = 0; i < 30; i++) change(`refused${i}`, 'LeaderMissing')
    change('t')
    await pass(5000)
    assert.ok(written.includes('t'))
  })

  it('repeats a failed write after a pause', async () => {
    outcome = 'retry'
    change('t')
    await pass(400)
    outcome = 'done'
    assert.deepEqual(written, ['t'])
    await pass(400)
    assert.deepEqual([written, writer.size], [['t', 't'], 0])
  })
})
