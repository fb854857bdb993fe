/** Reads a log step by step, for tasks that can wait. */
import { releaseAll } from '../../../common/block-pool.ts'
import type { ReadResult } from './log-types.ts'
import type { UnifiedLog } from './unified-log.ts'

/** Buffers of whole batches, from reads of `maxBytes` or one batch. Each is valid until the next is asked for. */
export async function* readBatches(
  log: UnifiedLog,
  startOffset: number,
  endOffset: number,
  maxBytes: number,
): AsyncGenerator<Buffer> {
  const options = { maxBytes, minOneMessage: true, upperBoundOffset: endOffset }
  for (let offset = startOffset; offset < endOffset;) {
    const result = await new Promise<ReadResult>((resolve) => log.read(offset, options, resolve))
    if (!result.ok) throw new Error(result.message)
    try {
      // Offsets may be skipped, as in a log that was compacted once.
      if (result.sizeBytes === 0) return
      yield* result.buffers
    } finally {
      releaseAll(result.blocks)
    }
    offset = result.nextOffset
  }
}

/** Passes the batch that holds `offset`, or else the next one or none, to `use`, which must not keep it. */
export async function withBatchAt<T>(log: UnifiedLog, offset: number, use: (batch: Buffer) => T): Promise<T> {
  if (offset >= log.logEndOffset) await log.flush()
  for await (const batch of readBatches(log, offset, log.nextOffset, 1)) return use(batch)
  return use(Buffer.alloc(0))
}
