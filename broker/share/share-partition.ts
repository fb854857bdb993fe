/**
 * One share group on one partition that this broker leads, for one state epoch: loads the delivery state,
 * stores its changes, reads records for members, and runs out their locks.
 *
 * It closes when it is fenced, when the leadership ends, or when no session uses it and nothing is left to do (Q5).
 * One read runs at a time.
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
import type { DeadLetterWriter } from '../protocol/messages/dead-letter-writer.ts'
import type { Partition, ReadWaiter } from '../replication/partition.ts'
import type { CommittedReadCallback } from '../storage/log/committed-read.ts'
import { AcknowledgeType, type Acknowledgement } from './acknowledgements.ts'
import { acquireBatches, type Acquisition } from './acquire-batches.ts'
import { Archiver } from './archiver.ts'
import type { ConfigFreshness } from './config-check.ts'
import type { DeadLetters } from './dead-letters.ts'
import { DeliveryState, RecordState, type Demand } from './delivery-state.ts'
import type { ShareCounts } from './share-view.ts'
import { isFencing, type StateStore, type StoredState } from './state-store.ts'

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
/** How long a leader may deliver after it sent a write that was committed (Q16). */
const LEASE_MS = 500
/** Allows for clocks that run at different rates. */
const PREDECESSOR_WAIT_MS = 1.1 * LEASE_MS
/** How long a step that can do without the metadata store waits for it. */
const CONFIG_CHECK_TIMEOUT_MS = 1000
const FIRST_RETRY_MS = 50
const MAX_RETRY_MS = 1000
/** After a read that found nothing, unless the log changes first. */
const READ_PAUSE_MS = 500
const MIN_READ_BYTES = 16 * 1024
/** With one, an acknowledgement would miss the coordinator's next batch while it waits for the write before it. */
const MAX_WRITES_IN_FLIGHT = 8

export class SharePartition implements ReadWaiter {
  /** The member that used the partition last. Dead letters are written on its behalf. Null without security, or if unknown. */
  writer: DeadLetterWriter | null = null
  readonly #options: SharePartitionOptions
  /** The one that was served longest ago comes first. */
  readonly #readers = new Set<ShareReader>()
  readonly #waiters = new Set<CommitWaiter>()
  #state: DeliveryState | undefined
  #archiver: Archiver | undefined
  #stateEpoch = -1
  /** In which the state was read last. */
  #leaderEpoch = -1
  #leaseEndMs = -Infinity
  /** Where `latest` starts: a wait for the metadata store skips no records. */
  #firstEndOffset: number | undefined
  /** Nothing is delivered before this version is committed. */
  #readyVersion = 0
  #addedReaderCount = 0
  #sentVersion = 0
  #writesInFlight = 0
  #failedWrites = 0
  #isClosed = false
  #isLoading = false
  #loadsWithoutReader = false
  #isReading = false
  #isUpdateDue = false
  #readPause: TimerHandle | undefined
  #expiry: { readonly deadlineMs: number; readonly timer: TimerHandle } | undefined
  /** Of the last read: it sizes the next one. */
  #bytesPerRecord = 4096

  constructor(options: SharePartitionOptions) {
    this.#options = options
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
    if (state === undefined || this.isClosed || this.#isLoading) return 0
    if (this.#isReading || this.#readPause !== undefined) return 0
    // While changes can't be stored, new deliveries would only be repeated later.
    if (state.committedVersion < this.#readyVersion || this.#failedWrites > 0) return 0
    const { log } = this.replica
    const { nextOffset } = state
    const endOffset = this.#options.config().isReadCommitted ? log.lastStableOffset : log.highWatermark
    if (nextOffset >= endOffset) return 0
    return isEstimateNeeded ? Math.max(1, log.estimateBytesBetween(nextOffset, endOffset)) : 1
  }

  /**
   * Whether no successor can have finished a record by `atMs` (Q16). If that is not known, a write finds out, and the readers are
   * woken. Needs {@link availableBytes}.
   */
  confirmLeadership(atMs: number): boolean {
    if (atMs < this.#leaseEndMs || this.replica.entry.replicas.length === 1) return true
    const state = this.#state as DeliveryState
    if (state.version === state.committedVersion) {
      state.version++
      this.#changed()
    }
    return false
  }

  /** For a new partition that no member has asked for: makes one attempt to load it, for its pending dead letters (Q18). */
  loadWithoutReader(): void {
    this.#loadsWithoutReader = true
    // Any member comes after the read, and may follow a reset (Q5).
    this.#addedReaderCount++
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
   * Reads, then acquires from the state as it is by then (Q6). Needs {@link confirmLeadership}. Calls `done` once, maybe before it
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
      acceptsAnyEpoch: true,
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
    if (!this.replica.isLeader) this.close()
    else if (!this.#isLoading && this.replica.leaderEpoch !== this.#leaderEpoch) void this.#load()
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

  /** Runs again whenever this broker goes on leading in a new epoch. Meanwhile nothing is delivered or written (Q17). */
  async #load(): Promise<void> {
    this.#isLoading = true
    for (let failures = 0; !this.isClosed && this.#leaderEpoch !== this.replica.leaderEpoch;) {
      const errorCode = await this.#tryLoad()
      this.#loadsWithoutReader = false
      this.#changed()
      // The coordinator may have yet to initialize the partition. Until then, members get no records (Q12).
      if (this.#state === undefined ? errorCode === ErrorCode.FENCED_LEADER_EPOCH : isFencing(errorCode)) this.close()
      else if (errorCode !== ErrorCode.NONE) await this.#sleep(backoffMs(failures++, FIRST_RETRY_MS, MAX_RETRY_MS))
    }
    this.#isLoading = false
    this.#changed()
  }

  async #tryLoad(): Promise<number> {
    const { groupId, replica, store, clock } = this.#options
    const { leaderEpoch } = replica
    const sentMs = clock.monotonicMs()
    const stored = await store.read(groupId, replica)
    if (typeof stored === 'number') return stored
    // Another broker may have led in the epochs between, and deliver until its lease ends (Q16).
    if (leaderEpoch > this.#leaderEpoch + 1 && stored.startOffset >= 0) await this.#sleep(PREDECESSOR_WAIT_MS)
    if (this.#state === undefined) {
      if (!(await this.#start(stored))) return ErrorCode.OFFSET_NOT_AVAILABLE
    } else if (stored.stateEpoch === this.#stateEpoch) this.#state.merge(stored.startOffset, stored.stateBatches)
    else return ErrorCode.FENCED_STATE_EPOCH
    this.writer ??= stored.deadLetterWriter
    this.#leaderEpoch = leaderEpoch
    this.#renewLease(sentMs)
    return ErrorCode.NONE
  }

  /** Creates the state, unless the config or the first start offset is not known yet. */
  async #start(stored: StoredState): Promise<boolean> {
    const { replica, config, counts } = this.#options
    const isNew = stored.startOffset < 0
    // A group starts with a member's fetch.
    if (isNew && this.#readers.size === 0) return false
    if (isNew && replica.isEndOffsetKnown) this.#firstEndOffset ??= replica.highWatermark
    if (!(await this.#isConfigUsable(isNew))) return false
    const startOffset = isNew ? await this.#initialOffset() : stored.startOffset
    if (startOffset === undefined) return false
    this.#stateEpoch = stored.stateEpoch
    this.#state = new DeliveryState(startOffset, stored.stateBatches, config, counts)
    this.#archiver = this.#archiverOf(this.#state)
    // The next leader must not choose a start again (Q4). A second reader may have followed a reset during the load (Q5).
    if (isNew || this.#addedReaderCount > 1) this.#readyVersion = ++this.#state.version
    return true
  }

  /** Only some steps need an answer of the metadata store, but none goes on with a config that is known to be stale (Q15). */
  async #isConfigUsable(needsAnswer: boolean): Promise<boolean> {
    const { checkConfig, timers } = this.#options
    const freshness = await (needsAnswer ? checkConfig() : within(timers, CONFIG_CHECK_TIMEOUT_MS, checkConfig()))
    if (freshness === 'stale')
      this.#warn(
        "a share partition is waiting: this broker's cached group config is stale or invalid. If this lasts, check the GroupConfig and the broker's connection to the metadata store",
        {},
      )
    return needsAnswer ? freshness === 'current' : freshness !== 'stale'
  }

  #archiverOf(state: DeliveryState): Archiver {
    const { groupId, replica, config, counts, deadLetters } = this.#options
    return new Archiver(state, {
      ...{ config, counts },
      isClosed: () => this.isClosed,
      isConfigUsable: (needsAnswer) => this.#isConfigUsable(needsAnswer),
      committed: () => this.#committed(state),
      changed: () => this.#changed(),
      write: (topicName, ranges) =>
        deadLetters.write({ groupId, replica, topicName, config: config(), writer: this.writer }, ranges),
      sleep: (delayMs) => this.#sleep(delayMs),
      warn: (message, fields) => this.#warn(message, fields),
    })
  }

  #renewLease(sentMs: number): void {
    this.#leaseEndMs = Math.max(this.#leaseEndMs, sentMs + LEASE_MS)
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
      const mayWrite = !this.#isLoading && this.#writesInFlight < MAX_WRITES_IN_FLIGHT
      if (mayWrite && state.version > this.#sentVersion) void this.#write(state)
      this.#archiver?.start()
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
    if (state === undefined) return !this.#loadsWithoutReader
    return state.version === state.committedVersion && state.nextDeadlineMs === Infinity && !this.#archiver?.isRunning
  }

  /** Each write carries all that is not committed, so it does not matter which earlier ones arrived (Q2). */
  async #write(state: DeliveryState): Promise<void> {
    const { groupId, replica, store, clock } = this.#options
    const { version, startOffset } = state
    const [leaderEpoch, sentMs] = [this.#leaderEpoch, clock.monotonicMs()]
    this.#sentVersion = version
    this.#writesInFlight++
    const deadLetterWriter = state.countOf(RecordState.Archiving) > 0 ? this.writer : null
    const changes = { stateEpoch: this.#stateEpoch, startOffset, stateBatches: state.changes(), deadLetterWriter }
    const errorCode = await store.write(groupId, replica, leaderEpoch, changes)
    // This broker's own read in a later epoch may have overtaken the write.
    const isOvertaken = errorCode === ErrorCode.FENCED_LEADER_EPOCH && leaderEpoch !== replica.leaderEpoch
    if (errorCode === ErrorCode.NONE) {
      this.#renewLease(sentMs)
      this.#failedWrites = 0
      state.committedVersion = Math.max(state.committedVersion, version)
      for (const waiter of this.#waiters) if (waiter.version <= version) waiter.resolve(ErrorCode.NONE)
    } else if (isFencing(errorCode) && !isOvertaken) this.close()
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
