/** Consumers of the bucket, on a fake clock: what they make the broker download, and how long they take. */
import assert from 'node:assert/strict'
import { setImmediate as turn } from 'node:timers/promises'
import { ErrorCode } from '../../protocol/error-codes.ts'
import type { UnifiedLog } from '../../storage/log/unified-log.ts'
import { encodeDocument } from '../../storage/remote/document.ts'
import { DownloadCache } from '../../storage/remote/download-cache.ts'
import { NO_MANIFEST } from '../../storage/remote/manifest.ts'
import type { ObjectStore } from '../../storage/remote/object-store.ts'
import { RemoteFolder } from '../../storage/remote/remote-folder.ts'
import { RemoteReader } from '../../storage/remote/remote-reader.ts'
import { batchOf, ManualTime } from '../../storage/testing/log-fixture.ts'
import type { Partition, ReadWaiter } from '../partition.ts'
import { DelayedFetch } from './delayed-fetch.ts'
import { FetchSource } from './fetch-source.ts'
import { ReadBudget } from './read-budget.ts'
import type { ReadPass } from './read-partitions.ts'

/** All sizes are scaled down: a range, which is otherwise 1 MiB, has four small batches. */
const BATCHES_PER_RANGE = 4
const VALUE_BYTES = 4000
const BATCH_BYTES = batchOf(1, { valueBytes: VALUE_BYTES }).length
const RANGE_BYTES = BATCHES_PER_RANGE * BATCH_BYTES
const RANGES_PER_OBJECT = 64
const OBJECT_COUNT = 4
const LATENCY_MS = 50

interface Consumer {
  readonly partitions: readonly number[]
  /** How much it reads of each partition. */
  readonly ranges: number
  /** Its work after each response with records. */
  readonly pauseMs?: number
  readonly partitionMaxBytes?: number
  readonly minBytes?: number
}

const times = <T>(count: number, make: (index: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i))
const first = (count: number): number[] => times(count, (i) => i)

/** The objects of every partition. */
function makeObjects() {
  const batchCount = RANGES_PER_OBJECT * BATCHES_PER_RANGE
  const batch = batchOf(1, { valueBytes: VALUE_BYTES })
  return times(OBJECT_COUNT, (index) => {
    const baseOffset = index * batchCount
    const batches = Buffer.concat(times(batchCount, () => batch))
    for (let i = 0; i < batchCount; i++) batches.writeBigInt64BE(BigInt(baseOffset + i), i * BATCH_BYTES)
    const ranges = times(RANGES_PER_OBJECT, (i) => [baseOffset + (i + 1) * BATCHES_PER_RANGE, (i + 1) * RANGE_BYTES, 0])
    const trailer = encodeDocument({ ranges, aborts: [] })
    const extent = { name: String(index), baseOffset, endOffset: baseOffset + batchCount, maxTimestamp: 0 }
    const object = { ...extent, sizeBytes: batches.length, trailerBytes: trailer.length, uploadedMs: 0 }
    return { object, content: Buffer.concat([batches, trailer]) }
  })
}

let stored: ReturnType<typeof makeObjects> | undefined

class Broker {
  readonly cache: DownloadCache
  readBytes = 0
  downloadedBytes = 0
  requestCount = 0
  readonly #time = new ManualTime()
  readonly #objects = (stored ??= makeObjects())
  readonly #partitions = new Map<number, Partition>()
  /** When something is due. */
  readonly #dueMs = new Set<number>()
  readonly #timers = {
    schedule: (delayMs: number, fire: () => void) => {
      this.#dueMs.add(this.#time.monotonicMs() + delayMs)
      return this.#time.schedule(delayMs, fire)
    },
  }

  constructor(cacheRanges: number) {
    this.cache = new DownloadCache(cacheRanges * RANGE_BYTES, this.#time)
    const trim = (): void => {
      this.cache.trim()
      this.#timers.schedule(15_000, trim)
    }
    trim()
  }

  /** Returns how long the consumers took. */
  async run(...consumers: Consumer[]): Promise<number[]> {
    const startMs = this.#time.monotonicMs()
    const tookMs: number[] = []
    const all = Promise.all(
      consumers.map(async (consumer) => {
        await this.#consume(consumer)
        return this.#time.monotonicMs() - startMs
      }),
    ).then((results) => tookMs.push(...results))
    await turn()
    for (; tookMs.length === 0; await Promise.race([all, turn()])) {
      assert.ok(this.cache.sizeBytes <= this.cache.maxBytes, 'the cache exceeds its budget')
      const nextMs = Math.min(...this.#dueMs)
      this.#dueMs.delete(nextMs)
      this.#time.advance(nextMs - this.#time.monotonicMs())
    }
    return tookMs
  }

  async #consume({ partitions, ranges, pauseMs = 0, partitionMaxBytes = RANGE_BYTES, minBytes = 1 }: Consumer) {
    const source = new FetchSource(false)
    for (const partition of partitions) source.name('t', partition).maxBytes = partitionMaxBytes
    const params = {
      signal: { isClosed: false, onClose: () => undefined, offClose: () => undefined },
      find: ({ partition }: { partition: number }) => this.#partition(partition),
      ...{ readAllEveryMs: 1000, maxWaitMs: 5000, minBytes, maxBytes: 50 * RANGE_BYTES, isReadCommitted: false },
    }
    const dependencies = { clock: this.#time, timers: this.#timers }
    while (source.size > 0) {
      const pass = await new Promise<ReadPass>((resolve) =>
        new DelayedFetch(source, params, new ReadBudget(Infinity), dependencies, resolve).start(true),
      )
      pass.forEach((wanted, result) => {
        assert.equal(result.errorCode, ErrorCode.NONE)
        source.tell(wanted, result)
        wanted.fetchOffset += result.sizeBytes / BATCH_BYTES
        if (wanted.fetchOffset >= ranges * BATCHES_PER_RANGE) source.forget('t', wanted.partition)
      })
      for (const held of pass.held) held.release()
      this.readBytes += pass.sizeBytes
      if (pass.sizeBytes > 0 && pauseMs > 0) await this.#sleep(pauseMs)
    }
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#timers.schedule(ms, resolve))
  }

  #partition(index: number): Partition {
    const partition = this.#partitions.get(index) ?? this.#newPartition(index)
    this.#partitions.set(index, partition)
    return partition
  }

  #newPartition(index: number): Partition {
    const objects = this.#objects.map(({ object }) => object)
    const endOffset = objects.at(-1)?.endOffset ?? 0
    const read = async (key: string, position: number, length: number): Promise<Buffer> => {
      this.requestCount++
      this.downloadedBytes += length
      await this.#sleep(LATENCY_MS)
      return Buffer.from(this.#objects[Number(key.split('/')[1])]?.content.subarray(position, position + length) ?? [])
    }
    const waiters = new Set<ReadWaiter>()
    const log = {
      ...{ logStartOffset: 0, localLogStartOffset: endOffset, nextOffset: endOffset, highWatermark: endOffset },
      read: (...args: Parameters<RemoteReader['read']>) => reader.read(...args),
      needsDownload: (offset: number) => !reader.isLoaded(offset),
      estimateBytesBetween: () => Infinity,
    } as unknown as UnifiedLog
    const folder = new RemoteFolder({ read } as ObjectStore, `${index}/`, this.cache)
    const dependencies = {
      cache: this.cache,
      clock: this.#time,
      throttle: () => Promise.resolve(),
      refresh: () => Promise.resolve({ ...NO_MANIFEST, endOffset, objects }),
      onSettled: () => waiters.forEach((waiter) => waiter.partitionChanged()),
    }
    const reader: RemoteReader = new RemoteReader(log, folder, dependencies, RANGE_BYTES)
    return {
      log,
      entry: {},
      stats: {},
      checkLeader: () => ErrorCode.NONE,
      addReader: (waiter: ReadWaiter) => waiters.add(waiter),
      removeReader: (waiter: ReadWaiter) => waiters.delete(waiter),
    } as unknown as Partition
  }
}

describe('reads from the bucket', () => {
  const apart = (count: number, each: number, rest: Omit<Consumer, 'partitions'>): Consumer[] =>
    times(count, (i) => ({ partitions: times(each, (j) => i * each + j), ...rest }))
  const small = BATCH_BYTES
  const loads: Record<string, Consumer[]> = {
    'a slow consumer of a few partitions': apart(1, 12, { ranges: 20, pauseMs: 3000 }),
    'a fast consumer of a few partitions': apart(1, 4, { ranges: 80 }),
    'more partitions than the cache has ranges': apart(1, 50, { ranges: 12, pauseMs: 3000 }),
    'a consumer that pauses for longer than the cache keeps anything': apart(1, 20, { ranges: 8, pauseMs: 360_000 }),
    'fetches that are smaller than a range': apart(1, 40, { ranges: 8, pauseMs: 3000, partitionMaxBytes: small }),
    'more consumers than the cache has ranges': apart(40, 2, { ranges: 8, pauseMs: 60_000 }),
    'as many with small fetches': apart(40, 1, { ranges: 8, pauseMs: 3000, partitionMaxBytes: small }),
    'a consumer that stops after one range of each partition': apart(1, 100, { ranges: 1 }),
    'consumers that ask for more than a range at least': apart(40, 1, { ranges: 8, minBytes: 2 * RANGE_BYTES }),
    'consumers of the same partitions, each at its pace': times(6, (i) => ({
      partitions: first(10),
      ranges: 10,
      pauseMs: 1500 * i,
    })),
  }
  for (const [name, consumers] of Object.entries(loads)) {
    it(`download at most 1.2 times what is read, and one cache more: ${name}`, async () => {
      const broker = new Broker(32)
      await broker.run(...consumers)
      const ratio = (broker.downloadedBytes - broker.cache.maxBytes) / broker.readBytes
      assert.ok(ratio <= 1.2, `the ratio is ${ratio}`)
    })
  }

  const fast = { partitions: [1000], ranges: OBJECT_COUNT * RANGES_PER_OBJECT }

  it('keep 24 ranges under way for a fast consumer, in large downloads', async () => {
    const broker = new Broker(128)
    const [tookMs = Infinity] = await broker.run(fast)
    assert.ok(tookMs <= 18 * LATENCY_MS, `${tookMs} ms`)
    assert.ok(broker.requestCount <= 45, `${broker.requestCount} requests`)
  })

  it('are about as fast beside a slow consumer, and after consumers that left early', async () => {
    const [aloneMs = 0] = await new Broker(128).run(fast)
    const broker = new Broker(128)
    await broker.run(...apart(4, 1, { ranges: 1 }))
    const [besideMs = Infinity] = await broker.run(fast, { partitions: first(16).slice(4), ranges: 4, pauseMs: 3000 })
    assert.ok(besideMs <= 1.2 * aloneMs, `${besideMs} ms, and ${aloneMs} ms alone`)
  })

  it('serve the partitions of a fast consumer at a like pace', async () => {
    const broker = new Broker(128)
    const tookMs = await broker.run(...apart(8, 1, { ranges: 100 }))
    assert.ok(Math.max(...tookMs) <= 2 * Math.min(...tookMs), tookMs.join())
  })
})
