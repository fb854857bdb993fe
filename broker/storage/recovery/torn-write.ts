/**
 * Tells a write that a crash interrupted from a batch that was damaged later. The first was never acknowledged; the second and
 * all that follows may have been. A torn write leaves a file that ends early, or zeros in place of the missing bytes.
 */
import { crc32c } from '../../../common/crc32c.ts'
import { readAt } from '../../../common/disk-calls.ts'
import type { DiskFile } from '../../../common/disk.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'

const MAX_EXAMINED_BYTES = 16 * 1024 * 1024
const EMPTY_SECTOR = Buffer.alloc(512)
/** The CRC covers what follows it. */
const CHECKED_FROM = recordBatch.HEADER_SIZE_UP_TO_MAGIC + 4

/** For the batch at `position`, which recovery refuses. */
export async function isTornWrite(file: DiskFile, position: number, endPosition: number): Promise<boolean> {
  const buffer = Buffer.allocUnsafe(Math.min(endPosition - position, MAX_EXAMINED_BYTES))
  const bytes = buffer.subarray(0, await readAt(file, buffer, position))
  if (bytes.length < recordBatch.RECORD_BATCH_OVERHEAD) return true
  if (isWhole(bytes)) return false
  const magic = recordBatch.magic(bytes, 0)
  if (magic !== recordBatch.CURRENT_MAGIC) return magic === 0
  const size = recordBatch.sizeInBytes(bytes, 0)
  if (size < recordBatch.RECORD_BATCH_OVERHEAD || size > bytes.length) return true
  // One zero ends every record that has no headers.
  return bytes.readUInt16BE(size - 2) === 0 || bytes.subarray(0, size).includes(EMPTY_SECTOR)
}

/** Whether the CRC is right. The length may be what is damaged, so the next batch and the end of the file are tried too. */
function isWhole(bytes: Buffer): boolean {
  const ends = [recordBatch.sizeInBytes(bytes, 0), bytes.length]
  const nextOffset = recordBatch.nextOffset(bytes, 0)
  if (Number.isSafeInteger(nextOffset)) {
    const nextHeader = Buffer.alloc(8)
    recordBatch.writeInt64(nextHeader, nextOffset, 0)
    ends.push(bytes.indexOf(nextHeader, recordBatch.RECORD_BATCH_OVERHEAD))
  }
  const crc = recordBatch.crc(bytes, 0)
  return ends.some((end) => end >= recordBatch.RECORD_BATCH_OVERHEAD && crc32c(bytes, CHECKED_FROM, end) === crc)
}
