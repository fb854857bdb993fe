/**
 * All replicas of this broker: opens and closes them as the slices say, and serves reads on them.
 *
 * Place: between the request handlers and the logs; follows the metadata cache. Changes of one partition are applied one
 * at a time and level-based: each takes the newest entry, so nothing is missed and nothing is applied twice.
 */
import { invariant } from '../../common/invariant.ts'
import { mapInTurns } from '../../common/map-in-turns.ts'
import type { Clock } from '../../common/clock.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import type { ReplicaLogEnd } from '../../crds/types/broker.ts'
import { parsePartitionKey, partitionKey, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import type { MetadataDelta } from '../metadata/metadata-cache.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import type { LogConfig } from '../storage/log/log-config.ts'
import type { UnifiedLog } from '../storage/log/unified-log.ts'
import { DelayedFetch } from './fetch/delayed-fetch.ts'
import type { FetchSource } from './fetch/fetch-source.ts'
import type { FetchParams } from './fetch/fetch-types.ts'
import type { IsrChange } from './isr-changes.ts'
import { logEnds } from './log-ends.ts'
import { Partition, sumOfStats, type PartitionStats } from './partition.ts'
import { ReadBudget } from './fetch/read-budget.ts'
import type { ReadPass } from './fetch/read-partitions.ts'
import { UnassignedLogs, type UnassignedLogsDependencies } from './unassigned-logs.ts'

export interface ReplicaManagerDependencies extends UnassignedLogsDependencies {
  readonly clock: Clock
  /** Bytes of records that consumers' fetches may hold together, from reading to sending; likewise followers'. */
  readonly maxReadBytes: number
  /** The effective log configuration of a topic. */
  readonly logConfigOf: (topicName: string) => LogConfig
  /** Whether the topic id was deleted and its name reused (docs/design/recovery.md, V15). */
  readonly isSuperseded: (topicName: string, topicId: string) => boolean
  /** Has a change of an ISR made that a leader here wants. */
  readonly proposeIsrChange: (change: IsrChange) => void
  /** After so long without a fetch a follower counts as silent. */
  readonly silenceMs: () => number
  /** Whether this broker has not written its Lease for a session timeout. */
  readonly isLeaseExpired: () => boolean
}

interface SettleWaiter {
  readonly unsettled: Set<string>
  readonly resolve: () => void
}

/** When replicas that could not be opened, or deleted, are tried again: a full disk may have room by then. */
const FAILURE_RETRY_MS = 5000
/** Partitions whose folders are made at the same time. */
const CONCURRENT_CHANGES = 64

export class ReplicaManager {
  readonly #dependencies: ReplicaManagerDependencies
  /** Of consumers and share consumers. */
  readonly readBudget: ReadBudget
  /** Separate, so that consumers can't slow replication. */
  readonly #followerReadBudget: ReadBudget
  readonly #partitions = new Map<string, Partition>()
  /** The same by topic and index, so that the data path builds no key. An array stays in the CPU's cache, where a `Map` of thousands does not. */
  readonly #partitionsByTopic = new Map<string, (Partition | undefined)[]>()
  /** By topic: what replicas counted here that are gone, while the topic is there. */
  readonly #formerStats = new Map<string, PartitionStats>()
  /** Keys whose newest entry is not applied yet. */
  readonly #dirty = new Set<string>()
  /** Those of them that need the disk, and wait for their turn. */
  readonly #waiting = new Set<string>()
  readonly #changing = new Set<string>()
  readonly #unassigned: UnassignedLogs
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
  /** Wall clock; 0 if there was none. */
  lastUncleanElectionMs = 0

  constructor(dependencies: ReplicaManagerDependencies) {
    this.#dependencies = dependencies
    this.#followerReadBudget = new ReadBudget(dependencies.maxReadBytes)
    this.readBudget = new ReadBudget(dependencies.maxReadBytes)
    this.#unassigned = new UnassignedLogs(dependencies, {
      isStarted: () => this.#isStarted,
      isClosed: () => this.#isClosed,
      reapply: (key) => {
        this.#dirty.add(key)
        this.#applyDirty()
      },
    })
  }

  /** Follows the metadata from now on, as the incarnation that was acknowledged with `brokerEpoch`. */
  async start(brokerEpoch: number): Promise<void> {
    const { metadata } = this.#dependencies
    this.#brokerEpoch = brokerEpoch
    this.#unsubscribe = metadata.subscribe((delta) => this.#onMetadata(delta))
    // The Lease has to be renewed meanwhile.
    await mapInTurns([...metadata.keys()], (key) => {
      if (this.#isClosed) return
      this.#dirty.add(key)
      this.#applyDirty()
    })
    if (this.#isClosed) return
    await this.whenSettled([...metadata.keys()])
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
    return this.#partitionsByTopic.get(topicName)?.[partition]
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

  /** See {@link logEnds}. */
  logEnds(maxCount: number): Record<string, ReplicaLogEnd> {
    return logEnds(this.#partitions.values(), this.#dependencies.metadata, maxCount)
  }

  /** The replica, or the error for a request that needs it. */
  find(topicName: string, partition: number): Partition | number {
    const found = this.partition(topicName, partition)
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

  /** See {@link DelayedFetch}. */
  fetch(source: FetchSource, params: FetchParams, done: (pass: ReadPass) => void): void {
    const budget = params.follower === undefined ? this.readBudget : this.#followerReadBudget
    new DelayedFetch(source, params, budget, this.#dependencies, done).start(!this.#isClosed)
  }

  #index(topicName: string, index: number, partition: Partition | undefined): void {
    const partitions = this.#partitionsByTopic.get(topicName) ?? []
    partitions[index] = partition
    while (partitions.length > 0 && partitions.at(-1) === undefined) partitions.pop()
    if (partitions.length === 0) this.#partitionsByTopic.delete(topicName)
    else this.#partitionsByTopic.set(topicName, partitions)
  }

  /** A log wrote or flushed more. */
  logProgressed(log: UnifiedLog): void {
    const partition = this.partition(log.topicName, log.partitionIndex)
    if (partition?.log === log) partition.logProgressed()
  }

  /** After a truncation, a claim or a refusal: has a replica lead or follow as it now may. */
  decideRole(partition: Partition): void {
    if (this.#partitions.get(partition.key) === partition) this.#update(partition, partition.entry)
  }

  /** A replica's leader lacks what the replica knows to be committed: it follows no more, until there is another one. */
  partitionRegressed(partition: Partition, reason: string, manifestEpoch?: number): void {
    const { key, leaderEpoch } = partition
    this.#dependencies.logger.error(
      { partition: key, leaderEpoch, reason },
      'metadata regressed: the leader lacks records',
    )
    partition.refuseLeader(manifestEpoch)
  }

  /** A log can't go on. */
  logFailed(log: UnifiedLog): void {
    const partition = this.partition(log.topicName, log.partitionIndex)
    if (partition?.log === log) this.#stop(partition, ErrorCode.KAFKA_STORAGE_ERROR)
  }

  #onMetadata(delta: MetadataDelta): void {
    for (const key of delta.partitions) this.#dirty.add(key)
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
      logger.error({ partition: key, err: error }, 'could not open or delete a replica; retrying')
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
      this.#index(existing.topicName, existing.partition, undefined)
      this.#keepStats(existing)
      this.#unassigned.replicaStopped(key, existing.entry, entry)
      const isGone = entry === undefined
      this.#stop(existing, isGone ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.NOT_LEADER_OR_FOLLOWER)
      return false
    }
    const { topicName, partition } = splitKey(key)
    const log = this.#dependencies.logs.getLog(topicName, partition)
    if (!this.#isAssigned(entry)) {
      // Most entries are other brokers', and need no turn at the disk.
      if (log === undefined) this.#failures.delete(key)
      return log === undefined
    }
    // An entry that was not acknowledged for this incarnation is not obeyed; its change will come.
    if (entry.brokerEpochs[entry.replicas.indexOf(this.#dependencies.brokerId)] !== this.#brokerEpoch) return true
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
    const { logs, metadata, logConfigOf, isSuperseded } = this.#dependencies
    const { topicName, partition } = splitKey(key)
    const before = metadata.entry(key)
    if (before !== undefined && isSuperseded(topicName, before.topicId)) {
      if (this.#isAssigned(before)) {
        throw new Error(
          `the metadata is outdated: ${topicName} has since been deleted and recreated; request a recovery`,
        )
      }
      this.#failures.delete(key)
      return
    }
    const log = logs.getLog(topicName, partition)
    if (log !== undefined && (!this.#isAssigned(before) || before.topicId !== log.topicId)) {
      await this.#unassigned.dispose(key, log)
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

  #open(key: string, topicName: string, index: number, log: UnifiedLog, entry: PartitionEntry): void {
    const partition = new Partition(this.#dependencies, key, topicName, index, log, entry)
    log.updateConfig(this.#dependencies.logConfigOf(topicName))
    this.#failures.delete(key)
    this.#unassigned.replicaOpened(key)
    this.#partitions.set(key, partition)
    this.#index(topicName, index, partition)
    this.#update(partition, entry)
  }

  #update(partition: Partition, entry: PartitionEntry): void {
    const { isLeader, leaderEpoch, isRegressed } = partition
    const isrSize = partition.entry.isr.length
    if (entry.leaderEpoch !== leaderEpoch) this.#failures.delete(partition.key)
    else if (isLeader && entry.isr.length > isrSize) this.isrExpands++
    else if (isLeader && entry.isr.length < isrSize) this.isrShrinks++
    partition.update(entry, this.#brokerEpoch)
    if (!isLeader && partition.isLeader && entry.unclean === entry.leaderEpoch) {
      this.uncleanElections++
      this.lastUncleanElectionMs = this.#dependencies.clock.wallMs()
    }
    if (partition.isRegressed && !(isRegressed && entry.leaderEpoch === leaderEpoch)) {
      this.#dependencies.logger.error(
        { partition: partition.key, leaderEpoch: entry.leaderEpoch, lastEpoch: partition.log.lastEpoch },
        'metadata regressed: the leader epoch assigned to this replica is older than its records',
      )
    }
    for (const listener of this.#listeners) listener(partition)
  }

  #stop(partition: Partition, errorCode: number): void {
    partition.stop(errorCode)
    for (const listener of this.#listeners) listener(partition)
  }
}

function splitKey(key: string): { topicName: string; partition: number } {
  const parsed = parsePartitionKey(key)
  invariant(parsed !== undefined, `the metadata cache holds only well-formed keys, not ${key}`)
  return parsed
}
