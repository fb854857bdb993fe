/**
 * What a log knows of the producers that write to it: for idempotence the last five batches of each, for transactions the
 * open ones and those whose marker is not replicated yet. Kafka's ProducerStateManager, with its snapshot files.
 *
 * An append takes two steps. {@link ProducerStateManager.check} checks a batch whose offsets are assigned and changes
 * nothing; {@link ProducerStateManager.apply} updates the state in place. Both are synchronous and belong in
 * one turn of the event loop, when the append is queued: the next batch of the same producer is checked against it, even
 * while the bytes are still on their way to the disk. (If they never get there, the log takes no more appends.)
 *
 * The other methods that return promises touch files; the log calls them one at a time, and appends nothing while it
 * truncates or reloads.
 *
 * Expiry counts from the last append as this process saw it, on the monotonic clock, and never takes a producer with an
 * open transaction: record timestamps are the client's words, and neither they nor a clock step may make a broker forget
 * a producer that is about to retry. For appends from before a restart, or from before a replica caught up, the timestamps are all
 * there is. Such a producer has the age that they show, but stays for a grace period.
 */
import type { Clock } from '../../../common/clock.ts'
import type { Disk } from '../../../common/disk.ts'
import { invariant } from '../../../common/invariant.ts'
import type { Logger } from '../../../common/logger.ts'
import * as recordBatch from '../../protocol/records/record-batch.ts'
import {
  CorruptSnapshotError,
  decodeSnapshot,
  encodeSnapshot,
  snapshotFileName,
  snapshotOffsetOf,
} from './producer-snapshot.ts'
import type { BatchMetadata, CompletedTxn, ProducerAppendOrigin } from './producer-state.ts'
import { FIRST_MIRRORED_PRODUCER_ID } from '../../protocol/producer-ids.ts'
import { NO_TXN, type ProducerStateEntry } from './producer-state.ts'
import { ProducerTable } from './producer-table.ts'
import { checkBatch } from './check-batch.ts'
import { evictable, idleSeconds } from './idle-producers.ts'
import { checksumOf, type Comparison } from './retries.ts'
import { readEndTransactionMarker } from '../../protocol/records/control-record.ts'

/** A transaction counts as late when its timeout and this have passed since its last append. */
const LATE_TRANSACTION_BUFFER_MS = 5 * 60 * 1000

/**
 * Takes the place of the last snapshot when that is deleted. Without any snapshot a load would take it that no producer had
 * written below the recovery point, and read nothing there.
 */
const LOST_SNAPSHOT = 'producers-without-snapshot'

/** What a producer's first batch is checked against. */
const unknownProducer = new ProducerTable().getOrAdd(0)

export interface ProducerCounter {
  added(count: number): void
}

export interface ProducerStateManagerOptions {
  /** `topic-partition`, for messages. */
  readonly topicPartition: string
  readonly disk: Disk
  /** The log's folder. */
  readonly folder: string
  readonly clock: Clock
  readonly logger: Logger
  /** `producer.id.expiration.ms` */
  readonly producerIdExpirationMs: number
  readonly counter?: ProducerCounter
}

interface TxnMetadata {
  readonly producerId: number
  readonly firstOffset: number
  /** The offset of the marker; -1 while the transaction is open. */
  readonly lastOffset: number
}

export class ProducerStateManager {
  readonly #options: ProducerStateManagerOptions
  readonly #folder: string
  #producers = new ProducerTable()
  /** Open transactions by their first offset; ascending, since a transaction begins at the log's end. */
  readonly #ongoingTxns = new Map<number, TxnMetadata>()
  /** Ended transactions whose marker may be above the high watermark, by their first offset. */
  #unreplicatedTxns: Map<number, TxnMetadata> | undefined
  /** Offsets of the snapshot files, ascending. */
  #snapshotOffsets: number[] = []
  #lacksSnapshot = false
  #hasMarkers = false
  /** The state covers all records before this offset. */
  #lastMapOffset = 0
  #lastSnapOffset = 0
  /** The snapshot that was begun last. */
  #writing: Promise<void> | undefined

  private constructor(options: ProducerStateManagerOptions) {
    this.#options = options
    this.#folder = options.folder
  }

  /**
   * Finds the snapshot files in the folder; reads none yet (that is {@link truncateAndReload}). `names`: the files of the
   * folder, where the caller has listed it.
   */
  static async open(options: ProducerStateManagerOptions, names?: Iterable<string>): Promise<ProducerStateManager> {
    const manager = new ProducerStateManager(options)
    for (const name of names ?? (await options.disk.list(options.folder)).map((entry) => entry.name)) {
      const offset = snapshotOffsetOf(name)
      if (offset !== undefined) manager.#snapshotOffsets.push(offset)
      else if (name === LOST_SNAPSHOT) manager.#lacksSnapshot = true
    }
    manager.#snapshotOffsets.sort((a, b) => a - b)
    return manager
  }

  /** Producers had written, and the last snapshot that told of them is gone: only the whole log tells. */
  get lacksSnapshot(): boolean {
    return this.#lacksSnapshot
  }

  /** Whether a transaction has ended in this log, as far as the state since the last load shows. */
  get hasMarkers(): boolean {
    return this.#hasMarkers
  }

  /** How many producers are known. */
  get producerIdCount(): number {
    return this.#producers.size
  }

  get isEmpty(): boolean {
    return this.#producers.size === 0 && (this.#unreplicatedTxns?.size ?? 0) === 0
  }

  /** The state covers all records before this offset. */
  get mapEndOffset(): number {
    return this.#lastMapOffset
  }

  get latestSnapshotOffset(): number | undefined {
    return this.#snapshotOffsets.at(-1)
  }

  /** Offsets of the snapshot files, ascending: a copy. */
  snapshotOffsets(): number[] {
    return [...this.#snapshotOffsets]
  }

  /** All known producers (DescribeProducers). Don't change them. */
  activeProducers(): IterableIterator<Readonly<ProducerStateEntry>> {
    return this.#producers.values()
  }

  lastEntry(producerId: number): Readonly<ProducerStateEntry> | undefined {
    return this.#producers.get(producerId)
  }

  /**
   * Checks the batch at `position`, whose offsets are assigned. If it is a client's and repeats one of the producer's, returns that
   * one: nothing is to be appended.
   *
   * @throws {@link ProducerStateError} with the code for the answer; {@link RecordsError} for a malformed marker.
   */
  check(
    records: Buffer,
    position: number,
    origin: ProducerAppendOrigin,
    comparison?: Comparison,
  ): BatchMetadata | undefined {
    const producerId = recordBatch.producerId(records, position)
    if (producerId <= recordBatch.NO_PRODUCER_ID) return undefined
    const entry = this.#producers.get(producerId) ?? unknownProducer.reset(producerId)
    return checkBatch(entry, records, position, origin, this.#options.topicPartition, comparison)
  }

  /** Takes a checked batch into the state. Returns the transaction that it ends, for {@link completeTxn}. */
  apply(records: Buffer, position: number): CompletedTxn | undefined {
    const lastOffset = recordBatch.lastOffset(records, position)
    this.#lastMapOffset = lastOffset + 1
    const producerId = recordBatch.producerId(records, position)
    if (producerId <= recordBatch.NO_PRODUCER_ID) return undefined
    const { size } = this.#producers
    const entry = this.#producers.getOrAdd(producerId)
    if (this.#producers.size > size) this.#options.counter?.added(1)
    entry.lastAppendSeconds = this.#nowSeconds()
    if (recordBatch.isControlBatch(records, position)) return this.#applyMarker(entry, records, position)
    const offsetDelta = recordBatch.lastOffsetDelta(records, position)
    entry.addBatch(
      recordBatch.producerEpoch(records, position),
      recordBatch.lastSequence(records, position),
      lastOffset,
      offsetDelta,
      recordBatch.maxTimestamp(records, position),
      checksumOf(records, position),
    )
    if (recordBatch.isTransactional(records, position) && entry.currentTxnFirstOffset === NO_TXN) {
      const firstOffset = (entry.currentTxnFirstOffset = lastOffset - offsetDelta)
      this.#ongoingTxns.set(firstOffset, { producerId, firstOffset, lastOffset: -1 })
    }
    return undefined
  }

  /** The batch that was just applied was first appended at some earlier time. */
  backdate(records: Buffer, position: number): void {
    const entry = this.#producers.get(recordBatch.producerId(records, position))
    const { clock, producerIdExpirationMs } = this.#options
    if (entry !== undefined) entry.lastAppendSeconds -= idleSeconds(entry, clock.wallMs(), producerIdExpirationMs)
  }

  /** No further producer has written before `offset`. */
  advanceTo(offset: number): void {
    this.#lastMapOffset = offset
  }

  /** The last stable offset once this transaction is complete: what the transaction index records with it. */
  lastStableOffset(completedTxn: CompletedTxn): number {
    for (const txn of this.#ongoingTxns.values()) {
      if (txn.producerId !== completedTxn.producerId) return Math.min(txn.firstOffset, completedTxn.lastOffset + 1)
    }
    return completedTxn.lastOffset + 1
  }

  /** Ends a transaction. It still holds the last stable offset back until the high watermark has passed its marker. */
  completeTxn(completedTxn: CompletedTxn): void {
    const { firstOffset, lastOffset, producerId } = completedTxn
    invariant(this.#ongoingTxns.delete(firstOffset), `no transaction starts at offset ${firstOffset}`)
    this.#unreplicatedTxns ??= new Map()
    this.#unreplicatedTxns.set(firstOffset, { producerId, firstOffset, lastOffset })
  }

  /** The high watermark moved: transactions whose markers are below it are stable. */
  onHighWatermarkUpdated(highWatermark: number): void {
    this.#removeUnreplicatedTxns(highWatermark)
  }

  /** Start of the earliest transaction that is open, or whose end is not replicated yet. */
  firstUnstableOffset(logStartOffset = 0): number | undefined {
    let first = this.firstUndecidedOffset(logStartOffset) ?? Infinity
    for (const firstOffset of this.#unreplicatedTxns?.keys() ?? []) first = Math.min(first, firstOffset)
    return first === Infinity ? undefined : first
  }

  /**
   * Start of the earliest open transaction. A mirrored one whose records are all deleted does not count: it has no coordinator
   * here, and the leader that would abort it may never have seen it (docs/design/mirroring.md, M12).
   */
  firstUndecidedOffset(logStartOffset = 0): number | undefined {
    for (const { producerId, firstOffset } of this.#ongoingTxns.values()) {
      if (producerId < FIRST_MIRRORED_PRODUCER_ID || firstOffset >= logStartOffset) return firstOffset
      if ((this.#producers.get(producerId)?.lastDataOffset ?? Infinity) >= logStartOffset) return firstOffset
    }
    return undefined
  }

  /** Whether the oldest transaction has been open for longer than any coordinator lets one be: it hangs. */
  hasLateTransaction(maxTransactionTimeoutMs: number): boolean {
    for (const txn of this.#ongoingTxns.values()) {
      const lastAppendSeconds = this.#producers.get(txn.producerId)?.lastAppendSeconds
      if (lastAppendSeconds === undefined) return false
      const limitMs = maxTransactionTimeoutMs + LATE_TRANSACTION_BUFFER_MS
      return (this.#nowSeconds() - lastAppendSeconds) * 1000 > limitMs
    }
    return false
  }

  /** Forgets the producers that appended nothing for `producer.id.expiration.ms`. Returns how many. */
  removeExpiredProducers(): number {
    const before = this.#producers.size
    const oldest = this.#nowSeconds() - this.#options.producerIdExpirationMs / 1000
    for (const entry of this.#producers.values()) {
      const hasOpenTxn = entry.currentTxnFirstOffset !== NO_TXN
      if (!hasOpenTxn && entry.lastAppendSeconds <= oldest) this.#producers.delete(entry.producerId)
    }
    this.#producers = this.#producers.compacted()
    return before - this.#producers.size
  }

  /** Adds the producers that may be forgotten early to the counts, by the second of their last append. */
  countEvictable(countsBySecond: Map<number, number>): void {
    for (const { lastAppendSeconds } of evictable(this.#producers, this.#nowSeconds()))
      countsBySecond.set(lastAppendSeconds, (countsBySecond.get(lastAppendSeconds) ?? 0) + 1)
  }

  /** Forgets such producers while the quota of their second lasts. Returns how many. */
  evict(quotasBySecond: Map<number, number>): number {
    const before = this.#producers.size
    for (const { producerId, lastAppendSeconds } of evictable(this.#producers, this.#nowSeconds())) {
      const quota = quotasBySecond.get(lastAppendSeconds) ?? 0
      if (quota === 0) continue
      quotasBySecond.set(lastAppendSeconds, quota - 1)
      this.#producers.delete(producerId)
    }
    this.#producers = this.#producers.compacted()
    return before - this.#producers.size
  }

  /**
   * Writes the state to `<mapEndOffset>.snapshot`, durably; nothing when that offset has one, or nothing was appended
   * since. What is written is the state at the time of the call. Returns the snapshot's offset.
   */
  async takeSnapshot(): Promise<number | undefined> {
    const offset = this.#lastMapOffset
    if (offset <= this.#lastSnapOffset) {
      // It may be on its way: who asks wants it durable.
      await this.#writing
      return undefined
    }
    const before = this.#lastSnapOffset
    this.#lastSnapOffset = offset
    try {
      this.#writing = this.#options.disk.replaceFile(this.#path(offset), encodeSnapshot(this.#producers))
      await this.#writing
    } catch (error) {
      this.#lastSnapOffset = before
      this.#writing = undefined
      throw error
    }
    if (!this.#snapshotOffsets.includes(offset)) {
      this.#snapshotOffsets.push(offset)
      this.#snapshotOffsets.sort((a, b) => a - b)
    }
    if (this.#lacksSnapshot) await this.#options.disk.remove(`${this.#folder}/${LOST_SNAPSHOT}`)
    this.#lacksSnapshot = false
    return offset
  }

  /** Writes the snapshot of an earlier `offset`. `replay` brings a state there, from the last one since `firstOffset`. */
  async rebuildSnapshot(
    firstOffset: number,
    offset: number,
    replay: (state: ProducerStateManager) => Promise<void>,
  ): Promise<void> {
    const isBetween = (each: number): boolean => each >= firstOffset && each < offset
    const past = new ProducerStateManager(this.#options)
    past.#snapshotOffsets = this.#snapshotOffsets.filter(isBetween)
    try {
      await past.#loadNewestSnapshot(firstOffset)
      await replay(past)
      await past.takeSnapshot()
    } finally {
      const others = this.#snapshotOffsets.filter((each) => !isBetween(each))
      this.#snapshotOffsets = [...past.#snapshotOffsets, ...others].sort((a, b) => a - b)
    }
  }

  /**
   * The log was loaded, or truncated to `logEndOffset`: deletes the snapshots outside of [logStartOffset, logEndOffset],
   * and, unless the state ends exactly at `logEndOffset`, starts again from the newest snapshot that is left and readable.
   * The log then replays its batches from {@link mapEndOffset} on.
   */
  async truncateAndReload(logStartOffset: number, logEndOffset: number): Promise<void> {
    await this.#deleteSnapshots((offset) => offset > logEndOffset || offset < logStartOffset)
    if (logEndOffset === this.#lastMapOffset) {
      this.onLogStartOffsetIncremented(logStartOffset)
      return
    }
    this.#clear()
    await this.#loadNewestSnapshot(logStartOffset)
  }

  /** The log was emptied and goes on at `offset`: forgets everything and deletes all snapshots. `snapshot` takes their place. */
  async truncateFullyAndStartAt(offset: number, snapshot?: Buffer): Promise<void> {
    this.#clear()
    await this.#deleteSnapshots(() => true)
    if (this.#lacksSnapshot) await this.#options.disk.remove(`${this.#folder}/${LOST_SNAPSHOT}`)
    this.#lacksSnapshot = false
    this.#lastSnapOffset = 0
    this.#lastMapOffset = offset
    if (snapshot === undefined) return
    this.#load(decodeSnapshot(snapshot))
    await this.takeSnapshot()
  }

  /** Another state of the same log, to replay batches onto. It must not be asked to touch files. */
  fork(snapshot: Buffer | undefined): ProducerStateManager {
    const fork = new ProducerStateManager(this.#options)
    if (snapshot !== undefined) fork.#load(decodeSnapshot(snapshot))
    return fork
  }

  /** A snapshot of some producers, in memory. */
  snapshotOf(isIncluded: (entry: Readonly<ProducerStateEntry>) => boolean): Buffer {
    return encodeSnapshot(this.#producers.filter(isIncluded))
  }

  /** Records before `logStartOffset` are gone. Producers stay known until they expire. */
  onLogStartOffsetIncremented(logStartOffset: number): void {
    this.#removeUnreplicatedTxns(logStartOffset)
    this.#lastMapOffset = Math.max(this.#lastMapOffset, logStartOffset)
    this.#lastSnapOffset = this.latestSnapshotOffset ?? logStartOffset
  }

  /**
   * Deletes the snapshots that belong to no segment, but keeps the newest one if it is newer than all segments: a clean
   * shutdown wrote it.
   */
  async removeStraySnapshots(segmentBaseOffsets: readonly number[]): Promise<void> {
    const baseOffsets = new Set(segmentBaseOffsets)
    const newestBaseOffset = segmentBaseOffsets.reduce((a, b) => Math.max(a, b), -1)
    const newest = this.latestSnapshotOffset
    await this.#deleteSnapshots(
      (offset) => !baseOffsets.has(offset) && !(offset === newest && offset > newestBaseOffset),
    )
  }

  /** Deletes the snapshots below `offset`. */
  async deleteSnapshotsBefore(offset: number): Promise<void> {
    await this.#deleteSnapshots((snapshotOffset) => snapshotOffset < offset)
  }

  /** Deletes the snapshot at `offset`, if there is one: its segment is deleted. */
  async deleteSnapshot(offset: number): Promise<void> {
    await this.#deleteSnapshots((snapshotOffset) => snapshotOffset === offset)
  }

  #applyMarker(entry: ProducerStateEntry, records: Buffer, position: number): CompletedTxn | undefined {
    const found = readEndTransactionMarker(records, position)
    if (found === undefined) return undefined
    const { producerId, currentTxnFirstOffset: firstOffset } = entry
    entry.updateProducerEpoch(recordBatch.producerEpoch(records, position))
    entry.coordinatorEpoch = found.marker.coordinatorEpoch
    entry.lastTimestamp = found.timestamp
    entry.currentTxnFirstOffset = NO_TXN
    if (entry.coordinatorEpoch >= 0) this.#hasMarkers = true
    // A marker without records before it leaves the last stable offset alone and is no completed transaction.
    if (firstOffset === NO_TXN) return undefined
    const lastOffset = recordBatch.baseOffset(records, position)
    return { producerId, firstOffset, lastOffset, isAborted: found.marker.type === 'ABORT' }
  }

  #removeUnreplicatedTxns(offset: number): void {
    if (this.#unreplicatedTxns === undefined) return
    for (const txn of this.#unreplicatedTxns.values()) {
      if (txn.lastOffset < offset) this.#unreplicatedTxns.delete(txn.firstOffset)
    }
  }

  /** The log's end is at or below the high watermark when this is called, so no unreplicated transaction is lost. */
  #clear(): void {
    this.#producers = new ProducerTable()
    this.#ongoingTxns.clear()
    this.#unreplicatedTxns = undefined
  }

  async #loadNewestSnapshot(logStartOffset: number): Promise<void> {
    for (let offset = this.latestSnapshotOffset; offset !== undefined; offset = this.latestSnapshotOffset) {
      try {
        const content = await this.#options.disk.readFile(this.#path(offset))
        if (content === undefined) throw new CorruptSnapshotError('the file is missing')
        this.#load(decodeSnapshot(content))
        this.#lastMapOffset = offset
        this.#lastSnapOffset = offset
        return
      } catch (error) {
        if (!(error instanceof CorruptSnapshotError)) throw error
        this.#options.logger.warn(
          { topicPartition: this.#options.topicPartition, offset, reason: error.message },
          'a producer snapshot is unreadable; the state is rebuilt from an older one',
        )
        await this.deleteSnapshot(offset)
      }
    }
    this.#lastMapOffset = logStartOffset
    this.#lastSnapOffset = logStartOffset
  }

  #load(producers: ProducerTable): void {
    this.#producers = producers
    this.#options.counter?.added(producers.size)
    const nowSeconds = this.#nowSeconds()
    const wallMs = this.#options.clock.wallMs()
    for (const entry of producers.values()) {
      entry.lastAppendSeconds = nowSeconds - idleSeconds(entry, wallMs, this.#options.producerIdExpirationMs)
      if (entry.coordinatorEpoch >= 0) this.#hasMarkers = true
    }
    const open = [...producers.values().filter((entry) => entry.currentTxnFirstOffset !== NO_TXN)]
    open.sort((a, b) => a.currentTxnFirstOffset - b.currentTxnFirstOffset)
    for (const { producerId, currentTxnFirstOffset: firstOffset } of open) {
      this.#ongoingTxns.set(firstOffset, { producerId, firstOffset, lastOffset: -1 })
    }
  }

  /** Deletes, durably, the snapshot files whose offsets match. */
  async #deleteSnapshots(matches: (offset: number) => boolean): Promise<void> {
    const doomed = this.#snapshotOffsets.filter(matches)
    if (doomed.length === 0) return
    this.#snapshotOffsets = this.#snapshotOffsets.filter((offset) => !matches(offset))
    const last = this.#snapshotOffsets.length === 0 ? doomed.pop() : undefined
    if (last !== undefined) {
      await this.#options.disk.rename(this.#path(last), `${this.#folder}/${LOST_SNAPSHOT}`)
      this.#lacksSnapshot = true
    }
    for (const offset of doomed) await this.#options.disk.remove(this.#path(offset))
    await this.#options.disk.syncFolder(this.#folder)
  }

  #path(offset: number): string {
    return `${this.#folder}/${snapshotFileName(offset)}`
  }

  #nowSeconds(): number {
    return Math.floor(this.#options.clock.monotonicMs() / 1000)
  }
}
