/**
 * All replicas of this broker: opens and closes them as the slices say, and serves appends and reads on them.
 *
 * Place: between the request handlers and the logs; follows the metadata cache. Changes of one partition are applied one
 * at a time and level-based: each takes the newest entry, so nothing is missed and nothing is applied twice.
 *
 * What no entry names any more is stopped at once. Its folder is deleted only when the topic's deletion was seen;
 * absence alone sets it aside, and a person decides (replication review 1.6). A replica that was moved to other brokers is
 * deleted once a consistent read says that they hold all without it; and, unless it was seen on its way, once their leader says so
 * too, since the metadata may be older than the replica.
 */
import { type Releasable, releaseAll } from '../../common/block-pool.ts'
import { invariant } from '../../common/invariant.ts'
import type { Clock } from '../../common/clock.ts'
import type { Logger } from '../../common/logger.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import type { ReplicaLogEnd } from '../../crds/broker.ts'
import { effectiveMinIsr } from '../../crds/in-sync-replicas.ts'
import { parsePartitionKey, partitionKey, type PartitionEntry } from '../../crds/partition-slice.ts'
import { StoreError } from '../../store/resource-store.ts'
import { ELECT_ANNOTATION } from '../../crds/topic-commands.ts'
import { isInternalTopic } from '../../crds/topic.ts'
import type { MetadataCache, MetadataDelta } from '../metadata/metadata-cache.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import type { LogConfig } from '../storage/log/log-config.ts'
import type { LogManager } from '../storage/log-manager.ts'
import type { UnifiedLog } from '../storage/log/unified-log.ts'
import type { ClientSignal } from './client-signal.ts'
import { DelayedFetch } from './delayed-fetch.ts'
import { DelayedProduce, failedAppend, type PartitionAppendResult } from './delayed-produce.ts'
import type { FetchSource } from './fetch-source.ts'
import type { FetchParams, FetchPartition, FetchPartitionResult } from './fetch-types.ts'
import type { IsrChange } from './isr-changes.ts'
import { Partition, sumOfStats, type PartitionStats } from './partition.ts'
import { ReadBudget } from './read-budget.ts'
import { readPartitions, withoutRecords, type ReadPass } from './read-partitions.ts'

export interface ReplicaManagerDependencies {
  readonly brokerId: number
  readonly metadata: MetadataCache
  readonly logs: LogManager
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  /** Bytes of records that fetches may hold together, from reading to sending. */
  readonly maxReadBytes: number
  /** The effective log configuration of a topic. */
  readonly logConfigOf: (topicName: string) => LogConfig
  /** An entry as the store has it now: a consistent read. Errors: StoreError. */
  readonly readEntry: (key: string) => Promise<PartitionEntry | undefined>
  /** Where an epoch ends in the log of a partition's leader, -1 where that knows no such epoch; undefined without an answer. */
  readonly askEpochEnd: (topicName: string, partition: number, leaderEpoch: number) => Promise<number | undefined>
  /** Has a change of an ISR made that a leader here wants. */
  readonly proposeIsrChange: (change: IsrChange) => void
  /** After so long without a fetch a follower counts as silent. */
  readonly silenceMs: () => number
}

export interface PartitionRecords {
  readonly topicName: string
  readonly partition: number
  readonly records: Buffer
}

interface SettleWaiter {
  readonly unsettled: Set<string>
  readonly resolve: () => void
}

/** When a replica that may not be deleted yet is looked at again. */
const REMOVAL_RETRY_MS = 5000
/** When replicas that could not be opened, or deleted, are tried again: a full disk may have room by then. */
const FAILURE_RETRY_MS = 5000
/** Partitions whose folders are made at the same time. */
const CONCURRENT_CHANGES = 64

export class ReplicaManager {
  readonly #dependencies: ReplicaManagerDependencies
  readonly #readBudget: ReadBudget
  readonly #partitions = new Map<string, Partition>()
  /** By topic: what replicas counted here that are gone, while the topic is there. */
  readonly #formerStats = new Map<string, PartitionStats>()
  /** Keys whose newest entry is not applied yet. */
  readonly #dirty = new Set<string>()
  /** Those of them that need the disk, and wait for their turn. */
  readonly #waiting = new Set<string>()
  readonly #changing = new Set<string>()
  /** Keys of logs whose entry is gone while nothing says that the topic was deleted. */
  readonly #undecided = new Set<string>()
  /** Keys of replicas that were on their way from here, or to here, when an entry came that does not name this broker any more. */
  readonly #movedAway = new Set<string>()
  /** Why the newest entry of a key could not be applied. */
  readonly #failures = new Map<string, string>()
  #retryTimer: TimerHandle | undefined
  #unsubscribe: (() => void) | undefined
  #brokerEpoch = -1
  #isStarted = false
  #isClosed = false
  readonly #settleWaiters = new Set<SettleWaiter>()
  readonly #listeners = new Set<(partition: Partition) => void>()

  /** How often the ISR of a partition that is led here became smaller, or larger. */
  isrShrinks = 0
  isrExpands = 0
  /** How often this broker was made a leader although it may lack what was committed. */
  uncleanElections = 0

  constructor(dependencies: ReplicaManagerDependencies) {
    this.#dependencies = dependencies
    this.#readBudget = new ReadBudget(dependencies.maxReadBytes)
  }

  /** Follows the metadata from now on, as the incarnation that was acknowledged with `brokerEpoch`. */
  async start(brokerEpoch: number): Promise<void> {
    const { metadata } = this.#dependencies
    this.#brokerEpoch = brokerEpoch
    this.#unsubscribe = metadata.subscribe((delta) => this.#onMetadata(delta))
    for (const key of metadata.keys()) this.#dirty.add(key)
    this.#applyDirty()
    await this.whenSettled([...metadata.keys()])
    if (!this.#isClosed) await this.#setAsideUnknownLogs()
    this.#isStarted = true
  }

  /** Calls `listener` after a replica here was opened, got a newer entry, or was stopped; returns what ends that. */
  subscribe(listener: (partition: Partition) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  close(): void {
    this.#isClosed = true
    this.#unsubscribe?.()
    this.#retryTimer?.cancel()
    for (const waiter of this.#settleWaiters) waiter.resolve()
    this.#settleWaiters.clear()
    for (const partition of this.#partitions.values()) this.#stop(partition, ErrorCode.NOT_LEADER_OR_FOLLOWER)
  }

  /**
   * Resolves with true once what the metadata says now of these partitions is done here: replicas opened, or closed; with
   * false after `timeoutMs`.
   */
  async whenSettled(keys: Iterable<string>, deadline?: { timers: Timers; timeoutMs: number }): Promise<boolean> {
    const unsettled = new Set<string>()
    for (const key of keys) {
      if (this.#dirty.has(key) || this.#waiting.has(key) || this.#changing.has(key)) unsettled.add(key)
    }
    if (unsettled.size === 0) return true
    const settled = Promise.withResolvers<boolean>()
    const waiter = { unsettled, resolve: () => settled.resolve(true) }
    this.#settleWaiters.add(waiter)
    const timer = deadline?.timers.schedule(deadline.timeoutMs, () => settled.resolve(false))
    try {
      return await settled.promise
    } finally {
      this.#settleWaiters.delete(waiter)
      timer?.cancel()
    }
  }

  /** The replica that this broker has of a partition. */
  partition(topicName: string, partition: number): Partition | undefined {
    return this.#partitions.get(partitionKey(topicName, partition))
  }

  /** As {@link partition}, by the key of its entry. */
  partitionOf(key: string): Partition | undefined {
    return this.#partitions.get(key)
  }

  partitions(): Iterable<Partition> {
    return this.#partitions.values()
  }

  /** What replicas of a topic counted that this broker has no more: without it, sums would fall when one moves away. */
  formerStats(topicName: string): Readonly<PartitionStats> | undefined {
    return this.#formerStats.get(topicName)
  }

  get partitionCount(): number {
    return this.#partitions.size
  }

  /** Keys of entries that this broker should serve and can't. */
  offlineKeys(): string[] {
    const offline = new Set(this.#failures.keys())
    for (const partition of this.#partitions.values()) if (!partition.isOnline) offline.add(partition.key)
    return [...offline].sort()
  }

  /** How many replicas can't be served, or follow nobody since their leader lacks what they know to be committed. */
  get offlineReplicaCount(): number {
    let count = this.offlineKeys().length
    for (const { isOnline, isRegressed } of this.#partitions.values()) if (isOnline && isRegressed) count++
    return count
  }

  /**
   * Where logs end that elections may have to compare, by key; at most `maxCount`. Those first that are to be compared now: others
   * wait for their in-sync replicas, maybe for ever.
   */
  logEnds(maxCount: number): Record<string, ReplicaLogEnd> {
    const now: [string, ReplicaLogEnd][] = []
    const maybe: [string, ReplicaLogEnd][] = []
    for (const partition of this.#partitions.values()) {
      const { key, logEnd } = partition
      if (logEnd !== undefined) (this.#isCompared(partition) ? now : maybe).push([key, logEnd])
    }
    return Object.fromEntries([...now, ...maybe].slice(0, maxCount))
  }

  /** Whether the ends of logs decide who leads a partition: the metadata went back, or the topic, or a person, allows it. */
  #isCompared({ entry, isRegressed, log, topicName }: Partition): boolean {
    // Without `recovery`, those that had all have lost their disks, and a person is waited for.
    if (isRegressed || (entry.recovery !== undefined && entry.isr.length === 0 && entry.elr.length === 0)) return true
    if (log.config.uncleanLeaderElectionEnable) return true
    const { annotations } = this.#dependencies.metadata.topicResource(topicName)?.metadata ?? {}
    return annotations?.[ELECT_ANNOTATION] !== undefined
  }

  /** The replica, or the error for a request that needs it. */
  find(topicName: string, partition: number): Partition | number {
    const found = this.#partitions.get(partitionKey(topicName, partition))
    if (found !== undefined) return found
    const entry = this.#dependencies.metadata.partition(topicName, partition)
    if (entry === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    if (this.#failures.has(partitionKey(topicName, partition))) return ErrorCode.KAFKA_STORAGE_ERROR
    return ErrorCode.NOT_LEADER_OR_FOLLOWER
  }

  /** The replica if this broker leads it for a client that knows `currentLeaderEpoch`, or the error. */
  findLeader(topicName: string, partition: number, currentLeaderEpoch: number): Partition | number {
    const found = this.find(topicName, partition)
    if (typeof found === 'number') return found
    const error = found.checkLeader(currentLeaderEpoch)
    return error === ErrorCode.NONE ? found : error
  }

  /**
   * Appends what clients produce to each partition, in order and before it returns, and answers when they are
   * acknowledged: acks 0 at once, 1 when written, -1 when committed. `done` is called once, maybe before this returns.
   */
  append(
    wanted: readonly PartitionRecords[],
    acks: number,
    timeoutMs: number,
    produceVersion: number,
    done: (results: readonly PartitionAppendResult[]) => void,
  ): void {
    const results: PartitionAppendResult[] = []
    const waits: { result: PartitionAppendResult; partition: Partition; endOffset: number; success: number }[] = []
    for (const { topicName, partition, records } of wanted) {
      if (isInternalTopic(topicName)) {
        const message = `Cannot append to internal topic ${topicName}`
        results.push(failedAppend(topicName, partition, ErrorCode.INVALID_TOPIC_EXCEPTION, message))
        continue
      }
      const found = this.find(topicName, partition)
      if (typeof found === 'number') {
        results.push(failedAppend(topicName, partition, found, null))
        continue
      }
      const outcome = found.appendAsLeader(records, acks, { origin: 'client', produceVersion })
      found.stats.produceRequests++
      if (!outcome.ok) {
        found.stats.failedProduceRequests++
        results.push({
          ...failedAppend(topicName, partition, outcome.errorCode, outcome.message === '' ? null : outcome.message),
          logStartOffset: found.log.logStartOffset,
          recordErrors: outcome.recordErrors,
        })
        continue
      }
      const { info } = outcome
      if (!outcome.isDuplicate) {
        found.stats.recordsIn += info.recordCount
        found.stats.bytesIn += info.sizeBytes
      }
      const result: PartitionAppendResult = {
        topicName,
        partition,
        errorCode: ErrorCode.NONE,
        errorMessage: null,
        recordErrors: [],
        baseOffset: info.firstOffset,
        logAppendTimeMs: info.logAppendTimeMs,
        logStartOffset: found.log.logStartOffset,
      }
      results.push(result)
      // It was taken before, and its offset is forgotten: what producers take for a success without one.
      const isForgotten = outcome.isDuplicate && info.firstOffset < 0
      const success = isForgotten ? ErrorCode.DUPLICATE_SEQUENCE_NUMBER : ErrorCode.NONE
      if (acks !== 0) waits.push({ result, partition: found, endOffset: info.lastOffset + 1, success })
    }
    if (waits.length === 0) {
      done(results)
      return
    }
    const delayed = new DelayedProduce(results, this.#dependencies.timers, timeoutMs, done)
    // All waiters first: one that is served at once must not complete a request whose others are not yet known.
    const waiters = waits.map(({ result, partition, success }) =>
      acks === -1
        ? delayed.waiterFor(
            result,
            () => partition.commitError() || success,
            () => partition.isDeserted,
          )
        : delayed.waiterFor(result, () => success),
    )
    for (const [i, { partition, endOffset }] of waits.entries()) {
      const waiter = waiters[i]
      if (waiter === undefined) continue
      if (acks === -1) partition.whenCommitted(endOffset, waiter)
      else partition.whenWritten(endOffset, waiter)
    }
  }

  /**
   * Reads; waits up to `maxWaitMs` while there are less than `minBytes`. `done` is called once, maybe before this returns,
   * with what was read in the end.
   */
  fetch<Wanted extends FetchPartition>(
    source: FetchSource<Wanted>,
    params: FetchParams,
    signal: ClientSignal,
    done: (read: readonly Wanted[], results: readonly FetchPartitionResult[], held: readonly Releasable[]) => void,
  ): void {
    const find = (topicName: string, partition: number): Partition | number => this.find(topicName, partition)
    const pass = (hasWaited: boolean, passed: (read: readonly Wanted[], pass: ReadPass) => void): void => {
      const wanted = source.next(this)
      readPartitions(find, wanted, { ...params, hasWaited }, this.#readBudget, (read) => {
        source.passed(wanted, read.results)
        passed(wanted, read)
      })
    }
    pass(false, (wanted, first) => {
      const isEnough = first.sizeBytes >= params.minBytes || first.isUrgent || params.maxWaitMs <= 0
      if (isEnough || source.isEmpty || this.#isClosed || signal.isClosed) {
        done(wanted, first.results, first.held)
        return
      }
      releaseAll(first.held)
      const delayed = new DelayedFetch(source, params, this.#dependencies.timers, signal, () => {
        if (signal.isClosed) done(wanted, first.results.map(withoutRecords), [])
        else pass(true, (read, second) => done(read, second.results, second.held))
      })
      delayed.completeIfReady()
    })
  }

  /** A log wrote or flushed more. */
  logProgressed(log: UnifiedLog): void {
    const partition = this.partition(log.topicName, log.partitionIndex)
    if (partition?.log === log) partition.logProgressed()
  }

  /** The log of a replica was truncated: it may lead or follow again. */
  logTruncated(partition: Partition): void {
    if (this.#partitions.get(partition.key) === partition) this.#update(partition, partition.entry)
  }

  /** A replica's leader lacks what the replica knows to be committed: it follows no more, until there is another one. */
  partitionRegressed(partition: Partition, reason: string): void {
    const { key, leaderEpoch } = partition
    this.#dependencies.logger.error(
      { partition: key, leaderEpoch, reason },
      'metadata regressed: the leader lacks records',
    )
    partition.refuseLeader()
  }

  /** A log can't go on. */
  logFailed(log: UnifiedLog): void {
    const partition = this.partition(log.topicName, log.partitionIndex)
    if (partition?.log === log) this.#stop(partition, ErrorCode.KAFKA_STORAGE_ERROR)
  }

  #onMetadata(delta: MetadataDelta): void {
    for (const key of delta.partitions) this.#dirty.add(key)
    if (delta.topics.size > 0) {
      for (const key of this.#undecided) this.#dirty.add(key)
      this.#undecided.clear()
    }
    this.#applyDirty()
    for (const topicName of delta.topics) {
      this.#updateConfig(topicName)
      if (this.#dependencies.metadata.topic(topicName) === undefined) this.#formerStats.delete(topicName)
    }
  }

  /** Gives every log its configuration anew: what topics do not set themselves has changed. */
  updateConfigs(): void {
    for (const { topicName, log } of this.#partitions.values())
      log.updateConfig(this.#dependencies.logConfigOf(topicName))
  }

  #updateConfig(topicName: string): void {
    const topic = this.#dependencies.metadata.topic(topicName)
    if (topic === undefined) return
    const config = this.#dependencies.logConfigOf(topicName)
    for (const index of topic.partitions.keys()) this.partition(topicName, index)?.log.updateConfig(config)
  }

  #applyDirty(): void {
    // Who leads is not to wait for the folders of a large topic.
    for (const key of this.#dirty) {
      if (this.#changing.has(key)) continue
      this.#dirty.delete(key)
      this.#waiting.delete(key)
      if (this.#applyAtOnce(key)) this.#settled(key)
      else this.#waiting.add(key)
    }
    for (const key of this.#waiting) {
      if (this.#changing.size >= CONCURRENT_CHANGES) break
      this.#waiting.delete(key)
      this.#changing.add(key)
      void this.#apply(key)
        .catch((error: unknown) => this.#failed(key, error))
        .finally(() => {
          this.#changing.delete(key)
          this.#settled(key)
          this.#applyDirty()
        })
    }
  }

  #failed(key: string, error: unknown): void {
    const { logger, timers } = this.#dependencies
    const reason = String(error)
    if (this.#failures.get(key) !== reason) {
      logger.error({ partition: key, err: error }, 'a replica could not be opened, or deleted; it is tried again')
    }
    this.#failures.set(key, reason)
    if (this.#isClosed) return
    this.#retryTimer ??= timers.schedule(FAILURE_RETRY_MS, () => {
      this.#retryTimer = undefined
      for (const failed of this.#failures.keys()) this.#dirty.add(failed)
      this.#applyDirty()
    })
  }

  #settled(key: string): void {
    if (this.#dirty.has(key) || this.#waiting.has(key)) return
    for (const waiter of this.#settleWaiters) {
      if (waiter.unsettled.delete(key) && waiter.unsettled.size === 0) {
        this.#settleWaiters.delete(waiter)
        waiter.resolve()
      }
    }
  }

  #isAssigned(entry: PartitionEntry | undefined): entry is PartitionEntry {
    const own = entry?.replicas.indexOf(this.#dependencies.brokerId) ?? -1
    return entry !== undefined && own >= 0
  }

  /**
   * Whether a move takes, or brings, the replica here. Metadata that went back to before a move has ended it without that; its
   * epochs may have grown above those that are known here.
   */
  #isMoving({ addingReplicas = [], removingReplicas = [] }: PartitionEntry): boolean {
    return [...addingReplicas, ...removingReplicas].includes(this.#dependencies.brokerId)
  }

  /** What needs no disk; returns whether that was all. */
  #applyAtOnce(key: string): boolean {
    const entry = this.#dependencies.metadata.entry(key)
    const existing = this.#partitions.get(key)
    if (existing !== undefined) {
      if (this.#isAssigned(entry) && existing.topicId === entry.topicId) {
        this.#update(existing, entry)
        return true
      }
      this.#partitions.delete(key)
      this.#keepStats(existing)
      if (entry?.topicId === existing.topicId && this.#isMoving(existing.entry)) this.#movedAway.add(key)
      const isGone = entry === undefined
      this.#stop(existing, isGone ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.NOT_LEADER_OR_FOLLOWER)
      return false
    }
    if (!this.#isAssigned(entry)) return false
    // An entry that was not acknowledged for this incarnation is not obeyed; its change will come.
    if (entry.brokerEpochs[entry.replicas.indexOf(this.#dependencies.brokerId)] !== this.#brokerEpoch) return true
    const { topicName, partition } = splitKey(key)
    const log = this.#dependencies.logs.getLog(topicName, partition)
    if (log?.topicId !== entry.topicId) return false
    this.#open(key, topicName, partition, log, entry)
    return true
  }

  #keepStats({ topicName, stats }: Partition): void {
    // With its Topic goes what is kept of it.
    if (this.#dependencies.metadata.topic(topicName) === undefined) return
    const before = this.#formerStats.get(topicName)
    this.#formerStats.set(topicName, before === undefined ? stats : sumOfStats(before, stats))
  }

  async #apply(key: string): Promise<void> {
    const { logs, metadata, logger, logConfigOf } = this.#dependencies
    const { topicName, partition } = splitKey(key)
    const before = metadata.entry(key)
    const log = logs.getLog(topicName, partition)
    if (log !== undefined && (!this.#isAssigned(before) || before.topicId !== log.topicId)) {
      if (metadata.wasDeleted(log.topicId)) await logs.deleteLog(topicName, partition)
      else if (before?.topicId === log.topicId) await this.#deleteMoved(key, log)
      else if (before !== undefined) {
        logger.warn({ partition: key, topicId: log.topicId }, 'setting a log aside: its partition entry names another')
        await logs.setAside(topicName, partition)
      } else {
        // The deletion may be on its way through another watch; until it is seen, the log stays where it is, unserved.
        logger.info({ partition: key, topicId: log.topicId }, 'no entry names this log any more')
        this.#undecided.add(key)
      }
    }
    // What is opened is decided by the newest entry, which may have changed while the disk was at work.
    const entry = metadata.entry(key)
    if (!this.#isAssigned(entry)) {
      this.#failures.delete(key)
      return
    }
    if (this.#isClosed || entry.brokerEpochs[entry.replicas.indexOf(this.#dependencies.brokerId)] !== this.#brokerEpoch)
      return
    if (this.#partitions.has(key)) return
    const created = await logs.createLog(topicName, partition, entry.topicId, logConfigOf(topicName))
    const newest = metadata.entry(key)
    if (this.#isAssigned(newest) && newest.topicId === created.topicId)
      this.#open(key, topicName, partition, created, newest)
    else this.#dirty.add(key)
  }

  /**
   * Deletes a replica that was moved to other brokers, once a consistent read says that they hold all without it. Throws where they
   * don't, by what their leader says.
   */
  async #deleteMoved(key: string, log: UnifiedLog): Promise<void> {
    const { logs, logger, timers, readEntry, askEpochEnd, brokerId } = this.#dependencies
    const lookAgain = (): void => {
      timers.schedule(REMOVAL_RETRY_MS, () => {
        if (this.#isClosed) return
        this.#dirty.add(key)
        this.#applyDirty()
      })
    }
    const mustAsk = !this.#movedAway.has(key) && log.highWatermark > log.logStartOffset
    if (mustAsk && !this.#isStarted) {
      // Nobody waits for the others with its start.
      lookAgain()
      return
    }
    let entry: PartitionEntry | undefined
    try {
      entry = await readEntry(key)
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
      lookAgain()
      return
    }
    // What the store says now may be newer than what is known here, and name this broker again.
    if (entry?.topicId !== log.topicId || entry.replicas.includes(brokerId)) return
    if (this.#isAssigned(this.#dependencies.metadata.entry(key))) return
    const isHeld = entry.isr.length >= effectiveMinIsr(entry)
    const heldTo =
      isHeld && mustAsk && !this.#isClosed
        ? await askEpochEnd(log.topicName, log.partitionIndex, log.lastEpoch)
        : undefined
    if (!isHeld || (mustAsk && heldTo === undefined)) {
      lookAgain()
      return
    }
    if (heldTo !== undefined && heldTo < log.highWatermark) {
      throw new Error(
        `the metadata names other brokers, whose leader lacks records: it went back to before this replica had them, or an unclean election gave them up; reassign the partition to broker ${brokerId} to have them again, and cancel that to have them deleted`,
      )
    }
    // The answers took their time.
    if (this.#isAssigned(this.#dependencies.metadata.entry(key))) return
    logger.info({ partition: key, replicas: entry.replicas }, 'deleting a replica that was moved to other brokers')
    await logs.deleteLog(log.topicName, log.partitionIndex)
    this.#movedAway.delete(key)
  }

  #open(key: string, topicName: string, index: number, log: UnifiedLog, entry: PartitionEntry): void {
    const partition = new Partition(this.#dependencies, key, topicName, index, log, entry)
    log.updateConfig(this.#dependencies.logConfigOf(topicName))
    this.#failures.delete(key)
    this.#movedAway.delete(key)
    this.#partitions.set(key, partition)
    this.#update(partition, entry)
  }

  #update(partition: Partition, entry: PartitionEntry): void {
    const { isLeader, leaderEpoch, isRegressed } = partition
    const isrSize = partition.entry.isr.length
    if (entry.leaderEpoch !== leaderEpoch) this.#failures.delete(partition.key)
    else if (isLeader && entry.isr.length > isrSize) this.isrExpands++
    else if (isLeader && entry.isr.length < isrSize) this.isrShrinks++
    partition.update(entry, this.#brokerEpoch)
    if (!isLeader && partition.isLeader && entry.unclean === entry.leaderEpoch) this.uncleanElections++
    if (partition.isRegressed && !(isRegressed && entry.leaderEpoch === leaderEpoch)) {
      this.#dependencies.logger.error(
        { partition: partition.key, leaderEpoch: entry.leaderEpoch, lastEpoch: partition.log.lastEpoch },
        'metadata regressed: this replica is to lead an epoch that is older than its records',
      )
    }
    for (const listener of this.#listeners) listener(partition)
  }

  #stop(partition: Partition, errorCode: number): void {
    partition.stop(errorCode)
    for (const listener of this.#listeners) listener(partition)
  }

  async #setAsideUnknownLogs(): Promise<void> {
    const { logs, metadata, logger } = this.#dependencies
    for (const log of logs.logs()) {
      const key = partitionKey(log.topicName, log.partitionIndex)
      const entry = metadata.entry(key)
      // One that was moved to others is looked at again later.
      if (entry?.topicId === log.topicId) continue
      logger.warn({ partition: key, topicId: log.topicId }, 'setting a log aside: no partition entry names it')
      await logs.setAside(log.topicName, log.partitionIndex)
    }
  }
}

function splitKey(key: string): { topicName: string; partition: number } {
  const parsed = parsePartitionKey(key)
  invariant(parsed !== undefined, `the metadata cache holds only well-formed keys, not ${key}`)
  return parsed
}
