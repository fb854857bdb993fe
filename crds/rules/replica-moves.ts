import { NO_LEADER, type PartitionEntry } from '../types/partition-slice.ts'

/** The replicas that a partition is to have in the end. */
export function targetOf({ replicas, removingReplicas }: PartitionEntry): readonly number[] {
  return removingReplicas === undefined ? replicas : replicas.filter((brokerId) => !removingReplicas.includes(brokerId))
}

/** The replicas that a partition had before it was being moved. */
export function originOf({ replicas, addingReplicas = [] }: PartitionEntry): readonly number[] {
  return replicas.filter((brokerId) => !addingReplicas.includes(brokerId))
}

/** Whether replicas are on their way to, or away. */
export function isReassigned({ addingReplicas = [], removingReplicas = [] }: PartitionEntry): boolean {
  return addingReplicas.length > 0 || removingReplicas.length > 0
}

/** The replicas to which a partition is being copied. Those that are done may still have to wait for others, as a dead broker. */
export function copiesOf({ leader, isr, addingReplicas = [] }: PartitionEntry): readonly number[] {
  return leader === NO_LEADER ? [] : addingReplicas.filter((brokerId) => !isr.includes(brokerId))
}
