/** Walks the batches of a segment file from a position on, chunk by chunk: recovery, index rebuild, searches. */
import type { DiskFile } from '../../../common/disk.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import { readAt } from '../../../common/disk-calls.ts'
import { BatchChecker, batchEndWithin, INCOMPLETE_BATCH, LOOKAHEAD_BYTES, type Expectations } from './batch-checker.ts'

const CHUNK_BYTES = 1024 * 1024

export interface ScanOptions extends Expectations {
  readonly fromPosition: number
  /** Bytes at and past this don't exist for the scan. */
  readonly endPosition: number
  readonly verifyCrc: boolean
  /** Damaged batches below it are skipped. Not with `visitRun`. */
  readonly wantedOffset?: number
  /**
   * Sees each whole batch: where it lies in `buffer` and in the file. False ends the scan before that batch. The buffer
   * is used again.
   */
  readonly visit: (buffer: Buffer, position: number, filePosition: number) => boolean
  /** Sees each run of accepted batches: views that are used again once the returned promise is resolved. */
  readonly visitRun?: (bytes: Buffer) => Promise<void>
}

export interface ScanResult {
  /** Where the last accepted batch ends. */
  readonly endPosition: number
  /** The offset after that batch. */
  readonly nextOffset: number
  /** The leader epoch of that batch. */
  readonly lastEpoch?: number | undefined
  /** Whether that is the end asked for; if not, what follows is torn, corrupt or was refused by `visit`. */
  readonly isComplete: boolean
  /** What is wrong with the bytes that follow, if they are wrong. */
  readonly problem: string | undefined
}

export async function scanSegment(file: Pick<DiskFile, 'read'>, options: ScanOptions): Promise<ScanResult> {
  const { endPosition, verifyCrc, visit, visitRun, wantedOffset = 0 } = options
  let filePosition = options.fromPosition
  let chunkBytes = Math.min(CHUNK_BYTES, Math.max(endPosition - filePosition, 0))
  let buffer = Buffer.allocUnsafeSlow(chunkBytes + LOOKAHEAD_BYTES)
  const checker = new BatchChecker(options)
  let { nextOffset } = checker
  let lastEpoch: number | undefined
  while (filePosition < endPosition) {
    const wanted = Math.min(buffer.length, endPosition - filePosition)
    const bytesRead = await readAt(file, buffer.subarray(0, wanted), filePosition)
    const chunk = buffer.subarray(0, bytesRead)
    let position = 0
    let problem: string | undefined
    let isStopped = false
    for (;;) {
      const end = batchEndWithin(chunk, position, chunkBytes)
      if (typeof end === 'string') {
        problem = end
        break
      }
      if (end < 0) break
      problem = checker.problemAt(chunk, position, verifyCrc)
      if (problem === undefined) isStopped = !visit(chunk, position, filePosition + position)
      else if (checker.skip(chunk, position, wantedOffset)) problem = undefined
      else break
      if (isStopped) break
      lastEpoch = recordBatch.partitionLeaderEpoch(chunk, position)
      position = end
      nextOffset = checker.nextOffset
    }
    if (position > 0 && visitRun !== undefined) await visitRun(chunk.subarray(0, position))
    filePosition += position
    if (problem !== undefined || isStopped)
      return { endPosition: filePosition, nextOffset, lastEpoch, isComplete: false, problem }
    if (position > 0) continue
    // Not one whole batch in the chunk: either the file ends within it, or the batch is larger than the chunk.
    const missing = endPosition - filePosition
    const batchBytes = bytesRead >= recordBatch.LOG_OVERHEAD ? recordBatch.sizeInBytes(chunk, 0) : Infinity
    if (bytesRead < wanted || batchBytes > missing) {
      return { endPosition: filePosition, nextOffset, lastEpoch, isComplete: false, problem: INCOMPLETE_BATCH }
    }
    chunkBytes = batchBytes
    buffer = Buffer.allocUnsafeSlow(chunkBytes + LOOKAHEAD_BYTES)
  }
  return { endPosition: filePosition, nextOffset, lastEpoch, isComplete: true, problem: undefined }
}
