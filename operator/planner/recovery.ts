import type { ReplicaLogEnd } from '../../crds/types/broker.ts'
import { effectiveMinIsr } from '../../crds/rules/in-sync-replicas.ts'
import { usesBucket, NO_LEADER, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import { originOf } from '../../crds/rules/replica-moves.ts'
import { firstWithAllCommitted, type Answer } from './diverged-logs.ts'
import { isFenced } from './election.ts'
import type { Liveness } from './settlement.ts'

/**
 * Who leads a partition where the ISR does not tell: the replica with the longest log of the highest epoch. Pure. Every
 * function returns the same object when there is nothing to change.
 *
 * Three cases (rules R11, R13 and R19 of docs/design/replication.md):
 *  - No member of the ISR, and no eligible leader, can lead, and the topic, or a person, allows an unclean election: records
 *    may be lost.
 *  - A replica has found that its leader lacks what it knows to be committed: the metadata went back. {@link stopRegressed}
 *    stops the partition, so that no log moves; {@link recoverLeader} elects once enough replicas have said where their logs
 *    end that every committed record is on one of them. Nothing is lost.
 *  - All that held what was committed have lost their last records, or may have, since they are not flushed at once: the same
 *    as before, but what none of them has any more is lost.
 */
export interface RecoveryFacts {
  liveness(brokerId: number): Liveness
  /** The broker has said that it can't serve the entry `key`. */
  isOffline(brokerId: number, key: string): boolean
  /** Where the broker's log of the entry `key` ends, as the incarnation in the entry has said of the entry's leader epoch. */
  logEnd(brokerId: number, key: string, entry: PartitionEntry): ReplicaLogEnd | undefined
}

/**
 * Takes leader and ISR from a partition whose leader a live replica refuses. Only once: a replica that refuses the leader that
 * was recovered had not answered in time. Its log is of a greater epoch, above which the leader is raised, so that the two can
 * be compared; or there are two histories, and no election would make them one.
 */
export function stopRegressed(key: string, entry: PartitionEntry, facts: RecoveryFacts): PartitionEntry {
  if (entry.leader === NO_LEADER) return entry
  const refusals = entry.replicas.flatMap((brokerId) => {
    const end = facts.liveness(brokerId) === 'live' ? facts.logEnd(brokerId, key, entry) : undefined
    return end?.isRegressed === true ? [end] : []
  })
  if (refusals.length === 0) return entry
  if (entry.recovery !== undefined) {
    const seen = Math.max(...refusals.map(highestEpochOf))
    if (seen < entry.leaderEpoch) return entry
    return { ...withClaimDue(entry), leaderEpoch: seen + 1 }
  }
  // The replicas need not report the manifest's epoch again.
  const leaderEpoch = Math.max(entry.leaderEpoch, ...refusals.map(({ manifestEpoch = -1 }) => manifestEpoch))
  return toCompareLogs({ ...entry, leaderEpoch })
}

/** For an entry whose leader may lack committed records, which may be in the bucket (docs/design/tiered-storage.md, B5). */
export function withClaimDue(entry: PartitionEntry): PartitionEntry {
  return usesBucket(entry) ? { ...entry, mustClaim: true } : entry
}

function highestEpochOf({ lastEpoch, manifestEpoch = -1 }: ReplicaLogEnd): number {
  return Math.max(lastEpoch, manifestEpoch)
}

/** Takes leader and ISR from a partition, until its replicas have said where their logs end. */
export function toCompareLogs(entry: PartitionEntry): PartitionEntry {
  const leaderEpoch = entry.leaderEpoch + 1
  return {
    ...entry,
    leader: NO_LEADER,
    leaderEpoch,
    isr: [],
    elr: [],
    recovery: leaderEpoch,
  }
}

/**
 * Gives a partition whose logs are to be compared its leader, above every epoch that any log has seen. All replicas that live
 * are waited for, and so many others that what `min.insync.replicas` put on several brokers is on one that answered. Those that a
 * move adds may have been in the ISR; but once all others have answered, nobody waits for them.
 */
export function recoverLeader(key: string, entry: PartitionEntry, facts: RecoveryFacts): PartitionEntry {
  if (entry.leader !== NO_LEADER || entry.recovery === undefined || entry.isr.length > 0 || entry.elr.length > 0) {
    return entry
  }
  const answers = answersOf(key, entry, entry.replicas, facts)
  if (answers === undefined) return entry
  const hasAnswered = (brokerId: number): boolean => answers.some(([answered]) => answered === brokerId)
  const missing = entry.replicas.length - answers.length
  if (missing >= effectiveMinIsr(entry) && !originOf(entry).every(hasAnswered)) return entry
  // After an unclean election, both of two diverged logs may have been committed, and the later one counts.
  const best = entry.unclean === undefined ? firstWithAllCommitted(entry, ranked(answers)) : ranked(answers)[0]
  // Its followers would delete the only copies of what it lacks (docs/design/storage.md, J10).
  const lacked = best?.[1].missing
  if (lacked !== undefined && (!originOf(entry).every(hasAnswered) || answers.some(([, end]) => holds(end, lacked))))
    return entry
  const next = led(entry, answers, best)
  return entry.unclean === entry.leaderEpoch ? { ...next, unclean: next.leaderEpoch } : next
}

/**
 * Elects outside of ISR and eligible leaders, once all replicas that live have said where their logs end. A member of those
 * that is about to come back, or can lead, is waited for.
 */
export function electUncleanly(key: string, entry: PartitionEntry, facts: RecoveryFacts): PartitionEntry {
  if (entry.leader !== NO_LEADER || isCleanlyLed(key, entry, facts)) return entry
  const answers = answersOf(key, entry, entry.replicas, facts)
  if (answers === undefined || answers.length === 0) return entry
  const { recovery, ...next } = led(entry, answers, ranked(answers)[0])
  return { ...next, unclean: next.leaderEpoch }
}

/** Whether an unclean election may come to something, by and by. */
export function canElectUncleanly(key: string, entry: PartitionEntry, facts: RecoveryFacts): boolean {
  if (entry.leader !== NO_LEADER) return false
  return entry.replicas.some((brokerId) => {
    const liveness = facts.liveness(brokerId)
    return liveness === 'unknown' || (liveness === 'live' && !facts.isOffline(brokerId, key))
  })
}

/** Takes the marks of an unclean election, and of a recovery, from an entry all of whose replicas have followed it. */
export function confirmed(entry: PartitionEntry): PartitionEntry {
  if (entry.unclean === undefined && entry.recovery === undefined) return entry
  if (entry.leader === NO_LEADER || !entry.replicas.every((brokerId) => entry.isr.includes(brokerId))) return entry
  const { unclean, recovery, ...rest } = entry
  return rest
}

/** What the replicas have said, in assignment order; undefined while one that lives and can serve has not. */
function answersOf(
  key: string,
  entry: PartitionEntry,
  replicas: readonly number[],
  facts: RecoveryFacts,
): readonly Answer[] | undefined {
  const answers: Answer[] = []
  for (const brokerId of replicas) {
    const liveness = facts.liveness(brokerId)
    if (liveness === 'unknown') return undefined
    if (liveness !== 'live' || facts.isOffline(brokerId, key)) continue
    const end = facts.logEnd(brokerId, key, entry)
    if (end === undefined) return undefined
    answers.push([brokerId, end])
  }
  return answers
}

/** Whether somebody that may lead is there, or about to come: by what is known of it, or by the entry, which may be newer. */
function isCleanlyLed(key: string, entry: PartitionEntry, facts: RecoveryFacts): boolean {
  return [...entry.isr, ...entry.elr].some((brokerId) => {
    const liveness = facts.liveness(brokerId)
    const hasNumber = !isFenced(entry, brokerId)
    return liveness === 'unknown' || ((liveness === 'live' || hasNumber) && !facts.isOffline(brokerId, key))
  })
}

/**
 * The longest log of the highest epoch comes first. Of a log without records the epoch may not be known; but all before its end was
 * committed, and deleted since, so that no shorter log is to give those offsets again.
 */
function ranked(answers: readonly Answer[]): readonly Answer[] {
  const deletedTo = Math.max(0, ...answers.map(([, { lastEpoch, endOffset }]) => (lastEpoch < 0 ? endOffset : 0)))
  return answers
    .filter(([, { endOffset }]) => endOffset >= deletedTo)
    .sort(([, a], [, b]) => b.lastEpoch - a.lastEpoch || b.endOffset - a.endOffset || missingTo(a) - missingTo(b))
}

function missingTo({ missing }: ReplicaLogEnd): number {
  return missing?.endOffset ?? 0
}

/** A log that has lost some of the range itself does not count: segments that were removed everywhere rarely end at one offset. */
function holds(
  { logStartOffset = 0, endOffset, missing }: ReplicaLogEnd,
  range: NonNullable<ReplicaLogEnd['missing']>,
): boolean {
  const overlaps = (from: number, to: number): boolean =>
    Math.max(from, range.startOffset) < Math.min(to, range.endOffset)
  return (
    overlaps(logStartOffset, endOffset) && (missing === undefined || !overlaps(missing.startOffset, missing.endOffset))
  )
}

/** The entry led by `best`, in an epoch above all that were answered. */
function led(entry: PartitionEntry, answers: readonly Answer[], best: Answer | undefined): PartitionEntry {
  if (best === undefined) return entry
  const [leader] = best
  const leaderEpoch = Math.max(entry.leaderEpoch, ...answers.map(([, end]) => highestEpochOf(end))) + 1
  return {
    ...withClaimDue(entry),
    leader,
    leaderEpoch,
    isr: [leader],
    elr: [],
  }
}
