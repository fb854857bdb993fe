/**
 * The state of one producer in one partition. There may be a million producers in a
 * log, so an entry is small: its fields and one array of numbers for the last five batches.
 */
import * as recordBatch from '../../protocol/records/record-batch.ts'

/** Batches of a producer that are remembered, so that a repeated one is recognised: as many as it may have in flight. */
export const BATCHES_TO_RETAIN = 5
export const NO_TXN = -1
/** Ids from here on belong to producers of another cluster, and are never handed out (docs/design/mirroring.md, M3). */
export const FIRST_MIRRORED_PRODUCER_ID = 2 ** 52

/** Kafka's error codes that a producer's state can cause. */
export const producerStateErrorCodes = {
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
  /** -1: it lies somewhere before `lastOffset`, and nobody remembers where. */
  readonly firstOffset: number
  readonly lastOffset: number
  readonly timestamp: number
}

/** A transaction that a marker has just ended. */
export interface CompletedTxn {
  readonly producerId: number
  readonly firstOffset: number
  /** The offset of the marker. */
  readonly lastOffset: number
  readonly isAborted: boolean
}

/** Numbers per batch in {@link ProducerStateEntry}: last sequence, last offset, offset delta, timestamp. */
const BATCH_FIELDS = 4

/** What a partition knows of a producer. */
export class ProducerStateEntry {
  readonly producerId: number
  producerEpoch: number = recordBatch.NO_PRODUCER_EPOCH
  coordinatorEpoch = -1
  /** Of the last append, as its records say. */
  lastTimestamp: number = recordBatch.NO_TIMESTAMP
  /** First offset of the open transaction; -1 while there is none. */
  currentTxnFirstOffset: number = NO_TXN
  /** Monotonic seconds of the last append here, for expiry. */
  lastAppendSeconds = 0
  /** A ring with {@link BATCH_FIELDS} numbers per batch. */
  #batches: number[] = []
  /** Where the newest batch begins in the ring. */
  #newest = 0
  /** Kept outside the ring too, so that checking the next batch reads nothing but this object. */
  #lastSequence: number = recordBatch.NO_SEQUENCE
  /** All sequences of the epoch from this one to the last were appended. */
  #unbrokenFrom = 0

  constructor(producerId: number) {
    this.producerId = producerId
  }

  get batchCount(): number {
    return this.#batches.length / BATCH_FIELDS
  }

  /** -1 without batches, as the three below. */
  get lastSequence(): number {
    return this.#lastSequence
  }

  get lastDataOffset(): number {
    return this.#batches[this.#newest + 1] ?? -1
  }

  get firstSequence(): number {
    return this.batchCount === 0 ? recordBatch.NO_SEQUENCE : this.#batchAt(0).firstSequence
  }

  /** `lastOffset - firstOffset` of the last batch; 0 without batches. */
  get lastOffsetDelta(): number {
    return this.#batches[this.#newest + 2] ?? 0
  }

  /** The remembered batches, oldest first. */
  batches(): BatchMetadata[] {
    return Array.from({ length: this.batchCount }, (_, index) => this.#batchAt(index))
  }

  /**
   * The batch of exactly this epoch and these sequences: the one of which the given batch is a repetition. It may be older than
   * those that are remembered, as when the leader that had taken it never answered, and the producer went on with the next one.
   */
  findDuplicate(producerEpoch: number, firstSequence: number, lastSequence: number): BatchMetadata | undefined {
    if (producerEpoch !== this.producerEpoch || this.#isNext(firstSequence)) return undefined
    for (let index = 0; index < this.batchCount; index++) {
      const batch = this.#batchAt(index)
      if (batch.firstSequence === firstSequence && batch.lastSequence === lastSequence) return batch
    }
    if (lastSequence >= this.lastSequence || firstSequence > lastSequence || firstSequence < this.#unbrokenFrom) {
      return undefined
    }
    const { firstSequence: rememberedFrom, firstOffset } = this.#batchAt(0)
    if (lastSequence >= rememberedFrom) return undefined
    const lastOffset = firstOffset - 1
    return { firstSequence, lastSequence, firstOffset: -1, lastOffset, timestamp: recordBatch.NO_TIMESTAMP }
  }

  /** Adds a batch; another epoch than before forgets the older ones. */
  addBatch(
    producerEpoch: number,
    lastSequence: number,
    lastOffset: number,
    offsetDelta: number,
    timestamp: number,
  ): void {
    this.updateProducerEpoch(producerEpoch)
    this.#noteSequences(recordBatch.decrementSequence(lastSequence, offsetDelta), lastSequence)
    this.#lastSequence = lastSequence
    this.lastTimestamp = timestamp
    const batches = this.#batches
    if (this.batchCount < BATCHES_TO_RETAIN) {
      // A literal and `concat` take exactly the room they need, where `push` or a spread would take it for 16 more.
      const added = [lastSequence, lastOffset, offsetDelta, timestamp]
      this.#newest = batches.length
      this.#batches = batches.length === 0 ? added : batches.concat(added)
      return
    }
    const last = (this.#newest = (this.#newest + BATCH_FIELDS) % batches.length)
    batches[last] = lastSequence
    batches[last + 1] = lastOffset
    batches[last + 2] = offsetDelta
    batches[last + 3] = timestamp
  }

  updateProducerEpoch(producerEpoch: number): void {
    if (this.producerEpoch === producerEpoch) return
    this.producerEpoch = producerEpoch
    this.#batches = []
    this.#lastSequence = recordBatch.NO_SEQUENCE
  }

  #isNext(firstSequence: number): boolean {
    return this.#lastSequence >= 0 && firstSequence === recordBatch.incrementSequence(this.#lastSequence, 1)
  }

  #noteSequences(firstSequence: number, lastSequence: number): void {
    if (!this.#isNext(firstSequence)) this.#unbrokenFrom = firstSequence
    // After the greatest they begin at 0 again.
    if (lastSequence < this.#unbrokenFrom) this.#unbrokenFrom = 0
  }

  #batchAt(index: number): BatchMetadata {
    const position = (this.#newest + (index + 1) * BATCH_FIELDS) % this.#batches.length
    const lastSequence = this.#batches[position] ?? -1
    const lastOffset = this.#batches[position + 1] ?? -1
    const offsetDelta = this.#batches[position + 2] ?? 0
    return {
      firstSequence: recordBatch.decrementSequence(lastSequence, offsetDelta),
      lastSequence,
      firstOffset: lastOffset - offsetDelta,
      lastOffset,
      timestamp: this.#batches[position + 3] ?? recordBatch.NO_TIMESTAMP,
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
