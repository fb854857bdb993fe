/** Writes transactions to a log, and reads it as a `read_committed` consumer does. */
import assert from 'node:assert/strict'
import { encodeEndTransactionMarker, readEndTransactionMarker } from '../../protocol/records/control-record.ts'
import { encodeBatch } from '../../protocol/records/encode-batch.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import { decodeRecords } from '../../protocol/records/record.ts'
import type { CommittedReadCallback } from '../log/committed-read.ts'
import type { UnifiedLog } from '../log/unified-log.ts'

const timestamp = 1_700_000_000_000

/** Appends a marker, or a transactional record with this key. Returns its offset. */
export function write(log: UnifiedLog, producerId: number, what: string): number {
  const producer = { producerId, producerEpoch: 0 }
  const batch =
    what === 'COMMIT' || what === 'ABORT'
      ? encodeEndTransactionMarker({ ...producer, timestamp, marker: { type: what, coordinatorEpoch: 0 } })
      : encodeBatch({
          ...producer,
          baseSequence: 0,
          isTransactional: true,
          records: [{ timestamp, key: what, value: 'v' }],
        })
  const outcome = log.appendAsLeader(batch, { leaderEpoch: 0, origin: 'coordinator' })
  assert.ok(outcome.ok)
  return outcome.info.firstOffset
}

export async function replicate(log: UnifiedLog): Promise<void> {
  await log.flush()
  log.updateHighWatermark(log.logEndOffset)
}

/** The offsets of the records that the consumer returns. */
export async function consume(log: UnifiedLog, maxBytes = 250): Promise<number[]> {
  const offsets: number[] = []
  for (let next = log.logStartOffset; next < log.lastStableOffset;) {
    const [result, aborted = []] = await new Promise<Parameters<CommittedReadCallback>>((resolve) => {
      log.readCommitted(next, { maxBytes, minOneMessage: true, upperBoundOffset: Infinity }, (...all) => resolve(all))
    })
    assert.ok(result.ok && result.nextOffset > next)
    const upcoming = new Set(aborted)
    const aborting = new Set<number>()
    const records = Buffer.concat(result.buffers)
    for (const position of recordBatch.batchPositions(records)) {
      const producerId = recordBatch.producerId(records, position)
      for (const txn of upcoming) {
        if (txn.firstOffset > recordBatch.lastOffset(records, position)) continue
        aborting.add(txn.producerId)
        upcoming.delete(txn)
      }
      if (recordBatch.isControlBatch(records, position)) {
        if (readEndTransactionMarker(records, position)?.marker.type === 'ABORT') aborting.delete(producerId)
      } else if (!aborting.has(producerId))
        for (const { offset } of decodeRecords(records, position)) offsets.push(offset)
    }
    next = result.nextOffset
  }
  return offsets
}
