/**
 * The transactional ids of one partition of `__transaction_state`: turns transitions into records, and drives timeouts, markers
 * and expiry.
 *
 * Invariants, while it is loaded:
 * - Every Ongoing transaction has a timer (T14).
 * - Every committed Prepare has one marker delivery under way, which ends in Complete (T1, T2).
 */
import type { Clock } from '../../../common/clock.ts'
import { invariant } from '../../../common/invariant.ts'
import type { Logger } from '../../../common/logger.ts'
import type { Timers } from '../../../common/timers.ts'
import type { BrokerConfig } from '../../../config/resolve.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import {
  noRecords,
  type CoordinatorResult,
  type CoordinatorShard,
  type CoordinatorTimer,
} from '../runtime/coordinator-shard.ts'
import type { MarkerSender } from './marker-sender.ts'
import type { TransactionRecord } from './transaction-log.ts'
import {
  isPreparing,
  NO_PRODUCER,
  ownerOf,
  topicsBytes,
  type ProducerIdAndEpoch,
  type TransactionMetadata,
} from './transaction-metadata.ts'
import { complete, timeOut, type Transition, type TransitionContext } from './transitions.ts'

/** Counts since the broker started. */
export interface TransactionStats {
  commits: number
  aborts: number
  timeouts: number
}

export interface TransactionShardOptions extends Omit<TransitionContext, 'nowMs'> {
  readonly coordinatorEpoch: number
  readonly timer: CoordinatorTimer<TransactionRecord>
  readonly markers: Pick<MarkerSender, 'deliver'>
  readonly config: () => BrokerConfig
  readonly stats: TransactionStats
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

export interface TransactionReply extends ProducerIdAndEpoch {
  readonly errorCode: ErrorCode
  readonly coordinatorEpoch: number
}

export type Decide = (current: TransactionMetadata | undefined, context: TransitionContext) => Transition
type Result<Reply> = CoordinatorResult<TransactionRecord, Reply>

interface Prepared {
  readonly offset: number
  /** Monotonic. */
  readonly sinceMs: number
  /** Requests that wait for Complete. */
  readonly waiters: Set<() => void>
}

/** How long Complete waits to share a batch with the producer's next transaction. */
const COMPLETE_LINGER_MS = 5
const ID_OVERHEAD_BYTES = 256
const EXPIRY_BATCH_BYTES = 512 * 1024

export class TransactionShard implements CoordinatorShard<TransactionRecord> {
  readonly #options: TransactionShardOptions
  readonly #transactions = new Map<string, TransactionMetadata>()
  readonly #prepared = new Map<string, Prepared>()
  #sizeBytes = 0
  #highestProducerId = -1
  #isLoaded = false

  constructor(options: TransactionShardOptions) {
    this.#options = options
  }

  get transactions(): ReadonlyMap<string, TransactionMetadata> {
    return this.#transactions
  }

  /** Estimated memory. */
  get sizeBytes(): number {
    return this.#sizeBytes
  }

  get highestProducerId(): number {
    return this.#highestProducerId
  }

  get oldestPrepareAgeMs(): number {
    const [oldest] = this.#prepared.values()
    return oldest === undefined ? 0 : this.#options.clock.monotonicMs() - oldest.sinceMs
  }

  /** The operation of a request. */
  apply(transactionalId: string, decide: Decide): Result<TransactionReply> {
    const current = this.#transactions.get(transactionalId)
    const { errorCode, next } = decide(current, this.#context())
    const owner = errorCode === ErrorCode.NONE && next !== undefined ? ownerOf(next) : NO_PRODUCER
    const reply = { errorCode, coordinatorEpoch: this.#options.coordinatorEpoch, ...owner }
    if (next !== undefined) return this.#write(transactionalId, next, reply)
    if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.CONCURRENT_TRANSACTIONS) return noRecords(reply)
    // T3: a deposed coordinator can't commit this, so it never refuses from stale state.
    return { records: [{ transactionalId, metadata: current }], reply }
  }

  /** Resolves when the id leaves Prepare, the shard ends or the time is up. Undefined if the id is not in Prepare. */
  whenCompleted(transactionalId: string, timeoutMs: number): Promise<void> | undefined {
    const waiters = this.#prepared.get(transactionalId)?.waiters
    if (waiters === undefined) return undefined
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel()
        waiters.delete(wake)
        resolve()
      }
      const timer = this.#options.timers.schedule(timeoutMs, wake)
      waiters.add(wake)
    })
  }

  replay({ transactionalId, metadata }: TransactionRecord, offset: number): void {
    const before = this.#transactions.get(transactionalId)
    this.#sizeBytes += sizeOf(transactionalId, metadata) - sizeOf(transactionalId, before)
    if (metadata === undefined) this.#transactions.delete(transactionalId)
    else {
      this.#transactions.set(transactionalId, metadata)
      this.#highestProducerId = Math.max(this.#highestProducerId, metadata.producerId, metadata.nextProducerId)
    }
    // While loading, two Prepares in a row may be of different transactions: compaction removes what was between them.
    if (this.#isLoaded && metadata?.state === before?.state) return
    this.#endPrepare(transactionalId)
    if (metadata !== undefined && isPreparing(metadata)) {
      this.#prepared.set(transactionalId, { offset, sinceMs: this.#options.clock.monotonicMs(), waiters: new Set() })
    }
    if (!this.#isLoaded) return
    if (metadata?.state === 'Ongoing') this.#scheduleTimeout(transactionalId, metadata)
    else this.#options.timer.cancel(timerKey(transactionalId))
  }

  onLoaded(): void {
    this.#isLoaded = true
    for (const [transactionalId, metadata] of this.#transactions) {
      if (metadata.state === 'Ongoing') this.#scheduleTimeout(transactionalId, metadata)
      if (isPreparing(metadata)) this.#sendMarkers(transactionalId, metadata)
    }
    this.#scheduleExpiry()
  }

  onUnloaded(): void {
    this.#isLoaded = false
    for (const transactionalId of this.#prepared.keys()) this.#endPrepare(transactionalId)
  }

  #context(): TransitionContext {
    const { clock, newProducerId, predatesRestore } = this.#options
    return { nowMs: clock.wallMs(), newProducerId, predatesRestore }
  }

  #write<Reply>(
    transactionalId: string,
    metadata: TransactionMetadata,
    reply: Reply,
    onDecided?: () => void,
  ): Result<Reply> {
    const records = [{ transactionalId, metadata }]
    if (!isPreparing(metadata) || this.#prepared.has(transactionalId)) return { records, reply }
    const whenSettled = (errorCode: number): void => {
      if (errorCode !== ErrorCode.NONE) return
      this.#options.stats[metadata.state === 'PrepareCommit' ? 'commits' : 'aborts']++
      onDecided?.()
      this.#sendMarkers(transactionalId, metadata)
    }
    return { records, reply, whenSettled }
  }

  #sendMarkers(transactionalId: string, metadata: TransactionMetadata): void {
    const prepared = this.#prepared.get(transactionalId)
    // The shard has ended; its successor resumes the Prepare.
    if (prepared === undefined) return
    const { markers, coordinatorEpoch, timer } = this.#options
    const { producerId, producerEpoch, transactionVersion, topics } = metadata
    const isCommit = metadata.state === 'PrepareCommit'
    markers.deliver({
      marker: {
        producerId,
        producerEpoch,
        coordinatorEpoch,
        isCommit,
        transactionVersion,
        prepareOffset: prepared.offset,
      },
      topics,
      isCancelled: () => !this.#isLoaded,
      onDelivered: () =>
        timer.runNow(timerKey(transactionalId), () => ({
          records: [{ transactionalId, metadata: complete(metadata, this.#context()) }],
          reply: undefined,
          lingerMs: COMPLETE_LINGER_MS,
        })),
    })
  }

  #endPrepare(transactionalId: string): void {
    for (const wake of this.#prepared.get(transactionalId)?.waiters ?? []) wake()
    this.#prepared.delete(transactionalId)
  }

  #scheduleTimeout(transactionalId: string, { timeoutMs }: TransactionMetadata): void {
    const { timer, stats, logger } = this.#options
    timer.schedule(timerKey(transactionalId), timeoutMs, () => {
      const current = this.#transactions.get(transactionalId)
      invariant(current?.state === 'Ongoing', 'a timeout is cancelled when its transaction ends')
      return this.#write(transactionalId, timeOut(current, this.#context()), undefined, () => {
        stats.timeouts++
        logger.info({ transactionalId, timeoutMs }, 'aborted a transaction that timed out')
      })
    })
  }

  #scheduleExpiry(
    delayMs = this.#options.config().get('transaction.remove.expired.transaction.cleanup.interval.ms'),
  ): void {
    this.#options.timer.schedule('expiry', delayMs, () => this.#expire())
  }

  #expire(): Result<undefined> {
    const cutoffMs = this.#options.clock.wallMs() - this.#options.config().get('transactional.id.expiration.ms')
    const records: TransactionRecord[] = []
    let bytes = 0
    for (const [transactionalId, metadata] of this.#transactions) {
      if (metadata.state === 'Ongoing' || isPreparing(metadata) || metadata.updatedAtMs > cutoffMs) continue
      records.push({ transactionalId, metadata: undefined })
      bytes += ID_OVERHEAD_BYTES + Buffer.byteLength(transactionalId)
      if (bytes >= EXPIRY_BATCH_BYTES) break
    }
    const whenSettled = (errorCode: number): void => {
      if (errorCode === ErrorCode.NONE) this.#scheduleExpiry(bytes >= EXPIRY_BATCH_BYTES ? 0 : undefined)
    }
    return { records, reply: undefined, whenSettled }
  }
}

/** An id has one timer: the timeout while Ongoing, the retry of Complete while in Prepare. */
function timerKey(transactionalId: string): string {
  return `transaction ${transactionalId}`
}

function sizeOf(transactionalId: string, metadata: TransactionMetadata | undefined): number {
  return metadata === undefined ? 0 : ID_OVERHEAD_BYTES + 2 * transactionalId.length + topicsBytes(metadata.topics)
}
