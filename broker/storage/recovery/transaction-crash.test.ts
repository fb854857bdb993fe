import assert from 'node:assert/strict'
import { InlineKernel } from '../testing/inline-kernel.ts'
import { randomInt, SeededRandom } from '../../../common/random.ts'
import { SWEEP_STEP } from '../../../common/testing/exhaustive.ts'
import { MemoryDisk } from '../../../common/testing/memory-disk.ts'
import { openLog, openManager } from '../testing/log-fixture.ts'
import { consume, replicate, write } from '../testing/transaction-fixture.ts'

const config = {
  segmentBytes: 400,
  cleanupPolicy: { delete: false, compact: true },
  minCleanableDirtyRatio: 0,
  deleteRetentionMs: 0,
}
const STEPS = ['a', 'b', 'c', 'COMMIT', 'ABORT', 'ABORT']

/** What was written, by offset. */
type History = { readonly producerId: number; readonly what: string }[]

async function workload(disk: MemoryDisk, history: History, seed: number): Promise<void> {
  const random = new SeededRandom(seed)
  const manager = await openManager(disk, { config, cleanerKernel: new InlineKernel() })
  const log = await openLog(manager, config)
  log.isFullyReplicated = true
  for (let round = 0; round < 4; round++) {
    for (let i = 0; i < 9; i++) {
      const step = { producerId: randomInt(random, 1, 2), what: STEPS[randomInt(random, 0, 5)] ?? 'a' }
      history[write(log, step.producerId, step.what)] = step
    }
    await log.flush()
    await manager.checkpointAll()
    await log.truncateTo(log.logEndOffset - randomInt(random, 0, 3))
    await replicate(log)
    await manager.compact()
  }
}

async function check(disk: MemoryDisk, written: History, rewriteInPlaceBytes: number, context: string): Promise<void> {
  const manager = await openManager(disk, { config, rewriteInPlaceBytes })
  const log = await openLog(manager, config)
  await replicate(log)
  const history = written.slice(0, log.logEndOffset)
  const outcomes = history.map(({ producerId, what }, offset) => {
    if (what.length > 1) return 'marker'
    return history.slice(offset).find((step) => step.producerId === producerId && step.what.length > 1)?.what ?? 'open'
  })
  const stableOffset = [...outcomes, 'open'].indexOf('open')
  assert.equal(log.lastStableOffset, stableOffset, context)
  const committed = [...outcomes.keys()].filter((offset) => offset < stableOffset && outcomes[offset] === 'COMMIT')
  const consumed = await consume(log)
  const latest = (offsets: number[]) => new Map(offsets.map((offset) => [history[offset]?.what, offset]))
  assert.deepEqual(
    consumed.filter((offset) => !committed.includes(offset)),
    [],
    context,
  )
  assert.deepEqual(latest(consumed), latest(committed), context)
  await manager.close({ brokerEpoch: 1 })
  assert.deepEqual(await consume(await openLog(await openManager(disk, { config }), config)), consumed, context)
}

describe('a transactional log that is truncated and compacted', function () {
  this.timeout(120_000)
  for (const seed of [1, 2]) {
    it(`shows only committed records after a crash at any disk operation (seed ${seed})`, async () => {
      for (let index = 0, hasCrashed = true; hasCrashed; index += SWEEP_STEP) {
        const history: History = []
        const disk = new MemoryDisk({ fault: (call) => (call.index === index ? 'crash-after' : undefined) })
        hasCrashed = await Promise.race([
          workload(disk, history, seed).then(() => false),
          disk.crashed.then(() => true),
        ])
        await check(disk.copy(), history, index % 2 === 0 ? 0 : 1e6, `kill at ${index}`)
        await check(
          disk.powerLoss(new SeededRandom(index)),
          history,
          index % 2 === 1 ? 0 : 1e6,
          `power loss at ${index}`,
        )
      }
    })
  }
})
