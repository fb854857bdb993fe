/**
 * What the leader of a partition knows of its followers in one leader epoch, and what follows from it: how far everybody
 * in the ISR has flushed, who is to join the ISR, who is to leave it. Decides, and changes nothing outside.
 *
 * Invariants:
 * - A follower's progress counts only for the broker epoch that the entry names: when that number changes it is
 *   forgotten, since another incarnation may have another disk (KIP-903).
 * - While a change of the ISR is not settled, the high watermark respects the larger ISR (KIP-497): a proposed expansion
 *   counts, a proposed shrink does not. A change is settled by an entry of a greater partition epoch, by nothing else.
 */
import { withInSyncReplicas } from '../../crds/rules/in-sync-replicas.ts'
import { FENCED_EPOCH, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import type { EntryChange } from '../../store/entry-changes.ts'

/** Nothing is known of how far a follower is. */
const UNKNOWN_OFFSET = -1

/** Times are of the monotonic clock. */
interface Follower {
  brokerEpoch: number
  /** What it has flushed: its fetch offset. */
  flushedOffset: number
  logStartOffset: number
  /** The last time at which it had all that the leader had then. */
  caughtUpMs: number
  fetchedMs: number
  /** The leader's log end when it fetched last. */
  leaderEndOffset: number
  /**
   * An earlier log end of the leader, and its time, kept until the follower reaches it. Under load a follower may always be a few
   * fetches behind, and yet only milliseconds.
   */
  targetOffset: number
  targetMs: number
  /** Of the newest request that told this. */
  order: number
}

/** What a follower tells with a fetch. */
export interface FollowerProgress {
  /** It has everything up to here, on the disk: its fetch offset. */
  readonly flushedOffset: number
  readonly logStartOffset: number
  /** Of its request: it has two connections, and an older request may be read later. */
  readonly order: number
}

/** A change of the ISR that was asked for, and of which nobody knows yet whether it has happened. */
export type IsrProposal = Omit<EntryChange, 'key'>

export class LeaderState {
  readonly leaderEpoch: number
  /** Where this epoch begins: the log end when the leadership did. */
  readonly epochStartOffset: number
  readonly #brokerId: number
  readonly #followers = new Map<number, Follower>()
  #entry: PartitionEntry
  #proposal: IsrProposal | undefined
  #endOffset: number

  constructor(brokerId: number, entry: PartitionEntry, epochStartOffset: number, nowMs: number) {
    this.#brokerId = brokerId
    this.leaderEpoch = entry.leaderEpoch
    this.epochStartOffset = epochStartOffset
    this.#entry = entry
    this.#endOffset = epochStartOffset
    this.#takeFollowers(nowMs)
  }

  /** The change of the ISR that is not settled yet. */
  get proposal(): IsrProposal | undefined {
    return this.#proposal
  }

  /** Takes a newer entry of the same leader epoch; it settles a change that was proposed on an older one. */
  update(entry: PartitionEntry, nowMs: number): void {
    this.#entry = entry
    if (this.#proposal !== undefined && entry.partitionEpoch > this.#proposal.from.partitionEpoch) {
      this.#proposal = undefined
    }
    this.#takeFollowers(nowMs)
  }

  /** Whether a fetch comes from the incarnation of a replica that the entry names. */
  isKnown(brokerId: number, brokerEpoch: number): boolean {
    return brokerId !== this.#brokerId && brokerEpoch >= 0 && this.#epochOf(brokerId) === brokerEpoch
  }

  /** A known follower asks for what comes after its `flushedOffset`, and is on this log up to there. */
  fetched(
    brokerId: number,
    { flushedOffset, logStartOffset, order }: FollowerProgress,
    leaderEndOffset: number,
    nowMs: number,
  ): void {
    const follower = this.#followers.get(brokerId)
    if (follower === undefined || order < follower.order) return
    follower.order = order
    if (flushedOffset >= leaderEndOffset) follower.caughtUpMs = nowMs
    else if (flushedOffset >= follower.leaderEndOffset)
      follower.caughtUpMs = Math.max(follower.caughtUpMs, follower.fetchedMs)
    if (flushedOffset >= follower.targetOffset) {
      follower.caughtUpMs = Math.max(follower.caughtUpMs, follower.targetMs)
      follower.targetOffset = leaderEndOffset
      follower.targetMs = nowMs
    }
    follower.flushedOffset = flushedOffset
    follower.logStartOffset = logStartOffset
    follower.fetchedMs = nowMs
    follower.leaderEndOffset = leaderEndOffset
  }

  /**
   * The leader's log end may have moved. Who was at the old one was caught up until now, however long ago it said so: a
   * follower does not fetch anew what does not change.
   */
  endMoved(endOffset: number, nowMs: number): void {
    if (endOffset === this.#endOffset) return
    for (const follower of this.#followers.values()) {
      if (follower.flushedOffset >= this.#endOffset) follower.caughtUpMs = nowMs
    }
    this.#endOffset = endOffset
  }

  /** The leader did not run for a while: nobody is blamed for that time. */
  forgiveLag(nowMs: number): void {
    for (const follower of this.#followers.values()) follower.caughtUpMs = nowMs
  }

  /** What all in the larger ISR have flushed, `ownFlushedOffset` being the leader's own; -1 while one is not known. */
  flushedByAll(ownFlushedOffset: number): number {
    const { isr } = this.#entry
    const proposed = this.#proposal?.to.isr
    if (isr.length === 1 && proposed === undefined) return ownFlushedOffset
    let least = ownFlushedOffset
    for (const brokerId of isr) least = Math.min(least, this.#flushedBy(brokerId, ownFlushedOffset))
    for (const brokerId of proposed ?? []) least = Math.min(least, this.#flushedBy(brokerId, ownFlushedOffset))
    return least
  }

  /**
   * Where the log begins on all replicas that are not fenced, `ownStartOffset` being the leader's own; -1 while that of
   * one is not known (KIP-107's low watermark).
   */
  lowWatermark(ownStartOffset: number): number {
    let least = ownStartOffset
    for (const { brokerEpoch, logStartOffset } of this.#followers.values()) {
      if (brokerEpoch !== FENCED_EPOCH) least = Math.min(least, logStartOffset)
    }
    return least
  }

  /** How far a follower is known to be; -1: not known. */
  flushedOffsetOf(brokerId: number): number {
    return this.#followers.get(brokerId)?.flushedOffset ?? UNKNOWN_OFFSET
  }

  /** Whether a follower is known to begin at or before `offset`, and to end there or later. */
  reaches(brokerId: number, offset: number): boolean {
    const { logStartOffset = Infinity, flushedOffset = UNKNOWN_OFFSET } = this.#followers.get(brokerId) ?? {}
    return logStartOffset <= offset && offset <= flushedOffset
  }

  /** When a follower fetched last, or could first; undefined for a broker that is none. */
  fetchedMsOf(brokerId: number): number | undefined {
    return this.#followers.get(brokerId)?.fetchedMs
  }

  /**
   * The change that takes a follower into the ISR, if it has reached the high watermark and the start of the epoch and is
   * not fenced, and no other change is under way. The caller has it made.
   */
  proposeExpansion(brokerId: number, highWatermark: number, ownStartOffset = 0): IsrProposal | undefined {
    const entry = this.#entry
    if (this.#proposal !== undefined || entry.isr.includes(brokerId)) return undefined
    const { flushedOffset, brokerEpoch, logStartOffset = 0 } = this.#followers.get(brokerId) ?? {}
    if (flushedOffset === undefined || brokerEpoch === FENCED_EPOCH) return undefined
    // What it has may be other records than those that were deleted here: nothing is left to compare them with.
    if (flushedOffset <= ownStartOffset && logStartOffset < ownStartOffset) return undefined
    if (flushedOffset < highWatermark || flushedOffset < this.epochStartOffset) return undefined
    return this.#propose(withInSyncReplicas(entry, [...entry.isr, brokerId]), `broker ${brokerId} caught up`)
  }

  /** The change that takes those out of the ISR that were not at the log end for `maxLagMs`, if there are any. */
  proposeShrink(leaderEndOffset: number, maxLagMs: number, nowMs: number): IsrProposal | undefined {
    if (this.#proposal !== undefined) return undefined
    const { isr } = this.#entry
    const staying = isr.filter((brokerId) => {
      const follower = this.#followers.get(brokerId)
      if (follower === undefined || follower.flushedOffset >= leaderEndOffset) return true
      return nowMs - follower.caughtUpMs <= maxLagMs
    })
    if (staying.length === isr.length) return undefined
    const reason = `a follower lagged for more than replica.lag.time.max.ms (${maxLagMs})`
    return this.#propose(withInSyncReplicas(this.#entry, staying), reason)
  }

  /** A change of other fields of the current entry, unless another change is under way. */
  proposeEntry(changed: PartitionEntry): IsrProposal | undefined {
    return this.#proposal === undefined ? this.#propose(changed, 'the leader records its progress') : undefined
  }

  /** The proposed change was certainly not made, and will not be. */
  proposalRefused(proposal: IsrProposal): void {
    if (this.#proposal === proposal) this.#proposal = undefined
  }

  #propose(to: PartitionEntry, reason: string): IsrProposal {
    this.#proposal = { from: this.#entry, to, reason }
    return this.#proposal
  }

  #takeFollowers(nowMs: number): void {
    const { replicas } = this.#entry
    for (const brokerId of this.#followers.keys()) if (!replicas.includes(brokerId)) this.#followers.delete(brokerId)
    for (const brokerId of replicas) {
      if (brokerId === this.#brokerId) continue
      const brokerEpoch = this.#epochOf(brokerId)
      if (this.#followers.get(brokerId)?.brokerEpoch === brokerEpoch) continue
      this.#followers.set(brokerId, {
        brokerEpoch,
        flushedOffset: UNKNOWN_OFFSET,
        logStartOffset: UNKNOWN_OFFSET,
        caughtUpMs: nowMs,
        fetchedMs: nowMs,
        leaderEndOffset: Infinity,
        targetOffset: UNKNOWN_OFFSET,
        targetMs: nowMs,
        order: 0,
      })
    }
  }

  #epochOf(brokerId: number): number {
    return this.#entry.brokerEpochs[this.#entry.replicas.indexOf(brokerId)] ?? FENCED_EPOCH
  }

  #flushedBy(brokerId: number, ownFlushedOffset: number): number {
    return brokerId === this.#brokerId ? ownFlushedOffset : this.flushedOffsetOf(brokerId)
  }
}
