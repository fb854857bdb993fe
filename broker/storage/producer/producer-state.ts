/** The state of one producer in one partition. A broker may have millions, so each is a row of a `ProducerTable`. */
import * as recordBatch from '../../protocol/records/record-batch.ts'

/** Batches of a producer that are remembered, so that a repeated one is recognised: as many as it may have in flight. */
export const BATCHES_TO_RETAIN = 5
export const NO_TXN = -1
/** Of a batch that is known from a snapshot, or only as compaction left it. */
export const NO_CHECKSUM = 0

/** Kafka's error codes that a producer's state can cause. */
export const producerStateErrorCodes = {
  REQUEST_TIMED_OUT: 7,
  OUT_OF_ORDER_SEQUENCE_NUMBER: 45,
  INVALID_PRODUCER_EPOCH: 47,
  INVALID_TXN_STATE: 48,
  TRANSACTION_COORDINATOR_FENCED: 52,
} as const

/** An append that the state of its producer forbids. */
export class ProducerStateError extends Error {
  override readonly name = 'ProducerStateError'
  readonly errorName: keyof typeof producerStateErrorCodes
  /** The code for the partition's answer. */
  readonly errorCode: number

  constructor(errorName: keyof typeof producerStateErrorCodes, message: string) {
    super(message)
    this.errorName = errorName
    this.errorCode = producerStateErrorCodes[errorName]
  }
}

/** Where an append comes from. A leader checks what clients send; what is replicated was checked by the leader. */
export type ProducerAppendOrigin = 'client' | 'coordinator' | 'replication'

/** A batch that a producer appended. */
export interface BatchMetadata {
  readonly firstSequence: number
  readonly lastSequence: number
  readonly firstOffset: number
  readonly lastOffset: number
  readonly timestamp: number
  readonly checksum: number
}

/** A transaction that a marker has just ended. */
export interface CompletedTxn {
  readonly producerId: number
  readonly firstOffset: number
  /** The offset of the marker. */
  readonly lastOffset: number
  readonly isAborted: boolean
}

/** Positions in a row. Checking the next batch reads only what precedes the ring of batches. */
const PRODUCER_ID = 0
const LAST_TIMESTAMP = 8
const TXN_FIRST_OFFSET = 16
const COORDINATOR_EPOCH = 24
const LAST_APPEND_SECONDS = 28
const LAST_SEQUENCE = 32
const PRODUCER_EPOCH = 36
const BATCH_COUNT = 38
const NEXT_SLOT = 39
const RING = 40
/** Positions in a slot of the ring. */
const SLOT_LAST_SEQUENCE = 0
const SLOT_OFFSET_DELTA = 4
const SLOT_LAST_OFFSET = 8
const SLOT_TIMESTAMP = 16
const SLOT_CHECKSUM = 24
const SLOT_BYTES = 28
export const ROW_BYTES: number = RING + BATCHES_TO_RETAIN * SLOT_BYTES

export function producerIdOfRow(rows: DataView, position: number): number {
  return rows.getFloat64(position + PRODUCER_ID, true)
}

export interface ProducerIdentities {
  identityOf(producerId: number): object
}

/** What a partition knows of a producer: a view of its row. Look it up again after an `await`. */
export class ProducerStateEntry {
  readonly #table: ProducerIdentities
  readonly #rows: DataView
  readonly #at: number

  constructor(table: ProducerIdentities, rows: DataView, position: number) {
    this.#table = table
    this.#rows = rows
    this.#at = position
  }

  /** The same object for as long as the log knows the producer: a key for a WeakMap. */
  get identity(): object {
    return this.#table.identityOf(this.producerId)
  }

  get producerId(): number {
    return producerIdOfRow(this.#rows, this.#at)
  }

  get producerEpoch(): number {
    return this.#rows.getInt16(this.#at + PRODUCER_EPOCH, true)
  }

  get coordinatorEpoch(): number {
    return this.#rows.getInt32(this.#at + COORDINATOR_EPOCH, true)
  }

  set coordinatorEpoch(value: number) {
    this.#rows.setInt32(this.#at + COORDINATOR_EPOCH, value, true)
  }

  /** Of the last append, as its records say. */
  get lastTimestamp(): number {
    return this.#rows.getFloat64(this.#at + LAST_TIMESTAMP, true)
  }

  set lastTimestamp(value: number) {
    this.#rows.setFloat64(this.#at + LAST_TIMESTAMP, value, true)
  }

  /** First offset of the open transaction; -1 while there is none. */
  get currentTxnFirstOffset(): number {
    return this.#rows.getFloat64(this.#at + TXN_FIRST_OFFSET, true)
  }

  set currentTxnFirstOffset(value: number) {
    this.#rows.setFloat64(this.#at + TXN_FIRST_OFFSET, value, true)
  }

  /** Monotonic seconds of the last append here, for expiry. */
  get lastAppendSeconds(): number {
    return this.#rows.getInt32(this.#at + LAST_APPEND_SECONDS, true)
  }

  set lastAppendSeconds(value: number) {
    this.#rows.setInt32(this.#at + LAST_APPEND_SECONDS, value, true)
  }

  get batchCount(): number {
    return this.#rows.getUint8(this.#at + BATCH_COUNT)
  }

  /** -1 without batches, as the two below. */
  get lastSequence(): number {
    return this.#rows.getInt32(this.#at + LAST_SEQUENCE, true)
  }

  get lastDataOffset(): number {
    return this.batchCount === 0 ? -1 : this.batchAt(this.batchCount - 1).lastOffset
  }

  get firstSequence(): number {
    return this.batchCount === 0 ? recordBatch.NO_SEQUENCE : this.batchAt(0).firstSequence
  }

  /** `lastOffset - firstOffset` of the last batch; 0 without batches. */
  get lastOffsetDelta(): number {
    return this.batchCount === 0 ? 0 : this.#rows.getInt32(this.#slotOf(this.batchCount - 1) + SLOT_OFFSET_DELTA, true)
  }

  /** Makes it the state of a producer of which nothing is known. */
  reset(producerId: number): this {
    this.#rows.setFloat64(this.#at + PRODUCER_ID, producerId, true)
    this.updateProducerEpoch(recordBatch.NO_PRODUCER_EPOCH)
    this.coordinatorEpoch = -1
    this.lastTimestamp = recordBatch.NO_TIMESTAMP
    this.currentTxnFirstOffset = NO_TXN
    return this
  }

  copyTo(other: ProducerStateEntry): void {
    for (let i = 0; i < ROW_BYTES; i += 4) other.#rows.setInt32(other.#at + i, this.#rows.getInt32(this.#at + i))
  }

  /** The remembered batches, oldest first. */
  batches(): BatchMetadata[] {
    return Array.from({ length: this.batchCount }, (_, index) => this.batchAt(index))
  }

  /** Whether the batch at `position` has the epoch of the remembered batches, but does not follow them. */
  isOutOfSequence(records: Buffer, position: number): boolean {
    return (
      recordBatch.baseSequence(records, position) !== recordBatch.incrementSequence(this.lastSequence, 1) &&
      recordBatch.producerEpoch(records, position) === this.producerEpoch &&
      this.batchCount > 0
    )
  }

  /** The newest remembered batch with the sequences of the one at `position`. Its records may differ. */
  findBatch(records: Buffer, position: number): BatchMetadata | undefined {
    const first = recordBatch.baseSequence(records, position)
    const last = recordBatch.lastSequence(records, position)
    return this.batches().findLast((batch) => batch.firstSequence === first && batch.lastSequence === last)
  }

  /** Adds a batch; another epoch than before forgets the older ones. */
  addBatch(
    producerEpoch: number,
    lastSequence: number,
    lastOffset: number,
    offsetDelta: number,
    timestamp: number,
    checksum: number = NO_CHECKSUM,
  ): void {
    this.updateProducerEpoch(producerEpoch)
    this.lastTimestamp = timestamp
    const rows = this.#rows
    const at = this.#at
    const next = rows.getUint8(at + NEXT_SLOT)
    const slot = at + RING + next * SLOT_BYTES
    rows.setInt32(at + LAST_SEQUENCE, lastSequence, true)
    rows.setUint8(at + BATCH_COUNT, Math.min(this.batchCount + 1, BATCHES_TO_RETAIN))
    rows.setUint8(at + NEXT_SLOT, (next + 1) % BATCHES_TO_RETAIN)
    rows.setInt32(slot + SLOT_LAST_SEQUENCE, lastSequence, true)
    rows.setInt32(slot + SLOT_OFFSET_DELTA, offsetDelta, true)
    rows.setFloat64(slot + SLOT_LAST_OFFSET, lastOffset, true)
    rows.setFloat64(slot + SLOT_TIMESTAMP, timestamp, true)
    rows.setInt32(slot + SLOT_CHECKSUM, checksum, true)
  }

  updateProducerEpoch(producerEpoch: number): void {
    if (this.producerEpoch === producerEpoch) return
    const rows = this.#rows
    rows.setInt16(this.#at + PRODUCER_EPOCH, producerEpoch, true)
    rows.setUint8(this.#at + BATCH_COUNT, 0)
    rows.setInt32(this.#at + LAST_SEQUENCE, recordBatch.NO_SEQUENCE, true)
  }

  #slotOf(index: number): number {
    const oldest = this.#rows.getUint8(this.#at + NEXT_SLOT) + BATCHES_TO_RETAIN - this.batchCount
    return this.#at + RING + ((oldest + index) % BATCHES_TO_RETAIN) * SLOT_BYTES
  }

  /** 0 is the oldest. */
  batchAt(index: number): BatchMetadata {
    const rows = this.#rows
    const slot = this.#slotOf(index)
    const lastSequence = rows.getInt32(slot + SLOT_LAST_SEQUENCE, true)
    const lastOffset = rows.getFloat64(slot + SLOT_LAST_OFFSET, true)
    const offsetDelta = rows.getInt32(slot + SLOT_OFFSET_DELTA, true)
    return {
      firstSequence: recordBatch.decrementSequence(lastSequence, offsetDelta),
      lastSequence,
      firstOffset: lastOffset - offsetDelta,
      lastOffset,
      timestamp: rows.getFloat64(slot + SLOT_TIMESTAMP, true),
      checksum: rows.getInt32(slot + SLOT_CHECKSUM, true),
    }
  }
}

/** What the producer state says of a producer: which of its batches must stay. */
export interface LastRecord {
  readonly producerId: number
  /** -1: its last entry is a marker. */
  readonly lastDataOffset: number
  readonly producerEpoch: number
}
