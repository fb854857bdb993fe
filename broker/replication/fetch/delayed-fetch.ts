import { releaseAll } from '../../../common/block-pool.ts'
import type { Clock } from '../../../common/clock.ts'
import type { TimerHandle, Timers } from '../../../common/timers.ts'
import type { FetchPartitionResult } from './fetch-result.ts'
import type { FetchPartition, FetchSource, SourceWaiter } from './fetch-source.ts'
import { upperBoundOf, type FetchParams } from './fetch-types.ts'
import type { Partition } from '../partition.ts'
import type { ReadBudget } from './read-budget.ts'
import { ReadPass, type PassListener } from './read-partitions.ts'

export interface FetchDependencies {
  readonly clock: Clock
  readonly timers: Timers
}

/**
 * One fetch. If its first pass finds less than `minBytes` it waits: for more data, for a change of leadership, for its
 * deadline, or for its client to leave; a follower also for news of the high watermark and of the log start. Then it does a
 * second pass. Calls `done` exactly once, maybe before `start` returns.
 */
export class DelayedFetch implements PassListener, SourceWaiter {
  readonly #source: FetchSource
  readonly #params: FetchParams
  readonly #budget: ReadBudget
  readonly #dependencies: FetchDependencies
  readonly #done: (pass: ReadPass) => void
  #mayWait = false
  /** Set while it waits. */
  #timer: TimerHandle | undefined
  #lingerTimer: TimerHandle | undefined

  constructor(
    source: FetchSource,
    params: FetchParams,
    budget: ReadBudget,
    dependencies: FetchDependencies,
    done: (pass: ReadPass) => void,
  ) {
    this.#source = source
    this.#params = params
    this.#budget = budget
    this.#dependencies = dependencies
    this.#done = done
  }

  start(mayWait: boolean): void {
    this.#mayWait = mayWait && this.#params.maxWaitMs > 0 && this.#source.size > 0
    this.#source.open(this.#params.signal, this.#params.follower?.brokerId)
    this.#read(false)
  }

  passed(pass: ReadPass): void {
    const source = this.#source
    const { minBytes, maxWaitMs, signal } = this.#params
    if (!this.#mayWait || pass.newBytes >= minBytes || pass.isUrgent || !source.isOpenFor(signal)) {
      this.#done(pass)
      return
    }
    this.#mayWait = false
    releaseAll(pass.held)
    pass.forEach(withhold)
    this.#timer = this.#dependencies.timers.schedule(maxWaitMs, this.#complete)
    source.setWaiter(this)
    // There may have been news while the pass was reading.
    this.#completeIfReady()
  }

  partitionChanged(wanted: FetchPartition): void {
    const availableBytes = this.#inspect(wanted)
    if (availableBytes >= this.#minBytes) this.#complete()
    // What others have counts only where one record is not enough.
    else if (availableBytes > 0) this.#completeIfReady()
  }

  sourceClosed(): void {
    this.#complete()
  }

  #read(hasWaited: boolean): void {
    const params = this.#params
    const wanted = this.#source.next(this.#dependencies.clock.monotonicMs(), params.readAllEveryMs)
    // Nothing is read for a client that is gone.
    new ReadPass(params.signal.isClosed ? [] : wanted, params, hasWaited, this.#budget, this).run()
  }

  #completeIfReady(): void {
    let availableBytes = 0
    for (const wanted of this.#source.marked) {
      availableBytes += this.#inspect(wanted)
      if (availableBytes >= this.#minBytes) {
        this.#complete()
        return
      }
    }
  }

  get #minBytes(): number {
    return Math.max(1, this.#params.minBytes)
  }

  /**
   * Bytes that a read of this partition would find now: 1 where any record will do, Infinity for what must be told at once. A
   * new high watermark alone lingers.
   */
  #inspect(wanted: FetchPartition): number {
    const { replica } = wanted
    if (replica === undefined) return 0
    if (!wanted.isAtEnd && this.#hasUrgentNews(replica, wanted)) return Infinity
    const params = this.#params
    const upperBoundOffset = upperBoundOf(replica, params)
    const startOffset = Math.max(wanted.fetchOffset, wanted.gapEndOffset)
    const hasRecords =
      upperBoundOffset > startOffset && params.isHeldBack?.(replica) !== true && !replica.log.needsDownload(startOffset)
    if (hasRecords && this.#minBytes === 1) return 1
    if (params.follower !== undefined && replica.highWatermark !== wanted.highWatermark)
      this.#lingerTimer ??= this.#dependencies.timers.schedule(params.follower.lingerMs, this.#complete)
    if (!hasRecords) return 0
    return Math.min(wanted.maxBytes, replica.log.estimateBytesBetween(startOffset, upperBoundOffset))
  }

  #hasUrgentNews(changed: Partition, wanted: FetchPartition): boolean {
    const { follower, isFollowerAllowed } = this.#params
    if (isFollowerAllowed === true) return changed.checkReplica(-1) !== 0
    if (follower === undefined) return changed.checkLeader(-1) !== 0
    if (changed.checkFollower(follower.brokerId, follower.brokerEpoch) !== 0) return true
    return changed.log.logStartOffset !== wanted.logStartOffset
  }

  readonly #complete = (): void => {
    if (this.#timer === undefined) return
    this.#timer.cancel()
    this.#timer = undefined
    this.#lingerTimer?.cancel()
    this.#source.setWaiter(undefined)
    // Partitions change in groups, by one write or one follower's fetch. The response is to carry the whole group.
    queueMicrotask(() => this.#read(true))
  }
}

function withhold(wanted: FetchPartition, result: FetchPartitionResult): void {
  wanted.source.withhold(wanted, result)
}
