import type { BrokerImage } from '../../metadata/metadata-cache.ts'
import { ErrorCode } from '../../protocol/error-codes.ts'
import type { PartitionEntry } from '../../../crds/types/partition-slice.ts'

/** A partition as Metadata and DescribeTopicPartitions tell it. */
export interface PartitionDescription {
  readonly errorCode: number
  readonly partitionIndex: number
  readonly leaderId: number
  readonly leaderEpoch: number
  readonly replicaNodes: readonly number[]
  readonly isrNodes: readonly number[]
  readonly offlineReplicas: readonly number[]
}

/** A broker without an address on `listener` counts as offline. If it is the leader, the error is `missingListenerError`. */
export function describePartition(
  brokers: ReadonlyMap<number, BrokerImage>,
  partitionIndex: number,
  entry: PartitionEntry,
  listener: string,
  missingListenerError: number = ErrorCode.LEADER_NOT_AVAILABLE,
): PartitionDescription {
  const isOffline = (brokerId: number): boolean => {
    const broker = brokers.get(brokerId)
    return broker?.isFenced !== false || broker.endpoints[listener] === undefined
  }
  const hasLeader = !isOffline(entry.leader)
  const leaderError =
    brokers.get(entry.leader)?.isFenced === false ? missingListenerError : ErrorCode.LEADER_NOT_AVAILABLE
  return {
    errorCode: hasLeader ? ErrorCode.NONE : leaderError,
    partitionIndex,
    leaderId: hasLeader ? entry.leader : -1,
    leaderEpoch: entry.leaderEpoch,
    replicaNodes: entry.replicas,
    isrNodes: entry.isr,
    offlineReplicas: entry.replicas.filter(isOffline),
  }
}
