import { ErrorCode } from '../../protocol/error-codes.ts'
import type { RecordError } from '../../protocol/records/records-error.ts'
import type { AppendInfo } from '../../storage/log/log-types.ts'

/** What became of one partition's records, in the fields of a Produce response. */
export interface PartitionResult {
  readonly index: number
  readonly errorCode: number
  readonly baseOffset: number
  readonly logAppendTimeMs: number
  readonly logStartOffset: number
}

export interface Refusal {
  readonly errorCode: number
  readonly message: string | null
  readonly recordErrors?: readonly RecordError[]
}

const INDEX = 0
const ERROR_CODE = 1
const BASE_OFFSET = 2
const LOG_APPEND_TIME = 3
const LOG_START_OFFSET = 4
const END_OFFSET = 5
const FIELDS = 6

/** The results of a Produce request, one slot per partition. They wait as numbers in one array, not as an object each. */
export class ProduceResults {
  readonly #numbers: number[]
  #refusals: Map<number, Refusal> | undefined

  constructor(count: number) {
    this.#numbers = new Array<number>(count * FIELDS)
  }

  appended(slot: number, index: number, info: AppendInfo, logStartOffset: number): void {
    this.#set(slot, index, ErrorCode.NONE, info, logStartOffset)
  }

  refused(slot: number, index: number, refusal: Refusal, logStartOffset = -1): void {
    this.#set(slot, index, refusal.errorCode, NOT_APPENDED, logStartOffset)
    ;(this.#refusals ??= new Map()).set(slot, refusal)
  }

  /** Answers a refused slot with another error. */
  replaceRefusal(slot: number, refusal: Refusal): void {
    this.refused(slot, this.#get(slot, INDEX), refusal, this.#get(slot, LOG_START_OFFSET))
  }

  /** Records that were appended could not be acknowledged. */
  failed(slot: number, errorCode: number): void {
    this.#numbers[slot * FIELDS + ERROR_CODE] = errorCode
  }

  errorCodeAt(slot: number): number {
    return this.#get(slot, ERROR_CODE)
  }

  /** The offset after the slot's batch. */
  endOffsetAt(slot: number): number {
    return this.#get(slot, END_OFFSET)
  }

  refusalAt(slot: number): Refusal | undefined {
    return this.#refusals?.get(slot)
  }

  at(slot: number): PartitionResult {
    return {
      index: this.#get(slot, INDEX),
      errorCode: this.errorCodeAt(slot),
      baseOffset: this.#get(slot, BASE_OFFSET),
      logAppendTimeMs: this.#get(slot, LOG_APPEND_TIME),
      logStartOffset: this.#get(slot, LOG_START_OFFSET),
    }
  }

  #get(slot: number, field: number): number {
    return this.#numbers[slot * FIELDS + field] ?? -1
  }

  #set(slot: number, index: number, errorCode: number, info: AppendInfo, logStartOffset: number): void {
    const numbers = this.#numbers
    const start = slot * FIELDS
    numbers[start + INDEX] = index
    numbers[start + ERROR_CODE] = errorCode
    numbers[start + BASE_OFFSET] = info.firstOffset
    numbers[start + LOG_APPEND_TIME] = info.logAppendTimeMs
    numbers[start + LOG_START_OFFSET] = logStartOffset
    numbers[start + END_OFFSET] = info.lastOffset + 1
  }
}

const NOT_APPENDED: AppendInfo = { firstOffset: -1, lastOffset: -1, logAppendTimeMs: -1, sizeBytes: 0 }
