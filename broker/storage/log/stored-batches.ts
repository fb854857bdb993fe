/** Finds the stored batch that a client's batch may repeat, and compares their records. `producer/retries.ts` decides by the result. */
import type { Pause } from '../../../common/pause.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import { hasSameRecords } from '../../protocol/records/same-records.ts'
import { type BatchMetadata, NO_CHECKSUM } from '../producer/producer-state.ts'
import { type Comparison, hasSameChecksum } from '../producer/retries.ts'
import { readBatches, withBatchAt } from './read-batches.ts'
import type { UnifiedLog } from './unified-log.ts'

/** What one request may read in search of batches that the producer state no longer has. */
const MAX_SEARCH_BYTES = 256 * 1024 * 1024
const READ_BYTES = 128 * 1024
const FIRST_STEP_OFFSETS = 64
/** KafkaJS and Sarama, which give a retry new timestamps, use older versions. */
const FIRST_VERSION_WITH_FIXED_TIMESTAMPS = 13

/** Whether only the log can tell if `records`, which need not be valid, are a retry. */
export function needsComparison(log: UnifiedLog, records: Buffer): boolean {
  if (records.length < recordBatch.RECORD_BATCH_OVERHEAD) return false
  const entry = log.producerEntry(recordBatch.producerId(records, 0))
  if (entry?.isOutOfSequence(records, 0) !== true) return false
  const remembered = entry.findBatch(records, 0)
  if (remembered !== undefined) return !hasSameChecksum(remembered, records, 0)
  return precedes(recordBatch.lastSequence(records, 0), entry.firstSequence)
}

/** The comparisons of one request. They read only the volume, so that a producer never waits for the bucket. */
export class StoredBatches {
  readonly #produceVersion: number
  readonly #pause: Pause
  #remainingBytes: number

  constructor(produceVersion: number, pause: Pause, maxSearchBytes: number = MAX_SEARCH_BYTES) {
    this.#produceVersion = produceVersion
    this.#pause = pause
    this.#remainingBytes = maxSearchBytes
  }

  /** Undefined if no batch with these sequences is found. Rejects if the log cannot be read. */
  async compare(log: UnifiedLog, sent: Buffer): Promise<Comparison | undefined> {
    await this.#pause()
    const entry = log.producerEntry(recordBatch.producerId(sent, 0))
    if (entry?.isOutOfSequence(sent, 0) !== true) return undefined
    const remembered = entry.findBatch(sent, 0)
    const ignoresTimestamps = remembered !== undefined && this.#mayHaveNewTimestamps(remembered, entry.lastDataOffset)
    const stored = remembered ?? (await this.#search(log, sent, entry.batchAt(0).firstOffset))
    if (stored === undefined) return undefined
    if (stored.lastOffset < log.localLogStartOffset) return { stored, isSame: undefined }
    const isSame = await withBatchAt(log, stored.lastOffset, (batch) =>
      batch.length > 0 && recordBatch.lastOffset(batch, 0) === stored.lastOffset
        ? hasSameRecords(batch, sent, ignoresTimestamps)
        : undefined,
    )
    return { stored, isSame }
  }

  /** A return to sequence 0 past other batches is a client that counts anew, and may well send equal records. */
  #mayHaveNewTimestamps({ firstSequence, lastOffset }: BatchMetadata, lastDataOffset: number): boolean {
    return (
      this.#produceVersion < FIRST_VERSION_WITH_FIXED_TIMESTAMPS && (firstSequence > 0 || lastOffset === lastDataOffset)
    )
  }

  /** An exponential search back from `endOffset`: within an epoch, a producer's sequences ascend with their offsets. */
  async #search(log: UnifiedLog, sent: Buffer, endOffset: number): Promise<BatchMetadata | undefined> {
    const sequence = recordBatch.baseSequence(sent, 0)
    let low = log.localLogStartOffset
    let high = endOffset
    for (let step = FIRST_STEP_OFFSETS; low < high && this.#remainingBytes > 0; step *= 2) {
      const middle = Math.max(high - step, low + Math.floor((high - low) / 2))
      const found = await this.#firstOfProducer(log, sent, middle, high)
      if (found?.firstSequence === sequence)
        return found.lastSequence === recordBatch.lastSequence(sent, 0) ? found : undefined
      if (found !== undefined && precedes(found.firstSequence, sequence)) low = found.lastOffset + 1
      else high = middle
    }
    return undefined
  }

  /** The first batch with the producer and epoch of `sent` that ends within the offsets. */
  async #firstOfProducer(log: UnifiedLog, sent: Buffer, from: number, to: number): Promise<BatchMetadata | undefined> {
    const producerId = recordBatch.producerId(sent, 0)
    const producerEpoch = recordBatch.producerEpoch(sent, 0)
    for await (const buffer of readBatches(log, from, to, READ_BYTES)) {
      this.#remainingBytes -= buffer.length
      for (const position of recordBatch.batchPositions(buffer)) {
        if (recordBatch.producerId(buffer, position) !== producerId || recordBatch.isControlBatch(buffer, position))
          continue
        if (recordBatch.producerEpoch(buffer, position) === producerEpoch) return metadataOf(buffer, position)
      }
      if (this.#remainingBytes <= 0) break
      await this.#pause()
    }
    return undefined
  }
}

function metadataOf(buffer: Buffer, position: number): BatchMetadata {
  return {
    firstSequence: recordBatch.baseSequence(buffer, position),
    lastSequence: recordBatch.lastSequence(buffer, position),
    firstOffset: recordBatch.baseOffset(buffer, position),
    lastOffset: recordBatch.lastOffset(buffer, position),
    timestamp: recordBatch.maxTimestamp(buffer, position),
    checksum: NO_CHECKSUM,
  }
}

/** Sequences wrap at 2^31, so the shorter way round counts. */
function precedes(sequence: number, other: number): boolean {
  return sequence !== other && recordBatch.decrementSequence(other, sequence) < 2 ** 30
}
