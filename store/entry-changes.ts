/** Every change of a partition's entry, by the operator or by a leader, is checked, written and logged through this file. */
import { invariant } from '../common/invariant.ts'
import type { Logger } from '../common/logger.ts'
import { entryPointer, NO_LEADER, type PartitionEntry } from '../crds/types/partition-slice.ts'
import type { PatchOperation } from './resource-store.ts'

export interface EntryChange {
  readonly key: string
  /** The entry as it was read. The patch tests all of it. */
  readonly from: PartitionEntry
  readonly to: PartitionEntry
  /** For people, such as "broker 1 is shutting down". */
  readonly reason: string
}

/** Checks a change, and returns the operations that write it with a higher partition epoch. */
export function entryPatch(change: EntryChange): PatchOperation[] {
  const { key, from, to } = change
  invariant(to.topicId === from.topicId, `${key} would change its topic id`)
  invariant(to.leaderEpoch >= from.leaderEpoch, `the leader epoch of ${key} would go back`)
  invariant(to.leader === from.leader || isElection(change), `${key} would have two leaders in one epoch`)
  invariant(hasEligibleLeader(change), `${key} would get a leader that may lack committed records`)
  // A metadata recovery skips epochs.
  const partitionEpoch = Math.max(to.partitionEpoch, from.partitionEpoch + 1)
  const path = entryPointer(key)
  return [
    { op: 'test', path, value: from },
    { op: 'replace', path, value: { ...to, partitionEpoch } },
  ]
}

function hasEligibleLeader(change: EntryChange): boolean {
  const { from } = change
  const { leader } = change.to
  if (leader === NO_LEADER || leader === from.leader || from.isr.includes(leader) || from.elr.includes(leader))
    return true
  const areLogsCompared = from.leader === NO_LEADER && from.recovery !== undefined
  return areLogsCompared || isUncleanElection(change)
}

/** Whether a new leader epoch begins, possibly with the same leader or with none. */
function isElection({ from, to }: EntryChange): boolean {
  return to.leaderEpoch > from.leaderEpoch
}

export function isUncleanElection(change: EntryChange): boolean {
  const { leader, leaderEpoch, unclean } = change.to
  return isElection(change) && leader !== NO_LEADER && unclean === leaderEpoch
}

/** The changes of one patch that the store did not refuse. */
export interface WrittenChanges {
  readonly slice: string
  readonly changes: readonly EntryChange[]
  /** False if the store did not answer, so that they may or may not have been applied. */
  readonly isConfirmed: boolean
}

const LINES = {
  ordinary: ['info', 'partitions changed'],
  unconfirmed: ['warn', 'partitions may have changed: the metadata store did not answer'],
  offline: ['warn', 'partitions changed, and have no leader'],
  unclean: ['warn', 'unclean leader election: records that only the in-sync replicas had may be lost'],
  regressed: [
    'error',
    'metadata regressed: the partitions are offline until their replicas report their log ends. If they stay offline, see "After an etcd restore" in docs/operate/backup.md',
  ],
} as const

function lineOf(change: EntryChange): keyof typeof LINES {
  const { from, to } = change
  if (isUncleanElection(change)) return 'unclean'
  if (to.leader !== NO_LEADER) return 'ordinary'
  const isStopped = to.recovery !== undefined && from.recovery === undefined && to.unclean !== to.leaderEpoch
  return isStopped ? 'regressed' : 'offline'
}

/**
 * Logs elections, and changes of the ISR and the replicas. To keep a large failover short, a patch gets one line of each kind, which
 * lists partitions with the same change together.
 */
export function logEntryChanges(logger: Logger, { slice, changes, isConfirmed }: WrittenChanges): void {
  for (const [line, own] of Map.groupBy(changes, (change) => (isConfirmed ? lineOf(change) : 'unconfirmed'))) {
    const described = groupAlike(own).flatMap(({ first, partitions }) => {
      const change = describeChange(first)
      return change === undefined ? [] : { change, partitions }
    })
    const [level, message] = LINES[line]
    if (described.length > 0) logger[level]({ slice, changes: described }, message)
  }
}

/** Compares fields, since a text for each change would slow a large failover down. */
function groupAlike(changes: readonly EntryChange[]): { first: EntryChange; partitions: string[] }[] {
  const groups: ReturnType<typeof groupAlike> = []
  for (const change of changes) {
    const group = groups.find(
      ({ first }) =>
        hasSameBrokers(first.from, change.from) &&
        hasSameBrokers(first.to, change.to) &&
        isElection(first) === isElection(change) &&
        first.reason === change.reason,
    )
    if (group === undefined) groups.push({ first: change, partitions: [change.key] })
    else group.partitions.push(change.key)
  }
  return groups
}

function hasSameBrokers(a: PartitionEntry, b: PartitionEntry): boolean {
  return a.leader === b.leader && isSame(a.isr, b.isr) && isSame(a.elr, b.elr) && isSame(a.replicas, b.replicas)
}

function isSame(a: readonly number[], b: readonly number[]): boolean {
  for (let index = 0; index < a.length; index++) if (a[index] !== b[index]) return false
  return a.length === b.length
}

/** Such as "leader 1 -> 2". */
export function describeLeaders({ from, to }: EntryChange): string {
  const name = (leader: number): number | string => (leader === NO_LEADER ? 'none' : leader)
  return `leader ${name(from.leader)} -> ${name(to.leader)}`
}

function describeChange(change: EntryChange): string | undefined {
  const { from, to, reason } = change
  const parts = isElection(change) ? [describeLeaders(change)] : []
  for (const field of ['isr', 'elr', 'replicas'] as const) {
    const [before, after] = [from[field].join(), to[field].join()]
    if (before !== after) parts.push(`${field} [${before}] -> [${after}]`)
  }
  return parts.length === 0 ? undefined : `${parts.join(', ')}: ${reason}`
}
