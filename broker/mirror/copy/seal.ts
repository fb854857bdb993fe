import type { Partition } from '../../replication/partition.ts'
import type { MirrorContext } from '../mirror-context.ts'
import { abortAndFill, openTransactions } from './own-batches.ts'

/**
 * Takes the next step of a promotion on the leader of a `sealing` partition (M12). Each step follows from the entry and the
 * log alone, and waits until the one before is committed, so a successor goes on where its predecessor stopped.
 */
export function seal(
  partition: Partition,
  { snapshots, clock, logger }: Pick<MirrorContext, 'snapshots' | 'clock' | 'logger'>,
): void {
  const { log, leaderEpoch, key } = partition
  const { mirror } = partition.entry
  if (mirror === undefined || log.highWatermark < log.nextOffset) return
  if (mirror.endOffset === undefined) {
    partition.proposeMirror({ ...mirror, endOffset: log.nextOffset })
    return
  }
  // Otherwise a recovery could make the partition follow again, after records of its own (M15).
  if (snapshots.savedMirror(partition.entry.topicId, partition.partition)?.endOffset === undefined) return
  const batches = abortAndFill(log, mirror.endOffset + (mirror.offsetGap ?? 0), leaderEpoch, clock.wallMs())
  // A recovery can take a promoted partition back to `sealing`. Its own transactions are their coordinators' to end.
  const { endOffset } = mirror
  const wasPromoted = openTransactions(log).some(({ currentTxnFirstOffset }) => currentTxnFirstOffset >= endOffset)
  if (batches.length === 0 || wasPromoted) {
    partition.proposeMirror({ ...mirror, state: 'promoted' })
    return
  }
  const outcome = log.appendAsFollower(Buffer.concat(batches), leaderEpoch)
  if (!outcome.ok)
    logger.warn(
      { partition: key, reason: outcome.message },
      'could not write the abort markers and offset gap of a promotion; retrying',
    )
}
