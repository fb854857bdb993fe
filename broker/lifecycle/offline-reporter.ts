/**
 * Tells the operator, in `Broker.status`, which entries this broker can't serve, so that others are elected for
 * them. Level-based and rate-limited: what was not told is told later, and what has not changed is not told again.
 */
import type { Logger } from '../../common/logger.ts'
import type { ReplicaLogEnd } from '../../crds/types/broker.ts'
import type { StatusReport } from './status-reporter.ts'

export interface OfflineReportOptions {
  readonly logger: Logger
  readonly brokerId: number
  /** Keys of entries that can't be served now, sorted. */
  readonly offlineKeys: () => readonly string[]
  /** The broker epoch of this incarnation. */
  readonly brokerEpoch: number
  /** Where logs end that elections may have to compare, by key; at most `maxCount`. */
  readonly logEnds: (maxCount: number) => Readonly<Record<string, ReplicaLogEnd>>
}

/** Short for a report of any size, since elections wait for it. */
const PAUSE_MS = 1000
/** A list of more keys would be too large an object; a broker that has lost its data dir is fenced soon after. */
const MAX_KEYS = 5000
/** The next ones are told when those have their leaders. */
const MAX_LOG_ENDS = 1000

export function offlineReport({
  logger,
  brokerId,
  offlineKeys,
  brokerEpoch,
  logEnds,
}: OfflineReportOptions): StatusReport {
  let logged = ''
  return {
    fields: () => ({
      offline: offlineKeys().slice(0, MAX_KEYS),
      logEnds: { brokerEpoch, partitions: logEnds(MAX_LOG_ENDS) },
    }),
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
