import assert from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { releaseAll } from '../../../common/block-pool.ts'
import { withoutRegions } from '../../../common/file-region.ts'
import { MemoryDisk } from '../../../common/testing/memory-disk.ts'
import type { PartitionMirror } from '../../../crds/types/mirror.ts'
import { encodeEndTransactionMarker } from '../../protocol/records/control-record.ts'
import { encodeBatch, type EncodeBatchOptions } from '../../protocol/records/encode-batch.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import type { LogConfig } from '../../storage/log/log-config.ts'
import { batchOf, logConfig, TOPIC_ID } from '../../storage/testing/log-fixture.ts'
import { BROKER_EPOCH, entryOf, sliceOf, startReplicas } from '../testing/test-replicas.ts'
import { FetchSource } from './fetch-source.ts'
import type { FetchParams } from './fetch-types.ts'

const MAX_WAIT_MS = 500
const FOLLOWING: PartitionMirror = { name: 'old', clusterId: 'source', topicId: TOPIC_ID, state: 'following' }
const PRODUCER = { producerId: 1, producerEpoch: 0, baseSequence: 0 }

const at = (baseOffset: number, count: number, options: Partial<EncodeBatchOptions> = {}): Buffer =>
  batchOf(count, { baseOffset, partitionLeaderEpoch: 0, ...options })
const empty = (baseOffset: number, lastOffset: number, options: Partial<EncodeBatchOptions> = {}): Buffer =>
  encodeBatch({ records: [], baseOffset, lastOffset, partitionLeaderEpoch: 0, ...options })

interface Response {
  /** Each as `first-last:records`. */
  readonly batches: string[]
  readonly abortedOffsets: number[]
}

for (const [where, tailCacheBytes, config] of [
  ['the tail cache', 1e7, {}],
  ['one segment', 0, {}],
  ['a segment for each batch', 0, { segmentBytes: 120 }],
] as const satisfies [string, number, Partial<LogConfig>][]) {
  /** Broker 1 leads `orders-0`. */
  async function start(batches: Buffer[], mirror = FOLLOWING) {
    const { time, replicas, tell } = await startReplicas(new MemoryDisk(), {
      tailCacheBytes,
      logConfigOf: () => ({ ...logConfig, ...config }),
    })
    tell('PartitionSlice', sliceOf({ 'orders-0': entryOf({ mirror, replicas: [1, 2], isr: [1] }) }))
    await replicas.whenSettled(['orders-0'])
    const partition = replicas.partition('orders', 0)
    assert.ok(partition)
    const settle = async (): Promise<void> => {
      for (let i = 0; i < 100; i++) await nextTurn()
    }
    const append = async (batch: Buffer): Promise<void> => {
      assert.ok(partition.log.appendAsFollower(batch, 0).ok)
      await settle()
    }
    for (const batch of batches) await append(batch)
    /** Its `response` is undefined while the fetch waits. */
    const send = async (fetchOffset: number, change: Partial<FetchParams> = {}) => {
      const source = new FetchSource(false)
      Object.assign(source.name('orders', 0), { fetchOffset, maxBytes: 10_000 })
      const params: FetchParams = {
        signal: { isClosed: false, onClose: () => undefined, offClose: () => undefined },
        find: () => partition,
        ...{ readAllEveryMs: 0, maxWaitMs: MAX_WAIT_MS, minBytes: 1, maxBytes: 10_000, isReadCommitted: false },
        ...change,
      }
      const sent: { response?: Response } = {}
      replicas.fetch(source, params, ({ results: [result], held }) => {
        const records = Buffer.concat(withoutRegions(result?.records ?? []))
        const layout = [...recordBatch.batchPositions(records)].map((position) => {
          const { baseOffset, lastOffset, recordsCount } = recordBatch
          return `${baseOffset(records, position)}-${lastOffset(records, position)}:${recordsCount(records, position)}`
        })
        const abortedOffsets = result?.abortedTransactions.map(({ firstOffset }) => firstOffset) ?? []
        sent.response = { batches: layout, abortedOffsets }
        releaseAll(held)
      })
      await settle()
      return sent
    }
    /** For a fetch that has to wait. */
    const afterWait = async (fetchOffset: number, change: Partial<FetchParams> = {}) => {
      const sent = await send(fetchOffset, change)
      assert.deepEqual(Object.keys(sent), [])
      time.advance(MAX_WAIT_MS)
      await settle()
      return sent.response?.batches
    }
    return { append, send, afterWait }
  }

  describe(`a consumer's read of a copy, from ${where} (M16)`, () => {
    const COMPACTED = (): Buffer[] => [at(0, 1), empty(1, 8), empty(9, 9, PRODUCER), empty(10, 11), at(12, 1)]

    it('gets the records after a gap, and no empty batch, however little it asks for', async () => {
      const { send } = await start(COMPACTED())
      for (const offset of [1, 5, 9, 11])
        for (const maxBytes of [1, 10_000])
          assert.deepEqual((await send(offset, { maxBytes })).response?.batches, ['12-12:1'])
      const expected = 'segmentBytes' in config ? ['0-0:1'] : ['0-0:1', '12-12:1']
      assert.deepEqual((await send(0)).response?.batches, expected)
    })

    it('differs from a follower’s, which gets every batch', async () => {
      const { send } = await start(COMPACTED())
      const follower = { brokerId: 2, brokerEpoch: BROKER_EPOCH, order: 1, lingerMs: 0 }
      assert.equal((await send(1, { follower })).response?.batches[0], '1-8:0')
    })

    it('learns of the aborted transactions after a gap', async () => {
      const fields = { ...PRODUCER, timestamp: 0, baseOffset: 11, partitionLeaderEpoch: 0 }
      const abort = encodeEndTransactionMarker({ marker: { type: 'ABORT', coordinatorEpoch: 0 }, ...fields })
      const { send } = await start([empty(0, 9), at(10, 1, { ...PRODUCER, isTransactional: true }), abort])
      const { response } = await send(0, { isReadCommitted: true, maxBytes: 1 })
      assert.deepEqual(response, { batches: ['10-10:1'], abortedOffsets: [10] })
    })

    it('waits in the gap of a forced promotion, and is then moved past it or gets the first new record', async () => {
      const promoted = { ...FOLLOWING, state: 'promoted', endOffset: 2, offsetGap: 100 } as const
      const { append, send, afterWait } = await start([at(0, 2), empty(2, 101)], promoted)
      assert.deepEqual(await afterWait(2), ['2-101:0'])
      const sent = await send(50)
      await append(at(102, 1))
      assert.deepEqual(sent.response?.batches, ['102-102:1'])
    })

    it('gets the last records again before a final gap, if it needs some', async () => {
      // Compaction here has removed the offsets from 3 on.
      const batches = [at(0, 1), at(1, 1), at(2, 1), empty(1000, 1000, PRODUCER), empty(1001, 2000)]
      const { afterWait } = await start(batches)
      for (const offset of [3, 1000, 1500])
        assert.deepEqual(await afterWait(offset, { needsRecords: true }), ['2-2:1', '1001-2000:0'])
    })

    it('is moved past the gap of a copy that has no records', async () => {
      const { afterWait } = await start([empty(0, 9), empty(10, 99)])
      assert.deepEqual(await afterWait(0, { needsRecords: true }), ['10-99:0'])
    })
  })
}
