/** Loads the transaction indexes of a log at a start, and rebuilds corrupt ones from the batches. */
import { readEndTransactionMarker } from '../../protocol/records/control-record.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import type { LogDependencies } from '../log/log-parts.ts'
import { segmentFileName, type LogSegment } from '../segment/log-segment.ts'
import { scanSegment } from '../segment/segment-scan.ts'
import {
  decodeTransactionIndex,
  encodeTransactionIndex,
  TransactionIndex,
  TXN_ENTRY_BYTES,
  type AbortedTxn,
} from '../segment/transaction-index.ts'

/** Keeps the entries below `trustedEnd`; the replay of the producer state adds the rest. `names`: the log's files. */
export async function loadTransactionIndexes(
  segments: readonly LogSegment[],
  names: ReadonlySet<string>,
  { trustedEnd, isClean }: { readonly trustedEnd: number; readonly isClean: boolean },
  { pool: { disk }, logger }: Pick<LogDependencies, 'pool' | 'logger'>,
): Promise<void> {
  for (const [i, segment] of segments.entries()) {
    if (!names.has(segmentFileName(segment.baseOffset, '.txnindex'))) continue
    const path = segment.path('.txnindex')
    const content = await disk.readFile(path)
    if (content === undefined) continue
    let txns = decodeTransactionIndex(content)
    const nextBaseOffset = segments[i + 1]?.baseOffset ?? Infinity
    const endOffset = Math.min(nextBaseOffset, trustedEnd)
    const isTrusted = ({ lastOffset }: AbortedTxn): boolean =>
      lastOffset >= segment.baseOffset && lastOffset < endOffset
    const mayBeTorn = !isClean && nextBaseOffset >= trustedEnd
    if (!mayBeTorn && (txns.length * TXN_ENTRY_BYTES < content.length || !txns.every(isTrusted))) {
      logger.warn({ path }, 'a transaction index is corrupt; rebuilding it from the log')
      txns = await scanAborts(segments.slice(0, i + 1), segment.baseOffset)
      await disk.replaceFile(path, encodeTransactionIndex(txns))
    }
    const trusted = txns.filter(({ lastOffset }) => lastOffset < endOffset)
    // The file is synced again after an unclean stop: a truncation of it may be in the page cache only.
    segment.transactionIndex = new TransactionIndex(disk, path, trusted, mayBeTorn)
  }
}

/** The aborts with markers from `fromOffset` on. Reads all segments, since a transaction may start in any of them. */
async function scanAborts(segments: readonly LogSegment[], fromOffset: number): Promise<AbortedTxn[]> {
  const aborts: AbortedTxn[] = []
  const firstOffsets = new Map<number, number>()
  const visit = (buffer: Buffer, position: number): boolean => {
    if (!recordBatch.isTransactional(buffer, position)) return true
    const producerId = recordBatch.producerId(buffer, position)
    const offset = recordBatch.baseOffset(buffer, position)
    const firstOffset = firstOffsets.get(producerId)
    if (!recordBatch.isControlBatch(buffer, position)) {
      firstOffsets.set(producerId, firstOffset ?? offset)
    } else if (firstOffset !== undefined) {
      firstOffsets.delete(producerId)
      const [lastStableOffset = offset + 1] = firstOffsets.values()
      if (offset >= fromOffset && readEndTransactionMarker(buffer, position)?.marker.type === 'ABORT') {
        aborts.push({ producerId, firstOffset, lastOffset: offset, lastStableOffset })
      }
    }
    return true
  }
  for (const segment of segments) {
    const options = { fromPosition: 0, endPosition: segment.writtenBytes, verifyCrc: false, visit }
    const { problem } = await segment.withFile((file) => scanSegment(file, options))
    if (problem !== undefined) throw new Error(`cannot rebuild a transaction index: ${segment.file.path}: ${problem}`)
  }
  return aborts
}
