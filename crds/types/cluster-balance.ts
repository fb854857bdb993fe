import type { ReplicaLoad } from './load-report.ts'
import type { Condition, ObjectRef, Resource } from './resource.ts'

/** Requests to the operator, which removes each when it has dealt with it. */
export interface ClusterBalanceSpec {
  /** An id. The operator plans a rebalance, and publishes it under this id in `status.preview`. */
  readonly preview?: string
  /** An id. The operator plans and runs a rebalance, under this id in `status.rebalance`. It stays until that has ended. */
  readonly execute?: string
  /** Ends the running rebalance, also an automatic one, and takes back its unfinished copies. */
  readonly cancel?: boolean
}

export interface ClusterBalanceStatus {
  /** {@link BALANCED_CONDITION}. */
  readonly conditions?: readonly Condition[]
  /** As of the last check, with moves in progress counted as done. */
  readonly load?: ClusterLoad
  readonly preview?: RebalancePreview
  /** The running rebalance, or the last. */
  readonly rebalance?: RebalanceProgress
}

/** Here, bytes out include what a preferred leader sends to its followers. */
export interface BrokerLoad extends ReplicaLoad {
  readonly brokerId: number
  readonly replicas: number
  /** Partitions of which it is the preferred leader. */
  readonly leaders: number
  /** Absent without a usable load report. Its size and rates are then estimates from the other brokers' reports. */
  readonly capacityBytes?: number
}

export interface ClusterLoad {
  readonly brokers: readonly BrokerLoad[]
  /** The highest broker over the mean; 1 without any load. `disk` compares shares of capacity. */
  readonly skew: { readonly disk: number; readonly bytesIn: number; readonly bytesOut: number }
}

export const MOVE_GOALS = [
  'Drain',
  'Heal',
  'FailureDomain',
  'DiskLimit',
  'Spread',
  'Disk',
  'BytesIn',
  'BytesOut',
] as const
export type MoveGoal = (typeof MOVE_GOALS)[number]

/** With the same brokers in another order, only the leader changes. */
export interface PartitionMove {
  /** The partition key, such as `orders-3`. */
  readonly partition: string
  readonly from: readonly number[]
  readonly to: readonly number[]
  /** To be copied. */
  readonly bytes: number
  readonly goal: MoveGoal
}

export interface RebalancePreview {
  readonly id: string
  readonly moveCount: number
  readonly bytes: number
  /** The largest {@link MAX_LISTED_MOVES}. */
  readonly moves: readonly PartitionMove[]
  readonly before: ClusterLoad
  readonly after: ClusterLoad
  /** Sentences on what the moves cannot mend, or why they would have to wait. */
  readonly obstacles: readonly string[]
}

export const REBALANCE_STATES = ['Waiting', 'Running', 'Done', 'Cancelled'] as const

export interface RebalanceProgress {
  readonly id: string
  readonly state: (typeof REBALANCE_STATES)[number]
  /** Why it waits, or what it could not mend. */
  readonly message?: string
  /** The totals change if the operator has to plan again. */
  readonly moveCount: number
  readonly bytes: number
  /** Of moves that have ended. */
  readonly doneCount: number
  readonly doneBytes: number
}

/** Created by the operator at its first check, or by whoever has a request before that. */
export type ClusterBalance = Resource<'ClusterBalance', ClusterBalanceSpec, ClusterBalanceStatus>

export const BALANCED_CONDITION = 'Balanced'
export const MAX_LISTED_MOVES = 200

export function clusterBalanceRef(namespace: string): ObjectRef {
  return { namespace, name: 'ottla' }
}

export function isActive(progress: RebalanceProgress | undefined): boolean {
  return progress?.state === 'Running' || progress?.state === 'Waiting'
}
