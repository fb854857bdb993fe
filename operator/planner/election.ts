import { withInSyncReplicas } from '../../crds/rules/in-sync-replicas.ts'
import { FENCED_EPOCH, NO_LEADER, type PartitionEntry } from '../../crds/types/partition-slice.ts'

/**
 * Who leads a partition. Pure. Every function returns the same object when there is nothing to change.
 */

/** Whether a replica may lead: alive, acknowledged, and able to serve this entry. */
export type CanLead = (brokerId: number) => boolean

/**
 * Gives a partition whose leader can't lead another one: the first replica in assignment order that is in the ISR and can
 * lead, else one of the eligible leader replicas (KIP-966), else nobody, and then ISR and ELR stay as they are.
 */
export function electLeader(entry: PartitionEntry, canLead: CanLead): PartitionEntry {
  if (entry.leader !== NO_LEADER && isCandidate(entry, entry.leader, canLead)) return entry
  return replaceLeader(entry, canLead)
}

/** As {@link electLeader}, but the leader's present term ends in any case: the winner leads in a new epoch. */
export function replaceLeader(entry: PartitionEntry, canLead: CanLead): PartitionEntry {
  const candidates = entry.replicas.filter((brokerId) => isCandidate(entry, brokerId, canLead))
  const inSync = candidates.find((brokerId) => entry.isr.includes(brokerId))
  if (inSync !== undefined) return elected(shrunkToLiving(entry, inSync), inSync)
  const eligible = candidates.find((brokerId) => entry.elr.includes(brokerId))
  if (eligible !== undefined) return elected(withInSyncReplicas(entry, [eligible]), eligible)
  if (entry.leader === NO_LEADER) return entry
  return elected(entry, NO_LEADER)
}

/**
 * Gives a partition that has a leader to the first of `candidates` that is in the ISR and can lead; the same object where the
 * leader is that one, or there is none. The ISR stays.
 */
export function electFirst(entry: PartitionEntry, candidates: readonly number[], canLead: CanLead): PartitionEntry {
  const winner = candidates.find((brokerId) => entry.isr.includes(brokerId) && isCandidate(entry, brokerId, canLead))
  return winner === undefined || winner === entry.leader ? entry : elected(entry, winner)
}

/** Removes brokers from ISR and ELR whatever that leaves: their data is gone. Leader and epochs stay. */
export function withoutLostReplicas(entry: PartitionEntry, isLost: (brokerId: number) => boolean): PartitionEntry {
  const keep = (brokerId: number): boolean => !isLost(brokerId)
  return { ...entry, isr: entry.isr.filter(keep), elr: entry.elr.filter(keep) }
}

function isCandidate(entry: PartitionEntry, brokerId: number, canLead: CanLead): boolean {
  return !isFenced(entry, brokerId) && canLead(brokerId)
}

/** Whether a replica has no number in the entry: its broker is fenced, or stops, or the entry does not name it. */
export function isFenced(entry: PartitionEntry, brokerId: number): boolean {
  return (entry.brokerEpochs[entry.replicas.indexOf(brokerId)] ?? FENCED_EPOCH) === FENCED_EPOCH
}

function elected(entry: PartitionEntry, leader: number): PartitionEntry {
  return { ...entry, leader, leaderEpoch: entry.leaderEpoch + 1 }
}

/** Fenced members leave the ISR in the patch that elects a living one. */
function shrunkToLiving(entry: PartitionEntry, leader: number): PartitionEntry {
  return withoutMembers(entry, (brokerId) => brokerId !== leader && isFenced(entry, brokerId))
}

/**
 * Takes members out of the ISR, to the eligible leader replicas where too few stay; the same object when none is taken.
 * Only for an entry with a living leader, which stays: an ISR is never worn down beside the dead. Epochs stay.
 */
export function withoutMembers(entry: PartitionEntry, isOut: (brokerId: number) => boolean): PartitionEntry {
  const isr = entry.isr.filter((brokerId) => !isOut(brokerId))
  return isr.length === entry.isr.length ? entry : withInSyncReplicas(entry, isr)
}
