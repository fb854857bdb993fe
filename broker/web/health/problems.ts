/** What can be wrong with a cluster. Each of the chart's alerts has a code: its name without `Ottla`, with its severity. */
export const SEVERITIES = ['critical', 'warning', 'info'] as const
export type Severity = (typeof SEVERITIES)[number]

export const SEVERITY_BY_CODE = {
  OfflinePartitions: 'critical',
  UnderMinIsr: 'critical',
  HangingTransaction: 'critical',
  UnderReplicated: 'warning',
  BrokerDown: 'warning',
  BrokerRestarts: 'warning',
  RunningOutOfSpace: 'warning',
  OfflineLogDirectory: 'critical',
  UncleanElection: 'critical',
  DamagedSegment: 'critical',
  CompactionFails: 'warning',
  ProducersEvicted: 'warning',
  ScrapeProblem: 'warning',
  ConsumerGroupLag: 'warning',
  GroupNotCommitting: 'warning',
  GroupStartUnknown: 'info',
  ShareGroupLag: 'warning',
  DeadLettersBlocked: 'warning',
  DeliveryLimitReached: 'info',
  NoMessages: 'info',
  UploadLag: 'warning',
  TieredStorageFails: 'warning',
  BucketBackupStale: 'warning',
  ResourceBackupStale: 'warning',
  BucketFenced: 'critical',
  MirrorFails: 'warning',
  MirrorStopped: 'critical',
  MirrorLag: 'warning',
  MirrorLostRecords: 'critical',
  MirrorOffsetsStale: 'warning',
  NoOperator: 'critical',
  NoBrokers: 'critical',
  ApiContactLost: 'critical',
  FailoverBlocked: 'critical',
  NodeDown: 'warning',
  BrokerIsolated: 'warning',
  BrokerLeaseExpired: 'warning',
  DiskFull: 'critical',
  VolumeNotExpanded: 'warning',
  VolumeCannotGrow: 'warning',
  CollocatedReplicas: 'warning',
  Unbalanced: 'info',
  CertificateExpiring: 'warning',
  NotReady: 'warning',
  ConnectorNotReady: 'warning',
  ReconciliationFails: 'warning',
} as const satisfies Record<string, Severity>

export type ProblemCode = keyof typeof SEVERITY_BY_CODE

export interface Subject {
  readonly brokerId?: number
  readonly topic?: string
  readonly group?: string
}

export interface Problem extends Subject {
  /** A {@link ProblemCode}, or one of a newer version. */
  readonly code: string
  readonly severity: Severity
  /** A sentence that names the subject. It can contain a client's text, such as a group id. */
  readonly message: string
  /** The cause, as another component reported it. It can name any topic. */
  readonly detail?: string | undefined
}

export function problem(code: ProblemCode, message: string, more: Subject & Pick<Problem, 'detail'> = {}): Problem {
  return { code, severity: SEVERITY_BY_CODE[code], message, ...more }
}

/** For a viewer who may not know the subject. Every viewer gets the same verdict. */
export function withoutNames({ code, severity }: Problem): Problem {
  return { code, severity, message: `A resource that you may not describe has a problem (${code}).` }
}

export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}
