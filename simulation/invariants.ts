/** What must hold in every run, whatever fails. A violation ends the run. */
import type { PartitionEntry, PartitionSlice } from '../crds/types/partition-slice.ts'
import { NO_LEADER } from '../crds/types/partition-slice.ts'

export class InvariantViolation extends Error {
  override readonly name = 'InvariantViolation'
  readonly invariant: string

  constructor(invariant: string, message: string) {
    super(message)
    this.invariant = invariant
  }
}

/** One partition of one incarnation of a topic. */
export interface TopicPartition {
  readonly topicId: string
  readonly partition: number
}

/** By offset. */
export interface KnownRecords {
  readonly acknowledged: ReadonlyMap<number, string>
  readonly read: ReadonlyMap<number, string>
}

interface PartitionRecords extends KnownRecords {
  readonly acknowledged: Map<number, string>
  readonly read: Map<number, string>
  /** Where a value was seen. */
  readonly offsetOf: Map<string, number>
  /** What lies before it may have been deleted. */
  startOffset: number
}

interface EpochHistory {
  leaderEpoch: number
  partitionEpoch: number
  readonly leaders: Map<number, number>
}

/** What a coordinator told of a group's committed offset. */
export interface GroupAnswer {
  readonly group: string
  readonly topic: string
  readonly offset: number
  /** What was acknowledged before the group asked. */
  readonly atLeast: number
  readonly coordinator: number
  /** Whether the store says that another broker coordinates the group. */
  readonly isReplaced: boolean
  readonly nowMs: number
}

export interface ProducerRefusal {
  readonly producer: string
  readonly sequence: number
  /** The topic whose log refused the batch, and the one whose log took the producer's batch before; undefined: not known. */
  readonly topicId: string | undefined
  readonly lastTopicId: string | undefined
}

/** A coordinator that doesn't hear that it was replaced tells old offsets for 3 s by its clock, and answers take their time. */
const LONGEST_OUTDATED_MS = 5000

/** What clients were told, and what the store showed. */
export class Ledger {
  readonly #partitions = new Map<string, PartitionRecords>()
  readonly #histories = new Map<string, EpochHistory>()
  readonly #highWatermarks = new Map<string, number>()
  readonly #groupOffsets = new Map<string, number>()
  /** Since when a coordinator tells a group old offsets. */
  readonly #outdatedSince = new Map<string, number>()
  /** In the store, by partition key. */
  readonly #leaders = new Map<string, number>()
  readonly #report: (violation: InvariantViolation) => void
  /** Replicas are copied: one that lacked what was deleted learned nothing of its producers. */
  hasCopies = false
  acknowledgedCount = 0
  readCount = 0
  commitCount = 0

  constructor(report: (violation: InvariantViolation) => void) {
    this.#report = report
  }

  /** A producer was told that the value is at the offset. */
  acknowledged(at: TopicPartition, offset: number, value: string): void {
    const { acknowledged, read } = this.#recordsOf(at)
    this.acknowledgedCount++
    const other = acknowledged.get(offset)
    if (other !== undefined && other !== value) {
      this.#fail('an offset is given once', `${keyOf(at)}@${offset} was acknowledged for ${other} and for ${value}`)
    }
    acknowledged.set(offset, value)
    this.#isOnce(at, offset, value)
    const seen = read.get(offset)
    if (seen !== undefined && seen !== value) {
      this.#fail('acknowledged records stay', `${keyOf(at)}@${offset} is ${seen}, acknowledged was ${value}`)
    }
  }

  /** A client read the value at the offset. Every value is sent as one record, once or by an idempotent producer. */
  read(at: TopicPartition, offset: number, value: string): void {
    const { acknowledged, read } = this.#recordsOf(at)
    this.readCount++
    const before = read.get(offset)
    if (before !== undefined && before !== value) {
      this.#fail('what was read stays', `${keyOf(at)}@${offset} was ${before}, now it is ${value}`)
    }
    read.set(offset, value)
    const expected = acknowledged.get(offset)
    if (expected !== undefined && expected !== value) {
      this.#fail('acknowledged records stay', `${keyOf(at)}@${offset} is ${value}, acknowledged was ${expected}`)
    }
    this.#isOnce(at, offset, value)
  }

  /** Somebody asks for the records before the offset to be deleted, which may happen from now on. */
  deletionBegins(at: TopicPartition, offset: number): void {
    const records = this.#recordsOf(at)
    records.startOffset = Math.max(records.startOffset, offset)
  }

  /** Records from this offset on must not have been deleted. */
  retainedFrom(at: TopicPartition): number {
    return this.#recordsOf(at).startOffset
  }

  /** An election may lose the records from the offset on. */
  mayLose(at: TopicPartition, fromOffset: number): void {
    const { acknowledged, read } = this.#recordsOf(at)
    for (const values of [acknowledged, read]) {
      for (const offset of values.keys()) if (offset >= fromOffset) values.delete(offset)
    }
  }

  /** What is known of a partition by now. */
  known(at: TopicPartition): KnownRecords {
    const { acknowledged, read } = this.#recordsOf(at)
    return { acknowledged: new Map(acknowledged), read: new Map(read) }
  }

  /**
   * Everything of a partition, from its start to its high watermark, as one client read it at the end. `known` is what was
   * known before it began: a request that was still on its way may have come behind it. Where the topic is compacted, what has a
   * newer record of its key may be gone.
   */
  readWhole(
    at: TopicPartition,
    known: KnownRecords,
    records: ReadonlyMap<number, string>,
    endOffset: number,
    isCompacted = false,
  ): void {
    const { acknowledged, read } = known
    const { startOffset } = this.#recordsOf(at)
    const newest = new Map<string, number>()
    if (isCompacted) for (const [offset, value] of records) newest.set(keyOfValue(value), offset)
    for (const [name, values] of [
      ['acknowledged', acknowledged],
      ['read', read],
    ] as const) {
      for (const [offset, value] of values) {
        const found = records.get(offset)
        const mayBeGone = offset < startOffset || offset < (newest.get(keyOfValue(value)) ?? -1)
        if (found === value || (found === undefined && mayBeGone)) continue
        this.#fail(
          name === 'read' ? 'what was read stays' : 'acknowledged records stay',
          `${keyOf(at)}@${offset}: ${value} was ${name}, at the end it is ${found ?? 'missing'} (the log ends at ${endOffset})`,
        )
      }
    }
    const last = new Map<string, number>()
    for (const [offset, value] of [...records].sort(([a], [b]) => a - b)) {
      this.read(at, offset, value)
      const { producer, number } = parseValue(value)
      const previous = last.get(producer)
      if (previous !== undefined && number <= previous) {
        this.#fail('producers keep their order', `${keyOf(at)}@${offset}: ${value} comes after number ${previous}`)
      }
      last.set(producer, number)
    }
  }

  /** The store shows a slice. */
  slice({ spec }: PartitionSlice): void {
    for (const [key, entry] of Object.entries(spec.entries)) this.#entry(key, entry)
  }

  /** The store went back to a backup: its epochs begin again from there. */
  storeWentBack(): void {
    this.#histories.clear()
  }

  /** A leader's high watermark, in the life of one process of it. */
  leaderHighWatermark(who: string, at: TopicPartition, leaderEpoch: number, highWatermark: number): void {
    const key = `${keyOf(at)} in epoch ${leaderEpoch} of ${who}`
    const before = this.#highWatermarks.get(key) ?? 0
    if (highWatermark < before) {
      this.#fail('the high watermark never goes back', `${key}: from ${before} to ${highWatermark}`)
    }
    this.#highWatermarks.set(key, highWatermark)
  }

  /** A member of the committed ISR has flushed less than the leader's high watermark. */
  memberLacks(who: string, at: TopicPartition, highWatermark: number, flushedOffset: number, views: string): void {
    this.#fail(
      'the ISR holds what is committed',
      `${keyOf(at)}: the high watermark is ${highWatermark}, ${who} has flushed ${flushedOffset}; ${views}`,
    )
  }

  /** An idempotent producer was told that its sequence or epoch is wrong. */
  producerRefused({ producer, sequence, topicId, lastTopicId }: ProducerRefusal, message: string): void {
    // A broker that is cut from the store may serve a topic that was replaced: it can't know how far the producer is by now.
    if (sequence > 0 && (topicId === undefined || topicId !== lastTopicId)) return
    this.#fail('idempotent producers go on', `${producer} sent the sequence ${sequence}: ${message}`)
  }

  groupCommitted(group: string, at: string, offset: number): void {
    this.commitCount++
    const key = `${group} ${at}`
    this.#groupOffsets.set(key, Math.max(this.#groupOffsets.get(key) ?? -1, offset))
  }

  committedOffset(group: string, at: string): number {
    return this.#groupOffsets.get(`${group} ${at}`) ?? -1
  }

  groupFetched({ group, topic, offset, atLeast, coordinator, isReplaced, nowMs }: GroupAnswer): void {
    const key = `${group} ${coordinator}`
    if (offset >= atLeast) {
      this.#outdatedSince.delete(key)
      return
    }
    const sinceMs = this.#outdatedSince.get(key) ?? nowMs
    this.#outdatedSince.set(key, sinceMs)
    if (isReplaced && nowMs - sinceMs <= LONGEST_OUTDATED_MS) return
    this.#fail(
      'committed group offsets never regress',
      `${group} ${topic}: ${atLeast} was committed, ${offset} was read from broker ${coordinator}`,
    )
  }

  /** Who leads a partition, as the store says. */
  leaderOf(partitionKey: string): number | undefined {
    return this.#leaders.get(partitionKey)
  }

  fail(invariant: string, message: string): void {
    this.#fail(invariant, message)
  }

  #isOnce(at: TopicPartition, offset: number, value: string): void {
    const { offsetOf, startOffset } = this.#recordsOf(at)
    const other = offsetOf.get(value) ?? offset
    const mayBeForgotten = this.hasCopies && Math.min(other, offset) < startOffset
    if (other !== offset && !mayBeForgotten) {
      this.#fail('no duplicates', `${keyOf(at)}: ${value} is at ${other} and at ${offset}`)
    }
    offsetOf.set(value, offset)
  }

  #entry(key: string, entry: PartitionEntry): void {
    const id = `${entry.topicId} ${key}`
    const history = this.#histories.get(id)
    const { leader, leaderEpoch, partitionEpoch } = entry
    this.#leaders.set(key, leader)
    if (history === undefined) {
      const leaders = new Map(leader === NO_LEADER ? [] : [[leaderEpoch, leader]])
      this.#histories.set(id, { leaderEpoch, partitionEpoch, leaders })
      return
    }
    if (leaderEpoch < history.leaderEpoch || partitionEpoch < history.partitionEpoch) {
      const was = `${history.leaderEpoch}/${history.partitionEpoch}`
      this.#fail('epochs only grow', `${id}: le/pe went from ${was} to ${leaderEpoch}/${partitionEpoch}`)
    }
    history.leaderEpoch = leaderEpoch
    history.partitionEpoch = partitionEpoch
    if (leader === NO_LEADER) return
    const other = history.leaders.get(leaderEpoch)
    if (other !== undefined && other !== leader) {
      this.#fail('one leader per epoch', `${id}: epoch ${leaderEpoch} has the leaders ${other} and ${leader}`)
    }
    history.leaders.set(leaderEpoch, leader)
  }

  #recordsOf(at: TopicPartition): PartitionRecords {
    const key = keyOf(at)
    let records = this.#partitions.get(key)
    if (records === undefined) {
      records = { acknowledged: new Map(), read: new Map(), offsetOf: new Map(), startOffset: 0 }
      this.#partitions.set(key, records)
    }
    return records
  }

  #fail(invariant: string, message: string): void {
    this.#report(new InvariantViolation(invariant, message))
  }
}

export function keyOf({ topicId, partition }: TopicPartition): string {
  return `${topicId}-${partition}`
}

/** Values are `producer:number`, with numbers that grow. */
export function valueOf(producer: string, number: number): string {
  return `${producer}:${number}`
}

/** In a compacted topic: half of a producer's records have one key, a quarter another, and so on. */
export function keyOfValue(value: string): string {
  const { number } = parseValue(value)
  return String(Math.clz32(number & -number))
}

/** Whether the record deletes its key in a compacted topic. */
export function isDeletion(value: string): boolean {
  return parseValue(value).number % 3 === 0
}

function parseValue(value: string): { producer: string; number: number } {
  const colon = value.lastIndexOf(':')
  return { producer: value.slice(0, colon), number: Number(value.slice(colon + 1)) }
}
