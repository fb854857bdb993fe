/**
 * A `read_committed` read: batches below the last stable offset, with the aborted transactions that overlap them.
 *
 * Both come from the same state of the log (T11): the read starts again if segments were truncated, compacted or deleted
 * in between. A read from memory completes synchronously.
 */
import { asError } from '../../../common/as-error.ts'
import { releaseAll } from '../../../common/block-pool.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import type { LogSegments } from '../segment/log-segments.ts'
import type { AbortedTxn } from '../segment/transaction-index.ts'
import type { LogCore } from './log-core.ts'
import type { ReadOptions, ReadResult } from './log-types.ts'

export type CommittedReadCallback = (result: ReadResult, aborted?: readonly AbortedTxn[]) => void

interface TransactionalLog {
  readonly lastStableOffset: number
  abortedTransactions(startOffset: number, endOffset: number): Promise<AbortedTxn[]>
}

export function readCommitted(
  log: TransactionalLog,
  core: LogCore,
  startOffset: number,
  options: ReadOptions,
  done: CommittedReadCallback,
): void {
  const { segments } = core.parts
  const { cutCount } = core
  const { removalCount } = segments
  const upperBoundOffset = Math.min(options.upperBoundOffset, log.lastStableOffset)
  core.reads.read(startOffset, { ...options, upperBoundOffset }, (result) => {
    if (!result.ok || result.sizeBytes === 0) {
      done(result)
      return
    }
    if (result.remoteAborts !== undefined) {
      done(result, result.remoteAborts)
      return
    }
    const finish = (aborted: AbortedTxn[] | Error): void => {
      if (core.cutCount !== cutCount || segments.removalCount !== removalCount || core.state === 'closed') {
        releaseAll(result.blocks)
        readCommitted(log, core, startOffset, options, done)
      } else if (aborted instanceof Error) {
        releaseAll(result.blocks)
        const fields = { topicPartition: core.topicPartition, startOffset, err: aborted }
        core.dependencies.readLogger.error(fields, 'reading a transaction index failed')
        done({ ok: false, errorCode: ErrorCode.KAFKA_STORAGE_ERROR, message: aborted.message })
      } else done(result, aborted)
    }
    const cached = cachedAborts(segments, startOffset, result.nextOffset)
    if (cached !== undefined) finish(cached)
    else
      log.abortedTransactions(startOffset, result.nextOffset).then(finish, (error: unknown) => finish(asError(error)))
  })
}

/** The aborted transactions that overlap [startOffset, endOffset); undefined if some are not in memory. */
export function cachedAborts(segments: LogSegments, startOffset: number, endOffset: number): AbortedTxn[] | undefined {
  const found: AbortedTxn[] = []
  for (const { transactionIndex } of segments.from(startOffset)) {
    if (transactionIndex?.collectCached(startOffset, endOffset, found) === false) return undefined
  }
  return found
}

/** As {@link cachedAborts}, reading index files. Runs as a maintenance task of the log. */
export async function readAborts(segments: LogSegments, startOffset: number, endOffset: number): Promise<AbortedTxn[]> {
  const found: AbortedTxn[] = []
  for (const segment of segments.from(startOffset))
    await segment.transactionIndex?.collect(startOffset, endOffset, found)
  return found
}
