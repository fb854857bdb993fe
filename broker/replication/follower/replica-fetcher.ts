/**
 * Fetches partitions from one leader broker over one connection, one request at a time.
 *
 * What a response brings is appended and flushed before the next request leaves, so that a fetch offset is a flushed
 * offset: the leader counts it for the high watermark (docs/design/replication.md, R16). A response is taken for a partition
 * only while the partition still follows the leader and epoch that it was asked under.
 */
import { asError } from '../../../common/as-error.ts'
import { backoffMs } from '../../../common/backoff.ts'
import type { Logger } from '../../../common/logger.ts'
import { PeriodicTask } from '../../../common/periodic-task.ts'
import type { TimerHandle, Timers } from '../../../common/timers.ts'
import { ErrorCode, errorInfo } from '../../protocol/error-codes.ts'
import { fetchApi, type FetchResponse } from '../../protocol/messages/01-fetch.ts'
import {
  FetchSessionClient,
  type PartitionFetch,
  type SessionEntry,
  type SessionRequest,
} from './fetch-session-client.ts'
import { type TRUNCATION_REASONS, truncationFor, truncationOutOfRange, type Truncation } from './follower-truncation.ts'
import { TruncationLog } from './truncation-log.ts'
import { areCompacted } from './leftover-log.ts'
import { FIRST_PROBE_OFFSET, stepAfterProbe } from './missing-records.ts'
import type { OffsetRange } from '../../storage/log/log-parts.ts'
import type { RemoteTier } from '../../storage/log/remote-tier.ts'
import type { Partition } from '../partition.ts'
import type { PeerConnection, PeerOutcome } from '../../peers/peer-network.ts'
import type { ReplicationThrottle } from '../replication-throttle.ts'

/** How followers fetch; may change while they do. */
export interface FetcherSettings {
  readonly maxWaitMs: number
  readonly minBytes: number
  /** Of a response. */
  readonly maxBytes: number
  /** Of one partition in a response. */
  readonly maxPartitionBytes: number
  /** The longest back-off after an error. */
  readonly backoffMs: number
  readonly timeoutMs: number
}

export interface FetcherListener {
  /** A partition has all that is committed on its leader. */
  caughtUp(partition: Partition): void
  /** The log was truncated: the replica's role is to be decided again. */
  truncated(partition: Partition): void
  /** The leader's log lacks what this replica knows to be committed: it follows no more in this epoch. */
  regressed(partition: Partition, reason: string): void
  /** A request is about to leave: the partitions, flushed, that are to be fetched here from now on. */
  takeOver(): readonly { readonly partition: Partition; readonly leaderEpoch: number }[]
}

export interface FetcherOptions {
  readonly brokerId: number
  readonly brokerEpoch: number
  readonly clusterId: string
  readonly leaderId: number
  readonly connection: PeerConnection
  readonly settings: () => FetcherSettings
  /** What is to be fetched here next is not kept waiting for long by what has nothing new. */
  readonly isCatchingUp: boolean
  /** Whether the disk has room for more records of this replica. */
  readonly hasSpaceFor: (partition: Partition) => boolean
  readonly throttle: ReplicationThrottle
  readonly timers: Timers
  readonly logger: Logger
  readonly listener: FetcherListener
}

interface FollowedPartition {
  readonly entry: SessionEntry<FollowedPartition>
  readonly partition: Partition
  readonly leaderEpoch: number
  /** False while its log is not flushed, is being cut, or the partition waits after an error. */
  isReady: boolean
  attempts: number
  timer: TimerHandle | undefined
  leaderLogStartOffset: number
  /** What is fetched while segments of the log are missing. */
  probeOffset: number
}

type PartitionResponse = FetchResponse['responses'][number]['partitions'][number]

const FETCH_VERSION = 17
const MIN_BACKOFF_MS = 20
/** Of one partition: most often its leader is about to hear that it leads. */
const MIN_PARTITION_BACKOFF_MS = 4
/** How long a request may wait that would keep waiting what follows soon. */
const SHORT_WAIT_MS = 10
/** The same of what catches up while that is only new partitions, all of them asked for before: topics come in streams. */
const NEW_PARTITIONS_WAIT_MS = 100
/** How often the leader is told where logs begin by now of which it has nothing new: their own retention moves that. */
const LOG_START_INTERVAL_MS = 10_000
/** What has failed more often in a row may fail for good: no other partition is fetched more often for it. */
const MAX_QUICK_ATTEMPTS = 8
const FETCH_API = { ...fetchApi, apiVersion: FETCH_VERSION }

export class ReplicaFetcher {
  readonly #options: FetcherOptions
  readonly #truncations = new TruncationLog()
  readonly #session = new FetchSessionClient<FollowedPartition>()
  readonly #followed = new Set<FollowedPartition>()
  /** Those that the last request left out since they are throttled. */
  #heldBack: FollowedPartition[] = []
  /** Since the last request. */
  #hasNewcomers = false
  #isBusy = false
  /** Flushes that the next request waits for. */
  #unflushed = 0
  #attempts = 0
  #backoffTimer: TimerHandle | undefined
  /** For what is throttled. */
  #throttleTimer: TimerHandle | undefined
  readonly #logStartTimer: TimerHandle
  #isClosed = false

  constructor(options: FetcherOptions) {
    this.#options = options
    this.#logStartTimer = new PeriodicTask(options.timers, LOG_START_INTERVAL_MS, () => {
      // Of those that are as they were the next request says nothing.
      for (const state of this.#followed) this.#changed(state)
    }).start()
  }

  has(partition: Partition): boolean {
    return this.#session.find(partition.topicId, partition.partition)?.state?.partition === partition
  }

  /** Fetches a partition from now on, once its log is flushed. */
  add(partition: Partition, leaderEpoch: number): void {
    this.#prepare(this.#follow(partition, leaderEpoch))
  }

  /** Sends a request, if none is under way: there may be something to take over. */
  wake(): void {
    this.#advance()
  }

  remove(partition: Partition): void {
    const state = this.#session.find(partition.topicId, partition.partition)?.state
    if (state?.partition === partition) this.#drop(state)
  }

  /** Whether the last request had no answer that could be used. */
  get isFailing(): boolean {
    return this.#attempts > 0 && this.#followed.size > 0
  }

  close(): void {
    this.#isClosed = true
    for (const state of this.#followed) this.#drop(state)
    this.#backoffTimer?.cancel()
    this.#throttleTimer?.cancel()
    this.#logStartTimer.cancel()
    this.#options.connection.close()
  }

  #follow(partition: Partition, leaderEpoch: number): FollowedPartition {
    const entry = this.#session.entryOf(partition.topicId, partition.partition)
    this.#drop(entry.state)
    const state = {
      entry,
      partition,
      leaderEpoch,
      isReady: false,
      attempts: 0,
      timer: undefined,
      leaderLogStartOffset: 0,
      probeOffset: FIRST_PROBE_OFFSET,
    }
    entry.state = state
    this.#followed.add(state)
    this.#session.changed(entry)
    this.#hasNewcomers = true
    return state
  }

  #drop(state: FollowedPartition | undefined): void {
    if (state === undefined || state.entry.state !== state) return
    state.timer?.cancel()
    this.#followed.delete(state)
    state.entry.state = undefined
    this.#session.changed(state.entry)
  }

  /** What this broker wrote as leader, or for another one, is flushed before it counts. */
  #prepare(state: FollowedPartition): void {
    const { partition } = state
    const { log } = partition
    const { lastEpoch } = log
    if (lastEpoch > state.leaderEpoch) {
      const reason = `this replica has records of leader epoch ${lastEpoch}, but the metadata has leader epoch ${state.leaderEpoch}`
      this.#drop(state)
      this.#options.listener.regressed(partition, reason)
      return
    }
    partition.whenFlushed(log.nextOffset, {
      offsetPassed: () => {
        this.#setReady(state, true)
        this.#advance()
      },
      waitFailed: () => undefined,
    })
  }

  #setReady(state: FollowedPartition, isReady: boolean): void {
    state.isReady = isReady
    this.#changed(state)
  }

  /** The entry of what was dropped may have left the session. */
  #changed(state: FollowedPartition): void {
    if (state.entry.state === state) this.#session.changed(state.entry)
  }

  #advance(): void {
    if (this.#isBusy || this.#isClosed || this.#unflushed > 0 || this.#backoffTimer !== undefined) return
    this.#isBusy = true
    // All that becomes ready in this turn goes into one request.
    queueMicrotask(() => {
      this.#isBusy = false
      if (this.#isClosed || this.#unflushed > 0 || this.#backoffTimer !== undefined) return
      this.#send()
    })
  }

  #send(): void {
    for (const { partition, leaderEpoch } of this.#options.listener.takeOver()) {
      this.#follow(partition, leaderEpoch).isReady = true
    }
    const { brokerId, brokerEpoch, clusterId, connection } = this.#options
    const settings = this.#options.settings()
    const session = this.#nextRequest(settings.maxPartitionBytes)
    if (session === undefined) return
    const maxWaitMs = Math.min(settings.maxWaitMs, this.#patienceMs())
    this.#hasNewcomers = false
    const request = {
      clusterId,
      replicaState: { replicaId: brokerId, replicaEpoch: brokerEpoch },
      maxWaitMs: this.#session.size === 0 ? 0 : maxWaitMs,
      minBytes: settings.minBytes,
      maxBytes: settings.maxBytes,
      sessionId: session.sessionId,
      sessionEpoch: session.sessionEpoch,
      topics: session.topics,
      forgottenTopicsData: session.forgottenTopicsData,
    }
    this.#isBusy = true
    connection.send(FETCH_API, request, settings.maxWaitMs + settings.timeoutMs, (outcome) => {
      this.#isBusy = false
      if (!this.#isClosed) this.#onOutcome(outcome)
    })
  }

  #patienceMs(): number {
    if (this.#isIncomplete()) return SHORT_WAIT_MS
    if (!this.#options.isCatchingUp) return Infinity
    // The folders of a topic's other partitions take a moment longer.
    if (this.#hasNewcomers) return SHORT_WAIT_MS
    for (const { leaderEpoch } of this.#followed) if (leaderEpoch > 0) return SHORT_WAIT_MS
    return NEW_PARTITIONS_WAIT_MS
  }

  /** Whether the request leaves out what follows soon. */
  #isIncomplete(): boolean {
    if (this.#session.size === this.#followed.size) return false
    for (const { entry, attempts } of this.#followed) {
      if (attempts <= MAX_QUICK_ATTEMPTS && entry.asked === undefined) return true
    }
    return false
  }

  /** What the next request asks for anew; what is throttled is left out, and asked for later. */
  #nextRequest(maxPartitionBytes: number): SessionRequest | undefined {
    const { throttle, brokerId, timers, isCatchingUp } = this.#options
    let leastWaitMs = Infinity
    // Any that catches up may have become throttled.
    for (const state of isCatchingUp && throttle.isExhausted ? this.#followed : this.#heldBack) this.#changed(state)
    this.#heldBack = []
    const request = this.#session.next((state) => {
      if (!state.isReady) return undefined
      const waitMs = throttle.waitMs(state.partition, brokerId)
      if (waitMs === 0) return fetchOf(state, maxPartitionBytes)
      this.#heldBack.push(state)
      leastWaitMs = Math.min(leastWaitMs, waitMs)
      return undefined
    })
    if (this.#heldBack.length > 0) {
      this.#throttleTimer?.cancel()
      this.#throttleTimer = timers.schedule(leastWaitMs, () => this.#advance())
    }
    return request
  }

  #onOutcome(outcome: PeerOutcome<typeof fetchApi.response>): void {
    const { logger, leaderId } = this.#options
    if (!outcome.ok) {
      this.#session.reset()
      if (this.#attempts === 0)
        logger.info({ leaderId, reason: outcome.error.message }, 'fetching from a leader failed')
      this.#retryLater()
      return
    }
    const { response } = outcome
    if (!this.#session.answered(response.errorCode, response.sessionId)) {
      const isUnknownSession =
        response.errorCode === ErrorCode.FETCH_SESSION_ID_NOT_FOUND ||
        response.errorCode === ErrorCode.INVALID_FETCH_SESSION_EPOCH
      if (isUnknownSession && this.#attempts === 0) {
        this.#attempts = 1
        this.#advance()
        return
      }
      logger.warn({ leaderId, error: errorInfo(response.errorCode).name }, 'a leader rejected a replica fetch')
      this.#retryLater()
      return
    }
    this.#attempts = 0
    for (const { topicId, partitions } of response.responses) {
      for (const data of partitions) {
        const entry = this.#session.find(topicId, data.partitionIndex)
        if (entry?.state === undefined || entry.asked === undefined) continue
        // Its log may end, or begin, elsewhere from now on.
        this.#session.changed(entry)
        this.#take(entry.state, entry.asked, data)
      }
    }
    this.#truncations.flush(logger, leaderId)
    this.#advance()
  }

  #backoffMs(retries: number, firstMs: number): number {
    return backoffMs(Math.min(retries, 10), firstMs, this.#options.settings().backoffMs)
  }

  #retryLater(): void {
    this.#backoffTimer = this.#options.timers.schedule(this.#backoffMs(this.#attempts++, MIN_BACKOFF_MS), () => {
      this.#backoffTimer = undefined
      this.#advance()
    })
  }

  /** Takes what came for one partition, if it still follows the leader that was asked. */
  #take(state: FollowedPartition, asked: PartitionFetch, data: PartitionResponse): void {
    const { partition } = state
    const { log } = partition
    const followed = partition.followedLeader
    const isCurrent =
      followed?.leaderId === this.#options.leaderId &&
      followed.leaderEpoch === state.leaderEpoch &&
      asked.currentLeaderEpoch === state.leaderEpoch &&
      asked.fetchOffset === fetchOffsetOf(state)
    if (!isCurrent || !state.isReady) return
    const isUnclean = mayLoseCommitted(partition)
    if (log.missing !== undefined) {
      this.#takeProbe(state, log.missing, data)
      return
    }
    if (data.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) {
      this.#truncate(state, truncationOutOfRange(log, data.logStartOffset, isUnclean), 'outOfRange')
      return
    }
    if (data.errorCode === ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE && log.remote !== undefined) {
      void this.#startAtRemoteEnd(state, log.remote, data.logStartOffset)
      return
    }
    if (data.errorCode !== ErrorCode.NONE) {
      this.#delay(state, errorInfo(data.errorCode).name)
      return
    }
    if (data.divergingEpoch.endOffset >= 0 || data.divergingEpoch.epoch >= 0) {
      this.#truncate(state, truncationFor(log, data.divergingEpoch, data.logStartOffset, isUnclean), 'diverged')
      return
    }
    state.leaderLogStartOffset = Math.max(state.leaderLogStartOffset, data.logStartOffset)
    const records = data.records ?? undefined
    if (records === undefined || records.length === 0) {
      this.#flushed(state, data.highWatermark)
      return
    }
    // Below the high watermark, the leader does not count this replica as in sync.
    if (partition.isLeftover && data.highWatermark > log.nextOffset && areCompacted(records, log.nextOffset)) {
      this.#truncate(state, { kind: 'cut', offset: data.logStartOffset, isFull: true }, 'leftover')
      return
    }
    const { throttle, brokerId, hasSpaceFor } = this.#options
    const outcome = hasSpaceFor(partition)
      ? log.appendAsFollower(records, state.leaderEpoch, false, data.highWatermark)
      : undefined
    const length = log.nextOffset - asked.fetchOffset
    throttle.charge(partition, brokerId, { sizeBytes: records.length, length, end: data.highWatermark })
    if (outcome === undefined) {
      // Fetching goes on, slowly: it brings the leader's log start offset, and following that frees space.
      this.#followOffsets(state, data.highWatermark)
      this.#delay(state, 'the free disk space is below ottla.disk.free.bytes.min')
      return
    }
    if (!outcome.ok) {
      // Of what it has the leader has nothing any more, nor an epoch that tells where the two parted.
      if (log.logStartOffset < log.nextOffset && log.nextOffset <= data.logStartOffset) {
        this.#truncate(state, truncationOutOfRange(log, data.logStartOffset, isUnclean), 'outOfRange')
        return
      }
      this.#delay(state, outcome.message ?? errorInfo(outcome.errorCode).name)
      return
    }
    this.#unflushed++
    const done = (isFlushed: boolean): void => {
      this.#unflushed--
      if (isFlushed && state.entry.state === state) this.#flushed(state, data.highWatermark)
      this.#advance()
    }
    partition.whenFlushed(log.nextOffset, { offsetPassed: () => done(true), waitFailed: () => done(false) })
  }

  #takeProbe(state: FollowedPartition, missing: OffsetRange, data: PartitionResponse): void {
    const { partition } = state
    const step = stepAfterProbe(partition.log, missing, state.probeOffset, data, mayLoseCommitted(partition))
    state.probeOffset = step.kind === 'probe' ? step.offset : FIRST_PROBE_OFFSET
    if (step.kind === 'accept') partition.log.acceptMissing(false)
    else if (step.kind === 'retry') this.#delay(state, errorInfo(data.errorCode).name)
    else if (step.kind !== 'probe') this.#truncate(state, step, 'missing')
  }

  /** The replica has, durably, all that the leader sent. */
  #flushed(state: FollowedPartition, highWatermark: number): void {
    state.attempts = 0
    this.#followOffsets(state, highWatermark)
    const { isCatchingUp, listener } = this.#options
    if (isCatchingUp && state.partition.log.nextOffset >= highWatermark) listener.caughtUp(state.partition)
  }

  #followOffsets({ partition, leaderLogStartOffset }: FollowedPartition, highWatermark: number): void {
    const { log } = partition
    partition.updateFollowerHighWatermark(highWatermark)
    if (leaderLogStartOffset > log.logStartOffset && log.highWatermark > log.logStartOffset) {
      log.deleteRecordsBefore(leaderLogStartOffset, 'the leader deleted them').catch((error: unknown) => {
        this.#options.logger.warn(
          { partition: partition.key, err: error },
          'could not advance the log start offset to that of the leader',
        )
      })
    }
  }

  /** Until the bucket has answered, the log stays as it is and the replica may take another role (B6). */
  async #startAtRemoteEnd(state: FollowedPartition, remote: RemoteTier, leaderLogStartOffset: number): Promise<void> {
    const { partition, leaderEpoch } = state
    const { log } = partition
    this.#setReady(state, false)
    const history = await remote.historyFrom(log.nextOffset, leaderEpoch).catch(asError)
    if (state.entry.state !== state) return
    if (history instanceof Error) this.#delay(state, history.message)
    else {
      const offset = Math.max(log.logStartOffset, history.logStartOffset, leaderLogStartOffset)
      this.#truncate(state, { kind: 'cut', offset, isFull: true, history }, 'tiered')
      this.#truncations.flush(this.#options.logger, this.#options.leaderId)
    }
  }

  #truncate(state: FollowedPartition, truncation: Truncation, cause: keyof typeof TRUNCATION_REASONS): void {
    const { partition } = state
    const { listener, logger } = this.#options
    this.#drop(state)
    if (truncation.kind === 'regressed') {
      listener.regressed(partition, truncation.reason)
      return
    }
    const { offset, isFull, history } = truncation
    const { nextOffset: from, highWatermark } = partition.log
    const to = history?.endOffset ?? offset
    const isLoss = offset < highWatermark && !partition.isLeftover && cause !== 'missing' && cause !== 'tiered'
    const loss = isLoss && highWatermark > 0 ? { highWatermark, lost: highWatermark - offset } : undefined
    this.#truncations.add(cause, {
      partition: partition.key,
      leaderEpoch: state.leaderEpoch,
      from,
      to,
      isFull,
      ...loss,
    })
    const truncated = (): void => listener.truncated(partition)
    partition.truncate(offset, isFull, history).then(truncated, (error: unknown) => {
      logger.error({ partition: partition.key, err: error }, 'a truncation failed')
      // A full disk may have room by then.
      this.#options.timers.schedule(this.#options.settings().backoffMs, truncated)
    })
  }

  /** Leaves a partition out of the requests for a while. */
  #delay(state: FollowedPartition, reason: string): void {
    const { logger, leaderId, timers } = this.#options
    if (state.attempts === MAX_QUICK_ATTEMPTS) {
      logger.warn({ partition: state.partition.key, leaderId, reason }, 'could not fetch a partition from its leader')
    }
    this.#setReady(state, false)
    state.timer = timers.schedule(this.#backoffMs(state.attempts++, MIN_PARTITION_BACKOFF_MS), () => {
      state.timer = undefined
      this.#setReady(state, true)
      this.#advance()
    })
  }
}

function fetchOffsetOf({ partition: { log }, probeOffset }: FollowedPartition): number {
  return log.missing === undefined ? log.nextOffset : probeOffset
}

function fetchOf(state: FollowedPartition, partitionMaxBytes: number): PartitionFetch {
  const { partition, leaderEpoch } = state
  const { log } = partition
  return {
    partition: partition.partition,
    fetchOffset: fetchOffsetOf(state),
    currentLeaderEpoch: leaderEpoch,
    lastFetchedEpoch: log.lastEpoch,
    logStartOffset: log.logStartOffset,
    partitionMaxBytes,
  }
}

/** The leader was elected uncleanly, or a predecessor, and this log has not followed any of them yet (R13). */
function mayLoseCommitted(partition: Partition): boolean {
  const { unclean, leaderEpoch } = partition.entry
  return unclean !== undefined && unclean <= leaderEpoch && partition.log.lastEpoch < unclean
}
