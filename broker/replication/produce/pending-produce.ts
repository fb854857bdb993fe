/**
 * A Produce request from its appends to its end. It waits for three things in turn: until its records are written, until they are
 * acknowledged as `acks` says, and, for flow control, until they are committed.
 *
 * It waits on one partition at a time. When that one is through, it skips those that are through as well, which mostly are all.
 */
import type { TimerHandle, Timers } from '../../../common/timers.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import type { OffsetWaiter } from '../offset-waiters.ts'
import type { Leadership } from '../partition.ts'
import { type FollowerStalls, STALL_MS } from './follower-stalls.ts'
import { ProduceResults } from './produce-results.ts'

/** Each is called exactly once, also when appends fail. */
export interface ProduceListener {
  answer(results: ProduceResults): void
  /** The records no longer have to stay in memory. */
  written(): void
  /** Comes last: the records are committed or no longer waited for. */
  replicated(): void
}

export interface ProduceDependencies {
  readonly timers: Timers
  readonly stalls: FollowerStalls
}

/** As in Kafka, a request's timeout is for replication. The leader's own disk gets at least this long. */
const MIN_LOCAL_TIMEOUT_MS = 30_000
/** How often a waiting request looks whether there is still somebody to wait for. */
const LOOK_MS = 1000
/** The longest wait for flow control: a follower that works off a long backlog slows producers without timing them out. */
const MAX_STALL_ROUNDS = 2

export class PendingProduce implements OffsetWaiter {
  readonly acks: number
  readonly results: ProduceResults
  readonly #dependencies: ProduceDependencies
  /** By slot; undefined where nothing was appended. */
  readonly #leaderships: (Leadership | undefined)[]
  /** Undefined before `wait` and after the end: it holds the request, and a stuck partition keeps its waiters. */
  #listener: ProduceListener | undefined
  #stage: 'write' | 'acknowledge' | 'replicate' = 'write'
  /** The slots after this one are through the stage. */
  #slot: number
  #isAnswered = false
  #timer: TimerHandle | undefined

  constructor(dependencies: ProduceDependencies, count: number, acks: number) {
    this.#dependencies = dependencies
    this.acks = acks
    this.results = new ProduceResults(count)
    this.#leaderships = new Array<Leadership | undefined>(count)
    this.#slot = count - 1
  }

  /** The slot's batch is in the log of this leadership. */
  await(slot: number, leadership: Leadership): void {
    this.#leaderships[slot] = leadership
  }

  /** Call once all slots have a result. The listener may be called before this returns. */
  wait(timeoutMs: number, listener: ProduceListener): void {
    this.#listener = listener
    if (this.acks === 0) this.#answer()
    this.offsetPassed()
    if (this.#isAnswered) return
    const awaitsFollowers = this.acks === -1 && this.#leaderships.some(hasFollowers)
    this.#lookIn(awaitsFollowers ? Math.max(timeoutMs, 0) : Math.max(timeoutMs, MIN_LOCAL_TIMEOUT_MS))
  }

  /** Moves on as far as it can. A needless call does no harm. */
  offsetPassed(): void {
    while (this.#listener !== undefined && !this.#waitsForSlot()) {
      this.#slot = this.#leaderships.length - 1
      if (this.#stage === 'write') {
        this.#stage = 'acknowledge'
        this.#listener.written()
      } else if (this.#stage === 'acknowledge') {
        this.#stage = 'replicate'
        this.#answer()
      } else this.#end()
    }
  }

  waitFailed(): void {
    this.offsetPassed()
  }

  /** Joins the queue of the next partition that holds this stage up, if there is one. */
  #waitsForSlot(): boolean {
    for (; this.#slot >= 0; this.#slot--) {
      const leadership = this.#leaderships[this.#slot]
      if (leadership === undefined || leadership.end !== undefined) continue
      const { partition } = leadership
      const offset = this.results.endOffsetAt(this.#slot)
      if (this.#stage === 'write') {
        if (partition.log.writtenOffset >= offset) continue
        partition.whenWritten(offset, this)
        return true
      }
      if (this.#stage === 'acknowledge' ? !this.#awaitsAck(this.#slot) : !this.#awaitsCommit(this.#slot)) continue
      partition.whenCommitted(offset, this)
      if (this.#stage === 'replicate' && this.#timer === undefined) this.#watchFollowers(1)
      return true
    }
    return false
  }

  #isAcknowledged(slot: number, { end, partition }: Leadership): boolean {
    const reached = end ?? partition.log
    return (this.acks === -1 ? reached.highWatermark : reached.writtenOffset) >= this.results.endOffsetAt(slot)
  }

  #awaitsAck(slot: number): boolean {
    const leadership = this.#leaderships[slot]
    if (this.#isAnswered || leadership === undefined || leadership.end !== undefined) return false
    return this.results.errorCodeAt(slot) === ErrorCode.NONE && !this.#isAcknowledged(slot, leadership)
  }

  #awaitsCommit(slot: number): boolean {
    const leadership = this.#leaderships[slot]
    if (leadership === undefined || leadership.end !== undefined) return false
    const { partition } = leadership
    return partition.highWatermark < this.results.endOffsetAt(slot) && this.#dependencies.stalls.isMoving(partition)
  }

  /** Answers at the deadline, and sends the client elsewhere for a partition that another broker may lead by now. */
  #lookIn(remainingMs: number): void {
    const waitMs = Math.min(remainingMs, LOOK_MS)
    this.#timer = this.#dependencies.timers.schedule(waitMs, () => {
      const isExpired = waitMs === remainingMs
      let isWaiting = false
      let hasChanged = isExpired
      for (const [slot, leadership] of this.#leaderships.entries()) {
        if (isExpired || !this.#awaitsAck(slot)) continue
        if (this.acks === -1 && leadership?.partition.isDeserted === true) {
          this.results.failed(slot, ErrorCode.NOT_LEADER_OR_FOLLOWER)
          hasChanged = true
        } else isWaiting = true
      }
      if (isWaiting) this.#lookIn(remainingMs - waitMs)
      else this.#answer()
      if (hasChanged) this.offsetPassed()
    })
  }

  #answer(): void {
    if (this.#isAnswered) return
    this.#isAnswered = true
    this.#timer?.cancel()
    this.#timer = undefined
    for (let slot = 0; slot < this.#leaderships.length && this.acks !== 0; slot++) {
      const leadership = this.#leaderships[slot]
      if (leadership === undefined || this.results.errorCodeAt(slot) !== ErrorCode.NONE) continue
      if (this.#isAcknowledged(slot, leadership)) continue
      this.results.failed(slot, leadership.end?.errorCode ?? ErrorCode.REQUEST_TIMED_OUT)
    }
    this.#listener?.answer(this.results)
  }

  #watchFollowers(round: number): void {
    const { timers, stalls } = this.#dependencies
    const highWatermarks = this.#leaderships.map((leadership) => leadership?.partition.highWatermark)
    this.#timer = timers.schedule(STALL_MS, () => {
      for (const [slot, leadership] of this.#leaderships.entries()) {
        const isStalled = leadership !== undefined && leadership.partition.highWatermark === highWatermarks[slot]
        if (isStalled && this.#awaitsCommit(slot)) stalls.record(leadership.partition)
      }
      if (round === MAX_STALL_ROUNDS) this.#end()
      else this.#watchFollowers(round + 1)
      this.offsetPassed()
    })
  }

  #end(): void {
    const listener = this.#listener
    this.#listener = undefined
    this.#timer?.cancel()
    listener?.replicated()
  }
}

function hasFollowers(leadership: Leadership | undefined): boolean {
  return leadership !== undefined && leadership.partition.entry.isr.length > 1
}
