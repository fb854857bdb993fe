/** Reads one topic in rounds of one fetch from each leader. A position advances, and is committed, only after its records are written. */
import { setTimeout as sleep } from 'node:timers/promises'
import { ErrorCode } from '../../broker/protocol/error-codes.ts'
import { fetchApi } from '../../broker/protocol/messages/01-fetch.ts'
import { RecordsError } from '../../broker/protocol/records/records-error.ts'
import { checked, type Client } from '../client/client.ts'
import { fetchOffsets } from '../client/group-offsets.ts'
import {
  atLeaders,
  keyOf,
  offsetRanges,
  partitionsOf,
  refreshTopic,
  type OffsetRange,
  type Topic,
  type TopicPartition,
} from '../client/topics.ts'
import { CommandFailure } from '../shared/errors.ts'
import { fetchedRecords, type Fetched } from './fetched-records.ts'
import { GroupMember } from './group-member.ts'
import type { RecordPrinter } from './record-printer.ts'

export interface ConsumerOptions {
  readonly group: string | undefined
  /** Empty: all. */
  readonly partitions: readonly number[]
  readonly timeMs: number | undefined
  /** For a partition without a committed offset. */
  readonly startOf: (range: OffsetRange) => number
  readonly maxMessages: number
  readonly exitsAtEnd: boolean
  readonly isolationLevel: number
}

interface Cursor extends TopicPartition {
  offset: number
  end: number
}

const IDLE_WAIT_MS = 200
/** Between commits, and between checks for new partitions. */
const UPKEEP_MS = 5000
const PARTITION_BYTES = 1024 * 1024
const FETCH_BYTES = 4 * PARTITION_BYTES

export class Consumer {
  readonly #client: Client
  readonly #printer: RecordPrinter
  readonly #options: ConsumerOptions
  readonly #member: GroupMember | undefined
  /** Partitions that are added later are read from their start. */
  readonly #initialCount: number
  /** By partition. The one that was served last comes last, so that none starves. */
  readonly #cursors = new Map<number, Cursor>()
  #topic: Topic
  #assignedAtCount = 0
  #remaining: number
  #isIdle = false

  constructor(client: Client, topic: Topic, printer: RecordPrinter, options: ConsumerOptions) {
    this.#client = client
    this.#topic = topic
    this.#printer = printer
    this.#options = options
    this.#member = options.group === undefined ? undefined : new GroupMember(client, options.group)
    this.#initialCount = topic.partitions.length
    this.#remaining = options.maxMessages
  }

  async run(signal: AbortSignal): Promise<void> {
    signal.addEventListener('abort', () => (this.#remaining = 0))
    try {
      for (let upkeepAtMs = performance.now() + UPKEEP_MS; this.#remaining > 0;) {
        if (this.#member?.mustJoin || this.#assignedAtCount !== this.#topic.partitions.length) await this.#assign()
        if (this.#unfinished().length > 0) await this.#client.retrying((isRetry) => this.#fetchRound(isRetry))
        else if (this.#options.exitsAtEnd) break
        else await sleep(IDLE_WAIT_MS)
        if (performance.now() < upkeepAtMs) continue
        this.#topic = await refreshTopic(this.#client, this.#topic)
        await this.#commit()
        upkeepAtMs = performance.now() + UPKEEP_MS
      }
      await this.#commit(true)
      const unassigned = this.#assignedAtCount - this.#cursors.size
      if (this.#member && this.#remaining > 0 && unassigned > 0)
        this.#client.incomplete(
          `other members of the group read ${unassigned} of the ${this.#assignedAtCount} partitions`,
        )
    } finally {
      await this.#member?.leave()
    }
  }

  #unfinished(): Cursor[] {
    return [...this.#cursors.values()].filter(({ offset, end }) => offset < end)
  }

  async #commit(isLast = false): Promise<void> {
    await this.#member?.commit([...this.#cursors.values()], isLast)
  }

  async #assign(): Promise<void> {
    const { partitions, startOf, exitsAtEnd } = this.#options
    const topic = this.#topic.name
    this.#assignedAtCount = this.#topic.partitions.length
    let added = partitionsOf(this.#topic, partitions).filter(({ partition }) => !this.#cursors.has(partition))
    const committed = new Map<string, number>()
    if (this.#member) {
      await this.#commit()
      this.#cursors.clear()
      added = (await this.#member.join(topic)).map((partition) => ({ topic, partition }))
      for (const each of await fetchOffsets(this.#client, this.#member.group, true))
        committed.set(keyOf(each), each.offset)
    }
    for (const range of await offsetRanges(this.#client, added, this.#options)) {
      const { partition } = range
      const offset = committed.get(keyOf(range)) ?? (partition < this.#initialCount ? startOf(range) : range.start)
      this.#cursors.set(partition, { topic, partition, offset, end: exitsAtEnd ? range.end : Infinity })
    }
  }

  async #fetchRound(isRetry: boolean): Promise<void> {
    if (this.#remaining <= 0) return
    if (isRetry) this.#topic = await refreshTopic(this.#client, this.#topic)
    const { name, partitions: leaders } = this.#topic
    // A leader without records must not hold up one that has more.
    const limits = { maxWaitMs: IDLE_WAIT_MS, minBytes: this.#isIdle ? 1 : 0, maxBytes: FETCH_BYTES }
    const { isolationLevel } = this.#options
    const results: Fetched[][] = []
    this.#isIdle = true
    try {
      await atLeaders(
        this.#unfinished(),
        ({ partition }) => leaders[partition]?.leaderId,
        async (leaderId, cursors) => {
          const partitions = cursors.map(({ partition, offset }) => ({
            partition,
            fetchOffset: offset,
            partitionMaxBytes: PARTITION_BYTES,
          }))
          const response = await this.#client.send(leaderId, [fetchApi, 10, 12], {
            ...limits,
            isolationLevel,
            topics: [{ topic: name, partitions }],
          })
          results.push(checked(response, `topic ${name}`).responses.flatMap((each) => each.partitions))
        },
      )
    } finally {
      // A failure of one leader or partition does not hold back the records of the others.
      for (const fetched of results.flat().sort((a, b) => Math.abs(a.errorCode) - Math.abs(b.errorCode))) {
        const cursor = this.#cursors.get(fetched.partitionIndex)
        if (cursor === undefined) continue
        if (fetched.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) await this.#moveIntoRange(cursor)
        else await this.#print(cursor, checked(fetched, keyOf(cursor)))
      }
    }
  }

  async #print(cursor: Cursor, fetched: Fetched): Promise<void> {
    try {
      for (const { records, nextOffset } of fetchedRecords(fetched, cursor.offset, cursor.end)) {
        if (this.#remaining <= 0) return
        const [firstUnwanted] = records.splice(this.#remaining)
        this.#remaining -= records.length
        if (await this.#printer.print(cursor, records)) cursor.offset = firstUnwanted?.offset ?? nextOffset
        else this.#remaining = 0
        this.#isIdle = false
        this.#cursors.delete(cursor.partition)
        this.#cursors.set(cursor.partition, cursor)
      }
    } catch (error) {
      if (!(error instanceof RecordsError)) throw error
      throw new CommandFailure(`cannot read ${keyOf(cursor)} at offset ${cursor.offset}: ${error.message}`, {
        cause: error,
      })
    }
  }

  async #moveIntoRange(cursor: Cursor): Promise<void> {
    for (const { start, end } of await offsetRanges(this.#client, [cursor])) {
      const offset = Math.min(Math.max(cursor.offset, start), end)
      if (offset !== cursor.offset)
        this.#client.incomplete(`${keyOf(cursor)} no longer has offset ${cursor.offset}; continuing at ${offset}`)
      cursor.offset = offset
      // A truncated log may never reach its former end.
      if (this.#options.exitsAtEnd) cursor.end = Math.min(cursor.end, end)
    }
  }
}
