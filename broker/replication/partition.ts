/**
 * One replica of one partition on this broker: its log, its role, its high watermark, and who waits for them.
 *
 * Invariants:
 * - It leads or follows only while the entry names the broker's own acknowledged epoch, and never while its log is being
 *   truncated.
 * - The high watermark never goes back within the life of the log object, but for a truncation. A leader's never passes what
 *   the ISR has flushed; a follower's is what its leader told.
 * - Records become visible to consumers, and acks=all is answered, only below the high watermark.
 * - The high watermark stands still while the committed ISR is smaller than `effectiveMinIsr` (KIP-966).
 */
import type { Clock } from '../../common/clock.ts'
import type { ReplicaLogEnd } from '../../crds/types/broker.ts'
import { effectiveMinIsr, isUnderReplicated } from '../../crds/rules/in-sync-replicas.ts'
import { isReadOnly } from '../../crds/types/mirror.ts'
import { NO_LEADER, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import { ErrorCode } from '../protocol/error-codes.ts'
import type { AppendOptions, AppendOutcome } from '../storage/log/log-types.ts'
import type { RemoteHistory } from '../storage/log/remote-tier.ts'
import type { UnifiedLog } from '../storage/log/unified-log.ts'
import { mayBeLeftover } from './follower/leftover-log.ts'
import type { IsrChange } from './isr-changes.ts'
import { LeaderState, type FollowerProgress, type IsrProposal } from './leader-state.ts'
import { OffsetWaiters, type OffsetWaiter } from './offset-waiters.ts'
import { hasStaleTail, isShortOfSealedEnd } from './sealed-end.ts'

/** Is told when there may be more to read from a partition, or when it can no longer be read here. */
export interface ReadWaiter {
  partitionChanged(partition: Partition): void
}

/** Of clients, cumulative since the partition was opened here, for metrics; what replicas fetch does not count. */
export interface PartitionStats {
  recordsIn: number
  bytesIn: number
  bytesOut: number
  produceRequests: number
  fetchRequests: number
  failedProduceRequests: number
  failedFetchRequests: number
}

export function sumOfStats(a: Readonly<PartitionStats>, b: Readonly<PartitionStats>): PartitionStats {
  return {
    recordsIn: a.recordsIn + b.recordsIn,
    bytesIn: a.bytesIn + b.bytesIn,
    bytesOut: a.bytesOut + b.bytesOut,
    produceRequests: a.produceRequests + b.produceRequests,
    fetchRequests: a.fetchRequests + b.fetchRequests,
    failedProduceRequests: a.failedProduceRequests + b.failedProduceRequests,
    failedFetchRequests: a.failedFetchRequests + b.failedFetchRequests,
  }
}

export interface PartitionDependencies {
  readonly brokerId: number
  readonly clock: Clock
  /** Has a change of an ISR made. */
  readonly proposeIsrChange: (change: IsrChange) => void
  /** After so long without a fetch a follower counts as silent. */
  readonly silenceMs: () => number
  /** Whether this broker has not written its Lease for a session timeout. */
  readonly isLeaseExpired: () => boolean
}

/** Whom a follower fetches from. */
export interface FollowedLeader {
  readonly leaderId: number
  readonly leaderEpoch: number
}

/** One unbroken time as leader. How far it came stays known, since the log may hold other records at those offsets later. */
export interface Leadership {
  readonly partition: Partition
  end: { readonly writtenOffset: number; readonly highWatermark: number; readonly errorCode: number } | undefined
  /** Set by a mirror: the last leader epoch in which its source had the records of this log. */
  confirmedSourceEpoch?: number
}

/** How long a leader waits with another change of the ISR after the store refused one. */
const REFUSED_CHANGE_BACKOFF_MS = 1000
/** For 1,000 partitions, this adds up to 200 kB to the Broker's status. */
const REPORTED_EPOCHS = 5

export class Partition {
  readonly key: string
  readonly topicName: string
  readonly partition: number
  readonly log: UnifiedLog
  readonly stats: PartitionStats = {
    recordsIn: 0,
    bytesIn: 0,
    bytesOut: 0,
    produceRequests: 0,
    fetchRequests: 0,
    failedProduceRequests: 0,
    failedFetchRequests: 0,
  }
  /** The log may be from an earlier assignment, and has been neither in sync nor emptied since (T12). */
  isLeftover: boolean
  readonly #dependencies: PartitionDependencies
  /** Queues and sets are made at their first use: with thousands of partitions, looking into an empty one is a cache miss. */
  #committed: OffsetWaiters | undefined
  #written: OffsetWaiters | undefined
  #flushed: OffsetWaiters | undefined
  readonly #deleted = new OffsetWaiters()
  #readers: Set<ReadWaiter> | undefined
  #followerReaders: Set<ReadWaiter> | undefined
  #entry: PartitionEntry
  /** This broker's acknowledged epoch. */
  #brokerEpoch = -1
  /** What this broker knows as leader; undefined while it does not lead. */
  #leader: LeaderState | undefined
  #leadership: Leadership | undefined
  /** The epoch of a leader that lacks what this replica knows to be committed, or that this replica must not lead. */
  #refusedLeaderEpoch = -1
  /** The last epoch that this object has led. */
  #ledEpoch = -1
  /** The later epoch in the bucket for which that epoch was refused. */
  #manifestEpoch: number | undefined
  /** The last epoch in which this replica has claimed the manifest (B5). */
  #claimedEpoch = -1
  #isTruncating = false
  #isStopped = false
  #noProposalBeforeMs = -Infinity

  constructor(
    dependencies: PartitionDependencies,
    key: string,
    topicName: string,
    partition: number,
    log: UnifiedLog,
    entry: PartitionEntry,
  ) {
    this.#dependencies = dependencies
    this.key = key
    this.topicName = topicName
    this.partition = partition
    this.log = log
    this.isLeftover = log.nextOffset > log.logStartOffset && mayBeLeftover(entry, dependencies.brokerId)
    this.#entry = entry
  }

  get entry(): PartitionEntry {
    return this.#entry
  }

  get topicId(): string {
    return this.#entry.topicId
  }

  get isLeader(): boolean {
    return this.#leader !== undefined
  }

  get leadership(): Leadership | undefined {
    return this.#leadership
  }

  /** Whom this replica is to fetch from; undefined while it leads, or nobody does, or it may not. */
  get followedLeader(): FollowedLeader | undefined {
    const { leader: leaderId, leaderEpoch } = this.#entry
    const isFollower = leaderId !== NO_LEADER && leaderId !== this.#dependencies.brokerId
    return isFollower && this.#mayServe && leaderEpoch !== this.#refusedLeaderEpoch
      ? { leaderId, leaderEpoch }
      : undefined
  }

  /**
   * The metadata went back: the leader lacks what this replica knows to be committed, or this replica is to lead an epoch of
   * which, or above which, it has records of another leader.
   */
  get isRegressed(): boolean {
    return this.#entry.leader !== NO_LEADER && this.leaderEpoch === this.#refusedLeaderEpoch
  }

  /** This replica is elected, and does not lead before {@link claimed}. */
  get awaitsClaim(): boolean {
    return (
      this.#isElected && this.#entry.mustClaim === true && this.#claimedEpoch !== this.leaderEpoch && !this.isRegressed
    )
  }

  /** This replica is elected, and neither claims nor leads before its log is truncated to the end of a sealed copy (M20). */
  get awaitsTruncation(): boolean {
    return this.#isNamedLeader && hasStaleTail(this.#entry, this.log)
  }

  /** Where the log ends, if an election may have to compare it, and it does not move until then. */
  get logEnd(): ReplicaLogEnd | undefined {
    const { leader, isr, elr, topicId, leaderEpoch } = this.#entry
    const { brokerId } = this.#dependencies
    const isCompared = leader === NO_LEADER && !isr.includes(brokerId) && !elr.includes(brokerId)
    if (!this.#mayServe || (!isCompared && !this.isRegressed)) return undefined
    const { nextOffset: endOffset, endEpoch: lastEpoch, highWatermark, logStartOffset, missing } = this.log
    return {
      topicId,
      leaderEpoch,
      lastEpoch,
      endOffset,
      highWatermark,
      epochs: this.log.recentEpochs(REPORTED_EPOCHS),
      ...(logStartOffset > 0 && { logStartOffset }),
      ...(missing !== undefined && { missing: { startOffset: missing.startOffset, endOffset: missing.endOffset } }),
      ...(this.isRegressed && { isRegressed: true }),
      ...(this.#manifestEpoch !== undefined && { manifestEpoch: this.#manifestEpoch }),
    }
  }

  /** Whether the log's end in this epoch is committed, so that "latest" can be told (KIP-207). */
  get isEndOffsetKnown(): boolean {
    return this.#leader === undefined || this.log.highWatermark >= this.#leader.epochStartOffset
  }

  /** Where the log ended when this broker began to lead; -1 where it doesn't. */
  get epochStartOffset(): number {
    return this.#leader?.epochStartOffset ?? -1
  }

  get leaderEpoch(): number {
    return this.#entry.leaderEpoch
  }

  get highWatermark(): number {
    return this.log.highWatermark
  }

  get isUnderReplicated(): boolean {
    return this.isLeader && isUnderReplicated(this.#entry)
  }

  get isUnderMinIsr(): boolean {
    return this.isLeader && this.#entry.isr.length < effectiveMinIsr(this.#entry)
  }

  get isAtMinIsr(): boolean {
    return this.isLeader && this.#entry.isr.length === effectiveMinIsr(this.#entry)
  }

  /** Only a mirror may write to it (docs/design/mirroring.md, M1). */
  get isReadOnly(): boolean {
    return isReadOnly(this.#entry)
  }

  /** The log takes appends and reads. */
  get isOnline(): boolean {
    return this.log.failure === undefined
  }

  /** Takes a newer entry. `brokerEpoch`: this broker's acknowledged epoch, which the entry must carry for it to lead. */
  update(entry: PartitionEntry, brokerEpoch: number): void {
    this.#entry = entry
    this.#brokerEpoch = brokerEpoch
    this.isLeftover &&= !entry.isr.includes(this.#dependencies.brokerId)
    this.log.isFullyReplicated = entry.replicas.every((brokerId) => entry.isr.includes(brokerId))
    this.#takeRole()
  }

  /** The broker no longer holds this replica, or its log failed. */
  stop(errorCode: number): void {
    this.#isStopped = true
    this.log.isFullyReplicated = false
    this.#endLeadership(errorCode)
    this.#flushed?.failAll(errorCode)
    this.#wake(this.#readers)
    this.#wake(this.#followerReaders)
  }

  /** The log wrote or flushed more. */
  logProgressed(): void {
    this.#flushed?.advance(this.log.flushedOffset)
    if (this.#leader !== undefined && this.#entry.replicas.length > 1) {
      this.#leader.endMoved(this.log.logEndOffset, this.#dependencies.clock.monotonicMs())
      this.#wake(this.#followerReaders)
    }
    this.#advanceHighWatermark()
    // Last, so that a request that is committed too need not wait a second time.
    this.#written?.advance(this.log.writtenOffset)
  }

  /**
   * Removes what its leader does not have, from `offset` on, or, with `isFull`, everything, so that the log begins at
   * `offset`. The replica neither leads nor follows until it resolves; the caller then has its role decided anew.
   */
  async truncate(offset: number, isFull: boolean, history?: RemoteHistory): Promise<void> {
    this.#isTruncating = true
    // What they wait for may be gone soon.
    this.#flushed?.failAll(ErrorCode.NOT_LEADER_OR_FOLLOWER)
    try {
      if (isFull) await this.log.truncateFullyAndStartAt(offset, history)
      else await this.log.truncateTo(offset)
      this.isLeftover &&= !isFull
    } finally {
      this.#isTruncating = false
    }
  }

  /** Neither leads nor follows anybody in the present epoch. */
  refuseLeader(manifestEpoch = this.#manifestEpoch): void {
    this.#refusedLeaderEpoch = this.#entry.leaderEpoch
    this.#manifestEpoch = manifestEpoch
  }

  /** The manifest is this epoch's, and the log has all that it lists. The caller has the role decided anew. */
  claimed(): void {
    this.#claimedEpoch = this.leaderEpoch
  }

  /** Has `mustClaim` cleared, if a leader has it set. */
  confirmClaim(): void {
    const { mustClaim, ...cleared } = this.#entry
    if (mustClaim === true && this.#mayPropose) this.#submit(this.#leader?.proposeEntry(cleared))
  }

  /** Has a leader's change of its entry made. It may be dropped, so the caller repeats it until the entry shows it. */
  proposeChange(change: Pick<PartitionEntry, 'mirror' | 'backedUp'>): void {
    if (this.#mayPropose) this.#submit(this.#leader?.proposeEntry({ ...this.#entry, ...change }))
  }

  /** Tiered records were downloaded. */
  downloaded(): void {
    this.#wake(this.#readers)
  }

  /** The leader told its high watermark. */
  updateFollowerHighWatermark(highWatermark: number): void {
    if (this.log.updateHighWatermark(highWatermark)) this.#wake(this.#readers)
  }

  /** The error for a follower's fetch, or NONE: it must be the incarnation that the entry names. */
  checkFollower(brokerId: number, brokerEpoch: number): number {
    if (this.#leader?.isKnown(brokerId, brokerEpoch) === true) return ErrorCode.NONE
    return this.#entry.replicas.includes(brokerId) ? ErrorCode.STALE_BROKER_EPOCH : ErrorCode.NOT_LEADER_OR_FOLLOWER
  }

  /** A follower that was checked fetches, and its log is this one up to there. */
  followerFetched(brokerId: number, progress: FollowerProgress): void {
    const leader = this.#leader
    if (leader === undefined) return
    leader.fetched(brokerId, progress, this.log.logEndOffset, this.#dependencies.clock.monotonicMs())
    this.#advanceHighWatermark()
    this.#advanceLowWatermark()
    const { highWatermark, logStartOffset } = this.log
    if (this.#mayPropose) this.#submit(leader.proposeExpansion(brokerId, highWatermark, logStartOffset))
  }

  /** Takes followers out of the ISR that lag for longer than `maxLagMs`. */
  checkLag(maxLagMs: number): void {
    if (this.#leader === undefined || !this.#mayPropose) return
    const nowMs = this.#dependencies.clock.monotonicMs()
    this.#leader.endMoved(this.log.logEndOffset, nowMs)
    this.#submit(this.#leader.proposeShrink(this.log.logEndOffset, maxLagMs, nowMs))
  }

  /** This broker did not run for a while: its followers are not to blame for that. */
  forgiveLag(): void {
    this.#leader?.forgiveLag(this.#dependencies.clock.monotonicMs())
  }

  /** Whether a follower has not fetched for a while. False where this broker doesn't lead. */
  isSilent(brokerId: number): boolean {
    const { clock, silenceMs } = this.#dependencies
    const fetchedMs = this.#leader?.fetchedMsOf(brokerId)
    return fetchedMs !== undefined && clock.monotonicMs() - fetchedMs > silenceMs()
  }

  /**
   * Whether all others that can be elected are silent: one may lead by now, without this broker having heard of it. False where
   * there are none, where too few are in sync anyway, and where this broker doesn't lead.
   */
  get isDeserted(): boolean {
    return !this.isUnderMinIsr && this.#areCandidatesSilent
  }

  /** As {@link isDeserted}, but also below min ISR once the Lease has expired: an eligible replica may be back (R33a). */
  get mayBeReplaced(): boolean {
    return (!this.isUnderMinIsr || this.#dependencies.isLeaseExpired()) && this.#areCandidatesSilent
  }

  get #areCandidatesSilent(): boolean {
    const { isr, elr } = this.#entry
    const isOther = (brokerId: number): boolean => brokerId !== this.#dependencies.brokerId
    const isOut = (brokerId: number): boolean => !isOther(brokerId) || this.isSilent(brokerId)
    return (isr.some(isOther) || elr.some(isOther)) && isr.every(isOut) && elr.every(isOut)
  }

  /** How far a follower is, as its leader knows it; -1 if that is not known here. */
  followerOffset(brokerId: number): number {
    return this.#leader?.flushedOffsetOf(brokerId) ?? -1
  }

  /** Whether a follower can be read from `offset` on, as its leader knows it. False where this broker doesn't lead. */
  canFollowerServe(brokerId: number, offset: number): boolean {
    return this.#leader?.reaches(brokerId, offset) === true
  }

  /** Appends a client's records. NOT_ENOUGH_REPLICAS comes before anything is written. */
  appendAsLeader(records: Buffer, requiredAcks: number, options: Omit<AppendOptions, 'leaderEpoch'>): AppendOutcome {
    if (!this.isOnline) return failure(ErrorCode.KAFKA_STORAGE_ERROR)
    if (!this.isLeader) return failure(ErrorCode.NOT_LEADER_OR_FOLLOWER)
    if (this.isReadOnly) {
      return failure(
        ErrorCode.POLICY_VIOLATION,
        `${this.topicName} is a Mirror's copy, and read-only until it is promoted: see ottla mirror status`,
      )
    }
    if (requiredAcks === -1 && this.isUnderMinIsr) {
      return failure(
        ErrorCode.NOT_ENOUGH_REPLICAS,
        `The size of the current ISR ${this.#entry.isr.length} is insufficient to satisfy the min.isr requirement of ${effectiveMinIsr(this.#entry)}`,
      )
    }
    const { origin = 'client', produceVersion, validation, comparison } = options
    if (origin === 'client' && isShortOfSealedEnd(this.#entry, this.log))
      return failure(ErrorCode.NOT_LEADER_OR_FOLLOWER)
    return this.log.appendAsLeader(records, {
      leaderEpoch: this.leaderEpoch,
      origin,
      produceVersion,
      validation,
      comparison,
    })
  }

  /** Calls `waiter` once all before `offset` is committed: below the high watermark. */
  whenCommitted(offset: number, waiter: OffsetWaiter): void {
    if (this.log.highWatermark >= offset) waiter.offsetPassed()
    else (this.#committed ??= new OffsetWaiters()).add(offset, waiter)
  }

  /** Calls `waiter` once all before `offset` is written, flushed or not. */
  whenWritten(offset: number, waiter: OffsetWaiter): void {
    if (this.log.writtenOffset >= offset) waiter.offsetPassed()
    else (this.#written ??= new OffsetWaiters()).add(offset, waiter)
  }

  /** Calls `waiter` once all before `offset` counts as durable. */
  whenFlushed(offset: number, waiter: OffsetWaiter): void {
    if (this.log.flushedOffset >= offset) waiter.offsetPassed()
    else (this.#flushed ??= new OffsetWaiters()).add(offset, waiter)
  }

  /** Calls `waiter` once no live replica has anything before `offset`; fails when the leadership ends. */
  whenDeletedBefore(offset: number, waiter: OffsetWaiter): void {
    if (this.#leader === undefined) {
      waiter.waitFailed(ErrorCode.NOT_LEADER_OR_FOLLOWER)
      return
    }
    this.#deleted.add(offset, waiter)
    this.#advanceLowWatermark()
    // They are to hear where the log begins now.
    this.#wake(this.#followerReaders)
  }

  /** Gives up waiting for an offset. */
  stopWaiting(waiter: OffsetWaiter): void {
    this.#deleted.remove(waiter)
  }

  /** Where the log begins on all live replicas, as their leader knows it; -1: not known. */
  get lowWatermark(): number {
    return this.#leader?.lowWatermark(this.log.logStartOffset) ?? -1
  }

  /** `isFollower`: the reader wants all that is written, not only what is committed. */
  addReader(reader: ReadWaiter, isFollower: boolean): void {
    if (isFollower) (this.#followerReaders ??= new Set()).add(reader)
    else (this.#readers ??= new Set()).add(reader)
  }

  removeReader(reader: ReadWaiter): void {
    this.#readers?.delete(reader)
    this.#followerReaders?.delete(reader)
  }

  /**
   * The error for a request that needs the leader and knows `currentLeaderEpoch` (-1: it does not say), or NONE: lower is
   * FENCED, higher is UNKNOWN (KIP-320).
   */
  checkLeader(currentLeaderEpoch: number): number {
    const error = this.#checkEpoch(currentLeaderEpoch)
    return error !== ErrorCode.NONE || this.isLeader ? error : ErrorCode.NOT_LEADER_OR_FOLLOWER
  }

  /** The same for a request that any replica can answer which leads or follows (KIP-392). */
  checkReplica(currentLeaderEpoch: number): number {
    const error = this.#checkEpoch(currentLeaderEpoch)
    const isReplica = this.isLeader || (this.followedLeader !== undefined && this.log.missing === undefined)
    return error !== ErrorCode.NONE || isReplica ? error : ErrorCode.NOT_LEADER_OR_FOLLOWER
  }

  #checkEpoch(currentLeaderEpoch: number): number {
    if (!this.isOnline) return ErrorCode.KAFKA_STORAGE_ERROR
    if (currentLeaderEpoch === -1 || currentLeaderEpoch === this.leaderEpoch) return ErrorCode.NONE
    return currentLeaderEpoch < this.leaderEpoch ? ErrorCode.FENCED_LEADER_EPOCH : ErrorCode.UNKNOWN_LEADER_EPOCH
  }

  /** Whether the entry is this incarnation's, and its log can be used. */
  get #mayServe(): boolean {
    const own = this.#entry.replicas.indexOf(this.#dependencies.brokerId)
    const isAcknowledged = this.#brokerEpoch >= 0 && this.#entry.brokerEpochs[own] === this.#brokerEpoch
    return isAcknowledged && this.isOnline && !this.#isTruncating && !this.#isStopped
  }

  get #isNamedLeader(): boolean {
    return this.#entry.leader === this.#dependencies.brokerId && this.#mayServe
  }

  get #isElected(): boolean {
    return this.#isNamedLeader && !this.awaitsTruncation
  }

  #takeRole(): void {
    const entry = this.#entry
    const isElected = this.#isElected
    if (isElected && entry.leaderEpoch !== this.#ledEpoch && this.log.lastEpoch >= entry.leaderEpoch) {
      this.refuseLeader()
    }
    // The operator has elected it knowing of the loss (J10).
    if (isElected && !this.isRegressed && this.log.missing !== undefined) this.log.acceptMissing(entry.tiered === true)
    const isLeader = isElected && entry.leaderEpoch !== this.#refusedLeaderEpoch && !this.awaitsClaim
    const nowMs = this.#dependencies.clock.monotonicMs()
    const before = this.#leader
    if (before !== undefined && (!isLeader || before.leaderEpoch !== entry.leaderEpoch)) {
      this.#endLeadership(ErrorCode.NOT_LEADER_OR_FOLLOWER)
    }
    if (isLeader && this.#leader === undefined) {
      const epochStartOffset = this.log.nextOffset
      this.log.assignEpochStartOffset(entry.leaderEpoch, epochStartOffset)
      this.#ledEpoch = entry.leaderEpoch
      this.#leader = new LeaderState(this.#dependencies.brokerId, entry, epochStartOffset, nowMs)
      this.#leadership = { partition: this, end: undefined }
    } else this.#leader?.update(entry, nowMs)
    this.logProgressed()
    this.#advanceLowWatermark()
    this.#wake(this.#readers)
    this.#wake(this.#followerReaders)
  }

  #endLeadership(errorCode: number): void {
    const { writtenOffset, highWatermark } = this.log
    if (this.#leadership !== undefined) this.#leadership.end = { writtenOffset, highWatermark, errorCode }
    this.#leadership = undefined
    this.#leader = undefined
    for (const waiters of [this.#committed, this.#written, this.#deleted]) waiters?.failAll(errorCode)
  }

  #advanceLowWatermark(): void {
    if (this.#deleted.size > 0) this.#deleted.advance(this.lowWatermark)
  }

  #advanceHighWatermark(): void {
    const leader = this.#leader
    if (leader === undefined || this.log.flushedOffset <= this.log.highWatermark || this.isUnderMinIsr) return
    if (!this.log.updateHighWatermark(leader.flushedByAll(this.log.flushedOffset))) return
    this.#committed?.advance(this.log.highWatermark)
    this.#wake(this.#readers)
    this.#wake(this.#followerReaders)
  }

  get #mayPropose(): boolean {
    return this.#dependencies.clock.monotonicMs() >= this.#noProposalBeforeMs
  }

  #submit(proposal: IsrProposal | undefined): void {
    const leader = this.#leader
    if (proposal === undefined || leader === undefined) return
    const refused = (): void => {
      this.#noProposalBeforeMs = this.#dependencies.clock.monotonicMs() + REFUSED_CHANGE_BACKOFF_MS
      leader.proposalRefused(proposal)
      this.#advanceHighWatermark()
    }
    this.#dependencies.proposeIsrChange({ key: this.key, ...proposal, refused })
  }

  #wake(readers: ReadonlySet<ReadWaiter> | undefined): void {
    if (readers === undefined || readers.size === 0) return
    // A reader that completes leaves the set while it is walked, which a Set allows.
    for (const reader of readers) reader.partitionChanged(this)
  }
}

function failure(errorCode: number, message: string | null = null): AppendOutcome {
  return { ok: false, errorCode, message, recordErrors: [] }
}
