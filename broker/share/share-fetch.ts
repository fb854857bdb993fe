/**
 * The fetching half of one ShareFetch. It acquires nothing while it waits, and ends with the first pass over its session's
 * partitions that acquires records, so no lock runs while a response is held back.
 */
import type { Releasable } from '../../common/block-pool.ts'
import type { Clock } from '../../common/clock.ts'
import type { TimerHandle, Timers } from '../../common/timers.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import type { ReadBudget, ReadGrant } from '../replication/fetch/read-budget.ts'
import type { Demand } from './delivery-state.ts'
import type { SharePartition, ShareRead, ShareReader } from './share-partition.ts'
import type { SessionPartition, ShareSession } from './share-session.ts'

export interface ShareFetchParams {
  readonly maxWaitMs: number
  readonly minBytes: number
  readonly maxBytes: number
  readonly maxRecords: number
  readonly isStrict: boolean
  /** The partition to acquire from, or the error. Called in every pass. */
  readonly find: (wanted: SessionPartition) => SharePartition | number
}

export interface ShareFetchResult {
  /** Records, or an error code. Partitions with neither are absent. */
  readonly partitions: Map<SessionPartition, ShareRead | number>
  /** To be released once the records were sent. */
  readonly held: Releasable[]
  sizeBytes: number
}

export interface ShareFetchDependencies {
  readonly budget: ReadBudget
  readonly clock: Clock
  readonly timers: Timers
}

/** How often a fetch whose time is over checks that the records for which it still waits are there. */
const OVERTIME_CHECK_MS = 100

export class ShareFetch implements ShareReader {
  readonly #session: ShareSession
  readonly #params: ShareFetchParams
  readonly #dependencies: ShareFetchDependencies
  readonly #done: (result: ShareFetchResult) => void
  readonly #result: ShareFetchResult = { partitions: new Map(), held: [], sizeBytes: 0 }
  #timer: TimerHandle | undefined
  #isExpired: boolean
  /** Since when there are records for it. */
  #readyMs: number | undefined
  #state: 'waiting' | 'reading' | 'woken' | 'done' = 'waiting'

  /** Calls `done` once, maybe before `start` returns. */
  constructor(
    session: ShareSession,
    params: ShareFetchParams,
    dependencies: ShareFetchDependencies,
    done: (result: ShareFetchResult) => void,
  ) {
    this.#session = session
    this.#params = params
    this.#dependencies = dependencies
    this.#done = done
    this.#isExpired = params.maxWaitMs <= 0
  }

  start(): void {
    this.#session.fetch = this
    this.wake()
    if (this.#state !== 'done' && !this.#isExpired) this.#expireIn(this.#params.maxWaitMs)
  }

  wake(): void {
    if (this.#state === 'reading') this.#state = 'woken'
    if (this.#state !== 'waiting') return
    this.#state = 'reading'
    const { find, minBytes, maxBytes, maxRecords, isStrict } = this.#params
    const { partitions } = this.#result
    const ready: SessionPartition[] = []
    let availableBytes = 0
    for (const wanted of this.#session.partitions()) {
      const found = partitions.has(wanted) ? undefined : find(wanted)
      if (typeof found === 'number') partitions.set(wanted, found)
      else if (found?.replica.isDeserted === true) {
        // Another leader may be delivering these records by now. A client that was told at once would ask again at once.
        if (this.#isExpired) partitions.set(wanted, ErrorCode.NOT_LEADER_OR_FOLLOWER)
      } else {
        const bytes = found?.availableBytes(minBytes > 1) ?? 0
        if (bytes > 0) ready.push(wanted)
        availableBytes += bytes
      }
    }
    if (ready.length === 0 || (availableBytes < minBytes && !this.#isExpired)) {
      this.#readyMs = undefined
      this.#endPass()
      return
    }
    const { budget, clock } = this.#dependencies
    const readyMs = (this.#readyMs ??= clock.monotonicMs())
    const confirmed = ready.filter(({ share }) => share?.confirmLeadership(readyMs))
    // The first in line is waited for, even beyond `maxWaitMs`. Otherwise a slow member might never get its records (Q16).
    if (confirmed[0] !== ready[0]) this.#endPass(true)
    else {
      const demand = { memberId: this.#session.memberId, isStrict, remainingCount: maxRecords, acquiredCount: 0 }
      this.#read(confirmed.values(), demand, budget.grant(maxBytes))
    }
  }

  #expireIn(delayMs: number): void {
    this.#timer?.cancel()
    this.#timer = this.#dependencies.timers.schedule(delayMs, () => {
      this.#isExpired = true
      this.wake()
    })
  }

  #read(ready: Iterator<SessionPartition, undefined>, demand: Demand, grant: ReadGrant): void {
    const result = this.#result
    while (demand.remainingCount > 0 && (result.sizeBytes === 0 || result.sizeBytes < grant.bytes)) {
      const wanted = ready.next().value
      if (wanted === undefined) break
      // Another member may have been served while this pass was at the disk.
      if (wanted.share === undefined || wanted.share.availableBytes() === 0) continue
      const limits = { maxBytes: grant.bytes - result.sizeBytes, minOneMessage: result.sizeBytes === 0 }
      // The loop goes on after a read from memory, and the callback after one from the disk.
      let pendingCount = 2
      wanted.share.read(this.#session, demand, limits, (read) => {
        if (read !== ErrorCode.NONE) result.partitions.set(wanted, read)
        if (typeof read !== 'number') {
          result.sizeBytes += read.sizeBytes
          result.held.push(...read.held)
          this.#session.served(wanted)
        }
        if (--pendingCount === 0) this.#read(ready, demand, grant)
      })
      if (--pendingCount > 0) return
    }
    grant.settle(result.sizeBytes)
    if (result.sizeBytes > 0) result.held.push(grant)
    else grant.release()
    this.#endPass()
  }

  #endPass(awaitsLease = false): void {
    const session = this.#session
    const { partitions, sizeBytes } = this.#result
    const hasMoved = partitions.values().some((result) => result === ErrorCode.NOT_LEADER_OR_FOLLOWER)
    const isOver = (this.#isExpired && !awaitsLease) || session.isClosed || session.fetch !== this
    if (sizeBytes === 0 && !isOver && !hasMoved && partitions.size < session.size) {
      const isWoken = this.#state === 'woken'
      this.#state = 'waiting'
      if (this.#isExpired) this.#expireIn(OVERTIME_CHECK_MS)
      if (isWoken) this.wake()
      return
    }
    this.#state = 'done'
    this.#timer?.cancel()
    if (session.fetch === this) session.fetch = undefined
    this.#done(this.#result)
  }
}
