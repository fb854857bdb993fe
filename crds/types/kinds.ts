import type { Broker } from './broker.ts'
import type { ClientQuota } from './client-quota.ts'
import type { ClusterBalance } from './cluster-balance.ts'
import type { ClusterState } from './cluster-state.ts'
import type { GroupConfig } from './group-config.ts'
import type { Lease } from './lease.ts'
import type { LoadReport } from './load-report.ts'
import type { Mirror } from './mirror.ts'
import type { PartitionSlice } from './partition-slice.ts'
import type { Topic } from './topic.ts'
import type { User } from './user.ts'
import type { VolumeReport } from './volume-report.ts'

/** The kinds that a store holds. */
export interface Kinds {
  ClusterState: ClusterState
  Topic: Topic
  PartitionSlice: PartitionSlice
  Broker: Broker
  ClientQuota: ClientQuota
  GroupConfig: GroupConfig
  User: User
  Mirror: Mirror
  Lease: Lease
  VolumeReport: VolumeReport
  LoadReport: LoadReport
  ClusterBalance: ClusterBalance
}
export type Kind = keyof Kinds
