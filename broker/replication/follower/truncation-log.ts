/** Logs a follower's truncations, many to a line: one failover may truncate every partition. */
import type { Logger } from '../../../common/logger.ts'
import { TRUNCATION_REASONS } from './follower-truncation.ts'

/** Container runtimes split lines at 16 KiB, which this stays below with names of usual length. */
const PARTITIONS_PER_LINE = 100

type Cause = keyof typeof TRUNCATION_REASONS

interface Entry {
  readonly partition: string
  readonly leaderEpoch: number
  readonly from: number
  readonly to: number
  readonly isFull: boolean
  /** Both are set if committed records are lost. */
  readonly highWatermark?: number
  readonly lost?: number
}

export class TruncationLog {
  readonly #pending: { readonly cause: Cause; readonly isLoss: boolean; readonly entries: Entry[] }[] = []

  add(cause: Cause, entry: Entry): void {
    const isLoss = entry.lost !== undefined
    const line = this.#pending.findLast((each) => each.cause === cause && each.isLoss === isLoss)
    if (line !== undefined && line.entries.length < PARTITIONS_PER_LINE) line.entries.push(entry)
    else this.#pending.push({ cause, isLoss, entries: [entry] })
  }

  /** Call it in the same turn as {@link add}, so that a crash cannot leave a truncation unlogged. */
  flush(logger: Logger, leaderId: number): void {
    for (const { cause, isLoss, entries } of this.#pending.splice(0)) {
      const fields = { leaderId, reason: TRUNCATION_REASONS[cause], partitions: entries }
      if (isLoss) logger.warn(fields, 'committed records are lost: the leader was elected uncleanly')
      else if (cause === 'tiered') logger.info(fields, 'skipping the records that are in tiered storage')
      else logger.info(fields, 'truncating the log to match the leader')
    }
  }
}
