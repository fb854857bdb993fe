import type { FeatureLevels } from './cluster-state.ts'
import type { MirrorReport } from './mirror.ts'
import type { Condition, Resource } from './resource.ts'
import type { BrokerStorage } from './broker-storage.ts'
import type { BrokerSecurityStatus } from './security-settings.ts'

export interface BrokerSpec {
  /** The ordinal; fixed for the life of the cluster. */
  readonly brokerId: number
  /**
   * Recorded by the operator with the acknowledgement. Another one in the status means that the disk was lost; it is
   * recorded in its turn once every entry says so.
   */
  readonly directoryId?: string
  /** Takes no new replicas, but for those that are assigned to it by name; what it has stays. */
  readonly cordoned?: boolean
  /** Is to give up all its replicas, and takes no new ones; {@link DRAINED_CONDITION} tells how far that is. */
  readonly drain?: boolean
  /** Kafka broker configs for this broker alone, set while it runs: dotted key to value as text. */
  readonly config?: Readonly<Record<string, string>>
  /** From the operator, where it knows it better than the broker: see {@link rackOf}. */
  readonly rack?: string
  /** From the operator: addresses that only it knows, by listener name; see {@link endpointsOf}. */
  readonly endpoints?: Readonly<Record<string, Endpoint>>
}

export interface Endpoint {
  readonly host: string
  readonly port: number
}

export interface BrokerStatus {
  /** From the broker: new at each start. */
  readonly incarnation?: string
  /** From the broker: the pod that this incarnation runs in, and when its process started (RFC 3339, UTC). */
  readonly podUid?: string
  readonly startedAt?: string
  /** From the broker: the Kubernetes node of that pod. Absent outside Kubernetes, and before 0.3.0. */
  readonly node?: string
  /** From the broker: on the volume. */
  readonly directoryId?: string
  /** From the broker: the broker epoch of the incarnation that shut down cleanly, read from the clean-shutdown mark; absent after an unclean stop. */
  readonly cleanShutdownEpoch?: number
  /** From the broker, by listener name. */
  readonly endpoints?: Readonly<Record<string, Endpoint>>
  readonly rack?: string
  readonly version?: string
  /** From the broker: its level of the feature `topic.spec.version`; absent means 1. */
  readonly topicSpecVersion?: number
  /** From the broker: the levels that it supports, and those that its volume recorded as finalized when it started. */
  readonly features?: { readonly supported: FeatureLevels; readonly onVolume: FeatureLevels }
  /** From the broker: the incarnation that wants to stop, once others lead what it leads (controlled shutdown). */
  readonly shuttingDown?: string
  /** From the broker: keys of entries that it can't serve; elections pass it over for these. */
  readonly offline?: readonly string[]
  /** From the broker: where logs end that elections may have to compare, as the incarnation with this broker epoch found them. */
  readonly logEnds?: { readonly brokerEpoch: number; readonly partitions: Readonly<Record<string, ReplicaLogEnd>> }
  /** From the broker: keys of entries whose replica here has lost its end, or all of it, although it was durable. */
  readonly lost?: { readonly tails: readonly string[]; readonly logs: readonly string[] }
  /** From the broker: the highest producer id in its logs; blocks of new ids start above it. */
  readonly highestProducerId?: number
  /** From the broker, soon after it has joined. */
  readonly storage?: BrokerStorage
  /** From a broker with security settings, soon after it has joined. */
  readonly security?: BrokerSecurityStatus
  /** From a broker that is configured for tiered storage. */
  readonly tieredStorage?: { readonly hasWritten?: boolean; readonly problem?: TieringProblem }
  /** From the broker; empty or absent while no flush is requested. */
  readonly flush?: Partial<FlushReport>
  /** From the broker, by the name of the Mirror. */
  readonly mirrors?: Readonly<Record<string, MirrorReport>>
  /** From the operator: the incarnation it has acknowledged, and the epoch it gave to it. */
  readonly acknowledged?: { readonly incarnation: string; readonly brokerEpoch: number }
  /** From the operator: {@link FENCED_CONDITION} and others. */
  readonly conditions?: readonly Condition[]
}

/** How far a broker is with a flush (docs/design/recovery.md, V27). */
export interface FlushReport {
  readonly id: string
  readonly hasMetadata: boolean
  /** How many it leads and has flushed, and the digest of those. */
  readonly partitions: number
  readonly digest: string
  readonly blockers: readonly string[]
}

/** A broker's oldest unresolved failure of tiered storage. */
export interface TieringProblem {
  readonly reason: string
  readonly message: string
}

/**
 * Where the log of a replica ends. Told of partitions that nobody leads, by replicas that are neither in the ISR nor eligible
 * leaders, and of those whose leader the replica refuses. While nobody leads, it does not move.
 */
export interface ReplicaLogEnd {
  readonly topicId: string
  /** The leader epoch of the entry that the replica obeys. */
  readonly leaderEpoch: number
  /** Of the last record, also where all were deleted since; -1 where that is not known, and for a log that never had any. */
  readonly lastEpoch: number
  readonly endOffset: number
  readonly highWatermark: number
  /** Absent: 0, or not known. */
  readonly logStartOffset?: number
  /** Segment files are gone between these offsets; the end is exclusive. */
  readonly missing?: { readonly startOffset: number; readonly endOffset: number }
  /** The last few epochs that have records, ascending, by which logs that have diverged are recognized. */
  readonly epochs?: readonly { readonly epoch: number; readonly startOffset: number }[]
  /** The leader of that epoch lacks what the replica knows to be committed: the metadata went back. */
  readonly isRegressed?: boolean
  /** A leader of this later epoch has written the partition's manifest in the bucket. */
  readonly manifestEpoch?: number
}

/** On a broker that joined a cluster with data: it is to get its share of the replicas. Goes once it has that. */
export const FILL_ANNOTATION = 'ottla.dev/fill'

/** The condition that is True while the broker's lease has lapsed, or has another holder. It leads nothing then. */
export const FENCED_CONDITION = 'Fenced'

/** The condition of a broker with `spec.drain`: True once it holds no replica; its reason is a {@link DrainedReason}. */
export const DRAINED_CONDITION = 'Drained'
export type DrainedReason =
  | 'Drained'
  /** Its replicas are being moved to others. */
  | 'Draining'
  /** Some of its replicas stay: there are not enough other brokers that take replicas. */
  | 'NotEnoughBrokers'
  /** The Cluster is paused or stopped. */
  | 'Paused'

/**
 * With healing, the condition of a broker that is down. True once the operator has seen it down for the whole delay, while most
 * brokers were up. Its reason and message say how far healing is, or why it waits.
 */
export const LOST_CONDITION = 'Lost'

export type Broker = Resource<'Broker', BrokerSpec, BrokerStatus>

/** Whether the operator has fenced the broker, or has not acknowledged its present incarnation. */
export function isFenced({ status }: Broker): boolean {
  const { acknowledged, incarnation, conditions } = status ?? {}
  if (acknowledged === undefined || acknowledged.incarnation !== incarnation) return true
  return conditions?.some(({ type, status: value }) => type === FENCED_CONDITION && value === 'True') ?? false
}

/** Whether the present incarnation wants to stop (controlled shutdown). */
export function isShuttingDown({ status }: Broker): boolean {
  return status?.shuttingDown !== undefined && status.shuttingDown === status.incarnation
}

/** The rack of the broker: as the operator says, else as the broker does. */
export function rackOf({ spec, status }: Broker): string | undefined {
  return spec.rack ?? status?.rack
}

/** Where clients and other brokers reach the broker, by listener name: what the operator says goes first. */
export function endpointsOf({ spec, status }: Broker): Readonly<Record<string, Endpoint>> {
  return { ...status?.endpoints, ...spec.endpoints }
}

export function brokerObjectName(brokerId: number): string {
  return `broker-${brokerId}`
}
