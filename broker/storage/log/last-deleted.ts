/** Identifies the last batch that a log has deleted, since no upload may tell which it was (docs/design/tiered-storage.md, B13). */
import * as recordBatch from '../../protocol/records/record-batch.ts'
import type { LogCore } from './log-core.ts'
import { scanToOffset } from './log-truncation.ts'
import type { DeletedBatch } from './log-types.ts'

/** Runs as a maintenance task. Undefined if the batch cannot be read, or left the volume before the log was opened. */
export async function findLastDeleted(log: LogCore, logStartOffset: number): Promise<DeletedBatch | undefined> {
  const segment = log.parts.segments.floor(logStartOffset - 1)
  if (segment === undefined) return log.lastDeleted?.logStartOffset === logStartOffset ? log.lastDeleted : undefined
  let found: DeletedBatch | undefined
  try {
    await log.writer.whenWritten()
    await scanToOffset(segment, logStartOffset, log.config.indexIntervalBytes, (buffer, position) => {
      if (recordBatch.nextOffset(buffer, position) < logStartOffset) return true
      const epoch = recordBatch.partitionLeaderEpoch(buffer, position)
      if (recordBatch.baseOffset(buffer, position) < logStartOffset)
        found = { logStartOffset, epoch, crc: recordBatch.crc(buffer, position) }
      return false
    })
    log.reads.noteIndexUse(segment)
  } catch (error) {
    // Deleting records is the remedy for a damaged segment or a full disk, so it goes on.
    const fields = { topicPartition: log.topicPartition, logStartOffset, err: error }
    log.dependencies.logger.warn(fields, 'could not read the last deleted batch; deleting without its checksum')
  }
  return found
}
