import assert from 'node:assert/strict'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import type { UnifiedLog } from './log/unified-log.ts'
import { BYTES_PER_PRODUCER_STATE } from './producer/producer-limit.ts'
import { append, batchOf, logConfig, ManualTime, openLog, openManager, TOPIC_ID } from './testing/log-fixture.ts'

const HOUR = 3_600_000
const firstBatch = (producerId: number, options: Parameters<typeof batchOf>[1] = {}) =>
  batchOf(1, { producerId, producerEpoch: 0, baseSequence: 0, ...options })
const idsOf = (log: UnifiedLog) => Array.from(log.activeProducers(), ({ producerId }) => producerId)

describe('the producers that a broker remembers', () => {
  let time: ManualTime
  beforeEach(() => (time = new ManualTime()))

  async function idsAfter(log: UnifiedLog, ms: number) {
    time.advance(ms)
    await log.deleteOldSegments()
    return idsOf(log)
  }

  for (const source of ['a snapshot', 'the log']) {
    it(`keep their age in ${source}, and can retry whatever their timestamps are`, async () => {
      const disk = new MemoryDisk()
      const log = await openLog(await openManager(disk))
      const timestamps = [time.wallMs(), 5, -1, time.wallMs() + 1000 * HOUR]
      for (const [id, timestamp] of timestamps.entries()) append(log, firstBatch(id, { timestamp }))
      append(log, firstBatch(4, { isTransactional: true }))
      await (source === 'the log' ? log.flush() : log.checkpoint())
      time.advance(20 * HOUR)
      const reopened = await openLog(await openManager(disk.powerLoss(), { time }))
      assert.equal(reopened.hasLateTransaction(HOUR), false)
      assert.deepEqual(await idsAfter(reopened, HOUR / 5), [0, 1, 2, 3, 4])
      assert.deepEqual(await idsAfter(reopened, 3 * HOUR), [0, 4])
      assert.deepEqual(await idsAfter(reopened, HOUR), [4])
    })
  }

  it('keep their age on a replica that catches up, but are new if it is in sync', async () => {
    const log = await openLog(await openManager(new MemoryDisk(), { time }))
    const batches = [0, 1].map((id) => firstBatch(id, { timestamp: 5, baseOffset: id, partitionLeaderEpoch: 0 }))
    log.appendAsFollower(Buffer.concat(batches), 0, false, 1)
    assert.deepEqual(await idsAfter(log, HOUR), [1])
  })

  it('stay within the limit, also at a start: the longest idle go, and no open transaction', async () => {
    const disk = new MemoryDisk()
    const manager = await openManager(disk, { time, producerStateBytes: 8 * BYTES_PER_PRODUCER_STATE })
    const [even, odd] = [await openLog(manager), await manager.createLog('t', 1, TOPIC_ID, logConfig)]
    for (let id = 0; id < 21; id++) {
      append(id % 2 === 0 ? even : odd, firstBatch(id, { isTransactional: id === 0, timestamp: time.wallMs() }))
      await manager.producerLimit.whenEnforced()
      assert.ok(manager.producerLimit.count <= 8)
      time.advance(1000)
    }
    assert.deepEqual([...idsOf(even), ...idsOf(odd)], [0, 16, 18, 20, 15, 17, 19])
    assert.equal(manager.producerLimit.evictedCount, 14)
    assert.equal(manager.producerLimit.lastEvictionMs, time.monotonicMs() - 1000)
    await manager.close(1)
    const smaller = await openManager(disk, { time, producerStateBytes: 4 * BYTES_PER_PRODUCER_STATE })
    assert.deepEqual([smaller.producerLimit.count, idsOf(await openLog(smaller))], [3, [0, 20]])
  })
})
