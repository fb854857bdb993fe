import assert from 'node:assert/strict'
import { type Block, BlockPool, releaseAll } from '../../../common/block-pool.ts'
import { randomInt, SeededRandom } from '../../../common/random.ts'
import { MemoryDisk } from '../../../common/testing/memory-disk.ts'
import { FilePool } from '../segment/file-pool.ts'
import { LogSegment } from '../segment/log-segment.ts'
import { batchOf } from '../testing/log-fixture.ts'
import { LogTail } from './log-tail.ts'
import { TailCache } from './tail-cache.ts'

const newSegment = () => LogSegment.begin(new FilePool(new MemoryDisk(), 1), '/t-0', 0, 0)
const SEGMENT = newSegment()

function start(budgetBytes: number) {
  const pool = new BlockPool({ blockBytes: 4096, maxFreeBlocks: 1000 })
  const cache = new TailCache(pool, budgetBytes)
  const open = () => {
    const log = {
      writeRequests: 0,
      nextOffset: 0,
      tail: new LogTail(cache, () => log.writeRequests++),
      add: (valueBytes = 900, isWritten = true) => {
        log.tail.add(batchOf(1, { baseOffset: log.nextOffset, valueBytes }), 0, SEGMENT, log.nextOffset++)
        if (isWritten) log.tail.noteWritten(log.tail.end)
        cache.enforceBudget()
      },
      held: () => Array.from({ length: log.nextOffset + 1 }, (_, offset) => offset).filter((at) => log.tail.holds(at)),
    }
    return log
  }
  return { pool, cache, open }
}

describe('LogTail', () => {
  it('loses its oldest chunks when all logs together exceed the budget', () => {
    const { cache, open } = start(4096)
    const [a, b] = [open(), open()]
    for (const log of [a, a, a, b, b, b]) log.add()
    assert.deepEqual([a.held(), b.held(), cache.sizeBytes], [[2], [0, 1, 2], 4096])
    for (let i = 0; i < 300; i++) b.add()
    assert.deepEqual([a.held(), b.held().at(-1)], [[], 302])
    assert.ok(cache.sizeBytes <= 4096)
  })

  it('keeps an evicted chunk until it is written, and asks for that write', () => {
    const { pool, open } = start(200)
    const log = open()
    log.add(5000, false)
    assert.deepEqual([log.held(), log.writeRequests, pool.freeBlocks], [[0], 1, 0])
    log.tail.noteWritten(log.tail.end - 1)
    assert.deepEqual(log.held(), [0])
    log.tail.noteWritten(log.tail.end)
    assert.deepEqual([log.held(), pool.freeBlocks], [[], 2])
  })

  it('gives readers a reference of their own', () => {
    const { pool, cache, open } = start(1e6)
    const log = open()
    for (let i = 0; i < 20; i++) log.add()
    const blocks: Block[] = []
    log.tail.collect(0, Infinity, 1e6, true, [], blocks)
    const { sizeBytes } = cache
    log.tail.evictBefore(Infinity)
    assert.deepEqual([log.held(), cache.sizeBytes, pool.freeBlocks], [[], 0, 0])
    releaseAll(blocks)
    assert.equal(pool.freeBlocks * pool.blockBytes, sizeBytes)
  })

  it('packs a busy log into few chunks', () => {
    const log = start(1e6).open()
    for (let i = 0; i < 1000; i++) log.add(30)
    const out: Buffer[] = []
    log.tail.collect(0, Infinity, 1e6, true, out, [])
    assert.ok(out.length < 40, `${out.length} chunks`)
  })

  it('reads what a list of its batches would, also across gaps and segments', () => {
    const random = new SeededRandom(11)
    const { tail } = start(1e9).open()
    const batches: { bytes: Buffer; nextOffset: number }[] = []
    let segment = SEGMENT
    let endOffset = 0
    for (let i = 0; i < 200; i++) {
      const [count, baseOffset] = [randomInt(random, 1, 4), endOffset + randomInt(random, 0, 2)]
      const bytes = batchOf(count, { baseOffset, valueBytes: randomInt(random, 0, random.next() < 0.1 ? 3000 : 100) })
      if (random.next() < 0.05) segment = newSegment()
      tail.add(Buffer.concat([Buffer.alloc(7), bytes]), 7, segment, endOffset)
      batches.push({ bytes, nextOffset: (endOffset = baseOffset + count) })
    }
    for (let i = 0; i < 2000; i++) {
      const from = randomInt(random, 0, endOffset - 1)
      const bound = from + randomInt(random, 0, 80)
      const [maxBytes, minOneMessage] = [
        randomInt(random, -10, random.next() < 0.5 ? 300 : 20_000),
        random.next() < 0.5,
      ]
      const between = batches.filter(({ nextOffset }) => nextOffset > from && nextOffset <= bound)
      let sum = 0
      const wanted = between.filter(({ bytes }, at) => (sum += bytes.length) <= maxBytes || (at === 0 && minOneMessage))
      const out: Buffer[] = []
      assert.ok(tail.holds(from))
      assert.equal(tail.collect(from, bound, maxBytes, minOneMessage, out, []), wanted.at(-1)?.nextOffset ?? from)
      assert.ok(Buffer.concat(out).equals(Buffer.concat(wanted.map(({ bytes }) => bytes))))
      assert.equal(tail.bytesBetween(from, bound), sum)
    }
  })
})
