/**
 * One share group on one partition that this broker leads, for one leader epoch and one state epoch: loads the delivery state,
 * stores its changes, reads records for members, and runs out their locks.
 *
 * It closes when it is fenced, when the leadership ends, or when no session uses it and nothing is left to do (Q5).
 * One read, and one write of dead letters, run at a time.
 */
import { backoffMs } from '../../common/backoff.ts'
import { releaseAll, type Releasable } from '../../common/block-pool.ts'
import type { Clock } from '../../common/clock.ts'
import type { Logger } from '../../common/logger.ts'
import { runSoon } from '../../common/run-soon.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import { within } from '../../common/within.ts'
import type { ShareGroupConfig } from '../../config/group-configs.ts'
import { ErrorCode, errorInfo } from '../protocol/error-codes.ts'
import type { Partition, ReadWaiter } from '../replication/partition.ts'
import type { CommittedReadCallback } from '../storage/log/committed-read.ts'
import { AcknowledgeType, sizeOf, type Acknowledgement } from './acknowledgements.ts'
import { acquireBatches, type Acquisition } from './acquire-batches.ts'
import type { ConfigFreshness } from './config-check.ts'
import type { DeadLetters, MayWrite, WrittenLetters } from './dead-letters.ts'
import { DeliveryState, RecordState, type AcquiredRange, type Demand } from './delivery-state.ts'
import type { ShareCounts } from './share-view.ts'
import { isFencing, type StateStore } from './state-store.ts'

export interface SharePartitionOptions {
  readonly groupId: string
  readonly replica: Partition
  readonly config: () => ShareGroupConfig
  /** Asks the metadata store whether `config` is current. */
  readonly checkConfig: () => Promise<ConfigFreshness>
  readonly counts: ShareCounts
  readonly store: Pick<StateStore, 'read' | 'write'>
  readonly deadLetters: Pick<DeadLetters, 'write'>
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly onClosed: () => void
}

/** A session that has the partition. */
export interface ShareReader {
  /** There may be records to acquire, or the partition has closed. */
  wake(): void
}

export interface ShareRead extends Acquisition {
  readonly sizeBytes: number
  readonly held: readonly Releasable[]
}

interface CommitWaiter {
  readonly version: number
  readonly resolve: (errorCode: number) => void
}

/** Long enough for a coordinator's failover, and shorter than the shortest default lock. */
const COMMIT_TIMEOUT_MS = 10_000
/** How long the load of a started group waits for the metadata store. */
const CONFIG_CHECK_TIMEOUT_MS = 1000
const FIRST_RETRY_MS = 50
const MAX_RETRY_MS = 1000
const MAX_DEAD_LETTER_RETRY_MS = 10_000
/** After a read that found nothing, unless the log changes first. */
const READ_PAUSE_MS = 500
const MIN_READ_BYTES = 16 * 1024
/** With one, an acknowledgement would miss the coordinator's next batch while it waits for the write before it. */
const MAX_WRITES_IN_FLIGHT = 8

export class SharePartition implements ReadWaiter {
  /** Whether the member that used the partition last may write to a topic. Dead letters are written on its behalf. */
  mayWrite: MayWrite = () => false
  readonly #options: SharePartitionOptions
  readonly #leaderEpoch: number
  /** The one that was served longest ago comes first. */
  readonly #readers = new Set<ShareReader>()
  readonly #waiters = new Set<CommitWaiter>()
  #state: DeliveryState | undefined
  #stateEpoch = -1
  /** Where `latest` starts: a wait for the metadata store skips no records. */
  #firstEndOffset: number | undefined
  /** Nothing is delivered before this version is committed. */
  #readyVersion = 0
  #addedReaderCount = 0
  #sentVersion = 0
  #writesInFlight = 0
  #failedWrites = 0
  #isClosed = false
  #isReading = false
  #isWritingLetters = false
  #isUpdateDue = false
  #readPause: TimerHandle | undefined
  #expiry: { readonly deadlineMs: number; readonly timer: TimerHandle } | undefined
  /** Of the last read: it sizes the next one. */
  #bytesPerRecord = 4096

  constructor(options: SharePartitionOptions) {
    this.#options = options
    this.#leaderEpoch = options.replica.leaderEpoch
    options.replica.addReader(this, false)
    void this.#load()
  }

  get replica(): Partition {
    return this.#options.replica
  }

  /** Undefined until it is loaded. */
  get state(): DeliveryState | undefined {
    return this.#state
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** About how many bytes a read could acquire from now. Exact if 0. */
  availableBytes(isEstimateNeeded = false): number {
    const state = this.#state
    if (state === undefined || this.isClosed || this.#isReading || this.#readPause !== undefined) return 0
    // While changes can't be stored, new deliveries would only be repeated later.
    if (state.committedVersion < this.#readyVersion || this.#failedWrites > 0) return 0
    const { log } = this.replica
    const { nextOffset } = state
    const endOffset = this.#options.config().isReadCommitted ? log.lastStableOffset : log.highWatermark
    if (nextOffset >= endOffset) return 0
    return isEstimateNeeded ? Math.max(1, log.estimateBytesBetween(nextOffset, endOffset)) : 1
  }

  /** A new member may follow a reset, so the state epoch is checked before anything more is delivered (Q5). */
  addReader(reader: ShareReader): void {
    this.#readers.add(reader)
    this.#addedReaderCount++
    if (this.#state !== undefined) this.#readyVersion = ++this.#state.version
    this.#changed()
  }

  removeReader(reader: ShareReader): void {
    this.#readers.delete(reader)
    this.#changed()
  }

  /**
   * Reads, then acquires from the state as it is by then (Q6). Needs {@link availableBytes}. Calls `done` once, maybe before it
   * returns, with an error code if nothing was acquired; that is NONE unless the member should hear of it.
   */
  read(
    reader: ShareReader,
    demand: Demand,
    limits: { readonly maxBytes: number; readonly minOneMessage: boolean },
    done: (result: ShareRead | number) => void,
  ): void {
    const { config, clock, timers } = this.#options
    const { log, stats } = this.replica
    const state = this.#state as DeliveryState
    state.skip({ firstOffset: 0, lastOffset: log.logStartOffset - 1 })
    const startOffset = Math.min(state.nextOffset, log.highWatermark)
    const onRead: CommittedReadCallback = (result, aborted = []) => {
      this.#isReading = false
      this.#changed()
      if (!result.ok || result.sizeBytes === 0) {
        // Retention may have passed the offset during the read.
        const isMoved = startOffset < log.logStartOffset
        if (!isMoved && (!result.ok || limits.minOneMessage) && startOffset < log.highWatermark)
          this.#readPause = timers.schedule(READ_PAUSE_MS, () => this.partitionChanged())
        if (result.ok) releaseAll(result.blocks)
        done(result.ok || isMoved || result.isRemote === true ? ErrorCode.NONE : result.errorCode)
        return
      }
      const { buffers, blocks } = result
      const acquisition =
        this.isClosed || !this.#readers.has(reader)
          ? undefined
          : acquireBatches(state, { startOffset, buffers, aborted }, demand, clock.monotonicMs())
      if (acquisition === undefined || acquisition.records.length === 0) {
        releaseAll(blocks)
        done(ErrorCode.NONE)
        return
      }
      this.#bytesPerRecord = acquisition.bytesPerRecord
      stats.bytesOut += acquisition.sizeBytes
      this.#readers.delete(reader)
      this.#readers.add(reader)
      done({ ...acquisition, held: blocks })
    }
    const wantedCount = Math.min(demand.remainingCount, config().partitionMaxRecordLocks)
    const options = {
      maxBytes: Math.min(limits.maxBytes, Math.ceil(1.25 * wantedCount * this.#bytesPerRecord) + MIN_READ_BYTES),
      minOneMessage: limits.minOneMessage,
      upperBoundOffset: log.highWatermark,
      mayMiss: true,
    }
    this.#isReading = true
    if (config().isReadCommitted) log.readCommitted(startOffset, options, onRead)
    else log.read(startOffset, options, onRead)
  }

  /** Resolves with an error code, or with NONE once the changes are committed (Q3). Throws as the state does. */
  acknowledge(memberId: string, acknowledgements: readonly Acknowledgement[]): Promise<number> | number {
    if (this.#state === undefined) return ErrorCode.INVALID_RECORD_STATE
    this.#state.acknowledge(memberId, acknowledgements, this.#options.clock.monotonicMs())
    this.#changed()
    const isRenewal = acknowledgements.every(({ type }) => type === AcknowledgeType.Renew)
    // It waits even if it changed nothing: it may repeat an acknowledgement that is not committed yet.
    return isRenewal ? ErrorCode.NONE : this.#committed(this.#state)
  }

  /** Releases the locks that have run out, and all those of `memberId`. */
  expire(memberId?: string): void {
    this.#state?.expire(this.#options.clock.monotonicMs(), memberId)
    this.#changed()
  }

  partitionChanged(): void {
    if (!this.replica.isLeader || this.replica.leaderEpoch !== this.#leaderEpoch) this.close()
    this.#readPause?.cancel()
    this.#readPause = undefined
    this.#changed()
  }

  close(): void {
    if (this.isClosed) return
    this.#isClosed = true
    this.replica.removeReader(this)
    this.#expiry?.timer.cancel()
    this.#options.onClosed()
    for (const { resolve } of this.#waiters) resolve(ErrorCode.NOT_LEADER_OR_FOLLOWER)
    runSoon(() => {
      for (const reader of [...this.#readers]) reader.wake()
    })
  }

  async #load(): Promise<void> {
    for (let attempt = 0; !this.isClosed; attempt++) {
      const errorCode = await this.#tryLoad()
      if (errorCode === ErrorCode.NONE) return
      // The coordinator may have yet to initialize the partition. Until then, members get no records (Q12).
      if (errorCode === ErrorCode.FENCED_LEADER_EPOCH) this.close()
      else await this.#sleep(backoffMs(attempt, FIRST_RETRY_MS, MAX_RETRY_MS))
    }
  }

  async #tryLoad(): Promise<number> {
    const { groupId, replica, store, config, counts } = this.#options
    const stored = await store.read(groupId, replica)
    if (typeof stored === 'number') return stored
    const isNew = stored.startOffset < 0
    if (isNew && replica.isEndOffsetKnown) this.#firstEndOffset ??= replica.highWatermark
    if (!(await this.#mayLoad(isNew))) return ErrorCode.OFFSET_NOT_AVAILABLE
    const startOffset = isNew ? await this.#initialOffset() : stored.startOffset
    if (startOffset === undefined) return ErrorCode.OFFSET_NOT_AVAILABLE
    this.#stateEpoch = stored.stateEpoch
    this.#state = new DeliveryState(startOffset, stored.stateBatches, config, counts)
    // The next leader must not choose a start again (Q4). A second reader may have followed a reset during the load (Q5).
    if (isNew || this.#addedReaderCount > 1) this.#readyVersion = ++this.#state.version
    this.#changed()
    return ErrorCode.NONE
  }

  /** Only a first start needs the metadata store, but no load goes on with a config that is known to be stale (Q15). */
  async #mayLoad(isNew: boolean): Promise<boolean> {
    const { checkConfig, timers } = this.#options
    const freshness = await (isNew ? checkConfig() : within(timers, CONFIG_CHECK_TIMEOUT_MS, checkConfig()))
    if (freshness === 'stale')
      this.#warn(
        "share delivery is paused: this broker's cached group config is stale or invalid; if this lasts, check the GroupConfig and the broker's connection to the metadata store",
        {},
      )
    return isNew ? freshness === 'current' : freshness !== 'stale'
  }

  /** Undefined if it can't be told yet. */
  async #initialOffset(): Promise<number | undefined> {
    const { replica, config, clock } = this.#options
    const { log, highWatermark } = replica
    const reset = config().autoOffsetReset
    if (reset === 'earliest') return log.logStartOffset
    if (!replica.isEndOffsetKnown) return undefined
    if (reset === 'latest') return this.#firstEndOffset ?? highWatermark
    try {
      const found = await log.offsetForTimestamp(Math.max(0, clock.wallMs() - reset.durationMs))
      return Math.min(found?.offset ?? Infinity, highWatermark)
    } catch (error) {
      this.#warn(
        "could not look up the start offset for share.auto.offset.reset=by_duration; retrying. If this lasts, check the partition's log and tiered storage",
        { err: error },
      )
      return undefined
    }
  }

  /** Changes of one turn share a write, and readers never run in the middle of one. */
  #changed(): void {
    if (this.#isUpdateDue) return
    this.#isUpdateDue = true
    runSoon(this.#update)
  }

  readonly #update = (): void => {
    this.#isUpdateDue = false
    const state = this.#state
    if (this.isClosed) return
    if (state !== undefined) {
      if (state.version > this.#sentVersion && this.#writesInFlight < MAX_WRITES_IN_FLIGHT) void this.#write(state)
      if (!this.#isWritingLetters && state.countOf(RecordState.Archiving) > 0) void this.#writeLetters(state)
      this.#scheduleExpiry(state.nextDeadlineMs)
    }
    if (this.#readers.size === 0 && this.#isIdle) this.close()
    for (const reader of this.#readers) {
      if (this.availableBytes() === 0) break
      reader.wake()
    }
  }

  get #isIdle(): boolean {
    const state = this.#state
    if (state === undefined) return true
    return state.version === state.committedVersion && state.nextDeadlineMs === Infinity && !this.#isWritingLetters
  }

  /** Each write carries all that is not committed, so it does not matter which earlier ones arrived (Q2). */
  async #write(state: DeliveryState): Promise<void> {
    const { groupId, replica, store } = this.#options
    const { version, startOffset } = state
    this.#sentVersion = version
    this.#writesInFlight++
    const changes = { stateEpoch: this.#stateEpoch, startOffset, stateBatches: state.changes() }
    const errorCode = await store.write(groupId, replica, this.#leaderEpoch, changes)
    if (errorCode === ErrorCode.NONE) {
      this.#failedWrites = 0
      state.committedVersion = Math.max(state.committedVersion, version)
      for (const waiter of this.#waiters) if (waiter.version <= version) waiter.resolve(ErrorCode.NONE)
    } else if (isFencing(errorCode)) this.close()
    else if (version > state.committedVersion) {
      const delayMs = backoffMs(this.#failedWrites++, FIRST_RETRY_MS, MAX_RETRY_MS)
      if (delayMs === MAX_RETRY_MS)
        this.#warn(
          "could not write share state to the group coordinator; retrying. If this lasts, check the leader and ISR of the group's __consumer_offsets partition",
          { error: errorInfo(errorCode).name },
        )
      await this.#sleep(delayMs)
      this.#sentVersion = state.committedVersion
    }
    this.#writesInFlight--
    this.#changed()
  }

  /** Resolves once all changes so far are committed, or with why they are not. */
  #committed({ version, committedVersion }: DeliveryState): Promise<number> | number {
    if (this.isClosed) return ErrorCode.NOT_LEADER_OR_FOLLOWER
    if (version <= committedVersion) return ErrorCode.NONE
    return new Promise((done) => {
      const resolve = (errorCode: number): void => {
        timer.cancel()
        this.#waiters.delete(waiter)
        done(errorCode)
      }
      const waiter = { version, resolve }
      const timer = this.#options.timers.schedule(COMMIT_TIMEOUT_MS, () => resolve(ErrorCode.COORDINATOR_NOT_AVAILABLE))
      this.#waiters.add(waiter)
    })
  }

  /** A record is Archiving in the stored state before its letter is written, and Archived only afterwards (Q13). */
  async #writeLetters(state: DeliveryState): Promise<void> {
    const { counts } = this.#options
    this.#isWritingLetters = true
    for (let failures = 0; !this.isClosed;) {
      const ranges = state.all(RecordState.Archiving)
      if (ranges.length === 0) break
      if ((await this.#committed(state)) !== ErrorCode.NONE) continue
      try {
        const { finished, letterCount } = await this.#writeOrGiveUp(ranges)
        for (const range of finished) state.archive(range)
        counts.deadLettered += letterCount
        failures = 0
      } catch (error) {
        this.#warn('could not write dead letters; retrying', { err: error })
        await this.#sleep(backoffMs(failures++, FIRST_RETRY_MS, MAX_DEAD_LETTER_RETRY_MS))
        // An empty write finds out whether the group was reset or deleted meanwhile.
        state.version++
      }
      this.#changed()
    }
    this.#isWritingLetters = false
  }

  /** Letters are given up only if the metadata store confirms that the group has no dead-letter topic (Q15). */
  async #writeOrGiveUp(ranges: readonly AcquiredRange[]): Promise<WrittenLetters> {
    const { groupId, replica, config, checkConfig, deadLetters } = this.#options
    if (config().deadLetterTopic === undefined && (await checkConfig()) !== 'current')
      throw new Error(
        "the metadata store has not confirmed the group's dead-letter configs; check this broker's connection to it",
      )
    const topicName = config().deadLetterTopic
    if (topicName !== undefined)
      return deadLetters.write({ groupId, replica, topicName, config: config(), mayWrite: this.mayWrite }, ranges)
    this.#warn('archiving records without their dead letters: errors.deadletterqueue.topic.name was removed', {
      count: ranges.reduce((sum, range) => sum + sizeOf(range), 0),
      firstOffset: ranges[0]?.firstOffset,
      lastOffset: ranges.at(-1)?.lastOffset,
    })
    return { finished: ranges, letterCount: 0 }
  }

  #scheduleExpiry(deadlineMs: number): void {
    if (deadlineMs >= (this.#expiry?.deadlineMs ?? Infinity)) return
    const { timers, clock } = this.#options
    this.#expiry?.timer.cancel()
    const timer = timers.schedule(Math.max(1, deadlineMs - clock.monotonicMs()), () => {
      this.#expiry = undefined
      this.expire()
    })
    this.#expiry = { deadlineMs, timer }
  }

  #sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      if (this.isClosed) resolve()
      else this.#options.timers.schedule(delayMs, resolve)
    })
  }

  #warn(message: string, fields: object): void {
    const { logger, groupId } = this.#options
    if (!this.isClosed) logger.warn({ groupId, partition: this.replica.key, ...fields }, message)
  }
}
