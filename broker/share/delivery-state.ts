/**
 * What one share group has done with the records of one partition. Pure: no clock, disk or network. Q-numbers refer to
 * docs/design/share-groups.md.
 *
 * Invariants:
 * - The ranges are sorted and cover [startOffset, endOffset) without holes, and the first one is not finished.
 * - A change takes effect at once and is never rolled back (Q2). If it has to be stored, it raises `version`.
 */
import { lastIndexWhere } from '../../common/binary-search.ts'
import type { ShareGroupConfig } from '../../config/group-configs.ts'
import { ErrorCode, KafkaError } from '../protocol/error-codes.ts'
import { AcknowledgeType, sizeOf, type Acknowledgement, type OffsetRange } from './acknowledgements.ts'
import type { ShareCounts } from './share-view.ts'

/** Kafka's numbers. Archiving: given up, but the dead letter, if the group wants one, is not committed yet. */
export const RecordState = { Available: 0, Acquired: 1, Acknowledged: 2, Archiving: 3, Archived: 4 } as const

export interface AcquiredRange extends OffsetRange {
  readonly deliveryCount: number
}

export interface StateBatch extends AcquiredRange {
  readonly deliveryState: number
}

export interface PendingRange extends AcquiredRange {
  /** The records reached the delivery limit. Otherwise a member rejected them. */
  readonly isExhausted: boolean
}

interface Range {
  firstOffset: number
  lastOffset: number
  deliveryState: number
  deliveryCount: number
  /** The member that holds the lock, and until when; empty and 0 unless Acquired. */
  owner: string
  deadlineMs: number
  /** False unless Archiving. */
  isExhausted: boolean
  /** Of the last change that has to be stored. */
  version: number
}

/** What one fetch may still acquire, over all its partitions. */
export interface Demand {
  readonly memberId: string
  /** `record_limit` (KIP-1206): stop inside a batch rather than exceed the count. */
  readonly isStrict: boolean
  remainingCount: number
  acquiredCount: number
}

type DeliveryConfig = Omit<
  ShareGroupConfig,
  'autoOffsetReset' | 'isReadCommitted' | 'deadLetterTopic' | 'copiesDeadLetters'
>

/** Holds even inside a batch, so that the state fits one record. */
const MAX_SPAN = 20_000
/** How many ranges before the span may wait for the metadata store. They have to fit the same record. */
const MAX_WAITING_RANGES = 2000

export class DeliveryState {
  version = 0
  /** The changes up to this version are stored. */
  committedVersion = 0
  /** Archiving records wait only for the metadata store, so those at the start do not hold up delivery (Q15). */
  awaitsConfig = false
  #startOffset: number
  readonly #ranges: Range[] = []
  readonly #config: () => DeliveryConfig
  readonly #counts: ShareCounts

  /** `batches` ascend. Offsets between them were not delivered (Q10). */
  constructor(startOffset: number, batches: readonly StateBatch[], config: () => DeliveryConfig, counts: ShareCounts) {
    this.#startOffset = startOffset
    this.#config = config
    this.#counts = counts
    this.merge(startOffset, batches)
  }

  get startOffset(): number {
    return this.#startOffset
  }

  /** No record from here on was delivered. */
  get endOffset(): number {
    return (this.#ranges.at(-1)?.lastOffset ?? this.#startOffset - 1) + 1
  }

  /** The lowest offset that may be acquired (Q6); Infinity if the lock limit leaves none (Q8). */
  get nextOffset(): number {
    for (const range of this.#ranges) if (this.#isAcquirable(range)) return range.firstOffset
    return this.#span < this.#config().partitionMaxRecordLocks ? this.endOffset : Infinity
  }

  /** When the next lock runs out; Infinity without locks. */
  get nextDeadlineMs(): number {
    return this.#ranges.reduce((min, { owner, deadlineMs }) => (owner ? Math.min(min, deadlineMs) : min), Infinity)
  }

  /** Copies of the Archiving ranges. */
  pending(): PendingRange[] {
    return this.#ranges.filter((range) => range.deliveryState === RecordState.Archiving).map((range) => ({ ...range }))
  }

  countOf(deliveryState: number): number {
    return this.#ranges.reduce((sum, range) => sum + (range.deliveryState === deliveryState ? sizeOf(range) : 0), 0)
  }

  /** All that differs from the committed version, besides the start offset. */
  changes(): StateBatch[] {
    return this.#ranges.filter(({ version }) => version > this.committedVersion).map((range) => ({ ...range }))
  }

  /** Takes over what the stored state knows in addition. Locks stay on the records that it has not finished (Q17). */
  merge(startOffset: number, batches: readonly StateBatch[]): void {
    const passed = {
      firstOffset: 0,
      lastOffset: startOffset - 1,
      deliveryState: RecordState.Archived,
      deliveryCount: 0,
    }
    for (const batch of [passed, ...batches]) {
      this.#update(batch, (range) => {
        range.deliveryCount = Math.max(range.deliveryCount, batch.deliveryCount)
        const { deliveryState } = batch
        if (isFinished(range) || deliveryState === RecordState.Available || deliveryState === range.deliveryState)
          return
        // As in Kafka, the cause is not stored.
        const isExhausted =
          deliveryState === RecordState.Archiving && batch.deliveryCount >= this.#config().deliveryCountLimit
        Object.assign(range, { deliveryState, owner: '', deadlineMs: 0, isExhausted })
      })
    }
  }

  /** Locks what it may of one record batch, and appends that to `acquired`. */
  acquire(batch: OffsetRange, demand: Demand, nowMs: number, acquired: AcquiredRange[]): void {
    const { recordLockDurationMs, partitionMaxRecordLocks } = this.#config()
    const take = (firstOffset: number, count: number, deliveryCount: number): void => {
      if (demand.isStrict) count = Math.min(count, demand.remainingCount)
      const lastOffset = Math.min(firstOffset + count - 1, batch.lastOffset)
      if (lastOffset < firstOffset) return
      const taken = { firstOffset, lastOffset, deliveryCount }
      this.#update(taken, (range) => {
        range.deliveryState = RecordState.Acquired
        range.deliveryCount = deliveryCount
        range.owner = demand.memberId
        range.deadlineMs = nowMs + recordLockDurationMs
      })
      demand.remainingCount -= sizeOf(taken)
      demand.acquiredCount += sizeOf(taken)
      this.#counts.acquired += sizeOf(taken)
      if (deliveryCount > 1) this.#counts.redelivered += sizeOf(taken)
      const last = acquired.at(-1)
      if (last?.lastOffset !== firstOffset - 1 || last.deliveryCount !== deliveryCount) acquired.push(taken)
      else acquired[acquired.length - 1] = { ...last, lastOffset }
    }
    const available = this.#overlapping(batch).filter((range) => this.#isAcquirable(range))
    for (const range of available.map((each) => clamped(each, batch))) {
      const maxCount = this.#poisonLimit(range.deliveryCount, sizeOf(batch))
      // Records that failed often share no response with others (Q9).
      const isSuspect = maxCount !== Infinity
      if (!isSuspect || demand.acquiredCount === 0)
        take(range.firstOffset, Math.min(sizeOf(range), maxCount), range.deliveryCount + 1)
      if (isSuspect) {
        demand.remainingCount = 0
        return
      }
    }
    const span = this.#span
    if (this.endOffset >= batch.firstOffset && span < partitionMaxRecordLocks)
      take(this.endOffset, (demand.isStrict ? partitionMaxRecordLocks : MAX_SPAN) - span, 1)
  }

  /** Archives the offsets that nobody holds or has finished: the log has no record for the group there (Q10). */
  skip(offsets: OffsetRange): void {
    this.#update(offsets, (range) => {
      if (range.deliveryState === RecordState.Available) this.#move(range, RecordState.Archived)
    })
  }

  /** Applies all or, throwing {@link KafkaError}, none (Q7). */
  acknowledge(memberId: string, acknowledgements: readonly Acknowledgement[], nowMs: number): void {
    for (const acknowledgement of acknowledgements) this.#check(memberId, acknowledgement)
    const counts = this.#counts
    for (const acknowledgement of acknowledgements) {
      this.#update(acknowledgement, (range) => {
        switch (acknowledgement.type) {
          case AcknowledgeType.Accept:
            counts.accepted += sizeOf(range)
            this.#move(range, RecordState.Acknowledged)
            break
          case AcknowledgeType.Release:
            counts.released += sizeOf(range)
            this.#release(range)
            break
          case AcknowledgeType.Reject:
            counts.rejected += sizeOf(range)
            this.#move(range, RecordState.Archiving)
            break
          case AcknowledgeType.Renew:
            counts.renewed += sizeOf(range)
            range.deadlineMs = nowMs + this.#config().recordLockDurationMs
            break
          default:
            this.#move(range, RecordState.Archived)
        }
      })
    }
  }

  /** Releases the locks that have run out, and all those of `memberId`. */
  expire(nowMs: number, memberId?: string): void {
    this.#update({ firstOffset: this.#startOffset, lastOffset: this.endOffset - 1 }, (range) => {
      if (range.deliveryState !== RecordState.Acquired || (range.deadlineMs > nowMs && range.owner !== memberId)) return
      this.#counts.expired += sizeOf(range)
      this.#release(range)
    })
  }

  /** Finishes Archiving records. */
  archive(offsets: OffsetRange): void {
    this.#update(offsets, (range) => this.#move(range, RecordState.Archived))
  }

  /** What counts toward the lock limit (Q8). Offsets that never had a record to deliver don't. */
  get #span(): number {
    let span = 0
    let waitingCount = this.awaitsConfig ? MAX_WAITING_RANGES : 0
    for (const range of this.#ranges) {
      if (range.deliveryState === RecordState.Available || range.deliveryState === RecordState.Acquired)
        waitingCount = 0
      if (waitingCount > 0) waitingCount--
      else if (range.deliveryCount > 0 || range.deliveryState !== RecordState.Archived) span += sizeOf(range)
    }
    return span
  }

  /** A released record waits until its delivery count is stored (Q3). */
  #isAcquirable({ deliveryState, version }: Range): boolean {
    return deliveryState === RecordState.Available && version <= this.committedVersion
  }

  /** How many records of a batch are redelivered together after so many deliveries (Q9). */
  #poisonLimit(deliveryCount: number, batchSize: number): number {
    const limit = this.#config().deliveryCountLimit
    const halvings = deliveryCount - Math.max(2, Math.ceil(limit / 2)) + 1
    if (halvings <= 0) return Infinity
    return deliveryCount >= limit - 1 ? 1 : Math.max(1, batchSize >> halvings)
  }

  #check(memberId: string, acknowledgement: Acknowledgement): void {
    if (acknowledgement.lastOffset < this.#startOffset) return
    if (acknowledgement.lastOffset >= this.endOffset) {
      const code = this.#ranges.length > 0 ? ErrorCode.INVALID_REQUEST : ErrorCode.INVALID_RECORD_STATE
      throw new KafkaError(
        code,
        `Offset ${acknowledgement.lastOffset} is beyond the acquired records. Acknowledge only records that were fetched from the current leader.`,
      )
    }
    const foreign = this.#overlapping(acknowledgement).find(({ owner }) => owner !== memberId)
    if (foreign !== undefined) {
      const offset = Math.max(foreign.firstOffset, acknowledgement.firstOffset)
      const message = `The member does not hold the acquisition lock of offset ${offset}. If it expired, acknowledge or renew sooner, or raise share.record.lock.duration.ms.`
      throw new KafkaError(ErrorCode.INVALID_RECORD_STATE, message)
    }
    if (acknowledgement.type === AcknowledgeType.Renew && !this.#config().isRenewEnabled)
      throw new KafkaError(
        ErrorCode.INVALID_RECORD_STATE,
        'Locks cannot be renewed. Set share.renew.acknowledge.enable=true on the group.',
      )
  }

  #release(range: Range): void {
    if (range.deliveryCount < this.#config().deliveryCountLimit) {
      this.#move(range, RecordState.Available)
      return
    }
    this.#counts.exhausted += sizeOf(range)
    this.#move(range, RecordState.Archiving)
    range.isExhausted = true
  }

  #move(range: Range, deliveryState: number): void {
    range.deliveryState = deliveryState
    range.owner = ''
    range.deadlineMs = 0
    range.isExhausted = false
    range.version = ++this.version
  }

  /** Calls `change` with ranges that cover exactly the offsets from the start offset on, then restores the invariants. */
  #update({ firstOffset, lastOffset }: OffsetRange, change: (range: Range) => void): void {
    const ranges = this.#ranges
    if (lastOffset < Math.max(firstOffset, this.#startOffset)) return
    if (lastOffset >= this.endOffset) ranges.push(undelivered(this.endOffset, lastOffset))
    const from = this.#splitAt(firstOffset)
    const to = this.#splitAt(lastOffset + 1)
    for (let index = from; index < to; index++) change(ranges[index] as Range)
    for (let index = to; index >= from; index--) {
      const [left, right] = [ranges[index - 1], ranges[index]]
      if (left === undefined || right === undefined || !isAlike(left, right)) continue
      left.lastOffset = right.lastOffset
      left.version = Math.max(left.version, right.version)
      ranges.splice(index, 1)
    }
    for (let range = ranges[0]; range !== undefined && isFinished(range); range = ranges[0]) {
      this.#startOffset = range.lastOffset + 1
      ranges.shift()
    }
  }

  /** Makes a range begin at `offset` if one holds it. Returns the index of the first range from there on. */
  #splitAt(offset: number): number {
    const index = this.#indexOf(offset)
    const range = this.#ranges[index]
    if (range === undefined || range.firstOffset >= offset) return index
    this.#ranges.splice(index + 1, 0, { ...range, firstOffset: offset })
    range.lastOffset = offset - 1
    return index + 1
  }

  #overlapping({ firstOffset, lastOffset }: OffsetRange): Range[] {
    return this.#ranges
      .slice(this.#indexOf(firstOffset), this.#indexOf(lastOffset) + 1)
      .filter((range) => range.firstOffset <= lastOffset)
  }

  /** Of the first range that reaches `offset`. */
  #indexOf(offset: number): number {
    const ranges = this.#ranges
    return lastIndexWhere(ranges.length, (index) => (ranges[index] as Range).lastOffset < offset) + 1
  }
}

function undelivered(firstOffset: number, lastOffset: number): Range {
  const deliveryState = RecordState.Available
  return {
    firstOffset,
    lastOffset,
    deliveryState,
    deliveryCount: 0,
    owner: '',
    deadlineMs: 0,
    isExhausted: false,
    version: 0,
  }
}

function clamped({ firstOffset, lastOffset, deliveryCount }: Range, bounds: OffsetRange): AcquiredRange {
  return {
    firstOffset: Math.max(firstOffset, bounds.firstOffset),
    lastOffset: Math.min(lastOffset, bounds.lastOffset),
    deliveryCount,
  }
}

function isAlike(a: Range, b: Range): boolean {
  return (
    a.deliveryState === b.deliveryState &&
    a.deliveryCount === b.deliveryCount &&
    a.owner === b.owner &&
    a.isExhausted === b.isExhausted &&
    a.deadlineMs === b.deadlineMs
  )
}

function isFinished({ deliveryState }: Range): boolean {
  return deliveryState === RecordState.Acknowledged || deliveryState === RecordState.Archived
}
