import { effectiveMinIsr, withInSyncReplicas } from '../../crds/rules/in-sync-replicas.ts'
import { FENCED_EPOCH, NO_LEADER, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import { isReassigned, originOf, targetOf } from '../../crds/rules/replica-moves.ts'
import { replaceLeader, type CanLead } from './election.ts'

/**
 * Moves a partition to other replicas (KIP-455). Pure. Every function returns the same object when there is nothing to
 * change or the change has to wait.
 *
 *  1. {@link retarget}: `replicas` becomes what is wanted, followed by what is to go; nothing that holds data leaves yet.
 *  2. The leader takes what was added into the ISR, once it has caught up.
 *  3. {@link complete}: once what was added is in the ISR, the others leave, in one change with a new leader epoch.
 * What was on its way and is not wanted any more leaves with step 1, so that a cancellation is a {@link retarget} too.
 */

/**
 * Gives a partition another target. `epochOf`: the epoch under which a broker is acknowledged, -1 while it is fenced. What
 * would leave no member of the ISR, or nobody to lead, waits; and so does what would leave fewer copies of what is committed
 * than `min.insync.replicas` asks for, as when a move is taken back to replicas that lag. Nobody leaves while it isn't known who
 * is complete.
 */
export function retarget(
  entry: PartitionEntry,
  target: readonly number[],
  epochOf: (brokerId: number) => number,
  canLead: CanLead,
): PartitionEntry {
  if (isSame(target, targetOf(entry))) return entry
  const origin = originOf(entry)
  const leaving = origin.filter((brokerId) => !target.includes(brokerId))
  const coming = target.filter((brokerId) => !origin.includes(brokerId))
  return settled(withReplicas(entry, [...target, ...leaving], epochOf, moves(coming, leaving)), entry, canLead)
}

/**
 * Ends a move whose new replicas are in the ISR. It waits for a replica that stays only if the replication factor is lowered, or
 * the ISR would be too small to commit without it.
 */
export function complete(entry: PartitionEntry, canLead: CanLead): PartitionEntry {
  if (!isReassigned(entry)) return entry
  const { addingReplicas = [], removingReplicas = [], isr } = entry
  if (!addingReplicas.every((brokerId) => isr.includes(brokerId))) return entry
  const next = withReplicas(entry, targetOf(entry), () => FENCED_EPOCH)
  const neededInSync = addingReplicas.length < removingReplicas.length ? next.replicas.length : effectiveMinIsr(next)
  return next.isr.length < neededInSync ? entry : settled(next, entry, canLead)
}

/** An entry with other replicas, whose epochs, ISR and eligible leaders are those of the replicas that stay. */
function withReplicas(
  entry: PartitionEntry,
  replicas: readonly number[],
  epochOf: (brokerId: number) => number,
  underWay: Partial<PartitionEntry> = {},
): PartitionEntry {
  const { addingReplicas, removingReplicas, rebalancing, ...rest } = entry
  const brokerEpochs = replicas.map((brokerId) => {
    const index = entry.replicas.indexOf(brokerId)
    return index < 0 ? epochOf(brokerId) : (entry.brokerEpochs[index] ?? FENCED_EPOCH)
  })
  const next = { ...rest, replicas, brokerEpochs, ...underWay }
  return withInSyncReplicas(next, entry.isr)
}

function moves(coming: readonly number[], leaving: readonly number[]): Partial<PartitionEntry> {
  return {
    ...(coming.length > 0 && { addingReplicas: coming }),
    ...(leaving.length > 0 && { removingReplicas: leaving }),
  }
}

/** The change with its epochs, and with a leader among the replicas; the entry as it was if that can't be. */
function settled(next: PartitionEntry, entry: PartitionEntry, canLead: CanLead): PartitionEntry {
  if (entry.isr.length > 0 && next.isr.length === 0) return entry
  if (completeCount(next) < Math.min(completeCount(entry), effectiveMinIsr(next))) return entry
  const hasLeft = entry.replicas.some((brokerId) => !next.replicas.includes(brokerId))
  // Logs are to be compared: each may be the one that has what was acknowledged.
  if (hasLeft && completeCount(entry) === 0) return entry
  if (next.leader === NO_LEADER || next.replicas.includes(next.leader)) {
    // A replica that leaves must not go on with what it knows of this epoch.
    return { ...next, leaderEpoch: hasLeft ? entry.leaderEpoch + 1 : entry.leaderEpoch }
  }
  const led = replaceLeader(next, canLead)
  return led.leader === NO_LEADER ? entry : led
}

/** How many replicas hold all that was committed. */
function completeCount({ isr, elr }: PartitionEntry): number {
  return isr.length + elr.length
}

export function isSame(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && a.every((value, index) => value === b[index])
}
