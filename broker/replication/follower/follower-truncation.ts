/**
 * Where a follower cuts its log when the leader says that the two differ (KIP-595), or why it must not. Pure.
 *
 * A leader of a good history holds all that was ever committed, and its epoch is the greatest. A replica that would have to
 * cut below its own high watermark, or records of a greater epoch than its leader's, has met metadata that went back: it
 * cuts nothing, unless the entry says that the leader was elected uncleanly (docs/design/replication.md, R19, R20).
 */
import type { EpochEndOffset } from '../../storage/log/log-types.ts'
import type { RemoteHistory } from '../../storage/log/remote-tier.ts'

/** What is asked of the follower's log. */
export interface FollowerLog {
  readonly logStartOffset: number
  readonly localLogStartOffset: number
  readonly nextOffset: number
  readonly highWatermark: number
  /** Where `leaderEpoch`, or the largest epoch below it, ends in this log; -1 and -1 if it has none. */
  endOffsetForEpoch(leaderEpoch: number): EpochEndOffset
}

export type Truncation =
  | {
      readonly kind: 'cut'
      /** Cut from here on; everything, so that the log begins here, if `isFull`. */
      readonly offset: number
      readonly isFull: boolean
      /** With `isFull`: the log goes on at the end of this. */
      readonly history?: RemoteHistory
    }
  | { readonly kind: 'regressed'; readonly reason: string }

export const TRUNCATION_REASONS = {
  diverged: 'the leader does not have these records of an earlier leader',
  outOfRange: "this log ends outside the leader's",
  leftover: 'this log is from an earlier assignment, and the leader has compacted what follows it',
  missing: 'segment files of this log are missing, so it is copied again',
  tiered: 'the leader has the next records only in tiered storage',
} as const

/** The leader's log parts from the follower's at or before the end of `diverging.epoch` (-1, -1: it has no epoch so old). */
export function truncationFor(
  log: FollowerLog,
  diverging: { readonly epoch: number; readonly endOffset: number },
  leaderLogStartOffset: number,
  isUnclean: boolean,
): Truncation {
  if (diverging.epoch < 0) return startAnew(log, leaderLogStartOffset, isUnclean, 'shares no epoch with it')
  const own = log.endOffsetForEpoch(diverging.epoch)
  const ownEndOffset = own.endOffset < 0 ? log.nextOffset : own.endOffset
  const offset = Math.max(0, Math.min(diverging.endOffset, ownEndOffset, log.nextOffset))
  if (offset < log.highWatermark && !isUnclean) {
    return regressed(log, `its log diverges from this one at ${offset}`)
  }
  // Below the leader's start nothing counts, and its first batch may begin there: no log that ends in its middle could go on with it.
  // What was deleted here alone was committed, though: a member of the ISR must not go back behind it.
  if (offset < log.localLogStartOffset || offset <= leaderLogStartOffset) {
    return startAnew(log, leaderLogStartOffset, isUnclean, `diverges from it at ${offset}`)
  }
  return { kind: 'cut', offset, isFull: false }
}

/** The leader has nothing at the follower's end: it begins behind it, or ends before it. */
export function truncationOutOfRange(log: FollowerLog, leaderLogStartOffset: number, isUnclean: boolean): Truncation {
  // What the leader's retention removed is no loss.
  if (log.nextOffset < leaderLogStartOffset) return { kind: 'cut', offset: leaderLogStartOffset, isFull: true }
  return startAnew(log, leaderLogStartOffset, isUnclean, `ends before ${log.nextOffset}`)
}

function startAnew(log: FollowerLog, offset: number, isUnclean: boolean, why: string): Truncation {
  const losesNothing = log.highWatermark <= Math.max(offset, log.logStartOffset)
  if (!losesNothing && !isUnclean) return regressed(log, `the leader's log ${why}`)
  return { kind: 'cut', offset, isFull: true }
}

function regressed({ highWatermark }: FollowerLog, why: string): Truncation {
  return { kind: 'regressed', reason: `${why}, below the high watermark ${highWatermark}` }
}
