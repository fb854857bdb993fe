/** What the members of one share group were given and told, and the invariants of docs/design/share-groups.md over it. */
import { AcknowledgeType } from '../../broker/share/acknowledgements.ts'
import { keyOf, keyOfValue, type Ledger, type TopicPartition } from '../invariants.ts'
import type { GroupPlan } from './context.ts'

/** A member's session with one broker. */
export interface Session {
  epoch: number
  /** A record that it holds went to another member. That is right only if the broker has closed the session. */
  conflict?: string
}

/** Who answered a request: one process in one leader epoch. Undefined if that changed during the request. */
export type Term = string | undefined

export interface Delivery {
  readonly session: Session
  readonly term: Term
  readonly deliveryCount: number
  /** When the fetch was sent. */
  readonly askedAtMs: number
}

/** The group in one partition, from its start or a reset until the next reset. */
interface Progress {
  readonly at: TopicPartition
  /** The group has to finish every record from here on. */
  firstOffset: number
  /** False with `latest`, where the first delivery shows it. */
  isStartKnown: boolean
  /** The latest of each offset. */
  readonly deliveries: Map<number, Delivery & { isHeld: boolean }>
  /** A member that had the record asked to accept it. */
  readonly maybeAccepted: Set<number>
  /** When a member heard that its acceptance or rejection had succeeded. */
  readonly finished: Map<number, number>
  startOffset: number
  /** Offsets that the start offset passed without an acceptance, with the end of the dead letters at that time. */
  readonly passed: Map<number, number>
}

/** Brokers' clocks drift. */
const LOCK_MARGIN = 0.98

export class ShareHistory {
  readonly counts = { delivered: 0, finished: 0 }
  readonly #plan: GroupPlan
  readonly #ledger: Ledger
  readonly #current = new Map<string, Progress>()
  readonly #all: Progress[] = []

  constructor(plan: GroupPlan, ledger: Ledger) {
    this.#plan = plan
    this.#ledger = ledger
  }

  /** `value` is undefined where the batch has no record. */
  delivered(at: TopicPartition, offset: number, value: string | undefined, delivery: Delivery, nowMs: number): void {
    const progress = this.#progressOf(at)
    const { term, deliveryCount, askedAtMs } = delivery
    const name = this.#name(at, offset)
    this.counts.delivered++
    if (!progress.isStartKnown) progress.firstOffset = Math.min(progress.firstOffset, offset)
    if (value !== undefined) this.#checkValue(at, offset, value)
    const finishedAtMs = progress.finished.get(offset) ?? Infinity
    if (finishedAtMs < askedAtMs)
      this.#ledger.fail('a finished record is not delivered again', `${name} was finished at ${finishedAtMs}`)
    const before = progress.deliveries.get(offset)
    if (before !== undefined && term !== undefined && before.term === term) {
      if (before.deliveryCount === deliveryCount)
        this.#ledger.fail('a record has one holder', `${name} has two deliveries number ${deliveryCount}`)
      // The responses overtook each other.
      if (before.deliveryCount > deliveryCount) return
      if (before.isHeld && nowMs < before.askedAtMs + LOCK_MARGIN * this.#plan.lockMs)
        before.session.conflict = `${name} was delivered again at ${nowMs}, before its lock ran out`
    }
    progress.deliveries.set(offset, { ...delivery, isHeld: true })
  }

  /** A member that was given the record sends an acknowledgement. */
  acknowledging(at: TopicPartition, offset: number, type: number): void {
    const { deliveries, maybeAccepted } = this.#progressOf(at)
    const delivery = deliveries.get(offset)
    if (delivery !== undefined && type !== AcknowledgeType.Renew) delivery.isHeld = false
    if (type === AcknowledgeType.Accept) maybeAccepted.add(offset)
  }

  acknowledged(at: TopicPartition, offset: number, type: number, nowMs: number): void {
    const { finished } = this.#progressOf(at)
    if ((type !== AcknowledgeType.Accept && type !== AcknowledgeType.Reject) || finished.has(offset)) return
    this.counts.finished++
    finished.set(offset, nowMs)
  }

  /** The coordinator has this start offset, and no dead letter from `lettersEndOffset` on is committed. */
  startOffsetSeen(at: TopicPartition, startOffset: number, lettersEndOffset: number): void {
    const progress = this.#progressOf(at)
    const from = Math.max(progress.startOffset, this.#ledger.retainedFrom(at))
    for (let offset = from; offset < startOffset; offset = this.#plan.log?.offsetAfter(at, offset) ?? offset + 1)
      if (!progress.maybeAccepted.has(offset)) progress.passed.set(offset, lettersEndOffset)
    progress.startOffset = Math.max(progress.startOffset, startOffset)
  }

  /** What the group did before counts for nothing from here on. */
  reset(at: TopicPartition, startOffset: number): void {
    this.#current.delete(keyOf(at))
    Object.assign(this.#progressOf(at), { firstOffset: startOffset, isStartKnown: true, startOffset })
  }

  /** At the end, when the ledger knows every record of the topics that exist. `letterOf` gives the offset of a record's first dead letter. */
  checkPassed(
    letterOf: (partition: number, offset: number) => number | undefined,
    exists: (topicId: string) => boolean,
  ): void {
    for (const { at, firstOffset, passed } of this.#all) {
      // Compaction may have kept a record that nobody has seen.
      if (this.#plan.isCompacted && !exists(at.topicId)) continue
      const records = this.#deliverable(at)
      for (const [offset, lettersEndOffset] of passed) {
        if (offset < firstOffset || !records.has(offset)) continue
        const letter = letterOf(at.partition, offset)
        if (letter === undefined)
          this.#ledger.fail(
            'the start offset passes only finished records',
            `${this.#name(at, offset)} was neither accepted nor dead-lettered`,
          )
        else if (letter >= lettersEndOffset)
          this.#ledger.fail(
            'a record is archived after its dead letter',
            `${this.#name(at, offset)} was archived while the dead letters ended at ${lettersEndOffset}; its own is at ${letter}`,
          )
      }
    }
  }

  #checkValue(at: TopicPartition, offset: number, value: string): void {
    const { transactions, topicName: topic, log } = this.#plan
    if (log?.isAborted(at, value) === true) this.#ledger.fail('only committed records are read', this.#name(at, offset))
    // The history fails the run unless the record's transaction commits.
    if (transactions === undefined) this.#ledger.read(at, offset, value)
    else
      transactions.read({
        topic,
        brokerId: -1,
        startOffset: offset,
        endOffset: offset + 1,
        values: new Map([[offset, value]]),
      })
  }

  /** The offsets of the records that compaction cannot have removed, and that no transaction hides. */
  #deliverable(at: TopicPartition): Set<number> {
    const { transactions, topicName, isCompacted, log } = this.#plan
    if (log !== undefined) return log.offsets(at)
    if (transactions !== undefined) return transactions.committedOffsets(topicName)
    const { acknowledged, read } = this.#ledger.known(at)
    const records = [...acknowledged, ...read].sort(([a], [b]) => a - b)
    return new Set(
      new Map(records.map(([offset, value]) => [isCompacted ? keyOfValue(value) : offset, offset])).values(),
    )
  }

  #progressOf(at: TopicPartition): Progress {
    let progress = this.#current.get(keyOf(at))
    if (progress === undefined) {
      const isStartKnown = this.#plan.autoOffsetReset === 'earliest'
      progress = {
        at,
        isStartKnown,
        firstOffset: isStartKnown ? 0 : Infinity,
        startOffset: 0,
        deliveries: new Map(),
        maybeAccepted: new Set(),
        finished: new Map(),
        passed: new Map(),
      }
      this.#current.set(keyOf(at), progress)
      this.#all.push(progress)
    }
    return progress
  }

  #name(at: TopicPartition, offset: number): string {
    return `${keyOf(at)}@${offset} of ${this.#plan.groupId}`
  }
}
