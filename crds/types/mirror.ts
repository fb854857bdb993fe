/** Mirroring (docs/design/mirroring.md): the resource, the state of a mirrored partition, and what brokers report. */
import type { Condition, Resource } from './resource.ts'

export const SOURCE_AUTHENTICATIONS = ['None', 'PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'TLS'] as const

export interface MirrorSource {
  /** Each is `host:port`. */
  readonly bootstrapServers: readonly string[]
  /** Default: true. */
  readonly tls?: boolean
  /** Default: None. */
  readonly authentication?: (typeof SOURCE_AUTHENTICATIONS)[number]
  /** On Kubernetes: the Secret with the CA, and a password or a key pair. */
  readonly secretName?: string
}

export interface Promotion {
  readonly topic: string
  /** Default: Planned. */
  readonly mode?: 'Planned' | 'Forced'
  /** For Forced: the offsets to skip before the first local record. Default: {@link DEFAULT_OFFSET_GAP}. */
  readonly offsetGap?: number
}

export interface MirrorSpec {
  readonly source: MirrorSource
  /** Names, in which `*` matches any characters. */
  readonly topics: readonly string[]
  /** Likewise: the groups whose offsets are copied. Default: none. */
  readonly groups?: readonly string[]
  /** For each broker. */
  readonly maxBytesPerSecond?: number
  readonly promote?: readonly Promotion[]
}

export interface MirrorStatus {
  readonly observedGeneration?: number
  readonly conditions?: readonly Condition[]
}

export type Mirror = Resource<'Mirror', MirrorSpec, MirrorStatus>

export const DEFAULT_OFFSET_GAP = 10_000_000
/** The widest batch. */
export const MAX_OFFSET_GAP = 2 ** 31 - 1

/** Which topic of which cluster a topic copies, and through which Mirror (M6). */
export interface MirroredFrom {
  readonly name: string
  readonly clusterId: string
  readonly topicId: string
}

/** These end the copy of a partition for good. */
export type StopReason = 'Diverged' | 'Stale'

/** Part of a partition's entry (M1). The operator writes `following` and `sealing`; the leader writes the rest. */
export interface PartitionMirror extends MirroredFrom {
  readonly state: 'following' | 'sealing' | 'promoted'
  /** Written with `sealing`, for a forced promotion. */
  readonly offsetGap?: number
  /** Where the copied records end. Written while sealing, before anything else is appended. */
  readonly endOffset?: number
  readonly stopped?: StopReason
  /** For M7: a time (Unix, ms) at which the copy had all of the source's records, or began. Renewed only rarely. */
  readonly caughtUpMs?: number
}

/** Whether only the mirror may write to the partition. */
export function isReadOnly({ mirror }: { readonly mirror?: PartitionMirror }): boolean {
  return mirror !== undefined && mirror.state !== 'promoted'
}

export type MirrorProblemReason =
  | StopReason
  | 'SourceUnreachable'
  | 'HostNotAllowed'
  | 'CredentialsMissing'
  | 'TlsFailed'
  | 'AuthenticationFailed'
  | 'NotAuthorized'
  | 'InvalidResponse'
  | 'Unsupported'
  | 'SourceGone'
  | 'DiskFull'

/** `message` never quotes the source's bytes (M13). */
export interface MirrorProblem {
  readonly reason: MirrorProblemReason
  readonly message: string
}

/** Of the `following` partitions of one topic that one broker leads. */
export interface TopicCopyReport {
  readonly partitions: number
  /** The source's high watermarks minus the local ones. Absent while one of them is unknown. */
  readonly lag?: number
  /** The earliest time (RFC 3339) at which one of them last had all of the source's records. Absent if one never had. */
  readonly caughtUpAt?: string
  /** Those that have equalled the source for {@link QUIET_MS}, with no open transaction (M11). */
  readonly quietPartitions: number
  readonly openTransactions?: number
  /** Offsets that the source deleted before they were copied, since this broker started (M8). */
  readonly lostOffsets?: number
  readonly problem?: MirrorProblem
}

export const QUIET_MS = 30_000

/** What one broker reports on one Mirror. */
export interface MirrorReport {
  /** By topic name. */
  readonly topics: Readonly<Record<string, TopicCopyReport>>
}
