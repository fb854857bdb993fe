import assert from 'node:assert/strict'
import { randomInt, SeededRandom, type Random } from '../../../../common/random.ts'
import { MemoryDisk } from '../../../../common/testing/memory-disk.ts'
import type { LogManager } from '../../log-manager.ts'
import { JOURNAL, settle } from '../../testing/journal-fixture.ts'
import { append, batchOf, logConfig, newManager, openManager, readAll, TOPIC_ID } from '../../testing/log-fixture.ts'

const SEEDS = Number(process.env['JOURNAL_SEEDS'] ?? 100)
const config = { ...logConfig, segmentBytes: 4000, indexIntervalBytes: 200 }
const options = { config, journalStartAfterAppends: 1, tailCacheBytes: 4000, blockBytes: 2048 }

/** One partition: a recovered log holds a prefix of `batches` (one record each) that reaches `flushedOffset`. */
interface Model {
  batches: Buffer[]
  flushedOffset: number
  isCutting: boolean
}

/** Answers disk operations in random order. */
function shuffled(random: Random): (run: () => void) => void {
  const waiting: (() => void)[] = []
  return (run) => {
    waiting.push(run)
    setImmediate(() => waiting.splice(randomInt(random, 0, waiting.length - 1), 1)[0]?.())
  }
}

async function drive(manager: LogManager, index: number, model: Model, random: Random, isDead: () => boolean) {
  let log = await manager.createLog('t', index, TOPIC_ID, config)
  for (let step = 0; step < 120 && !isDead(); step++) {
    const choice = random.next()
    if (choice < 0.03) {
      const offset = choice < 0.01 ? 0 : randomInt(random, 0, log.nextOffset)
      model.isCutting = true
      model.flushedOffset = Math.min(model.flushedOffset, offset)
      if (choice < 0.005) await manager.deleteLog('t', index, 'test')
      else if (choice < 0.01) await log.truncateFullyAndStartAt(0)
      else await log.truncateTo(offset)
      model.batches.length = offset
      model.isCutting = false
      log = await manager.createLog('t', index, TOPIC_ID, config)
    } else if (choice < 0.04) {
      await log.checkpoint()
    } else if (choice < 0.07) {
      const records = await readAll(log)
      assert.ok(records.equals(Buffer.concat(model.batches).subarray(0, records.length)), 'a read differs')
    } else {
      const batch = batchOf(1, { firstValue: step, valueBytes: randomInt(random, 10, 80) })
      append(log, batch, Math.floor(step / 20))
      model.batches.push(batch)
    }
    for (let turns = randomInt(random, 0, 4); turns > 0; turns--) await settle()
  }
  for (let turns = 0; log.flushedOffset < log.nextOffset && !isDead(); turns++) {
    assert.ok(turns < 1000, 'an append is never flushed')
    await settle()
  }
}

/** Returns whether there was a journal to replay. */
async function run(seed: number): Promise<boolean> {
  const random = new SeededRandom(seed)
  const crashAt = (at: number) => (call: { index: number }) => (call.index === at ? ('crash-torn' as const) : undefined)
  let disk = new MemoryDisk({ defer: shuffled(random), fault: crashAt(randomInt(random, 50, 1100)) })
  const models = Array.from({ length: 3 }, (): Model => ({ batches: [], flushedOffset: 0, isCutting: false }))
  const manager = await openManager(disk, {
    ...options,
    // A small journal rotates often; a large one keeps its stale entries.
    journalBytes: (seed % 2 === 0 ? 12 : 400) * 4096,
    listener: {
      onProgress: (log) => {
        const model = models[log.partitionIndex]
        if (model?.isCutting === false) model.flushedOffset = log.flushedOffset
      },
    },
  })
  let isDead = false
  const driven = Promise.all(models.map((model, index) => drive(manager, index, model, random, () => isDead)))
  await Promise.race([driven.then(() => manager.close({ brokerEpoch: 1 })), disk.crashed])
  isDead = true
  const hadJournal = disk.peek(`${JOURNAL}/manifest`) !== undefined
  for (let restarts = randomInt(random, 0, 3); restarts > 0; restarts--) {
    const next = { defer: queueMicrotask, fault: crashAt(randomInt(random, 5, 80)) }
    disk = random.next() < 0.5 ? disk.kill(next) : disk.powerLoss(random, next)
    await Promise.race([newManager(disk, options).open(), disk.crashed])
  }
  disk = disk.powerLoss(random, { defer: queueMicrotask })
  if (disk.peek(`${JOURNAL}/manifest`) !== undefined)
    assert.match(String(disk.peek('/data/meta.properties')), /journal/)
  const recovered = await openManager(disk, options)
  assert.deepEqual(recovered.losses, { tails: [], logs: [] })
  for (const [index, { batches, flushedOffset }] of models.entries()) {
    const log = await recovered.createLog('t', index, TOPIC_ID, config)
    assert.ok(log.logEndOffset >= flushedOffset, `t-${index} ends at ${log.logEndOffset}, before ${flushedOffset}`)
    assert.ok((await readAll(log)).equals(Buffer.concat(batches.slice(0, log.logEndOffset))), `t-${index} differs`)
  }
  return hadJournal
}

describe('a crash with a journal', () => {
  it('keeps what was flushed and restores nothing that was removed, also after crashes during replay', async () => {
    let replays = 0
    for (let seed = 1; seed <= SEEDS; seed++) {
      const hadJournal = await run(seed).catch((cause: unknown) => {
        throw new Error(`seed ${seed}`, { cause })
      })
      if (hadJournal) replays++
    }
    assert.ok(replays > SEEDS / 2, `only ${replays} runs had a journal`)
  }).timeout(SEEDS * 600)
})
