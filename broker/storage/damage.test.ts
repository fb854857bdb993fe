import assert from 'node:assert/strict'
import { MemoryDisk } from '../../common/testing/memory-disk.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import { encodeBatch } from '../protocol/records/encode-batch.ts'
import type { LogManager } from './log-manager.ts'
import type { UnifiedLog } from './log/unified-log.ts'
import { segmentFileName } from './segment/log-segment.ts'
import { InlineKernel } from './testing/inline-kernel.ts'
import {
  append,
  baseOffsets,
  batchOf,
  errorLogger,
  ManualTime,
  openLog,
  openManager,
  read,
  readAll,
  type OpenOptions,
} from './testing/log-fixture.ts'

const NOW_MS = new ManualTime().wallMs()
const HOUR_MS = 3_600_000
const BATCH_COUNT = 12
const PER_SEGMENT = 4
const BATCH_BYTES = batch(0).length
const CONFIG = { segmentBytes: PER_SEGMENT * BATCH_BYTES, indexIntervalBytes: BATCH_BYTES + 1 }

/** A byte of a batch, and the bits to flip. Whether the field rises or falls depends on the batch. */
const FLIPS = {
  'the sign of the base offset': [0, 0x80],
  'a high bit of the base offset': [5, 1],
  'a low bit of the base offset': [7, 2],
  'a high bit of the length': [8, 0x40],
  'a low bit of the length': [11, 1],
  'the leader epoch': [14, 1],
  'the magic': [16, 2],
  'the last offset delta': [26, 1],
  'a value': [BATCH_BYTES - 2, 1],
} as const
type Flip = readonly [byte: number, mask: number]

interface Opened {
  readonly disk: MemoryDisk
  readonly manager: LogManager
  readonly log: UnifiedLog
  readonly errors: ReturnType<typeof errorLogger>['errors']
}

function batch(index: number): Buffer {
  const records = ['a', 'b'].map((key) => ({ timestamp: NOW_MS - 100 + index, key, value: index.toString(16) }))
  return encodeBatch({ records, producerId: 1, producerEpoch: 0, baseSequence: 2 * index })
}

async function open(disk: MemoryDisk, options: OpenOptions = {}): Promise<Opened> {
  const { logger, errors } = errorLogger()
  const config = { ...CONFIG, ...options.config }
  const manager = await openManager(disk, { ...options, config, logger, blockBytes: 4096 })
  return { disk, manager, errors, log: await openLog(manager, config) }
}

async function restart({ disk, manager }: Opened): Promise<Opened> {
  await manager.lossesAreKnown()
  await manager.close({ brokerEpoch: 2 })
  return await open(disk.copy())
}

function fileOf(index: number, suffix = '.log'): string {
  return `/data/t-0/${segmentFileName(2 * (index - (index % PER_SEGMENT)), suffix)}`
}

function damage(disk: MemoryDisk, index: number, [byte, mask]: Flip): MemoryDisk {
  disk.flip(fileOf(index), (index % PER_SEGMENT) * BATCH_BYTES + byte, mask)
  return disk
}

function assertNamed({ errors }: Opened, index: number): void {
  const position = (index % PER_SEGMENT) * BATCH_BYTES
  const named = errors.filter(({ message }) => message.startsWith('a segment is damaged'))
  assert.equal(named.length, 1, `batch ${index}`)
  assert.partialDeepStrictEqual(named[0]?.fields, {
    topicPartition: 't-0',
    file: fileOf(index),
    offset: 2 * index,
    position,
  })
}

describe('a damaged log', () => {
  /** Three segments of four batches, of two records each. After the crash, the last three batches are in no checkpoint. */
  let stopped: MemoryDisk
  let crashed: MemoryDisk
  let content: Buffer

  before(async () => {
    const { disk, manager, log } = await open(new MemoryDisk({ wallMs: () => NOW_MS }))
    for (let i = 0; i < BATCH_COUNT; i++) {
      append(log, batch(i), Math.floor(i / 6))
      await (i <= 8 ? manager.checkpointAll() : log.flush())
    }
    content = await readAll(log)
    crashed = disk.copy()
    log.updateHighWatermark(log.logEndOffset)
    await manager.close({ brokerEpoch: 1 })
    stopped = disk.copy()
  })

  for (const [field, flip] of Object.entries(FLIPS)) {
    describe(`with a flip in ${field}`, () => {
      it('is read up to the damaged batch, which is named once', async () => {
        for (const index of [4, 5, 6, 7, 11]) {
          const opened = await open(stopped.copy())
          damage(opened.disk, index, flip)
          const failure = { ok: false, errorCode: ErrorCode.KAFKA_STORAGE_ERROR }
          assert.partialDeepStrictEqual(await read(opened.log, 2 * index + 1), failure, `batch ${index}`)
          for (const maxBytes of [1, 1000]) {
            const good = await read(opened.log, 2 * index - 2, { maxBytes })
            assert.deepEqual(good.ok && good.buffers, [
              content.subarray((index - 1) * BATCH_BYTES, index * BATCH_BYTES),
            ])
            assert.partialDeepStrictEqual(await read(opened.log, 2 * index, { maxBytes }), failure)
          }
          assertNamed(opened, index)
        }
      })

      it('reports the loss if recovery cuts off records that no checkpoint covers', async () => {
        // Nothing contradicts a higher epoch or offset in the last batch.
        const isRaised = field === 'the leader epoch' || field === 'a high bit of the base offset'
        for (const index of isRaised ? [9, 10] : [9, 10, 11]) {
          const opened = await open(damage(crashed.copy(), index, flip))
          assert.deepEqual(await readAll(opened.log), content.subarray(0, index * BATCH_BYTES))
          assert.deepEqual(opened.manager.losses.tails, ['t-0'])
          assertNamed(opened, index)
        }
      })

      it('gets no hole from recovery', async () => {
        const { log } = await open(damage(crashed.copy(), 7, flip))
        assert.equal((await read(log, 14)).ok, false)
        assert.deepEqual(await readAll(log, 16), content.subarray(8 * BATCH_BYTES))
      })

      if (field === 'the leader epoch') return

      it('is not compacted', async () => {
        for (const index of [1, 3]) {
          const config = { cleanupPolicy: { compact: true, delete: false } }
          const opened = await open(stopped.copy(), { config, cleanerKernel: new InlineKernel() })
          damage(opened.disk, index, flip)
          await opened.manager.compact()
          damage(opened.disk, index, flip)
          assert.deepEqual(await readAll(opened.log), content)
          assertNamed(opened, index)
        }
      })

      it('fails a search by time rather than skip records', async () => {
        const { log } = await open(damage(stopped.copy(), 3, flip))
        await assert.rejects(log.offsetForTimestamp(NOW_MS - 97), /is damaged at offset 6/)
      })

      it('does not take its end from the damaged batch after a clean stop', async () => {
        const { log, manager } = await open(damage(stopped.copy(), 11, flip))
        assert.deepEqual([log.logEndOffset, manager.losses.tails], [22, ['t-0']])
      })

      it('reports the loss if a truncation meets the damage', async () => {
        const { log, disk } = await open(damage(stopped.copy(), 5, flip))
        await assert.rejects(log.truncateTo(14), /is damaged at offset 10/)
        const again = await open(disk.kill())
        assert.deepEqual([again.log.logEndOffset, again.manager.losses.tails], [10, ['t-0']])
      })
    })
  }

  it('serves the records after the damage, and is healthy once the segment is deleted', async () => {
    const { log, manager } = await open(damage(stopped.copy(), 1, FLIPS['a value']))
    assert.equal((await read(log, 2, { isForConsumer: true })).ok, false)
    assert.deepEqual(await readAll(log, 4), content.subarray(2 * BATCH_BYTES))
    assert.equal(manager.damagedSegments.length, 1)
    await log.deleteRecordsBefore(8, 'test')
    assert.deepEqual(manager.damagedSegments, [])
  })

  it('is healthy once the log start has passed the whole damaged batch', async () => {
    const { log, manager } = await open(damage(stopped.copy(), 1, FLIPS['a value']))
    const counts = []
    for (const offset of [2, 3, 4]) {
      await log.deleteRecordsBefore(offset, 'test')
      await read(log, offset)
      counts.push(manager.damagedSegments.length)
    }
    assert.deepEqual(counts, [1, 1, 0])
    assert.partialDeepStrictEqual(await log.offsetForTimestamp(0), { offset: 4 })
    assert.deepEqual(manager.damagedSegments, [])
  })

  it('names a segment that the disk cannot read, once a minute', async () => {
    const time = new ManualTime()
    const opened = await open(stopped.copy(), { time })
    opened.disk.setFault(({ operation, path }) => (operation === 'read' && path === fileOf(4) ? 'EIO' : undefined))
    for (let i = 0; i < 3; i++) assert.equal((await read(opened.log, 8)).ok, false)
    assertNamed(opened, 4)
    time.advance(60_000)
    await read(opened.log, 8)
    assert.equal(opened.errors.length, 2)
  })

  it('cuts a last batch that has moved away from the checkpointed high watermark', async () => {
    const disk = damage(crashed.copy(), 11, FLIPS['a high bit of the base offset'])
    disk.poke('/data/replication-offset-checkpoint', Buffer.from('0\n1\nt 0 24\n'))
    const { log, manager } = await open(disk)
    assert.deepEqual([log.logEndOffset, manager.losses.tails], [22, ['t-0']])
  })

  for (const [title, entries, index] of [
    ['a wrong epoch', '2\n0 0\n9 12', 6],
    ['a wrong offset', '2\n0 0\n1 10', 5],
    ['a missing entry', '1\n0 0', 6],
  ] as const) {
    it(`keeps and serves all records despite ${title} in the leader epoch checkpoint`, async () => {
      for (const [disk, options] of [
        [stopped.copy(), { isForConsumer: true }],
        [crashed.copy(), { acceptsAnyEpoch: true }],
      ] as const) {
        disk.poke('/data/t-0/leader-epoch-checkpoint', Buffer.from(`0\n${entries}\n`))
        const opened = await open(disk)
        assert.deepEqual([opened.log.logEndOffset, opened.manager.losses.tails], [24, []])
        const result = await read(opened.log, 8, options)
        assert.deepEqual(result.ok && result.buffers, [content.subarray(4 * BATCH_BYTES, 8 * BATCH_BYTES)])
        assertNamed(opened, index)
        assert.match(opened.manager.damagedSegments[0]?.message ?? '', /where leader-epoch-checkpoint has/)
        assert.partialDeepStrictEqual(await opened.log.offsetForTimestamp(NOW_MS - 93), { offset: 14 })
      }
    })
  }

  it('takes a torn write for no loss', async () => {
    const tail = content.subarray(8 * BATCH_BYTES)
    for (const kept of [0, 10, 30, 70]) {
      const end = 2 * BATCH_BYTES + kept
      for (const torn of [tail.subarray(0, end), Buffer.from(tail).fill(0, end, 3 * BATCH_BYTES)]) {
        const disk = crashed.copy()
        disk.poke(fileOf(8), torn)
        const { log, manager, errors } = await open(disk)
        assert.deepEqual([log.logEndOffset, manager.losses.tails, errors], [20, [], []])
      }
    }
  })

  it('deletes nothing by a damaged log start offset', async () => {
    const disk = stopped.copy()
    const file = '/data/log-start-offset-checkpoint'
    disk.poke(file, Buffer.from(String(disk.peek(file)).replace('t 0 0', 't 0 8')))
    const { log, errors } = await open(disk)
    assert.deepEqual(await readAll(log), content)
    assert.deepEqual(
      errors.map(({ fields }) => fields),
      [{ file }],
    )
  })

  for (const [place, index] of Object.entries({ first: 0, middle: 4 })) {
    describe(`without its ${place} segment`, () => {
      const range = { startOffset: 2 * index, endOffset: 2 * (index + PER_SEGMENT) }
      const openWithout = async (from: MemoryDisk): Promise<Opened> => {
        const disk = from.copy()
        await disk.remove(fileOf(index))
        return await open(disk)
      }

      it('names the offsets and reports the loss at every start', async () => {
        for (const from of [stopped, crashed]) {
          const first = await openWithout(from)
          assert.deepEqual(first.manager.losses.tails, ['t-0'])
          const { log, manager, errors } = await restart(first)
          assert.partialDeepStrictEqual([log.missing, errors[0]?.fields], [range, range])
          assert.deepEqual([manager.losses.tails, log.logEndOffset], [['t-0'], 24])
        }
      })

      it('is whole once the file is put back', async () => {
        const opened = await openWithout(stopped)
        await opened.disk.replaceFile(fileOf(index), stopped.peek(fileOf(index)) ?? '')
        const { log } = await restart(opened)
        assert.deepEqual([log.missing, await readAll(log)], [undefined, content])
      })

      it('forgets a loss that was accepted', async () => {
        const opened = await openWithout(stopped)
        opened.log.acceptMissing(false)
        const { log, errors } = await restart(opened)
        assert.deepEqual([log.missing, errors, (await readAll(log)).length], [undefined, [], 8 * BATCH_BYTES])
      })

      it('forgets the loss once it is copied again', async () => {
        const opened = await openWithout(stopped)
        await opened.log.truncateFullyAndStartAt(0)
        opened.log.appendAsFollower(content, 1)
        const { log, errors } = await restart(opened)
        assert.deepEqual([log.missing, errors, await readAll(log)], [undefined, [], content])
      })
    })
  }

  it('keeps its start where the bucket may have what is missing', async () => {
    const disk = stopped.copy()
    await disk.remove(fileOf(0))
    const { log } = await open(disk)
    log.acceptMissing(true)
    assert.deepEqual([log.logStartOffset, log.localLogStartOffset], [0, 8])
  })

  it('misses no expired segment when the log start checkpoint is gone', async () => {
    const { disk, log } = await open(stopped.copy())
    await log.deleteRecordsBefore(8, 'test')
    await disk.remove('/data/log-start-offset-checkpoint')
    const reopened = await open(disk.copy())
    assert.deepEqual([reopened.log.logStartOffset, reopened.errors], [8, []])
  })

  it('misses no segment that retention removed from a full disk', async () => {
    const opened = await open(stopped.copy(), { config: { retentionBytes: 1 } })
    let { disk } = opened
    disk.setFault(({ path }) => (path.endsWith('.tmp') ? 'ENOSPC' : undefined))
    await assert.rejects(opened.log.deleteOldSegments(), { code: 'ENOSPC' })
    disk.setFault(undefined)
    for (let start = 0; start < 2; start++) {
      disk = disk.powerLoss()
      const { log, errors } = await open(disk)
      assert.deepEqual([log.logStartOffset, errors], [16, []])
    }
  })

  it('does not expire records by a damaged time index', async () => {
    const disk = stopped.copy()
    const entry = disk.peek(fileOf(0, '.timeindex'))?.subarray(-12) ?? Buffer.alloc(0)
    disk.poke(fileOf(0, '.timeindex'), entry.fill(0, 2, 3))
    const { log } = await open(disk, { config: { retentionMs: HOUR_MS } })
    assert.equal(await log.deleteOldSegments(), 0)
  })

  it('does not expire the records that damage hides from a rebuilt index', async () => {
    const disk = damage(stopped.copy(), 1, FLIPS['the magic'])
    await disk.remove(fileOf(0, '.timeindex'))
    const { log } = await open(disk, { config: { retentionMs: 99 } })
    assert.equal(await log.deleteOldSegments(), 0)
  })
})

describe('an intact log', () => {
  for (const [title, isClean, recoveryPoints] of [
    ['is missing after a crash', false, '0\n0\n'],
    ['and all other checkpoints are missing after a crash', false, undefined],
    ['is stale after a clean stop', true, '0\n1\nt 0 2\n'],
  ] as const) {
    it(`keeps its compacted segments if the recovery point ${title}`, async () => {
      const config = { cleanupPolicy: { compact: true, delete: false } }
      const { disk, log, manager } = await open(new MemoryDisk(), { config, cleanerKernel: new InlineKernel() })
      append(log, encodeBatch({ records: ['c', 'd'].map((key) => ({ timestamp: NOW_MS, key, value: 'v' })) }))
      for (let i = 0; i < BATCH_COUNT; i++) append(log, batch(i))
      await log.flush()
      log.updateHighWatermark(log.logEndOffset)
      await manager.compact()
      await (isClean ? manager.close({ brokerEpoch: 1 }) : manager.checkpointAll())
      const copy = disk.copy()
      if (recoveryPoints !== undefined) copy.poke('/data/recovery-point-offset-checkpoint', Buffer.from(recoveryPoints))
      else
        for (const { name } of await copy.list('/data'))
          if (name.endsWith('-checkpoint')) await copy.remove(`/data/${name}`)
      const again = await open(copy)
      const afterNextCrash = await open(copy.copy())
      assert.deepEqual(baseOffsets(await readAll(afterNextCrash.log)), [0, 22, 24])
      assert.deepEqual([baseOffsets(await readAll(again.log)), again.errors], [[0, 22, 24], []])
    })
  }

  for (const [title, offsets] of [
    ['a gap before its last batch', [0, 3]],
    ['a gap before its only batch', [3]],
  ] as const) {
    it(`survives a crash with ${title} and no checkpoints`, async () => {
      const { disk, log } = await open(new MemoryDisk())
      const batches = offsets.map((baseOffset) => batchOf(1, { baseOffset, partitionLeaderEpoch: 0 }))
      log.appendAsFollower(Buffer.concat(batches), 1)
      await log.flush()
      const again = await open(disk.kill())
      assert.deepEqual(
        [baseOffsets(await readAll(again.log)), again.manager.losses.tails, again.errors],
        [offsets, [], []],
      )
    })
  }
})
