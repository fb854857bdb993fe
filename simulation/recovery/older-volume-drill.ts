/** A broker starts from an older copy of its volume, while the only other complete replica is down (R37). */
import assert from 'node:assert/strict'
import type { RecoveryDrill } from './recovery-drill.ts'

export async function olderVolume(drill: RecoveryDrill, end: 'a crash' | 'a clean stop' = 'a crash'): Promise<void> {
  await drill.createTopic('orders', { partitions: 1, assignments: [[0, 1, 2]] })
  await drill.fail(2)
  const copy = drill.broker(1).disk.copy()
  await drill.append('orders')
  await drill.createTopic('newer', { partitions: 1, assignments: [[0, 1, 2]] })
  await drill.commit('orders', 2)
  if (end === 'a crash') await drill.client.sleep(8000)
  else await new Promise<void>((resolve) => drill.broker(1).stop(resolve))
  for (const brokerId of [0, 1]) drill.broker(brokerId).crash(false)
  drill.broker(1).restoreDisk(copy)
  for (const brokerId of [1, 2]) drill.broker(brokerId).start()
  await drill.client.sleep(20_000)
  const entries = await drill.entries()
  assert.deepEqual(
    [entries['orders-0']?.leader, entries['newer-0']?.leader],
    [-1, -1],
    'an older copy of a volume does not lead',
  )
  drill.broker(0).start()
  await drill.write('orders')
  await drill.untilInSync()
  await drill.verify()
}
