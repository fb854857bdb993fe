import type { Resource } from './resource.ts'

export interface ReplicaLoad {
  /** On the volume: what is only in the bucket does not count. */
  readonly sizeBytes: number
  /** Appended, as leader or as in-sync follower. */
  readonly bytesInPerSecond: number
  /** Sent to consumers. */
  readonly bytesOutPerSecond: number
}

/**
 * What one broker stores and serves, named like its Broker. It is no part of the Broker's status, because every broker watches
 * that, and the operator lists it twice a second. Rates are averages over about {@link AVERAGED_INTERVALS} report intervals.
 */
export interface LoadReportSpec {
  readonly brokerId: number
  readonly incarnation: string
  /** RFC 3339, UTC. */
  readonly measuredAt: string
  /** Of the volume's file system. */
  readonly capacityBytes: number
  /** Used space that belongs to no replica of this broker. */
  readonly otherBytes: number
  /** The largest and the busiest in-sync replicas, by partition key. At most {@link MAX_REPORTED_REPLICAS}. */
  readonly replicas: Readonly<Record<string, ReplicaLoad>>
  /** The average of the other in-sync replicas; zeros if there are none. */
  readonly unlisted: ReplicaLoad
  /** Topics that share groups are reading from this broker. At most {@link MAX_REPORTED_QUEUES}. */
  readonly queues?: readonly string[]
}

export type LoadReport = Resource<'LoadReport', LoadReportSpec, never>

export const MAX_REPORTED_REPLICAS = 400
export const MAX_REPORTED_QUEUES = 1000
export const AVERAGED_INTERVALS = 12
