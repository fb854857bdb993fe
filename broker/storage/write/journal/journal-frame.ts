/**
 * The journal's frames. One frame is one group commit. Frames are padded to 4 KiB, so a torn write cannot damage an earlier one.
 *
 *     frame: generation id (22 bytes), CRC-32C of the rest (uint32), length (uint32), sequence (uint48), entries
 *     entry: type (uint8), key length (uint16), base offset (float64), position (uint48), size (uint32), key, records
 *
 * The CRC skips the bytes that a large batch's own CRC covers, and covers that CRC instead. A reader checks both.
 *
 * The key is the topic id followed by the name of the log's directory. Generation ids are random, so neither the old frames of a
 * reused file nor the bytes of a record can pass for a frame.
 */
import { alignUp } from '../../../../common/aligned-buffer.ts'
import { crc32c } from '../../../../common/crc32c.ts'
import type { Disk } from '../../../../common/disk.ts'
import * as recordBatch from '../../../protocol/records/record-batch.ts'

export const MAX_FRAME_BYTES = 4 * 1024 * 1024
const INITIAL_FRAME_BYTES = 64 * 1024
export const ID_BYTES = 22
const CRC = ID_BYTES
const LENGTH = CRC + 4
const SEQUENCE = LENGTH + 4
const FRAME_HEADER_BYTES = SEQUENCE + 6

const KEY_LENGTH = 1
const BASE_OFFSET = KEY_LENGTH + 2
const POSITION = BASE_OFFSET + 8
const SIZE = POSITION + 6
const ENTRY_HEADER_BYTES = SIZE + 4

const LARGE_BATCH_BYTES = 4096
/** The start of a batch, up to and including its CRC. */
const BATCH_PREFIX_BYTES = 21

const WRITE = 1
const REVOKE = 2

export interface JournalEntry {
  /** A revocation cancels the log's earlier writes to segments up to and including `baseOffset`. */
  readonly isRevocation: boolean
  readonly key: string
  /** Of the segment. */
  readonly baseOffset: number
  readonly position: number
  readonly records: Buffer
}

export function journalKey(topicId: string, topicPartition: string): Buffer {
  return Buffer.from(topicId.padEnd(ID_BYTES) + topicPartition, 'latin1')
}

/** Builds one frame at a time in reused memory. */
export class FrameBuilder {
  readonly #disk: Disk
  #bytes: Buffer
  #length = FRAME_HEADER_BYTES

  constructor(disk: Disk) {
    this.#disk = disk
    this.#bytes = disk.allocate(INITIAL_FRAME_BYTES)
  }

  hasRoomFor(key: Buffer, sizeBytes: number): boolean {
    return this.#length + ENTRY_HEADER_BYTES + key.length + sizeBytes <= MAX_FRAME_BYTES
  }

  /** The caller then adds `sizeBytes` of records. */
  beginWrite(key: Buffer, baseOffset: number, position: number, sizeBytes: number): void {
    this.#beginEntry(WRITE, key, baseOffset, position, sizeBytes)
  }

  add(source: Buffer, start: number, end: number): void {
    this.#length += source.copy(this.#bytes, this.#length, start, end)
  }

  revoke(key: Buffer, maxBaseOffset: number): void {
    this.#beginEntry(REVOKE, key, maxBaseOffset, 0, 0)
  }

  /** The padded frame, valid until the next entry is added. */
  finish(generationId: string, sequence: number): Buffer {
    const length = this.#length
    const frame = this.#bytes.subarray(0, alignUp(length)).fill(0, length)
    frame.write(generationId, 0, ID_BYTES, 'latin1')
    frame.writeUInt32BE(length, LENGTH)
    frame.writeUIntBE(sequence, SEQUENCE, 6)
    frame.writeUInt32BE(checksumOf(frame.subarray(0, length)), CRC)
    this.#length = FRAME_HEADER_BYTES
    return frame
  }

  #beginEntry(type: number, key: Buffer, baseOffset: number, position: number, sizeBytes: number): void {
    if (this.#length + ENTRY_HEADER_BYTES + key.length + sizeBytes > this.#bytes.length) {
      const initial = this.#bytes
      this.#bytes = this.#disk.allocate(MAX_FRAME_BYTES)
      this.#bytes.set(initial)
    }
    const bytes = this.#bytes
    const start = this.#length
    bytes[start] = type
    bytes.writeUInt16BE(key.length, start + KEY_LENGTH)
    bytes.writeDoubleBE(baseOffset, start + BASE_OFFSET)
    bytes.writeUIntBE(position, start + POSITION, 6)
    bytes.writeUInt32BE(sizeBytes, start + SIZE)
    this.#length += ENTRY_HEADER_BYTES
    this.add(key, 0, key.length)
  }
}

/** The frame at the start of `bytes`, without padding; undefined unless it is intact and of this generation. */
export function frameAt(bytes: Buffer, generationId: string): Buffer | undefined {
  if (bytes.length < FRAME_HEADER_BYTES || bytes.toString('latin1', 0, ID_BYTES) !== generationId) return undefined
  const length = bytes.readUInt32BE(LENGTH)
  if (length < FRAME_HEADER_BYTES || length > bytes.length) return undefined
  const frame = bytes.subarray(0, length)
  if (checksumOf(frame) !== frame.readUInt32BE(CRC)) return undefined
  return largeBatchPositions(frame).every((position) => recordBatch.isValid(frame, position)) ? frame : undefined
}

function checksumOf(frame: Buffer): number {
  let crc = 0
  let start = LENGTH
  for (const position of largeBatchPositions(frame)) {
    crc = crc32c(frame, start, position + BATCH_PREFIX_BYTES, crc)
    start = position + recordBatch.sizeInBytes(frame, position)
  }
  return start === frame.length ? crc : crc32c(frame, start, frame.length, crc)
}

/** Takes any bytes: a damaged length ends the walk or misleads it, and the checksum then differs. */
function largeBatchPositions(frame: Buffer): number[] {
  const positions: number[] = []
  for (let start = FRAME_HEADER_BYTES; start + ENTRY_HEADER_BYTES <= frame.length;) {
    let position = start + ENTRY_HEADER_BYTES + frame.readUInt16BE(start + KEY_LENGTH)
    const end = Math.min(position + frame.readUInt32BE(start + SIZE), frame.length)
    while (position + LARGE_BATCH_BYTES <= end) {
      const size = recordBatch.sizeInBytes(frame, position)
      if (size <= 0 || position + size > end) break
      if (size >= LARGE_BATCH_BYTES) positions.push(position)
      position += size
    }
    start = end
  }
  return positions
}

export function sequenceOf(frame: Buffer): number {
  return frame.readUIntBE(SEQUENCE, 6)
}

export function* entriesOf(frame: Buffer): Generator<JournalEntry> {
  for (let start = FRAME_HEADER_BYTES; start < frame.length;) {
    const keyEnd = start + ENTRY_HEADER_BYTES + frame.readUInt16BE(start + KEY_LENGTH)
    const end = keyEnd + frame.readUInt32BE(start + SIZE)
    yield {
      isRevocation: frame[start] === REVOKE,
      key: frame.toString('latin1', start + ENTRY_HEADER_BYTES, keyEnd),
      baseOffset: frame.readDoubleBE(start + BASE_OFFSET),
      position: frame.readUIntBE(start + POSITION, 6),
      records: frame.subarray(keyEnd, end),
    }
    start = end
  }
}
