import assert from 'node:assert/strict'
import { randomInt, SeededRandom } from '../../../common/random.ts'
import { HeldDisk } from '../../../common/testing/held-disk.ts'
import { MemoryDisk } from '../../../common/testing/memory-disk.ts'
import type { UnifiedLog } from '../log/unified-log.ts'
import { commit, createLogs, JOURNAL, openJournaled, settle } from '../testing/journal-fixture.ts'
import { append, batchOf, logConfig, openManager, readAll } from '../testing/log-fixture.ts'

const relaxed = { ...logConfig, flushMessages: Number.MAX_SAFE_INTEGER }

async function start(count: number) {
  const held = new HeldDisk()
  const logs = await createLogs(await openJournaled(held.disk), count)
  for (const log of logs) log.updateConfig(relaxed)
  const calls: string[] = []
  held.isHeld = ({ operation, path }) => {
    calls.push(`${operation} ${path.startsWith(JOURNAL) ? 'journal' : 'segment'}`)
    return false
  }
  return { held, logs, count: (call: string) => calls.filter((each) => each === call).length }
}

const flushedOffsets = (logs: UnifiedLog[]) => [...new Set(logs.map((log) => log.flushedOffset))]

describe('appends with relaxed flushing', () => {
  it('go straight to their segments while there are few', async () => {
    const { logs, count } = await start(100)
    for (const log of logs) await commit(log)
    assert.deepEqual([count('writev segment'), count('writev journal'), count('datasync segment')], [100, 0, 0])
    assert.deepEqual(flushedOffsets(logs), [1])
  })

  it('share one journal write when there are many, and survive the process', async () => {
    const { held, logs } = await start(100)
    held.isHeld = ({ path }) => /t-[0-3]\//.test(path)
    const batches = await Promise.all(logs.map((log) => commit(log)))
    assert.deepEqual(flushedOffsets(logs.slice(4)), [1])
    assert.equal(held.disk.peek('/data/t-99/00000000000000000000.log')?.length, 0)
    assert.ok(logs.every((log) => log.durableOffset === 0))
    const recovered = await createLogs(await openManager(held.disk.kill()), 100)
    assert.deepEqual(await Promise.all(recovered.slice(4).map((log) => readAll(log))), batches.slice(4))
  })

  it('are not written twice if they are large', async () => {
    const { logs, count } = await start(20)
    await Promise.all(logs.map((log) => commit(log, 16 * 1024)))
    assert.deepEqual([count('writev segment'), count('writev journal')], [20, 0])
  })

  it('do not wait for a journal that hangs', async () => {
    const { held, logs } = await start(100)
    held.isHeld = ({ operation }) => operation === 'datasync'
    for (let i = 0; i < 3; i++) await Promise.all(logs.map((log) => commit(log)))
    assert.deepEqual(flushedOffsets(logs), [3])
  })

  it('are reported as flushed after their topic changes to an fsync for each append', async () => {
    const held = new HeldDisk()
    const reported = new Map<UnifiedLog, number>()
    const listener = { onProgress: (log: UnifiedLog) => void reported.set(log, log.flushedOffset) }
    const logs = await createLogs(await openJournaled(held.disk, { listener }), 8)
    for (const log of logs) log.updateConfig(relaxed)
    held.isHeld = () => true
    await Promise.all(logs.map((log) => commit(log)))
    for (const log of logs) log.updateConfig(logConfig)
    held.release(JOURNAL)
    await settle()
    held.release()
    await settle()
    assert.deepEqual(flushedOffsets(logs), [1])
    assert.deepEqual([...new Set(logs.map((log) => reported.get(log)))], [1])
  })

  it('keep what was written when the process dies, and what was durable when the power fails', async () => {
    let replays = 0
    for (let seed = 1; seed <= 40; seed++) {
      const random = new SeededRandom(seed)
      const waiting: (() => void)[] = []
      let isShuffled = false
      const disk = new MemoryDisk({ defer: (run) => (isShuffled ? waiting.push(run) : queueMicrotask(run)) })
      const manager = await openJournaled(disk, { journalBytes: 40 * 4096, tailCacheBytes: 20_000 })
      const logs = await createLogs(manager, 12)
      const sent = logs.map((): Buffer[] => [])
      const policyOf = (flushMessages: number) => ({ ...logConfig, flushMessages, segmentBytes: 3000 })
      for (const log of logs) log.updateConfig(policyOf(1e9))
      isShuffled = true
      for (let step = randomInt(random, 20, 150); step > 0; step--) {
        for (const [index, log] of logs.entries()) {
          if (random.next() < 0.01) log.updateConfig(policyOf([1, 7, 1e9, 1e9][randomInt(random, 0, 3)] ?? 1))
          if (random.next() > 0.2) continue
          const batch = batchOf(1, { firstValue: step })
          append(log, batch)
          sent[index]?.push(batch)
        }
        for (let i = randomInt(random, 0, 5); i > 0; i--) waiting.splice(randomInt(random, 0, 2), 1)[0]?.()
        await settle()
      }
      if ((disk.peek(`${JOURNAL}/0.journal`)?.length ?? 0) > 0) replays++
      const isKill = seed % 2 === 0
      const kept = logs.map((log) => (isKill ? log.writtenOffset : log.durableOffset))
      const options = { defer: queueMicrotask }
      const survivor = isKill ? disk.kill(options) : disk.powerLoss(random, options)
      for (const [index, log] of (await createLogs(await openManager(survivor), 12)).entries()) {
        assert.ok(log.logEndOffset >= (kept[index] ?? 0), `seed ${seed}: t-${index} ends at ${log.logEndOffset}`)
        const wanted = Buffer.concat(sent[index]?.slice(0, log.logEndOffset) ?? [])
        assert.ok((await readAll(log)).equals(wanted), `seed ${seed}: t-${index} differs`)
      }
    }
    assert.ok(replays > 30, `only ${replays} runs used the journal`)
  })
})
