import { NO_LEADER, type PartitionEntry } from '../../crds/types/partition-slice.ts'
import type { CanLead } from './election.ts'

/** Whether a partition is led by another replica than the first, which could lead it. */
export function isLedByAnother({ replicas, leader, isr }: PartitionEntry, canLead: CanLead): boolean {
  const [preferred] = replicas
  if (preferred === undefined || leader === NO_LEADER || leader === preferred) return false
  return isr.includes(preferred) && canLead(preferred)
}

/** Gives the leadership to the first replica; the same object where it has it or can't have it. Pure. */
export function electPreferred(entry: PartitionEntry, canLead: CanLead): PartitionEntry {
  const [preferred] = entry.replicas
  if (preferred === undefined || !isLedByAnother(entry, canLead)) return entry
  return { ...entry, leader: preferred, leaderEpoch: entry.leaderEpoch + 1 }
}
