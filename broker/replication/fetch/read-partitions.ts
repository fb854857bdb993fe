/** One pass over the partitions of a fetch: checks each, reads what there is within the limits. */
import type { Releasable } from '../../../common/block-pool.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import type { ReadResult } from '../../storage/log/log-types.ts'
import type { UnifiedLog } from '../../storage/log/unified-log.ts'
import { failedResult, NO_REPLICA, resultOf, type FetchPartitionResult } from './fetch-result.ts'
import type { FetchPartition } from './fetch-source.ts'
import { upperBoundOf, type FetchParams } from './fetch-types.ts'
import type { Partition } from '../partition.ts'
import type { ReadBudget, ReadGrant } from './read-budget.ts'
import { isCopiedOffset, readCopy } from './read-copy.ts'

export interface PassListener {
  passed(pass: ReadPass): void
}

/**
 * Reads in order until `params.maxBytes` are collected, or what the budget has left. The first partition that has data gives at
 * least one batch, however large (KIP-74). Tells its listener once, maybe before `run` returns.
 */
export class ReadPass {
  /** In the order of the requested partitions. */
  readonly results: FetchPartitionResult[] = []
  sizeBytes = 0
  /** Of those, the ones that can hold a record that is new to the reader. */
  newBytes = 0
  /**
   * Whether something must be told at once: an error, a diverging epoch, a follower's new log start, or records from the bucket,
   * which a second pass might have to download again.
   */
  isUrgent = false
  /** What the records lie in, and their share of the budget: to be released once they were sent. */
  readonly held: Releasable[]
  readonly #wanted: readonly FetchPartition[]
  readonly #params: FetchParams
  /** Whether the reader has waited for records already. */
  readonly #hasWaited: boolean
  readonly #grant: ReadGrant
  readonly #listener: PassListener
  #isAtDisk = false
  /** Whether a partition has read from the bucket, or waits for it. The reader can then do without the others. */
  #hasRemoteRead = false

  constructor(
    wanted: readonly FetchPartition[],
    params: FetchParams,
    hasWaited: boolean,
    budget: ReadBudget,
    listener: PassListener,
  ) {
    this.#wanted = wanted
    this.#params = params
    this.#hasWaited = hasWaited
    this.#grant = budget.grant(params.maxBytes)
    this.held = [this.#grant]
    this.#listener = listener
  }

  run(): void {
    const { results } = this
    this.#isAtDisk = false
    while (results.length < this.#wanted.length) {
      const index = results.length
      this.#readPartition(this.#wanted[index] as FetchPartition)
      if (results.length === index) {
        // The read's completion goes on from here.
        this.#isAtDisk = true
        return
      }
    }
    this.#grant.settle(this.sizeBytes)
    this.#listener.passed(this)
  }

  forEach(visit: (wanted: FetchPartition, result: FetchPartitionResult) => void): void {
    const { results } = this
    for (let i = 0; i < results.length; i++)
      visit(this.#wanted[i] as FetchPartition, results[i] as FetchPartitionResult)
  }

  #readPartition(request: FetchPartition): void {
    const params = this.#params
    const partition = params.find(request)
    request.source.reading(request, typeof partition === 'number' ? undefined : partition)
    if (typeof partition === 'number') {
      this.#take(request, failedResult(partition))
      return
    }
    const result = resultWithoutRecords(partition, request, params, this.#hasWaited)
    const maxBytes = Math.min(
      request.maxBytes,
      this.#grant.bytes - this.sizeBytes,
      params.maxBytesOf?.(partition) ?? Infinity,
    )
    const minOneMessage = this.newBytes === 0
    if (result !== undefined || (maxBytes <= 0 && !minOneMessage)) {
      this.#take(request, result ?? resultOf(partition))
      return
    }
    const onRead = (read: ReadResult, abortedTransactions?: FetchPartitionResult['abortedTransactions']): void => {
      if (read.ok) {
        if (read.remoteAborts !== undefined && read.sizeBytes > 0 && request.gapEndOffset < 0) this.isUrgent = true
        this.#hasRemoteRead ||= request.fetchOffset < partition.log.localLogStartOffset
        for (const block of read.blocks) this.held.push(block)
        const records = read.region === undefined ? read.buffers : [read.region]
        this.#take(request, resultOf(partition, records, read.sizeBytes, abortedTransactions))
      } else {
        partition.stats.failedFetchRequests++
        // A client that was told at once would ask again at once, for as long as the bucket is down.
        this.#take(request, { ...resultOf(partition), errorCode: read.errorCode }, read.isRemote)
      }
      if (this.#isAtDisk) this.run()
    }
    const upperBoundOffset = upperBoundOf(partition, params)
    const options = {
      maxBytes,
      minOneMessage,
      upperBoundOffset,
      isForConsumer: params.follower === undefined,
      acceptsRegion: params.acceptsRegions,
      mayMiss: true,
      isOptional: this.#hasRemoteRead,
    }
    const { log } = partition
    if (params.follower === undefined && isCopiedOffset(partition.entry.mirror, request.fetchOffset)) {
      void readCopy(log, request.fetchOffset, options, params).then(
        ({ read, abortedTransactions, gapEndOffset = -1 }) => {
          request.gapEndOffset = gapEndOffset
          onRead(read, abortedTransactions)
        },
      )
    } else if (params.isReadCommitted && params.follower === undefined)
      log.readCommitted(request.fetchOffset, options, onRead)
    else log.read(request.fetchOffset, options, onRead)
  }

  #take(request: FetchPartition, result: FetchPartitionResult, mayWait = false): void {
    this.results.push(result)
    this.sizeBytes += result.sizeBytes
    if (request.gapEndOffset < 0) this.newBytes += result.sizeBytes
    this.isUrgent ||=
      (result.errorCode !== ErrorCode.NONE && !mayWait) ||
      result.divergingEpoch !== undefined ||
      result.preferredReadReplica !== NO_REPLICA ||
      (this.#params.follower !== undefined && result.logStartOffset !== request.logStartOffset)
  }
}

/** Checks a request, and counts a follower's progress. Undefined: there are records to read. */
function resultWithoutRecords(
  partition: Partition,
  request: FetchPartition,
  params: FetchParams,
  hasWaited: boolean,
): FetchPartitionResult | undefined {
  partition.stats.fetchRequests++
  const leaderError = checkReadable(partition, request, params)
  if (leaderError !== ErrorCode.NONE) {
    partition.stats.failedFetchRequests++
    return failedResult(leaderError)
  }
  const { log } = partition
  const divergingEpoch = findDivergence(partition, request)
  // As in Kafka, a consumer with an unknown epoch or a deleted offset is out of range. A follower always gets the diverging
  // epoch, which it needs to detect a leader that has lost records (R19).
  const isOutOfRange =
    request.fetchOffset < log.logStartOffset || (divergingEpoch !== undefined && divergingEpoch.endOffset < 0)
  if (divergingEpoch !== undefined && (params.follower !== undefined || !isOutOfRange)) {
    return { ...resultOf(partition), divergingEpoch }
  }
  // A new leader may still be writing what it took as a follower: those offsets are there, and are only not to be read yet.
  if (isOutOfRange || request.fetchOffset > log.nextOffset) {
    partition.stats.failedFetchRequests++
    // What a follower does not have yet its leader may well have, and likewise a mirror's source.
    const isBehind = !partition.isLeader || (partition.isReadOnly && params.follower === undefined)
    const isAhead = isBehind && request.fetchOffset > log.nextOffset
    const errorCode = isAhead ? ErrorCode.OFFSET_NOT_AVAILABLE : ErrorCode.OFFSET_OUT_OF_RANGE
    return isAhead || params.follower !== undefined ? { ...resultOf(partition), errorCode } : failedResult(errorCode)
  }
  const preferredReadReplica = partition.isLeader
    ? params.preferredReplica?.(partition, request.fetchOffset)
    : undefined
  if (preferredReadReplica !== undefined) return { ...resultOf(partition), preferredReadReplica }
  if (params.follower !== undefined) {
    if (startsAtRemoteEnd(log, request)) {
      // Unless this log is known to match the bucket, the follower might start on another history (B8).
      const isMatch = request.fetchOffset < (log.remote?.endOffset ?? -1)
      const errorCode = isMatch ? ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE : ErrorCode.KAFKA_STORAGE_ERROR
      return { ...resultOf(partition), errorCode }
    }
    const { fetchOffset, followerLogStartOffset: logStartOffset } = request
    const { brokerId, order } = params.follower
    partition.followerFetched(brokerId, { flushedOffset: fetchOffset, logStartOffset, order })
  }
  if (request.fetchOffset < upperBoundOf(partition, params))
    return params.isHeldBack?.(partition) === true ? resultOf(partition) : undefined
  // Only after a wait: who asks again at once would do so without end.
  if (params.follower === undefined && hasWaited && partition.isDeserted)
    return failedResult(ErrorCode.NOT_LEADER_OR_FOLLOWER)
  request.isAtEnd = true
  return resultOf(partition)
}

/** A follower never copies from the bucket, and an empty one does not copy what the bucket has (B6). */
function startsAtRemoteEnd(log: UnifiedLog, { fetchOffset, lastFetchedEpoch }: FetchPartition): boolean {
  if (fetchOffset < log.localLogStartOffset) return true
  return lastFetchedEpoch < 0 && log.config.tiering === 'uploading' && fetchOffset < (log.remote?.safeEndOffset ?? -1)
}

function checkReadable(
  partition: Partition,
  request: FetchPartition,
  { follower, isFollowerAllowed }: FetchParams,
): number {
  if (request.topicId !== undefined && partition.topicId !== request.topicId) return ErrorCode.INCONSISTENT_TOPIC_ID
  if (isFollowerAllowed === true) return partition.checkReplica(request.currentLeaderEpoch)
  const leaderError = partition.checkLeader(request.currentLeaderEpoch)
  if (leaderError !== ErrorCode.NONE || follower === undefined) return leaderError
  return partition.checkFollower(follower.brokerId, follower.brokerEpoch)
}

/** Where a reader whose last record has `lastFetchedEpoch` leaves this log, or undefined while it is on it. */
function findDivergence(partition: Partition, request: FetchPartition): FetchPartitionResult['divergingEpoch'] {
  if (request.lastFetchedEpoch < 0) return undefined
  const { leaderEpoch: epoch, endOffset } = partition.log.endOffsetForEpoch(request.lastFetchedEpoch)
  if (epoch < request.lastFetchedEpoch || endOffset < request.fetchOffset) return { epoch, endOffset }
  return undefined
}
