import assert from 'node:assert/strict'
import { InlineKernel } from '../testing/inline-kernel.ts'
import { MemoryDisk } from '../../../common/testing/memory-disk.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import { baseOffsets, batchOf, logConfig, openLog, openManager, readAll } from '../testing/log-fixture.ts'
import { consume, replicate, write } from '../testing/transaction-fixture.ts'
import type { LogConfig } from './log-config.ts'
import type { UnifiedLog } from './unified-log.ts'

const INDEX = '/data/t-0/00000000000000000000.txnindex'

async function open(config: Partial<LogConfig> = {}, disk = new MemoryDisk()) {
  const manager = await openManager(disk, { config, cleanerKernel: new InlineKernel() })
  return { disk, manager, log: await openLog(manager, config) }
}

/** `script`: steps of `producerId:key` or `producerId:MARKER`. */
async function play(log: UnifiedLog, script: string): Promise<void> {
  for (const step of script.trim().split(' ')) write(log, Number(step[0]), step.slice(2))
  await replicate(log)
}

describe('a transactional log', () => {
  it('holds the last stable offset until the marker is replicated, within the log', async () => {
    const { log } = await open()
    await play(log, '1:a 1:COMMIT 1:b 1:c')
    assert.equal(log.lastStableOffset, 2)
    await log.deleteRecordsBefore(3, 'test')
    write(log, 1, 'ABORT')
    await log.flush()
    assert.equal(log.lastStableOffset, 3)
    await replicate(log)
    assert.deepEqual([log.lastStableOffset, await consume(log)], [5, []])
  })

  it('orders interleaved transactions in one follower append', async () => {
    const [{ log }, { log: follower }] = [await open(), await open()]
    await play(log, '1:a 2:b 1:ABORT 1:c')
    follower.appendAsFollower(await readAll(log), 0)
    await replicate(follower)
    assert.equal(follower.lastStableOffset, 1)
    assert.deepEqual(await follower.abortedTransactions(0, 1), [
      { producerId: 1, firstOffset: 0, lastOffset: 2, lastStableOffset: 1 },
    ])
  })

  it("writes an index only for aborts, in Kafka's format", async () => {
    const { log, disk } = await open()
    await play(log, '7:a 7:COMMIT')
    await log.checkpoint()
    assert.equal(disk.peek(INDEX), undefined)
    await play(log, '7:a 7:ABORT')
    await log.checkpoint()
    assert.equal(
      disk.peek(INDEX)?.toString('hex'),
      `0000${['7', '2', '3', '4'].map((n) => n.padStart(16, '0')).join('')}`,
    )
  })

  it('reads and truncates index pages that are no longer in memory', async () => {
    const { log, disk, manager } = await open()
    await play(log, '1:a 1:ABORT '.repeat(300))
    await log.checkpoint()
    assert.deepEqual(await consume(log, 5000), [])
    await log.truncateTo(301)
    assert.equal(log.lastStableOffset, 300)
    await play(log, '1:COMMIT 1:b 1:ABORT')
    await manager.close({ brokerEpoch: 1 })
    assert.equal(disk.peek(INDEX)?.length, 151 * 34)
    assert.deepEqual(await consume((await open({}, disk)).log, 5000), [300])
  })

  it('reads again when a truncation comes between the batches and the index', async () => {
    const { log } = await open()
    await play(log, '1:a 1:ABORT '.repeat(200))
    await log.checkpoint()
    const [, offsets] = await Promise.all([log.truncateTo(4), consume(log, 5000)])
    assert.deepEqual(offsets, [])
  })

  it('keeps the last stable offset at or below an open transaction throughout a truncation', async () => {
    const { log } = await open()
    await play(log, '1:a 1:COMMIT 1:b 2:c 2:COMMIT 1:d')
    const seen = new Set<number>()
    const truncated = log.truncateTo(5).then(() => true)
    while (!(await Promise.race([truncated, Promise.resolve(false)]))) seen.add(log.lastStableOffset)
    assert.deepEqual([Math.max(...seen), log.lastStableOffset], [2, 2])
  })

  it('does not reopen a transaction from a snapshot after compaction has removed its marker', async () => {
    const cleanupPolicy = { delete: false, compact: true }
    const { log, manager } = await open({
      cleanupPolicy,
      segmentBytes: 240,
      deleteRetentionMs: 0,
      minCleanableDirtyRatio: 0,
    })
    log.isFullyReplicated = true
    // Three batches fill a segment, so the snapshot at offset 3 has producer 1's transaction open.
    await play(log, '2:k 2:COMMIT 1:a')
    await log.checkpoint()
    await play(log, '1:ABORT 2:l 2:COMMIT')
    for (let i = 0; i < 3; i++) {
      await play(log, '1:z 1:z 1:COMMIT')
      await manager.compact()
    }
    assert.deepEqual(baseOffsets(await readAll(log)).slice(0, 4), [0, 1, 4, 5])
    await log.truncateTo(5)
    await play(log, '2:COMMIT')
    assert.deepEqual([log.lastStableOffset, await consume(log)], [6, [0, 4]])
  })

  it('rebuilds a corrupt index', async () => {
    for (const content of [Buffer.alloc(20), Buffer.alloc(34), Buffer.alloc(68, 0xff)]) {
      const { log, disk, manager } = await open()
      await play(log, '1:a 2:b 1:ABORT 2:COMMIT')
      await manager.close({ brokerEpoch: 1 })
      const original = disk.peek(INDEX)?.toString('hex')
      await disk.replaceFile(INDEX, content)
      assert.deepEqual(await consume((await open({}, disk)).log), [1])
      assert.equal(disk.peek(INDEX)?.toString('hex'), original)
    }
  })

  it('takes a marker whatever the topic limits, and no transactional batch without a producer', async () => {
    const { log } = await open()
    const outcome = log.appendAsLeader(batchOf(1, { isTransactional: true }), { leaderEpoch: 0 })
    assert.partialDeepStrictEqual(outcome, { errorCode: ErrorCode.INVALID_RECORD })
    await play(log, '1:a')
    log.updateConfig({ ...logConfig, maxMessageBytes: 1 })
    await play(log, '1:COMMIT')
    assert.deepEqual(await consume(log), [0])
  })

  it('compacts aborts from later segments, and keeps markers while a replica is out of sync', async () => {
    const cleanupPolicy = { delete: false, compact: true }
    const { log, manager } = await open({
      cleanupPolicy,
      segmentBytes: 100,
      deleteRetentionMs: 0,
      minCleanableDirtyRatio: 0,
    })
    const clean = async (): Promise<number[]> => {
      for (let i = 0; i < 3; i++) {
        await play(log, '1:z 1:COMMIT')
        await manager.compact()
      }
      return baseOffsets(await readAll(log)).filter((offset) => offset < 4)
    }
    await play(log, '1:a 1:COMMIT 1:a 1:ABORT')
    assert.deepEqual(await clean(), [0, 1, 3])
    log.isFullyReplicated = true
    assert.deepEqual(await clean(), [0, 1])
    assert.deepEqual(await consume(log), [0, 14])
  })
})
