import assert from 'node:assert/strict'
import { RecoveryDrill } from './recovery-drill.ts'

describe('a broker that starts from an older copy of its volume', function () {
  this.timeout(120_000)

  const stop = (drill: RecoveryDrill, brokerId: number): Promise<void> =>
    new Promise((resolve) => drill.broker(brokerId).stop(resolve))

  for (const end of ['a crash', 'a clean stop'] as const) {
    it(`does not lead in place of the replica that has the later records, after ${end}`, () =>
      RecoveryDrill.run(3, async (drill) => {
        await drill.createTopic('orders', { partitions: 1, assignments: [[0, 1, 2]] })
        await drill.fail(2)
        const copy = drill.broker(1).disk.copy()
        await drill.append('orders')
        await drill.createTopic('newer', { partitions: 1, assignments: [[0, 1, 2]] })
        await drill.commit('orders', 2)
        if (end === 'a crash') await drill.client.sleep(8000)
        else await stop(drill, 1)
        for (const brokerId of [0, 1]) drill.broker(brokerId).crash(false)
        drill.broker(1).restoreDisk(copy)
        for (const brokerId of [1, 2]) drill.broker(brokerId).start()
        await drill.client.sleep(20_000)
        const entries = await drill.entries()
        assert.deepEqual([entries['orders-0']?.leader, entries['newer-0']?.leader], [-1, -1])
        drill.broker(0).start()
        await drill.write('orders')
        await drill.untilInSync()
        await drill.verify()
      }))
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
