/**
 * The log of one partition: offsets, epochs and producers over plain segments.
 *
 * Offsets, and who moves them:
 * - `logStartOffset`: where readers may begin. Moved by retention and `deleteRecordsBefore`; durable before anything
 *   below it is deleted.
 * - `localLogStartOffset`: where the segments begin, if that is higher. What lies between the two is in the bucket.
 * - `logEndOffset` (exclusive): readers see nothing past it. Moved by the writer.
 * - `writtenOffset`: the end of what is in the segment files or the journal, and so survives the process.
 * - `nextOffset`: what the next append gets; what lies between is readable a microtask later. An offset is never given twice in one
 *   leader epoch: after a failed write or fsync the log takes no more appends.
 * - `flushedOffset`: what counts as durable under the flush policy; with `flush.messages=1` what was really fsynced, else
 *   the written offset.
 * - `highWatermark`: moved by the owner, clamped to the log; goes back only by truncation.
 * - `cleanerCheckpoint`: compaction has seen what is below. Moved by the cleaner, lowered by truncation.
 * - `recoveryPoint`: everything before it is durable, with its index entries, epochs and a snapshot of the producer state,
 *   so that after an unclean stop only what follows is checked. It is lowered, durably, before a truncation begins.
 *
 * Deleted segments leave the folder at once, without Kafka's `.deleted` detour: a reader that has such a file open reads it
 * to its end, since the descriptor keeps it, and one that comes later finds its offset out of range. Only the folder of a
 * whole log waits for `file.delete.delay.ms` (see `LogManager`).
 *
 * At the same time may run: appends (synchronous), one write, one flush, any number of reads, and one maintenance task
 * (checkpoint, truncation, retention, swap of compacted segments, close), which are queued. Truncation refuses appends and
 * waits for write and flush. Compaction reads segments and makes their replacements beside all that; the swap finds out
 * whether they are still what was compacted.
 */
import { asError } from '../../../common/as-error.ts'
import { isNoSpace } from '../../../common/disk.ts'
import type { AbortedTxn } from '../segment/transaction-index.ts'
import { cachedAborts, readAborts, readCommitted, type CommittedReadCallback } from './committed-read.ts'
import { findLastDeleted } from './last-deleted.ts'
import { appendAsFollower, appendAsLeader, roll } from './log-append.ts'
import type { EpochEntry } from './leader-epoch-cache.ts'
import { LogCheckpointer } from './log-checkpointer.ts'
import { CleanedSegment } from '../segment/cleaned-segment.ts'
import type { LogConfig } from './log-config.ts'
import type { LogCore } from './log-core.ts'
import type { LogDependencies, LogHost, LogState, OffsetRange } from './log-parts.ts'
import { LogReadPath } from './log-read-path.ts'
import { acceptMissing, advanceLogStart, deleteOldSegments } from './log-retention.ts'
import { startAnewAt, truncateTo } from './log-rollback.ts'
import type { LogSegment } from '../segment/log-segment.ts'
import type {
  AppendOptions,
  AppendOutcome,
  DeletedBatch,
  EpochEndOffset,
  ReadOptions,
  ReadResult,
  TimestampAndOffset,
} from './log-types.ts'
import { LogWriter } from '../write/log-writer.ts'
import { journalKey } from '../write/journal/journal-frame.ts'
import { higherProducerId } from '../../protocol/producer-ids.ts'
import type { ProducerStateEntry, LastRecord } from '../producer/producer-state.ts'
import type { EvictableProducers } from '../producer/producer-limit.ts'
import type { ProducerStateManager } from '../producer/producer-state-manager.ts'
import type { RemoteHistory, RemoteTier } from './remote-tier.ts'
import { RollPolicy } from './roll-policy.ts'
import { prependSegment } from './segment-prepend.ts'
import { replaceSegments } from './segment-replacement.ts'
import type { Int64 } from '../../protocol/wire/int64.ts'

/** Told by a log; never from within a call of `append`. */
export interface LogListener {
  /** `logEndOffset` or `flushedOffset` moved. */
  onProgress(log: UnifiedLog): void
  /** A write or fsync failed: the log takes no more appends. Told once. */
  onFailure(log: UnifiedLog, error: Error): void
}

export interface UnifiedLogDependencies extends LogDependencies {
  readonly listener: LogListener
  readonly host: LogHost
}

export class UnifiedLog {
  readonly topicName: string
  readonly partitionIndex: number
  /** 22 characters of base64url. */
  readonly topicId: string
  /** `topic-partition`, for messages. */
  readonly topicPartition: string
  /**
   * Offsets that were durable and that the disk had lost when the log was opened: this replica is no longer one that holds
   * what was acknowledged. Undefined if all is well.
   */
  readonly lostBelowRecoveryPoint: OffsetRange | undefined
  /** Set by the owner: all assigned replicas are in the ISR. Only then does compaction remove markers (T12). */
  isFullyReplicated = false
  readonly #core: LogCore
  /** As last passed to `updateConfig`. Topics with the same settings share it. */
  #givenConfig: LogConfig | undefined
  #isCheckpointDue = false
  /** The last of those that hold or await the compaction lock. */
  #compactionLock: Promise<unknown> | undefined
  /** The last of the maintenance tasks that were queued. */
  #maintenance: Promise<unknown> = Promise.resolve()

  constructor(state: LogState, dependencies: UnifiedLogDependencies) {
    const { folder, segments, producers, epochs } = state
    this.topicName = state.topicName
    this.partitionIndex = state.partitionIndex
    this.topicId = state.topicId
    this.topicPartition = `${state.topicName}-${state.partitionIndex}`
    this.lostBelowRecoveryPoint = state.lostBelowRecoveryPoint
    const parts = { folder, segments, producers, epochs }
    const { disk } = dependencies.pool
    const writer = new LogWriter({
      disk,
      folder,
      journal: dependencies.journal,
      tailCache: dependencies.tailCache,
      earlyWrites: dependencies.earlyWrites,
      key: journalKey(this.topicId, this.topicPartition),
      logEndOffset: state.logEndOffset,
      flushMessages: state.config.flushMessages,
      isFolderSynced: state.isFolderSynced,
      events: {
        onProgress: () => dependencies.listener.onProgress(this),
        onFailure: (error) => dependencies.listener.onFailure(this, error),
      },
    })
    this.#core = {
      topicPartition: this.topicPartition,
      dependencies,
      parts,
      writer,
      reads: new LogReadPath(this, writer, parts, dependencies, () => this.#maintenance),
      rolls: new RollPolicy(state.config, dependencies.random),
      checkpointer: new LogCheckpointer(disk, parts, writer, state),
      requestCheckpoint: () => this.#requestCheckpoint(),
      config: state.config,
      state: 'open',
      remote: undefined,
      isMarkedTiered: state.isMarkedTiered,
      logStartOffset: state.logStartOffset,
      missing: state.missing,
      lastDeleted: undefined,
      nextOffset: state.logEndOffset,
      highWatermark: Math.min(Math.max(state.highWatermark, state.logStartOffset), state.logEndOffset),
      cleanerCheckpoint: state.cleanerCheckpoint,
      sizeBytes: segments.sizeBytes,
      appendedBytes: 0,
      cutCount: 0,
      unflushedSinceMs: 0,
    }
    producers.onHighWatermarkUpdated(this.#core.highWatermark)
  }

  get folder(): string {
    return this.#core.parts.folder
  }

  get config(): LogConfig {
    return this.#core.config
  }

  /** First offset that readers may ask for. */
  get logStartOffset(): number {
    return this.#core.logStartOffset
  }

  /** Offsets whose segment files were gone when the log was opened, until it is emptied or {@link acceptMissing} is called (J10). */
  get missing(): OffsetRange | undefined {
    return this.#core.missing
  }

  /** No other replica can supply what is {@link missing}. `mayBeRemote`: the bucket may have it, so the log start stays below it. */
  acceptMissing(mayBeRemote: boolean): void {
    const { dependencies, topicPartition } = this.#core
    acceptMissing(this.#core, mayBeRemote).catch((err: unknown) => {
      dependencies.logger.warn({ topicPartition, err }, 'the next start may report the missing segments again')
    })
  }

  /** First offset that can be read without the bucket. */
  get localLogStartOffset(): number {
    return Math.max(this.#core.logStartOffset, this.#core.parts.segments.first.baseOffset)
  }

  /** Where the active segment begins. */
  get activeBaseOffset(): number {
    return this.#core.parts.segments.active.baseOffset
  }

  /** Set by the owner while the partition is tiered. */
  get remote(): RemoteTier | undefined {
    return this.#core.remote
  }

  set remote(remote: RemoteTier | undefined) {
    this.#core.remote = remote
  }

  /** The offset after the last batch that readers see. */
  get logEndOffset(): number {
    return this.#core.writer.logEndOffset
  }

  /** What is below survives the end of the process. */
  get writtenOffset(): number {
    return this.#core.writer.writtenOffset
  }

  /** The offset that the next append gets. */
  get nextOffset(): number {
    return this.#core.nextOffset
  }

  /** What counts as durable under the topic's flush policy. */
  get flushedOffset(): number {
    return this.#core.config.flushMessages <= 1 ? this.#core.writer.durableOffset : this.writtenOffset
  }

  /** What was fsynced, whatever the policy. */
  get durableOffset(): number {
    return this.#core.writer.durableOffset
  }

  get highWatermark(): number {
    return this.#core.highWatermark
  }

  /** First offset of the earliest transaction that is open or not fully replicated, at most the high watermark. */
  get lastStableOffset(): number {
    const { state, parts, logStartOffset, highWatermark } = this.#core
    // A truncation rebuilds the producer state; until it ends, no offset is known to be stable.
    const firstUnstableOffset =
      state === 'truncating' ? 0 : (parts.producers.firstUnstableOffset(logStartOffset) ?? Infinity)
    return Math.min(Math.max(firstUnstableOffset, logStartOffset), highWatermark)
  }

  /** What lies below needs no check after an unclean stop. */
  get recoveryPoint(): number {
    return this.#core.checkpointer.recoveryPoint
  }

  /** Compaction has seen what is below; undefined: it never saw this log. */
  get cleanerCheckpoint(): number | undefined {
    return this.#core.cleanerCheckpoint
  }

  /** How often the log was truncated. */
  get cutCount(): number {
    return this.#core.cutCount
  }

  /** Bytes of all segments. */
  get sizeBytes(): number {
    return this.#core.sizeBytes
  }

  /** Since the log was opened, in any role. Never falls. */
  get appendedBytes(): number {
    return this.#core.appendedBytes
  }

  get segmentCount(): number {
    return this.#core.parts.segments.count
  }

  /** The error that ended appends, if one did. */
  get failure(): Error | undefined {
    return this.#core.writer.failure
  }

  /** The epoch of the last record; -1 for a log without records. An epoch that has none yet does not count. */
  get lastEpoch(): number {
    return this.nextOffset > this.logStartOffset ? (this.epochForOffset(this.nextOffset - 1) ?? -1) : -1
  }

  /**
   * As {@link lastEpoch}, but where all records were deleted that of the last one: only with it the end tells how far the log had
   * come. -1 where that is not known, and for a log that never had any.
   */
  get endEpoch(): number {
    if (this.nextOffset > this.logStartOffset) return this.lastEpoch
    return this.nextOffset > 0 ? (this.epochForOffset(this.nextOffset) ?? -1) : -1
  }

  get evictableProducers(): EvictableProducers {
    return this.#core.parts.producers
  }

  get activeProducerCount(): number {
    return this.#core.parts.producers.producerIdCount
  }

  /** The largest local producer id in the producer state, -1 without one. */
  get highestProducerId(): number {
    let highest = -1
    for (const { producerId } of this.#core.parts.producers.activeProducers()) {
      highest = higherProducerId(highest, producerId)
    }
    return highest
  }

  /** False for a log without transactions. */
  get hasMarkers(): boolean {
    return this.#core.parts.producers.hasMarkers
  }

  producerEntry(producerId: number): Readonly<ProducerStateEntry> | undefined {
    return this.#core.parts.producers.lastEntry(producerId)
  }

  /** A separate producer state, in memory, that starts from a snapshot or empty. */
  forkProducers(snapshot: Buffer | undefined): ProducerStateManager {
    return this.#core.parts.producers.fork(snapshot)
  }

  /** Whether a transaction has outlived `transaction.max.timeout.ms` by five minutes. */
  hasLateTransaction(maxTransactionTimeoutMs: number): boolean {
    return this.#core.parts.producers.hasLateTransaction(maxTransactionTimeoutMs)
  }

  /** For DescribeProducers. */
  activeProducers(): IterableIterator<Readonly<ProducerStateEntry>> {
    return this.#core.parts.producers.activeProducers()
  }

  /** Whether there is anything since the last checkpoint. */
  get needsCheckpoint(): boolean {
    return this.#core.nextOffset !== this.#core.checkpointer.recoveryPoint
  }

  /** About how many bytes follow the recovery point: what an unclean start would have to check. */
  get tailBytes(): number {
    return this.#core.checkpointer.tailBytes
  }

  /** When the oldest append came that was not fsynced yet, by the monotonic clock; undefined if there is none. */
  get unflushedSinceMs(): number | undefined {
    return this.#core.writer.durableOffset < this.#core.writer.logEndOffset ? this.#core.unflushedSinceMs : undefined
  }

  /**
   * Checks a client's or coordinator's batch, gives it offsets, and queues it for writing. The buffer is changed in place
   * and copied; it is the caller's again when this returns.
   */
  appendAsLeader(records: Buffer, options: AppendOptions): AppendOutcome {
    return appendAsLeader(this.#core, records, options)
  }

  /** Queues a copy of what the leader sent, offsets and epochs as they are. Batches below `committedOffset` may be old. */
  appendAsFollower(
    records: Buffer,
    leaderEpoch: number,
    areCrcsChecked = false,
    committedOffset = Infinity,
  ): AppendOutcome {
    return appendAsFollower(this.#core, records, leaderEpoch, areCrcsChecked, committedOffset)
  }

  /**
   * Reads whole batches from the one that holds `startOffset`, from memory if they are there (then `done` is called before
   * this returns), else from one segment.
   */
  read(startOffset: number, options: ReadOptions, done: (result: ReadResult) => void): void {
    this.#core.reads.read(startOffset, options, done)
  }

  /** Whether a read from `offset` would have to wait for the bucket. */
  needsDownload(offset: number): boolean {
    const { remote, logStartOffset } = this.#core
    return (
      remote !== undefined && offset >= logStartOffset && offset < this.localLogStartOffset && !remote.isLoaded(offset)
    )
  }

  /** As {@link read}, below the last stable offset, with the aborted transactions that overlap the batches. */
  readCommitted(startOffset: number, options: ReadOptions, done: CommittedReadCallback): void {
    readCommitted(this, this.#core, startOffset, options, done)
  }

  /**
   * About how many bytes a read gives from the batch that holds `startOffset` up to `endOffset`: exact where the batches
   * are in the tail cache, else by what is in memory of the offset indexes. Touches no disk.
   */
  estimateBytesBetween(startOffset: number, endOffset: number): number {
    return this.#core.reads.estimateBytesBetween(startOffset, endOffset)
  }

  /**
   * Moves the high watermark to `offset`, at most the log end. It never goes back here, only by truncation. Returns whether
   * it moved.
   */
  updateHighWatermark(offset: number): boolean {
    const highWatermark = Math.min(offset, this.#core.writer.logEndOffset)
    if (highWatermark <= this.#core.highWatermark) return false
    this.#core.highWatermark = highWatermark
    this.#core.parts.producers.onHighWatermarkUpdated(highWatermark)
    return true
  }

  /** The first record whose timestamp is `timestamp` or later. */
  async offsetForTimestamp(timestamp: Int64): Promise<TimestampAndOffset | undefined> {
    return await this.#core.reads.offsetForTimestamp(timestamp)
  }

  /** The first record that has the largest timestamp (KIP-734). */
  async offsetOfMaxTimestamp(): Promise<TimestampAndOffset | undefined> {
    return await this.#core.reads.offsetOfMaxTimestamp()
  }

  /** The leader epoch in which the record at `offset` was written, if known. */
  epochForOffset(offset: number): number | undefined {
    return this.#core.parts.epochs.epochForOffset(offset)
  }

  /** Where leader epochs begin, but for epoch 0: there is none before it that could have been parted from. */
  epochStartOffsets(): number[] {
    const entries = this.#core.parts.epochs.entries().filter(({ epoch }) => epoch > 0)
    return entries.map(({ startOffset }) => Math.max(startOffset, this.logStartOffset))
  }

  /** The last `count` leader epochs that have records, ascending. */
  recentEpochs(count: number): EpochEntry[] {
    const entries = this.#core.parts.epochs.entries()
    return entries.filter(({ startOffset }) => startOffset < this.nextOffset).slice(-count)
  }

  /** Where `leaderEpoch`, or the largest epoch below it, ends. */
  endOffsetForEpoch(leaderEpoch: number): EpochEndOffset {
    return this.#core.parts.epochs.endOffsetFor(leaderEpoch, this.#core.writer.logEndOffset)
  }

  /** Notes where an epoch begins before it has a record: a new leader calls it with its `nextOffset`. */
  assignEpochStartOffset(leaderEpoch: number, startOffset: number): void {
    this.#core.parts.epochs.assign(leaderEpoch, startOffset)
  }

  /** Aborted transactions that overlap [startOffset, endOffset), in marker order. */
  async abortedTransactions(startOffset: number, endOffset: number): Promise<AbortedTxn[]> {
    const { segments } = this.#core.parts
    return (
      cachedAborts(segments, startOffset, endOffset) ??
      (await this.#exclusive(() => readAborts(segments, startOffset, endOffset)))
    )
  }

  /**
   * Moves the log start offset up to `offset`, at most the high watermark, durably, and removes segments that lie below.
   * Returns the log start offset.
   */
  async deleteRecordsBefore(offset: number, reason: string): Promise<number> {
    advanceLogStart(this.#core, Math.min(offset, this.#core.highWatermark), reason)
    await this.#core.dependencies.host.persistLogStartOffsets()
    await this.deleteOldSegments()
    return this.#core.logStartOffset
  }

  /** The batch before `logStartOffset`, which is the log start or an earlier one, if it is still known. */
  async lastDeleted(logStartOffset: number): Promise<DeletedBatch | undefined> {
    return await this.#exclusive(() => findLastDeleted(this.#core, logStartOffset))
  }

  /**
   * Removes the batches that reach `offset` or lie above. Appends are refused and reads of them fail meanwhile. When it
   * resolves, no power loss can bring them back.
   */
  async truncateTo(offset: number): Promise<void> {
    await this.#exclusive(() => truncateTo(this.#core, offset))
  }

  /** Removes everything; the log starts at `offset`, and goes on at the end of `history`. Durable when it resolves. */
  async truncateFullyAndStartAt(offset: number, history?: RemoteHistory): Promise<void> {
    await this.#exclusive(() => startAnewAt(this.#core, offset, history))
  }

  /**
   * Applies retention, rolls an idle active segment that is old enough, forgets expired producers. Returns how many
   * segments were removed.
   */
  async deleteOldSegments(): Promise<number> {
    return await this.#exclusive(() => deleteOldSegments(this.#core))
  }

  get isCompactionLocked(): boolean {
    return this.#compactionLock !== undefined
  }

  /** A pass of the cleaner and the upload of a backup exclude each other (K3). */
  async withCompactionLock<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#compactionLock?.then(work, work) ?? work()
    this.#compactionLock = result
    try {
      return await result
    } finally {
      if (this.#compactionLock === result) this.#compactionLock = undefined
    }
  }

  /** The segments, ascending, the active one last: a copy, for compaction. */
  segments(): LogSegment[] {
    return [...this.#core.parts.segments.all()]
  }

  /** For compaction, which reads the segment files itself. */
  get checks(): Pick<LogReadPath, 'expectationsAt' | 'reportDamage'> {
    return this.#core.reads
  }

  /** The last entry of each known producer: compaction keeps the batches from which a restart learns it. */
  lastRecordsOfProducers(): LastRecord[] {
    const lastRecords: LastRecord[] = []
    for (const { producerId, producerEpoch, lastDataOffset } of this.#core.parts.producers.activeProducers()) {
      lastRecords.push({ producerId, producerEpoch, lastDataOffset })
    }
    return lastRecords
  }

  /** Begins a new segment if the active one has the age for it, so that compaction may have what is in it. */
  async rollIfOld(): Promise<void> {
    await this.#exclusive(() => {
      const isOpen = this.#core.state === 'open' && this.#core.writer.failure === undefined
      if (
        isOpen &&
        this.#core.rolls.isOldEnough(this.#core.parts.segments.active, this.#core.dependencies.clock.wallMs())
      )
        roll(this.#core)
      return Promise.resolve()
    })
  }

  /**
   * Puts a compacted segment in the place of those that it was made from, durably. Readers that are at one of the old ones
   * read on in its file. `cutCount`: as it was when the first of them was read. Returns false, and nothing has changed, if
   * they are not what they were: removed or cut meanwhile, or the log is closed or not to be compacted any more.
   */
  async replaceSegments(replaced: readonly LogSegment[], cleaned: CleanedSegment, cutCount: number): Promise<boolean> {
    return await this.#exclusive(() => replaceSegments(this.#core, replaced, cleaned, cutCount))
  }

  /** Adds a segment that `fill` writes, durably, unless the first one no longer begins at its `endOffset`. */
  async prependSegment(
    extent: Pick<LogSegment, 'baseOffset' | 'createdMs' | 'lastModifiedMs'> & { readonly endOffset: number },
    fill: (segment: CleanedSegment) => Promise<void>,
  ): Promise<void> {
    const { pool } = this.#core.dependencies
    const like = { ...extent, transactionIndex: undefined }
    const segment = await CleanedSegment.begin(pool, this.folder, [like], this.config.indexIntervalBytes)
    try {
      await fill(segment)
      await segment.finish()
      await this.#exclusive(() => prependSegment(this.#core, segment, extent.endOffset))
    } finally {
      await segment.discard()
    }
  }

  /** Makes the recovery point durable as it is now. */
  async persistRecoveryPoint(): Promise<void> {
    await this.#core.dependencies.host.persistRecoveryPoints()
  }

  /** Compaction has seen what is below `offset`. */
  noteCleaned(offset: number): void {
    this.#core.cleanerCheckpoint = Math.min(offset, this.#core.writer.logEndOffset)
  }

  /** After a change, `config` is an object that the log never had, also if former settings return. Tiering relies on that (B10). */
  updateConfig(config: LogConfig): void {
    this.#core.rolls.updateConfig(config)
    if (config !== (this.#givenConfig ?? this.config)) this.#core.config = { ...config }
    this.#givenConfig = config
    this.#core.writer.setFlushMessages(config.flushMessages)
  }

  /** Has `writtenOffset` pass all appends, even while the journal is slow. */
  writeSoon(): void {
    this.#core.writer.writeSoon()
  }

  /** Makes everything appended so far durable. */
  async flush(): Promise<void> {
    await this.#core.writer.flushTo(this.#core.nextOffset)
  }

  /** Makes everything appended so far durable together with indexes and producer state, and moves the recovery point. */
  async checkpoint(): Promise<void> {
    await this.#exclusive(async () => {
      if (this.#core.state !== 'closed') await this.#checkpoint()
    })
  }

  /** Ends the log after a last checkpoint. If it failed, its files are closed as they are. */
  async close(): Promise<void> {
    await this.#exclusive(async () => {
      if (this.#core.state === 'closed') return
      this.#core.state = 'closed'
      this.#core.reads.close()
      try {
        if (this.failure === undefined) {
          const { active } = this.#core.parts.segments
          // A small segment needs no index files: a start reads it anyway.
          if ((active.indexes?.offsetIndex.entryCount ?? 0) > 0) active.seal()
          await this.#checkpoint()
        }
      } finally {
        await this.#dropFiles()
      }
    })
  }

  /** Ends the log without a checkpoint: it is about to be deleted, or its data dir failed. Resolves once nothing runs. */
  async abandon(): Promise<void> {
    await this.#exclusive(async () => {
      this.#core.state = 'closed'
      this.#core.reads.close()
      try {
        await this.#core.writer.revokeJournaled()
      } finally {
        // A failure of the last write is none of a log that is given up.
        await this.#core.writer.hold().catch(() => undefined)
        await this.#dropFiles()
      }
    })
  }

  /** The data dir failed: this log takes no more appends either. */
  fail(error: Error): void {
    this.#core.writer.fail(error)
  }

  /** Has a checkpoint made soon, unless one is due already. */
  #requestCheckpoint(): void {
    if (this.#isCheckpointDue || this.#core.state === 'closed') return
    this.#isCheckpointDue = true
    this.checkpoint().catch((error: unknown) => {
      // The periodic checkpoint tries again.
      if (!isNoSpace(error)) this.#core.writer.fail(asError(error))
    })
  }

  /** Runs `work` after all maintenance that was asked for before. */
  #exclusive<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#maintenance.then(work)
    this.#maintenance = result.catch(() => undefined)
    return result
  }

  async #checkpoint(): Promise<void> {
    this.#isCheckpointDue = false
    await this.#core.checkpointer.whenSnapshotsAreWritten()
    if (await this.#core.checkpointer.checkpoint(this.#core.nextOffset))
      this.#core.dependencies.host.recoveryPointMoved()
    // Indexes can be let go once their files are written.
    this.#core.reads.noteLoadedIndexes()
  }

  async #dropFiles(): Promise<void> {
    for (const segment of this.#core.parts.segments.all()) await segment.file.drop()
  }
}
