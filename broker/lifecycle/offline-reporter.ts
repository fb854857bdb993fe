/**
 * Tells the operator, in `Broker.status`, which entries this broker can't serve, so that others are elected for
 * them. Level-based and rate-limited: what was not told is told later, and what has not changed is not told again.
 */
import { jsonBytes } from '../../common/largest-over.ts'
import type { Logger } from '../../common/logger.ts'
import type { BrokerStatus, ReplicaLogEnd } from '../../crds/types/broker.ts'
import type { StatusReport } from './status-reporter.ts'

export interface OfflineReportOptions {
  readonly logger: Logger
  readonly brokerId: number
  /** Keys of entries that can't be served now, sorted. */
  readonly offlineKeys: () => readonly string[]
  /** As the store has it. */
  readonly status: () => BrokerStatus | undefined
  /** The broker epoch of this incarnation. */
  readonly brokerEpoch: number
  /** Where logs end that elections may have to compare, by key; at most `maxCount`. */
  readonly logEnds: (maxCount: number) => Readonly<Record<string, ReplicaLogEnd>>
}

/** Short for a report of any size, since elections wait for it. */
const PAUSE_MS = 1000
/** etcd takes 1.5 MiB. The rest is for the spec, the metadata and the growth of other fields. */
const MAX_STATUS_BYTES = 1024 * 1024
/** Elections need some of both lists, however large the other fields are. */
const MIN_BYTES = 64 * 1024
/** The next ones are told when those have their leaders. */
const MAX_LOG_ENDS = 1000

export function offlineReport({
  logger,
  brokerId,
  offlineKeys,
  brokerEpoch,
  logEnds,
  status,
}: OfflineReportOptions): StatusReport {
  let logged = ''
  return {
    fields: () => {
      const leftBytes = Math.max(MIN_BYTES, MAX_STATUS_BYTES - jsonBytes({ ...status(), offline: [], logEnds: {} }))
      const ends = firstWithin(Object.entries(logEnds(MAX_LOG_ENDS)), leftBytes / 2)
      return {
        // A broker that has lost its data dir is fenced soon after, also if the list is cut off.
        offline: firstWithin(offlineKeys(), leftBytes - jsonBytes(ends)),
        logEnds: { brokerEpoch, partitions: Object.fromEntries(ends) },
      }
    },
    initial: { offline: [], logEnds: { brokerEpoch, partitions: {} } },
    pauseMs: () => PAUSE_MS,
    onWritten: ({ offline = [] }) => {
      const text = offline.join('\n')
      if (text !== logged)
        logger.warn(
          { brokerId, count: offline.length, first: offline[0] },
          'the offline replicas of this broker changed',
        )
      logged = text
    },
  }
}

function firstWithin<T>(items: readonly T[], maxBytes: number): readonly T[] {
  let sizeBytes = 0
  const count = items.findIndex((item) => (sizeBytes += jsonBytes(item) + 1) > maxBytes)
  return count === -1 ? items : items.slice(0, count)
}
