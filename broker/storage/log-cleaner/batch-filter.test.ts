import assert from 'node:assert/strict'
import { encodeBatch } from '../../protocol/records/encode-batch.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import { RecordCursor } from '../../protocol/records/record.ts'
import { BatchFilter } from './batch-filter.ts'
import { CleanedTransactions } from './cleaned-transactions.ts'
import { KeyHash } from './key-hash.ts'
import { OffsetMap } from './offset-map.ts'

describe('BatchFilter', () => {
  it('keeps every digit of timestamps, with and without a delete horizon', () => {
    const rules = {
      nowMs: 1001,
      deleteRetentionMs: 10,
      roundEndOffset: 9,
      epochStartOffsets: new Set<number>(),
      lastRecords: new Map(),
      compressionLevels: {},
    }
    const passMap = { map: new OffsetMap(1024, 0.9), latestOffset: 8 }
    const filter = new BatchFilter(rules, passMap, new KeyHash(Buffer.alloc(16)), new CleanedTransactions())
    for (const base of [2n ** 52n + 2001n, 2n ** 60n + 1n, 2n ** 63n - 3n, -(2n ** 63n)]) {
      for (const value of ['v', null]) {
        const batch = encodeBatch({ records: [null, 'k', null].map((key, timestamp) => ({ key, timestamp, value })) })
        batch.writeBigInt64BE(base, 27)
        const kept = filter.filter(batch, 0) ?? assert.fail('the batch was dropped')
        const cursor = RecordCursor.of(kept, 0)
        assert.ok(cursor.next())
        assert.equal(recordBatch.hasDeleteHorizon(kept, 0), value === null)
        assert.equal(BigInt(cursor.exactTimestamp), base + 1n)
        assert.equal(kept.readBigInt64BE(35), base + 1n)
      }
    }
  })
})
