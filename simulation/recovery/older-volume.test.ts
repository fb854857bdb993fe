import assert from 'node:assert/strict'
import { olderVolume } from './older-volume-drill.ts'
import { RecoveryDrill } from './recovery-drill.ts'

describe('a broker that starts from an older copy of its volume', function () {
  this.timeout(120_000)

  for (const end of ['a crash', 'a clean stop'] as const) {
    it(`does not lead in place of the replica that has the later records, after ${end}`, () =>
      RecoveryDrill.run(3, (drill) => olderVolume(drill, end)))
  }

  it('leads again if it has the only replica, and is complete from then on', () =>
    RecoveryDrill.run(1, async (drill) => {
      const node = drill.broker(0)
      await drill.createTopic('orders', { partitions: 1, replicas: 1 })
      const copy = node.disk.copy()
      await drill.client.sleep(8000)
      node.crash(false)
      node.restoreDisk(copy)
      for (const isOlder of [true, false]) {
        node.start()
        await drill.verify()
        const [broker] = await drill.store.list('Broker')
        assert.equal(broker?.status?.lost?.tails.includes('orders-0') ?? false, isOlder)
        node.crash(true)
      }
    }))
})
