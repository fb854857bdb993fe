import assert from 'node:assert/strict'
import { ManualTime } from '../../../common/testing/manual-time.ts'
import type { PartitionEntry } from '../../../crds/types/partition-slice.ts'
import type { Topic } from '../../../crds/types/topic.ts'
import { entry } from '../../../store/testing/store-contract.ts'
import { LeaderEvents } from './leader-events.ts'

describe('the Events for leader changes', () => {
  let time: ManualTime
  let events: LeaderEvents
  let told: string[]

  beforeEach(() => {
    time = new ManualTime()
    told = []
    const topic = (name: string) => ({ metadata: { name }, status: { topicId: name } }) as Topic
    events = new LeaderEvents({
      clock: time,
      timers: time,
      topics: { named: (name) => [topic('rival'), topic(name)] },
      notices: { tell: ({ metadata }, { type, message }) => told.push(`${metadata.name} ${type} ${message}`) },
    })
    events.task.start()
  })
  afterEach(() => events.task.close())

  function elect(topicId: string, partition: number, fields: Partial<PartitionEntry> = {}, isConfirmed = true): void {
    const from = entry({ topicId, leader: 1, leaderEpoch: 0 })
    const to = { ...from, leader: 2, leaderEpoch: 1, ...fields }
    events.add({ slice: 's', changes: [{ key: `${topicId}-${partition}`, from, to, reason: 'why' }], isConfirmed })
  }

  it('name the partition, the brokers and the reason, on the Topic that has the topic', async () => {
    elect('t', 3)
    elect('u', 0, { leader: -1 })
    elect('same', 0, { leader: 1 })
    elect('unconfirmed', 0, {}, false)
    await time.advance(1000)
    assert.deepEqual(told, [
      't Normal Since 2026-01-01T00:00:00.000Z: partition 3, leader 1 -> 2: why',
      'u Warning Since 2026-01-01T00:00:00.000Z: partition 0, leader 1 -> none: why',
    ])
  })

  it('merge what happens within 30 s, without hiding an unclean election', async () => {
    elect('t', 0)
    await time.advance(1000)
    for (let partition = 0; partition < 100; partition++) elect('t', partition, partition === 0 ? { unclean: 1 } : {})
    await time.advance(29_000)
    assert.equal(told.length, 1)
    await time.advance(1000)
    assert.match(told[1] ?? '', /^t Warning .*unclean elections \(1\); 92 earlier changes [^;]*; partition 92,/)
  })

  it('come at five a second, until every topic has had one', async () => {
    for (let index = 0; index < 40; index++) elect(`t${index}`, 0)
    await time.advance(2000)
    assert.equal(told.length, 10)
    await time.advance(60_000)
    assert.equal(told.length, 40)
  })
})
