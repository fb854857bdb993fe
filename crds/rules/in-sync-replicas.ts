import type { PartitionEntry } from '../types/partition-slice.ts'

/**
 * The size below which an ISR commits nothing: `minIsr`, or all replicas where there are fewer (KIP-966). Those that a move adds
 * don't raise it before the move ends: a partition that has one replica could not be written to while another one copies it.
 */
export function effectiveMinIsr({ minIsr, replicas, addingReplicas = [] }: PartitionEntry): number {
  return Math.min(minIsr, replicas.length - addingReplicas.length)
}

/**
 * Whether fewer replicas are in sync than the partition is to have. Those that a move adds are not missed before it ends, as in
 * Kafka: a move may take hours, and nothing is wrong meanwhile.
 */
export function isUnderReplicated({ isr, replicas, addingReplicas = [] }: PartitionEntry): boolean {
  return isr.length < replicas.length - addingReplicas.length
}

/**
 * The entry with another ISR, and with the eligible leader replicas that follow from it (KIP-966): while the ISR is too
 * small to commit anything, whoever left it or was eligible before holds all that was committed.
 */
export function withInSyncReplicas(entry: PartitionEntry, members: readonly number[]): PartitionEntry {
  const isr = entry.replicas.filter((brokerId) => members.includes(brokerId))
  const isLargeEnough = isr.length >= effectiveMinIsr(entry)
  const wasComplete = (brokerId: number): boolean => entry.isr.includes(brokerId) || entry.elr.includes(brokerId)
  const elr = isLargeEnough ? [] : entry.replicas.filter((id) => wasComplete(id) && !isr.includes(id))
  return { ...entry, isr, elr }
}
